/*
 * The life of a call.
 *
 *	queued -> [held: no leader yet] -> run -> answered
 *	       -> forwarded, remote -> answered	-> blocked -> woken: run again
 *	       -> confirming -> run		-> proposed -> applied: answered
 *						-> crowded: run again
 *						-> building: answered
 *						-> confirming: answered
 *	       -> judging: its token's rights are asked for -> run
 *
 * A read that must be the leader's goes to it from any other server; one that
 * may be stale is answered here.  All calls of one turn of the loop run
 * together, and what they write becomes one group in the log; but when that
 * takes long, the rest has the next turn, and the log and the links come in
 * between.  Each class of calls has its own time in a turn, and within a class
 * the clients take turns.
 *
 * Reads that are too large for the loop have a queue of their own, which waits
 * for the worker process that builds them (result.c).  It also rests for as long
 * as it has run, because starting that process takes time on the loop.
 */
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/admin_token.h"
#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/audit.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/claims.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/forward.h"
#include "catalogd/server/core/history.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/raw_rules.h"
#include "catalogd/server/core/result.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/core/version_gate.h"
#include "catalogd/server/core/writers.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/entries/config_entry.h"
#include "common/privsep/metric.h"
#include "common/query/query_wait.h"
#include "common/query/scope.h"
#include "common/types/errors.h"
#include "common/types/limits.h"

#define WAIT_BYTES 32768	/* of a request that waits, for ten minutes */
#define ENTRY_USUAL 1024	/* bytes of what is written, at most */
#define TURN_NS (10 * NS_PER_MS)	/* for each class, in one turn */
#define LONG_TURN_NS (50 * NS_PER_MS)	/* the other classes have the next */
#define LOST_INDEX_MS 1000	/* see block_ms() */
#define PULSE_MS 1000
#define PAUSE_MS 3000		/* a longer gap between pulses is a pause */
#define DOUBT_MS 2000		/* to read what arrived during a pause */
#define CLIENT_API UINT64_MAX	/* all callers of this node's HTTP API */

/* ---- running one ---- */

/* Later versions of Consul leave it empty to mean the local datacenter. */
static void
default_datacenter(struct server_call *c)
{
	size_t offset = schema_offset(c->schema, "Datacenter");

	if (offset != SIZE_MAX)
		str_set((void *)((char *)c->req + offset),
		    c->srv->agent.datacenter);
}

static bool
call_decode(struct server_call *c, struct reply *r)
{
	char why[LIMITS_WHY_MAX];
	const char *err;
	struct rbuf rb;

	if (c->schema == NULL || c->req != NULL)
		return true;
	rb_init(&rb, c->body, c->len);
	/* A blocking query that has waited still has its common fields. */
	if (c->head.min_query_index == 0 &&
	    schema_decode(&query_head_schema, &rb, &c->head) == -1) {
		reply_error(r, "codec.decoder: %s", str_or(rb.err,
		    "malformed body"));
		return false;
	}
	c->req = xcalloc(1, c->schema->size);
	if (schema_decode_all(c->schema, c->body, c->len, c->req, &err) == -1) {
		free(c->req);
		c->req = NULL;
		reply_error(r, "codec.decoder: %s", str_or(err,
		    "malformed body"));
		return false;
	}
	if (str_empty(c->head.datacenter))
		default_datacenter(c);
	if (raw_rules_have_nul(c->method, c->body, c->len)) {
		reply_error(r, "the ACL rules contain a NUL byte");
		return false;
	}
	if (!limits_fit(c->schema, c->req, !c->method->read, why,
	    sizeof(why))) {
		reply_error(r, "%s", why);
		return false;
	}
	readers_note_name(c);
	return true;
}

/*
 * Call this before a blocking query waits, here or on another server.  The
 * decoded request can be much larger than what rpcd has charged for the call.
 */
static void
call_shrink(struct server_call *c)
{
	if (c->head.min_query_index > 0)
		call_forget_request(c);
}

