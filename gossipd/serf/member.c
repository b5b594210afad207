/*
 * Serf's table of members and what changes it: SWIM's news, intents to join and
 * to leave, and time (gossip.md 10.5 and 10.6).
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/rng.h"
#include "gossipd/serf/serf_int.h"
#include "gossipd/swim/reach.h"

#define LEAVING_MS 60000	/* leaving takes no longer */
#define RETRY_S 30	/* between two tries of a failed member */
#define HEALING_NS	(15 * NS_PER_S)	/* after a cut, failed members are */
#define HEALING_PER_S	3		/* tried so often by all together */
#define FLAP_MS		60000	/* a failure that ends this soon is a flap */

/* ---- members ---- */

static struct serf_member *
find(const struct serf *s, struct span name)
{
	uint32_t	num = idents_find(s->idents, name);

	return num < s->nmember && s->member[num].id != NULL ?
	    &s->member[num] : NULL;
}

static bool
is_self(const struct serf *s, const struct serf_member *m)
{
	return m->id->num == swim_self(s->swim)->num;
}

static struct serf_member *
member_at(struct serf *s, const struct ident *id)
{
	uint32_t	n;

	if (id->num >= s->nmember) {
		n = idents_bound(s->idents) + 8;
		n = s->nmember * 2 > n ? s->nmember * 2 : n;
		s->member = xreallocarray(s->member, n, sizeof(*s->member));
		memset(s->member + s->nmember, 0,
		    (n - s->nmember) * sizeof(*s->member));
		s->nmember = n;
	}
	return &s->member[id->num];
}

static void
set_identity(struct serf *s, struct serf_member *m, struct ident *id)
{
	struct ident	*before = m->id;
	struct span	 node_id;

	m->id = ident_ref(id);
	ident_unref(s->idents, before);
	(void)tag_get(ident_meta(id), "id", &node_id);
	node_ids_set(&s->node_ids, id->num, node_id);
	if (serf_notes_unsupported(m))
		serf_notes_forget(s, m);
}

static void
set_status(struct serf *s, struct serf_member *m, enum member_status status)
{
	s->count[m->status]--;
	s->count[status]++;
	m->status = status;
	if (status != MEMBER_ALIVE)
		serf_hints_forget(s, m);
	m->prune = m->prune && status != MEMBER_ALIVE;
	m->guessed = m->guessed && status != MEMBER_ALIVE;
}

static void
set_gone(struct serf *s, struct serf_member *m, enum member_status status)
{
	set_status(s, m, status);
	if (!m->prune)
		m->at_ms = s->now / NS_PER_MS;
	s->ops.member(s->arg, status == MEMBER_LEFT ? SERF_LEFT : SERF_FAILED,
	    m);
}

static void
member_erase(struct serf *s, struct serf_member *m)
{
	set_status(s, m, MEMBER_NONE);
	s->ops.member(s->arg, SERF_REAPED, m);
	serf_coord_forget(s, m->id->num);
	reach_forget(s->swim, m->id->num);
	serf_notes_forget(s, m);
	node_ids_set(&s->node_ids, m->id->num, span_of(NULL, 0));
	ident_unref(s->idents, m->id);
	memset(m, 0, sizeof(*m));
}

void
serf_members_clear(struct serf *s)
{
	uint32_t	i;

	for (i = 0; i < s->nmember; i++)
		ident_unref(s->idents, s->member[i].id);
	free(s->member);
	node_ids_clear(&s->node_ids);
	serf_intents_clear(s);
}

/* ---- intents ---- */

int
serf_span_cmp(struct span a, struct span b)
{
	size_t	n = a.n < b.n ? a.n : b.n;
	int	c = n > 0 ? memcmp(a.p, b.p, n) : 0;

	return c != 0 ? c : (a.n > b.n) - (a.n < b.n);
}

/*
 * Intents are also sorted by name, for a push/pull may bring thousands, for
 * members long forgotten.
 */
static int
intent_cmp(const struct intent *a, const struct intent *b)
{
	return serf_span_cmp(span_of(a->name, a->len),
	    span_of(b->name, b->len));
}
RB_GENERATE_INTERNAL(intent_tree, intent, by_name, intent_cmp,
    static __attribute__((unused)))

