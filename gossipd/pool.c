/*
 * One pool: its settings, this node's start in it, and its clock.  LAN and WAN
 * differ in a few values here and in consul.c, nowhere else.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <bsd/stdlib.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/base/buf.h"
#include "common/types/cluster_id.h"
#include "common/types/names.h"
#include "gossipd/gossipd.h"
#include "gossipd/route_mtu.h"
#include "gossipd/swim/tags.h"

#define SNAPSHOT_MS	500		/* between writes */

uint64_t
gossipd_now(void)
{
	return ev_hrtime();
}

struct pool *
pool_of(struct gossipd *g, bool wan)
{
	struct pool	*p = wan ? &g->wan : &g->lan;

	return p->serf != NULL ? p : NULL;
}

bool
pool_take_line(struct pool *p, enum say what, const struct gaddr *about)
{
	return lines_once(&p->lines, gossipd_now(), what, about);
}

bool
pool_take_news(struct pool *p)
{
	struct sockaddr_storage	ss;
	char			from[ADDR_TEXT_MAX] = "this node";
	unsigned		untold = 0;

	if (!lines_take(&p->lines, gossipd_now(), &p->from, &untold))
		return false;
	if (untold > 0) {
		if (gaddr_to_sockaddr(&p->from, &ss) == 0)
			(void)addr_ip(&ss, from, sizeof(from));
		log_warnx("%ssuppressed %u log lines because %s caused too "
		    "many", p->prefix, untold, from);
	}
	return true;
}

bool
pool_encrypted(const struct pool *p)
{
	return keyring_count(p->ring) > 0;
}

unsigned
pool_count_servers(struct pool *p, unsigned max)
{
	const struct serf_member	*m;
	uint32_t			 i = 0;
	unsigned			 n = 0;

	while (n < max && (m = serf_member_next(p->serf, &i)) != NULL)
		if (m->status == MEMBER_ALIVE &&
		    consul_valid_server(ident_meta(m->id)) &&
		    m->id->num != swim_self(serf_swim(p->serf))->num &&
		    (!p->wan || !tag_is(ident_meta(m->id), "dc", p->rules.dc)))
			n++;
	return n;
}

/* ---- the clock ---- */

static void
on_timer(void *arg)
{
	struct pool	*p = arg;

	p->timer_at = SWIM_NEVER;
	serf_tick(p->serf, gossipd_now());
}

static bool
snapshot_is_behind(struct pool *p)
{
	struct serf_clocks	now = serf_clocks(p->serf);
	struct serf_clocks	then = snapshot_clocks(p->snapshot);

	return p->snapshot_kept &&
	    (snapshot_pending(p->snapshot)->len > 0 ||
	    now.member > then.member + 1 || now.event > then.event + 1 ||
	    now.query > then.query + 1);
}

void
pool_turn(struct pool *p)
{
	uint64_t	now = gossipd_now(), next = serf_next(p->serf, now);

	if (next != p->timer_at) {
		p->timer_at = next;
		if (next == SWIM_NEVER)
			ev_timer_stop(p->timer);
		else
			ev_timer_set(p->timer, next <= now ? 0 :
			    (next - now + NS_PER_MS - 1) / NS_PER_MS);
	}
	if (!ev_timer_pending(p->snapshot_timer) && snapshot_is_behind(p))
		ev_timer_set(p->snapshot_timer, SNAPSHOT_MS);
}

/* ---- start ---- */

static uint64_t
ns_or(int64_t ns, uint64_t fallback)
{
	return ns > 0 ? (uint64_t)ns : fallback;
}

static unsigned
num_or(uint64_t n, unsigned fallback)
{
	return n > 0 ? (unsigned)n : fallback;
}

static int64_t
wall_ms(void)
{
	return ev_wall_ns() / NS_PER_MS;
}

static void
observe_lan(enum metric id, double value)
{
	metric_add(id, 0, value, 1);
}

static void
observe_wan(enum metric id, double value)
{
	metric_add(id, 1, value, 1);
}

static const struct swim_meter lan_meter = { observe_lan, gossipd_now };
static const struct swim_meter wan_meter = { observe_wan, gossipd_now };

void
pool_observe(const struct pool *p, enum metric id, size_t value)
{
	metric_add(id, p->wan, (double)value, 1);
}

void
pool_observe_queues(const struct pool *p)
{
	const struct bcast	*b = swim_bcast(serf_swim(p->serf));

	pool_observe(p, METRIC_QUEUE_EVENT, bcast_count(b, BC_EVENT));
	pool_observe(p, METRIC_QUEUE_INTENT, bcast_count(b, BC_INTENT));
	pool_observe(p, METRIC_QUEUE_QUERY, bcast_count(b, BC_QUERY));
}

