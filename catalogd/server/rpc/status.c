/*
 * Status.* and Operator.*, and events.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/autopilot.h"
#include "catalogd/server/cluster/compare.h"
#include "catalogd/server/cluster/quorum_check.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/autopilot_state.h"
#include "common/base/duration.h"
#include "common/base/version.h"
#include "common/codec/msgpack.h"
#include "common/response/consul_version.h"

/* Serf's limit for name and payload of an event, which gossipd checks, too. */
#define EVENT_MAX 512

/* For a struct's char *, where an answer only reads it. */
static char *
text(const char *s)
{
	return (char *)(uintptr_t)s;
}

/* ---- Status ---- */

static void
status_ping_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	(void)srv;
	(void)req;
	(void)meta;
	reply_empty(r);
}

static void
status_leader_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct replica_server leader;
	char addr[80] = "";

	(void)req;
	(void)meta;
	if (replica_leader(srv->replica, &leader))
		membership_address(srv, &leader, addr, sizeof(addr));
	mp_str(&r->body, addr);
}

static void
status_peers_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct replica_server s[REPLICA_SERVERS_MAX];
	char addr[80];
	size_t i, n;

	(void)req;
	(void)meta;
	n = replica_servers(srv->replica, s, NELEM(s));
	mp_array(&r->body, (uint32_t)n);
	for (i = 0; i < n; i++) {
		membership_address(srv, &s[i], addr, sizeof(addr));
		mp_str(&r->body, addr);
	}
}

static void
status_raft_stats_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct replica_stats st;
	struct raft_stats a;
	char contact[32];
	uint64_t ms;

	(void)req;
	(void)meta;
	replica_stats(srv->replica, &st);
	memset(&a, 0, sizeof(a));
	if (!replica_last_contact(srv->replica, &ms))
		snprintf(contact, sizeof(contact), "never");
	else if (ms == 0)
		snprintf(contact, sizeof(contact), "0");
	else
		dur_format((int64_t)ms * NS_PER_MS, contact, sizeof(contact));
	a.last_contact = contact;
	a.last_index = st.last_index;
	a.last_term = st.term;
	if (server_established(srv) && consul_version_has(srv->agent.version,
	    CONSUL_HEALTH_ON_FOLLOWERS)) {
		struct quorum_health q = quorum_health(srv);

		a.healthy = q.healthy;
		a.voters = (uint64_t)q.voters;
		a.tolerance = (uint64_t)q.tolerance;
	}
	reply_schema(r, &raft_stats_schema, &a);
}

/* ---- Operator ---- */

static void
operator_raft_configuration_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct replica_server s[REPLICA_SERVERS_MAX];
	char addr[REPLICA_SERVERS_MAX][80];
	struct raft_configuration a;
	struct replica_stats st;
	const struct member *m;
	struct raft_server *rs;
	size_t i, n;

	(void)req;
	(void)meta;
	n = replica_servers(srv->replica, s, NELEM(s));
	replica_stats(srv->replica, &st);
	memset(&a, 0, sizeof(a));	/* Index is 0 in Consul's, too */
	for (i = 0; i < n; i++) {
		membership_address(srv, &s[i], addr[i], sizeof(addr[i]));
		m = membership_find_member(srv, &s[i]);
		rs = VEC_ADD(&a.servers);
		rs->id = s[i].node_id;
		rs->node = s[i].self ? srv->agent.node_name :
		    m != NULL ? m->name : text("(unknown)");
		rs->address = addr[i];
		rs->leader = s[i].leader;
		rs->protocol_version = text("3");
		rs->voter = s[i].voter;
		rs->last_index = s[i].self ? st.last_index : s[i].match;
	}
	reply_schema(r, &raft_configuration_schema, &a);
	free(a.servers.item);
}

static void
operator_autopilot_configuration_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct autopilot_config a = *membership_autopilot(srv);

	(void)req;
	(void)meta;
	if (a.modify_index == 0)
		a.create_index = a.modify_index = 1;
	reply_schema(r, &autopilot_config_schema, &a);
}

static void
operator_autopilot_set_write(struct server *srv, void *arg,
    struct wbuf *entry, struct reply *r)
{
	struct autopilot_request *req = arg;

	(void)srv;
	(void)r;
	str_set(&req->token, NULL);
	store_entry_autopilot(entry, req);
}

static void
healthy_server(struct server *srv, const struct replica_server *s,
    struct healthy_server *h, char *addr, size_t len)
{
	const struct member *m = membership_find_member(srv, s);
	struct replica_stats st;
	int64_t since;

