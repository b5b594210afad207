/*
 * The conditions of a pool: faults of the network, failed members, mixed
 * versions and limits.  join_faults.c has those of joins.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/base/version.h"
#include "gossipd/gossipd.h"
#include "gossipd/swim/path.h"
#include "gossipd/swim/reach.h"
#include "gossipd/swim/tags.h"

#define EXAMPLES	5	/* members that one condition names */
#define BUILD_SHOWN	32	/* bytes of a version */
/* A member that restarts is back within this many probe intervals. */
#define FAILED_ROUNDS	20
#define CENSUS_NS	200000	/* per member, until all are counted again */
#define NEAR_PERCENT	80

/* ---- the network ---- */

static void
advise_ping(enum condition_kind kind, const char *at, const char *advice)
{
	struct sockaddr_storage	ss;
	char			ip[ADDR_TEXT_MAX];

	if (addr_parse(at, 0, &ss) == 0)
		condition_advise(kind, at, advice, addr_ip(&ss, ip, sizeof(ip)),
		    NULL);
}

static void
report_path(const struct pool *p, const struct path_result *r)
{
	const char	*name = ident_name(r->id);
	char		 at[ADDR_TEXT_MAX];

	(void)gaddr_text(&r->id->addr, at);
	if (r->fault == PATH_NO_UDP)
		condition_set(CONDITION_UDP_BLOCKED, at, "The member %s has "
		    "replied over TCP, but not over UDP, %d times in a row. %s",
		    name, PATH_ROUNDS, r->heard ? "Its own UDP packets arrive "
		    "here, so those from this node to it are lost." :
		    "No UDP packet from it has arrived here.");
	if (r->fault == PATH_NO_LARGE) {
		condition_set(CONDITION_LARGE_PACKETS_LOST, at, "The member %s "
		    "has replied to a small UDP packet, but not to one of %zu "
		    "bytes, %d times in a row.", name,
		    pool_conf(p).swim.packet_max, PATH_ROUNDS);
		advise_ping(CONDITION_LARGE_PACKETS_LOST, at, "Lower the MTU "
		    "of this host's interface to that of the path. To test it, "
		    "run: ping -s 1400 {}");
	}
	if (r->fault == PATH_NO_FULL) {
		condition_set(CONDITION_MTU_MISMATCH, at, "The member %s has "
		    "replied to a UDP packet of %zu bytes, but not to a large "
		    "one that fills the MTU, %d times in a row.", name,
		    pool_conf(p).swim.packet_max, PATH_ROUNDS);
		advise_ping(CONDITION_MTU_MISMATCH, at, "Lower the MTU of this "
		    "host's interface to that of the path, unless a router "
		    "clamps TCP's MSS. To test it, run: ping -M do -s 1472 {}");
	}
	/* The servers of one datacenter see each other in both pools. */
	if (r->skew_ms != 0 && (!p->wan ||
	    !tag_is(ident_meta(r->id), "dc", p->rules.dc)))
		condition_set(CONDITION_CLOCK_SKEW, name, "Its clock is at "
		    "least %lld seconds %s this node's.",
		    llabs(r->skew_ms) / 1000,
		    r->skew_ms > 0 ? "ahead of" : "behind");
}

static void
report_network(struct pool *p)
{
	struct swim	*swim = serf_swim(p->serf);
	char		 at[ADDR_TEXT_MAX];
	size_t		 i;

	for (i = 0; i < PATHS_MAX; i++)
		if (swim_path_result(swim, i)->id != NULL)
			report_path(p, swim_path_result(swim, i));
	/* A conflict of names has the same effect, and is reported as such. */
	if (swim_is_unprobed(swim) && p->name_holder.at.len == 0)
		condition_set(CONDITION_NOT_PROBED,
		    gaddr_text(&swim_self(swim)->addr, at), "This node reaches "
		    "members of the %s pool, but none has probed it over UDP "
		    "or TCP for %d probe intervals.", p->what, UNPROBED_ROUNDS);
}