/* memberlist's values for a WAN, with the gossip nodes that Consul sets. */
static void
conf_wan(struct swim_conf *s)
{
	s->probe_interval_ns = 5 * NS_PER_S;
	s->probe_timeout_ns = 3 * NS_PER_S;
	s->gossip_interval_ns = 500 * NS_PER_MS;
	s->pushpull_interval_ns = 60 * NS_PER_S;
	s->gossip_dead_ns = 60 * NS_PER_S;
	s->suspicion_mult = 6;
}

struct serf_conf
pool_conf(const struct pool *p)
{
	const struct conf_gossip	*g = &p->g->conf;
	const struct conf_pool		*c = p->wan ? &g->wan : &g->lan;
	struct serf_conf		 s = serf_conf_lan;

	s.swim = swim_conf_lan;
	if (p->wan)
		conf_wan(&s.swim);
	s.swim.gossip_interval_ns = ns_or(c->gossip_interval,
	    s.swim.gossip_interval_ns);
	s.swim.probe_interval_ns = ns_or(c->probe_interval,
	    s.swim.probe_interval_ns);
	s.swim.probe_timeout_ns = ns_or(c->probe_timeout,
	    s.swim.probe_timeout_ns);
	s.swim.gossip_nodes = num_or(c->gossip_nodes, s.swim.gossip_nodes);
	s.swim.suspicion_mult = num_or(c->suspicion_mult,
	    s.swim.suspicion_mult);
	s.swim.retransmit_mult = num_or(c->retransmit_mult,
	    s.swim.retransmit_mult);
	s.swim.members_max = pool_members_max(p);
	s.members_max = SERF_MEMBERS_FACTOR * s.swim.members_max;
	s.swim.wall_ms = wall_ms;
	s.swim.route_max = route_payload_max;
	s.swim.overhead = layers_overhead(&p->layers);
	s.reconnect_timeout_ns = ns_or(p->wan ? g->reconnect_timeout_wan :
	    g->reconnect_timeout, s.reconnect_timeout_ns);
	s.coordinates = !g->disable_coordinates;
	s.ring = p->ring;
	return s;
}

static int
read_allowed(struct pool *p)
{
	const struct conf_gossip	*c = &p->g->conf;
	const struct strs		*list = p->wan ? &c->wan_allowed_cidrs :
					    &c->lan_allowed_cidrs;
	size_t				 i;

	for (i = 0; i < list->n; i++)
		if (nets_add(&p->allowed, list->item[i]) == -1) {
			child_refuse(p->g->child, "serf_%s_allowed_cidrs: %s "
			    "is not a network in CIDR notation",
			    p->wan ? "wan" : "lan", list->item[i]);
			return -1;
		}
	return 0;
}

static void
put_cluster_tags(const struct gossipd *g, struct strmap *tags)
{
	char	text[CLUSTER_ID_SIZE];

	(void)snprintf(text, sizeof(text), CLUSTER_ID_FORMAT,
	    (unsigned long long)g->cluster);
	strmap_put(tags, TAG_CLUSTER, text);
	if (g->agent.dev)
		tags_put_number(tags, TAG_DEV, g->started_ms);
}

/* Tags as they travel; the caller frees them. */
static void
put_tags(const struct pool *p, struct wbuf *meta)
{
	const struct strmap	*copied = &p->g->features;
	struct strmap		 tags = { 0 };

	if (p->wan)
		consul_tags_wan(&p->g->agent, &tags);
	else
		consul_tags(&p->g->agent, &tags);
	if (!p->wan && p->g->external_checks)
		strmap_put(&tags, TAG_EXTERNAL_CHECKS, "1");
	if (!p->wan && p->g->shared_checks)
		strmap_put(&tags, TAG_SHARED_CHECKS, "2");
	if (!p->wan && p->g->conf.through_servers)
		strmap_put(&tags, TAG_RELAY, "1");
	if (!p->wan && p->g->agent.server)
		put_cluster_tags(p->g, &tags);
	if (!p->wan && p->g->agent.server && !str_empty(p->g->agent.denies))
		strmap_put(&tags, TAG_DENY, p->g->agent.denies);
	for (size_t i = 0; i < copied->n; i++)
		strmap_put(&tags, copied->item[i].key, copied->item[i].val);
	wb_init(meta, 0);
	tags_encode(&tags, meta);
	strmap_clear(&tags);
}

void
pool_retag(struct pool *p)
{
	struct wbuf	 meta;

	put_tags(p, &meta);
	serf_retag(p->serf, gossipd_now(), span_of(meta.p, meta.len));
	wb_free(&meta);
}

void
pool_note_features(struct pool *p, struct span meta)
{
	struct gossipd	*g = p->g;

	if (g->agent.follower && consul_foreign_server(meta, p->rules.dc))
		g->features_new |= consul_copy_features(&g->features, meta);
}

void
pool_announce_features(struct gossipd *g)
{
	if (!g->features_new || g->leaving)
		return;
	g->features_new = false;
	pool_retag(&g->lan);
	if (pool_of(g, true) != NULL)
		pool_retag(&g->wan);
}