static bool
is_remote(const struct server_call *c)
{
	const char *dc = str_or(c->head.datacenter, "");

	return c->schema != NULL && dc[0] != '\0' &&
	    strcmp(dc, str_or(c->srv->agent.datacenter, "")) != 0;
}

/* Lets the method refuse the call.  Returns true if it changed the request. */
static bool
call_enter(struct server_call *c, bool here, struct reply *r)
{
	bool changed = admin_token_lend(c);

	if (c->returned)
		changed |= c->how->returned(c->srv, c->req, here, r);
	else if (c->how->enter != NULL)
		changed |= c->how->enter(c->srv, c->req, here, r);
	return changed;
}

/* Makes a change of the decoded request last, as for another datacenter. */
static void
call_encode(struct server_call *c)
{
	struct wbuf w;
	struct rbuf rb;

	wb_init(&w, 0);
	schema_encode(c->schema, c->req, &w);
	free(c->body);
	c->body = w.p;
	c->len = w.len;
	schema_clear(&query_head_schema, &c->head);
	rb_init(&rb, c->body, c->len);
	(void)schema_decode(&query_head_schema, &rb, &c->head);
}

/* Refuses a call that is wrong whatever the state of the cluster. */
static bool
call_refused(struct server_call *c, struct reply *r)
{
	const char *foreign = NULL;

	/* A call that runs again has been searched. */
	if (c->req == NULL && !c->watching)
		foreign = scope_find(c->body, c->len, SCOPE_ANY);
	if (!call_decode(c, r))
		return true;
	/* Another datacenter may run Consul. */
	if (foreign != NULL && !is_remote(c)) {
		reply_error(r, "%s", foreign);
		return true;
	}
	if (call_enter(c, false, r))
		call_encode(c);
	if (r->error != NULL)
		return true;
	if (c->method->by == METHOD_BY_NOBODY && !is_remote(c)) {
		reply_error(r, "%s",
		    c->srv->upcalls->unsupported(c->method->name));
		return true;
	}
	return false;
}

/* After a start from a backup, a bare index can be from the lost cluster. */
static bool
may_have_lost_index(const struct server_call *c)
{
	return c->head.history_id <= HISTORY_ID_UNKNOWN &&
	    store_restore_mark(c->srv->store) == RESTORE_MARK_IMPORT;
}

/*
 * Returns true if a follower forwards a stale read to the leader that it knows.
 * Only the leader can tell a lost index from one that a follower lacks.
 */
static bool
prefers_leader(const struct server_call *c)
{
	struct replica_server leader;

	return (c->how->prefers_leader || (may_have_lost_index(c) &&
	    c->head.min_query_index > store_applied(c->srv->store))) &&
	    replica_leader(c->srv->replica, &leader) && !leader.self;
}

/*
 * May this server answer the read though it does not lead?  If the caller
 * allows it, a leader was heard of, and the state is no older than before a
 * restart.
 */
static bool
may_be_stale(const struct server_call *c)
{
	uint64_t ms;

	return c->how->write == NULL && !c->how->leader &&
	    c->head.allow_stale && replica_current(c->srv->replica) &&
	    !replica_lagging(c->srv->replica) &&
	    replica_last_contact(c->srv->replica, &ms) &&
	    !prefers_leader(c);
}

static void
notice_pause(struct server *srv)
{
	uint64_t now = ev_now(srv->ev);

	if (now - srv->awake_ms > PAUSE_MS)
		srv->doubt_ms = now + DOUBT_MS;
	srv->awake_ms = now;
}

static void
on_pulse(void *arg)
{
	struct server *srv = arg;

	history_note_pause(srv, ev_now(srv->ev) - srv->awake_ms);
	notice_pause(srv);
	ev_timer_set(srv->pulse, PULSE_MS);
}

/*
 * A write from another agent can wait in a socket while this server is paused.
 * Its caller may have given up and written again, so forwarding it could undo
 * the later write.  The signs are a gap in time and the loss of leadership; a
 * paused virtual machine may see only the second.
 */
