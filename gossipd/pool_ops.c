/*
 * The callbacks of a pool's Serf core: what it wants done, and who is let in.
 */
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/join/node_identity.h"
#include "gossipd/gossipd.h"
#include "gossipd/home_keeper.h"
#include "gossipd/reunion.h"
#include "gossipd/swim/path.h"
#include "gossipd/swim/tags.h"

#define SPELLINGS_MAX	8	/* known names that differ only in case */

/*
 * Takes this minute's log line about a member.  False: it was taken already, or
 * those about too many others.
 */
static bool
take_line_of(struct pool *p, struct span name)
{
	uint64_t	hash = hash_bytes(name.p, name.n, 0);
	uint64_t	now = gossipd_now();
	struct said_of	*free_slot = NULL;
	size_t		i;

	for (i = 0; i < NELEM(p->said_of); i++) {
		if (now >= p->said_of[i].until)
			free_slot = &p->said_of[i];
		else if (p->said_of[i].hash == hash)
			return false;
	}
	if (free_slot == NULL)
		return false;
	*free_slot = (struct said_of){ hash, now + SAY_NS };
	return true;
}

/* ---- who is let in ---- */

bool
pool_allowed(const struct pool *p, const struct gaddr *a)
{
	return p->allowed.n == 0 || nets_have(&p->allowed, a->ip, a->len);
}

/*
 * The member that is the reason; the first, if the reason lies in all together.
 */
static const struct swim_said *
refused_one(struct pool *p, const struct swim_said *a, size_t n,
    const char *why)
{
	const char	*one;
	size_t		 i;

	for (i = 0; i < n; i++) {
		one = consul_admit(&p->rules, &a[i], 1);
		if (one != NULL && strcmp(one, why) == 0)
			return &a[i];
	}
	return a;
}

static void
say_refused(struct pool *p, const struct swim_said *a, size_t n,
    const char *why)
{
	char	addr[ADDR_TEXT_MAX];

	p->refused++;
	if (n == 0)
		return;
	a = refused_one(p, a, n, why);
	/* What one member reports about another may be outdated. */
	if (n > 1 || gaddr_same_ip(&a->addr, &p->from))
		rejection_note(&p->rejected, &p->from, why);
	if (!take_line_of(p, a->name))
		return;
	log_warnx("%smember %.*s (%s): rejected: %s", p->prefix, (int)a->name.n,
	    (const char *)a->name.p, gaddr_text(&a->addr, addr), why);
}

/*
 * Has a living member of another name this node id?  Then this is its clone,
 * and would take its place in the catalog.
 */
static bool
is_twin(const struct pool *p, const struct swim_said *a)
{
	const struct serf_member	*m = serf_member_find(p->serf, a->name);
	struct span			 id;
	uint32_t			 i = IDENT_NONE;

	if (p->wan || !tag_get(a->meta, "id", &id) ||
	    (m != NULL && tag_same(ident_meta(m->id), a->meta, "id")))
		return false;
	while ((m = serf_member_with(p->serf, id, &i)) != NULL)
		if (m->status == MEMBER_ALIVE && who_is(span_same(a->name,
		    ident_name_span(m->id)), true, false) == WHO_TWIN)
			return true;
	return false;
}

/*
 * Returns true if a live member has the name of this newcomer in another case.
 * The catalog would take them for one node.
 */
static bool
is_namesake(const struct pool *p, const struct swim_said *a)
{
	const struct serf_member	*m = serf_member_find(p->serf, a->name);
	const struct ident		*id = NULL;
	struct span			 name;

	if (p->wan || (m != NULL && m->status == MEMBER_ALIVE))
		return false;
	while ((id = idents_next_alike(p->idents, a->name, id)) != NULL) {
		name = ident_name_span(id);
		m = serf_member_find(p->serf, name);
		if (m != NULL && m->status == MEMBER_ALIVE &&
		    name.n == a->name.n &&
		    strncasecmp((const char *)name.p, (const char *)a->name.p,
		    name.n) == 0)
			return true;
	}
	return false;
}

/*
 * Returns true if this name is new, and the pool knows it in too many other
 * cases.  Such names share a hash, so every lookup of one compares them all.
 * Failed members count, because a peer can report each newcomer as failed.
 */
