/*
 * Calls that this server cannot answer go to the leader, as they came, by the
 * same RPC that an agent uses (rpc.md 6).  Calls that name another datacenter
 * go to one of its servers, from any server, leader or not.
 *
 * Happy path: the leader is known and a member, and its answer is passed on.
 *
 * Failures.  Nobody leads, or this server does and is not yet established: the
 * call is held.  The leader cannot be reached, or does not lead any more, or
 * the connection of a read has ended: asked again a little later, as long as a
 * call may be held.  The connection of a write has ended: it is not repeated.
 *
 * When another server leads, or no leader is heard for a while, the old one may
 * be gone without a word, or cut off from this server alone.  Soon after, a
 * read is asked of the new leader, and a write ends with an unknown outcome, on
 * which the caller turns to another server.
 *
 * A leader that hands over on purpose is still there.  It responds to the writes
 * that are in its log once they are committed, and returns the others with "No
 * cluster leader".  A write therefore waits longer for such a leader.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/admin_token.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/forward.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/state.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "common/privsep/condition.h"
#include "common/types/errors.h"

#define RETRY_FRACTION 16	/* pause: this part of the hold time */
#define GRACE_MS 1000		/* for answers of the leader before */
#define SILENCE_MS 2500		/* the same, while no leader is heard */
#define ORDERLY_BEATS 4		/* heartbeats; an election timeout is longer */
/* A datacenter's servers hold a call for 7 s while they have no leader. */
#define REMOTE_MS 10000
#define NAMES_MS 6000

/* The leader's id; 0: none is known. */
static uint64_t
leader_id(const struct server *srv)
{
	struct replica_server leader;

	return srv->replica != NULL && replica_leader(srv->replica, &leader) ?
	    leader.id : 0;
}

/* May the call be repeated without harm, and could that help? */
static bool
retryable(const struct server_call *c, enum call_status status,
    const char *error)
{
	if (status == CALL_ERROR && err_is_not_executed(error))
		return true;
	if (!c->method->read)
		return false;
	return status == CALL_LOST ||
	    (status == CALL_ERROR && err_is_path_lost(error));
}

/* Has a failed call repeated, if that may be.  False: it has to end. */
static bool
try_again(struct server_call *c, enum call_status status, const char *error)
{
	struct server *srv = c->srv;
	uint64_t hold = call_hold_ms(srv);

	/* The hold time of a blocked read counts from its first failure. */
	if (c->head.min_query_index > 0 && c->last_error == NULL &&
	    retryable(c, status, error))
		c->start_ms = ev_now(srv->ev);
	if (c->fn == NULL || !retryable(c, status, error) ||
	    ev_now(srv->ev) - c->start_ms >= hold)
		return false;
	str_set(&c->last_error, error);
	call_drop_timer(c);
	call_shorten_wait(c);
	c->retry = true;
	call_set_timer(c, c->forward_to != leader_id(srv) ? 0 :
	    rng_below(&srv->rng, (uint32_t)(hold / RETRY_FRACTION) + 1));
	call_move(c, CALL_HELD);
	return true;
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct server_call *c = arg;

	c->forward = NULL;
	if (status != CALL_OK) {
		if (!try_again(c, status, str_or(error, "")))
			call_fail(c, str_or(error, "EOF"));
		return;
	}
	call_end_with(c, body, len);
}

/* The caller chooses the name, so all datacenters share one condition. */
static void
report_datacenter(const struct server_call *c, const char *error)
{
	condition_set(CONDITION_DATACENTER_CALLS_FAIL, "", "The last one was "
	    "for \"%.64s\", and failed with: %s", c->head.datacenter, error);
}

/*
 * No call is forwarded twice between datacenters.  Returns true if the error
 * means that a known datacenter has left the call to the primary.
 */
static bool
is_returned(const struct server_call *c, const char *error)
{
	const struct server *srv = c->srv;

	return c->how->returned != NULL && !c->returned && c->fn != NULL &&
	    err_is_no_dc_path(error) &&
	    srv->env.datacenter(c->head.datacenter, srv->env.arg);
}