static bool
may_be_abandoned(const struct server_call *c)
{
	if (c->method->read || c->from_api || c->client == 0)
		return false;
	notice_pause(c->srv);
	return c->start_ms < c->srv->doubt_ms;
}

/*
 * Finds out who is to answer.  True: this server, now.  False: the call is
 * held, forwarded, or waits until leadership is confirmed.
 */
static bool
call_here(struct server_call *c)
{
	struct server *srv = c->srv;

	if (c->how->here)
		return true;
	if (may_be_stale(c) && !srv->leaving)
		return true;
	if (!server_established(srv) || srv->leaving) {
		/* It was blocked here, and the leader will block it instead. */
		if (c->watching) {
			watch_drop(c);
			call_drop_timer(c);
			call_shorten_wait(c);
			c->start_ms = ev_now(srv->ev);
		}
		call_shrink(c);
		/* A caller that still waits repeats it after this error. */
		if (may_be_abandoned(c))
			call_fail(c, ERR_NO_LEADER);
		else if (call_turned_away(c) || !forward_call(c))
			call_hold(c);
		return false;
	}
	/*
	 * Consul's default relies on a lease.  But a leader that was stopped
	 * for a while, or is cut off, does not know that another leads: so
	 * asks.
	 */
	if (c->how->write == NULL && !c->confirmed &&
	    !replica_alone(srv->replica)) {
		call_confirm(c);
		return false;
	}
	return true;
}

void
server_freshness(struct server *srv, struct query_meta *meta)
{
	struct replica_server leader;
	uint64_t ms;

	if (srv->replica == NULL)
		return;
	meta->known_leader = server_established(srv) ||
	    replica_leader(srv->replica, &leader);
	(void)replica_last_contact(srv->replica, &ms);
	meta->last_contact = (int64_t)ms * NS_PER_MS;
}

uint64_t
server_history_id(const struct server *srv)
{
	uint64_t log = srv->replica != NULL ? replica_cluster(srv->replica) : 0;

	/* The ID of a log is random, and a mark is an index. */
	return (log / 4 ^ store_restore_mark(srv->store)) | UINT64_C(1) << 62;
}

static bool
names_other_history(const struct server_call *c)
{
	return c->head.history_id > HISTORY_ID_UNKNOWN &&
	    c->head.history_id != server_history_id(c->srv);
}

/* The caller's copy was read with permissions that its token no longer has. */
static bool
names_other_permissions(const struct server_call *c)
{
	return c->head.acl_version != 0 &&
	    c->head.acl_version != permissions_version(c->srv, c->head.token);
}

/*
 * An index above the result's is from the lost cluster, unless this server lags
 * or has handed it out itself.  The wait is then short, but keeps a caller that
 * repeats the index from spinning.
 */
static uint64_t
block_ms(const struct server_call *c, const struct depends *d)
{
	struct server *srv = c->srv;
	uint64_t index = c->head.min_query_index;
	uint64_t ms = query_wait_ms(c->head.max_query_time, &srv->conf,
	    &srv->rng) + ev_lag_ms(srv->ev);
	uint64_t lifetime_ms;

	if (ms > LOST_INDEX_MS && may_have_lost_index(c) && index > d->index &&
	    index != watch_last_fall(srv, d) &&
	    (index <= store_applied(srv->store) || server_established(srv)))
		return LOST_INDEX_MS;
	/* Only a leader deletes an expired token, which wakes its queries. */
	lifetime_ms = c->head.acl_version == 0 ? UINT64_MAX :
	    token_lifetime_ms(srv, c->head.token);
	return ms < lifetime_ms ? ms : lifetime_ms;
}

