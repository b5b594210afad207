/*
 * The follower of a sidecar; see follow.h.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/base/fair_queue.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/model/query_loop.h"
#include "common/pki/x509.h"
#include "common/privsep/log_budget.h"
#include "common/proxy/balance.h"
#include "common/proxy/describe.h"
#include "common/proxy/filters.h"
#include "common/proxy/follow.h"
#include "common/types/errors.h"

#define NOT_ALLOWED	"it serves no connections, because its token does " \
			"not exist or lacks service:write on %s"

/*
 * The budget for the failover targets of all upstreams from one service to one
 * destination.  Each destination has its own, because it writes the resolver.
 */
#define FAILOVER_MAX	2048

struct feed {
	TAILQ_ENTRY(feed)	 entry;
	LIST_ENTRY(feed)	 user_entry;	/* in its source */
	struct followers	*group;
	struct follower		*follower;	/* NULL: the feed is shared */
	struct source		*source;	/* that it uses or is part of */
	struct feed_request	 request;
	struct sidecar_upstream	*upstream;	/* in the state, or NULL */
	struct upstream_target	*target;	/* of that upstream, or NULL */
	struct ev_timer		*timer;		/* NULL for a subscription */
	void			*handle;	/* if it is running */
	char			*problem;	/* NULL: it succeeded last */
	struct query_loop	 loop;
	size_t			 skipped;	/* targets of the chain */
	size_t			 failovers;	/* charged to the budget */
	bool			 running;
	bool			 known;		/* by a result or a denial */
	bool			 denied;	/* by the last response */
	bool			 revokes;	/* by a denial */
	bool			 chainless;	/* the servers give no chain */
};

/*
 * The newest intentions of a service that any token has read.  The servers give
 * every token either all of them or none.
 */
struct intention_table {
	RB_ENTRY(intention_table) entry;
	char			*service;
	struct sidecar_rows	 content;
	uint64_t		 index, history_id;
	size_t			 refs;		/* of sources */
	bool			 unsent;	/* the content has changed */
	bool			 filled;	/* it was sent at least once */
};

/*
 * A request for intentions or for a chain, with one token.  The feeds of the
 * followers are its users, and make no requests themselves.
 */
struct source {
	RB_ENTRY(source)	 entry;
	struct feed		 feed;
	LIST_HEAD(, feed)	 users;
	char			*token;
	/* The name and the datacenter, and what a chain resolves them to. */
	struct sidecar_upstream	 resolved;
	struct intention_table	*table;		/* NULL for a chain */
	uint64_t		 began_index;	/* of the table, when asked */
	bool			 permitted;	/* to use the table */
};

struct follower {
	LIST_ENTRY(follower)	 entry;
	struct followers	*group;
	struct sidecar		 state;		/* without the roots */
	struct sidecar		 reported;	/* the last one for changed() */
	char			*token;
	struct fair_item	 turn;		/* for changed() */
	TAILQ_HEAD(, feed)	 feeds;		/* all but the roots */
	struct source		*intentions;	/* NULL: it does not listen */
	bool			 allowed;
	bool			 lost_table;	/* and has not reported it */
};

struct followers {
	struct follower_ops	 ops;
	void			*arg;
	struct ev		*ev;
	char			*node, *datacenter;
	struct rng		 rng;
	LIST_HEAD(, follower)	 members;
	struct fair_queue	*changed;	/* members, by service */
	struct ev_job		*job;		/* reports them */
	struct ev_timer		*pause;		/* runs during congestion */
	struct feed		 roots_feed;	/* runs while there are any */
	char			*roots, *trust_domain;
	struct strs		 peer_domains;
	RB_HEAD(feed_sources, source) sources;
	RB_HEAD(intention_tables, intention_table) tables;	/* by service */
	struct subset_filters	 filters;
	struct budget		*failovers;	/* only counts */
	uint64_t		 last_table;	/* the highest number so far */
	bool			 lost_table;	/* may be true of a member */
};

#define PACE(gap, may_lag)						\
	{ .gap_ms = (gap), .retry_min_ms = 500, .retry_max_ms = 16000,	\
	    .stale = (may_lag) }

static const struct query_pace paces[] = {
	[FEED_ROOTS] = PACE(100, true),
	[FEED_LEAF] = PACE(100, false),
	[FEED_INTENTIONS] = PACE(100, true),	/* a former leader can lag */
	[FEED_CHAIN] = PACE(100, true),
	[FEED_SERVICE] = PACE(100, true),
	[FEED_QUERY] = PACE(5000, true)
};

