/*
 * What catalogd hears and says inside the suite: members and events of
 * gossipd, checks to checkd and their results, names and views for dnsd, calls
 * of everybody.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/agent/user_event.h"
#include "catalogd/catalogd.h"
#include "catalogd/containers.h"
#include "catalogd/externals.h"
#include "catalogd/known_servers.h"
#include "catalogd/server/acl/jwks.h"
#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/core/history_log.h"
#include "catalogd/server/core/version_gate.h"
#include "catalogd/server/stream/listener.h"
#include "catalogd/sidecars.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/types/names.h"

#define NEW_LEADER	"consul:new-leader"
#define GONE_KEPT_MS	(24 * 3600 * 1000ull)	/* as long as a view serves */
#define REPORT_MS	10000
#define VIEW_BYTES_MAX	(64u << 20)	/* of a message between daemons */

/* ---- members ---- */

static int
peer_cmp(const struct peer *a, const struct peer *b)
{
	return strcmp(a->name, b->name);
}

RB_GENERATE(peers, peer, entry, peer_cmp)
RB_GENERATE(server_peers, peer, server_entry, peer_cmp)

static void
peer_set_was_server(struct catalogd *c, struct peer *p, bool was_server)
{
	if (was_server && !p->was_server)
		RB_INSERT(server_peers, &c->server_peers, p);
	else if (!was_server && p->was_server)
		RB_REMOVE(server_peers, &c->server_peers, p);
	p->was_server = was_server;
}

static void
peer_set_queued(struct catalogd *c, struct peer *p, bool queued)
{
	if (queued && !p->queued)
		LIST_INSERT_HEAD(&c->unnamed_peers, p, unnamed_entry);
	else if (!queued && p->queued)
		LIST_REMOVE(p, unnamed_entry);
	p->queued = queued;
}

static void
peer_free(struct catalogd *c, struct peer *p)
{
	RB_REMOVE(peers, &c->peers, p);
	c->npeers--;
	c->nservers -= p->server;
	c->servers_changed |= p->was_server;
	peer_set_was_server(c, p, false);
	peer_set_queued(c, p, false);
	free(p->name);
	free(p->address);
	free(p->roots);
	free(p);
}

void
catalogd_peers_clear(struct catalogd *c)
{
	struct peer	*p;

	while ((p = RB_ROOT(&c->peers)) != NULL)
		peer_free(c, p);
}

/* A server of this datacenter that answers, as far as gossip knows. */
static bool
is_server(const struct catalogd *c, const struct member *m)
{
	const char	*role = strmap_get(&m->tags, "role");
	const char	*dc = strmap_get(&m->tags, "dc");

	return m->status == MEMBER_ALIVE && role != NULL &&
	    strcmp(role, "consul") == 0 && dc != NULL &&
	    strcmp(dc, str_or(c->conf.datacenter, "")) == 0;
}

static bool
uses_acls(const struct member *m)
{
	return strcmp(str_or(strmap_get(&m->tags, "acls"), "0"), "0") != 0;
}

/* May this server ask for a token or a certificate of who registers? */
static bool
is_guard(const struct member *m)
{
	return uses_acls(m) || strmap_get(&m->tags, "use_tls") != NULL;
}

static void
server_up(struct catalogd *c)
{
	sync_server_up(c->sync, ev_now(c->ev));
	views_retry(c->views);
	leader_doubt(c);
	catalogd_wake(c);
}

static void
peer_update(struct catalogd *c, const struct member *m)
{
	struct peer	 key, *p;
	const char	*id = str_or(strmap_get(&m->tags, "id"), "");
	uint64_t	 hash = hash_bytes(id, strlen(id), 0), before;
	bool		 server = is_server(c, m), consul;

	key.name = m->name;
	p = RB_FIND(peers, &c->peers, &key);
	if (m->status == MEMBER_NONE) {
		if (p != NULL)
			peer_free(c, p);
		return;
	}
	if (p == NULL) {
		p = xcalloc(1, sizeof(*p));
		p->name = xstrdup(str_or(m->name, ""));
		RB_INSERT(peers, &c->peers, p);
		c->npeers++;
	}
	p->seen = true;
	p->lost = 0;
	p->status = m->status;
	str_set(&p->address, m->addr);
	p->external_checks = strmap_get(&m->tags, TAG_EXTERNAL_CHECKS) != NULL;
	p->gossip_port = (uint16_t)m->port;
	c->servers_changed |= server || p->was_server;
	if (m->status == MEMBER_ALIVE)
		peer_set_was_server(c, p, server);
	peer_set_queued(c, p, m->status == MEMBER_ALIVE && !p->named);
	before = p->id;
	p->id = hash;
	consul = server && strmap_get(&m->tags, "disco") == NULL;
	/* Another has taken its place, with a catalog of its own. */
	if (server && p->server && (before != hash || consul != p->consul))
		server_up(c);
	p->consul = consul;
	p->streams = server && !consul &&
	    version_minor(strmap_get(&m->tags, "disco")) >= STREAM_MINOR;
	if (server && is_guard(m))
		views_guard(c->views, uses_acls(m));
	steps_look(c, p, m);
	roots_look(c, p, m);
	if (server == p->server)
		return;
	p->server = server;
	if (server) {
		c->nservers++;
		server_up(c);
		return;
	}
	leader_doubt(c);
	if (--c->nservers == 0 && c->server == NULL)
		views_lost(c->views);
}