/* ---- the members ---- */

/* Counts a member.  Returns true if it is an example, and has been named. */
static bool
group_add(struct member_group *g, const struct serf_member *m)
{
	if (++g->n > EXAMPLES)
		return false;
	wb_printf(&g->examples, "%s%.64s", g->n > 1 ? ", " : "",
	    ident_name(m->id));
	return true;
}

/* The WAN pool leaves this datacenter's servers to the LAN pool. */
static bool
reports_on(const struct pool *p, const struct serf_member *m)
{
	return !p->wan || !tag_is(ident_meta(m->id), "dc", p->rules.dc);
}

static void
count_failed(struct pool *p, const struct serf_member *m)
{
	struct span	meta = ident_meta(m->id);
	char		at[ADDR_TEXT_MAX];

	if (reports_on(p, m) && group_add(&p->census.failed, m))
		wb_printf(&p->census.failed.examples, " (%s at %s)",
		    tag_is(meta, "role", "consul") ? "server" : "client",
		    gaddr_text(&m->id->addr, at));
}

/* The tag is "1.8.7:disco1.1.0" for disco, and "1.16.4:COMMIT" for Consul. */
static void
count_version(struct census *c, const struct serf_member *m)
{
	struct member_group	*g = &c->consul;
	struct span		 build;
	const char		*mark, *version;
	char			*text;

	if (!tag_get(ident_meta(m->id), "build", &build) ||
	    span_is(build, DISCO_BUILD))
		return;
	version = text = xmemdup_str(build.p,
	    build.n < BUILD_SHOWN ? build.n : BUILD_SHOWN);
	if ((mark = strstr(text, ":" TAG_DISCO)) != NULL) {
		version = mark + strlen(":" TAG_DISCO);
		g = version_to_level(version) < LEVEL_BASE ? &c->old_disco :
		    &c->other_disco;
	}
	/* A follower shows the version of Consul's servers before ours. */
	if ((mark == NULL || strcmp(version, DISCO_VERSION) != 0) &&
	    group_add(g, m))
		wb_printf(&g->examples, " (%.*s)",
		    (int)strspn(version, "0123456789."), version);
	free(text);
}

static void
count_reach(struct pool *p, const struct serf_member *m)
{
	struct census		*c = &p->census;
	struct reach_report	 r = reach_report(serf_swim(p->serf), m->id->num);
	char			 at[ADDR_TEXT_MAX];

	c->separated |= r.unreachable || (r.flapping && r.missed_by != NULL);
	if (r.through_hubs)
		(void)group_add(&c->through_hubs, m);
	if (r.unreachable && group_add(&c->unreachable, m))
		wb_printf(&c->unreachable.examples, " (%s)",
		    gaddr_text(&m->id->addr, at));
	if (!r.flapping || !group_add(&c->flapping, m))
		return;
	wb_printf(&c->flapping.examples, " (suspected %u times", r.accusations);
	if (r.missed_by != NULL)
		wb_printf(&c->flapping.examples, "; this node reached it when "
		    "%.64s could not", ident_name(r.missed_by));
	wb_printf(&c->flapping.examples, ")");
}

void
pool_census_clear(struct census *c)
{
	wb_free(&c->failed.examples);
	wb_free(&c->old_disco.examples);
	wb_free(&c->other_disco.examples);
	wb_free(&c->consul.examples);
	wb_free(&c->flapping.examples);
	wb_free(&c->unreachable.examples);
	wb_free(&c->through_hubs.examples);
	memset(c, 0, sizeof(*c));
}

