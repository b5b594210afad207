/*
 * Blocking queries that are served from row sets.
 *
 *	parked --news, or end of its wait--> checking --> behind --> ready
 *	   +---- an event, if it allows a stale read --------------->
 *
 * A stream is only as current as a stale read.  Before a call responds, it
 * therefore reads the list's index with its own consistency mode and token,
 * and waits until the row set has reached that index.  This check also gives
 * the call the headers or the error that the server would have sent.
 *
 * From every state, a call can still be sent to a server.
 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mirror/local_reads.h"
#include "common/base/limit.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/query/query_wait.h"
#include "common/types/conf.h"
#include "common/types/errors.h"

#define BEHIND_MS	1000	/* the wait for the checked index */
#define TURN_NS		(10 * NS_PER_MS)	/* for responses, in one turn */
#define FILTER_NS	(100 * NS_PER_MS)	/* a server runs slower ones */
#define REQUEST_MAX	32768	/* bytes; a server does not park more either */

enum state { SENT, PARKED, CHECKING, BEHIND, READY };

struct local_read {
	struct list_waiter	 waiter;	/* must be first */
	struct fair_item	 queued;	/* while READY */
	struct local_reads	*all;
	enum state		 state;
	union kind_request	 req;
	struct list_query	 query;		/* these two borrow from req */
	struct kind_options	 options;
	uint64_t		 flags;		/* of msg_call */
	uint64_t		 wait_end_ms;
	uint64_t		 timeout_end_ms; /* 0: none */
	struct query_meta	 meta;		/* for the response */
	uint64_t		 permissions;	/* from the check */
	uint64_t		 seen;		/* the index before the check */
	bool			 checked;
	void			*remote;	/* while SENT or CHECKING */
	struct ev_timer		*timer;		/* while PARKED or BEHIND */
	call_fn			*fn;
	void			*arg;
};

struct local_reads {
	struct ev		*ev;
	struct local_reads_env	 env;
	struct rng		 rng;
	struct fair_queue	*ready;		/* the tokens take turns */
	struct ev_timer		*turn;
	uint64_t		 responses;	/* served from row sets */
};

/* Ends what the call does in its present state. */
static void
set_state(struct local_read *c, enum state state)
{
	struct local_reads	*all = c->all;

	if (c->remote != NULL)
		all->env.cancel(c->remote, all->env.arg);
	c->remote = NULL;
	if (c->timer != NULL)
		ev_timer_stop(c->timer);
	fair_queue_remove(&c->queued);
	if ((c->state = state) == SENT)
		waiter_detach(&c->waiter);
	if (state != READY)
		return;
	c->queued.arg = c;
	fair_queue_append_member(all->ready, 0, str_or(c->query.token, ""),
	    &c->queued);
	if (!ev_timer_pending(all->turn))
		ev_timer_set(all->turn, 0);
}

void
local_reads_cancel(struct local_read *c)
{
	set_state(c, SENT);
	ev_timer_free(c->timer);
	schema_clear(kind_get(c->query.kind)->request, &c->req);
	free(c);
}

static void
finish(struct local_read *c, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	call_fn	*fn = c->fn;
	void	*arg = c->arg;

	local_reads_cancel(c);
	fn(status, error, body, len, arg);
}

/* ---- calls to a server ---- */

/* Returns the time until then, and at least 1. */
static uint64_t
ms_until(const struct local_read *c, uint64_t end_ms)
{
	uint64_t	now = ev_now(c->all->ev);

	return end_ms > now ? end_ms - now : 1;
}

static void
call_server(struct local_read *c, const char *method, struct schema *schema,
    const void *req, call_fn *fn)
{
	struct local_reads_env	*env = &c->all->env;
	struct wbuf		 w;
	struct msg_call		 m = {
		.method = (char *)(uintptr_t)method,
		.target = CALL_ANY_SERVER, .flags = c->flags,
		.timeout_ms = c->timeout_end_ms == 0 ? 0 :
		    ms_until(c, c->timeout_end_ms)
	};

	wb_init(&w, 0);
	schema_encode(schema, req, &w);
	c->remote = env->call(&m, w.p, w.len, m.timeout_ms, fn, c, env->arg);
	wb_free(&w);
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct local_read	*c = arg;

	c->remote = NULL;
	if (status == CALL_OK)
		lists_saw_response(c->all->env.lists, &c->query, len);
	finish(c, status, error, body, len);
}

