/*
 * Messages to and from dnsd: the names that exist, their views, and the checks
 * of whether a name resolves.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/node/dns.h"
#include "common/types/errors.h"

#define OWN_NAMES_MS	2000	/* between two lists */
#define VIEW_BYTES_MAX	(64u << 20)	/* of a message between daemons */

/* ---- names and views ---- */

static void
send_name(struct ipc *l, enum view_kind kind, const char *name, bool exists)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u8(&w, (uint8_t)kind);
	wb_u8(&w, exists);
	wb_str(&w, name);
	/* No DNS query can contain a longer name. */
	if (w.len <= 1024)
		ipc_send(l, IMSG_NAME, 0, w.p, w.len, -1);
	wb_free(&w);
}

struct names_to {
	struct catalogd	*c;
	struct ipc	*l;
};

static void
each_name(enum view_kind kind, const char *name, void *arg)
{
	const struct names_to	*to = arg;

	if (catalogd_dns_may(to->c, kind, name))
		send_name(to->l, kind, name, true);
}

/*
 * A server's list is complete, unless the DNS token is unknown.  Then, as on a
 * client, dnsd asks for each name, and a failure gives SERVFAIL, not NXDOMAIN.
 */
void
catalogd_send_names(struct catalogd *c, struct ipc *l)
{
	struct names_to	 to = { c, l };
	uint8_t		 decides = c->server != NULL && c->dns->acl != NULL;

	/* Until the names are known, dnsd keeps its previous list. */
	if (l == NULL || (c->server != NULL && !server_names_known(c->server)))
		return;
	ipc_send(l, IMSG_NAMES_BEGIN, 0, &decides, 1, -1);
	if (c->server != NULL)
		server_names(c->server, each_name, &to);
	ipc_send(l, IMSG_NAMES_END, 0, NULL, 0, -1);
}

void
catalogd_names(void *arg)
{
	struct catalogd	*c = arg;
	unsigned	 i;

	for (i = 0; c->started && i < c->dns->n; i++)
		catalogd_send_names(c, c->dns->link[i]);
}

void
catalogd_name(enum view_kind kind, const char *name, bool exists, void *arg)
{
	struct catalogd	*c = arg;
	unsigned	 i;

	/* Earlier changes are part of the first list. */
	if (!c->started || !server_names_known(c->server) ||
	    !catalogd_dns_may(c, kind, name))
		return;
	/* dnsd ignores case, so the name stays until its last spelling goes. */
	if (!exists && kind == VIEW_SERVICE &&
	    server_shows_service(c->server, c->dns->acl, name))
		return;
	for (i = 0; i < c->dns->n; i++)
		if (c->dns->link[i] != NULL)
			send_name(c->dns->link[i], kind, name, exists);
}

struct list_reader *
catalogd_dns_follow(const struct list_query *query, const struct list_ops *ops,
    void *reader_arg, void *arg)
{
	struct catalogd		*c = arg;
	struct list_query	 with_token = *query;

	with_token.token = tokens_get(c->tokens, TOKEN_DNS);
	return list_follow(c->lists, &with_token, ops, reader_arg);
}

void
catalogd_view(const struct msg_view *v, uint64_t workers, void *arg)
{
	struct catalogd	*c = arg;
	struct msg_view	 m;
	struct wbuf	 w;
	char		 large[] = ERR_RESPONSE_TOO_LARGE " for one view";
	unsigned	 i;

	wb_init(&w, VIEW_BYTES_MAX);
	schema_encode(&msg_view_schema, v, &w);
	if (w.err) {
		memset(&m, 0, sizeof(m));
		m.kind = v->kind;
		m.name = v->name;
		m.datacenter = v->datacenter;
		m.error = large;
		wb_free(&w);
		wb_init(&w, VIEW_BYTES_MAX);
		schema_encode(&msg_view_schema, &m, &w);
	}
	for (i = 0; i < c->dns->n; i++)
		if (workers >> i & 1)
			ipc_send(c->dns->link[i], IMSG_VIEW, 0, w.p, w.len, -1);
	wb_free(&w);
}

void
catalogd_trim(unsigned worker, size_t n, void *arg)
{
	struct catalogd	*c = arg;
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u32(&w, (uint32_t)n);
	ipc_send(c->dns->link[worker], IMSG_VIEWS_TRIM, 0, w.p, w.len, -1);
	wb_free(&w);
}

