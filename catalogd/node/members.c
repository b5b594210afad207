/*
 * catalogd's copy of the LAN members, and the gossip events that it sends and
 * receives.
 */
#include <string.h>

#include "catalogd/agent/api/user_event.h"
#include "catalogd/node/leader.h"
#include "catalogd/node/maintenance.h"
#include "catalogd/node/notes.h"
#include "catalogd/node/phase.h"
#include "catalogd/node/probes.h"
#include "catalogd/node/roots.h"
#include "catalogd/node/standby.h"
#include "catalogd/node/handlers.h"
#include "catalogd/node/known_servers.h"
#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/stream/listener.h"
#include "catalogd/node/servers_policy.h"
#include "catalogd/takeover/overflow.h"
#include "catalogd/takeover/takeover.h"
#include "common/base/log.h"
#include "common/base/version.h"
#include "common/types/maintenance.h"
#include "common/types/names.h"

#define NEW_LEADER	"consul:new-leader"
#define GONE_KEPT_MS	(24 * 3600 * 1000ull)	/* the lifetime of a view */

/* ---- members ---- */

/* Is it a server of this datacenter that gossip lists as alive? */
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

/* Can this server require a token or a certificate for a registration? */
static bool
is_guard(const struct member *m)
{
	return uses_acls(m) || strmap_get(&m->tags, "use_tls") != NULL;
}

void
catalogd_server_up(struct catalogd *c)
{
	sync_server_up(c->sync, ev_now(c->ev));
	views_retry(c->views);
	lists_retry(c->lists);
	leader_doubt(c);
	catalogd_wake(c);
}

void
catalogd_send_server_acls(struct catalogd *c)
{
	ipc_send(child_link(c->child, PROC_APID), IMSG_SERVER_ACLS,
	    (c->lan.server_acls ? SERVER_ACLS_ENABLED : 0) |
	    (servers_policy_denies_mesh(c) ? SERVER_ACLS_DENY_MESH : 0) |
	    (c->lan.enforced & SERVERS_DENY_REQUESTS ?
	    SERVER_ACLS_DENY_REQUESTS : 0),
	    NULL, 0, -1);
}

static void
peer_update(struct catalogd *c, const struct member *m)
{
	struct peer	 key, *p;
	const char	*id = str_or(strmap_get(&m->tags, "id"), "");
	uint64_t	 hash = hash_bytes(id, strlen(id), 0), before;
	bool		 server = is_server(c, m), consul;

	key.name = m->name;
	p = RB_FIND(peers, &c->lan.peers, &key);
	if (m->status == MEMBER_NONE) {
		if (p != NULL)
			peer_free(&c->lan, p);
		return;
	}
	if (p == NULL) {
		p = xcalloc(1, sizeof(*p));
		p->name = xstrdup(str_or(m->name, ""));
		RB_INSERT(peers, &c->lan.peers, p);
		c->lan.npeers++;
	}
	p->seen = true;
	p->lost = 0;
	p->status = m->status;
	str_set(&p->address, m->addr);
	p->external_checks = strmap_get(&m->tags, TAG_EXTERNAL_CHECKS) != NULL;
	p->shared_checks = strmap_get(&m->tags, TAG_SHARED_CHECKS) != NULL;
	p->server_role = str_equal(strmap_get(&m->tags, "role"), "consul");
	p->relays = strmap_get(&m->tags, TAG_RELAY) != NULL;
	p->denies = servers_policy_parse(strmap_get(&m->tags, TAG_DENY));
	p->must_close = overflow_must_close(m);
	p->gossip_port = (uint16_t)m->port;
	c->lan.servers_changed |= server || p->was_server;
	if (m->status == MEMBER_ALIVE)
		peer_set_was_server(&c->lan, p, server);
	peer_set_queued(&c->lan, p, m->status == MEMBER_ALIVE && !p->named);
	before = p->id;
	p->id = hash;
	consul = server && strmap_get(&m->tags, "disco") == NULL;
	/* Another server has taken its place, with a different catalog. */
	if (server && p->server && (before != hash || consul != p->consul))
		catalogd_server_up(c);
	p->consul = consul;
	if (server && is_guard(m))
		views_guard(c->views, uses_acls(m));
	if (server && uses_acls(m) && !c->lan.server_acls) {
		c->lan.server_acls = true;
		catalogd_send_server_acls(c);
	}
	phases_look(c, p, m);
	roots_look(c, p, m);
	if (server == p->server)
		return;
	p->server = server;
	if (server) {
		c->lan.nservers++;
		catalogd_server_up(c);
		return;
	}
	leader_doubt(c);
	if (--c->lan.nservers == 0 && c->server == NULL)
		views_lost(c->views);
}