enum member_status
catalogd_member(const char *node, bool member, const char **address, void *arg)
{
	struct catalogd	*c = arg;
	struct peer	 key, *p;

	key.name = (char *)(uintptr_t)node;
	/* Who joins does not hear of those who are gone. */
	if ((p = RB_FIND(peers, &c->peers, &key)) == NULL)
		return member && c->seen_pool ? MEMBER_FAILED : MEMBER_NONE;
	if (address != NULL)
		*address = p->address;
	return p->status;
}

void
catalogd_review_streams(struct catalogd *c)
{
	struct peer	*p;
	bool		 use = c->cat.streaming;

	RB_FOREACH(p, server_peers, &c->server_peers)
		use = use && (!p->server || p->streams);
	if (c->mirrors != NULL)
		mirrors_enable(c->mirrors, use);
}

static void
members_counted(struct catalogd *c)
{
	catalogd_review_streams(c);
	views_members(c->views);
	notes_names(c);
	notes_changed(c);
	sync_members(c->sync, c->npeers);
	coord_send_members(c->coord, c->npeers);
	standby_review(c);
	steps_review(c);
	roots_review(c);
	known_servers_review(c);
	catalogd_wake(c);
}

static void
on_member(struct catalogd *c, const struct imsg *im)
{
	struct member	 m;

	if (!imsg_read(im, &member_schema, &m))
		return;
	if (c->server != NULL)
		server_member(c->server, &m);
	datacenters_member(gossip_datacenters(c->gossip), &m);
	if (!m.wan && !str_empty(m.name)) {
		peer_update(c, &m);
		if (!c->members_telling)
			members_counted(c);
	}
	schema_clear(&member_schema, &m);
}

static void
on_members_begin(struct catalogd *c)
{
	struct peer	*p;

	c->members_telling = true;
	views_said_begin(c->views);
	RB_FOREACH(p, peers, &c->peers)
		p->seen = false;
	if (c->server != NULL)
		server_members_begin(c->server);
	datacenters_begin(gossip_datacenters(c->gossip));
}

/*
 * A gossipd that was restarted does not hear of those who are gone.  They are
 * remembered here, or views without a server would have them again.
 */
static bool
is_gone(struct peer *p, uint64_t now)
{
	if (p->lost == 0)
		p->lost = now;
	return (p->status == MEMBER_FAILED || p->status == MEMBER_LEFT) &&
	    now - p->lost < GONE_KEPT_MS;
}

static void
on_members_end(struct catalogd *c, const struct imsg *m)
{
	struct peer	*p, *next;

	RB_FOREACH_SAFE(p, peers, &c->peers, next)
		if (!p->seen && !is_gone(p, ev_now(c->ev)))
			peer_free(c, p);
	c->members_telling = false;
	c->seen_pool = false;
	views_said_end(c->views);
	datacenters_end(gossip_datacenters(c->gossip));
	if (c->server != NULL) {
		server_members_extent(c->server, (enum members_extent)m->id);
		server_members_end(c->server);
	}
	members_counted(c);
}

void
catalogd_open_log(void *arg)
{
	struct catalogd	*c = arg;

	ipc_send(child_parent(c->child), IMSG_HISTORY_ASK, 0, NULL, 0, -1);
}

static void
on_history_log(struct catalogd *c, const struct imsg *m)
{
	if (c->server != NULL && m->fd != -1)
		server_history_log(c->server, m->fd, m->body[0] != 0);
	else if (m->fd != -1)
		close(m->fd);
}

