/*
 * The SWIM core: the table of members, and the clock.  The other parts are named
 * in swim_int.h.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/rng.h"
#include "gossipd/swim/swim_int.h"

#define TELL_PER_S	40	/* log lines about members */
#define LEFT_MAX	8192	/* members that left, remembered for long */
#define EVICT_NS	NS_PER_S	/* between scans of a full table */
#define FULL_NOTE_NS	(60 * NS_PER_S)	/* between warnings about it */

const struct swim_conf swim_conf_lan = {
	.probe_interval_ns = 1000 * NS_PER_MS,
	.probe_timeout_ns = 500 * NS_PER_MS,
	.gossip_interval_ns = 200 * NS_PER_MS,
	.pushpull_interval_ns = 30 * NS_PER_S,
	.gossip_dead_ns = 30 * NS_PER_S,
	/* As in Serf. */
	.left_ns = 24 * 3600 * NS_PER_S,
	.reclaim_ns = 30 * NS_PER_S,
	.indirect = 3,
	.gossip_nodes = 3,
	.retransmit_mult = 4,
	.suspicion_mult = 4,
	.suspicion_max_mult = 6,
	.awareness_max = 8,
	.buddy = true,
	.second_look = true,
	/*
	 * If a timer is later than this, the process was stopped or starved,
	 * and its timers say nothing about others.
	 */
	.stall_ns = 1000 * NS_PER_MS,
	.packet_max = 1400,
};

const char *
swim_state_name(enum swim_state st)
{
	switch (st) {
	case SWIM_ALIVE:
		return "alive";
	case SWIM_SUSPECT:
		return "suspect";
	case SWIM_DEAD:
		return "failed";
	case SWIM_LEFT:
		return "left";
	}
	return "?";
}

bool
rate_take(struct rate *r, uint64_t now, unsigned per_s)
{
	if (now / NS_PER_S != r->second) {
		r->second = now / NS_PER_S;
		r->n = 0;
	}
	if (r->n >= per_s)
		return false;
	r->n++;
	return true;
}

void
swim_note(struct swim *s, enum swim_note level, const char *fmt, ...)
{
	char	text[512];
	va_list	ap;

	if (s->ops.note == NULL)
		return;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	s->ops.note(s->arg, level, text);
}

void
swim_tell(struct swim *s, uint64_t now, enum swim_note level, const char *fmt,
    ...)
{
	char	text[768];
	va_list	ap;

	if (s->ops.note == NULL)
		return;
	if (now / NS_PER_S != s->told_at) {
		s->told_at = now / NS_PER_S;
		s->told = 0;
		if (s->untold > 0)
			swim_note(s, SWIM_WARN,
			    "%u more member changes were not logged",
			    s->untold);
		s->untold = 0;
	}
	if (level != SWIM_DEBUG && ++s->told > TELL_PER_S) {
		s->untold++;
		return;
	}
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	s->ops.note(s->arg, level, text);
}

/* ---- the table ---- */

struct swim *
swim_new(const struct swim_conf *conf, struct idents *idents,
    const struct swim_ops *ops, void *arg, uint64_t seed)
{
	struct swim	*s = xcalloc(1, sizeof(*s));

	s->conf = *conf;
	if (s->conf.members_max == 0)
		s->conf.members_max = SWIM_MEMBERS_DEFAULT;
	s->ops = *ops;
	s->arg = arg;
	s->idents = idents;
	rng_seed(&s->rng, seed);
	s->bcast = bcast_new();
	s->hubs = hubs_new();
	s->reach = reach_new();
	if (conf->wall_ms != NULL)
		s->paths = xcalloc(PATHS_MAX, sizeof(*s->paths));
	RB_INIT(&s->suspects);
	RB_INIT(&s->dues);
	TAILQ_INIT(&s->relays);
	wb_init(&s->msg, 0);
	wb_init(&s->packet, 0);
	wb_init(&s->payload, 0);
	compound_init(&s->parts);
	s->probe_at = s->gossip_at = s->pushpull_at = s->due = SWIM_NEVER;
	return s;
}

void
swim_free(struct swim *s)
{
	uint32_t	i;

	if (s == NULL)
		return;
	suspicion_clear(s);
	swim_probe_clear(s);
	swim_path_clear(s);
	for (i = 0; i < s->n; i++)
		ident_unref(s->idents, s->view[s->list[i]].id);
	free(s->view);
	free(s->list);
	free(s->claim);
	free(s->hubs);
	reach_free(s->reach);
	bcast_free(s->bcast);
	wb_free(&s->msg);
	wb_free(&s->packet);
	wb_free(&s->payload);
	compound_clear(&s->parts);
	free(s);
}

