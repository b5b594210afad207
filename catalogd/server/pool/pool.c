/*
 * Calls that gossipd answers.  See pool.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/pool/pool_int.h"
#include "common/base/util.h"
#include "common/types/errors.h"

#define SERVERS_MS	10000

/* ---- the link ---- */

struct gossip *
gossip_new(struct ev *ev, const struct conf_agent *conf)
{
	struct gossip	*g = xcalloc(1, sizeof(*g));

	g->ev = ev;
	g->calls = calls_new(ev);
	g->dcs = datacenters_new(str_or(conf->datacenter, ""));
	g->node_name = xstrdup(str_or(conf->node_name, ""));
	g->wan = conf->server && conf->port_wan > 0;
	g->primary = xstrdup(conf->primary_datacenter);
	TAILQ_INIT(&g->open);
	g->rotation = rotation_new(g);
	return g;
}

void
gossip_free(struct gossip *g)
{
	struct gossip_call	*c;

	if (g == NULL)
		return;
	while ((c = TAILQ_FIRST(&g->open)) != NULL)
		gossip_call_cancel(c);
	rotation_free(g->rotation);
	calls_free(g->calls);
	datacenters_free(g->dcs);
	free(g->node_name);
	free(g->primary);
	free(g);
}

void
gossip_set_remote(struct gossip *g, const struct gossip_remote *r)
{
	g->remote = *r;
}

void
gossip_set_conf(struct gossip *g, const struct conf_catalog *conf)
{
	g->conf = conf;
}

void
gossip_set_rights(struct gossip *g, struct rights *rights)
{
	g->rights = rights;
}

struct datacenters *
gossip_datacenters(struct gossip *g)
{
	return g->dcs;
}

void
gossip_link(struct gossip *g, struct ipc *ipc)
{
	calls_link(g->calls, ipc);
}

void
gossip_answer(struct gossip *g, const struct imsg *m)
{
	(void)calls_answer(g->calls, m);	/* late: cancelled before */
}

struct call *
gossip_ask(struct gossip *g, const char *method, struct schema *s,
    const void *obj, uint64_t timeout_ms, call_fn *fn, void *arg)
{
	struct msg_call	 m;
	struct wbuf	 w;
	struct call	*c;

	memset(&m, 0, sizeof(m));
	m.method = (char *)(uintptr_t)method;
	m.target = CALL_HERE;
	m.timeout_ms = timeout_ms;
	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	c = call_start(g->calls, &m, w.p, w.len, timeout_ms, fn, arg);
	wb_free(&w);
	return c;
}

/* ---- calls of the servers' methods ---- */

char *
gossip_admin_token(const struct gossip_call *c)
{
	struct rights	*r = c->g->rights;

	return r == NULL ? NULL :
	    (char *)(uintptr_t)rights_admin_secret(r);
}

void
gossip_ask_servers(struct gossip_call *c, const char *method, struct schema *s,
    const void *obj, call_fn *fn)
{
	struct msg_call	 m = { .target = CALL_HERE };
	struct wbuf	 w;

	m.method = (char *)(uintptr_t)method;
	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	c->sent_on = c->g->remote.call(&m, w.p, w.len, SERVERS_MS, fn, c,
	    c->g->remote.arg);
	explicit_bzero(w.p, w.len);
	wb_free(&w);
}

bool
gossip_answered(struct gossip_call *c, enum call_status status,
    const char *error)
{
	c->sent_on = NULL;
	if (status == CALL_OK)
		return true;
	c->error = xstrdup(str_or(error, "no response from the leader"));
	return false;
}

/* ---- the life of a call ---- */

void
gossip_call_cancel(struct gossip_call *c)
{
	TAILQ_REMOVE(&c->g->open, c, entry);
	if (c->call != NULL)
		call_cancel(c->call);
	if (c->judging != NULL)
		rights_wait_cancel(c->judging);
	keyring_drop(c);
	if (c->sent_on != NULL)
		c->g->remote.cancel(c->sent_on, c->g->remote.arg);
	ticket_join_drop(c);
	auto_config_drop(c);
	free(c->from);
	ev_timer_free(c->soon);
	schema_clear(&keyring_request_schema, &c->keyring);
	schema_clear(&keyring_responses_schema, &c->keys);
	wb_free(&c->reply);
	free(c->error);
	free(c);
}

static void
end(struct gossip_call *c, enum call_status status, const char *error)
{
	call_fn		*fn = c->fn;
	void		*arg = c->arg;
	struct wbuf	 reply = c->reply;
	char		*text = xstrdup(error);

	wb_init(&c->reply, 0);
	gossip_call_cancel(c);
	fn(status, text, reply.p, status == CALL_OK ? reply.len : 0, arg);
	wb_free(&reply);
	free(text);
}