static void
on_reported(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	(void)body;
	(void)len;
	(void)arg;
	if (status != CALL_OK)
		log_debug("cannot record this node's event in the history: %s",
		    str_or(error, "no response"));
}

void
catalogd_report(const struct history_report *q, void *arg)
{
	struct catalogd		*c = arg;
	struct history_report	 mine = *q;

	mine.datacenter = c->conf.datacenter;
	mine.node = c->conf.node_name;
	(void)route_call("Disco.Report", &history_report_schema, &mine,
	    REPORT_MS, on_reported, NULL, c->route);
}

/* Servers of Consul have no history to put it into. */
static void
on_reloaded(struct catalogd *c, const struct imsg *im)
{
	struct history_report	 q;
	struct peer		*p;
	bool			 consul = false;

	if (!imsg_read(im, &history_report_schema, &q))
		return;
	RB_FOREACH(p, server_peers, &c->server_peers)
		consul = consul || (p->server && p->consul);
	str_set(&q.token, agent_token(c->agent, TOKEN_AGENT));
	if (!consul)
		catalogd_report(&q, c);
	schema_clear(&history_report_schema, &q);
}

static void
on_event(struct catalogd *c, const struct imsg *im)
{
	struct msg_event	 e;
	bool			 mine;

	if (!imsg_read(im, &msg_event_schema, &e))
		return;
	if (strcmp(str_or(e.name, ""), NEW_LEADER) == 0) {
		mine = c->server != NULL && server_is_leader(c->server);
		if (mine)
			/* Nobody else is asked: nothing to spread out. */
			sync_full(c->sync, ev_now(c->ev));
		else
			log_info("New leader elected: payload=%.*s",
			    (int)e.payload.n, (const char *)e.payload.p);
		server_up(c);
	} else if (strncmp(str_or(e.name, ""), USER_EVENT_PREFIX,
	    strlen(USER_EVENT_PREFIX)) == 0) {
		agent_api_event(c->api, &e);
		catalogd_wake(c);
	} else
		log_debug("event %s: ignored: unknown event type",
		    str_or(e.name, ""));
	schema_clear(&msg_event_schema, &e);
}

bool
catalogd_fire(const char *name, const void *payload, size_t len, void *arg)
{
	struct catalogd		*c = arg;
	struct ipc		*l = child_link(c->child, PROC_GOSSIPD);
	struct msg_event	 e;

	if (l == NULL)
		return false;
	memset(&e, 0, sizeof(e));
	e.name = xstrdup(name);
	bytes_set(&e.payload, payload, len);
	ipc_send_schema(l, IMSG_FIRE, 0, &msg_event_schema, &e);
	schema_clear(&msg_event_schema, &e);
	return true;
}

void
catalogd_force_leave(const char *node, void *arg)
{
	struct catalogd	*c = arg;

	ipc_send(child_link(c->child, PROC_GOSSIPD), IMSG_MEMBER_GONE, 0,
	    node, strlen(node), -1);
}

/* ---- connections for Raft, snapshots and change streams ---- */

enum { KIND_RAFT = 1, KIND_SNAPSHOT = 5, KIND_GRPC = 8 };

static void
dial(struct catalogd *c, uint8_t kind, uint32_t id, const char *address)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u8(&w, kind);
	wb_str(&w, address);
	ipc_send(child_link(c->child, PROC_RPCD), IMSG_DIAL, id, w.p, w.len,
	    -1);
	wb_free(&w);
}

void
catalogd_dial(uint32_t id, const char *address, void *arg)
{
	dial(arg, KIND_RAFT, id, address);
}

void
catalogd_dial_snapshot(uint32_t id, const char *address, void *arg)
{
	dial(arg, KIND_SNAPSHOT, id, address);
}

bool
catalogd_dial_stream(uint32_t id, void *arg)
{
	struct catalogd	*c = arg;

	dial(c, KIND_GRPC, id, "*");
	return child_link(c->child, PROC_RPCD) != NULL;
}

static void
on_peer(struct catalogd *c, const struct imsg *im)
{
	char	*from;

	if (im->fd == -1)
		return;
	from = xmemdup_str(im->body + 1, im->len - 1);
	if (c->server != NULL && im->body[0] == KIND_RAFT)
		server_accept_peer(c->server, im->fd, from);
	else if (c->server != NULL && im->body[0] == KIND_SNAPSHOT)
		exchanges_serve(c->exchanges, im->fd, from, NULL);
	else if (c->server != NULL && im->body[0] == KIND_GRPC)
		listener_accept(c->server, im->fd, from);
	else
		close(im->fd);
	free(from);
}

