/*
 * The end of a call, its timer, and making it wait for a leader or for a
 * confirmation of this one.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/backpressure.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/privsep/metric.h"
#include "common/query/query_wait.h"
#include "common/types/errors.h"

#define HOLD_DEFAULT_NS (7 * NS_PER_S)

void
call_forget_request(struct server_call *c)
{
	if (c->req == NULL)
		return;
	schema_clear(c->schema, c->req);
	free(c->req);
	c->req = NULL;
}

static void
drop_conclusion(struct server_call *c)
{
	if (c->conclusion != NULL)
		reply_clear(c->conclusion);
	free(c->conclusion);
	c->conclusion = NULL;
}

void
call_free(struct server_call *c)
{
	watch_drop(c);
	fair_queue_remove(&c->queued);
	TAILQ_REMOVE(&c->srv->list[c->state], c, entry);
	c->srv->nblocked -= c->state == CALL_BLOCKED;
	ev_timer_free(c->timer);
	if (c->judging != NULL)
		rights_wait_cancel(c->judging);
	acl_drop(c->acl);
	quota_release(&c->reserved);
	free(c->token);
	schema_clear(&query_head_schema, &c->head);
	free(c->payer);
	free(c->note.name);
	if (c->failover != NULL)
		c->failover_free(c->failover);
	if (c->job != NULL)
		c->job_free(c->job);
	free(c->last_error);
	shared_drop(c->result);
	drop_conclusion(c);
	call_forget_request(c);
	free(c->body);
	free(c);
}

static void
time_write(const struct server_call *c)
{
	switch (c->method->id) {
	case METHOD_catalog_deregister:
		metric_time(METRIC_CATALOG_DEREGISTER, 0, c->write_ns);
		break;
	case METHOD_catalog_register:
		metric_time(METRIC_CATALOG_REGISTER, 0, c->write_ns);
		break;
	case METHOD_kvs_apply:
	case METHOD_kvs_apply_ttl:
		metric_time(METRIC_KVS_APPLY, 0, c->write_ns);
		break;
	case METHOD_session_apply:
		metric_time(METRIC_SESSION_APPLY, 0, c->write_ns);
		break;
	case METHOD_txn_apply:
		metric_time(METRIC_TXN_APPLY, 0, c->write_ns);
		break;
	default:
		break;
	}
}

/* Ends the call with this reply, which is freed. */
void
call_end(struct server_call *c, struct reply *r)
{
	struct server *srv = c->srv;
	call_fn *fn = c->fn;
	void *arg = c->arg;

	if (r->body.err)
		reply_error(r, ERR_RESPONSE_TOO_LARGE " (limit: %zu bytes); "
		    "request less data, or raise limits.response_max_size on "
		    "the servers", room_result_max(srv));
	if (c->write_ns != 0)
		time_write(c);
	readers_count(c, r->shared != NULL ? r->shared->len : r->body.len);
	call_free(c);
	if (fn != NULL && r->error != NULL)
		fn(CALL_ERROR, r->error, NULL, 0, arg);
	else if (fn != NULL && r->shared != NULL) {
		share_give(srv, r->shared);
		fn(CALL_OK, NULL, r->shared->p, r->shared->len, arg);
		share_give(srv, NULL);
		room_lend(srv, r->shared);
	} else if (fn != NULL)
		fn(CALL_OK, NULL, r->body.p, r->body.len, arg);
	reply_clear(r);
}

bool
call_is_unconfirmed_write(const struct server_call *c)
{
	return c->how->write != NULL && !c->how->best_effort && !c->confirmed &&
	    !replica_alone(c->srv->replica);
}

void
call_confirm(struct server_call *c)
{
	/* A write may have changed the decoded request. */
	if (c->how->write != NULL) {
		call_forget_request(c);
		schema_clear(&query_head_schema, &c->head);
	}
	c->confirm = replica_confirm(c->srv->replica);
	call_move(c, CALL_CONFIRMING);
}

