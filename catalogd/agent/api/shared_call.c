/*
 * The life of a call about shared instances; see shared_call.h.
 *
 *	the servers -> done
 *	            -> no leader, or an unknown outcome: the servers again
 *	            -> not shared, or rows to list: the agent's own handler
 *
 * Every write can be repeated without harm, but only while its caller waits.
 * Once that has gone, it may have sent a later write to another agent.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/shared_call.h"
#include "catalogd/agent/api/shared_copies.h"
#include "catalogd/agent/api/shared_route.h"
#include "common/types/errors.h"

/* Many applications exit if they cannot register.  apid waits for 30 s. */
#define REGISTER_MS	29000
#define CALL_MS		15000	/* for other calls; it outlasts an election */
#define OPTIONAL_MS	2000	/* for a call that the response can do without */
#define HOLDS_PER_TTL	3	/* see must_fail() */
#define RETRY_MS	250
#define PAUSE_MS	1000	/* a timer this late shows a pause */
#define POLL_MS		1000	/* while a read waits for another hash */
/* apid does not report that the caller of a larger request has hung up. */
#define RETRY_BYTES	(32u << 10)

struct shared_call {
	struct agent_wait	 base;
	enum shared_way		 way;
	struct shared_route	 route;
	uint64_t		 end_ms;	/* no retry from then on */
	uint64_t		 hold_end_ms;	/* see must_fail(); or 0 */
	bool			 renews;	/* Shared.Renew may be enough */
	bool			 uncertain;	/* an attempt may have worked */
	char			*hash;		/* it waits for another one */
	uint64_t		 hash_end_ms;

	/* The original call, for the agent's own handler. */
	const struct method	*method;
	struct bytes		 body;
	struct agent_caller	 caller;
	char			*secret, *shown, *by;
	struct agent_wait	*local;		/* while the handler waits */
	struct api_request	*starting;	/* in shared_call_start() */
};

static void	send_call(struct shared_call *);

static uint64_t
now_ms(const struct shared_call *c)
{
	return c->base.api->ops.now(c->base.api->ops.arg);
}

/* Frees the call and responds. */
static void
finish(struct shared_call *c, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	struct api_request	r;

	api_resume(&c->base, 0, &r);
	r.fn(status, error, body, len, r.arg);
}

static void
succeed(struct shared_call *c)
{
	static const uint8_t	empty_map = 0x80;

	finish(c, CALL_OK, NULL, &empty_map, 1);
}

/* ---- the agent's own handler ---- */

static void
on_local(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct shared_call	*c = arg;
	struct local_service	*s;

	c->local = NULL;
	if (status == CALL_OK && c->route.obstacle != NULL &&
	    (s = agent_service_find(c->base.api->agent,
	    c->route.write.id)) != NULL)
		str_set(&s->not_shared, c->route.obstacle);
	if (status == CALL_OK && c->way == SHARED_WAY_UNSHARE &&
	    c->route.write.op != NULL)
		send_call(c);
	else
		finish(c, status, error, body, len);
}

/* The handler may respond at once, which frees the call. */
static void
run_local(struct shared_call *c, const struct shared_response *rows)
{
	struct agent_caller	 caller = c->caller;
	struct agent_wait	*w;

	caller.acl = acl_hold(c->base.acl);
	caller.shared = rows;
	w = agent_api_call(c->base.api, c->method->name, c->body.p, c->body.n,
	    &caller, now_ms(c), on_local, c);
	if (w != NULL)
		c->local = w;
	acl_drop(caller.acl);
}

static void
run_local_only(struct shared_call *c)
{
	static const struct shared_response	none;

	run_local(c, &none);
}

/* ---- responses of the servers ---- */

static void
on_rows(struct shared_call *c, const struct shared_response *rows)
{
	char	*hash = NULL;

	if (!str_empty(c->hash) && rows->services.n > 0 &&
	    now_ms(c) < c->hash_end_ms)
		hash = agent_service_hash(c->base.api->agent,
		    rows->services.item);
	if (hash != NULL && strcmp(hash, c->hash) == 0) {
		wait_set_deadline(&c->base, now_ms(c) + POLL_MS);
		c->end_ms = c->base.until + CALL_MS;
	} else
		run_local(c, rows);
	free(hash);
}