static const char *const subjects[] = {
	[FEED_ROOTS] = "the CA roots of",
	[FEED_LEAF] = "a certificate for",
	[FEED_INTENTIONS] = "the intentions of",
	[FEED_CHAIN] = "the discovery chain of",
	[FEED_SERVICE] = "the instances of",
	[FEED_QUERY] = "the result of the prepared query"
};

static void resolve_source(struct source *, const struct chain *);
static void deny_source(struct source *);
static void report(struct follower *);

static int
compare_sources(const struct source *left, const struct source *right)
{
	const struct feed_request	*a = &left->feed.request;
	const struct feed_request	*b = &right->feed.request;
	int				 order;

	if (a->kind != b->kind)
		return a->kind < b->kind ? -1 : 1;
	if ((order = strcmp(a->name, b->name)) == 0 &&
	    (order = strcmp(a->datacenter, b->datacenter)) == 0)
		order = strcmp(a->token, b->token);
	return order;
}

RB_PROTOTYPE(feed_sources, source, entry, compare_sources)
RB_GENERATE(feed_sources, source, entry, compare_sources)

static int
compare_services(const struct intention_table *a,
    const struct intention_table *b)
{
	return strcmp(a->service, b->service);
}

RB_PROTOTYPE(intention_tables, intention_table, entry, compare_services)
RB_GENERATE(intention_tables, intention_table, entry, compare_services)

/* Returns the feed that makes the requests for this one. */
static const struct feed *
origin_of(const struct feed *feed)
{
	return feed->source != NULL ? &feed->source->feed : feed;
}

static bool
is_known(const struct follower *f, enum feed_kind kind)
{
	const struct feed *feed;

	TAILQ_FOREACH(feed, &f->feeds, entry)
		if (feed->request.kind == kind)
			return origin_of(feed)->known;
	return true;
}

static bool
is_revoked(const struct follower *f)
{
	const struct feed *feed;

	TAILQ_FOREACH(feed, &f->feeds, entry)
		if (origin_of(feed)->revokes)
			return true;
	return !f->allowed;
}

static void
report_losses(struct followers *group)
{
	struct follower *f;

	if (!group->lost_table)
		return;
	group->lost_table = false;
	LIST_FOREACH(f, &group->members, entry)
		if (f->lost_table)
			report(f);
}

static void
send_table(struct followers *group, struct intention_table *table)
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
		send_table(f->group, source->table);
	return source->table->content.table;
}

/*
 * The engine may still serve the state of an earlier follower, so a new deny
 * must not wait for the CA.
 */
static void
report(struct follower *f)
{
	struct sidecar state = f->state;

	f->lost_table = false;
	state.revoked = is_revoked(f);
	if (state.revoked)
		state.cert = state.key = NULL;
	else if (!is_known(f, FEED_INTENTIONS))
		return;
	else if (is_known(f, FEED_LEAF))
		state.roots = f->group->roots;
	state.intention_table = table_of(f);
	state.trust_domain = f->group->trust_domain;
	state.peer_domains = f->group->peer_domains;
	if (schema_equal(&sidecar_schema, &state, &f->reported))
		return;
	schema_clear(&sidecar_schema, &f->reported);
	schema_copy(&sidecar_schema, &f->reported, &state);
	f->group->ops.changed(&f->reported, f->group->arg);
}

/* New intentions go with the next turn of any sidecar of their service. */
static void
take_turn(struct follower *f)
{
	if (f->intentions != NULL && f->intentions->table->unsent) {
		report_losses(f->group);
		send_table(f->group, f->intentions->table);
	}
	report(f);
}

/* The pause varies, so that the owner's other messages also get a turn. */
static void
report_changes(void *arg)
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

static void
mark_changed(struct follower *f)
{
	struct followers *group = f->group;

	fair_queue_add(group->changed, &f->turn, str_or(f->state.service, ""),
	    f);
	if (!ev_timer_pending(group->pause))
		ev_job_set(group->job);
}