void
catalogd_on_evicted(struct catalogd *c, const struct imsg *im)
{
	struct rbuf	r;

	rb_init(&r, im->body, im->len);
	c->dns->evictions += rb_u32(&r);
}

void
catalogd_on_watch(struct catalogd *c, const struct imsg *im)
{
	char		*name = xmemdup_str(im->body + 1, im->len - 1);
	size_t		 n = strlen(name);
	const char	*dc = n < im->len - 1 ? name + n + 1 : NULL;
	uint8_t		 kind = im->body[0];
	unsigned	 worker = child_peer_worker(c->child);

	if (kind < VIEW_SERVICE || kind > VIEW_COORDS)
		imsg_fault(im, "unknown view kind");
	else if (im->type == IMSG_WATCH)
		views_watch(c->views, worker, kind, name, dc);
	else
		views_unwatch(c->views, worker, kind, name, dc);
	free(name);
}

void
catalogd_on_last_view(struct catalogd *c, const struct imsg *im)
{
	struct msg_view	 v;

	if (!imsg_read(im, &msg_view_schema, &v))
		return;
	views_last(c->views, child_peer_worker(c->child), &v);
	schema_clear(&msg_view_schema, &v);
}

/* ---- checks of names, which the first dnsd performs ---- */

bool
catalogd_ask_dns(uint32_t id, const struct dns_name_request *q, void *arg)
{
	struct catalogd	*c = arg;

	if (c->dns->link[0] == NULL)
		return false;
	ipc_send_schema(c->dns->link[0], IMSG_DNS_EXPLAIN, id,
	    &dns_name_request_schema, q);
	return true;
}

void
catalogd_dns_verdict(struct catalogd *c, const struct imsg *m)
{
	struct dns_verdict	v;

	if (!imsg_read(m, &dns_verdict_schema, &v))
		return;
	agent_api_dns_verdict(c->api, m->id, &v, ev_now(c->ev));
	schema_clear(&dns_verdict_schema, &v);
}

uint64_t
catalogd_dns_run(struct catalogd *c, uint64_t now)
{
	struct dns_own_names	 m = { 0 };
	struct local_service	*s;
	char			*name;

	if (c->dns->link[0] == NULL || c->dns->own_gen == c->agent->service_gen)
		return UINT64_MAX;
	if (now < c->dns->own_due_ms)
		return c->dns->own_due_ms;
	c->dns->own_gen = c->agent->service_gen;
	c->dns->own_due_ms = now + OWN_NAMES_MS;
	RB_FOREACH(s, local_services, &c->agent->services) {
		if (s->deleted || agent_service_withheld(s))
			continue;
		name = xmemdup_str(s->svc.service, strnlen(s->svc.service,
		    DNS_REQUEST_NAME_MAX));
		strs_add(&m.services, name);
		free(name);
	}
	ipc_send_schema(c->dns->link[0], IMSG_DNS_OWN, 0, &dns_own_names_schema,
	    &m);
	schema_clear(&dns_own_names_schema, &m);
	return UINT64_MAX;
}

uint8_t
catalogd_unanswered(const struct catalogd *c)
{
	uint8_t		 worst = 0;
	unsigned	 i;

	for (i = 0; i < c->dns->n; i++)
		if (c->dns->unanswered[i] > worst)
			worst = c->dns->unanswered[i];
	return worst;
}

/* ---- permissions ---- */

void
catalogd_send_dns_rules(struct catalogd *c, struct ipc *l)
{
	if (l != NULL && c->dns->rules.len > 0 && rights_enabled(c->rights))
		ipc_send(l, IMSG_DNS_RULES, 0, c->dns->rules.p,
		    c->dns->rules.len, -1);
}

bool
catalogd_dns_may(const struct catalogd *c, enum view_kind kind,
    const char *name)
{
	if (c->dns->acl == NULL)
		return false;	/* an unknown token, or not known yet */
	switch (kind) {
	case VIEW_SERVICE:
	case VIEW_CONNECT:
	case VIEW_VIRTUAL:
	case VIEW_INGRESS:
		return acl_allows(c->dns->acl, ACL_SERVICE, MAY_READ, name);
	case VIEW_NODE:
		return acl_allows(c->dns->acl, ACL_NODE, MAY_READ, name);
	case VIEW_QUERY:
		return true;	/* Only its results need a permission. */
	case VIEW_REVERSE:
	case VIEW_COORDS:
	case VIEW_OUTSIDE:
		break;		/* The list of names has none of these. */
	}
	return false;
}