/* A caller that is ahead has missed a restore, unless this server lags. */
static void
log_timeout(const struct server_call *c, const struct depends *d)
{
	if (c->block_ms == 0 || c->timer == NULL || ev_timer_pending(c->timer))
		return;
	log_debug("%s: a blocking query timed out after %llu s%s",
	    c->method->name, (unsigned long long)(c->block_ms / 1000),
	    d->index < c->head.min_query_index ?
	    "; its index is above that of the result" : "");
}

/* Parks a blocking query without news.  Returns false if it must respond. */
static bool
call_block(struct server_call *c, struct depends *d)
{
	uint64_t changed;

	log_timeout(c, d);
	if (d->n == 0 || c->head.min_query_index == 0 || c->expired ||
	    c->len > WAIT_BYTES || names_other_history(c) ||
	    names_other_permissions(c))
		return false;
	/* The index of a node's services falls when the node is removed. */
	if (c->watching && d->index < c->watch_index)
		return false;
	/*
	 * The caller missed a restore or the removal of its node.  The response
	 * has the index of that change, so the next call waits even if it keeps
	 * the higher one.
	 */
	if (d->index < c->head.min_query_index &&
	    (changed = watch_last_fall(c->srv, d)) >
	    c->head.min_query_index) {
		d->index = changed;
		return false;
	}
	depends_on_caller(c, d);
	if (!watch_unchanged(c->srv, d, c->head.min_query_index))
		return false;
	if (!c->watching) {
		c->block_ms = block_ms(c, d);
		call_set_timer(c, c->block_ms);
	}
	/* The change that woke it may have changed what it waits for. */
	watch_drop(c);
	watch_add(c, d);
	c->confirmed = c->slow = false;
	call_move(c, CALL_BLOCKED);
	return true;
}

static void
run_read(struct server_call *c, struct reply *r)
{
	const struct server_method *m = c->how;
	struct server *srv = c->srv;
	struct query_meta meta;
	struct depends d;
	bool first = !c->watching;

	memset(&d, 0, sizeof(d));
	d.acl = r->rows ? r->acl : NULL;
	memset(&meta, 0, sizeof(meta));
	if (m->depends != NULL) {
		metric_add(METRIC_RPC_QUERY, 0, 1, first ? 1 : 0);
		m->depends(srv, c->req, &d);
		if (d.index == 0)
			d.index = 1;
	}
	if (call_block(c, &d)) {
		call_shrink(c);
		/* An invalid filter is refused without waiting. */
		if (first && !result_filter_valid(c, r))
			call_end(c, r);
		return;
	}
	meta.index = d.index;
	if (c->head.history_id != 0) {
		meta.history_id = server_history_id(srv);
		meta.acl_version = permissions_version(srv, c->head.token);
	}
	meta.filtered = r->rows && rows_may_be_hidden(c);
	server_freshness(srv, &meta);
	result_respond(c, &meta, &d, r);
}

static bool
disk_accepts_writes(const struct server *srv, struct reply *r)
{
	int error = replica_write_error(srv->replica);

	if (error == ENOSPC || error == EDQUOT)
		reply_error(r, "the leader's disk is full; writes are rejected "
		    "until space is freed (%s)", strerror(error));
	else if (error != 0)
		reply_error(r, "the leader cannot write its Raft log: %s",
		    replica_strerror(error));
	return error == 0;
}