static void
on_registered(struct shared_call *c, const char *obstacle)
{
	struct agent		*a = c->base.api->agent;
	struct local_service	*s = agent_service_find(a, c->route.write.id);

	if (!str_empty(obstacle)) {
		str_set(&c->route.obstacle, obstacle);
		run_local_only(c);
		return;
	}
	/* A local registration would have replaced it too. */
	if (s != NULL &&
	    acl_allows(c->base.acl, ACL_SERVICE, MAY_WRITE, s->svc.service))
		shared_copy_drop(a, s, now_ms(c));
	succeed(c);
}

static void
on_written(struct shared_call *c, const struct shared_response *response)
{
	const struct shared_request	*q = &c->route.write;
	struct agent_error		 err;
	bool				 removes;

	removes = str_equal(q->op, SHARED_DEREGISTER) ||
	    str_equal(q->op, SHARED_REMOVE_CHECK);
	if (q->registration != NULL)
		on_registered(c, response->obstacle);
	else if (!str_empty(response->obstacle)) {
		(void)def_error(&err, CALL_INVALID, "cannot add the check to "
		    "\"%s\": an instance cannot be shared if %s; register the "
		    "service together with the check", q->id,
		    response->obstacle);
		finish(c, err.status, err.text, NULL, 0);
	} else if (c->renews && response->changed) {
		c->renews = false;
		send_call(c);
	} else if (response->found || (removes && c->uncertain))
		succeed(c);
	else
		run_local_only(c);
}

static void
on_failure(struct shared_call *c, enum call_status status, const char *error)
{
	bool	lost = status == CALL_LOST || status == CALL_TIMEOUT ||
		    err_is_path_lost(error) || err_is_leadership_lost(error) ||
		    err_is_timeout(error);

	if (err_is_unimplemented(error)) {
		if (c->route.write.registration != NULL)
			str_set(&c->route.obstacle, "the servers run Consul");
		run_local_only(c);
	} else if ((lost || err_is_not_executed(error)) &&
	    now_ms(c) + RETRY_MS < c->end_ms && c->body.n <= RETRY_BYTES) {
		c->uncertain |= lost;
		c->route.read.allow_stale = true;
		wait_set_deadline(&c->base, now_ms(c) + RETRY_MS);
	} else if (status == CALL_TIMEOUT)
		finish(c, CALL_FAILED, ERR_NO_LEADER " has responded in time; "
		    "shared registrations need a quorum", NULL, 0);
	else
		finish(c, status, error, NULL, 0);
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct shared_call	*c = arg;
	struct agent_api	*api = c->base.api;
	struct shared_response	 response = { 0 };

	c->base.call = NULL;
	if (c->way == SHARED_WAY_UNSHARE)
		succeed(c);
	else if (status != CALL_OK)
		on_failure(c, status, error);
	else if (schema_decode_all(&shared_response_schema, body, len,
	    &response, NULL) == -1)
		finish(c, CALL_FAILED, "the server's response is malformed",
		    NULL, 0);
	else if (c->way == SHARED_WAY_READ)
		on_rows(c, &response);
	else
		on_written(c, &response);
	schema_clear(&shared_response_schema, &response);
	api->ops.wake(api->ops.arg);
}

/* ---- sending ---- */

/* A read goes to the leader first, so that a caller sees its own writes. */
static void
send_call(struct shared_call *c)
{
	const struct agent_api_ops	*ops = &c->base.api->ops;
	uint64_t			 now = now_ms(c), ms;

	ms = c->end_ms > now ? c->end_ms - now : 1;
	if (now < c->hold_end_ms)
		wait_set_deadline(&c->base, c->hold_end_ms);
	if (c->way == SHARED_WAY_READ)
		c->base.call = ops->forward("Shared.List", &shared_query_schema,
		    &c->route.read, c->route.read.allow_stale ? ms : OPTIONAL_MS,
		    on_response, c, ops->arg);
	else
		c->base.call = ops->forward(c->renews ? "Shared.Renew" :
		    "Shared.Apply", &shared_request_schema, &c->route.write,
		    c->way == SHARED_WAY_UNSHARE ? OPTIONAL_MS : ms, on_response,
		    c, ops->arg);
}

/* Returns how long a server that is cut off holds this heartbeat. */
static uint64_t
hold_ms(const struct shared_call *c)
{
	const struct agent_api_ops	*ops = &c->base.api->ops;
	uint64_t			 ms;

	if (ops->shared_ttl_ms == NULL)
		return 0;
	ms = ops->shared_ttl_ms(c->route.write.id, ops->arg) / HOLDS_PER_TTL;
	return ms < CALL_MS ? ms : CALL_MS;
}