static void
mark_lost(struct follower *f)
{
	f->lost_table = f->group->lost_table = true;
	mark_changed(f);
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
	request->index = request->kind != FEED_QUERY ? feed->loop.index : 0;
	request->history_id = feed->loop.history_id;
	request->wait_ms = query_loop_wait_ms(&feed->loop);
	request->allow_stale = query_loop_stale(&feed->loop);
	request->consistent = feed->loop.consistent;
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

/* A shared feed logs as its first user. */
static LOG_FMT(3, 4) void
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
		mark_changed(feed->follower);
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
		mark_changed(f);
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
		mark_changed(user->follower);
}

void
feed_chain(struct feed *feed, const struct chain_response *response)
{
	if (!feed_accept(feed, response->index, response->history_id))
		return;
	feed->chainless = false;
	resolve_source(feed->source, &response->chain);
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
		mark_lost(f);
	target->table = table;
	if (table != 0)
		sidecar_instances_clear(&target->instances);
	mark_changed(f);
}

void
feed_report_losses(struct feed *feed)
{
	report_losses(feed->group);
}

/* A token may lack access to the intentions and still call upstreams. */
static void
drop_intentions(struct source *source, const char *error)
{
	struct feed *user;

	/* Until the first result, a sidecar can have an old token's table. */
	LIST_FOREACH(user, &source->users, user_entry)
		if (source->permitted || !source->feed.known)
			mark_lost(user->follower);
		else
			mark_changed(user->follower);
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
		mark_changed(feed->follower);
	}
	feed->known = true;
}

/*
 * If the servers compile no chain, an upstream is the service of its own name.
 * No other error has that effect, because a resolver may exclude some of its
 * instances.  A known chain also stays while a server of version 0.5 responds.
 */