static void
send_call(struct local_read *c)
{
	const struct kind	*kind = kind_get(c->query.kind);
	union kind_request	 req;

	set_state(c, SENT);
	kind_request(&c->query, &c->options, &req);
	call_server(c, kind->method, kind->request, &req, on_response);
}

/* Has a server wait for the rest of the call's time. */
static void
send_to_wait(struct local_read *c)
{
	c->options.max_query_time = query_wait_within_ns(ms_until(c,
	    c->wait_end_ms));
	/* As in rpcd, because the server may not know history IDs. */
	if (c->options.history_id != 0 &&
	    c->options.max_query_time > QUERY_RESYNC_NS)
		c->options.max_query_time = QUERY_RESYNC_NS;
	send_call(c);
}

/*
 * Has a server respond at once.  A stale call keeps its index, by which rpcd
 * recognizes a server that is behind the caller.
 */
static void
send_to_read(struct local_read *c)
{
	if (c->options.allow_stale)
		c->options.max_query_time = NS_PER_MS;
	else
		c->options.min_query_index = 0;
	send_call(c);
}

/* ---- responses from a row set ---- */

/* Returns false if the expression is invalid.  The caller frees the filter. */
static bool
compile_filter(const struct local_read *c, struct filter **filter)
{
	char	*why = NULL;

	*filter = NULL;
	if (str_empty(c->options.filter))
		return true;
	*filter = filter_new(kind_get(c->query.kind)->row, c->options.filter,
	    &why);
	if (*filter == NULL)
		free(why);
	return *filter != NULL;
}

/* Returns the row set if it is live, and agrees with the call's check. */
static const struct rowset *
confirmed_rowset(struct local_read *c)
{
	const struct rowset	*m = waiter_rowset(&c->waiter);

	if (m == NULL || !c->checked)
		return m;
	/* The server of the stream may not know of a revocation yet. */
	if (c->permissions != waiter_permissions(&c->waiter)) {
		waiter_restart(&c->waiter);
		return NULL;
	}
	/* Nor may it know of a restore. */
	if (c->meta.history_id != 0 && m->summary.history != 0 &&
	    c->meta.history_id != m->summary.history)
		return NULL;
	return m->index >= c->meta.index ? m : NULL;
}

static void
respond(struct local_read *c)
{
	const struct rowset	*m = confirmed_rowset(c);
	struct filter		*filter = NULL;
	struct rowset_match	 match = { c->options.instances, NULL };
	struct wbuf		 w;

	if (m == NULL || !compile_filter(c, &filter)) {
		send_to_read(c);
		return;
	}
	if (filter != NULL)
		filter_set_deadline(filter, ev_hrtime, ev_hrtime() + FILTER_NS);
	match.filter = filter;
	c->meta.filtered = m->summary.filtered;
	c->meta.history_id = 0;
	if (c->options.history_id != 0 && m->summary.history != 0) {
		c->meta.history_id = m->summary.history;
		c->meta.acl_version = waiter_permissions(&c->waiter);
	}
	wb_init(&w, CALL_BODY_MAX);
	if (rowset_respond(m, &match, &c->meta, &w) == 0) {
		c->all->responses++;
		finish(c, CALL_OK, NULL, w.p, w.len);
	} else
		send_to_read(c);
	filter_free(filter);
	wb_free(&w);
}

static void
on_turn(void *arg)
{
	struct local_reads	*all = arg;
	uint64_t		 end = ev_hrtime() + TURN_NS;

	while (fair_queue_length(all->ready) > 0) {
		respond(fair_queue_take(all->ready)->arg);
		if (ev_hrtime() >= end)
			break;
	}
	/* With a delay of 0, the timer would run again in this turn. */
	if (fair_queue_length(all->ready) > 0)
		ev_timer_set(all->turn, 1);
}

