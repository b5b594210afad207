/*
 * Where a call goes.  See route.h.
 *
 *	BY_AGENT		agent_api.c
 *	else, on a server	gossip.c (BY_POOLS), or the store in this
 *				process
 *	else			a mirror, or by rpcd any server; from the
 *				network: no such service
 *
 * A call that came over a link is remembered by peer and id until it is
 * answered, cancelled, or its link is gone.
 *
 * Without a server or a leader, health/service is answered by what was known last
 * and what agents know since, if the caller takes that (views/health.h).
 *
 * apid speaks for users.  Who has no token has the agent's default one; root on
 * this node may do all that this node's tokens allow.  What this node answers is
 * judged here, the rest by the server that carries it out.
 */
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include "catalogd/agent/sync/refusal.h"
#include "catalogd/rate_limit.h"
#include "catalogd/route.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/forward.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/views/health.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/model/owner.h"
#include "common/net/deadline.h"
#include "common/types/errors.h"

#define OLD_WAIT_MS	1000
#define SILENCE_MS	2000	/* allowed to the servers in degraded mode */
#define MARGIN_MS	2000	/* the last answer precedes a timeout by this */
#define RATE_WARN_MS	60000	/* between two lines about request_limits */

enum way { WAY_ERROR, WAY_SERVER, WAY_GOSSIP, WAY_MIRROR, WAY_RPCD };

/* A call to the servers, ours or one on behalf of a link. */
struct route_call {
	TAILQ_ENTRY(route_call)	 entry;
	struct route		*route;
	enum way		 way;
	const char		*error;	/* of WAY_ERROR; a constant */
	struct server_call	*server;
	struct gossip_call	*gossip;
	struct local_read	*mirror;
	struct call		*rpcd;
	struct deadline		 end;	/* when it ends without an answer */
	call_fn			*fn;
	void			*arg;
};

/* A call that came over a link. */
struct link_call {
	RB_ENTRY(link_call)	 entry;
	enum proc		 peer;
	uint32_t		 id;
	struct route		*route;
	struct ipc		*ipc;
	struct route_call	*call;
	struct agent_wait	*wait;
	/* While the servers are asked what its token may. */
	struct rights_wait	*judging;
	struct service_request	*old;		/* without a server the last
						   answer to it will do */
	bool			 led;		/* a server with a leader has
						   given that answer just now */
	uint64_t		 known;		/* number of the answer that the
						   caller has */
	struct ev_timer		*timer;		/* until it gets that answer */
	const struct method	*method;
	struct msg_call		 head;
	uint8_t			*body;
	size_t			 len;
	const struct acl	*acl;		/* the caller's, while inside */
	bool			 inside;	/* agent_api_call() */
	bool			 answered;
};
RB_HEAD(link_calls, link_call);

struct route {
	struct ev			*ev;
	struct agent_api		*api;
	struct server			*server;
	struct gossip			*gossip;
	struct rights			*rights;	/* NULL: ACLs are off */
	struct tokens			*tokens;
	const char			*node;		/* this one's name */
	struct views			*views;
	struct local_reads		*reads;		/* NULL on a server */
	uint64_t			 old_ms;	/* how old it may be */
	bool				 frozen;	/* route_frozen() */
	struct rate_limits		 rates;
	uint64_t			 rate_warn_ms;	/* the next line */
	struct ipc			*rpcd_link;
	struct calls			*rpcd;
	struct link_calls		 link_calls;
	TAILQ_HEAD(, route_call)	 calls;
	struct deadlines		*ends;		/* of these */
};

static int
link_call_cmp(const struct link_call *a, const struct link_call *b)
{
	if (a->peer != b->peer)
		return a->peer < b->peer ? -1 : 1;
	return a->id < b->id ? -1 : a->id > b->id;
}

/* RB_GENERATE_STATIC needs an __unused that glibc has not. */
RB_GENERATE_INTERNAL(link_calls, link_call, entry, link_call_cmp,
    static __attribute__((unused)))

static void	on_end(struct deadline *, void *arg);

