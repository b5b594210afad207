/*
 * Applies what messages say of members to the table: alive, suspect, dead
 * (gossip.md 9.8).  Logs enough to explain a member that flaps.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/join/node_identity.h"
#include "gossipd/swim/swim_int.h"
#include "gossipd/swim/tags.h"

#define ACCUSED_NOTE_NS	(1 * NS_PER_S)	/* between such log lines */
#define CORRECTIONS_PER_S 32
/* The highest incarnation is refused: it could not be refuted. */
#define INC_MAX		(UINT32_MAX - 1)

static void
refute(struct swim *s, struct sview *v, uint32_t accused)
{
	if (s->inc < accused)
		s->inc = accused;
	if (s->inc < INC_MAX)
		s->inc++;
	v->inc = s->inc;
	if (s->health + 1 < s->conf.awareness_max)
		s->health++;
	swim_queue_alive(s, v);
}

/*
 * A name is printed, written to files and handed to other programs, so it has
 * no control characters; one too long for a packet with the rest of its message
 * could never be passed on.
 */
static bool
name_bad(struct span name)
{
	size_t	i;

	for (i = 0; i < name.n && i <= NAME_MAX_LEN; i++)
		if (name.p[i] < ' ' || name.p[i] == 0x7f)
			return true;
	return name.n == 0 || name.n > NAME_MAX_LEN;
}

/* Anybody who can send packets can accuse this node: logged once a second. */
static enum swim_note
accused_level(struct swim *s, uint64_t now, enum swim_note level)
{
	if (now < s->accused_at)
		return SWIM_DEBUG;
	s->accused_at = now + ACCUSED_NOTE_NS;
	return level;
}

static bool
vsn_bad(const uint8_t vsn[VSN_LEN])
{
	return vsn[VSN_PMIN] == 0 || vsn[VSN_PMAX] == 0 ||
	    vsn[VSN_PMIN] > vsn[VSN_PMAX] ||
	    vsn[VSN_DMAX] == 0 || vsn[VSN_DMIN] > vsn[VSN_DMAX];
}

bool
swim_may_take_over(struct swim *s, uint64_t now, const struct sview *v,
    bool moved)
{
	if (v->id == s->self)
		return false;
	return v->state == SWIM_LEFT || (v->state == SWIM_DEAD &&
	    s->conf.reclaim_ns > 0 && (moved || swim_age_ms(v, now) >
	    s->conf.reclaim_ns / NS_PER_MS));
}

/* Has the member of this name only moved, with its disk? */
static bool
has_moved(const struct sview *v, const struct swim_said *a)
{
	return who_is(true, tag_same(ident_meta(v->id), a->meta, "id"),
	    gaddr_same(&v->id->addr, &a->addr)) == WHO_MOVED;
}

/* For the log: who sent the current message. */
static const char *
sender_text(const struct swim *s, char buf[ADDR_TEXT_MAX])
{
	struct sockaddr_storage	ss;

	if (s->from == NULL)
		return "a state exchange";
	if (gaddr_to_sockaddr(s->from, &ss) == -1)
		return "?";
	return addr_text(&ss, buf, ADDR_TEXT_MAX);
}

static void
note_alive(struct swim *s, uint64_t now, const struct sview *v)
{
	enum swim_state	old = (enum swim_state)v->state;
	char		buf[ADDR_TEXT_MAX];

	if (s->ops.note == NULL || old == SWIM_ALIVE)
		return;
	if (old == SWIM_SUSPECT)
		swim_tell(s, now, SWIM_INFO, "member %s: suspect -> alive: "
		    "refuted after %llu ms with incarnation %u, reported by %s",
		    ident_name(v->id), (unsigned long long)swim_age_ms(v, now),
		    v->inc, sender_text(s, buf));
	else
		swim_tell(s, now, SWIM_DEBUG,
		    "member %s: %s -> alive: incarnation %u, reported by %s",
		    ident_name(v->id), swim_state_name(old), v->inc,
		    sender_text(s, buf));
}

/* True: one more correction may be sent this second. */
static bool
take_correction(struct swim *s, uint64_t now)
{
	return s->conf.second_look &&
	    rate_take(&s->corrections, now, CORRECTIONS_PER_S);
}

/*
 * The member at that address has just sent us old news itself: it missed what
 * came after.  True: it may be corrected, else it would believe them until its
 * next push/pull.
 */