static void
come_alive(struct pool *p, const struct sockaddr_storage *ss)
{
	struct serf_conf	 conf = pool_conf(p);
	struct serf_clocks	 clocks = snapshot_clocks(p->snapshot);
	struct gaddr		 addr = gaddr_from_sockaddr(ss);
	struct wbuf		 meta;
	struct rng		 rng;

	rng_seed_os(&rng);
	p->idents = idents_new();
	idents_seed(p->idents, rng_next(&rng), rng_next(&rng));
	p->serf = serf_new(&conf, p->idents, &pool_serf_ops, p, rng_next(&rng));
	swim_set_meter(serf_swim(p->serf), p->wan ? &wan_meter : &lan_meter);
	serf_resume(p->serf, &clocks);
	put_tags(p, &meta);
	serf_start(p->serf, gossipd_now(), span_str(p->name), &addr,
	    span_of(meta.p, meta.len), consul_vsn);
	/* Services are one datacenter's. */
	if (!p->wan) {
		serf_notes_start(p->serf, (uint64_t)wall_ms());
		serf_hints_start(p->serf);
	}
	wb_free(&meta);
}

/* "web1", in the WAN pool "web1.dc1". */
static int
make_name(struct pool *p)
{
	const struct conf_agent	*a = &p->g->agent;

	if (p->wan)
		(void)xasprintf(&p->name, "%s.%s", a->node_name,
		    str_or(a->datacenter, ""));
	else
		p->name = xstrdup(a->node_name);
	if (strlen(p->name) <= NAME_MAX_LEN)
		return 0;
	child_refuse(p->g->child, "node_name: %slonger than %d bytes",
	    p->wan ? "together with the datacenter's name it is " : "",
	    NAME_MAX_LEN);
	return -1;
}

void
pool_init(struct gossipd *g, struct pool *p, bool wan)
{
	p->g = g;
	p->wan = wan;
	p->what = wan ? "WAN" : "LAN";
	p->prefix = wan ? "WAN: " : "";
	p->udp_fd = p->tcp_fd = -1;
	p->source_allowed = true;
	p->timer_at = SWIM_NEVER;
	arc4random_buf(&p->lines.seed, sizeof(p->lines.seed));
}

int
pool_start(struct pool *p)
{
	struct gossipd		*g = p->g;
	const struct conf_agent	*a = &g->agent;
	const char		*addr = p->wan ? a->advertise_addr_wan :
				    a->advertise_addr;
	struct sockaddr_storage	 ss;

	if (p->udp_fd == -1 || p->tcp_fd == -1)
		fatalx("no sockets for the %s pool", p->what);
	p->port = (uint16_t)(p->wan ? a->port_wan : a->port_lan);
	if (addr_parse(str_or(addr, ""), p->port, &ss) == -1) {
		child_refuse(g->child,
		    "advertise_addr%s: %s is not an IP address",
		    p->wan ? "_wan" : "", str_or(addr, ""));
		return -1;
	}
	/*
	 * The keyring last: it may make a file, which a refused start must not
	 * leave.
	 */
	if (make_name(p) == -1 || read_allowed(p) == -1 ||
	    files_keyring(p) == -1)
		return -1;
	layers_init(&p->layers, p->ring);
	p->layers.frame_max = pool_scale(p, FRAME_DEFAULT);
	p->layers.verify_in = g->conf.verify_incoming;
	p->layers.verify_out = g->conf.verify_outgoing;
	p->rules = (struct consul_rules){
		.name = p->name, .id = str_or(a->node_id, ""),
		.addr = gaddr_from_sockaddr(&ss),
		.dc = str_or(a->datacenter, ""), .wan = p->wan,
		/* After a takeover, the remaining Consul servers cannot lead. */
		.server = a->server && !a->takeover,
		.newcomer = clash_is_newcomer(g)
	};
	p->timer = ev_timer_new(g->ev, on_timer, p);
	p->snapshot_timer = ev_timer_new(g->ev, files_snapshot_flush, p);
	files_snapshot_open(p);
	come_alive(p, &ss);
	udp_start(p);
	net_start(p);
	log_info("%s pool: %s at %s port %u%s", p->what, p->name, addr,
	    p->port, pool_encrypted(p) ? ", encrypted" : "");
	return 0;
}

void
pool_leave(struct pool *p)
{
	log_info("leaving the %s pool", p->what);
	snapshot_leave(p->snapshot);
	serf_leave(p->serf, gossipd_now());
}

void
pool_stop(struct pool *p)
{
	files_snapshot_close(p);
	net_stop(p);
	udp_stop(p);
	ev_timer_free(p->timer);
	ev_timer_free(p->snapshot_timer);
	pool_census_clear(&p->census);
	serf_free(p->serf);
	idents_free(p->idents);
	layers_clear(&p->layers);
	keyring_free(p->ring);
	nets_clear(&p->allowed);
	free(p->name);
}
