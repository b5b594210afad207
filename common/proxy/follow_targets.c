/*
 * The targets that a discovery chain gives to an upstream; see follow_int.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/model/owner.h"
#include "common/proxy/follow_int.h"
#include "common/proxy/targets.h"

/* Replaces a chain feed's share.  Returns how many of the targets fit. */
static size_t
charge_failovers(struct feed *feed, size_t wanted)
{
	struct limit	*limit = feed->group->failovers;
	char		*owner;
	size_t		 room;

	limit_release(&feed->failovers);
	if (wanted == 0)
		return 0;
	owner = owner_of_pair(feed->request.caller, feed->request.name);
	room = FAILOVER_MAX - (size_t)limit_used_by(limit, owner, NULL);
	limit_hold(limit, &feed->failovers, owner, NULL,
	    wanted < room ? wanted : room);
	free(owner);
	return (size_t)feed->failovers.amount;
}

static bool
same_targets(const struct upstream_target_vec *a,
    const struct upstream_target_vec *b)
{
	for (size_t i = 0; i < a->n && i < b->n; i++)
		if (!upstream_target_same(&a->item[i], &b->item[i]))
			return false;
	return a->n == b->n;
}

/*
 * Takes the targets.  Their feeds start before the old ones stop, so that a
 * list that both need is not read again.
 */
static void
replace_targets(struct feed *chain_feed, struct upstream_target_vec *new)
{
	struct follower			*f = chain_feed->follower;
	struct sidecar_upstream		*upstream = chain_feed->upstream;
	struct upstream_target_vec	 old = upstream->targets;
	struct feed			*feed, *next;

	follower_mark_changed(f);
	if (same_targets(&old, new)) {
		for (size_t i = 0; i < old.n; i++)
			old.item[i].share = new->item[i].share;
		upstream_targets_clear(new);
		return;
	}
	upstream->targets = *new;
	for (size_t i = 0; i < new->n; i++)
		if (!new->item[i].instances.set)
			follower_add_feed(f, FEED_SERVICE, upstream,
			    &new->item[i]);
	for (size_t i = 0; i < old.n; i++)
		TAILQ_FOREACH_SAFE(feed, &f->feeds, entry, next)
			if (feed->target == &old.item[i])
				follower_remove_feed(f, feed);
	upstream_targets_clear(&old);
}

void
feed_on_resolved(void *arg)
{
	struct feed			*feed = arg;
	const struct sidecar_upstream	*resolved = &feed->source->resolved;
	struct upstream_target_vec	 targets = { 0 };
	size_t				 n, skipped;

	n = 1 + charge_failovers(feed, resolved->targets.n - 1);
	for (size_t i = 0; i < n; i++)
		schema_copy(&upstream_target_schema, VEC_ADD(&targets),
		    &resolved->targets.item[i]);
	if (!feed->upstream->own_timeout)
		feed->upstream->connect_ms = resolved->connect_ms;
	if (!feed->upstream->own_protocol)
		feed->upstream->is_http = resolved->is_http;
	skipped = feed_origin(feed)->skipped + resolved->targets.n - n;
	if (skipped > 0 && skipped != feed->skipped)
		feed_log(feed, LOG_L_WARN, "the upstream %s skips %zu of its "
		    "resolver's targets; it can use %d, with 16 KiB of filters "
		    "in all, one spelling of each name, and none in a peer; "
		    "this service's upstreams of that name share %d failover "
		    "targets", feed->request.name, skipped,
		    UPSTREAM_TARGETS_MAX, FAILOVER_MAX);
	feed->skipped = skipped;
	replace_targets(feed, &targets);
}

/* Takes the targets, of which there must be at least one. */
static void
set_resolved(struct source *source, struct upstream_target_vec *targets)
{
	struct followers	*group = source->feed.group;
	struct feed		*user;

	for (size_t i = 0; i < targets->n; i++)
		subset_filters_add(&group->filters, &targets->item[i]);
	followers_release_targets(group, &source->resolved.targets);
	source->resolved.targets = *targets;
	LIST_FOREACH(user, &source->users, user_entry)
		ev_timer_set(user->timer, 0);
}

void
source_resolve(struct source *source, const struct chain *chain)
{
	struct upstream_target_vec targets;

	source->resolved.connect_ms = sidecar_resolve(&source->resolved, chain,
	    &targets);
	source->feed.skipped = sidecar_skipped_targets(chain, &targets);
	set_resolved(source, &targets);
}

void
source_deny(struct source *source)
{
	struct upstream_target_vec	 targets = { 0 };
	struct upstream_target		*none = VEC_ADD(&targets);

	none->instances.set = true;
	source->feed.skipped = 0;
	set_resolved(source, &targets);
}