static void
on_dialed(struct catalogd *c, const struct imsg *im)
{
	char	*why = im->type == IMSG_DIALED && im->fd == -1 ?
		    xstrdup("too many open files") :
		    xmemdup_str(im->body, im->len);

	if (im->id & EXCHANGE_DIAL)
		exchanges_dialed(c->exchanges, im->id, im->fd, why);
	else if (c->server != NULL)
		server_dialed(c->server, im->id, im->fd, why);
	else
		channel_dialed(mirrors_channel(c->mirrors), im->id, im->fd,
		    why);
	free(why);
}

/* ---- keys of auth methods, by way of checkd ---- */

bool
catalogd_fetch(uint32_t id, const char *url, const char *ca, void *arg)
{
	struct catalogd		*c = arg;
	struct ipc		*l = child_link(c->child, PROC_CHECKD);
	const struct msg_fetch	 m = { (char *)(uintptr_t)url,
				    (char *)(uintptr_t)ca };

	if (l != NULL)
		ipc_send_schema(l, IMSG_FETCH, id, &msg_fetch_schema, &m);
	return l != NULL;
}

static void
on_fetched(struct catalogd *c, const struct imsg *im)
{
	char	*why = im->body[0] == 0 ? xmemdup_str(im->body + 1,
		    im->len - 1) : NULL;

	if (c->server != NULL)
		server_fetched(c->server, im->id, why, im->body + 1,
		    im->len - 1);
	free(why);
}

/* ---- checks ---- */

/* Before start they are part of the whole set. */
static void
send_check(const struct msg_check *m, void *arg)
{
	struct catalogd	*c = arg;

	if (!c->started)
		return;
	ipc_send_schema(child_link(c->child, PROC_CHECKD), IMSG_CHECK_SET, 0,
	    &msg_check_schema, m);
}

static void
send_check_remove(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	ipc_send(child_link(c->child, PROC_CHECKD), IMSG_CHECK_REMOVE, 0, id,
	    strlen(id), -1);
}

static void
send_all_checks(struct catalogd *c)
{
	struct ipc	*l = child_link(c->child, PROC_CHECKD);

	ipc_send(l, IMSG_CHECKS_BEGIN, 0, NULL, 0, -1);
	agent_each_probe(c->agent, send_check, c);
	ipc_send(l, IMSG_CHECKS_END, 0, NULL, 0, -1);
}

static void
on_result(struct catalogd *c, const struct imsg *im)
{
	struct msg_result	 r;

	if (!imsg_read(im, &msg_result_schema, &r))
		return;
	agent_result(c->agent, &r, ev_now(c->ev));
	schema_clear(&msg_result_schema, &r);
}

bool
catalogd_ask_runs(const char *id, void *arg)
{
	struct catalogd	*c = arg;
	struct ipc	*l = child_link(c->child, PROC_CHECKD);

	if (l == NULL)
		return false;
	ipc_send(l, IMSG_CHECKS_ASK, 0, id, strlen(id), -1);
	return true;
}

static void
on_check_runs(struct catalogd *c, const struct imsg *im)
{
	struct msg_check_runs	 m;

	if (!imsg_read(im, &msg_check_runs_schema, &m))
		return;
	agent_api_runs(c->api, &m);
	/* The next response replaces this one, and can be for another check. */
	(void)agent_api_run(c->api, ev_now(c->ev));
	catalogd_wake(c);
}

/* ---- names and views ---- */

static void
send_name(struct ipc *l, enum view_kind kind, const char *name, bool exists)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u8(&w, (uint8_t)kind);
	wb_u8(&w, exists);
	wb_str(&w, name);
	/* A longer one cannot be asked for by DNS. */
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

/* On a server the list is exact and decides; an agent asks for each name. */
static void
send_names(struct catalogd *c, struct ipc *l)
{
	struct names_to	 to = { c, l };
	uint8_t		 decides = c->server != NULL;

	/* Until they are known dnsd goes on with those that it has. */
	if (l == NULL || (decides && !server_names_known(c->server)))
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

	for (i = 0; c->started && i < c->ndns; i++)
		send_names(c, c->dns[i]);
}

void
catalogd_name(enum view_kind kind, const char *name, bool exists, void *arg)
{
	struct catalogd	*c = arg;
	unsigned	 i;

	/* Until then the names are part of the list. */
	if (!c->started || !server_names_known(c->server) ||
	    !catalogd_dns_may(c, kind, name))
		return;
	for (i = 0; i < c->ndns; i++)
		if (c->dns[i] != NULL)
			send_name(c->dns[i], kind, name, exists);
}