static bool
has_many_spellings(const struct pool *p, struct span name)
{
	const struct ident	*id = NULL;
	unsigned		 n = 0;

	while ((id = idents_next_alike(p->idents, name, id)) != NULL) {
		if (span_same(ident_name_span(id), name))
			return false;
		n++;
	}
	return n >= SPELLINGS_MAX;
}

static const char *
on_admit(void *arg, const struct swim_said *a, size_t n, bool join)
{
	struct pool		*p = arg;
	const struct swim_said	*clash;
	const char		*why;

	if ((clash = consul_find_clash(&p->rules, a, n)) != NULL)
		clash_heard(p, clash);
	if (!join && (!p->source_allowed || !pool_allowed(p, &a->addr)))
		why = "its network is not allowed";
	else
		why = consul_admit(&p->rules, a, n);
	if (why == NULL && n == 1 && is_twin(p, a))
		why = "another live member has its node ID: " WHO_COPY;
	if (why == NULL && n == 1 && is_namesake(p, a))
		why = "a live member has its name, which is not "
		    "case-sensitive; rename one of them";
	if (why == NULL && n == 1 && has_many_spellings(p, a->name))
		why = "too many members have had its name in another case; "
		    "rename it";
	if (why != NULL && (clash == NULL || p->rules.newcomer))
		say_refused(p, a, n, why);
	return why;
}

/* ---- what the core wants ---- */

static void
on_send(void *arg, const struct gaddr *to, bool crc, const uint8_t *m,
    size_t n)
{
	udp_send(arg, to, crc, m, n);
}

static void
on_tcp_ping(void *arg, const struct ident *id, uint32_t seq, uint64_t until)
{
	net_tcp_ping(arg, id, seq, until);
}

static void
on_met(void *arg, const struct gaddr *at)
{
	retry_met(arg, at);
}

static void
on_pushpull_done(void *arg, const char *why)
{
	struct pool	*p = arg;

	if (why != NULL)
		log_debug("%sstate exchange: %s", p->prefix, why);
}

static void
on_pushpull(void *arg, const struct ident *id, bool join)
{
	struct pool		*p = arg;
	struct sockaddr_storage	 ss;

	if (gaddr_to_sockaddr(&id->addr, &ss) == 0)
		net_exchange(p, &ss, join ? NET_RECONNECT : NET_SYNC,
		    on_pushpull_done, p);
}

static void
remember(struct pool *p, enum serf_event ev, const struct serf_member *m)
{
	struct sockaddr_storage	ss;
	char			addr[ADDR_TEXT_MAX];
	size_t			known = snapshot_count(p->snapshot);

	if (ev == SERF_JOINED || ev == SERF_UPDATED) {
		if (m->status == MEMBER_ALIVE &&
		    gaddr_to_sockaddr(&m->id->addr, &ss) == 0)
			snapshot_alive(p->snapshot, ident_name(m->id),
			    addr_text(&ss, addr, sizeof(addr)));
	} else if (ev != SERF_LEAVES)
		snapshot_gone(p->snapshot, ident_name(m->id));
	/*
	 * The first other member is written at once.  Without it, a restarted
	 * gossipd reports an empty pool, and that member loses its sessions.
	 */
	if (known == 1 && snapshot_count(p->snapshot) > 1)
		ev_timer_set(p->snapshot_timer, 0);
}

static void
count_member(const struct pool *p, enum serf_event ev)
{
	if (ev == SERF_JOINED)
		pool_observe(p, METRIC_MEMBER_JOIN, 1);
	else if (ev == SERF_UPDATED)
		pool_observe(p, METRIC_MEMBER_UPDATE, 1);
	else if (ev == SERF_LEFT)
		pool_observe(p, METRIC_MEMBER_LEFT, 1);
	else if (ev == SERF_FAILED)
		pool_observe(p, METRIC_MEMBER_FAILED, 1);
}

