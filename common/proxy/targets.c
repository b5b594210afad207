/*
 * The targets of an upstream; see targets.h.
 */
#include <string.h>
#include <strings.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/entries/routing.h"
#include "common/proxy/describe.h"
#include "common/proxy/targets.h"

/* The resolvers that get connections, the heaviest first. */
struct branches {
	struct branch {
		const struct chain_resolver	*resolver;
		uint64_t			 share;	/* 0: no splitter */
	}	item[UPSTREAM_TARGETS_MAX];
	size_t	n;
	size_t	targets;	/* also of the resolvers that had no room */
};

static const struct chain_node *
find_node(const struct chain *chain, const char *key)
{
	for (size_t i = 0; chain != NULL && i < chain->nodes.n; i++)
		if (strcmp(chain->nodes.item[i].key, str_or(key, "")) == 0)
			return &chain->nodes.item[i].val;
	return NULL;
}

static size_t
count_failovers(const struct chain_resolver *resolver)
{
	return resolver->failover != NULL ? resolver->failover->targets.n : 0;
}

static void
add_branch(struct branches *all, const struct chain_node *node, uint64_t share)
{
	size_t i = all->n;

	if (node == NULL || node->resolver == NULL)
		return;
	all->targets += 1 + count_failovers(node->resolver);
	if (all->n < NELEM(all->item))
		all->n++;
	else if (all->item[--i].share >= share)
		return;
	for (; i > 0 && all->item[i - 1].share < share; i--)
		all->item[i] = all->item[i - 1];
	all->item[i] = (struct branch){ node->resolver, share };
}

/* The weight is above 0, and so is the result. */
static uint64_t
share_of(double weight)
{
	const double share = (weight < 100 ? weight : 100) * SHARE_PER_PERCENT;

	return share < 1 ? 1 : (uint64_t)(share + 0.5);
}

/* The servers have merged nested splitters, and added a router's default. */
static void
find_branches(const struct chain *chain, struct branches *all)
{
	const struct chain_node		*node;
	const struct chain_split	*split;

	memset(all, 0, sizeof(*all));
	node = chain != NULL ? find_node(chain, chain->start) : NULL;
	for (size_t i = 0; node != NULL && i < node->routes.n; i++)
		if (routing_is_catch_all(node->routes.item[i].definition)) {
			node = find_node(chain, node->routes.item[i].next);
			break;
		}
	add_branch(all, node, 0);
	for (size_t i = 0; node != NULL && i < node->splits.n; i++) {
		split = &node->splits.item[i];
		if (split->weight > 0)
			add_branch(all, find_node(chain, split->next),
			    share_of(split->weight));
	}
}

/* Each upstream can keep other filters, if its chain fails after a change. */
#define UPSTREAM_FILTER_BYTES	16384

/* Each spelling of a name would need its own copy of the instances. */
static bool
has_other_spelling(const struct upstream_target_vec *targets, const char *name)
{
	for (size_t i = 0; i < targets->n; i++)
		if (strcasecmp(targets->item[i].service, name) == 0)
			return strcmp(targets->item[i].service, name) != 0;
	return false;
}

/* Consul's target in a peer has no datacenter, and is left out. */
static void
add_target(const struct sidecar_upstream *upstream, const struct chain *chain,
    const char *id, struct upstream_target_vec *targets)
{
	const struct chain_target	*given = NULL;
	struct upstream_target		*target;
	size_t				 bytes;

	for (size_t i = 0; i < chain->targets.n && given == NULL; i++)
		if (strcmp(chain->targets.item[i].key, str_or(id, "")) == 0)
			given = &chain->targets.item[i].val;
	if (given == NULL || str_empty(given->service) ||
	    str_empty(given->datacenter) ||
	    has_other_spelling(targets, given->service))
		return;
	bytes = strlen(str_or(given->selection.filter, ""));
	for (size_t i = 0; i < targets->n; i++)
		bytes += strlen(str_or(targets->item[i].filter, ""));
	if (targets->n > 0 && bytes > UPSTREAM_FILTER_BYTES)
		return;
	target = VEC_ADD(targets);
	target->service = xstrdup(given->service);
	target->datacenter = xstrdup(strcmp(given->datacenter,
	    str_or(chain->datacenter, "")) != 0 ? given->datacenter :
	    str_or(upstream->datacenter, ""));
	str_set(&target->subset, given->subset);
	str_set(&target->filter, given->selection.filter);
	target->only_passing = given->selection.only_passing;
}

/* Adds at most so many targets of one resolver. */
static void
add_targets(const struct sidecar_upstream *upstream, const struct chain *chain,
    const struct branch *branch, size_t room,
    struct upstream_target_vec *targets)
{
	const struct chain_resolver	*resolver = branch->resolver;
	const size_t			 first = targets->n;

	add_target(upstream, chain, resolver->target, targets);
	for (size_t i = 0; i < count_failovers(resolver) &&
	    targets->n - first < room; i++)
		add_target(upstream, chain, resolver->failover->targets.item[i],
		    targets);
	if (targets->n > first)
		targets->item[first].share = branch->share;
}

static uint64_t
timeout_of(const struct chain_resolver *resolver)
{
	if (resolver->is_default || resolver->timeout <= 0)
		return SIDECAR_UPSTREAM_MS;
	if (resolver->timeout / NS_PER_MS >= SIDECAR_TIMEOUT_MAX_MS)
		return SIDECAR_TIMEOUT_MAX_MS;
	return (uint64_t)((resolver->timeout + NS_PER_MS - 1) / NS_PER_MS);
}

/* Each split gets an equal part of the room that the heavier ones have left. */
uint64_t
sidecar_resolve(const struct sidecar_upstream *upstream,
    const struct chain *chain, struct upstream_target_vec *targets)
{
	struct branches		 all;
	struct upstream_target	*own;
	uint64_t		 longest_ms = 0;

	memset(targets, 0, sizeof(*targets));
	find_branches(chain, &all);
	for (size_t i = 0; i < all.n; i++) {
		add_targets(upstream, chain, &all.item[i],
		    (UPSTREAM_TARGETS_MAX - targets->n) / (all.n - i), targets);
		if (longest_ms < timeout_of(all.item[i].resolver))
			longest_ms = timeout_of(all.item[i].resolver);
	}
	if (targets->n == 0) {
		own = VEC_ADD(targets);
		own->service = xstrdup(str_or(upstream->name, ""));
		own->datacenter = xstrdup(str_or(upstream->datacenter, ""));
	}
	if (upstream->own_timeout)
		return upstream->connect_ms;
	return longest_ms != 0 ? longest_ms : SIDECAR_UPSTREAM_MS;
}

size_t
sidecar_skipped_targets(const struct chain *chain,
    const struct upstream_target_vec *targets)
{
	struct branches all;

	find_branches(chain, &all);
	return all.targets > targets->n ? all.targets - targets->n : 0;
}