static void
run_write(struct server_call *c, struct reply *r)
{
	struct server *srv = c->srv;
	uint8_t room[ENTRY_USUAL];
	struct wbuf entry;

	c->write_ns = c->write_ns != 0 ? c->write_ns : ev_hrtime();
	if (!disk_accepts_writes(srv, r)) {
		call_conclude(c, r);
		return;
	}
	if (claims_wait(c))
		return;
	wb_init_in(&entry, room, sizeof(room));
	quota_release(&c->reserved);
	r->call = c;
	c->how->write(srv, c->req, &entry, r);
	c->reserved = quota_take_reservations(srv);
	if (entry.len > 0) {
		audit_stamp(&entry, audit_author(r));
		history_stamp_rules(srv, &entry, r->acl != NULL ||
		    r->author != NULL ? audit_author(r) : NULL);
	}
	if (r->error == NULL && entry.len > REPLICA_ENTRY_MAX)
		reply_error(r, "request too large");
	if (r->waits) {
		reply_clear(r);
		/* The method may have changed the decoded request. */
		call_forget_request(c);
		schema_clear(&query_head_schema, &c->head);
		call_move(c, CALL_HELD);
	} else if (r->later != NULL)
		call_postpone(c, r->later);
	else if (r->error != NULL || entry.len == 0 ||
	    !entry_admit(srv, &entry, r))
		call_conclude(c, r);
	else if (replica_propose(srv->replica, entry.p, entry.len, c) == -1) {
		/* Raft has stepped down, and reports that in its next turn. */
		reply_clear(r);
		call_restart(c);
	} else {
		call_move(c, CALL_PROPOSED);
		claims_add(srv, &entry, c);
		writers_count(c, r->acl, entry.len);
		reply_clear(r);
		/* The next request gets this memory, while it is in the cache. */
		if (c->how->done == NULL)
			call_forget_request(c);
	}
	wb_free(&entry);
}

/* Loop guard: never forward twice between datacenters. */
static void
call_remote(struct server_call *c)
{
	call_shrink(c);
	if (c->from_dc)
		call_fail(c, ERR_NO_DC_PATH);
	else
		forward_datacenter(c);
}

/*
 * Runs the method's enter() on the server that is to respond.  Returns false if
 * the call has ended, waits, or has gone to another datacenter.
 */
static bool
call_enter_here(struct server_call *c, struct reply *r)
{
	bool changed = call_enter(c, true, r);

	if (r->error != NULL) {
		call_conclude(c, r);
		return false;
	}
	/* An old state could send the write to the wrong datacenter. */
	if (changed && call_is_unconfirmed_write(c)) {
		call_confirm(c);
		return false;
	}
	if (changed)
		call_encode(c);
	if (!is_remote(c))
		return true;
	call_remote(c);
	return false;
}

static void
call_run(struct server_call *c)
{
	struct reply r;

	if (call_send_conclusion(c))
		return;
	memset(&r, 0, sizeof(r));
	wb_init(&r.body, 0);
	r.lean = c->lean;
	c->request_hash = 0;
	if ((r.shared = c->result) != NULL) {
		c->result = NULL;
		call_end(c, &r);
		return;
	}
	if (call_refused(c, &r)) {
		call_end(c, &r);
		return;
	}
	if (is_remote(c)) {
		call_remote(c);
		return;
	}
	if (!call_here(c) || !call_enter_here(c, &r) || !call_judged(c, &r))
		return;
	/* The call is not held any more: its timer is free for blocking. */
	if (!c->watching)
		call_drop_timer(c);
	if (c->how->write != NULL)
		run_write(c, &r);
	else
		run_read(c, &r);
}

static size_t
response_backlog(const struct server *srv)
{
	return srv->env.backlog != NULL ? srv->env.backlog(srv->env.arg) : 0;
}

/* Runs up to n calls of a queue.  Returns false if it needs a later turn. */
static bool
run_queue(struct server *srv, size_t queue, size_t n)
{
	uint64_t start = ev_hrtime(), now = start;
	bool paced = queue == METHOD_CLASS_READ;
	struct server_call *c;
	size_t backlog;

	if (queue == QUEUE_SLOW && now < srv->slow_from_ns)
		return true;
	for (; n > 0 && now - start < TURN_NS &&
	    !(queue == QUEUE_SLOW && results_worker_busy(srv)); n--) {
		backlog = paced ? response_backlog(srv) : 0;
		if (read_order_is_resting(&srv->read_order, backlog,
		    ev_now(srv->ev)))
			return false;
		if ((c = call_take_next(srv, queue)) == NULL)
			break;
		call_run(c);
		if (paced)
			read_order_served(&srv->read_order, backlog,
			    response_backlog(srv), ev_now(srv->ev));
		now = ev_hrtime();
	}
	if (queue == QUEUE_SLOW)
		srv->slow_from_ns = now + (now - start);
	return now - start < TURN_NS;
}