void
catalogd_view(const struct msg_view *v, uint64_t workers, void *arg)
{
	struct catalogd	*c = arg;
	struct msg_view	 m;
	struct wbuf	 w;
	char		 large[] = "too many instances for one view";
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
	for (i = 0; i < c->ndns; i++)
		if (workers >> i & 1)
			ipc_send(c->dns[i], IMSG_VIEW, 0, w.p, w.len, -1);
	wb_free(&w);
}

void
catalogd_trim(unsigned worker, size_t n, void *arg)
{
	struct catalogd	*c = arg;
	struct wbuf	 w;

	wb_init(&w, 0);
	wb_u32(&w, (uint32_t)n);
	ipc_send(c->dns[worker], IMSG_VIEWS_TRIM, 0, w.p, w.len, -1);
	wb_free(&w);
}

static void
on_evicted(struct catalogd *c, const struct imsg *im)
{
	struct rbuf	r;

	rb_init(&r, im->body, im->len);
	c->evictions += rb_u32(&r);
}

static void
on_watch(struct catalogd *c, const struct imsg *im)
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

static void
on_last_view(struct catalogd *c, const struct imsg *im)
{
	struct msg_view	 v;

	if (!imsg_read(im, &msg_view_schema, &v))
		return;
	views_last(c->views, child_peer_worker(c->child), &v);
	schema_clear(&msg_view_schema, &v);
}

/* ---- links ---- */

static void
link_up(struct catalogd *c, enum proc peer, struct ipc *l)
{
	externals_link(c->externals, peer);
	switch (peer) {
	case PROC_RPCD:
		route_rpcd(c->route, l);
		/* What failed for want of it is not to wait any longer. */
		if (c->nservers > 0)
			server_up(c);
		break;
	case PROC_GOSSIPD:
		gossip_link(c->gossip, l);
		notes_link(c);
		break;
	case PROC_CHECKD:
		send_all_checks(c);
		break;
	case PROC_DNSD:
		send_names(c, l);
		catalogd_send_dns_rules(c, l);
		leader_tell_dns(c);
		c->dns_own_gen = UINT64_MAX;
		catalogd_wake(c);
		break;
	case PROC_PROXYD:
		sidecars_send_all(c->sidecars);
		break;
	case PROC_DISCOD:
	case PROC_CATALOGD:
	case PROC_APID:
	case PROC_EXECD:
	case PROC_DOCKD:
	case PROC_MAX:
		break;
	}
}

/* Those that come before start are looked after there. */
void
catalogd_link(struct child *child, enum proc peer, struct ipc *l, void *arg)
{
	struct catalogd	*c = arg;
	unsigned	 worker = child_peer_worker(child);

	if (peer == PROC_DNSD) {
		c->dns[worker] = l;
		c->unanswered[worker] = 0;
		if (worker >= c->ndns)
			c->ndns = worker + 1;
	}
	if (!c->started)
		return;
	if (l != NULL) {
		link_up(c, peer, l);
		return;
	}
	route_link_lost(c->route, peer);
	if (peer == PROC_RPCD) {
		route_rpcd(c->route, NULL);
		if (c->server != NULL)
			server_dials_lost(c->server);
		else
			channel_dial_lost(mirrors_channel(c->mirrors));
		exchanges_dials_lost(c->exchanges);
	}
	if (peer == PROC_CHECKD && c->server != NULL)
		server_fetches_lost(c->server);
	if (peer == PROC_GOSSIPD)
		gossip_link(c->gossip, NULL);
	if (peer == PROC_DNSD)
		views_forget(c->views, worker);
}

void
catalogd_links_start(struct catalogd *c)
{
	struct ipc	*l;
	unsigned	 i;
	int		 p;

	for (p = 0; p < PROC_MAX; p++)
		if (p != PROC_DISCOD && p != PROC_CATALOGD && p != PROC_DNSD &&
		    (l = child_link(c->child, (enum proc)p)) != NULL)
			link_up(c, (enum proc)p, l);
	for (i = 0; i < c->ndns; i++)
		if (c->dns[i] != NULL)
			link_up(c, PROC_DNSD, c->dns[i]);
}

static void
on_node_report(struct catalogd *c, const struct imsg *m)
{
	struct condition_report	r;

	if (c->server != NULL && imsg_read(m, &condition_report_schema, &r))
		server_set_conditions(c->server, &r);
}