struct route *
route_new(struct ev *ev, struct server *server, struct gossip *gossip)
{
	struct route	*r = xcalloc(1, sizeof(*r));

	r->ev = ev;
	r->server = server;
	r->gossip = gossip;
	r->rpcd = calls_new(ev);
	r->ends = deadlines_new(ev, on_end, r);
	RB_INIT(&r->link_calls);
	TAILQ_INIT(&r->calls);
	return r;
}

void
route_set_agent(struct route *r, struct agent_api *api)
{
	r->api = api;
}

void
route_set_views(struct route *r, struct views *views, uint64_t old_ms)
{
	r->views = views;
	r->old_ms = old_ms;
}

void
route_set_local_reads(struct route *r, struct local_reads *reads)
{
	r->reads = reads;
}

void
route_set_rights(struct route *r, struct rights *rights,
    struct tokens *tokens, const char *node)
{
	r->rights = rights;
	r->tokens = tokens;
	r->node = node;
}

void
route_set_rates(struct route *r, const struct conf_rates *conf)
{
	rate_limits_configure(&r->rates, conf, ev_now(r->ev));
}

void
route_report(struct route *r, struct loop_report *report)
{
	rate_limits_report(&r->rates, ev_now(r->ev), report);
}

void
route_free(struct route *r)
{
	struct route_call	*c;

	if (r == NULL)
		return;
	while (!RB_EMPTY(&r->link_calls))
		route_link_lost(r,
		    RB_MIN(link_calls, &r->link_calls)->peer);
	while ((c = TAILQ_FIRST(&r->calls)) != NULL)
		route_cancel(c, r);
	calls_free(r->rpcd);
	deadlines_free(r->ends);
	rate_limits_clear(&r->rates);
	free(r);
}

void
route_rpcd(struct route *r, struct ipc *ipc)
{
	r->rpcd_link = ipc;
	calls_link(r->rpcd, ipc);
}

/* ---- to the servers ---- */

static void
call_free(struct route_call *c)
{
	TAILQ_REMOVE(&c->route->calls, c, entry);
	deadline_off(c->route->ends, &c->end);
	free(c);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct route_call	*c = arg;
	call_fn			*fn = c->fn;
	void			*fn_arg = c->arg;

	call_free(c);
	fn(status, error, body, len, fn_arg);
}

static void
on_end(struct deadline *d, void *arg)
{
	struct route_call	*c;

	(void)arg;
	c = (struct route_call *)((char *)d - offsetof(struct route_call, end));
	if (c->way == WAY_ERROR) {
		on_answer(CALL_ERROR, c->error, NULL, 0, c);
		return;
	}
	server_call_cancel(c->server);
	on_answer(CALL_TIMEOUT, "timed out", NULL, 0, c);
}

static struct route_call *
call_new(struct route *r, call_fn *fn, void *arg)
{
	struct route_call	*c = xcalloc(1, sizeof(*c));

	c->route = r;
	c->fn = fn;
	c->arg = arg;
	TAILQ_INSERT_TAIL(&r->calls, c, entry);
	return c;
}

static void
call_fail_soon(struct route_call *c, const char *error)
{
	c->way = WAY_ERROR;
	c->error = error;
	deadline_set(c->route->ends, &c->end, ev_now(c->route->ev));
}

static void
call_rpcd(struct route_call *c, const struct msg_call *m,
    const uint8_t *body, size_t len, uint64_t timeout_ms)
{
	struct route	*r = c->route;
	struct wbuf	 wrapped;

	if (r->rpcd_link == NULL) {
		call_fail_soon(c, ERR_NO_SERVERS);
		return;
	}
	wb_init(&wrapped, 0);
	if (config_method_wraps(m->method) &&
	    config_write_wrap(body, len, &wrapped)) {
		body = wrapped.p;
		len = wrapped.len;
	}
	c->way = WAY_RPCD;
	c->rpcd = call_start(r->rpcd, m, body, len, timeout_ms, on_answer, c);
	wb_free(&wrapped);
}