/* Sets the timer for the calls that a turn has left. */
static void
schedule_turn(struct server *srv, bool in_time)
{
	uint64_t ms = in_time ? 0 : NEXT_TURN_MS, now = ev_hrtime();
	size_t queued = 0, slow = fair_queue_length(srv->queue[QUEUE_SLOW]);

	for (size_t i = 0; i < CALL_QUEUES; i++)
		queued += fair_queue_length(srv->queue[i]);
	if (queued == 0)
		srv->first_queue = 0;
	if (srv->pausing)
		ms = NEXT_TURN_MS;
	else if (queued == (results_worker_busy(srv) ? slow : 0))
		return;
	else if (queued == slow)
		ms = NEXT_TURN_MS + (now < srv->slow_from_ns ?
		    (srv->slow_from_ns - now) / NS_PER_MS : 0);
	ev_timer_set(srv->turn, ms);
	srv->turn_set = ms == 0 || srv->pausing;
}

static void
calls_turn(void *arg)
{
	struct server *srv = arg;
	size_t n[CALL_QUEUES], i, first = srv->first_queue, queue;
	uint64_t start = ev_hrtime();
	bool in_time = true;

	/*
	 * After a long turn, this timer can fire before Raft's, which is
	 * overdue too.  The heartbeats must be sent before more calls run.
	 */
	if (srv->pausing) {
		srv->pausing = false;
		ev_timer_set(srv->turn, NEXT_TURN_MS);
		return;
	}
	srv->turn_set = false;
	/* Calls that come in meanwhile do not prolong this turn. */
	for (i = 0; i < CALL_QUEUES; i++)
		n[i] = fair_queue_length(srv->queue[i]);
	for (i = 0; i < CALL_QUEUES && !srv->pausing; i++) {
		queue = (first + i) % CALL_QUEUES;
		if (n[queue] == 0 || run_queue(srv, queue, n[queue]))
			continue;
		in_time = false;
		srv->pausing = ev_hrtime() - start >= LONG_TURN_NS;
	}
	srv->first_queue = srv->pausing ? (first + i) % CALL_QUEUES : 0;
	schedule_turn(srv, in_time);
	if (srv->replica != NULL)
		replica_flush(srv->replica);
}

void
calls_deposed(struct server *srv)
{
	srv->doubt_ms = ev_now(srv->ev) + DOUBT_MS;
}

void
calls_reconsider(struct server *srv)
{
	struct server_call *c, *next;

	calls_requeue(srv, CALL_HELD);
	if (server_established(srv))
		return;
	calls_requeue(srv, CALL_CONFIRMING);
	TAILQ_FOREACH_SAFE(c, &srv->list[CALL_BLOCKED], entry, next)
		if (!may_be_stale(c))
			call_move(c, CALL_QUEUED);
}

/* Responds to the proposed writes.  Their calls remain, as if cancelled. */
static void
fail_proposed(struct server *srv, int error)
{
	struct server_call *c;
	call_fn *fn;
	char text[256];

	(void)snprintf(text, sizeof(text), "the leader cannot write its Raft "
	    "log: %s; this write may still be applied later",
	    replica_strerror(error));
	TAILQ_FOREACH(c, &srv->list[CALL_PROPOSED], entry)
		if ((fn = c->fn) != NULL) {
			c->fn = NULL;
			fn(CALL_ERROR, text, NULL, 0, c->arg);
		}
}

void
calls_unwritable(void *arg)
{
	struct server *srv = arg;
	int error = replica_write_error(srv->replica);

	if (replica_lagging(srv->replica))
		calls_reconsider(srv);
	else if (server_established(srv) && error != 0) {
		fail_proposed(srv, error);
		calls_requeue(srv, CALL_CONFLICTING);
	}
}

