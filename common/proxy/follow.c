/*
 * The followers of sidecars, and their group; see follow.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/pki/x509.h"
#include "common/privsep/log_budget.h"
#include "common/proxy/follow_int.h"

#define NOT_ALLOWED	"it serves no connections, because its token does " \
			"not exist or lacks service:write on %s"

/* ---- the feeds of a follower ---- */

void
follower_add_feed(struct follower *f, enum feed_kind kind,
    struct sidecar_upstream *upstream, struct upstream_target *target)
{
	struct feed	*feed = xcalloc(1, sizeof(*feed));
	const char	*service = str_or(f->state.service, "");

	TAILQ_INSERT_TAIL(&f->feeds, feed, entry);
	feed->follower = f;
	feed->upstream = upstream;
	feed->target = target;
	feed->request = (struct feed_request){
		.kind = kind, .name = service, .datacenter = "",
		.caller = service, .token = f->token
	};
	if (kind == FEED_SERVICE) {
		feed->request.name = target->service;
		feed->request.datacenter = target->datacenter;
		feed->request.target = target;
		feed->request.filter = subset_filters_ref(&f->group->filters,
		    target);
	} else if (kind == FEED_ADDRESS) {
		feed->request.name = upstream->listen;
		feed->request.caller = NULL;	/* set to report a call */
	} else if (upstream != NULL) {
		feed->request.name = str_or(upstream->name, "");
		feed->request.datacenter = str_or(upstream->datacenter, "");
	}
	if (kind == FEED_INTENTIONS || kind == FEED_CHAIN ||
	    kind == FEED_PROTOCOL)
		source_join(feed, f->group);
	else
		follow_feed_start(feed, f->group);
}

void
follower_remove_feed(struct follower *f, struct feed *feed)
{
	TAILQ_REMOVE(&f->feeds, feed, entry);
	limit_release(&feed->failovers);
	if (feed->source != NULL)
		source_leave(feed);
	else
		follow_feed_stop(feed);
	if (feed->request.filter != NULL)
		subset_filters_unref(&f->group->filters, feed->target);
	free(feed);
}

static void
add_upstream(struct follower *f, struct sidecar_upstream *upstream)
{
	struct upstream_target *target;

	if (!upstream->is_query) {
		follower_add_feed(f, FEED_CHAIN, upstream, NULL);
		return;
	}
	target = VEC_ADD(&upstream->targets);
	str_set(&target->datacenter, upstream->datacenter);
	follower_add_feed(f, FEED_QUERY, upstream, target);
}

/* ---- followers ---- */

struct followers *
followers_new(struct ev *ev, const char *node, const char *datacenter,
    const struct follower_ops *ops, void *arg)
{
	struct followers *group = xcalloc(1, sizeof(*group));

	group->ops = *ops;
	group->arg = arg;
	group->ev = ev;
	group->node = xstrdup(str_or(node, ""));
	group->datacenter = xstrdup(str_or(datacenter, ""));
	group->failovers = limit_new(LIMIT_failover_targets, FAILOVER_MAX);
	group->changed = limit_turns_new(LIMIT_sidecar_updates);
	group->job = ev_job_new(ev, followers_report_changes, group);
	group->pause = ev_timer_new(ev, followers_report_changes, group);
	rng_seed_os(&group->rng);
	return group;
}

void
followers_free(struct followers *group)
{
	ev_timer_free(group->pause);
	ev_job_free(group->job);
	fair_queue_free(group->changed);
	limit_free(group->failovers);
	free(group->node);
	free(group->datacenter);
	free(group);
}

void
followers_refresh(struct followers *group)
{
	struct follower	*f;
	struct source	*source;
	struct feed	*feed;

	if (!LIST_EMPTY(&group->members))
		follow_feed_refresh(&group->roots_feed);
	RB_FOREACH(source, feed_sources, &group->sources)
		follow_feed_refresh(&source->feed);
	LIST_FOREACH(f, &group->members, entry)
		TAILQ_FOREACH(feed, &f->feeds, entry)
			follow_feed_refresh(feed);
}

void
followers_resend(struct followers *group)
{
	struct intention_table *table;

	followers_report_losses(group);
	RB_FOREACH(table, intention_tables, &group->tables)
		if (table->filled)
			followers_send_table(group, table);
}

static void
join_group(struct follower *f, struct followers *group)
{
	if (LIST_EMPTY(&group->members)) {
		group->roots_feed = (struct feed){ .request = {
			.kind = FEED_ROOTS, .datacenter = "",
			.name = str_or(group->datacenter, "this datacenter")
		} };
		follow_feed_start(&group->roots_feed, group);
	}
	f->group = group;
	LIST_INSERT_HEAD(&group->members, f, entry);
}

static void
leave_group(struct follower *f)
{
	struct followers *group = f->group;

	LIST_REMOVE(f, entry);
	if (!LIST_EMPTY(&group->members))
		return;
	follow_feed_stop(&group->roots_feed);
	str_set(&group->roots, NULL);
	str_set(&group->trust_domain, NULL);
	strs_clear(&group->peer_domains);
}

