/*
 * The requests of a feed, and their results; see follow_int.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/routing.h"
#include "common/pki/x509.h"
#include "common/proxy/balance.h"
#include "common/proxy/describe.h"
#include "common/proxy/follow_int.h"
#include "common/types/errors.h"

#define PACE(gap, may_lag)						\
	{ .gap_ms = (gap), .retry_min_ms = 500, .retry_max_ms = 16000,	\
	    .stale = (may_lag) }

static const struct query_pace paces[] = {
	[FEED_ROOTS] = PACE(100, true),
	[FEED_LEAF] = PACE(100, false),
	[FEED_INTENTIONS] = PACE(100, true),	/* a former leader can lag */
	[FEED_CHAIN] = PACE(100, true),
	[FEED_SERVICE] = PACE(100, true),
	[FEED_PROTOCOL] = PACE(100, true),
	[FEED_QUERY] = PACE(5000, true),
	[FEED_POLICY] = PACE(100, true),
	[FEED_ADDRESS] = PACE(60000, true)
};

static const char *const subjects[] = {
	[FEED_ROOTS] = "the CA roots of",
	[FEED_LEAF] = "a certificate for",
	[FEED_INTENTIONS] = "the intentions of",
	[FEED_CHAIN] = "the discovery chain of",
	[FEED_SERVICE] = "the instances of",
	[FEED_PROTOCOL] = "the protocol of",
	[FEED_QUERY] = "the result of the prepared query",
	[FEED_POLICY] = "the mesh entry and the destinations of",
	[FEED_ADDRESS] = "the service with the virtual address"
};

const struct feed *
feed_origin(const struct feed *feed)
{
	return feed->source != NULL ? &feed->source->feed : feed;
}

/* ---- requests ---- */

/* Returns true if the owner allows one of the sidecars that use the feed. */
static bool
has_allowed_user(const struct feed *feed)
{
	const struct feed *user;

	if (feed->source == NULL)
		return feed->follower == NULL || feed->follower->allowed;
	LIST_FOREACH(user, &feed->source->users, user_entry)
		if (user->follower->allowed)
			break;
	return user != NULL;
}

/*
 * Intentions are never a stale read, because a server that is cut off from the
 * leader would not report a new deny.  Their first read is consistent, because
 * the engine may hold intentions whose index is not known here.
 */
static void
on_due(void *arg)
{
	struct feed		*feed = arg;
	struct followers	*group = feed->group;
	struct feed_request	*request = &feed->request;

	/* An invented token must cause no retries; see resume_feeds(). */
	if (feed->denied && !has_allowed_user(feed))
		return;
	query_loop_begin(&feed->loop);
	request->index = request->kind == FEED_QUERY ||
	    request->kind == FEED_ADDRESS ? 0 : feed->loop.index;
	request->history_id = feed->loop.history_id;
	request->wait_ms = query_loop_wait_ms(&feed->loop);
	request->allow_stale = query_loop_stale(&feed->loop);
	request->consistent = feed->loop.consistent;
	/* Only the leader keeps the reports of calls. */
	if (request->kind == FEED_ADDRESS && request->caller != NULL)
		request->allow_stale = false;
	if (request->kind == FEED_INTENTIONS) {
		request->allow_stale = false;
		request->consistent |= feed->loop.newest == 0;
		feed->source->began_index = feed->source->table->index;
	}
	feed->running = true;
	feed->handle = group->ops.fetch(feed, request, group->arg);
}

static void
feed_cancel(struct feed *feed)
{
	if (feed->running)
		feed->group->ops.cancel(feed->handle);
	feed->running = false;
}

void
feed_log(const struct feed *feed, enum log_level level, const char *fmt, ...)
{
	const struct follower	*f;
	char			 text[LOG_OWNED_MAX];
	va_list			 ap;

	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	if (feed->follower == NULL && feed->source != NULL)
		feed = LIST_FIRST(&feed->source->users);
	f = feed->follower;
	log_owned(LOG_ACCEPTED, f != NULL ? f->state.service : "(mesh)",
	    ev_now(feed->group->ev), level, "%s: %s",
	    f != NULL ? f->state.id : "mesh", text);
}

void
feed_confirmed(struct feed *feed)
{
	if (feed->problem != NULL)
		feed_log(feed, LOG_L_INFO, "obtained %s %s",
		    subjects[feed->request.kind], feed->request.name);
	str_set(&feed->problem, NULL);
}

static void
feed_repeat(struct feed *feed)
{
	feed->running = false;
	ev_timer_set(feed->timer,
	    query_loop_delay_ms(&feed->loop, &feed->group->rng));
}