void
calls_confirmed(uint64_t number, void *arg)
{
	struct server *srv = arg;
	struct server_call *c, *next;

	TAILQ_FOREACH_SAFE(c, &srv->list[CALL_CONFIRMING], entry, next)
		if (c->confirm <= number) {
			c->confirmed = true;
			call_move(c, CALL_QUEUED);
		}
}

/* ---- from outside ---- */

void
dispatch_init(struct server *srv)
{
	size_t i;

	for (i = 0; i < NELEM(srv->list); i++)
		TAILQ_INIT(&srv->list[i]);
	for (i = 0; i < NELEM(srv->queue); i++)
		srv->queue[i] = limit_turns_new(LIMIT_server_calls);
	srv->turn = ev_timer_new(srv->ev, calls_turn, srv);
	srv->pulse = ev_timer_new(srv->ev, on_pulse, srv);
	srv->awake_ms = ev_now(srv->ev);
	ev_timer_set(srv->pulse, PULSE_MS);
}

void
dispatch_mute(struct server *srv)
{
	struct server_call *c;
	size_t i;

	for (i = 0; i < NELEM(srv->list); i++)
		TAILQ_FOREACH(c, &srv->list[i], entry)
			c->fn = NULL;
}

void
dispatch_free(struct server *srv)
{
	struct server_call *c;
	size_t i;

	for (i = 0; i < NELEM(srv->list); i++)
		while ((c = TAILQ_FIRST(&srv->list[i])) != NULL)
			call_free(c);
	for (i = 0; i < NELEM(srv->queue); i++)
		fair_queue_free(srv->queue[i]);
	ev_timer_free(srv->turn);
	ev_timer_free(srv->pulse);
}

struct server_call *
server_call(struct server *srv, const struct msg_call *mc,
    const uint8_t *body, size_t len, call_fn *fn, void *arg)
{
	struct server_call *c;
	struct wbuf plain;

	c = xcalloc(1, sizeof(*c));
	c->srv = srv;
	c->method = method_find(mc->method);
	c->how = srv->upcalls->handlers[c->method->id].how;
	c->schema = srv->upcalls->handlers[c->method->id].request;
	wb_init(&plain, 0);
	if (c->schema == &config_write_schema &&
	    config_write_unwrap(body, len, &plain)) {
		body = plain.p;
		len = plain.len;
	}
	c->body = xmalloc(len + 1);
	if (len > 0)
		memcpy(c->body, body, len);
	c->len = len;
	wb_free(&plain);
	c->relayed = (mc->flags & CALL_VIA_SERVER) != 0;
	c->from_dc = (mc->flags & CALL_VIA_DC) != 0;
	c->from_api = mc->target == CALL_ANY_SERVER;
	/* The witness is not kept, so a query that wakes needs a round. */
	c->confirmed = c->relayed && srv->replica != NULL &&
	    replica_witnessed(srv->replica, &mc->witness);
	c->client = c->from_api ? CLIENT_API : mc->client;
	c->lean = (mc->flags & CALL_LEAN) != 0;
	c->admin = (mc->flags & CALL_ADMIN) != 0;
	str_set(&c->token, mc->token);
	str_set(&c->payer, mc->payer);
	strlcpy(c->note.address, str_or(mc->address, ""),
	    sizeof(c->note.address));
	c->start_ms = c->wait_ms = ev_now(srv->ev);
	c->fn = fn;
	c->arg = arg;
	call_enqueue(c);
	return c;
}

void
server_call_cancel(struct server_call *c)
{
	uint64_t now = ev_now(c->srv->ev);

	if (c->state == CALL_QUEUED && c->queue == METHOD_CLASS_READ)
		read_order_cancelled(&c->srv->read_order, now - c->wait_ms,
		    now);
	/*
	 * The entry is in the log, and is applied without telling the caller.
	 */
	if (c->state == CALL_PROPOSED) {
		c->fn = NULL;
		return;
	}
	forward_cancel(c);
	call_free(c);
}