static struct route_call *
call_out(struct route *r, const struct msg_call *m, const uint8_t *body,
    size_t len, uint64_t timeout_ms, call_fn *fn, void *arg)
{
	struct route_call	*c = call_new(r, fn, arg);

	if (m->target == CALL_SERVER)
		call_rpcd(c, m, body, len, timeout_ms);
	else if (r->server != NULL &&
	    method_find(m->method)->by == METHOD_BY_POOLS) {
		c->way = WAY_GOSSIP;
		c->gossip = gossip_call(r->gossip, m, body, len, on_answer, c);
	} else if (r->server != NULL) {
		c->way = WAY_SERVER;
		c->server = server_call(r->server, m, body, len, on_answer, c);
		if (timeout_ms > 0)
			deadline_set(r->ends, &c->end,
			    ev_now(r->ev) + timeout_ms);
	} else if (r->reads != NULL && (c->mirror = local_reads_call(r->reads,
	    m, body, len, timeout_ms, on_answer, c)) != NULL)
		c->way = WAY_MIRROR;
	else
		call_rpcd(c, m, body, len, timeout_ms);
	return c;
}

/*
 * Root asks as an administrator on a server, whose tables root can read anyway,
 * elsewhere as the agent does.
 */
const char *
route_user_token(const struct route *r, bool admin)
{
	const char	*token = "";

	if (r->tokens == NULL)
		return "";
	if (admin)
		token = rights_admin_secret(r->rights);
	if (admin && str_empty(token))
		token = tokens_get(r->tokens, TOKEN_AGENT);
	return str_empty(token) ? tokens_get(r->tokens, TOKEN_DEFAULT) : token;
}

/*
 * Like call_out(), but adds the token to a request that has none, unless the
 * method needs no permission.
 */
static struct route_call *
call_with_token(struct route *r, const struct msg_call *m, const char *token,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *fn,
    void *arg)
{
	struct route_call	*c;
	struct wbuf		 w;
	size_t			 n;

	if (str_empty(token) || owner_find_token(body, len, &n) != NULL ||
	    method_find(m->method)->right == METHOD_ANYBODY)
		return call_out(r, m, body, len, timeout_ms, fn, arg);
	wb_init(&w, 0);
	forward_put_token(body, len, token, &w);
	c = call_out(r, m, w.p, w.len, timeout_ms, fn, arg);
	wb_free(&w);
	return c;
}

/* Returns a call that fails if limits.rpc_rate is reached, and else NULL. */
static struct route_call *
limit_own_call(struct route *r, const char *method, call_fn *fn, void *arg)
{
	struct route_call	*c;

	if (rate_limits_exempt(method_find(method)) ||
	    rate_limits_send(&r->rates, "the agent", ev_now(r->ev)))
		return NULL;
	c = call_new(r, fn, arg);
	call_fail_soon(c, ERR_RATE_LIMITED);
	return c;
}

static struct msg_call
own_head(const struct route *r, const char *method)
{
	return (struct msg_call){
		.method = (char *)(uintptr_t)method,
		.target = r->server != NULL ? CALL_HERE : CALL_ANY_SERVER,
		.flags = CALL_LEAN
	};
}

static struct route_call *
call_as(struct route *r, enum own_token which, const char *method,
    struct schema *s, const void *obj, uint64_t timeout_ms, call_fn *fn,
    void *arg)
{
	struct route_call	*c = limit_own_call(r, method, fn, arg);
	struct msg_call		 m = own_head(r, method);
	struct wbuf		 w;

	if (c != NULL)
		return c;
	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	c = call_with_token(r, &m, r->tokens == NULL ? "" :
	    tokens_get(r->tokens, which), w.p, w.len, timeout_ms, fn, arg);
	wb_free(&w);
	return c;
}

struct route_call *
route_call_encoded(struct route *r, const char *method, const uint8_t *body,
    size_t len, uint64_t timeout_ms, call_fn *fn, void *arg)
{
	struct route_call	*c = limit_own_call(r, method, fn, arg);
	struct msg_call		 m = own_head(r, method);

	return c != NULL ? c :
	    route_call_server(r, &m, body, len, timeout_ms, fn, arg);
}