/*
 * rpcd has chosen the datacenter's server, and tried others if need be, so an
 * error is passed on as it is.  The exception is a primary datacenter with ACLs
 * disabled, because a client that receives that error stops enforcing ACLs.
 */
static void
on_datacenter(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct server_call *c = arg;

	c->forward = NULL;
	if (status == CALL_ERROR && is_returned(c, error)) {
		c->returned = true;
		call_move(c, CALL_QUEUED);
		return;
	}
	if (status != CALL_OK) {
		if (err_is_no_leader(error))
			report_datacenter(c, error);
		if (err_is_acl_disabled(error) && strcmp(c->head.datacenter,
		    str_or(c->srv->agent.primary_datacenter, "")) == 0)
			error = "ACLs are not enabled in the primary "
			    "datacenter";
		call_fail(c, str_or(error, "EOF"));
		return;
	}
	call_end_with(c, body, len);
}

void
forward_datacenter(struct server_call *c)
{
	struct server *srv = c->srv;
	struct msg_call mc;

	if (!srv->env.datacenter(c->head.datacenter, srv->env.arg)) {
		report_datacenter(c, ERR_NO_DC_PATH);
		call_fail(c, ERR_NO_DC_PATH);
		return;
	}
	memset(&mc, 0, sizeof(mc));
	mc.method = (char *)(uintptr_t)c->method->name;
	mc.target = CALL_DC;
	mc.datacenter = c->head.datacenter;
	mc.flags = CALL_VIA_DC;
	mc.payer = c->payer;
	call_move(c, CALL_REMOTE);
	c->forward = srv->env.call(&mc, c->body, c->len, 0, on_datacenter, c,
	    srv->env.arg);
}

void *
forward_list_datacenters(struct server_call *c, call_fn *fn, void *arg)
{
	const uint8_t none[] = { 0x80 };
	struct msg_call m = {
		.method = (char *)(uintptr_t)"Catalog.ListDatacenters",
		.target = CALL_HERE
	};

	call_move(c, CALL_REMOTE);
	return c->srv->env.call(&m, none, sizeof(none), NAMES_MS, fn, arg,
	    c->srv->env.arg);
}

void *
forward_ask(struct server_call *c, char *datacenter, const char *method,
    struct schema *schema, const void *request, call_fn *fn, void *arg)
{
	struct msg_call m = {
		.method = (char *)(uintptr_t)method, .target = CALL_DC,
		.datacenter = datacenter, .flags = CALL_VIA_DC
	};
	struct wbuf w;
	void *handle;

	wb_init(&w, 0);
	schema_encode(schema, request, &w);
	handle = c->srv->env.call(&m, w.p, w.len, REMOTE_MS, fn, arg,
	    c->srv->env.arg);
	wb_free(&w);
	return handle;
}

void
forward_cancel(struct server_call *c)
{
	if (c->forward != NULL)
		c->srv->env.call_cancel(c->forward, c->srv->env.arg);
	c->forward = NULL;
}

/* Stops waiting for the response of a former leader. */
static void
forward_give_up(struct server_call *c)
{
	call_drop_timer(c);
	c->handed_over = false;
	/* The same leader is heard again. */
	if (c->forward_to == leader_id(c->srv))
		return;
	forward_cancel(c);
	if (!c->method->read) {
		call_fail(c, ERR_LEADERSHIP_LOST);
		return;
	}
	call_shorten_wait(c);
	c->start_ms = ev_now(c->srv->ev);
	call_move(c, CALL_QUEUED);
}

void
forward_put_token(const uint8_t *body, size_t len, const char *token,
    struct wbuf *w)
{
	struct rbuf	 r;
	const uint8_t	*key, *from;
	size_t		 n, left, keylen, head;
	uint16_t	 kept = 1;