static void
chain_failed(struct feed *feed, const char *error)
{
	if (err_is_denial(error))
		deny_source(feed->source);
	else if (!feed->known &&
	    (err_is_no_chain(error) || err_is_unimplemented(error)))
		resolve_source(feed->source, NULL);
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
	mark_changed(feed->follower);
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
	if (feed->request.kind == FEED_CHAIN)
		chain_failed(feed, error);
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

/* The feed has its request, and its follower unless it is shared. */
static void
feed_start(struct feed *feed, struct followers *group)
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

static void
feed_stop(struct feed *feed)
{
	if (feed->timer == NULL)
		feed->group->ops.unsubscribe(feed->handle);
	feed_cancel(feed);
	ev_timer_free(feed->timer);
	free(feed->problem);
}

static void
feed_refresh(struct feed *feed)
{
	if (feed->timer == NULL || origin_of(feed) != feed)
		return;
	feed_cancel(feed);
	query_loop_invalidate(&feed->loop);
	ev_timer_set(feed->timer, 0);
}

/* ---- sources ---- */

static struct intention_table *
table_ref(struct feed *feed, char *service)
{
	struct intention_table *table, wanted = { .service = service };

	table = RB_FIND(intention_tables, &feed->group->tables, &wanted);
	if (table == NULL) {
		table = xcalloc(1, sizeof(*table));
		table->service = xstrdup(service);
		table->content.table = feed_table_number(feed);
		RB_INSERT(intention_tables, &feed->group->tables, table);
	}
	table->refs++;
	return table;
}

static void
table_unref(struct followers *group, struct intention_table *table)
{
	if (table == NULL || --table->refs > 0)
		return;
	if (table->filled)
		group->ops.intentions(&(struct sidecar_rows){
			.table = table->content.table, .last = true
		}, group->arg);
	RB_REMOVE(intention_tables, &group->tables, table);
	schema_clear(&sidecar_rows_schema, &table->content);
	free(table->service);
	free(table);
}

static void
release_targets(struct followers *group, struct upstream_target_vec *targets)
{
	for (size_t i = 0; i < targets->n; i++)
		subset_filters_unref(&group->filters, &targets->item[i]);
	upstream_targets_clear(targets);
}

static struct source *
source_new(struct followers *group, const struct feed_request *request)
{
	struct source *source = xcalloc(1, sizeof(*source));

	source->token = xstrdup(request->token);
	source->resolved.name = xstrdup(request->name);
	source->resolved.datacenter = xstrdup(request->datacenter);
	source->feed.source = source;
	source->feed.request = (struct feed_request){
		.kind = request->kind, .name = source->resolved.name,
		.datacenter = source->resolved.datacenter,
		.token = source->token
	};
	feed_start(&source->feed, group);
	if (request->kind == FEED_INTENTIONS)
		source->table = table_ref(&source->feed, source->resolved.name);
	RB_INSERT(feed_sources, &group->sources, source);
	return source;
}

static void on_resolved(void *);

/* A new user ends the backoff, because the cause may have been removed. */
static void
join_source(struct feed *feed, struct followers *group)
{
	struct source *source, wanted = { .feed.request = feed->request };

	if ((source = RB_FIND(feed_sources, &group->sources, &wanted)) == NULL)
		source = source_new(group, &feed->request);
	else if (source->feed.problem != NULL && !source->feed.running)
		ev_timer_set(source->feed.timer, 0);
	feed->group = group;
	feed->source = source;
	LIST_INSERT_HEAD(&source->users, feed, user_entry);
	if (feed->request.kind == FEED_INTENTIONS) {
		feed->follower->intentions = source;
		return;
	}
	feed->timer = ev_timer_new(group->ev, on_resolved, feed);
	if (source->resolved.targets.n > 0)
		ev_timer_set(feed->timer, 0);
}

static void
leave_source(struct feed *feed)
{
	struct source *source = feed->source;

	ev_timer_free(feed->timer);
	LIST_REMOVE(feed, user_entry);
	if (!LIST_EMPTY(&source->users))
		return;
	RB_REMOVE(feed_sources, &feed->group->sources, source);
	feed_stop(&source->feed);
	table_unref(feed->group, source->table);
	release_targets(feed->group, &source->resolved.targets);
	schema_clear(&sidecar_upstream_schema, &source->resolved);
	crt_key_free(source->token);
	free(source);
}

/* ---- the feeds of a follower ---- */

/*
 * Replaces a chain feed's charge to the budget for failover.  Returns how many
 * of the wanted targets fit.
 */
static size_t
charge_failovers(struct feed *feed, size_t wanted)
{
	struct budget	*budget = feed->group->failovers;
	const char	*caller = feed->request.caller;
	char		*owner;
	size_t		 room;

	if (wanted == feed->failovers)
		return wanted;
	xasprintf(&owner, "%zu %s%s", strlen(caller), caller,
	    feed->request.name);
	for (char *p = strchr(owner, ' ') + 1 + strlen(caller); *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	if (feed->failovers > 0)
		budget_release(budget, owner, feed->failovers);
	room = FAILOVER_MAX - (size_t)budget_used_by(budget, owner);
	feed->failovers = wanted < room ? wanted : room;
	if (feed->failovers > 0)
		budget_charge(budget, owner, feed->failovers);
	free(owner);
	return feed->failovers;
}

/* The arguments must outlive the feed. */
static void
add_feed(struct follower *f, enum feed_kind kind,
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
	} else if (upstream != NULL) {
		feed->request.name = str_or(upstream->name, "");
		feed->request.datacenter = str_or(upstream->datacenter, "");
	}
	if (kind == FEED_INTENTIONS || kind == FEED_CHAIN)
		join_source(feed, f->group);
	else
		feed_start(feed, f->group);
}

static void
remove_feed(struct follower *f, struct feed *feed)
{
	TAILQ_REMOVE(&f->feeds, feed, entry);
	(void)charge_failovers(feed, 0);
	if (feed->source != NULL)
		leave_source(feed);
	else
		feed_stop(feed);
	if (feed->request.filter != NULL)
		subset_filters_unref(&f->group->filters, feed->target);
	free(feed);
}

/* ---- targets ---- */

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

	mark_changed(f);
	if (same_targets(&old, new)) {
		upstream_targets_clear(new);
		return;
	}
	upstream->targets = *new;
	for (size_t i = 0; i < new->n; i++)
		if (!new->item[i].instances.set)
			add_feed(f, FEED_SERVICE, upstream, &new->item[i]);
	for (size_t i = 0; i < old.n; i++)
		TAILQ_FOREACH_SAFE(feed, &f->feeds, entry, next)
			if (feed->target == &old.item[i])
				remove_feed(f, feed);
	upstream_targets_clear(&old);
}

/* Gives an upstream the targets of its source, as far as the budget allows. */
static void
on_resolved(void *arg)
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
	skipped = origin_of(feed)->skipped + resolved->targets.n - n;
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
	release_targets(group, &source->resolved.targets);
	source->resolved.targets = *targets;
	LIST_FOREACH(user, &source->users, user_entry)
		ev_timer_set(user->timer, 0);
}