void *
route_call(const char *method, struct schema *s, const void *obj,
    uint64_t timeout_ms, call_fn *fn, void *arg, void *route)
{
	return call_as(route, TOKEN_DEFAULT, method, s, obj, timeout_ms, fn,
	    arg);
}

void *
route_call_dns(const char *method, struct schema *s, const void *obj,
    uint64_t timeout_ms, call_fn *fn, void *arg, void *route)
{
	return call_as(route, TOKEN_DNS, method, s, obj, timeout_ms, fn, arg);
}

struct route_call *
route_call_server(struct route *r, const struct msg_call *m,
    const uint8_t *body, size_t len, uint64_t timeout_ms, call_fn *fn,
    void *arg)
{
	struct route_call	*c;

	if (m->target == CALL_HERE)
		return call_out(r, m, body, len, timeout_ms, fn, arg);
	c = call_new(r, fn, arg);
	call_rpcd(c, m, body, len, timeout_ms);
	return c;
}

void
route_cancel(void *call, void *route)
{
	struct route_call	*c = call;

	(void)route;
	switch (c->way) {
	case WAY_SERVER:
		server_call_cancel(c->server);
		break;
	case WAY_GOSSIP:
		gossip_call_cancel(c->gossip);
		break;
	case WAY_MIRROR:
		local_reads_cancel(c->mirror);
		break;
	case WAY_RPCD:
		call_cancel(c->rpcd);
		break;
	case WAY_ERROR:
		break;
	}
	call_free(c);
}

void
route_answer(struct route *r, const struct imsg *m)
{
	(void)calls_answer(r->rpcd, m);	/* late ones: cancelled before */
}

/* ---- from links ---- */

static void
link_call_free(struct link_call *c)
{
	RB_REMOVE(link_calls, &c->route->link_calls, c);
	if (c->judging != NULL)
		rights_wait_cancel(c->judging);
	ev_timer_free(c->timer);
	schema_clear(&msg_call_schema, &c->head);
	if (c->old != NULL)
		schema_clear(&service_request_schema, c->old);
	free(c->old);
	free(c->body);
	free(c);
}

/* Keeps the request of a call that may have to be started again. */
static void
keep_request(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	if (c->body != NULL)
		return;
	c->method = m;
	schema_copy(&msg_call_schema, &c->head, head);
	c->body = (uint8_t *)xmemdup_str(body, len);
	c->len = len;
}

/* Logs an error of the agent half, if it is that the caller lacks a right. */
static void
log_refusal(const struct link_call *c, const char *error)
{
	const char	*why = err_agent_denial(error);

	if (why != NULL)
		rights_log_error(c->route->rights, c->acl, c->method->name,
		    why);
}

/* ---- without servers ---- */

/* Remembers a request that the last answer to it would serve, too. */
static void
note_old(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	struct service_request	q;

	if (c->old != NULL || c->route->views == NULL || c->peer != PROC_APID ||
	    strcmp(m->name, "Health.ServiceNodes") != 0 ||
	    schema_decode_all(&service_request_schema, body, len, &q,
	    NULL) == -1)
		return;
	if (!health_takes_old(&q)) {
		schema_clear(&service_request_schema, &q);
		return;
	}
	/* Root has no token either, and his answers are not everybody's. */
	if (str_empty(q.token))
		str_set(&q.token, route_user_token(c->route,
		    (head->flags & CALL_ADMIN) != 0));
	c->old = xmalloc(sizeof(q));
	*c->old = q;
	keep_request(c, m, head, body, len);
}

/* One that is too long is none. */
static enum health_found
make_old(struct link_call *c, struct wbuf *w)
{
	enum health_found	found;

	wb_init(w, CALL_BODY_MAX);
	found = views_last_answer(c->route->views, c->old, c->led,
	    c->route->old_ms, w);
	return w->err ? HEALTH_NONE : found;
}