/* Ends a successful request, and returns true if its result is to be used. */
static bool
feed_accept(struct feed *feed, uint64_t index, uint64_t history_id)
{
	enum query_verdict verdict;

	/* Without a leader, the consistent read that follows a doubt fails. */
	verdict = query_loop_accept(&feed->loop, index, history_id, true);
	feed->denied = false;
	feed_repeat(feed);
	if (verdict < QUERY_USE)
		return false;
	feed_confirmed(feed);
	feed->known = true;
	feed->revokes = false;
	if (feed->follower != NULL)
		follower_mark_changed(feed->follower);
	return true;
}

/* ---- results ---- */

static void
set_leaf(struct sidecar *state, const struct issued_cert *leaf)
{
	crt_key_free(state->key);
	state->key = xstrdup(leaf->key);
	str_set(&state->cert, leaf->cert);
	state->cert_from = leaf->from;
	state->cert_to = leaf->to;
}

static void
set_intentions(struct intention_table *table, const struct intention_vec *list,
    bool default_allow)
{
	struct sidecar_rows given = {
		.table = table->content.table, .intentions = *list,
		.default_allow = default_allow
	};

	given.intentions.set = true;
	if (schema_equal(&sidecar_rows_schema, &given, &table->content))
		return;
	schema_clear(&sidecar_rows_schema, &table->content);
	schema_copy(&sidecar_rows_schema, &table->content, &given);
	table->unsent = true;
}

void
feed_roots(struct feed *feed, const struct ca_roots *roots)
{
	struct followers	*group = feed->group;
	struct follower		*f;
	struct wbuf		 pem;
	size_t			 i;

	if (roots->roots.n == 0) {
		feed_failed(feed, "the CA has no root yet");
		return;
	}
	if (!feed_accept(feed, roots->index, roots->history_id))
		return;
	wb_init(&pem, 0);
	for (i = 0; i < roots->roots.n; i++)
		wb_printf(&pem, "%s\n", str_or(roots->roots.item[i].cert, ""));
	free(group->roots);
	group->roots = wb_detach_str(&pem);
	str_set(&group->trust_domain, roots->domain);
	sidecar_peer_domains(roots, &group->peer_domains);
	LIST_FOREACH(f, &group->members, entry)
		follower_mark_changed(f);
}

void
feed_leaf(struct feed *feed, uint64_t index, const struct issued_cert *leaf)
{
	if (feed_accept(feed, index, 0))
		set_leaf(&feed->follower->state, leaf);
}

/*
 * The result is compared with the table, so that one token's late response does
 * not undo a deny that another has read.  Only a consistent read that began
 * after the table's last result can take it back, as after a restore.
 */
void
feed_intentions(struct feed *feed, const struct indexed_intentions *list,
    bool default_allow)
{
	struct source		*source = feed->source;
	struct intention_table	*table = source->table;
	struct feed		*user;

	if (table->index != 0) {
		feed->loop.newest = table->index;
		feed->loop.history_id = table->history_id;
	}
	feed->loop.consistent = feed->request.consistent &&
	    source->began_index == table->index;
	if (!feed_accept(feed, list->index, list->history_id))
		return;
	table->index = feed->loop.newest;
	table->history_id = feed->loop.history_id;
	set_intentions(table, &list->intentions, default_allow);
	source->permitted = true;
	LIST_FOREACH(user, &source->users, user_entry)
		follower_mark_changed(user->follower);
}

static void
set_protocol(struct source *source, const char *protocol)
{
	struct feed *user;

	/* Most services have no entry, and that needs no report. */
	if (str_equal(protocol, "tcp"))
		protocol = NULL;
	str_set(&source->protocol, protocol);
	LIST_FOREACH(user, &source->users, user_entry)
		follower_mark_changed(user->follower);
}

void
feed_chain(struct feed *feed, const struct chain_response *response)
{
	if (!feed_accept(feed, response->index, response->history_id))
		return;
	feed->chainless = false;
	feed->source->resolved.is_http =
	    config_is_http(str_or(response->chain.protocol, ""));
	if (feed->request.kind == FEED_PROTOCOL)
		set_protocol(feed->source, response->chain.protocol);
	else
		source_resolve(feed->source, &response->chain);
}

void
feed_instances(struct feed *feed, uint64_t index, const char *service,
    const struct check_service_node_vec *list)
{
	const struct sidecar_home home = {
		.node = feed->group->node, .datacenter = feed->group->datacenter
	};
	struct sidecar_instance_vec all;

	if (!feed_accept(feed, index, 0))
		return;
	sidecar_set_instances(feed->target, list, &home);
	if (feed->request.kind != FEED_QUERY)
		return;
	str_set(&feed->target->service, str_or(service, feed->request.name));
	all = feed->target->instances;
	feed->target->instances = balance_sample(&all, &feed->group->rng);
	sidecar_instances_clear(&all);
}

