/*
 * The way of a call to the servers; see route.h.
 *
 * 	on a server	pool.c (BY_POOLS), or the store in this process
 * 	on a client	a local copy of a list, or through rpcd any server
 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <bsd/sys/queue.h>

#include "catalogd/calls/rate_limit.h"
#include "catalogd/calls/route.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/forward.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/entries/config_entry.h"
#include "common/model/owner.h"
#include "common/net/deadline.h"
#include "common/types/errors.h"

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

struct route {
	struct ev			*ev;
	struct server			*server;
	struct gossip			*gossip;
	struct rights			*rights;	/* NULL: ACLs are off */
	struct tokens			*tokens;
	struct local_reads		*reads;		/* NULL on a server */
	struct rate_limits		 rates;
	uint64_t			 rate_warn_ms;	/* the next line */
	struct ipc			*rpcd_link;
	struct calls			*rpcd;
	TAILQ_HEAD(, route_call)	 calls;
	struct deadlines		*ends;		/* of these */
};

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
	TAILQ_INIT(&r->calls);
	return r;
}

void
route_set_local_reads(struct route *r, struct local_reads *reads)
{
	r->reads = reads;
}

void
route_set_rights(struct route *r, struct rights *rights, struct tokens *tokens)
{
	r->rights = rights;
	r->tokens = tokens;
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

struct route_call *
route_send(struct route *r, const struct msg_call *m, const char *token,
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
	c = route_send(r, &m, r->tokens == NULL ? "" :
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

struct shared *
route_shared(const struct route *r, const uint8_t *body)
{
	return calls_shared(r->rpcd, body);
}

/* ---- rate limits ---- */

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
const char *
route_rate_refusal(struct route *r, enum proc peer, const struct method *m,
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

struct route_call *
route_call_for_user(struct route *r, const struct msg_call *m, struct schema *s,
    const void *obj, uint64_t timeout_ms, call_fn *fn, void *arg)
{
	struct route_call	*c;
	const char		*refusal;
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	refusal = route_rate_refusal(r, PROC_APID, method_find(m->method), m,
	    w.p, w.len);
	if (refusal == NULL)
		c = call_out(r, m, w.p, w.len, timeout_ms, fn, arg);
	else {
		c = call_new(r, fn, arg);
		call_fail_soon(c, refusal);
	}
	wb_free(&w);
	return c;
}