static void
take_census(struct pool *p, uint64_t now)
{
	struct census			*c = &p->census;
	const struct serf_member	*m;
	uint64_t			 grace_ns;
	uint32_t			 i = 0;

	grace_ns = FAILED_ROUNDS * pool_conf(p).swim.probe_interval_ns;
	pool_census_clear(c);
	wb_init(&c->failed.examples, 0);
	wb_init(&c->old_disco.examples, 0);
	wb_init(&c->other_disco.examples, 0);
	wb_init(&c->consul.examples, 0);
	wb_init(&c->flapping.examples, 0);
	wb_init(&c->unreachable.examples, 0);
	wb_init(&c->through_hubs.examples, 0);
	c->current = true;
	c->next_ns = now + serf_count_all(p->serf) * CENSUS_NS;
	while ((m = serf_member_next(p->serf, &i)) != NULL) {
		if (m->status == MEMBER_ALIVE && reports_on(p, m))
			count_version(c, m);
		if (m->status != MEMBER_LEFT && !p->wan)
			count_reach(p, m);
		if (m->status != MEMBER_FAILED)
			continue;
		if (now >= (uint64_t)m->at_ms * NS_PER_MS + grace_ns)
			count_failed(p, m);
		else
			c->current = false;
	}
}

static void
report_group(const struct pool *p, enum condition_kind kind,
    const struct member_group *g, const char *what)
{
	if (g->n > 0)
		condition_set(kind, p->what, "%zu of %zu members %s %s: "
		    "%.*s%s.", g->n, serf_count_all(p->serf) -
		    serf_count(p->serf, MEMBER_LEFT), g->n == 1 ? "is" : "are",
		    what, (int)g->examples.len, (const char *)g->examples.p,
		    g->n > EXAMPLES ? " and others" : "");
}

static void
report_members(struct pool *p)
{
	struct census	*c = &p->census;
	uint64_t	 now = gossipd_now();

	/* Reachability changes without any event about a member. */
	if ((!c->current || !reach_is_empty(serf_swim(p->serf))) &&
	    now >= c->next_ns)
		take_census(p, now);
	report_group(p, CONDITION_MEMBERS_UNREACHABLE, &c->unreachable,
	    "replying through other members, but not to this node's own UDP "
	    "and TCP probes");
	report_group(p, CONDITION_MEMBERS_FLAPPING, &c->flapping,
	    "failing and returning");
	/* An empty text restores the usual advice, which is about firewalls. */
	condition_advise(CONDITION_MEMBERS_FLAPPING, p->what, c->separated ? "" :
	    "Look for restarts and stalls in the logs of these members, and "
	    "run discoctl doctor on each of them.", NULL, NULL);
	report_group(p, CONDITION_MEMBERS_RELAYED, &c->through_hubs,
	    "replying to probes through the servers");
	report_group(p, CONDITION_MEMBERS_FAILED, &c->failed,
	    "listed as failed");
	report_group(p, CONDITION_UNSUPPORTED_VERSION, &c->old_disco,
	    "running a version before " BASE_VERSION);
	/* Each datacenter upgrades or leaves Consul at its own pace. */
	if (p->wan)
		return;
	report_group(p, CONDITION_MIXED_VERSIONS, &c->other_disco,
	    "running another version than this node's " DISCO_VERSION);
	report_group(p, CONDITION_CONSUL_MEMBERS, &c->consul, "running Consul");
}

/* ---- limits ---- */

/* limits.gossip_max_members determines all of them. */
static void
report_limit(const struct pool *p, size_t used, size_t max, const char *unit)
{
	if ((uint64_t)used * 100 >= (uint64_t)max * NEAR_PERCENT)
		condition_set(CONDITION_LIMIT_NEAR, "gossip_max_members",
		    "The %s pool has %zu of at most %zu %s.", p->what, used,
		    max, unit);
}

void
pool_report_conditions(struct pool *p)
{
	struct swim	*swim = serf_swim(p->serf);

	join_faults_report(p);
	report_network(p);
	report_members(p);
	report_limit(p, p->state_wire_bytes, p->layers.frame_max,
	    "bytes of compressed state");
	report_limit(p, p->state_bytes, FRAME_EXPANSION * p->layers.frame_max,
	    "bytes of state");
	report_limit(p, swim_count(swim), swim_members_max(swim), "members");
}