static void	 start(struct link_call *, const struct method *,
		    struct msg_call *, const uint8_t *, size_t);

static void
send_old(struct link_call *c, enum health_found found, const struct wbuf *w)
{
	if (found == HEALTH_NONE)
		call_error(c->ipc, c->id, ERR_NO_SERVERS);
	else if (found == HEALTH_DENIED)
		call_error(c->ipc, c->id, ERR_ACL_NOT_FOUND);
	else
		call_answer_status(c->ipc, c->id, CALL_OK, NULL, w->p, w->len);
}

/*
 * Ends the pause of a blocking query.  If the servers have learned of a change
 * meanwhile, the correction is gone and their last response is out of date.
 */
static void
answer_old(void *arg)
{
	struct link_call	*c = arg;
	struct wbuf		 w;
	enum health_found	 found = make_old(c, &w);

	if (c->led && found != HEALTH_CORRECTED) {
		ev_timer_free(c->timer);
		c->timer = NULL;
		start(c, c->method, &c->head, c->body, c->len);
	} else {
		send_old(c, found, &w);
		link_call_free(c);
	}
	wb_free(&w);
}

/* Sends the last answer if there is one.  Otherwise the call continues. */
static void
on_silence(void *arg)
{
	struct link_call	*c = arg;
	struct wbuf		 w;
	enum health_found	 found;

	c->led = false;
	found = make_old(c, &w);
	if (found == HEALTH_SAME || found == HEALTH_CORRECTED) {
		route_cancel(c->call, c->route);
		send_old(c, found, &w);
		link_call_free(c);
	}
	wb_free(&w);
}

/* If packets are dropped, a client's call may not fail before apid gives up. */
static void
limit_silence(struct link_call *c, uint64_t timeout_ms)
{
	struct route	*r = c->route;

	if (c->old == NULL || r->server != NULL || timeout_ms <= MARGIN_MS)
		return;
	ev_timer_free(c->timer);
	c->timer = ev_timer_new(r->ev, on_silence, c);
	ev_timer_set(c->timer, r->frozen ? SILENCE_MS : timeout_ms - MARGIN_MS);
}

/*
 * True: the call gets the last answer.  One that waits for news gets it a
 * little later, or it would be repeated at once.
 */
static bool
take_old(struct link_call *c, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	struct route		*r = c->route;
	struct wbuf		 w;
	enum health_found	 found;
	bool			 usual, have;

	c->call = NULL;
	ev_timer_free(c->timer);
	c->timer = NULL;
	c->led = status == CALL_OK && !r->frozen;
	usual = c->led && !views_recovering(r->views);
	/* A server has all of them, until it is without a leader. */
	if (status == CALL_OK && (r->server == NULL || !usual))
		views_answered(r->views, c->old, c->led, body, len);
	if (err_is_denial(error))
		views_denied(r->views, c->old, error);
	if (usual || err_is_denial(error))
		return false;
	/* What a server has kept is of an earlier time without a leader. */
	if (status != CALL_OK && r->server != NULL && !r->frozen)
		return false;
	found = make_old(c, &w);
	/* A server that has just accepted the token knows better. */
	if (found == HEALTH_DENIED && status == CALL_OK)
		found = HEALTH_NONE;
	have = c->led ? found == HEALTH_CORRECTED : found != HEALTH_NONE;
	if (have && c->old->min_query_index > 0) {
		c->timer = ev_timer_new(c->route->ev, answer_old, c);
		ev_timer_set(c->timer, OLD_WAIT_MS);
	} else if (have) {
		send_old(c, found, &w);
		link_call_free(c);
	}
	wb_free(&w);
	return have;
}

