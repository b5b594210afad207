/*
 * Reports the changes of followers to their owner, in turns; see follow_int.h.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "common/proxy/follow_int.h"

static bool
is_known(const struct follower *f, enum feed_kind kind)
{
	const struct feed *feed;

	TAILQ_FOREACH(feed, &f->feeds, entry)
		if (feed->request.kind == kind)
			return feed_origin(feed)->known;
	return true;
}

bool
follower_is_revoked(const struct follower *f)
{
	const struct feed *feed;

	TAILQ_FOREACH(feed, &f->feeds, entry)
		if (feed_origin(feed)->revokes)
			return true;
	return !f->allowed;
}

void
followers_report_losses(struct followers *group)
{
	struct follower *f;

	if (!group->lost_table)
		return;
	group->lost_table = false;
	LIST_FOREACH(f, &group->members, entry)
		if (f->lost_table)
			follower_report(f);
}

void
followers_send_table(struct followers *group, struct intention_table *table)
{
	table->unsent = false;
	table->filled = true;
	group->ops.intentions(&table->content, group->arg);
}

/* Returns the number of the table that the follower may use, or 0. */
static uint64_t
table_of(const struct follower *f)
{
	const struct source *source = f->intentions;

	if (source == NULL || !source->permitted)
		return 0;
	if (!source->table->filled)
		followers_send_table(f->group, source->table);
	return source->table->content.table;
}

static char *
protocol_of(const struct follower *f)
{
	const struct feed *feed;

	TAILQ_FOREACH(feed, &f->feeds, entry)
		if (feed->request.kind == FEED_PROTOCOL)
			return feed->source->protocol;
	return f->state.protocol;
}

/*
 * The engine may still serve the state of an earlier follower, so a new deny
 * must not wait for the CA.
 */
void
follower_report(struct follower *f)
{
	struct sidecar state = f->state;

	f->lost_table = false;
	state.revoked = follower_is_revoked(f);
	if (state.revoked)
		state.cert = state.key = NULL;
	else if (!is_known(f, FEED_INTENTIONS))
		return;
	else if (is_known(f, FEED_LEAF))
		state.roots = f->group->roots;
	state.intention_table = table_of(f);
	state.protocol = protocol_of(f);
	state.trust_domain = f->group->trust_domain;
	state.peer_domains = f->group->peer_domains;
	destinations_describe(f, &state);
	if (!schema_equal(&sidecar_schema, &state, &f->reported)) {
		schema_clear(&sidecar_schema, &f->reported);
		schema_copy(&sidecar_schema, &f->reported, &state);
		f->group->ops.changed(&f->reported, f->group->arg);
	}
	free(state.upstreams.item);
}

/* New intentions go with the next turn of any sidecar of their service. */
static void
take_turn(struct follower *f)
{
	if (f->intentions != NULL && f->intentions->table->unsent) {
		followers_report_losses(f->group);
		followers_send_table(f->group, f->intentions->table);
	}
	follower_report(f);
}

/* The pause varies, so that the owner's other messages also get a turn. */
void
followers_report_changes(void *arg)
{
	struct followers	*group = arg;
	struct fair_item	*item;

	while ((item = fair_queue_first(group->changed)) != NULL) {
		if (group->ops.congested != NULL &&
		    group->ops.congested(group->arg)) {
			ev_timer_set(group->pause, 1 + rng_below(&group->rng,
			    2 * FOLLOW_CONGESTED_MS - 1));
			return;
		}
		fair_queue_end_turn(item);
		fair_queue_remove(item);
		take_turn(item->arg);
	}
}

void
follower_mark_changed(struct follower *f)
{
	struct followers *group = f->group;

	fair_queue_add(group->changed, &f->turn, str_or(f->state.service, ""),
	    f);
	if (!ev_timer_pending(group->pause))
		ev_job_set(group->job);
}

void
follower_mark_lost(struct follower *f)
{
	f->lost_table = f->group->lost_table = true;
	follower_mark_changed(f);
}