static void
respond_if_current(struct local_read *c)
{
	const struct rowset	*m = waiter_rowset(&c->waiter);

	if (m != NULL && m->index >= c->meta.index)
		set_state(c, READY);
}

/* Returns false if the list's index can rise without an event. */
static bool
has_exact_index(const struct list_query *q, const struct rowset *m)
{
	if (q->kind == LIST_SERVICE)
		return true;
	if (q->kind == LIST_MESH || m->summary.filtered)
		return false;
	return q->kind != LIST_CHECKS || strcmp(q->name, SUBSCRIBE_ANY) == 0;
}

/* Responds once the row set has the checked index, if it is sure to get it. */
static void
await_index(struct local_read *c)
{
	const struct rowset	*m = waiter_rowset(&c->waiter);

	if (m != NULL && m->index < c->meta.index &&
	    !has_exact_index(&c->query, m)) {
		if (!c->options.allow_stale ||
		    m->index <= c->options.min_query_index) {
			send_to_read(c);
			return;
		}
		c->meta.index = 0;
	}
	set_state(c, BEHIND);
	ev_timer_set(c->timer, BEHIND_MS);
	respond_if_current(c);
}

/*
 * Without history IDs, a lower index at the leader is the sign of a restore.
 * With them it is not, because a prefix's index falls with its tombstones.
 */
static bool
may_be_restored(const struct local_read *c)
{
	const struct rowset	*m = waiter_rowset(&c->waiter);

	return !c->options.allow_stale && c->meta.index < c->seen &&
	    (m == NULL || c->meta.history_id == 0 ||
	    c->meta.history_id != m->summary.history);
}

static void
on_checked(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct local_read	*c = arg;
	struct service_index	 a;
	struct query_meta	 meta;

	c->remote = NULL;
	if (status != CALL_OK && !err_is_unimplemented(error)) {
		finish(c, status, error, NULL, 0);
		return;
	}
	if (status != CALL_OK || schema_decode_all(&service_index_schema, body,
	    len, &a, NULL) == -1) {
		send_to_read(c);
		return;
	}
	c->checked = true;
	c->permissions = a.permissions;
	c->meta = (struct query_meta){ .index = a.index,
	    .history_id = a.history_id, .known_leader = a.known_leader,
	    .last_contact = a.last_contact };
	schema_clear(&service_index_schema, &a);
	if (schema_decode_all(&query_meta_schema, body, len, &meta,
	    NULL) == 0) {
		c->meta.filtered = meta.filtered;
		schema_clear(&query_meta_schema, &meta);
	}
	if (may_be_restored(c))
		send_to_read(c);
	else
		await_index(c);
}

static void
check(struct local_read *c)
{
	const struct list_query		*q = &c->query;
	struct list_index_request	 list = {
		.datacenter = (char *)(uintptr_t)q->datacenter,
		.token = (char *)(uintptr_t)q->token,
		.topic = kind_get(q->kind)->topic,
		.key = (char *)(uintptr_t)kind_topic_key(q),
		.history_id = HISTORY_ID_UNKNOWN,
		.allow_stale = c->options.allow_stale
	};

	set_state(c, CHECKING);
	c->seen = waiter_rowset(&c->waiter)->index;
	call_server(c, "Disco.ListIndex", &list_index_request_schema, &list,
	    on_checked);
}

/* ---- waiting ---- */

/* Returns false if the caller's index may be of another history. */
static bool
has_same_history(const struct local_read *c, const struct rowset *m)
{
	if (c->options.history_id > HISTORY_ID_UNKNOWN &&
	    m->summary.history != 0)
		return c->options.history_id == m->summary.history;
	return c->options.min_query_index <= m->index;
}

static bool
has_same_permissions(const struct local_read *c)
{
	return c->options.acl_version == 0 ||
	    c->options.acl_version == waiter_permissions(&c->waiter);
}