static bool
take_correction_for(struct swim *s, uint64_t now, const struct gaddr *at)
{
	return s->from != NULL && gaddr_same(s->from, at) &&
	    take_correction(s, now);
}

/*
 * Sends the refutation directly to the accuser, also when it repeats an
 * accusation that was refuted before.  A hub does so for every member.
 */
static void
correct_accuser(struct swim *s, uint64_t now, const struct sview *accused,
    const struct ml_claim *c)
{
	const struct sview	*v;
	struct wbuf		*w;

	if (accused->id != s->self &&
	    (!hub_is_hub(s) || accused->state != SWIM_ALIVE))
		return;
	if (s->leaving || (v = swim_view(s, c->from)) == NULL || v == accused ||
	    !take_correction_for(s, now, &v->id->addr))
		return;
	w = swim_alive_msg(s, accused);
	swim_send(s, &v->id->addr, w->p, w->len);
}

void
swim_tell_gone(struct swim *s, const struct sview *v, const struct gaddr *at)
{
	struct ml_claim	 c = {
		.from = ident_name_span(s->self), .inc = v->inc,
		.node = ident_name_span(v->id)
	};
	struct wbuf	*w = swim_msg(s, ML_DEAD);

	body_encode(&ml_claim_body, &c, w);
	swim_send(s, at, w->p, w->len);
}

/*
 * A member that we know to be gone says itself that it is alive: tells it so,
 * and it refutes.
 */
static void
correct_gone(struct swim *s, uint64_t now, const struct sview *v)
{
	if ((v->state == SWIM_DEAD || v->state == SWIM_LEFT) &&
	    take_correction_for(s, now, &v->id->addr))
		swim_tell_gone(s, v, &v->id->addr);
}

/*
 * A member that is gone is said to be alive at another address, with no later
 * incarnation.  Either it has begun a new life there, or the sender missed its
 * end, and somebody else may have that address by now.  So the address itself
 * is asked: a new life refutes with a later incarnation.  True: that is
 * awaited.
 */
static bool
doubt_alive(struct swim *s, uint64_t now, const struct sview *v,
    const struct swim_said *a)
{
	if (!s->conf.second_look || a->inc > v->inc)
		return false;
	if (take_correction(s, now))
		swim_tell_gone(s, v, &a->addr);
	return true;
}

/* Applies an alive message that was accepted. */
static void
alive_apply(struct swim *s, uint64_t now, struct sview *v,
    const struct swim_said *a)
{
	enum swim_state	 old = (enum swim_state)v->state;
	struct ident	*id, *before = v->id;

	suspicion_cancel(s, v);
	id = ident_next(s->idents, before, &a->addr, a->meta, a->vsn);
	if (before == s->self)
		s->self = id;
	v->id = id;
	v->inc = a->inc;
	if (!s->quiet)
		swim_queue_alive(s, v);
	note_alive(s, now, v);
	swim_observe(s, METRIC_MSG_ALIVE, 1);
	swim_set_state(s, now, v, SWIM_ALIVE);
	hub_member_changed(s, v);
	if (old == SWIM_DEAD || old == SWIM_LEFT)
		s->ops.changed(s->arg, SWIM_JOIN, id);
	else if (id != before)
		s->ops.changed(s->arg, SWIM_UPDATE, id);
	else if (old == SWIM_SUSPECT && s->ops.suspicion != NULL)
		s->ops.suspicion(s->arg, id);
	ident_unref(s->idents, before);
}

/*
 * Somebody has an alive message of this node.  If it is not our current one it
 * is from an earlier life, and is refuted.
 */
static void
refute_old_self(struct swim *s, uint64_t now, struct sview *v,
    const struct swim_said *a)
{
	if (a->inc < v->inc || (a->inc == v->inc &&
	    span_same(a->meta, ident_meta(v->id)) &&
	    memcmp(a->vsn, v->id->vsn, VSN_LEN) == 0))
		return;
	swim_note(s, accused_level(s, now, SWIM_INFO), "refuting incarnation "
	    "%u, which is from a previous run of this node", a->inc);
	refute(s, v, a->inc);
}