	replica_stats(srv->replica, &st);
	membership_address(srv, s, addr, len);
	h->id = text(s->node_id);
	h->name = s->self ? srv->agent.node_name : m != NULL ? m->name :
	    text("");
	h->address = addr;
	h->serf_status = m != NULL ? m->status :
	    s->self ? MEMBER_ALIVE : MEMBER_NONE;
	h->version = xstrndup(DISCO_BUILD, strcspn(DISCO_BUILD, ":"));
	h->leader = s->leader;
	h->voter = s->voter;
	h->read_replica = membership_is_read_replica(srv, s);
	h->last_term = st.term;
	h->last_index = s->self ? st.last_index : s->match;
	if (!s->self && s->heard_ms != 0)
		h->last_contact = (int64_t)(ev_now(srv->ev) - s->heard_ms) *
		    NS_PER_MS;
	h->healthy = membership_healthy(srv, s, &since);
	if (s->self) {
		h->healthy = server_established(srv) &&
		    membership_stores(srv, s);
		since = srv->leader_ns;
	}
	h->stable_since = gotime_of(since);
	h->stable_since.zone_min = -1;	/* UTC */
}

/* The servers' health.  Its strings are borrowed from the server, or its own. */
struct health_report {
	struct replica_server	servers[REPLICA_SERVERS_MAX];
	char			addr[REPLICA_SERVERS_MAX][80];
	struct server_health	health;
};

static void
health_report_init(struct health_report *p, struct server *srv)
{
	struct replica_server *s = p->servers;
	struct server_health *a = &p->health;
	int64_t voters = 0, well = 0;
	size_t i, n;

	n = replica_servers(srv->replica, s, NELEM(p->servers));
	memset(a, 0, sizeof(*a));
	a->healthy = n > 0 && !autopilot_consul_remains(srv) &&
	    !compare_differs(srv);
	for (i = 0; i < n; i++) {
		healthy_server(srv, &s[i], VEC_ADD(&a->servers), p->addr[i],
		    sizeof(p->addr[i]));
		voters += s[i].voter;
		well += s[i].voter && a->servers.item[i].healthy;
		a->healthy = a->healthy && a->servers.item[i].healthy;
	}
	/* How many more healthy voters may fail before there is no majority. */
	if (well > voters / 2 + 1)
		a->tolerance = well - (voters / 2 + 1);
}

static void
health_report_clear(struct health_report *p)
{
	for (size_t i = 0; i < p->health.servers.n; i++)
		free(p->health.servers.item[i].version);
	free(p->health.servers.item);
}

static void
operator_server_health_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct health_report p;

	(void)req;
	(void)meta;
	health_report_init(&p, srv);
	reply_schema(r, &server_health_schema, &p.health);
	health_report_clear(&p);
}

static void
operator_autopilot_state_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct health_report p;

	(void)req;
	(void)meta;
	health_report_init(&p, srv);
	autopilot_state_encode(&p.health, &r->body);
	health_report_clear(&p);
}

/* ---- events ---- */

/*
 * Bytes of an event's message beside name and payload, for a clock of 32 bits.
 * gossipd knows the clock, and refuses what is longer still.
 */
#define EVENT_FRAME 35

/* NULL, or why gossipd would refuse the event. */
static const char *
event_refused(size_t name, size_t payload)
{
	if (name > EVENT_MAX || payload > EVENT_MAX - name)
		return "user event exceeds configured limit of 512 bytes "
		    "before encoding";
	if (name + payload + EVENT_FRAME > EVENT_MAX)
		return "encoded user event exceeds configured limit of 512 "
		    "bytes after encoding";
	return NULL;
}

static void
internal_event_fire_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct event_fire_request *req = arg;
	struct query_meta m = *meta;
	const char *why;
	char *name;

	xasprintf(&name, "consul:event:%s", str_or(req->name, ""));
	if ((why = event_refused(strlen(name), req->payload.n)) != NULL)
		reply_error(r, "1 error occurred:\n\t* error broadcasting "
		    "event to segment \"\": %s\n\n", why);
	else if (!srv->env.fire(name, req->payload.p, req->payload.n,
	    srv->env.arg))
		reply_error(r, "event not sent: gossipd is restarting");
	else {
		m.index = 0;
		reply_schema(r, &query_meta_schema, &m);
	}
	free(name);
}

/* ---- how each is carried out ---- */

ANSWER_METHOD(internal_event_fire, .here = true, .judge = judge_event)
ANSWER_METHOD(status_ping, .here = true)
ANSWER_METHOD(status_leader, .here = true)
ANSWER_METHOD(status_peers, .here = true)
ANSWER_METHOD(status_raft_stats, .here = true)
ANSWER_METHOD(operator_raft_configuration)
ANSWER_METHOD(operator_autopilot_configuration)
WRITE_METHOD(operator_autopilot_set)
ANSWER_METHOD(operator_server_health, .prefers_leader = true)
ANSWER_METHOD(operator_autopilot_state, .prefers_leader = true)
