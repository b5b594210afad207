/*
 * The reasons why joins fail.  See join_faults.h.
 */
#include <bsd/string.h>

#include "common/base/util.h"
#include "gossipd/gossipd.h"
#include "gossipd/swim/path.h"

#define MANUAL_NS	(60 * NS_PER_S)		/* nothing repeats that join */
#define ROUND_NS	(120 * NS_PER_S)	/* longer than a slow join */
/* A cluster tries to reconnect to a failed member about every 30 seconds. */
#define REJECTION_NS	(300 * NS_PER_S)

/* ---- this node's joins ---- */

void
join_faults_add(struct join_faults *f, enum condition_kind kind,
    const char *target, const char *why)
{
	struct join_fault	*x;
	size_t			 i;

	/* The kinds are in the order of how much they explain. */
	if (f->n < JOIN_FAULTS_MAX)
		x = &f->item[f->n++];
	else {
		for (x = f->item, i = 1; i < f->n; i++)
			if (f->item[i].kind > x->kind)
				x = &f->item[i];
		if (x->kind <= kind)
			return;
	}
	x->kind = kind;
	(void)strlcpy(x->target, target, sizeof(x->target));
	(void)strlcpy(x->why, why, sizeof(x->why));
}

/* The only server of a cluster does not need its former members. */
static bool
needs_earlier_members(const struct pool *p)
{
	return !p->wan &&
	    (!p->g->agent.server || p->g->agent.bootstrap_expect > 1);
}

void
join_faults_keep(struct pool *p, enum join_origin origin,
    const struct join_faults *f)
{
	if (origin >= JOIN_REPORTED ||
	    (origin == JOIN_EARLIER && !needs_earlier_members(p)))
		return;
	p->join_faults[origin] = *f;
	p->join_faults[origin].until_ns = gossipd_now() +
	    (origin == JOIN_MANUAL ? MANUAL_NS :
	    p->retry_join.interval_ms * NS_PER_MS + ROUND_NS);
}

void
join_faults_forget(struct pool *p, enum join_origin origin)
{
	size_t	i;

	for (i = 0; origin < JOIN_REPORTED && i < JOIN_REPORTED; i++)
		p->join_faults[i].n = 0;
}

enum condition_kind
join_fault_of_merge(const char *why)
{
	if (consul_is_other_datacenter(why))
		return CONDITION_JOIN_OTHER_DATACENTER;
	if (consul_is_own_id(why))
		return CONDITION_NODE_ID_CONFLICT;
	if (consul_is_lan_member(why))
		return CONDITION_JOIN_WRONG_POOL;
	return CONDITION_JOIN_FAILED;
}

/* Returns true if this node has found what the join was for in another way. */
static bool
is_obsolete(struct pool *p, size_t origin)
{
	if (p->wan || origin == JOIN_CONFIGURED)
		return pool_count_servers(p, 1) > 0;
	return swim_count_alive(serf_swim(p->serf)) > 0;
}

/* Every member reports the same conflict of IDs, which is one finding. */
static void
report_fault(const struct pool *p, const struct join_fault *x)
{
	condition_set(x->kind, x->kind == CONDITION_NODE_ID_CONFLICT ? "" :
	    x->target, "The last attempt to join the %s pool failed: %s.",
	    p->what, x->why);
}

static void
report_own_joins(struct pool *p)
{
	struct join_faults	*f;
	size_t			 origin, i;

	for (origin = 0; origin < JOIN_REPORTED; origin++) {
		f = &p->join_faults[origin];
		if (f->n > 0 &&
		    (gossipd_now() >= f->until_ns || is_obsolete(p, origin)))
			f->n = 0;
		for (i = 0; i < f->n; i++)
			report_fault(p, &f->item[i]);
	}
}

/* A node that has moved gets its name as soon as its old address fails. */
static void
report_name_holder(struct pool *p)
{
	struct name_holder	*h = &p->name_holder;
	char			 at[ADDR_TEXT_MAX];

	if (swim_pings(serf_swim(p->serf)) != h->pings)
		h->at.len = 0;
	if (h->at.len == 0 || (h->same_id && gossipd_now() < h->since_ns +
	    UNPROBED_ROUNDS * pool_conf(p).swim.probe_interval_ns))
		return;
	condition_set(h->same_id ? CONDITION_NODE_ID_CONFLICT :
	    CONDITION_NAME_CONFLICT, gaddr_text(&h->at, at), "The %s pool "
	    "lists a live member at that address with the name %s%s, and no "
	    "member probes this node.", p->what, p->name,
	    h->same_id ? " and this node's ID" : "");
}

/* ---- other hosts ---- */

void
rejection_note(struct rejection *r, const struct gaddr *from, const char *why)
{
	*r = (struct rejection){ why, gossipd_now() + REJECTION_NS, *from };
}

bool
rejection_is_recent(const struct rejection *r)
{
	return gossipd_now() < r->until_ns;
}

void
rejections_forget(struct pool *p, const struct gaddr *host)
{
	if (gaddr_same_ip(&p->rejected.from, host))
		p->rejected.until_ns = 0;
	if (gaddr_same_ip(&p->unknown_key.from, host))
		p->unknown_key.until_ns = 0;
}

static void
report_rejection(const struct pool *p, enum condition_kind kind,
    const struct rejection *r)
{
	char	ip[ADDR_TEXT_MAX];

	if (rejection_is_recent(r))
		condition_set(kind, p->what, "In the last five minutes, this "
		    "node has rejected %s: %s.", gaddr_ip_text(&r->from, ip),
		    r->why);
}

void
join_faults_report(struct pool *p)
{
	bool	isolated = !p->wan && p->g->agent.server &&
		    serf_count_all(p->serf) == 1;

	report_own_joins(p);
	report_name_holder(p);
	report_rejection(p, isolated ? CONDITION_ISOLATED_SERVER :
	    CONDITION_PEER_UNKNOWN_KEY, &p->unknown_key);
	report_rejection(p, CONDITION_PEER_REJECTED, &p->rejected);
}