/* Decides about a parked call, after an event or when it arrives. */
static void
review(struct local_read *c, bool by_event)
{
	const struct rowset	*m = waiter_rowset(&c->waiter);
	struct rowset_match	 match = { c->options.instances, NULL };

	if (!has_same_history(c, m) || !has_same_permissions(c))
		send_to_wait(c);
	else if (!rowset_has_news(m, &match, c->options.min_query_index))
		return;
	else if (c->options.allow_stale && by_event &&
	    lists_have_leader(c->all->env.lists)) {
		c->meta.known_leader = true;
		set_state(c, READY);
	} else
		check(c);
}

/* Nothing changes without a leader, but other modes need its error. */
static bool
may_wait_out_outage(const struct local_read *c)
{
	return c->options.allow_stale && (waiter_rowset(&c->waiter) != NULL ||
	    c->options.min_query_index == waiter_index(&c->waiter));
}

static void
on_news(struct list_waiter *waiter, enum update_news news)
{
	struct local_read	*c = (struct local_read *)waiter;

	if (news == UPDATE_LEADERLESS && c->state == PARKED &&
	    may_wait_out_outage(c))
		return;
	if ((news == UPDATE_FAILED || news == UPDATE_LEADERLESS) &&
	    c->state == PARKED)
		send_to_wait(c);
	else if (news != UPDATE_CHANGED)
		send_to_read(c);
	else if (c->state == BEHIND)
		respond_if_current(c);
	else if (c->state == PARKED)
		review(c, true);
}

static void
on_timer(void *arg)
{
	struct local_read	*c = arg;

	if (waiter_rowset(&c->waiter) == NULL)
		send_to_read(c);
	else if (c->state == PARKED)
		check(c);
	else
		waiter_suspend(&c->waiter, c->meta.index);
}

/* Returns false if the call has to go to a server. */
static bool
park(struct local_read *c)
{
	struct local_reads	*all = c->all;
	struct filter		*filter;
	uint64_t		 ms;

	if (c->options.min_query_index == 0 ||
	    !waiter_attach(all->env.lists, &c->waiter, &c->query) ||
	    (!lists_have_leader(all->env.lists) && !may_wait_out_outage(c)) ||
	    !compile_filter(c, &filter))
		return false;
	filter_free(filter);
	ms = query_wait_ms(c->options.max_query_time, all->env.conf, &all->rng);
	ms += ev_lag_ms(all->ev);
	c->wait_end_ms = ev_now(all->ev) + ms;
	c->timer = ev_timer_new(all->ev, on_timer, c);
	set_state(c, PARKED);
	ev_timer_set(c->timer, ms);
	if (waiter_rowset(&c->waiter) != NULL)
		review(c, false);
	return true;
}

struct local_read *
local_reads_call(struct local_reads *all, const struct msg_call *m,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *fn,
    void *arg)
{
	struct local_read	*c;

	if (len > REQUEST_MAX)
		return NULL;
	c = xcalloc(1, sizeof(*c));
	if (!kind_parse(m->method, body, len, &c->req, &c->query,
	    &c->options)) {
		free(c);
		return NULL;
	}
	c->waiter.notify = on_news;
	c->all = all;
	if (!lists_can_stream(all->env.lists, &c->query)) {
		local_reads_cancel(c);
		return NULL;
	}
	c->flags = m->flags;
	c->timeout_end_ms = timeout_ms == 0 ? 0 : ev_now(all->ev) + timeout_ms;
	c->fn = fn;
	c->arg = arg;
	if (!park(c))
		send_call(c);
	return c;
}

/* ---- the whole ---- */

struct local_reads *
local_reads_new(struct ev *ev, const struct local_reads_env *env, uint64_t seed)
{
	struct local_reads	*all = xcalloc(1, sizeof(*all));

	all->ev = ev;
	all->env = *env;
	rng_seed(&all->rng, seed);
	all->ready = limit_turns_new(LIMIT_mirror_responses);
	all->turn = ev_timer_new(ev, on_turn, all);
	return all;
}

void
local_reads_free(struct local_reads *all)
{
	if (all == NULL)
		return;
	ev_timer_free(all->turn);
	fair_queue_free(all->ready);
	free(all);
}

void
local_reads_metrics(const struct local_reads *all, struct strmap *m)
{
	lists_metrics(all->env.lists, all->responses, m);
}
