/*
 * The calls that come over links; see link_calls.h.  Each is remembered by peer
 * and ID until it has its response, is cancelled, or its link is gone.
 *
 * apid speaks for users.  A user without a token has the agent's default one,
 * and root may do all that this node's tokens allow.  The agent's own methods
 * are authorized here, and the others by the server that executes them.
 *
 * Without a server or a leader, Health.ServiceNodes gets the last response and
 * what agents know since, if the caller accepts that (views/health.h).
 */
#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/calls/link_calls.h"
#include "catalogd/server/core/result_cache.h"
#include "catalogd/agent/views/health.h"
#include "common/query/query_wait.h"
#include "common/types/errors.h"

#define CHOSEN_SERVER_MS 3000	/* A silent one must not hold up a survey. */

#define OLD_WAIT_MS	1000
#define HOLD_POLL_MS	100
#define HOLD_POLLS_MAX	250	/* apid waits for 30 s */
#define ORPHANS_MAX	256	/* see adopt() */
#define ORPHAN_BYTES	(32u << 10)

/* A call that came over a link. */
struct link_call {
	RB_ENTRY(link_call)	 entry;
	enum proc		 peer;
	uint32_t		 id;
	struct link_calls	*all;
	struct ipc		*ipc;
	struct route_call	*call;
	struct agent_wait	*wait;
	/* This is set while the servers resolve the call's token. */
	struct rights_wait	*judging;
	/* This is set if a cached response may serve it in an outage. */
	struct service_request	*old;
	/* A server with a leader has just sent that response. */
	bool			 led;
	/* If this is not 0, an older response is requested from the leader. */
	int64_t			 max_stale_ns;
	/* This is the number of the response that the caller already has. */
	uint64_t		 known;
	struct ev_timer		*timer;		/* see give_old() and hold() */
	unsigned		 polls;		/* see hold() */
	const struct method	*method;
	struct msg_call		 head;
	uint8_t			*body;
	size_t			 len;
	const struct acl	*acl;		/* valid while inside is set */
	bool			 inside;	/* It is in agent_api_call(). */
	bool			 answered;
	bool			 orphan;	/* see adopt() */
	bool			 restricted;	/* see restrict_change() */
};

struct link_calls {
	struct link_calls_env	 env;
	char			*node;		/* a copy of env.node */
	RB_HEAD(link_call_tree, link_call) tree;
	size_t			 orphans;
	uint64_t		 old_ms;	/* see link_calls_max_age() */
	bool			 holds;		/* see link_calls_hold() */
	bool			 denies;	/* see link_calls_deny_changes() */
	bool			 frozen;	/* see link_calls_frozen() */
	bool			 silent;	/* see link_calls_silent() */
};

static int
link_call_cmp(const struct link_call *a, const struct link_call *b)
{
	if (a->peer != b->peer)
		return a->peer < b->peer ? -1 : 1;
	return a->id < b->id ? -1 : a->id > b->id;
}

/* RB_GENERATE_STATIC needs __unused, which glibc does not define. */
RB_GENERATE_INTERNAL(link_call_tree, link_call, entry, link_call_cmp,
    static __attribute__((unused)))