	rb_init(&r, body, len);
	n = mp_get_map(&r);
	/* No request has so many fields. */
	if (n >= UINT16_MAX) {
		wb_bytes(w, body, len);
		return;
	}
	head = mp_map_open(w, (uint16_t)(n + 1));
	mp_str(w, "Token");
	mp_str(w, token);
	for (left = n; left > 0 && rb_ok(&r); left--) {
		from = r.p;
		key = mp_get_raw(&r, &keylen);
		mp_skip(&r);
		if (key == NULL || (keylen == 5 &&
		    memcmp(key, "Token", 5) == 0))
			continue;
		wb_bytes(w, from, (size_t)(r.p - from));
		kept++;
	}
	mp_map_close(w, head, (uint16_t)(n + 1), kept);
}

/*
 * Root's call reaches the leader with a management token from this server's
 * tables.  A server that has just started has none until it has applied its
 * log, so the call may have arrived without it.  Returns false if the call must
 * wait for the token.
 */
static bool
add_admin_token(struct server_call *c)
{
	struct server *srv = c->srv;
	const char *secret;
	struct wbuf w;

	if (!c->admin || srv->rights == NULL || !rights_enabled(srv->rights) ||
	    c->method->right == METHOD_ANYBODY)
		return true;
	secret = admin_token_for_call(c);
	if (str_empty(secret))
		return c->expired || replica_current(srv->replica);
	if (strcmp(secret, str_or(c->head.token, "")) == 0)
		return true;
	wb_init(&w, 0);
	forward_put_token(c->body, c->len, secret, &w);
	free(c->body);
	c->body = (uint8_t *)xmemdup_str(w.p, w.len);
	c->len = w.len;
	wb_free(&w);
	return true;
}

bool
forward_call(struct server_call *c)
{
	struct server *srv = c->srv;
	struct replica_server leader;
	const struct member *m;
	struct msg_call mc;
	bool known;

	known = srv->replica != NULL && replica_leader(srv->replica, &leader);
	if (known && leader.self)
		return false;
	/*
	 * A call is forwarded only once, so its sender must find the leader.  A
	 * write goes back at once, while the sender still waits for it.
	 */
	if (c->relayed && (known || !c->method->read)) {
		call_fail(c, ERR_NO_LEADER);
		return true;
	}
	if (!known || (m = membership_find_member(srv, &leader)) == NULL ||
	    !add_admin_token(c))
		return false;
	/* With each new leader, a blocking query gets a new hold time. */
	if (leader.id != c->forward_to)
		str_set(&c->last_error, NULL);
	c->handed_over = false;
	call_drop_timer(c);
	memset(&mc, 0, sizeof(mc));
	mc.method = (char *)(uintptr_t)c->method->name;
	mc.target = CALL_SERVER;
	mc.server = m->name;
	mc.flags = CALL_VIA_SERVER;
	/* A witness must be younger than its call, so none is ever reused. */
	mc.witness = replica_witness(srv->replica);
	call_move(c, CALL_FORWARDED);
	c->forward_to = leader.id;
	c->give_up = forward_give_up;
	c->forward = srv->env.call(&mc, c->body, c->len, 0, on_answer, c,
	    srv->env.arg);
	return true;
}

/* Did the last leader step down while this server was still hearing from it? */
static bool
change_is_orderly(const struct server *srv)
{
	struct replica_stats st;
	uint64_t ms;

	if (srv->replica == NULL || !replica_last_contact(srv->replica, &ms))
		return false;
	replica_stats(srv->replica, &st);
	return ms < (uint64_t)st.heartbeat_ms * ORDERLY_BEATS;
}

void
forward_leader_changed(struct server *srv)
{
	uint64_t leader = leader_id(srv);
	bool orderly = change_is_orderly(srv);
	struct server_call *c;

	TAILQ_FOREACH(c, &srv->list[CALL_FORWARDED], entry) {
		if (c->forward_to == leader || c->handed_over)
			continue;
		if (orderly && c->timer == NULL && !c->method->read) {
			c->handed_over = true;
			call_set_timer(c, call_hold_ms(srv));
		} else if (c->timer == NULL || leader != 0)
			call_set_timer(c, leader != 0 ? GRACE_MS : SILENCE_MS);
	}
}