void
call_conclude(struct server_call *c, struct reply *r)
{
	if (!call_is_unconfirmed_write(c)) {
		call_end(c, r);
		return;
	}
	c->conclusion = xmalloc(sizeof(*r));
	*c->conclusion = *r;
	quota_release(&c->reserved);
	call_confirm(c);
}

bool
call_send_conclusion(struct server_call *c)
{
	struct reply *r = c->conclusion;

	if (r == NULL || !c->confirmed) {
		drop_conclusion(c);
		return false;
	}
	c->conclusion = NULL;
	call_end(c, r);
	free(r);
	return true;
}

void
call_end_with(struct server_call *c, const uint8_t *body, size_t len)
{
	call_fn *fn = c->fn;
	void *arg = c->arg;

	readers_count(c, len);
	call_free(c);
	if (fn != NULL)
		fn(CALL_OK, NULL, body, len, arg);
}

void
call_fail(struct server_call *c, const char *text)
{
	struct reply r;

	memset(&r, 0, sizeof(r));
	r.error = xstrdup(text);
	call_end(c, &r);
}

void
call_drop_timer(struct server_call *c)
{
	ev_timer_free(c->timer);
	c->timer = NULL;
	c->retry = c->expired = false;
}

static void
on_call_timer(void *arg)
{
	struct server_call *c = arg;

	if (c->state == CALL_FORWARDED) {
		c->give_up(c);
		return;
	}
	if (c->retry)
		call_drop_timer(c);
	else
		c->expired = true;
	/* The wait time of a blocking query can end while its result is built. */
	if (c->state != CALL_BUILDING && c->result == NULL)
		call_move(c, CALL_QUEUED);
}

void
call_set_timer(struct server_call *c, uint64_t ms)
{
	if (c->timer == NULL)
		c->timer = ev_timer_new(c->srv->ev, on_call_timer, c);
	ev_timer_set(c->timer, ms);
}

uint64_t
call_hold_ms(const struct server *srv)
{
	int64_t ns = srv->conf.rpc_hold_timeout > 0 ?
	    srv->conf.rpc_hold_timeout : HOLD_DEFAULT_NS;

	return (uint64_t)(ns / NS_PER_MS);
}

/* Error for a call whose hold time ran out. */
static const char *
hold_error(const struct server_call *c)
{
	struct replica_server leader;

	if (c->last_error != NULL)
		return c->last_error;
	return replica_leader(c->srv->replica, &leader) && leader.self &&
	    c->head.require_consistent ?
	    "Not ready to serve consistent reads" : ERR_NO_LEADER;
}

bool
call_turned_away(const struct server_call *c)
{
	return c->srv->leaving && !(c->from_api && !c->method->read &&
	    ev_now(c->srv->ev) < c->srv->transfer_end_ms);
}

void
call_hold(struct server_call *c)
{
	struct server *srv = c->srv;
	uint64_t waited = ev_now(srv->ev) - c->start_ms;
	uint64_t hold = call_hold_ms(srv);

	if (call_turned_away(c) || c->expired || waited >= hold) {
		call_fail(c, srv->leaving ? ERR_NO_LEADER : hold_error(c));
		return;
	}
	if (c->timer == NULL)
		call_set_timer(c, hold - waited);
	call_move(c, CALL_HELD);
}

void
call_postpone(struct server_call *c, const char *error)
{
	str_set(&c->last_error, error);
	call_hold(c);
}

void
call_restart(struct server_call *c)
{
	if (c->fn == NULL) {
		call_free(c);
		return;
	}
	/* The method may have changed the decoded request. */
	call_forget_request(c);
	schema_clear(&query_head_schema, &c->head);
	call_hold(c);
}

void
call_shorten_wait(struct server_call *c)
{
	uint64_t elapsed_ms = ev_now(c->srv->ev) - c->wait_ms;

	if (c->head.min_query_index == 0)
		return;
	c->wait_ms += elapsed_ms;
	c->head.max_query_time = query_wait_left_ns(c->head.max_query_time,
	    elapsed_ms);
	query_wait_shorten(c->body, &c->len, elapsed_ms);
}