struct follower *
follower_new(struct followers *group, const struct sidecar *settings,
    const char *token)
{
	struct follower	*f = xcalloc(1, sizeof(*f));
	size_t		 i;

	join_group(f, group);
	schema_copy(&sidecar_schema, &f->state, settings);
	f->token = xstrdup(token);
	f->allowed = true;
	follower_mark_changed(f);
	TAILQ_INIT(&f->feeds);
	follower_add_feed(f, FEED_LEAF, NULL, NULL);
	if (!str_empty(settings->listen))
		follower_add_feed(f, FEED_INTENTIONS, NULL, NULL);
	if (!str_empty(settings->listen) && !str_empty(settings->target) &&
	    str_empty(settings->protocol))
		follower_add_feed(f, FEED_PROTOCOL, NULL, NULL);
	for (i = 0; i < f->state.upstreams.n; i++)
		add_upstream(f, &f->state.upstreams.item[i]);
	destinations_start(f);
	return f;
}

/*
 * With the same token, the new follower has the same sources, so it can wait
 * for its turn.  With any token, that turn sends the service's new intentions.
 */
struct follower *
follower_replace(struct followers *group, struct follower *former,
    const struct sidecar *settings, const char *token)
{
	struct follower	*f = follower_new(group, settings, token);
	bool		 same_token;

	if (former == NULL)
		return f;
	same_token = strcmp(former->token, token) == 0;
	if (!same_token || follower_is_revoked(former))
		follower_report(former);
	if (!same_token)
		follower_mark_lost(f);
	else if (str_equal(former->state.service, settings->service))
		f->allowed = former->allowed;
	destinations_inherit(f, former);
	follower_free(former);
	return f;
}

void
follower_free(struct follower *f)
{
	struct feed *feed, *next;

	if (f == NULL)
		return;
	if (f->lost_table)
		follower_report(f);
	destinations_stop(f);
	TAILQ_FOREACH_SAFE(feed, &f->feeds, entry, next)
		follower_remove_feed(f, feed);
	leave_group(f);
	fair_queue_remove(&f->turn);
	schema_clear(&sidecar_schema, &f->state);
	schema_clear(&sidecar_schema, &f->reported);
	crt_key_free(f->token);
	free(f);
}

static void
resume_feeds(struct follower *f)
{
	struct feed *feed, *origin;

	TAILQ_FOREACH(feed, &f->feeds, entry) {
		origin = feed->source != NULL ? &feed->source->feed : feed;
		if (origin->denied && !origin->running)
			ev_timer_set(origin->timer, 0);
	}
}

void
follower_set_allowed(struct follower *f, bool allowed)
{
	if (f->allowed == allowed)
		return;
	f->allowed = allowed;
	follower_mark_changed(f);
	if (allowed) {
		resume_feeds(f);
		log_owned(LOG_ACCEPTED, f->state.service, ev_now(f->group->ev),
		    LOG_L_INFO, "%s: its token can write the service %s again",
		    f->state.id, f->state.service);
	} else
		log_owned(LOG_ACCEPTED, f->state.service, ev_now(f->group->ev),
		    LOG_L_WARN, "%s: " NOT_ALLOWED, f->state.id,
		    f->state.service);
}

void
follower_set_phase(struct follower *f, enum sidecar_phase phase)
{
	struct sidecar interim;

	f->state.phase = phase;
	follower_report(f);
	if (follower_state(f) != NULL)
		return;
	interim = f->state;	/* borrowed */
	interim.interim = true;
	f->group->ops.changed(&interim, f->group->arg);
}

const struct sidecar *
follower_state(const struct follower *f)
{
	return f->reported.id != NULL ? &f->reported : NULL;
}

void
follower_problems(const struct follower *f, struct strs *problems)
{
	const struct feed	*feed, *origin;
	char			*text;

	if (f->group->roots_feed.problem != NULL)
		strs_add(problems, f->group->roots_feed.problem);
	TAILQ_FOREACH(feed, &f->feeds, entry) {
		origin = feed_origin(feed);
		if (origin->problem != NULL && !origin->chainless)
			strs_add(problems, origin->problem);
	}
	if (f->allowed)
		return;
	xasprintf(&text, NOT_ALLOWED, f->state.service);
	strs_add(problems, text);
	free(text);
}

/* A registration names its upstreams, but nothing names a virtual one. */
static bool
names_other_service(const struct feed *feed)
{
	return feed->request.kind == FEED_SERVICE ||
	    (feed->request.kind == FEED_CHAIN && feed->upstream->is_virtual);
}

void
follower_status(const struct follower *f, struct sidecar_status *status)
{
	const struct feed *feed, *origin;

	follower_problems(f, &status->problems);
	TAILQ_FOREACH(feed, &f->feeds, entry) {
		origin = feed_origin(feed);
		if (origin->problem != NULL && names_other_service(feed))
			strmap_put(&status->problem_services, origin->problem,
			    origin->request.name);
	}
	status->cert_from = f->reported.cert_from;
	status->cert_to = f->reported.cert_to;
}