/* True if the member has the address in the message, or may take it over. */
static bool
check_address(struct swim *s, uint64_t now, const struct sview *v,
    const struct swim_said *a, bool *take_over)
{
	bool	moved = has_moved(v, a);

	if (gaddr_same(&v->id->addr, &a->addr))
		return true;
	if (!swim_may_take_over(s, now, v, moved)) {
		/* A host that moved is no conflict, if it is gone here soon. */
		if (!swim_claim_note(s, now, v, &a->addr, moved))
			s->ops.conflict(s->arg, v->id, &a->addr, moved);
		return false;
	}
	if (doubt_alive(s, now, v, a))
		return false;
	*take_over = true;
	return true;
}

static bool
alive_bad(const struct swim_said *a)
{
	return name_bad(a->name) || a->meta.n > META_MAX || a->addr.len == 0 ||
	    vsn_bad(a->vsn) || a->inc > INC_MAX;
}

void
swim_alive(struct swim *s, uint64_t now, const struct swim_said *a,
    bool bootstrap)
{
	struct sview	*v = swim_view(s, a->name);
	bool		 self = swim_is_self(s, a->name), take_over = false;
	const char	*why;

	/* Known already, like most of what a push/pull brings. */
	if (v != NULL && !self && a->inc <= v->inc &&
	    gaddr_same(&v->id->addr, &a->addr)) {
		correct_gone(s, now, v);
		return;
	}
	if ((s->leaving && self) || (!bootstrap && alive_bad(a)))
		return;
	if (!bootstrap && (why = s->ops.admit(s->arg, a, 1, false)) != NULL) {
		swim_note(s, SWIM_DEBUG,
		    "member %.*s: alive message ignored: %s", (int)a->name.n,
		    (const char *)a->name.p, why);
		return;
	}
	if (v == NULL) {
		if (a->inc == 0 || !swim_make_room(s, now))
			return;
		v = swim_view_add(s, now, ident_get(s->idents, a->name,
		    &a->addr, a->meta, a->vsn));
		if (bootstrap)
			s->self = v->id;
	} else if (!check_address(s, now, v, a, &take_over))
		return;
	if (self && !bootstrap)
		refute_old_self(s, now, v, a);
	else if (self || take_over || a->inc > v->inc)
		alive_apply(s, now, v, a);
}

/* The reason for the log, if there is no better one. */
static const char *
claim_text(const struct ml_claim *c, char *buf, size_t len)
{
	(void)snprintf(buf, len, "according to %.*s", (int)c->from.n,
	    (const char *)c->from.p);
	return buf;
}

static void
confirm(struct swim *s, uint64_t now, struct sview *v,
    const struct ml_claim *c)
{
	struct suspicion	*x = suspicion_find(s, v->id->num);

	if (x == NULL || !suspicion_confirm(s, x, c->from))
		return;
	swim_queue_claim(s, ML_SUSPECT, v->id->num, c, false);
	swim_tell(s, now, SWIM_INFO, "member %s: also suspected by %.*s: "
	    "confirmation %u of %u, %llu ms left", ident_name(v->id),
	    (int)c->from.n, (const char *)c->from.p, x->n, x->k,
	    (unsigned long long)(x->fire > now ?
	    (x->fire - now) / NS_PER_MS : 0));
}

/*
 * The accusation names a later incarnation than our suspicion: that one was
 * refuted, and we missed the refutation.  So the suspicion starts anew.
 */
static void
suspect_anew(struct swim *s, uint64_t now, struct sview *v,
    const struct ml_claim *c)
{
	suspicion_cancel(s, v);
	swim_queue_claim(s, ML_SUSPECT, v->id->num, c, false);
	v->inc = c->inc;
	suspicion_start(s, now, v->id->num, c->from);
}