struct sview *
swim_view_at(const struct swim *s, uint32_t num)
{
	return num < s->nview && s->view[num].id != NULL ? &s->view[num] : NULL;
}

struct sview *
swim_view(const struct swim *s, struct span name)
{
	return swim_view_at(s, idents_find(s->idents, name));
}

bool
swim_is_self(const struct swim *s, struct span name)
{
	return s->self != NULL && span_same(name, ident_name_span(s->self));
}

static void
list_swap(struct swim *s, uint32_t a, uint32_t b)
{
	uint32_t	num = s->list[a];

	s->list[a] = s->list[b];
	s->list[b] = num;
}

static uint32_t
tick_of(uint64_t now)
{
	return (uint32_t)(now / TICK_NS) & 0x3fffffff;
}

uint64_t
swim_age_ms(const struct sview *v, uint64_t now)
{
	return ((tick_of(now) - v->since) & 0x3fffffff) *
	    (TICK_NS / NS_PER_MS);
}

bool
swim_long_gone(const struct swim *s, const struct sview *v, uint64_t now)
{
	return swim_age_ms(v, now) > s->conf.gossip_dead_ns / NS_PER_MS;
}

/*
 * A member that left is remembered for longer than a dead one.  Others may have
 * missed its departure, cut off or unlucky, and still believe that it is alive:
 * the word of one of them would bring it back everywhere, only to fail then.
 */
static bool
may_forget(const struct swim *s, const struct sview *v, uint64_t now)
{
	if (v->id == s->self || !swim_long_gone(s, v, now) || hub_keeps(s, v))
		return false;
	return v->state == SWIM_DEAD || (v->state == SWIM_LEFT &&
	    (s->nleft > LEFT_MAX ||
	    swim_age_ms(v, now) > s->conf.left_ns / NS_PER_MS));
}

size_t
swim_size(const struct swim *s)
{
	return s->n - s->nleft;
}

/*
 * Takes the reference.  A new member is dead until its alive message is
 * applied.
 */
struct sview *
swim_view_add(struct swim *s, uint64_t now, struct ident *id)
{
	struct sview	*v;
	uint32_t	 nview;

	if (id->num >= s->nview) {
		nview = idents_bound(s->idents) + 8;
		nview = s->nview * 2 > nview ? s->nview * 2 : nview;
		s->view = xreallocarray(s->view, nview, sizeof(*s->view));
		memset(s->view + s->nview, 0,
		    (nview - s->nview) * sizeof(*s->view));
		s->nview = nview;
	}
	if (s->n == s->cap) {
		s->cap = s->cap == 0 ? 16 : s->cap * 2;
		s->list = xreallocarray(s->list, s->cap, sizeof(*s->list));
	}
	v = &s->view[id->num];
	v->id = id;
	v->state = SWIM_DEAD;
	v->since = tick_of(now);
	v->inc = 0;
	s->list[s->n++] = id->num;
	if (s->n > 1)
		list_swap(s, s->n - 1, rng_below(&s->rng, s->n));
	return v;
}

static void
view_remove(struct swim *s, uint32_t at)
{
	struct sview	*v = &s->view[s->list[at]];

	bcast_forget(s->bcast, v->id->num);
	hub_member_removed(s, v->id->num);
	s->nleft -= v->state == SWIM_LEFT;
	s->list[at] = s->list[--s->n];
	ident_unref(s->idents, v->id);
	memset(v, 0, sizeof(*v));
}

void
swim_reap(struct swim *s, uint64_t now)
{
	uint32_t	i;

	for (i = s->n; i-- > 0;)
		if (may_forget(s, &s->view[s->list[i]], now))
			view_remove(s, i);
	for (i = s->n; i > 1; i--)
		list_swap(s, i - 1, rng_below(&s->rng, i));
}

/*
 * swim_reap() runs once per round of probes, which takes a day in a pool of
 * 100,000, so a full table cannot wait for it.
 */
static void
evict_gone(struct swim *s, uint64_t now)
{
	const struct sview	*v;
	uint32_t		 i;

	for (i = s->n; i-- > 0;) {
		v = &s->view[s->list[i]];
		if ((v->state == SWIM_DEAD || v->state == SWIM_LEFT) &&
		    v->id != s->self && swim_long_gone(s, v, now))
			view_remove(s, i);
	}
}