void
gossip_run(struct gossip_call *c)
{
	if (c->error == NULL && c->method->run(c))
		return;
	end(c, c->error == NULL ? CALL_OK : CALL_ERROR, c->error);
}

static void
on_rights(void *arg)
{
	struct gossip_call	*c = arg;

	c->judging = NULL;
	ev_timer_set(c->soon, 0);
}

/*
 * May the caller do this with the gossip keys?  Other methods are for anybody.
 * False: it waits until servers have said so.
 */
static bool
judged(struct gossip_call *c)
{
	const char		*secret = str_or(c->keyring.token, ""), *why;
	struct rights		*r = c->g->rights;
	const struct acl	*acl;
	bool			 reads;

	if (!c->method->keyring || c->admin || r == NULL ||
	    !rights_enabled(r))
		return true;
	switch (rights_find(r, secret, &acl, &why)) {
	case RIGHTS_ASKING:
		c->judging = rights_wait(r, secret, on_rights, c);
		return false;
	case RIGHTS_REFUSED:
		str_set(&c->error, why);
		return true;
	case RIGHTS_KNOWN:
		break;
	}
	/* A rotation ignores the operation in its request. */
	reads = c->method == &internal_keyring_operation_method &&
	    strcmp(str_or(c->keyring.operation, ""), "list") == 0;
	if (!acl_allows(acl, ACL_KEYRING, reads ? MAY_READ : MAY_WRITE, "")) {
		str_set(&c->error, reads ? "Reading keyring denied by ACLs" :
		    "Modifying keyring denied due to ACLs");
		rights_log_refusal(r, acl, "Internal.KeyringOperation",
		    ACL_KEYRING, reads ? MAY_READ : MAY_WRITE, "");
	}
	acl_drop(acl);
	return true;
}

/* If the default policy allows, anybody at the RPC port could read the keys. */
static bool
refuses_client(const struct gossip_call *c)
{
	const struct gossip	*g = c->g;

	return c->method->keyring && c->from_client && (g->rights == NULL ||
	    !rights_enabled(g->rights) || g->conf->acl.default_allow);
}

/*
 * After ERR_KEYRING_OPEN, the client lists the keys itself.  A server without a
 * leader must not cause that, because it may be refused for its lack of ACLs.
 */
static const char *
refusal_of_client(const struct gossip *g)
{
	if (g->remote.leader != NULL && g->remote.leader(g->remote.arg) == NULL)
		return ERR_NO_LEADER;
	return ERR_KEYRING_OPEN "; run the command on a server";
}

static void
on_soon(void *arg)
{
	struct gossip_call	*c = arg;

	if (c->error == NULL && !judged(c))
		return;
	if (c->error == NULL && refuses_client(c))
		c->error = xstrdup(refusal_of_client(c->g));
	gossip_run(c);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct gossip_call	*c = arg;

	c->call = NULL;
	if (!c->method->alone &&
	    (status == CALL_LOST || status == CALL_BUSY)) {
		end(c, status, error);
		return;
	}
	if (status != CALL_OK && str_empty(error))
		error = "timed out";
	c->method->got(c, status == CALL_OK ? NULL : error, body, len);
	gossip_run(c);
}

void
gossip_step(struct gossip_call *c, const char *method, struct schema *s,
    const void *obj, uint64_t timeout_ms)
{
	c->call = gossip_ask(c->g, method, s, obj, timeout_ms, on_answer, c);
}

/* ---- the door ---- */

static const struct gossip_method *const handlers[METHODS] = {
#define BY_POOLS(id, ...) [METHOD_##id] = &id##_method,
#include "common/privsep/method.def"
};

struct gossip_call *
gossip_call(struct gossip *g, const struct msg_call *m, const uint8_t *body,
    size_t len, call_fn *fn, void *arg)
{
	struct gossip_call	*c = xcalloc(1, sizeof(*c));
	const char		*why;

	c->g = g;
	c->fn = fn;
	c->arg = arg;
	c->admin = (m->flags & CALL_ADMIN) != 0;
	c->from_client = (m->flags & CALL_NOT_SERVER) != 0;
	c->via = (unsigned)m->flags & (CALL_VIA_SERVER | CALL_VIA_DC);
	c->method = handlers[method_find(m->method)->id];
	wb_init(&c->reply, 0);
	TAILQ_INSERT_TAIL(&g->open, c, entry);
	c->soon = ev_timer_new(g->ev, on_soon, c);
	ev_timer_set(c->soon, 0);
	c->from = xstrdup(m->server);
	if (c->method->take != NULL)
		c->method->take(c, body, len);
	/* An operation is for all datacenters, whatever its Datacenter says. */
	if (c->method->keyring && schema_decode_all(&keyring_request_schema,
	    body, len, &c->keyring, &why) == -1)
		xasprintf(&c->error, "codec.decoder: %s", why);
	return c;
}