void
catalogd_msg(struct child *child, enum proc peer, struct ipc *l,
    const struct imsg *m, void *arg)
{
	struct catalogd	*c = arg;

	switch ((int)m->type) {
	case IMSG_CALL:
		route_link_call(c->route, peer, l, m);
		break;
	case IMSG_CANCEL:
		route_link_cancel(c->route, peer, m->id);
		break;
	case IMSG_ANSWER:
		if (peer == PROC_GOSSIPD)
			gossip_answer(c->gossip, m);
		else
			route_answer(c->route, m);
		break;
	case IMSG_PROXY_STATUS:
		sidecars_observed(c->sidecars, m);
		break;
	case IMSG_CONTAINERS:
		containers_listed(c->containers, m);
		break;
	case IMSG_NOTES:
		notes_heard(c, m);
		break;
	case IMSG_MEMBERS_BEGIN:
		on_members_begin(c);
		break;
	case IMSG_MEMBER:
		on_member(c, m);
		break;
	case IMSG_MEMBERS_END:
		on_members_end(c, m);
		break;
	case IMSG_EVENT:
		on_event(c, m);
		break;
	case IMSG_HISTORY_LOG:
		on_history_log(c, m);
		break;
	case IMSG_NODE_REPORT:
		on_node_report(c, m);
		break;
	case IMSG_RELOADED:
		on_reloaded(c, m);
		break;
	case IMSG_PEER:
		on_peer(c, m);
		break;
	case IMSG_SNAPSHOT:
		if (m->fd != -1)
			exchanges_serve(c->exchanges, m->fd, "the local API",
			    route_user_token(c->route, m->body[0] == 1));
		break;
	case IMSG_DIALED:
	case IMSG_DIAL_FAILED:
		on_dialed(c, m);
		break;
	case IMSG_CHECK_RESULT:
		on_result(c, m);
		break;
	case IMSG_EXTERNAL_RAN:
		externals_result(c->externals, m);
		break;
	case IMSG_FETCHED:
		on_fetched(c, m);
		break;
	case IMSG_CHECK_RUNS:
		on_check_runs(c, m);
		break;
	case IMSG_WATCH:
	case IMSG_UNWATCH:
		on_watch(c, m);
		break;
	case IMSG_VIEWS_EVICTED:
		on_evicted(c, m);
		break;
	case IMSG_LAST_VIEW:
		on_last_view(c, m);
		break;
	case IMSG_DNS_VERDICT:
		catalogd_dns_verdict(c, m);
		break;
	case IMSG_UNANSWERED:
		c->unanswered[child_peer_worker(child)] = m->body[0];
		break;
	default:
		imsg_fault(m, NULL);
	}
	catalogd_wake(c);
}

/* ---- the agent's effects ---- */

static void
stage_service(const char *id, const struct local_service *s, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_stage_service(c->files, id, s);
}

static void
stage_check(const char *id, const struct local_check *chk, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_stage_check(c->files, id, chk, ev_now(c->ev), ev_wall_ns());
}

static void
stage_tokens(const char *text, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_stage_tokens(c->files, text);
}

static void
drop_service(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_drop_service(c->files, id);
}

static void
drop_check(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_drop_check(c->files, id);
}

static void
save_state(const char *id, const char *status, const char *output,
    int64_t ttl_ns, void *arg)
{
	struct catalogd	*c = arg;
	int64_t		 expires = 0;

	if (ttl_ns > 0)
		expires = (ev_wall_ns() + ttl_ns) / NS_PER_S;
	agent_files_save_state(c->files, id, status, output, expires);
}

static void
drop_state(const char *id, void *arg)
{
	struct catalogd	*c = arg;

	agent_files_drop_state(c->files, id);
}

static void
agent_changed(void *arg)
{
	struct catalogd	*c = arg;

	if (c->sync != NULL)
		sync_changed(c->sync);
	notes_changed(c);
	catalogd_wake(c);
}

static void
say(bool warning, const char *text, void *arg)
{
	(void)arg;
	if (warning)
		log_warnx("%s", text);
	else
		log_info("%s", text);
}

const struct agent_ops catalogd_agent_ops = {
	.check_set = send_check,
	.check_remove = send_check_remove,
	.stage_service = stage_service,
	.stage_check = stage_check,
	.stage_tokens = stage_tokens,
	.drop_service = drop_service,
	.drop_check = drop_check,
	.save_state = save_state,
	.drop_state = drop_state,
	.changed = agent_changed,
	.log = say,
};