static void
on_member(void *arg, enum serf_event ev, const struct serf_member *m)
{
	static const char *const what[] = {
		[SERF_JOINED] = "joined", [SERF_UPDATED] = "changed its tags",
		[SERF_LEAVES] = "is leaving", [SERF_LEFT] = "left",
		[SERF_FAILED] = "failed", [SERF_REAPED] = "forgotten"
	};
	struct pool		*p = arg;
	struct sockaddr_storage	 ss;
	char			 addr[ADDR_TEXT_MAX] = "?";

	if (gaddr_to_sockaddr(&m->id->addr, &ss) == 0)
		(void)addr_text(&ss, addr, sizeof(addr));
	if (pool_take_news(p))
		log_info("%smember %s: %s (%s)", p->prefix, ident_name(m->id),
		    what[ev], addr);
	p->census.current = false;
	count_member(p, ev);
	if (ev == SERF_JOINED)
		rejections_forget(p, &m->id->addr);
	pool_note_features(p, ident_meta(m->id));
	remember(p, ev, m);
	home_keeper_member(p->g->home, ev, m);
	imsg_member(p, m);
	if (!p->wan && (ev == SERF_JOINED || ev == SERF_UPDATED))
		retry_flood(p->g, m);
	if (!consul_valid_server(ident_meta(m->id)))
		return;
	if (ev == SERF_FAILED || ev == SERF_LEFT)
		retry_server_gone(p);
	reunion_note_server(p, ev, m);
	p->g->dev.due = true;
}

static void
on_unknown_left(void *arg, struct span name)
{
	struct pool	*p = arg;

	home_keeper_forget(p->g->home, name);
}

static void
on_suspicion(void *arg, const struct serf_member *m)
{
	if (consul_valid_server(ident_meta(m->id)))
		imsg_suspicion(arg, m);
}

static void
on_conflict(void *arg, const struct ident *have, const struct gaddr *claimed,
    bool moved, bool joining)
{
	struct pool	*p = arg;
	struct swim	*swim = serf_swim(p->serf);

	if (joining && have->num == swim_self(swim)->num)
		p->name_holder = (struct name_holder){
			.since_ns = p->name_holder.at.len > 0 ?
			    p->name_holder.since_ns : gossipd_now(),
			.pings = swim_pings(swim), .at = *claimed,
			.same_id = moved
		};
	else if (gaddr_same_ip(claimed, &p->from))
		rejection_note(&p->rejected, &p->from, moved ?
		    "a member at another address has its name and node ID" :
		    "a member at another address has its name");
}

/* User events concern one datacenter, so those of the WAN pool are dropped. */
static void
on_event(void *arg, const struct sf_event *e)
{
	struct pool	*p = arg;

	log_debug("%sevent %.*s: %zu bytes", p->prefix, (int)e->name.n,
	    (const char *)e->name.p, e->payload.n);
	pool_observe(p, METRIC_SERF_EVENTS, 1);
	if (!p->wan)
		imsg_event(p->g, e);
}

static void
on_notes(void *arg, struct span author)
{
	struct pool	*p = arg;

	imsg_notes(p->g, author);
}

static void
on_hints(void *arg)
{
	struct pool	*p = arg;

	imsg_hints(p->g);
}

static void
on_keys_saved(void *arg, const char *why)
{
	struct pool	*p = arg;

	serf_keys_saved(p->serf, why);
}

static void
on_save_keys(void *arg, const struct keyring *ring)
{
	files_save_keys(arg, ring, on_keys_saved);
}

static bool
on_sealed(void *arg)
{
	return ((struct pool *)arg)->layers.sealed;
}

static void
on_left(void *arg)
{
	struct pool	*p = arg;

	files_snapshot_flush(p);
	log_info("left the %s pool", p->what);
	gossipd_left(p);
}

static void
on_note(void *arg, enum swim_note level, const char *text)
{
	struct pool	*p = arg;

	if (level != SWIM_DEBUG && !pool_take_news(p))
		level = SWIM_DEBUG;
	switch (level) {
	case SWIM_DEBUG:
		log_debug("%s%s", p->prefix, text);
		break;
	case SWIM_INFO:
		log_info("%s%s", p->prefix, text);
		break;
	case SWIM_WARN:
		log_warnx("%s%s", p->prefix, text);
		break;
	}
}

const struct serf_ops pool_serf_ops = {
	.send = on_send, .tcp_ping = on_tcp_ping, .met = on_met,
	.pushpull = on_pushpull,
	.admit = on_admit, .member = on_member, .event = on_event,
	.suspicion = on_suspicion, .conflict = on_conflict, .notes = on_notes,
	.save_keys = on_save_keys, .sealed = on_sealed, .left = on_left,
	.hints = on_hints, .note = on_note, .unknown_left = on_unknown_left,
};
