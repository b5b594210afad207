/*
 * Do the servers have a leader?  Without one their catalog stands still, and
 * what they say is corrected by what agents know, as if none could be reached
 * (catalogd/agent/views/views_alone.c).
 *
 *	a server	looks at its own log each second
 *	a client	asks a server each minute, and about each second for a
 *			while after one has gone or has not taken something
 *	no leader for	views, the API and this node's notes follow gossip: an
 *	NONE_MS		ordinary election is over by then
 *	a leader	the servers have the last word again
 */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "catalogd/node/dns.h"
#include "catalogd/node/leader.h"
#include "catalogd/node/notes.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/store/store.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "common/types/names.h"

#define NONE_MS		5000
#define LOOK_MS		1000
#define MEMBER_MS	2	/* later for each member: all of them ask */
#define IDLE_MS		60000
#define DOUBT_MS	20000
#define ANSWER_MS	5000

struct leader {
	struct ev_timer		*timer;
	struct leader_poll	 poll;
	struct rng		 rng;
	uint64_t		 none;		/* since when there is none; 0:
						   there is one */
	uint64_t		 doubt;		/* until then it is asked often */
	bool			 away;		/* for NONE_MS */
	bool			 silent;	/* the last call failed */
	int64_t			 known_ns;	/* when there was one last */
};

static uint64_t
next_look(struct catalogd *c)
{
	struct leader	*l = c->leader;
	uint64_t	 ms = LOOK_MS + MEMBER_MS * c->lan.npeers;

	if (c->server != NULL)
		return LOOK_MS;
	if (l->none == 0 && ev_now(c->ev) >= l->doubt)
		ms = IDLE_MS;
	return ms / 2 + rng_below(&l->rng, (uint32_t)ms);
}

void
leader_tell_dns(struct catalogd *c)
{
	uint8_t		 source = SOURCE_SERVERS;
	unsigned	 i;

	if (leader_is_away(c))
		source = c->cat.serve_gossip ? SOURCE_AGENTS : SOURCE_LAST;
	for (i = 0; i < c->dns->n; i++)
		if (c->dns->link[i] != NULL)
			ipc_send(c->dns->link[i], IMSG_SOURCE, 0, &source, 1,
			    -1);
}

static void
set_away(struct catalogd *c, bool away)
{
	if (c->leader->away == away)
		return;
	c->leader->away = away;
	if (away)
		log_warnx("no cluster leader; entering degraded mode, which "
		    "serves cached results and gossiped health state");
	else
		log_info("the cluster has a leader again; leaving degraded "
		    "mode");
	leader_tell_dns(c);
	notes_names(c);
	notes_changed(c);
	catalogd_wake(c);
}

static void
take(struct catalogd *c, bool known)
{
	struct leader	*l = c->leader;
	uint64_t	 now = ev_now(c->ev);
	bool		 frozen;

	if (known) {
		l->none = 0;
		l->known_ns = ev_wall_ns();
	} else if (l->none == 0) {
		l->none = now;
		if (l->known_ns != 0)
			l->known_ns = ev_wall_ns();
	}
	set_away(c, !known && now - l->none >= NONE_MS);
	frozen = l->away && c->cat.serve_gossip && c->cat.serve_stale > 0;
	views_frozen(c->views, frozen);
	if (leader_call_failed(c))
		views_unreachable(c->views);
	link_calls_frozen(c->calls, frozen);
	ev_timer_set(l->timer, next_look(c));
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct leader_poll	*p = arg;
	struct rbuf		 r;
	size_t			 n = 0;

	p->call = NULL;
	rb_init(&r, body, status == CALL_OK ? len : 0);
	(void)mp_get_raw(&r, &n);
	p->done(p->c, rb_ok(&r) && n > 0,
	    status == CALL_OK ? NULL : str_or(error, "no response"));
}

void
leader_poll(struct leader_poll *p, char *server)
{
	const struct dc_request	 q = { .datacenter = p->c->conf.datacenter };
	const struct msg_call	 m = {
		.method = (char *)(uintptr_t)"Status.Leader", .server = server,
		.target = server != NULL ? CALL_SERVER : CALL_ANY_SERVER
	};
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_encode(&dc_request_schema, &q, &w);
	p->call = route_call_server(p->c->route, &m, w.p, w.len, ANSWER_MS,
	    on_response, p);
	wb_free(&w);
}

static void
on_leader(struct catalogd *c, bool known, const char *error)
{
	c->leader->silent = error != NULL;
	take(c, known);
}

/*
 * A server that autopilot has removed reads from its own state when it returns.
 * That state has its services until the log has caught up, even if the server
 * already hears the leader.
 */