void
feed_virtual(struct feed *feed, const struct virtual_response *response)
{
	if (feed_accept(feed, response->index, response->history_id))
		destinations_result(feed, response);
}

uint64_t
feed_table_number(struct feed *feed)
{
	return ++feed->group->last_table;
}

void
feed_table(struct feed *feed, uint64_t table)
{
	struct upstream_target	*target = feed->target;
	struct follower		*f = feed->follower;

	if (target->table != 0)
		follower_mark_lost(f);
	target->table = table;
	if (table != 0)
		sidecar_instances_clear(&target->instances);
	follower_mark_changed(f);
}

void
feed_report_losses(struct feed *feed)
{
	followers_report_losses(feed->group);
}

/* A token may lack access to the intentions and still call upstreams. */
static void
drop_intentions(struct source *source, const char *error)
{
	struct feed *user;

	/* Until the first result, a sidecar can have an old token's table. */
	LIST_FOREACH(user, &source->users, user_entry)
		if (source->permitted || !source->feed.known)
			follower_mark_lost(user->follower);
		else
			follower_mark_changed(user->follower);
	source->permitted = false;
	source->feed.revokes = err_is_acl_not_found(error);
}

static void
drop_result(struct feed *feed, const char *error)
{
	if (feed->request.kind == FEED_INTENTIONS)
		drop_intentions(feed->source, error);
	else if (feed->target != NULL) {
		sidecar_instances_clear(&feed->target->instances);
		feed->target->instances.set = true;
		feed_table(feed, 0);
	} else {
		set_leaf(&feed->follower->state, &(struct issued_cert){ 0 });
		feed->revokes = true;
		follower_mark_changed(feed->follower);
	}
	feed->known = true;
}

/*
 * If the servers compile no chain, an upstream is the service of its own name.
 * No other error has that effect, because a resolver may exclude some of its
 * instances.
 */
static void
chain_failed(struct feed *feed, const char *error)
{
	if (err_is_denial(error))
		source_deny(feed->source);
	else if (!feed->known &&
	    (err_is_no_chain(error) || err_is_unimplemented(error)))
		source_resolve(feed->source, NULL);
	else
		return;
	feed->known = false;
	feed->chainless = true;
}

/* Lets the engine fail over from a target whose instances it does not know. */
static void
mark_failed(struct feed *feed)
{
	struct upstream_target *target = feed->target;

	if (target == NULL || target->table != 0 || target->instances.set)
		return;
	target->failed = true;
	follower_mark_changed(feed->follower);
}

void
feed_failed(struct feed *feed, const char *error)
{
	char *problem;

	if (feed->timer != NULL) {
		feed->denied = err_is_denial(error);
		query_loop_failed(&feed->loop);
		feed_repeat(feed);
	}
	/* The sidecar works without it. */
	if (feed->request.kind == FEED_PROTOCOL)
		return;
	if (feed->request.kind == FEED_CHAIN)
		chain_failed(feed, error);
	else if (feed->request.kind == FEED_POLICY ||
	    feed->request.kind == FEED_ADDRESS)
		destinations_failed(feed);
	else if (feed->request.kind != FEED_ROOTS &&	/* they are public */
	    (err_is_denial(error) || err_is_query_not_found(error)))
		drop_result(feed, error);
	mark_failed(feed);
	xasprintf(&problem, "cannot obtain %s %s: %.1000s",
	    subjects[feed->request.kind], feed->request.name, error);
	if (strcmp(problem, str_or(feed->problem, "")) != 0)
		feed_log(feed, LOG_L_WARN, "%s; will retry", problem);
	free(feed->problem);
	feed->problem = problem;
}

/* ---- feeds ---- */

void
follow_feed_start(struct feed *feed, struct followers *group)
{
	feed->group = group;
	if (feed->request.kind == FEED_SERVICE &&
	    group->ops.subscribe != NULL) {
		feed->handle = group->ops.subscribe(feed, &feed->request,
		    group->arg);
		return;
	}
	query_loop_init(&feed->loop, &paces[feed->request.kind]);
	feed->timer = ev_timer_new(group->ev, on_due, feed);
	ev_timer_set(feed->timer, 0);
}

void
follow_feed_stop(struct feed *feed)
{
	if (feed->timer == NULL)
		feed->group->ops.unsubscribe(feed->handle);
	feed_cancel(feed);
	ev_timer_free(feed->timer);
	free(feed->problem);
}

void
follow_feed_refresh(struct feed *feed)
{
	if (feed->timer == NULL || feed_origin(feed) != feed)
		return;
	feed_cancel(feed);
	query_loop_invalidate(&feed->loop);
	ev_timer_set(feed->timer, 0);
}