bool
swim_make_room(struct swim *s, uint64_t now)
{
	if (s->n >= s->conf.members_max && now >= s->evict_at) {
		s->evict_at = now + EVICT_NS;
		evict_gone(s, now);
	}
	if (s->n < s->conf.members_max)
		return true;
	s->overflows++;
	if (now >= s->full_note_at) {
		s->full_note_at = now + FULL_NOTE_NS;
		swim_note(s, SWIM_WARN, "ignoring new members because the pool "
		    "has %u; raise limits.gossip_max_members on every agent",
		    s->n);
	}
	return false;
}

void
swim_set_state(struct swim *s, uint64_t now, struct sview *v,
    enum swim_state st)
{
	if (v->state == st)
		return;
	if (v->id != s->self) {
		s->nalive += st == SWIM_ALIVE;
		s->nalive -= v->state == SWIM_ALIVE;
		s->nsuspect += st == SWIM_SUSPECT;
		s->nsuspect -= v->state == SWIM_SUSPECT;
		s->nleft += st == SWIM_LEFT;
		s->nleft -= v->state == SWIM_LEFT;
	}
	if (st == SWIM_SUSPECT || st == SWIM_DEAD)
		reach_accused(s, v->id->num, st);
	v->state = st & 3;
	v->since = tick_of(now);
}

/* ---- messages ---- */

void
swim_input(struct swim *s, uint64_t now, const struct gaddr *from,
    const uint8_t *msg, size_t n)
{
	struct rbuf	r;

	if (n == 0 || s->self == NULL)
		return;
	s->from = from;
	swim_path_heard(s, from);
	rb_init(&r, msg + 1, n - 1);
	switch (msg[0]) {
	case ML_PING:
		swim_on_ping(s, now, from, &r);
		break;
	case ML_INDIRECT:
		swim_on_indirect(s, now, from, &r);
		break;
	case ML_ACK:
		swim_on_ack(s, now, &r);
		break;
	case ML_NACK:
		swim_on_nack(s, &r);
		break;
	case ML_ALIVE:
		swim_on_alive(s, now, &r);
		break;
	case ML_SUSPECT:
	case ML_DEAD:
		swim_on_claim(s, now, (enum ml_type)msg[0], &r);
		break;
	case ML_USER:
		s->ops.user(s->arg, r.p, r.n);
		break;
	default:
		rb_fail(&r, "unknown type");
	}
	if (!rb_ok(&r))
		swim_note(s, SWIM_DEBUG, "message of type %u dropped: %s",
		    msg[0], r.err);
	s->from = NULL;
}

/* ---- this node ---- */

static void
say_alive(struct swim *s, uint64_t now, struct span name,
    const struct gaddr *addr, struct span meta, const uint8_t vsn[VSN_LEN])
{
	struct swim_said	a = {
		.name = name, .meta = meta, .addr = *addr, .inc = ++s->inc
	};

	memcpy(a.vsn, vsn, VSN_LEN);
	swim_alive(s, now, &a, true);
}

void
swim_start(struct swim *s, uint64_t now, struct span name,
    const struct gaddr *addr, struct span meta, const uint8_t vsn[VSN_LEN])
{
	say_alive(s, now, name, addr, meta, vsn);
	s->probe_at = now + (uint64_t)(rng_double(&s->rng) *
	    (double)s->conf.probe_interval_ns);
	s->gossip_at = now + (uint64_t)(rng_double(&s->rng) *
	    (double)s->conf.gossip_interval_ns);
	s->pushpull_at = now + (uint64_t)(rng_double(&s->rng) *
	    (double)s->conf.pushpull_interval_ns);
}

void
swim_set_meta(struct swim *s, uint64_t now, struct span meta)
{
	struct ident	*id = ident_ref(s->self);

	say_alive(s, now, ident_name_span(id), &id->addr, meta, id->vsn);
	ident_unref(s->idents, id);
}

void
swim_leave(struct swim *s, uint64_t now)
{
	struct ml_claim	c = { .from = ident_name_span(s->self) };

	if (s->leaving)
		return;
	s->leaving = true;
	c.node = c.from;
	c.inc = s->inc;
	swim_dead(s, now, &c, "leaving");
}

/* ---- the clock ---- */

static void
shift(uint64_t *at, uint64_t by)
{
	if (*at != SWIM_NEVER)
		*at += by;
}

/*
 * This process stood still, so what it waited for had no chance to arrive: puts
 * its timers off by as much.
 */