static void
on_link_answer(enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct link_call	*c = arg;
	struct server		*server = c->route->server;
	struct ipc		*ipc = c->ipc;
	struct shared		*shared = NULL;
	uint32_t		 id = c->id;
	uint64_t		 known = c->known;

	if (c->old != NULL && take_old(c, status, error, body, len))
		return;
	if (c->acl != NULL && status == CALL_DENIED)
		log_refusal(c, error);
	/* The one whom it answers from within frees it. */
	c->answered = true;
	if (!c->inside)
		link_call_free(c);
	if (server != NULL && status == CALL_OK)
		shared = server_shared(server, body);
	if (shared != NULL)
		call_answer_shared(ipc, id, shared, known);
	else
		call_answer_status(ipc, id, status, error, body, len);
}

/*
 * The method, if its caller may have it; NULL: err says why not.  What comes
 * from rpcd is the network's, to which a client answers nothing.
 */
static const struct method *
admit(const struct route *r, enum proc peer, const char *name,
    const uint8_t *body, size_t len, char *err, size_t errlen)
{
	if (peer != PROC_RPCD || r->server != NULL)
		return method_admit(name, body, len, method_callers(peer), err,
		    errlen);
	(void)snprintf(err, errlen, ERR_CANNOT_FIND "service %s", name);
	return NULL;
}

/* Counts a call from a link.  Returns the error if a rate limit refuses it. */
static const char *
count_call(struct route *r, enum proc peer, const struct method *m,
    const char *owner)
{
	uint64_t	 now = ev_now(r->ev);
	bool		 write = method_class(m, false) == METHOD_CLASS_WRITE;

	if (peer == PROC_APID && !rate_limits_send(&r->rates, owner, now))
		return ERR_RATE_LIMITED;
	if (r->server == NULL || rate_limits_receive(&r->rates, m, owner, now))
		return NULL;
	if (now >= r->rate_warn_ms) {
		r->rate_warn_ms = now + RATE_WARN_MS;
		log_warnx("%s exceeds limits.request_limits.%s_rate, and is %s",
		    m->name, write ? "write" : "read", r->rates.enforcing ?
		    "refused" : "allowed in permissive mode");
	}
	if (!r->rates.enforcing)
		return NULL;
	return write && server_is_leader(r->server) ? ERR_RETRY_LATER :
	    ERR_RETRY_ELSEWHERE;
}

/*
 * Like count_call(), for the owner of the call's token.  Tokens that are not
 * resolved yet are one owner, so made-up ones gain nothing.  Only a call within
 * the limits starts a lookup, because lookups are exempt from them.
 */
static const char *
rate_refusal(struct route *r, enum proc peer, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	const struct acl	*acl;
	const uint8_t		*token;
	const char		*refusal;
	struct owner_name	 o;
	char			*secret;
	size_t			 n;

	if (method_private(m) || !rate_limits_enabled(&r->rates))
		return NULL;
	if (r->rights == NULL)
		return count_call(r, peer, m, owner_of_token(&o, NULL));
	if ((token = owner_find_token(body, len, &n)) != NULL)
		secret = xmemdup_str(token, n);
	else
		secret = xstrdup(peer != PROC_APID ? "" :
		    route_user_token(r, (head->flags & CALL_ADMIN) != 0));
	acl = rights_last(r->rights, secret);
	refusal = count_call(r, peer, m,
	    owner_of_token(&o, acl == NULL ? NULL : acl_accessor(acl)));
	if (refusal == NULL && r->server == NULL &&
	    strlen(secret) <= LIMITS_NAME_MAX)
		(void)rights_follow(r->rights, secret, &acl, NULL);
	free(secret);
	return refusal;
}

/* The servers have said what the call's token may. */
static void
on_rights(void *arg)
{
	struct link_call	*c = arg;

	c->judging = NULL;
	start(c, c->method, &c->head, c->body, c->len);
}

static void
wait_for_rights(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len,
    const char *secret)
{
	c->judging = rights_wait(c->route->rights, secret, on_rights, c);
	keep_request(c, m, head, body, len);
}