static void
sync_if_created_again(struct catalogd *c)
{
	const struct node	*n;

	n = store_node(server_store(c->server), c->conf.node_name);
	if (n != NULL && sync_node_created(c->sync, n->create_index,
	    ev_now(c->ev)))
		catalogd_wake(c);
}

static void
on_look(void *arg)
{
	struct catalogd		*c = arg;
	struct query_meta	 meta = { 0 };

	if (c->server != NULL) {
		server_freshness(c->server, &meta);
		if (meta.known_leader && c->leader->known_ns == 0)
			ipc_send(child_link(c->child, PROC_GOSSIPD),
			    IMSG_PROMOTE, 0, NULL, 0, -1);
		take(c, meta.known_leader);
		sync_if_created_again(c);
	} else if (c->leader->poll.call == NULL)
		leader_poll(&c->leader->poll, NULL);
}

void
leader_doubt(struct catalogd *c)
{
	struct leader	*l = c->leader;
	uint64_t	 now = ev_now(c->ev);

	if (l == NULL)
		return;
	if (now >= l->doubt && l->poll.call == NULL)
		ev_timer_set(l->timer, rng_below(&l->rng, LOOK_MS));
	l->doubt = now + DOUBT_MS;
}

bool
leader_is_away(const struct catalogd *c)
{
	return c->leader != NULL && c->leader->away;
}

bool
leader_call_failed(const struct catalogd *c)
{
	return c->server == NULL && leader_is_away(c) && c->leader->silent;
}

void
leader_stats(const struct catalogd *c, struct strmap *stats)
{
	time_t		 s = (time_t)(c->leader->known_ns / (int64_t)NS_PER_S);
	struct tm	 tm;
	char		 text[40];

	if (!c->leader->away)
		return;
	strmap_put(stats, "consul.follows_gossip", c->cat.serve_gossip ?
	    "true" : "false");
	if (s != 0 && gmtime_r(&s, &tm) != NULL &&
	    strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%SZ", &tm) > 0)
		strmap_put(stats, "consul.last_leader", text);
}

struct known {
	struct agent_alone	*out;
	const char		*node;		/* ours */
};

static void
add_instance(struct agent_alone *out, const struct view_entry *e,
    const char *service)
{
	static const char *const	 status[] = {
		HEALTH_PASSING, HEALTH_WARNING, HEALTH_CRITICAL
	};
	struct agent_instance		*i = VEC_ADD(&out->instances);

	str_set(&i->node, e->node);
	str_set(&i->address, e->address);
	str_set(&i->id, e->service_id);
	str_set(&i->service, service);
	str_set(&i->service_address, e->service_address);
	i->port = e->port;
	strs_copy(&i->tags, &e->tags);
	str_set(&i->status, status[e->health < NELEM(status) ? e->health : 2]);
}

static void
add_view(const struct msg_view *v, void *arg)
{
	const struct known	*k = arg;
	size_t			 i;

	for (i = 0; i < v->entries.n; i++)
		if (strcmp(str_or(v->entries.item[i].node, ""), k->node) != 0)
			add_instance(k->out, &v->entries.item[i], v->name);
}

void
leader_alone(struct agent_alone *out, void *arg)
{
	struct catalogd		*c = arg;
	struct known		 k = { out, c->conf.node_name };
	struct local_service	*s;
	struct view_entry	 e;

	if (!leader_is_away(c) || !c->cat.serve_gossip)
		return;
	out->alone = true;
	if (c->leader->known_ns != 0)
		out->since = gotime_of(c->leader->known_ns);
	RB_FOREACH(s, local_services, &c->agent->services) {
		if (s->deleted || agent_service_withheld(s))
			continue;
		notes_instance(c, s, &e);
		str_set(&e.node, k.node);
		add_instance(out, &e, s->svc.service);
		schema_clear(&view_entry_schema, &e);
	}
	views_known(c->views, add_view, &k);
}

void
leader_start(struct catalogd *c)
{
	c->leader = xcalloc(1, sizeof(*c->leader));
	c->leader->poll = (struct leader_poll){ c, on_leader, NULL };
	rng_seed_os(&c->leader->rng);
	c->leader->timer = ev_timer_new(c->ev, on_look, c);
	leader_doubt(c);
}

void
leader_stop(struct catalogd *c)
{
	if (c->leader == NULL)
		return;
	if (c->leader->poll.call != NULL)
		route_cancel(c->leader->poll.call, c->route);
	ev_timer_free(c->leader->timer);
	free(c->leader);
	c->leader = NULL;
}