static void
link_call_free(struct link_call *c)
{
	RB_REMOVE(link_call_tree, &c->all->tree, c);
	if (c->orphan)
		c->all->orphans--;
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

/* Logs an error of the agent half if it is a permission denial. */
static void
log_refusal(const struct link_call *c, const char *error)
{
	const char	*why = err_agent_denial(error);

	if (why != NULL)
		rights_log_error(c->all->env.rights, c->acl, c->method->name,
		    why);
}

/* ---- without servers ---- */

/* Saves the request if a cached response could serve it during an outage. */
static void
note_old(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	struct service_request	q;

	if (c->old != NULL || c->all->env.views == NULL || c->peer != PROC_APID ||
	    strcmp(m->name, "Health.ServiceNodes") != 0 ||
	    schema_decode_all(&service_request_schema, body, len, &q,
	    NULL) == -1)
		return;
	if (!health_takes_old(&q)) {
		schema_clear(&service_request_schema, &q);
		return;
	}
	/* Root has no token either, but must not share anonymous responses. */
	if (str_empty(q.token))
		str_set(&q.token, route_user_token(c->all->env.route,
		    (head->flags & CALL_ADMIN) != 0));
	c->old = xmalloc(sizeof(q));
	*c->old = q;
	keep_request(c, m, head, body, len);
}

/* Builds the cached response. One that is too long counts as missing. */
static enum health_found
make_old(struct link_call *c, struct wbuf *w)
{
	enum health_found	found;

	wb_init(w, CALL_BODY_MAX);
	found = views_last_answer(c->all->env.views, c->old, c->led,
	    c->all->old_ms, w);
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

/*
 * Ends a call with the cached response. A blocking query gets it after a pause,
 * or the caller would repeat the query at once.
 */
static void
give_old(struct link_call *c, enum health_found found, const struct wbuf *w)
{
	if (c->old->min_query_index > 0) {
		c->timer = ev_timer_new(c->all->env.ev, answer_old, c);
		ev_timer_set(c->timer, OLD_WAIT_MS);
	} else {
		send_old(c, found, w);
		link_call_free(c);
	}
}

/*
 * Returns true if the call gets the cached response because no server responds.
 * Until degraded mode begins, a blocking query keeps waiting for a change.
 */
static bool
release(struct link_call *c)
{
	struct wbuf		 w;
	enum health_found	 found;

	if (!c->all->silent || c->old == NULL ||
	    (c->old->min_query_index > 0 && !c->all->frozen))
		return false;
	c->led = false;
	if ((found = make_old(c, &w)) != HEALTH_NONE) {
		if (c->call != NULL)
			route_cancel(c->call, c->all->env.route);
		c->call = NULL;
		give_old(c, found, &w);
	}
	wb_free(&w);
	return found != HEALTH_NONE;
}

/* Returns true if the call gets the cached response in place of this result. */
static bool
take_old(struct link_call *c, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	struct link_calls	*all = c->all;
	struct wbuf		 w;
	enum health_found	 found;
	bool			 usual, have;

	c->call = NULL;
	c->led = status == CALL_OK && !all->frozen;
	usual = c->led && !views_recovering(all->env.views);
	/* A server has the data itself, so it caches only in an outage. */
	if (status == CALL_OK && (all->env.server == NULL || !usual))
		views_answered(all->env.views, c->old, c->led, body, len);
	if (err_is_denial(error))
		views_denied(all->env.views, c->old, error);
	if (usual || err_is_denial(error))
		return false;
	/* A server's cached response dates from an earlier outage. */
	if (status != CALL_OK && all->env.server != NULL && !all->frozen)
		return false;
	found = make_old(c, &w);
	/* A server has just accepted the token, which overrides the denial. */
	if (found == HEALTH_DENIED && status == CALL_OK)
		found = HEALTH_NONE;
	have = c->led ? found == HEALTH_CORRECTED : found != HEALTH_NONE;
	if (have)
		give_old(c, found, &w);
	wb_free(&w);
	return have;
}

static void
on_link_answer(enum call_status status, const char *error,
    const uint8_t *body, size_t len, void *arg)
{
	struct link_call	*c = arg;
	struct server		*server = c->all->env.server;
	struct route		*route = c->all->env.route;
	struct ipc		*ipc = c->ipc;
	struct shared		*shared = NULL;
	uint32_t		 id = c->id;
	uint64_t		 known = c->known;
	char			*explained = NULL;

	if (status == CALL_OK && c->max_stale_ns > 0 &&
	    query_last_contact_ns(body, len) > c->max_stale_ns) {
		c->call = NULL;
		query_ask_leader(c->body, c->len);
		start(c, c->method, &c->head, c->body, c->len);
		return;
	}
	if (c->old != NULL && take_old(c, status, error, body, len))
		return;
	if (c->acl != NULL && status == CALL_DENIED)
		log_refusal(c, error);
	if (c->restricted && status == CALL_DENIED &&
	    err_is_permission_denied(error))
		xasprintf(&explained, "%s (this client follows its servers' "
		    "default policy, which is deny)", error);
	/* During agent_api_call(), start_here() frees the call. */
	c->answered = true;
	if (!c->inside)
		link_call_free(c);
	if (server != NULL && status == CALL_OK)
		shared = server_shared(server, body);
	if (shared != NULL)
		call_answer_shared(ipc, id, shared, known);
	else if (status == CALL_OK)
		call_answer_relayed(ipc, id, route_shared(route, body), body,
		    len);
	else
		call_answer_status(ipc, id, status,
		    explained != NULL ? explained : error, body, len);
	free(explained);
}

/*
 * Returns the method if the caller may use it, or NULL with the reason in err.
 * Calls from rpcd come from the network, and a client serves none of them.
 */
static const struct method *
admit(const struct link_calls *all, enum proc peer, const char *name,
    const uint8_t *body, size_t len, char *err, size_t errlen)
{
	if (peer != PROC_RPCD || all->env.server != NULL)
		return method_admit(name, body, len, method_callers(peer), err,
		    errlen);
	(void)snprintf(err, errlen, ERR_CANNOT_FIND "service %s", name);
	return NULL;
}

/* Resumes the call after its token has been resolved. */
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
	c->judging = rights_wait(c->all->env.rights, secret, on_rights, c);
	keep_request(c, m, head, body, len);
}

/* Returns true if the call waits until this server has applied its log. */
static bool
hold(struct link_call *c, const struct method *m, const struct msg_call *head,
    const uint8_t *body, size_t len)
{
	const struct link_calls_env	*env = &c->all->env;

	if (!c->all->holds || (head->flags & CALL_OTHER_HOST) == 0 ||
	    env->server == NULL || server_names_known(env->server) ||
	    !rights_enabled(env->rights) || c->polls++ >= HOLD_POLLS_MAX)
		return false;
	keep_request(c, m, head, body, len);
	if (c->timer == NULL)
		c->timer = ev_timer_new(env->ev, on_rights, c);
	ev_timer_set(c->timer, HOLD_POLL_MS);
	return true;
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
token_for_servers(const struct link_calls *all, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	bool	admin = (head->flags & CALL_ADMIN) != 0;

	if (admin || all->env.tokens == NULL)
		return route_user_token(all->env.route, admin);
	return tokens_get(all->env.tokens, stand_in(m, body, len));
}

/* Replies to a call whose token lacks the method's fixed permission. */
static void
deny(struct link_call *c, const struct method *m, const struct acl *acl)
{
	struct link_calls	*all = c->all;
	enum acl_resource	 resource;
	enum acl_access		 access;
	const char		*name;
	char			*text;

	if (!method_needs(m, &resource, &access)) {
		call_deny(c->ipc, c->id, ERR_PERMISSION_DENIED);
		return;
	}
	name = resource == ACL_AGENT ? all->node : "";
	rights_log_refusal(all->env.rights, acl, m->name, resource, access, name);
	/* The caller may not be allowed to know the node's name. */
	text = err_denial_new(acl_accessor(acl), acl_resource_names[resource],
	    acl_access_names[access], NULL);
	call_deny(c->ipc, c->id, text);
	free(text);
}

/*
 * Resolves the caller's token, and takes a reference to its ACL. Returns false
 * if the call has been refused or must wait.
 */
static bool
judge(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len,
    const struct acl **acl)
{
	struct link_calls	*all = c->all;
	const char		*secret = head->token;
	const char		*why = ERR_PERMISSION_DENIED;
	enum rights_found	 found = RIGHTS_KNOWN;

	if (str_empty(secret))
		secret = tokens_get(all->env.tokens, stand_in(m, body, len));
	if (head->flags & CALL_ADMIN && str_empty(head->token))
		*acl = acl_hold(rights_manager(all->env.rights));
	else
		found = rights_find_own(all->env.rights, secret, acl, &why);
	if (found == RIGHTS_ASKING) {
		wait_for_rights(c, m, head, body, len, secret);
		return false;
	}
	/* Only a write to services and checks has the time of its arrival. */
	if ((found == RIGHTS_REFUSED || head->received_ms != 0) &&
	    hold(c, m, head, body, len)) {
		if (found == RIGHTS_KNOWN)
			acl_drop(*acl);
		return false;
	}
	if (found == RIGHTS_KNOWN && rights_suffice(*acl, m, all->node))
		return true;
	if (found == RIGHTS_KNOWN) {
		deny(c, m, *acl);
		acl_drop(*acl);
	} else
		call_deny(c->ipc, c->id, why);
	link_call_free(c);
	return false;
}

/* Heartbeats are not among these, so that they need no token. */
static bool
changes_registrations(const struct method *m)
{
	return m->id == METHOD_agent_register_service ||
	    m->id == METHOD_agent_deregister_service ||
	    m->id == METHOD_agent_register_check ||
	    m->id == METHOD_agent_deregister_check ||
	    m->id == METHOD_agent_maintenance;
}

/* Replaces the caller's ACL if the servers' default policy covers the call. */
static void
restrict_change(struct link_call *c, const struct method *m,
    const struct acl **acl)
{
	const struct acl	*own = *acl;

	if (!c->all->denies || !changes_registrations(m) ||
	    rights_is_down_policy(c->all->env.rights, own))
		return;
	*acl = acl_new_without_default_writes(own);
	c->restricted = *acl != own;
	acl_drop(own);
}

/* Starts a call that the agent half serves. */
static void
start_here(struct link_call *c, const struct method *m,
    const struct msg_call *head, const uint8_t *body, size_t len)
{
	struct link_calls	*all = c->all;
	struct agent_caller	 caller = {
		.secret = str_or(head->token, ""),
		.admin = head->flags & CALL_ADMIN && str_empty(head->token),
		.by = head->by,
		.other_host = (head->flags & CALL_OTHER_HOST) != 0,
		.vetted = (head->flags & CALL_VETTED) != 0,
		.received_ms = head->received_ms, .abandoned = head->abandoned
	};

	strlcpy(caller.address, str_or(head->address, ""), sizeof(caller.address));
	caller.shown = str_empty(head->token) ?
	    route_user_token(all->env.route, caller.admin) : head->token;
	if (all->env.rights == NULL)
		caller.acl = acl_new_manager("");
	else if (!judge(c, m, head, body, len, &caller.acl))
		return;
	restrict_change(c, m, &caller.acl);
	c->inside = true;
	c->method = m;
	c->acl = all->env.rights == NULL ? NULL : caller.acl;
	c->wait = agent_api_call(all->env.api, m->name, body, len, &caller,
	    ev_now(all->env.ev), on_link_answer, c);
	c->inside = false;
	c->acl = NULL;
	acl_drop(caller.acl);
	if (c->answered)
		link_call_free(c);
}

/* Only a user's call about one server can choose it, by the field Node. */
static void
choose_server(const struct link_call *c, const struct method *m,
    struct msg_call *head, const uint8_t *body, size_t len)
{
	struct conditions_request	q;

	if (c->all->env.server == NULL || head->target == CALL_SERVER ||
	    head->target == CALL_ADDRESS)
		head->target = CALL_ANY_SERVER;
	if (c->peer != PROC_APID || (m->id != METHOD_server_conditions &&
	    m->id != METHOD_readers) || schema_decode_all(
	    &conditions_request_schema, body, len, &q, NULL) == -1)
		return;
	if (!str_empty(q.node)) {
		head->target = CALL_SERVER;
		str_set(&head->server, q.node);
		head->timeout_ms = CHOSEN_SERVER_MS;
	}
	schema_clear(&conditions_request_schema, &q);
}

static void
start(struct link_call *c, const struct method *m, struct msg_call *head,
    const uint8_t *body, size_t len)
{
	struct link_calls	*all = c->all;
	struct wbuf		 w;

	/* A private method goes to the agent unless a local store serves it. */
	if (method_private(m) && (m->by != METHOD_BY_STORE || all->env.server == NULL)) {
		start_here(c, m, head, body, len);
		return;
	}
	choose_server(c, m, head, body, len);
	note_old(c, m, head, body, len);
	if (c->peer == PROC_APID && m->read &&
	    (c->max_stale_ns = query_max_stale_ns(body, len)) > 0)
		keep_request(c, m, head, body, len);
	if (release(c))
		return;
	wb_init(&w, 0);
	/* A request that was too stale must stay with the leader. */
	if (c->old != NULL && c->max_stale_ns == c->old->max_stale_duration) {
		if (all->frozen)
			health_at_once(c->old, &w);
		else if (views_doubt_index(all->env.views, c->old))
			health_wait_briefly(c->old, &w);
	}
	if (w.len > 0) {
		body = w.p;
		len = w.len;
	}
	/* Only apid's calls get a default token. Others bring their own. */
	if (c->peer == PROC_APID)
		c->call = route_send(all->env.route, head,
		    token_for_servers(all, m, head, body, len), body, len,
		    head->timeout_ms, on_link_answer, c);
	else
		c->call = route_send(all->env.route, head, NULL, body, len, head->timeout_ms,
		    on_link_answer, c);
	wb_free(&w);
}

void
link_calls_frozen(struct link_calls *all, bool frozen)
{
	struct link_call	*c, *next;

	if (all->frozen == frozen)
		return;
	all->frozen = frozen;
	/* Restart the blocking queries, or they would keep waiting. */
	RB_FOREACH_SAFE(c, link_call_tree, &all->tree, next) {
		if (!frozen || c->old == NULL || c->call == NULL)
			continue;
		route_cancel(c->call, all->env.route);
		c->call = NULL;
		start(c, c->method, &c->head, c->body, c->len);
	}
}

void
link_calls_silent(struct link_calls *all, bool silent)
{
	struct link_call	*c, *next;

	if (!(all->silent = silent))
		return;
	RB_FOREACH_SAFE(c, link_call_tree, &all->tree, next)
		if (c->call != NULL)
			(void)release(c);
}

void
link_calls_start(struct link_calls *all, enum proc peer, struct ipc *ipc,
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
	m = admit(all, peer, str_or(head.method, ""), body, len, err,
	    sizeof(err));
	refusal = m == NULL ? err :
	    route_rate_refusal(all->env.route, peer, m, &head, body, len);
	if (refusal != NULL) {
		call_error(ipc, im->id, "%s", refusal);
		schema_clear(&msg_call_schema, &head);
		return;
	}
	c = xcalloc(1, sizeof(*c));
	c->peer = peer;
	c->id = im->id;
	c->all = all;
	c->ipc = ipc;
	/* The number is local to this process, so it is not forwarded. */
	c->known = head.known;
	head.known = 0;
	/* Only apid can identify an administrator, by its Unix socket. */
	if (peer != PROC_APID)
		head.flags &= ~(uint64_t)CALL_ADMIN;
	if (RB_INSERT(link_call_tree, &all->tree, c) == NULL)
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
		route_cancel(c->call, c->all->env.route);
	if (c->wait != NULL)
		agent_api_cancel(c->wait);
	link_call_free(c);
}

/*
 * Returns true if a cancelled call goes on.  A write to the agent's services
 * does, so that it is not lost while slow servers resolve its token.
 */
static bool
adopt(struct link_call *c)
{
	if (c->judging == NULL || c->head.received_ms == 0 || c->method->read ||
	    c->orphan || c->len > ORPHAN_BYTES ||
	    c->all->orphans == ORPHANS_MAX)
		return false;
	c->orphan = c->head.abandoned = true;
	c->all->orphans++;
	return true;
}

void
link_calls_cancel(struct link_calls *all, enum proc peer, uint32_t id)
{
	struct link_call	 key, *c;

	memset(&key, 0, sizeof(key));
	key.peer = peer;
	key.id = id;
	/* If the call is not found, its response has already been sent. */
	if ((c = RB_FIND(link_call_tree, &all->tree, &key)) != NULL &&
	    !adopt(c))
		link_call_cancel(c);
}

void
link_calls_lost(struct link_calls *all, enum proc peer)
{
	struct link_call	*c, *next;

	RB_FOREACH_SAFE(c, link_call_tree, &all->tree, next)
		if (c->peer == peer)
			link_call_cancel(c);
}

struct link_calls *
link_calls_new(const struct link_calls_env *env)
{
	struct link_calls	*all = xcalloc(1, sizeof(*all));

	all->env = *env;
	all->node = xstrdup(str_or(env->node, ""));
	return all;
}

void
link_calls_hold(struct link_calls *all, bool holds)
{
	all->holds = holds;
}

void
link_calls_deny_changes(struct link_calls *all, bool denies)
{
	all->denies = denies;
}

void
link_calls_max_age(struct link_calls *all, uint64_t ms)
{
	all->old_ms = ms;
}

void
link_calls_free(struct link_calls *all)
{
	if (all == NULL)
		return;
	for (int peer = 0; peer < PROC_MAX; peer++)
		link_calls_lost(all, (enum proc)peer);
	free(all->node);
	free(all);
}