static struct intent *
intent_find(struct serf *s, struct span name)
{
	struct intent	*x = RB_ROOT(&s->intent_names);
	int		 c;

	while (x != NULL && (c = serf_span_cmp(name, span_of(x->name,
	    x->len))) != 0)
		x = c < 0 ? RB_LEFT(x, by_name) : RB_RIGHT(x, by_name);
	return x;
}

static void
intent_drop(struct serf *s, struct intent *x)
{
	TAILQ_REMOVE(&s->intents, x, link);
	RB_REMOVE(intent_tree, &s->intent_names, x);
	s->nintents--;
	free(x);
}

void
serf_intents_clear(struct serf *s)
{
	while (!TAILQ_EMPTY(&s->intents))
		intent_drop(s, TAILQ_FIRST(&s->intents));
}

/*
 * Does a join intent undo a leave of the same time?  A member's own leave has a
 * later time than its join, so that this leave is somebody's guess.  It yields
 * if it was noted as one, or if the join comes from the member itself.
 */
static bool
join_beats_leave(bool leaves, bool guessed, bool hearsay)
{
	return leaves && (guessed || !hearsay);
}

/*
 * Keeps an intent for a node that is not known yet.  True if it is newer than
 * the one that was kept.
 */
static bool
intent_keep(struct serf *s, struct span name, uint64_t ltime, bool leave,
    bool hearsay)
{
	struct intent	*x = intent_find(s, name);

	if (name.n == 0 || name.n > NAME_MAX_LEN)
		return false;
	if (x != NULL && (ltime < x->ltime || (ltime == x->ltime && (leave ||
	    !join_beats_leave(x->leave, x->hearsay, hearsay)))))
		return false;
	if (x != NULL)
		intent_drop(s, x);
	if (s->nintents >= INTENTS_MAX)
		intent_drop(s, TAILQ_FIRST(&s->intents));
	x = xcalloc(1, sizeof(*x) + name.n);
	x->ltime = ltime;
	x->at = s->now;
	x->leave = leave;
	x->hearsay = hearsay;
	x->len = name.n;
	memcpy(x->name, name.p, name.n);
	TAILQ_INSERT_TAIL(&s->intents, x, link);
	RB_INSERT(intent_tree, &s->intent_names, x);
	s->nintents++;
	return true;
}

void
serf_send_join(struct serf *s)
{
	struct sf_join	m = {
		.ltime = s->clock.member,
		.node = ident_name_span(swim_self(s->swim))
	};
	struct wbuf	*w;

	serf_witness(&s->clock.member, m.ltime);
	find(s, m.node)->ltime = m.ltime;
	w = serf_msg(s, SF_JOIN);
	body_encode(&sf_join_body, &m, w);
	swim_broadcast(s->swim, BC_INTENT, false, w->p, w->len);
}

bool
serf_join_intent(struct serf *s, const struct sf_join *m, bool hearsay)
{
	struct serf_member	*x = find(s, m->node);

	serf_witness(&s->clock.member, m->ltime);
	if (x == NULL)
		return intent_keep(s, m->node, m->ltime, false, hearsay);
	if (m->ltime < x->ltime ||
	    (m->ltime == x->ltime && !join_beats_leave(
	    x->status == MEMBER_LEAVING, x->guessed, hearsay)))
		return false;
	if (is_self(s, x) && s->step == LEAVE_NOT && !s->own_join) {
		/*
		 * Somebody has a later time for this node than its last join.
		 * It may be that of an earlier life's leave, told on with a
		 * later time, and this node would look as if it were leaving
		 * for ever.
		 */
		serf_send_join(s);
		return false;
	}
	/*
	 * The member left, and SWIM does not have it alive yet.  Its time stays
	 * that of the leave: others are told by push/pull that it left, and
	 * would date the leave after this join.
	 */
	if (x->status == MEMBER_LEFT)
		return intent_keep(s, m->node, m->ltime, false, hearsay);
	x->ltime = m->ltime;
	if (x->status == MEMBER_LEAVING) {
		set_status(s, x, MEMBER_ALIVE);
		s->ops.member(s->arg, SERF_UPDATED, x);
	}
	return true;
}

/* A leave intent with `prune`: the member is to be forgotten, too. */
static void
prune(struct serf *s, struct serf_member *x)
{
	if (is_self(s, x))
		return;
	if (x->status == MEMBER_LEAVING) {
		x->prune = true;
		x->at_ms = (s->now + s->conf.broadcast_timeout_ns +
		    s->conf.propagate_ns) / NS_PER_MS;
	} else if (x->status != MEMBER_ALIVE)
		member_erase(s, x);
}

