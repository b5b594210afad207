/*
 * The splits of a service; see store_splits.h.
 */
#include <string.h>

#include "catalogd/server/store/store_splits.h"
#include "common/base/util.h"

/* The rules of store_config_graph.c admit no deeper or larger chain. */
#define DEPTH_MAX	32
#define STEPS_MAX	8192

struct walk {
	const struct store	*store;
	struct splits		*splits;
	size_t			 steps;
};

const char *
store_routing_kind(const struct store *store, const char *service)
{
	if (store_config(store, KIND_ROUTER, service) != NULL)
		return KIND_ROUTER;
	if (store_config(store, KIND_SPLITTER, service) != NULL)
		return KIND_SPLITTER;
	return NULL;
}

/* Nested splitters can lead to one target in several ways. */
static void
add_split(struct splits *all, struct split split)
{
	size_t i = 0;

	while (i < all->n && !resolver_same_target(&all->item[i].to, &split.to))
		i++;
	if (i < all->n)
		split.weight += all->item[i].weight;
	else if (all->n < SPLITS_MAX)
		all->n++;
	else if (all->item[--i].weight >= split.weight)
		return;
	for (; i > 0 && all->item[i - 1].weight < split.weight; i--)
		all->item[i] = all->item[i - 1];
	all->item[i] = split;
}

/* As in Consul, a subset bypasses the splitter of its service. */
static void
walk_service(struct walk *w, struct split from, size_t depth)
{
	const struct config_entry	*e = NULL;
	const struct entry_split	*given;
	struct split			 next;

	if (str_empty(from.to.subset))
		e = store_config(w->store, KIND_SPLITTER, from.to.service);
	if (e == NULL) {
		add_split(w->splits, from);
		return;
	}
	w->splits->has_splitter = true;
	w->splits->needs_http |= routing_needs_http(e);
	for (size_t i = 0; i < e->splits.n && depth < DEPTH_MAX &&
	    w->steps++ < STEPS_MAX; i++) {
		given = &e->splits.item[i];
		next.to = resolver_retarget(from.to, given->service,
		    given->subset, NULL);
		next.weight = from.weight * given->weight / 100;
		if (!(next.weight > 0))
			continue;
		if (strcmp(next.to.service, from.to.service) == 0)
			add_split(w->splits, next);
		else
			walk_service(w, next, depth + 1);
	}
}

void
store_splits(const struct store *store, struct resolver_target target,
    struct splits *splits)
{
	struct walk			 w = { store, splits, 0 };
	const struct config_entry	*router;
	const struct entry_destination	*to;

	memset(splits, 0, sizeof(*splits));
	router = store_config(store, KIND_ROUTER, target.service);
	splits->needs_http = routing_needs_http(router);
	if ((to = routing_catch_all(router)) != NULL)
		target = resolver_retarget(target, to->service, to->subset,
		    NULL);
	walk_service(&w, (struct split){ target, 100 }, 0);
}