/* Returns the agent's token to use for a caller that has none. */
static enum own_token
stand_in(const struct method *m, const uint8_t *body, size_t len)
{
	struct acl_authorize	q;
	bool			as_dns;

	if ((m->id != METHOD_agent_authorize &&
	    m->id != METHOD_acl_authorize) ||
	    schema_decode_all(&acl_authorize_schema, body, len, &q, NULL) == -1)
		return TOKEN_DEFAULT;
	as_dns = q.as_dns;
	schema_clear(&acl_authorize_schema, &q);
	return as_dns ? TOKEN_DNS : TOKEN_DEFAULT;
}

/* Returns the token that the servers get for a user who has none. */
static const char *
token_for_servers(const struct route *r, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	bool	admin = (head->flags & CALL_ADMIN) != 0;

	if (admin || r->tokens == NULL)
		return route_user_token(r, admin);
	return tokens_get(r->tokens, stand_in(m, body, len));
}

/* Replies to a call whose token lacks the method's fixed permission. */
static void
deny(struct link_call *c, const struct method *m, const struct acl *acl)
{
	struct route		*r = c->route;
	enum acl_resource	 resource;
	enum acl_access		 access;
	const char		*name;
	char			*text;

	if (!method_needs(m, &resource, &access)) {
		call_deny(c->ipc, c->id, ERR_PERMISSION_DENIED);
		return;
	}
	name = resource == ACL_AGENT ? r->node : "";
	rights_log_refusal(r->rights, acl, m->name, resource, access, name);
	/* The caller may not be allowed to know the node's name. */
	text = err_denial_new(acl_accessor(acl), acl_resource_names[resource],
	    acl_access_names[access], NULL);
	call_deny(c->ipc, c->id, text);
	free(text);
}

/*
 * Finds out what a caller may do with this node, and holds it.  False: the call
 * has been refused, or waits.
 */
static bool
judge(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len,
    const struct acl **acl)
{
	struct route		*r = c->route;
	const char		*secret = head->token;
	const char		*why = ERR_PERMISSION_DENIED;
	enum rights_found	 found = RIGHTS_KNOWN;

	if (str_empty(secret))
		secret = tokens_get(r->tokens, stand_in(m, body, len));
	if (head->flags & CALL_ADMIN && str_empty(head->token))
		*acl = acl_hold(rights_manager(r->rights));
	else
		found = rights_find_own(r->rights, secret, acl, &why);
	if (found == RIGHTS_ASKING) {
		wait_for_rights(c, m, head, body, len, secret);
		return false;
	}
	if (found == RIGHTS_KNOWN && rights_suffice(*acl, m, r->node))
		return true;
	if (found == RIGHTS_KNOWN) {
		deny(c, m, *acl);
		acl_drop(*acl);
	} else
		call_deny(c->ipc, c->id, why);
	link_call_free(c);
	return false;
}

/* What the agent half answers. */
static void
start_here(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	struct route		*r = c->route;
	struct agent_caller	 caller = {
		.secret = str_or(head->token, ""),
		.admin = head->flags & CALL_ADMIN && str_empty(head->token),
		.by = head->by
	};

	caller.shown = str_empty(head->token) ?
	    route_user_token(r, caller.admin) : head->token;
	if (r->rights == NULL)
		caller.acl = acl_new_manager("");
	else if (!judge(c, m, head, body, len, &caller.acl))
		return;
	c->inside = true;
	c->method = m;
	c->acl = r->rights == NULL ? NULL : caller.acl;
	c->wait = agent_api_call(r->api, m->name, body, len, &caller,
	    ev_now(r->ev), on_link_answer, c);
	c->inside = false;
	c->acl = NULL;
	acl_drop(caller.acl);
	if (c->answered)
		link_call_free(c);
}

/* Only a user's Disco.Conditions can choose its server, by the field Node. */
static void
choose_server(const struct link_call *c, const struct method *m,
    struct msg_call *head, const uint8_t *body, size_t len)
{
	struct conditions_request	q;

	if (c->route->server == NULL || head->target == CALL_SERVER)
		head->target = CALL_ANY_SERVER;
	if (c->peer != PROC_APID || m->id != METHOD_server_conditions ||
	    schema_decode_all(&conditions_request_schema, body, len, &q,
	    NULL) == -1)
		return;
	if (!str_empty(q.node)) {
		head->target = CALL_SERVER;
		str_set(&head->server, q.node);
	}
	schema_clear(&conditions_request_schema, &q);
}