enum member_status
catalogd_member(const char *node, bool member, const char **address, void *arg)
{
	struct catalogd	*c = arg;
	struct peer	 key, *p;

	key.name = (char *)(uintptr_t)node;
	/* A node that joins does not learn about failed members. */
	if ((p = RB_FIND(peers, &c->lan.peers, &key)) == NULL)
		return member && c->lan.seen_pool ? MEMBER_FAILED : MEMBER_NONE;
	if (address != NULL)
		*address = p->address;
	return p->status;
}

void
catalogd_review_streams(struct catalogd *c)
{
	bool		 use = c->cat.streaming;
	struct peer	*p;

	RB_FOREACH(p, server_peers, &c->lan.server_peers)
		if (c->server == NULL && p->consul)
			use = false;
	lists_set_streams(c->lists, use);
}

static void
members_counted(struct catalogd *c)
{
	catalogd_review_streams(c);
	views_members(c->views);
	notes_names(c);
	notes_changed(c);
	sync_members(c->sync, c->lan.npeers);
	coord_send_members(c->coord, c->lan.npeers);
	standby_review(c);
	phases_review(c);
	roots_review(c);
	known_servers_review(c);
	probes_review(c);
	catalogd_wake(c);
}

void
catalogd_on_member(struct catalogd *c, const struct imsg *im)
{
	struct member	 m;

	if (!imsg_read(im, &member_schema, &m))
		return;
	if (c->server != NULL)
		server_member(c->server, &m);
	datacenters_member(gossip_datacenters(c->gossip), &m);
	if (!m.wan && !str_empty(m.name)) {
		peer_update(c, &m);
		takeover_on_member(c->takeover, &m);
		if (!c->lan.listing)
			members_counted(c);
	}
	schema_clear(&member_schema, &m);
}

void
catalogd_on_members_begin(struct catalogd *c)
{
	struct peer	*p;

	c->lan.listing = true;
	views_said_begin(c->views);
	RB_FOREACH(p, peers, &c->lan.peers)
		p->seen = false;
	if (c->server != NULL)
		server_members_begin(c->server);
	datacenters_begin(gossip_datacenters(c->gossip));
}

/*
 * A restarted gossipd does not learn about members that failed or left.  They
 * are remembered here, or their instances would return in degraded mode.
 */
static bool
is_gone(struct peer *p, uint64_t now)
{
	if (p->lost == 0)
		p->lost = now;
	return (p->status == MEMBER_FAILED || p->status == MEMBER_LEFT) &&
	    now - p->lost < GONE_KEPT_MS;
}

void
catalogd_on_members_end(struct catalogd *c, const struct imsg *m)
{
	struct peer	*p, *next;

	RB_FOREACH_SAFE(p, peers, &c->lan.peers, next)
		if (!p->seen && !is_gone(p, ev_now(c->ev)))
			peer_free(&c->lan, p);
	c->lan.listing = false;
	c->lan.seen_pool = false;
	views_said_end(c->views);
	datacenters_end(gossip_datacenters(c->gossip));
	if (c->server != NULL) {
		server_members_extent(c->server, (enum members_extent)m->id);
		server_members_end(c->server);
	}
	members_counted(c);
}

/* ---- events ---- */

void
catalogd_on_event(struct catalogd *c, const struct imsg *im)
{
	struct msg_event	 e;
	bool			 mine;

	if (!imsg_read(im, &msg_event_schema, &e))
		return;
	if (strcmp(str_or(e.name, ""), NEW_LEADER) == 0) {
		mine = c->server != NULL && server_is_leader(c->server);
		if (mine)
			/* The calls are local, so they need no random delay. */
			sync_full(c->sync, ev_now(c->ev));
		else
			log_info("New leader elected: payload=%.*s",
			    (int)e.payload.n, (const char *)e.payload.p);
		catalogd_server_up(c);
	} else if (strncmp(str_or(e.name, ""), USER_EVENT_PREFIX,
	    strlen(USER_EVENT_PREFIX)) == 0) {
		agent_api_event(c->api, &e);
		catalogd_wake(c);
	} else if (str_equal(e.name, MAINTENANCE_EVENT))
		maint_requests_event(c, &e.payload);
	else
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