bool
serf_leave_intent(struct serf *s, const struct sf_leave *m, bool hearsay)
{
	struct serf_member	*x = find(s, m->node);

	serf_witness(&s->clock.member, m->ltime);
	if (x == NULL) {
		if (!intent_keep(s, m->node, m->ltime, true, hearsay))
			return false;
		if (s->ops.unknown_left != NULL)
			s->ops.unknown_left(s->arg, m->node);
		return true;
	}
	if (m->ltime <= x->ltime)
		return false;
	if (is_self(s, x) && s->step == LEAVE_NOT) {
		/*
		 * Somebody forces this node to leave, or remembers an earlier
		 * life.
		 */
		swim_note(s->swim, SWIM_WARN,
		    "refuted a claim that this node is leaving");
		serf_send_join(s);
		return false;
	}
	x->ltime = m->ltime;
	x->guessed = hearsay;
	switch (x->status) {
	case MEMBER_ALIVE:
		set_status(s, x, MEMBER_LEAVING);
		x->at_ms = s->now / NS_PER_MS;
		s->ops.member(s->arg, SERF_LEAVES, x);
		break;
	case MEMBER_FAILED:
		/* at_ms stays: it has been gone since then. */
		set_status(s, x, MEMBER_LEFT);
		s->ops.member(s->arg, SERF_LEFT, x);
		break;
	case MEMBER_LEAVING:
	case MEMBER_LEFT:
	case MEMBER_NONE:
		break;
	}
	if (m->prune)
		prune(s, x);
	return true;
}

/* ---- what SWIM says ---- */

static void
on_joined(struct serf *s, struct ident *id)
{
	struct serf_member	*m = member_at(s, id);
	struct intent		*x;

	if (m->id == NULL) {
		s->count[MEMBER_NONE]++;
		m->ltime = 0;
	}
	if (m->status == MEMBER_FAILED && !m->prune &&
	    s->now / NS_PER_MS - m->at_ms < FLAP_MS)
		swim_observe(s->swim, METRIC_MEMBER_FLAP, 1);
	set_identity(s, m, id);
	set_status(s, m, MEMBER_ALIVE);
	if ((x = intent_find(s, ident_name_span(id))) != NULL) {
		if (x->ltime > m->ltime) {
			m->ltime = x->ltime;
			if (x->leave) {
				set_status(s, m, MEMBER_LEAVING);
				m->guessed = x->hearsay;
				m->at_ms = s->now / NS_PER_MS;
			}
		}
		intent_drop(s, x);
	}
	s->ops.member(s->arg, SERF_JOINED, m);
}

/*
 * SWIM has lost a member.  It has left if it said so itself, even if its leave
 * intent was missed; else it has failed.
 */
static void
on_gone(struct serf *s, struct serf_member *m)
{
	bool	said = swim_lookup(s->swim, ident_name_span(m->id), NULL) ==
		    SWIM_LEFT;

	if (m->status == MEMBER_LEAVING || (m->status == MEMBER_ALIVE && said))
		set_gone(s, m, MEMBER_LEFT);
	else if (m->status == MEMBER_ALIVE)
		set_gone(s, m, MEMBER_FAILED);
}

void
serf_on_changed(void *arg, enum swim_event ev, struct ident *id)
{
	struct serf		*s = arg;
	struct serf_member	*m;

	switch (ev) {
	case SWIM_JOIN:
		on_joined(s, id);
		return;
	case SWIM_UPDATE:
		if ((m = find(s, ident_name_span(id))) == NULL)
			return;
		set_identity(s, m, id);
		s->ops.member(s->arg, SERF_UPDATED, m);
		return;
	case SWIM_LEAVE:
		if ((m = find(s, ident_name_span(id))) != NULL)
			on_gone(s, m);
		return;
	}
}

void
serf_on_suspicion(void *arg, const struct ident *id)
{
	struct serf		*s = arg;
	struct serf_member	*m = find(s, ident_name_span(id));

	if (m != NULL && s->ops.suspicion != NULL)
		s->ops.suspicion(s->arg, m);
}

/* ---- time ---- */