static void
start(struct link_call *c, const struct method *m, struct msg_call *head,
    const uint8_t *body, size_t len)
{
	struct route		*r = c->route;
	struct wbuf		 w;

	/* What is private and not the store's is the agent's, or nobody's. */
	if (method_private(m) && (m->by != METHOD_BY_STORE || r->server == NULL)) {
		start_here(c, m, head, body, len);
		return;
	}
	choose_server(c, m, head, body, len);
	note_old(c, m, head, body, len);
	limit_silence(c, head->timeout_ms);
	wb_init(&w, 0);
	if (c->old != NULL && r->frozen) {
		health_at_once(c->old, &w);
		body = w.p;
		len = w.len;
	}
	/* Others speak for themselves: the network's calls have their token. */
	if (c->peer == PROC_APID)
		c->call = call_with_token(r, head,
		    token_for_servers(r, m, head, body, len), body, len,
		    head->timeout_ms, on_link_answer, c);
	else
		c->call = call_out(r, head, body, len, head->timeout_ms,
		    on_link_answer, c);
	wb_free(&w);
}

void
route_frozen(struct route *r, bool frozen)
{
	struct link_call	*c;

	if (r->frozen == frozen)
		return;
	r->frozen = frozen;
	/* Those who wait would go on waiting for a server's news. */
	RB_FOREACH(c, link_calls, &r->link_calls) {
		if (!frozen || c->old == NULL || c->call == NULL)
			continue;
		route_cancel(c->call, r);
		start(c, c->method, &c->head, c->body, c->len);
	}
}

void
route_link_call(struct route *r, enum proc peer, struct ipc *ipc,
    const struct imsg *im)
{
	const struct method	*m;
	struct msg_call		 head;
	const uint8_t		*body;
	size_t			 len;
	struct link_call	*c;
	const char		*refusal;
	char			 err[METHOD_ERR_MAX];

	if (call_read(im, &head, &body, &len) == -1)
		return;
	m = admit(r, peer, str_or(head.method, ""), body, len, err,
	    sizeof(err));
	refusal = m == NULL ? err :
	    rate_refusal(r, peer, m, &head, body, len);
	if (refusal != NULL) {
		call_error(ipc, im->id, "%s", refusal);
		schema_clear(&msg_call_schema, &head);
		return;
	}
	c = xcalloc(1, sizeof(*c));
	c->peer = peer;
	c->id = im->id;
	c->route = r;
	c->ipc = ipc;
	/* It is this process's number, and means nothing to who is asked next. */
	c->known = head.known;
	head.known = 0;
	/* Only apid can identify an administrator, by its Unix socket. */
	if (peer != PROC_APID)
		head.flags &= ~(uint64_t)CALL_ADMIN;
	if (RB_INSERT(link_calls, &r->link_calls, c) == NULL)
		start(c, m, &head, body, len);
	else {
		imsg_fault(im, "duplicate call ID");
		free(c);
	}
	schema_clear(&msg_call_schema, &head);
}

static void
link_call_cancel(struct link_call *c)
{
	if (c->call != NULL)
		route_cancel(c->call, c->route);
	if (c->wait != NULL)
		agent_api_cancel(c->wait);
	link_call_free(c);
}

void
route_link_cancel(struct route *r, enum proc peer, uint32_t id)
{
	struct link_call	 key, *c;

	memset(&key, 0, sizeof(key));
	key.peer = peer;
	key.id = id;
	/* Not there: the answer is on its way. */
	if ((c = RB_FIND(link_calls, &r->link_calls, &key)) != NULL)
		link_call_cancel(c);
}

void
route_link_lost(struct route *r, enum proc peer)
{
	struct link_call	*c, *next;

	RB_FOREACH_SAFE(c, link_calls, &r->link_calls, next)
		if (c->peer == peer)
			link_call_cancel(c);
}