static void
resolve_source(struct source *source, const struct chain *chain)
{
	struct upstream_target_vec targets;

	source->resolved.connect_ms = sidecar_resolve(&source->resolved, chain,
	    &targets);
	source->feed.skipped = sidecar_skipped_targets(chain, &targets);
	set_resolved(source, &targets);
}

/* Leaves one target, which has no service and no instances. */
static void
deny_source(struct source *source)
{
	struct upstream_target_vec	 targets = { 0 };
	struct upstream_target		*none = VEC_ADD(&targets);

	none->instances.set = true;
	source->feed.skipped = 0;
	set_resolved(source, &targets);
}

static void
add_upstream(struct follower *f, struct sidecar_upstream *upstream)
{
	struct upstream_target *target;

	if (!upstream->is_query) {
		add_feed(f, FEED_CHAIN, upstream, NULL);
		return;
	}
	target = VEC_ADD(&upstream->targets);
	str_set(&target->datacenter, upstream->datacenter);
	add_feed(f, FEED_QUERY, upstream, target);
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
	group->failovers = budget_new(0);
	group->changed = fair_queue_new();
	group->job = ev_job_new(ev, report_changes, group);
	group->pause = ev_timer_new(ev, report_changes, group);
	rng_seed_os(&group->rng);
	return group;
}

void
followers_free(struct followers *group)
{
	ev_timer_free(group->pause);
	ev_job_free(group->job);
	fair_queue_free(group->changed);
	budget_free(group->failovers);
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
		feed_refresh(&group->roots_feed);
	RB_FOREACH(source, feed_sources, &group->sources)
		feed_refresh(&source->feed);
	LIST_FOREACH(f, &group->members, entry)
		TAILQ_FOREACH(feed, &f->feeds, entry)
			feed_refresh(feed);
}

void
followers_resend(struct followers *group)
{
	struct intention_table *table;

	report_losses(group);
	RB_FOREACH(table, intention_tables, &group->tables)
		if (table->filled)
			send_table(group, table);
}

static void
join_group(struct follower *f, struct followers *group)
{
	if (LIST_EMPTY(&group->members)) {
		group->roots_feed = (struct feed){ .request = {
			.kind = FEED_ROOTS, .datacenter = "",
			.name = str_or(group->datacenter, "this datacenter")
		} };
		feed_start(&group->roots_feed, group);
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
	feed_stop(&group->roots_feed);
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
	mark_changed(f);
	TAILQ_INIT(&f->feeds);
	add_feed(f, FEED_LEAF, NULL, NULL);
	if (!str_empty(settings->listen))
		add_feed(f, FEED_INTENTIONS, NULL, NULL);
	for (i = 0; i < f->state.upstreams.n; i++)
		add_upstream(f, &f->state.upstreams.item[i]);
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
	if (!same_token || is_revoked(former))
		report(former);
	if (!same_token)
		mark_lost(f);
	else if (str_equal(former->state.service, settings->service))
		f->allowed = former->allowed;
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
		report(f);
	TAILQ_FOREACH_SAFE(feed, &f->feeds, entry, next)
		remove_feed(f, feed);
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
	mark_changed(f);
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

const struct sidecar *
follower_state(const struct follower *f)
{
	return f->reported.id != NULL ? &f->reported : NULL;
}

void
follower_problem_services(const struct follower *f, struct strmap *services)
{
	const struct feed *feed, *origin;

	TAILQ_FOREACH(feed, &f->feeds, entry) {
		origin = origin_of(feed);
		if (origin->problem != NULL &&
		    origin->request.kind == FEED_SERVICE)
			strmap_put(services, origin->problem,
			    origin->request.name);
	}
}

void
follower_problems(const struct follower *f, struct strs *problems)
{
	const struct feed	*feed, *origin;
	char			*text;

	if (f->group->roots_feed.problem != NULL)
		strs_add(problems, f->group->roots_feed.problem);
	TAILQ_FOREACH(feed, &f->feeds, entry) {
		origin = origin_of(feed);
		if (origin->problem != NULL && !origin->chainless)
			strs_add(problems, origin->problem);
	}
	if (f->allowed)
		return;
	xasprintf(&text, NOT_ALLOWED, f->state.service);
	strs_add(problems, text);
	free(text);
}