void
swim_suspect(struct swim *s, uint64_t now, const struct ml_claim *c,
    const char *why)
{
	struct sview	*v = swim_view(s, c->node);
	char		 by[320];

	if (v == NULL || c->inc > INC_MAX)
		return;
	if (c->inc < v->inc) {
		correct_accuser(s, now, v, c);
		return;
	}
	if (v->state == SWIM_SUSPECT && c->inc > v->inc && s->conf.second_look)
		suspect_anew(s, now, v, c);
	else if (v->state == SWIM_SUSPECT)
		confirm(s, now, v, c);
	if (v->state != SWIM_ALIVE || (v->id == s->self && s->leaving))
		return;
	if (why == NULL && s->ops.note != NULL)
		why = claim_text(c, by, sizeof(by));
	if (v->id == s->self) {
		refute(s, v, c->inc);
		correct_accuser(s, now, v, c);
		swim_note(s, accused_level(s, now, SWIM_WARN), "this node is "
		    "suspected %s: refuted with incarnation %u; local health "
		    "%u", why, s->inc, s->health);
		return;
	}
	swim_queue_claim(s, ML_SUSPECT, v->id->num, c, false);
	v->inc = c->inc;
	swim_tell(s, now, SWIM_INFO, "member %s: alive -> suspect: %s",
	    ident_name(v->id), why);
	swim_observe(s, METRIC_MSG_SUSPECT, 1);
	swim_set_state(s, now, v, SWIM_SUSPECT);
	suspicion_start(s, now, v->id->num, c->from);
	if (s->ops.suspicion != NULL)
		s->ops.suspicion(s->arg, v->id);
}

static void
refute_own_death(struct swim *s, uint64_t now, struct sview *self,
    const struct ml_claim *c)
{
	refute(s, self, c->inc);
	correct_accuser(s, now, self, c);
	if (span_same(c->node, c->from))
		swim_note(s, accused_level(s, now, SWIM_INFO), "a previous run "
		    "of this node left the pool: refuted with incarnation %u",
		    s->inc);
	else
		swim_note(s, accused_level(s, now, SWIM_WARN),
		    "%.*s reported this node as failed: refuted with "
		    "incarnation %u", (int)c->from.n, (const char *)c->from.p,
		    s->inc);
}

void
swim_dead(struct swim *s, uint64_t now, const struct ml_claim *c,
    const char *why)
{
	struct sview	*v = swim_view(s, c->node);
	bool		 self, left = span_same(c->node, c->from);
	char		 by[320];

	if (v == NULL || c->inc > INC_MAX)
		return;
	self = v->id == s->self;
	if (c->inc < v->inc) {
		correct_accuser(s, now, v, c);
		return;
	}
	if (self && !s->leaving) {
		refute_own_death(s, now, v, c);
		return;
	}
	if (v->state == SWIM_DEAD || v->state == SWIM_LEFT)
		return;
	/* Logged first: the reason may point into the suspicion. */
	if (s->ops.note != NULL)
		swim_tell(s, now, left ? SWIM_DEBUG : SWIM_WARN,
		    "member %s: %s -> %s: %s", ident_name(v->id),
		    swim_state_name((enum swim_state)v->state),
		    swim_state_name(left ? SWIM_LEFT : SWIM_DEAD),
		    left ? "it announced its leave" :
		    why != NULL ? why : claim_text(c, by, sizeof(by)));
	suspicion_cancel(s, v);
	swim_queue_claim(s, ML_DEAD, v->id->num, c, self);
	v->inc = c->inc;
	swim_observe(s, METRIC_MSG_DEAD, 1);
	swim_set_state(s, now, v, left ? SWIM_LEFT : SWIM_DEAD);
	hub_member_changed(s, v);
	s->ops.changed(s->arg, SWIM_LEAVE, v->id);
}

/* ---- messages ---- */

void
swim_on_alive(struct swim *s, uint64_t now, struct rbuf *r)
{
	struct ml_alive		a;
	struct swim_said	said = { .state = SWIM_ALIVE };

	body_decode(&ml_alive_body, r, &a);
	if (!rb_ok(r) || a.vsn.n != VSN_LEN)
		return;
	said.name = a.node;
	said.meta = a.meta;
	said.inc = a.inc;
	said.addr = gaddr_of(a.addr, a.port != 0 ? a.port :
	    s->self->addr.port);
	memcpy(said.vsn, a.vsn.p, VSN_LEN);
	swim_alive(s, now, &said, false);
}

void
swim_on_claim(struct swim *s, uint64_t now, enum ml_type type, struct rbuf *r)
{
	struct ml_claim	c;

	body_decode(&ml_claim_body, r, &c);
	if (rb_ok(r) && (name_bad(c.node) ||
	    (c.from.n > 0 && name_bad(c.from))))
		rb_fail(r, "bad name");
	if (!rb_ok(r))
		return;
	if (type == ML_SUSPECT || hub_doubts_death(s, now, &c))
		swim_suspect(s, now, &c, NULL);
	else
		swim_dead(s, now, &c, NULL);
}