static void
forgive_stall(struct swim *s, uint64_t now)
{
	uint64_t	by = now - s->due;

	swim_note(s, SWIM_WARN,
	    "this process was stalled for %llu ms; postponing its timers",
	    (unsigned long long)(by / NS_PER_MS));
	suspicion_shift(s, by);
	shift(&s->probe_at, by);
	swim_probe_shift(s, by);
}

void
swim_set_meter(struct swim *s, const struct swim_meter *meter)
{
	s->meter = meter;
}

void
swim_observe(const struct swim *s, enum metric id, double value)
{
	if (s->meter != NULL)
		s->meter->observe(id, value);
}

static void
gossip_timed(struct swim *s, uint64_t now)
{
	uint64_t	start = s->meter != NULL ? s->meter->clock_ns() : 0;

	swim_gossip(s, now);
	if (s->meter != NULL)
		swim_observe(s, METRIC_GOSSIP,
		    (double)(s->meter->clock_ns() - start) / NS_PER_MS);
}

static void
start_pushpull(struct swim *s)
{
	struct ident	*id;

	if ((hub_is_spoke(s) && hub_pick(s, IDENT_NONE, 1, &id) == 1) ||
	    swim_random_alive(s, 1, &id) == 1)
		s->ops.pushpull(s->arg, id);
}

/* A round of nothing but hints does not delay the news of a failure. */
static uint64_t
next_round(const struct swim *s)
{
	if (!bcast_idle(s->bcast))
		return s->gossip_at;
	return bcast_empty(s->bcast) ? SWIM_NEVER : s->hints_at;
}

void
swim_tick(struct swim *s, uint64_t now)
{
	if (s->self == NULL)
		return;
	if (s->conf.stall_ns > 0 && s->due != SWIM_NEVER && now > s->due &&
	    now - s->due > s->conf.stall_ns)
		forgive_stall(s, now);
	s->due = SWIM_NEVER;
	suspicion_tick(s, now);
	swim_claim_tick(s, now);
	swim_probe_tick(s, now);
	if (now >= next_round(s)) {
		s->hints_at = now + s->conf.gossip_interval_ns;
		if (!bcast_idle(s->bcast))
			s->gossip_at = s->hints_at;
		gossip_timed(s, now);
	}
	if (now >= s->pushpull_at) {
		s->pushpull_at = now + swim_pushpull_scale(
		    s->conf.pushpull_interval_ns, swim_size(s));
		start_pushpull(s);
	}
}

static void
earlier(uint64_t *at, uint64_t other)
{
	if (other < *at)
		*at = other;
}

uint64_t
swim_next(struct swim *s, uint64_t now)
{
	uint64_t	at = SWIM_NEVER;

	/*
	 * When this node is alone there is nobody to probe and nobody to tell.
	 */
	if (swim_size(s) > 1) {
		earlier(&at, swim_probe_next(s));
		earlier(&at, s->pushpull_at);
		earlier(&at, next_round(s));
	}
	earlier(&at, suspicion_next(s));
	earlier(&at, swim_claim_next(s));
	/* What became due while this node was alone counts from now. */
	s->due = at < now ? now : at;
	return s->due;
}

/* ---- questions ---- */

size_t
swim_random_alive(struct swim *s, size_t n, struct ident **out)
{
	struct sview	*v[16];
	size_t		 i;

	n = swim_random(s, n < NELEM(v) ? n : NELEM(v), v, swim_want_alive, 0);
	for (i = 0; i < n; i++)
		out[i] = v[i]->id;
	return n;
}

unsigned
swim_watched(const struct swim *s)
{
	return bcast_watched(s->bcast);
}

struct bcast *
swim_bcast(struct swim *s)
{
	return s->bcast;
}

struct ident *
swim_self(const struct swim *s)
{
	return s->self;
}

uint32_t
swim_incarnation(const struct swim *s)
{
	return s->inc;
}

size_t
swim_count(const struct swim *s)
{
	return s->n;
}

size_t
swim_count_alive(const struct swim *s)
{
	return s->nalive;
}

size_t
swim_count_up(const struct swim *s)
{
	return s->nalive + s->nsuspect + 1;
}

size_t
swim_members_max(const struct swim *s)
{
	return s->conf.members_max;
}

uint64_t
swim_overflows(const struct swim *s)
{
	return s->overflows;
}

unsigned
swim_health(const struct swim *s)
{
	return s->health;
}

int
swim_lookup(const struct swim *s, struct span name, uint32_t *inc)
{
	struct sview	*v = swim_view(s, name);

	if (v == NULL)
		return -1;
	if (inc != NULL)
		*inc = v->inc;
	return (int)v->state;
}