/*
 * The caller of a heartbeat must reach another server before its TTL ends.  But
 * many callers do not retry, so it first waits for a short cut to end.
 */
static bool
must_fail(const struct shared_call *c, uint64_t now)
{
	const struct agent_api_ops	*ops = &c->base.api->ops;

	return c->method->id == METHOD_agent_update_check && c->local == NULL &&
	    now >= c->hold_end_ms && ops->is_cut_off(ops->arg);
}

static bool
is_due(void *arg, uint64_t now)
{
	const struct shared_call	*c = arg;

	return now >= c->base.until || must_fail(c, now);
}

static void
on_due(void *arg, uint64_t now)
{
	struct shared_call	*c = arg;

	if (must_fail(c, now)) {
		finish(c, CALL_FAILED, ERR_NO_LEADER, NULL, 0);
		return;
	}
	/* The hold has ended during an attempt, which goes on. */
	if (c->base.call != NULL || c->local != NULL) {
		wait_set_deadline(&c->base, AGENT_NEVER);
		return;
	}
	/* After a pause, first learn whether the caller is still there. */
	if (now - c->base.until > PAUSE_MS) {
		wait_set_deadline(&c->base, now + RETRY_MS);
		return;
	}
	wait_set_deadline(&c->base, AGENT_NEVER);
	send_call(c);
}

static void
call_clear(void *arg)
{
	struct shared_call	*c = arg;

	if (c->starting != NULL)
		c->starting->wait = NULL;
	if (c->local != NULL)
		agent_api_cancel(c->local);
	shared_route_clear(&c->route);
	free(c->hash);
	free(c->body.p);
	free(c->secret);
	free(c->shown);
	free(c->by);
}

static const struct wait_kind call_kind = {
	sizeof(struct shared_call), is_due, on_due, call_clear
};

static void
keep_request(struct shared_call *c, const struct api_request *r,
    const uint8_t *body)
{
	const struct agent_id	*named = r->body;
	const char		*datacenter = r->api->agent->conf.datacenter;

	bytes_set(&c->body, body, r->len);
	c->caller = *r->caller;
	c->caller.secret = c->secret = xstrdup(r->caller->secret);
	c->caller.shown = c->shown = xstrdup(r->caller->shown);
	c->caller.by = c->by = xstrdup(r->caller->by);
	str_set(&c->route.read.datacenter, datacenter);
	str_set(&c->route.read.token, c->shown);
	str_set(&c->route.write.datacenter, datacenter);
	str_set(&c->route.write.token, c->shown);
	str_set(&c->route.write.cause.by, c->by);
	if (c->method->id == METHOD_agent_service && named->wait > 0) {
		str_set(&c->hash, named->hash);
		c->hash_end_ms = r->now + (uint64_t)(named->wait / NS_PER_MS);
	}
}

bool
shared_call_start(struct api_request *r, const struct method *m,
    const uint8_t *body)
{
	struct shared_route	 route = { 0 };
	struct shared_call	*c;
	enum shared_way		 way;

	if (r->caller->shared != NULL ||
	    (way = shared_route_find(r, m, &route)) == SHARED_WAY_LOCAL)
		return false;
	if (r->caller->abandoned) {
		shared_route_clear(&route);
		if (way != SHARED_WAY_WRITE)
			return false;
		r->fn(CALL_FAILED, "The request was not executed, because its "
		    "connection was closed while it waited", NULL, 0, r->arg);
		return true;
	}
	c = api_wait(r, &call_kind, AGENT_NEVER);
	c->way = way;
	c->route = route;
	c->method = m;
	c->renews = m->id == METHOD_agent_update_check;
	c->end_ms = r->now +
	    (route.write.registration != NULL ? REGISTER_MS : CALL_MS);
	if (c->renews) {
		c->hold_end_ms = r->now + hold_ms(c);
		wait_set_topic(&c->base, WAIT_CUT_OFF, "");
	}
	keep_request(c, r, body);
	if (way == SHARED_WAY_UNSHARE) {
		/* It must be applied even if its caller hangs up at once. */
		c->starting = r;
		run_local_only(c);
		if (r->wait != NULL)
			c->starting = NULL;
	} else if (must_fail(c, r->now)) {
		c->starting = r;
		finish(c, CALL_FAILED, ERR_NO_LEADER, NULL, 0);
	} else
		send_call(c);
	return true;
}