static bool
may_forget(const struct serf *s, const struct serf_member *m, bool crowded)
{
	uint64_t	keep, now_ms = s->now / NS_PER_MS;

	if (m->prune)
		return now_ms >= m->at_ms;
	if (m->status != MEMBER_FAILED && m->status != MEMBER_LEFT)
		return false;
	keep = crowded ? s->conf.swim.gossip_dead_ns :
	    m->status == MEMBER_FAILED ? s->conf.reconnect_timeout_ns :
	    s->conf.tombstone_ns;
	return now_ms - m->at_ms > keep / NS_PER_MS;
}

/*
 * A member that leaves is gone within seconds.  If SWIM still has it alive
 * after LEAVING_MS, the leave was that of an earlier life: it is alive, and its
 * time goes back, for its own join is no older than that.
 */
static void
drop_leave(struct serf *s, struct serf_member *m)
{
	if (m->status != MEMBER_LEAVING || m->prune || m->ltime == 0 ||
	    s->now / NS_PER_MS - m->at_ms < LEAVING_MS)
		return;
	m->ltime--;
	set_status(s, m, MEMBER_ALIVE);
	s->ops.member(s->arg, SERF_UPDATED, m);
}

void
serf_reap(struct serf *s)
{
	struct serf_member	*m;
	struct intent		*x;
	uint32_t		 i, n = s->nmember;
	bool			 crowded;

	while ((x = TAILQ_FIRST(&s->intents)) != NULL &&
	    s->now - x->at > s->conf.intent_ns)
		intent_drop(s, x);
	/* Tens of thousands of names: somebody invents them. */
	crowded = serf_count_all(s) > s->conf.members_max;
	if (s->count[MEMBER_ALIVE] == serf_count_all(s))
		n = 0;
	for (i = 0; i < n; i++) {
		m = &s->member[i];
		if (m->id == NULL || is_self(s, m))
			continue;
		drop_leave(s, m);
		if (may_forget(s, m, crowded))
			member_erase(s, m);
	}
}

/*
 * Now and then exchanges state with a random failed member, which may be back:
 * together all who live try each about every RETRY_S.  Where no more live than
 * have failed the network may be cut, and they try one a second, too, so that
 * both parts find each other soon after the cut.  Then all refute at once, and who
 * misses one of them would wait for the next exchange: so they try more for a while.
 */
void
serf_reconnect(struct serf *s)
{
	size_t		 nfailed = s->count[MEMBER_FAILED], pick;
	size_t		 nalive = s->count[MEMBER_ALIVE];
	double		 past_s = (double)s->conf.reconnect_interval_ns /
			    NS_PER_S;
	double		 tries = past_s * (double)nfailed / RETRY_S;
	uint32_t	 i;

	if (nfailed == 0 || s->step != LEAVE_NOT)
		return;
	if (nfailed >= nalive) {
		tries += past_s;
		s->healing_until = s->now + HEALING_NS;
	} else if (s->now < s->healing_until)
		tries += past_s * HEALING_PER_S;
	if (rng_double(&s->rng) > tries / (nalive > 0 ? (double)nalive : 1))
		return;
	pick = rng_below(&s->rng, (uint32_t)nfailed);
	for (i = 0; i < s->nmember; i++)
		if (s->member[i].id != NULL &&
		    s->member[i].status == MEMBER_FAILED && pick-- == 0) {
			s->ops.pushpull(s->arg, s->member[i].id, true);
			return;
		}
}

/* ---- questions ---- */

struct swim *
serf_swim(struct serf *s)
{
	return s->swim;
}

const struct serf_member *
serf_member_next(struct serf *s, uint32_t *i)
{
	while (*i < s->nmember)
		if (s->member[(*i)++].id != NULL)
			return &s->member[*i - 1];
	return NULL;
}

const struct serf_member *
serf_member_with(const struct serf *s, struct span id, uint32_t *i)
{
	struct span	its;

	while ((*i = node_ids_next(&s->node_ids, id, *i)) != IDENT_NONE)
		if (tag_get(ident_meta(s->member[*i].id), "id", &its) &&
		    span_same(its, id))
			return &s->member[*i];
	return NULL;
}

const struct serf_member *
serf_member_find(const struct serf *s, struct span name)
{
	return find(s, name);
}

size_t
serf_count(const struct serf *s, enum member_status status)
{
	return s->count[status];
}

size_t
serf_count_all(const struct serf *s)
{
	return s->count[MEMBER_ALIVE] + s->count[MEMBER_LEAVING] +
	    s->count[MEMBER_LEFT] + s->count[MEMBER_FAILED];
}

struct serf_clocks
serf_clocks(const struct serf *s)
{
	return s->clock;
}
