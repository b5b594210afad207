/*
 * What this server sends to the others: libraft's messages, and two
 * conversations of disco's own.
 *
 * A leader makes sure that it still leads:
 *
 *	leader				voter
 *	CONFIRM term, number	------>	same term, and that one leads here?
 *				<------	CONFIRMED term, number
 *	a majority, itself included: nobody else had been elected when the
 *	first of these answers was given
 *
 * Any quorum proves that, so the leader asks only the voters that completed the
 * previous round.  It asks all if those take longer than QUICK_MS, and once per
 * election timeout, to find out which are the quickest now.
 *
 * A follower that forwards a read sends a witness with it, which states the
 * same as its CONFIRMED would.  If that follower and the leader are a quorum,
 * the read needs no round.  No later leader existed when the read began,
 * because one of the two would have voted for it, and would have left the term.
 *
 * And a leader with no more entries to send tells its followers what is
 * committed by an APPEND without entries.
 */
#include "catalogd/server/raft/raft_core_i.h"

#include <sys/param.h>

#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"

#define TELL_MS		1
#define QUICK_MS	5

struct heard *
rcore_heard_of(struct rcore *c, uint64_t id)
{
	size_t i;

	for (i = 0; i < c->nheard; i++)
		if (c->heard[i].id == id)
			return &c->heard[i];
	if (c->nheard == HEARD_MAX)
		return NULL;
	memset(&c->heard[c->nheard], 0, sizeof(c->heard[0]));
	c->heard[c->nheard].id = id;
	return &c->heard[c->nheard++];
}

/* ---- sending ---- */

/*
 * Fills a message with the next entries, up to its limits.  A membership begins
 * a message of its own, since libraft takes one only as the first.  Returns how
 * many; 0: an entry is no longer in memory.
 */
static size_t
fill_part(struct rcore *c, struct peer_msg *m, uint64_t index, size_t n,
    struct log_entry *e)
{
	size_t i, bytes = 0;
	struct slot *s;

	for (i = 0; i < n && i < PEER_ENTRIES_MAX && bytes < PEER_FULL; i++) {
		if ((s = rcore_slot(c, index + i)) == NULL)
			return 0;
		if (i > 0 && s->type == RAFT_CHANGE)
			break;
		e[i].index = s->index;
		e[i].term = s->term;
		e[i].type = (uint8_t)s->type;
		e[i].p = s->p;
		e[i].len = s->len;
		bytes += s->len;
	}
	m->entry = e;
	m->n = i;
	return i;
}

/*
 * The highest index that a follower can take for committed: no more than what
 * it said it has.  0: it is this server, or unknown.
 */
static uint64_t
can_know(const struct rcore *c, uint64_t id)
{
	raft_index match;

	if (id == c->conf.id || raft_match_index(&c->core, id, &match) != 0)
		return 0;
	return match < c->core.commit_index ? match : c->core.commit_index;
}

/*
 * How many entries to send.  If the same were sent already the follower may
 * have no space for them: then one is enough to find out, instead of all with
 * each heartbeat.
 */
static size_t
choose_count(struct heard *h, const struct raft_append_entries *a)
{
	uint64_t first = a->prev_log_index + 1;

	if (h == NULL || a->n_entries == 0)
		return a->n_entries;
	if (h->first == first)
		return 1;
	h->first = first;
	return a->n_entries;
}

static void
send_append(struct rcore *c, uint64_t to, const struct raft_append_entries *a)
{
	struct heard *h = rcore_heard_of(c, to);
	size_t n, left = choose_count(h, a);
	struct log_entry *e;
	struct peer_msg m;

	memset(&m, 0, sizeof(m));
	m.type = PEER_APPEND;
	m.term = a->term;
	m.index = a->prev_log_index;
	m.index_term = a->prev_log_term;
	m.commit = a->leader_commit;
	if (h != NULL)
		h->told = can_know(c, to);
	if (left == 0) {
		c->ops.send(to, &m, c->ops.arg);
		return;
	}
	e = xcalloc(left < PEER_ENTRIES_MAX ? left : PEER_ENTRIES_MAX,
	    sizeof(*e));
	for (; left > 0; left -= n) {
		n = fill_part(c, &m, m.index + 1, left, e);
		if (n == 0) {
			/* Too old for memory: the follower needs a snapshot. */
			c->ops.want_snapshot(c->ops.arg);
			break;
		}
		c->ops.send(to, &m, c->ops.arg);
		m.index += n;
		m.index_term = e[n - 1].term;
	}
	free(e);
}

/* A newer vote replaces an older one, which the network could lose as well. */
static void
hold_vote(struct rcore *c, uint64_t to, const struct peer_msg *m)
{
	size_t i;

	for (i = 0; i < c->nheld && c->held[i].to != to; i++)
		continue;
	if (i == NELEM(c->held))
		return;
	if (i == c->nheld)
		c->nheld++;
	c->held[i] = (struct held_vote){ to, *m };
}

void
rcore_send_held(struct rcore *c)
{
	size_t i;

	for (i = 0; i < c->nheld; i++)
		c->ops.send(c->held[i].to, &c->held[i].msg, c->ops.arg);
	c->nheld = 0;
}

/*
 * Sends a message that relies on nothing that a crash could undo.  A server
 * that forgets its term can vote twice, or let an older leader replace entries
 * that are not committed.  It still answers heartbeats, so that a server with a
 * frozen disk keeps up with the cluster.
 */
static void
send_durable(struct rcore *c, uint64_t to, struct peer_msg *m)
{
	bool vote = (m->flags & PEER_PRE_VOTE) == 0 && (m->type == PEER_VOTE ||
	    (m->type == PEER_VOTED && (m->flags & PEER_GRANTED) != 0));

	if (c->meta_pending && vote) {
		hold_vote(c, to, m);
		return;
	}
	if (c->meta_pending && m->type == PEER_APPENDED && m->rejected == 0 &&
	    m->index > c->core.commit_index)
		m->index = c->core.commit_index;
	c->ops.send(to, m, c->ops.arg);
}

void
rcore_send_message(struct rcore *c, const struct raft_message *rm)
{
	const struct raft_append_entries_result *ar =
	    &rm->append_entries_result;
	const struct raft_request_vote *v = &rm->request_vote;
	const struct raft_request_vote_result *vr = &rm->request_vote_result;
	const struct raft_timeout_now *t = &rm->timeout_now;
	struct peer_msg m;

	memset(&m, 0, sizeof(m));
	switch (rm->type) {
	case RAFT_APPEND_ENTRIES:
		/* A sole voter is leader before its term is durable. */
		if (!c->meta_pending)
			send_append(c, rm->server_id, &rm->append_entries);
		return;
	case RAFT_INSTALL_SNAPSHOT:
		c->ops.send_snapshot(rm->server_id, c->ops.arg);
		return;
	case RAFT_APPEND_ENTRIES_RESULT:
		m.type = PEER_APPENDED;
		m.term = ar->term;
		m.rejected = ar->rejected;
		/* libraft leaves it unset where the term alone matters. */
		m.index = ar->last_log_index <= raft_last_index(&c->core) ?
		    ar->last_log_index : 0;
		break;
	case RAFT_REQUEST_VOTE:
		m.type = PEER_VOTE;
		/* The election may have skipped terms. */
		m.term = v->pre_vote ? v->term : c->core.current_term;
		m.candidate = v->candidate_id;
		m.index = v->last_log_index;
		m.index_term = v->last_log_term;
		m.flags = (uint8_t)((v->pre_vote ? PEER_PRE_VOTE : 0) |
		    (v->disrupt_leader ? PEER_DISRUPT : 0));
		break;
	case RAFT_REQUEST_VOTE_RESULT:
		m.type = PEER_VOTED;
		m.term = vr->term;
		/*
		 * libraft echoes the term of a pre-vote.  A candidate with the
		 * longer log would never learn that its term is outdated.
		 */
		if (!vr->vote_granted && m.term < c->core.current_term)
			m.term = c->core.current_term;
		m.flags = (uint8_t)((vr->pre_vote ? PEER_PRE_VOTE : 0) |
		    (vr->vote_granted ? PEER_GRANTED : 0));
		break;
	case RAFT_TIMEOUT_NOW:
		m.type = PEER_TIMEOUT_NOW;
		m.term = t->term;
		m.index = t->last_log_index;
		m.index_term = t->last_log_term;
		break;
	}
	send_durable(c, rm->server_id, &m);
}

/* ---- confirming leadership ---- */

static void
round_send(struct rcore *c, bool all)
{
	const struct raft_server *s;
	struct peer_msg m;
	struct heard *h;
	unsigned i;

	memset(&m, 0, sizeof(m));
	m.type = PEER_CONFIRM;
	m.term = c->core.current_term;
	m.number = c->round;
	c->round_retry_at = c->now + (all ? c->conf.heartbeat_ms : QUICK_MS);
	if (all)
		c->round_all_at = c->now + c->conf.election_ms;
	for (i = 0; i < c->core.configuration.n; i++) {
		s = &c->core.configuration.servers[i];
		if (s->role != RAFT_VOTER || s->id == c->conf.id)
			continue;
		if (all || ((h = rcore_heard_of(c, s->id)) != NULL && h->quick))
			c->ops.send(s->id, &m, c->ops.arg);
	}
}

static void
round_begin(struct rcore *c)
{
	c->round++;
	c->round_commit = c->core.commit_index;
	c->round_open = true;
	c->round_again = false;
	round_send(c, c->now >= c->round_all_at);
	rcore_round_check(c);
}

/* Returns true if this server and those of the list are most of the voters. */
static bool
is_quorum(const struct rcore *c, const uint64_t *ids, size_t n)
{
	const struct raft_server *s;
	unsigned votes = 0, voters = 0;
	size_t k;

	for (unsigned i = 0; i < c->core.configuration.n; i++) {
		s = &c->core.configuration.servers[i];
		if (s->role != RAFT_VOTER)
			continue;
		for (k = 0; k < n && ids[k] != s->id; k++)
			continue;
		voters++;
		votes += s->id == c->conf.id || k < n;
	}
	return votes > voters / 2;
}

void
rcore_round_check(struct rcore *c)
{
	uint64_t ids[HEARD_MAX];
	size_t i, n = 0;

	if (!c->round_open || c->applied < c->round_commit)
		return;
	for (i = 0; i < c->nheard; i++)
		if (c->heard[i].confirmed >= c->round)
			ids[n++] = c->heard[i].id;
	if (!is_quorum(c, ids, n))
		return;
	c->round_open = false;
	c->round_done = c->round;
	for (i = 0; i < c->nheard; i++)
		c->heard[i].quick = c->heard[i].confirmed >= c->round;
	if (c->round_again)
		round_begin(c);
}

uint64_t
rcore_round_timeout(const struct rcore *c)
{
	return c->round_open && c->core.state == RAFT_LEADER ?
	    c->round_retry_at : UINT64_MAX;
}

/* Asks all voters, because one is slow or a connection has lost a message. */
void
rcore_round_tick(struct rcore *c)
{
	if (c->now >= rcore_round_timeout(c))
		round_send(c, true);
}

uint64_t
rcore_confirm(struct rcore *c, uint64_t now)
{
	c->now = now;
	/* Answers under way may have been given before this call. */
	if (c->round_open) {
		c->round_again = true;
		return c->round + 1;
	}
	round_begin(c);
	return c->round;
}

uint64_t
rcore_confirmed(const struct rcore *c)
{
	return c->round_done;
}

/* A core that ignores the other servers neither confirms nor is confirmed. */
static bool
takes_part(const struct rcore *c)
{
	return c->started && c->broken == NULL && !c->diverged;
}

struct witness
rcore_witness(const struct rcore *c)
{
	uint64_t leader = takes_part(c) ? rcore_leader(c) : 0;

	if (leader == 0 || leader == c->conf.id)
		return (struct witness){ 0 };
	return (struct witness){
		.server = c->conf.id, .leader = leader,
		.term = c->core.current_term
	};
}

bool
rcore_witnessed(const struct rcore *c, const struct witness *w)
{
	return w->leader == c->conf.id && w->term == c->core.current_term &&
	    takes_part(c) && rcore_established(c) &&
	    c->applied >= c->core.commit_index && is_quorum(c, &w->server, 1);
}

/* ---- telling what is committed ---- */

static bool
untold(const struct rcore *c, const struct heard *h)
{
	return h->told < can_know(c, h->id);
}

/*
 * Followers learn what is committed with the next entries, or the next
 * heartbeat.  Where neither comes at once they are told after TELL_MS, so that
 * a client which reads from a follower what was just written need not wait for
 * the heartbeat.
 */
void
rcore_tell_check(struct rcore *c)
{
	size_t i;

	if (c->core.state != RAFT_LEADER)
		c->tell_at = 0;
	else
		for (i = 0; i < c->nheard && c->tell_at == 0; i++)
			if (untold(c, &c->heard[i]))
				c->tell_at = c->now + TELL_MS;
}

static void
tell(struct rcore *c, struct heard *h)
{
	struct peer_msg m;
	struct slot *s;

	h->told = can_know(c, h->id);
	/* The follower has just installed a snapshot, and the entry is gone. */
	if ((s = rcore_slot(c, h->told)) == NULL)
		return;
	memset(&m, 0, sizeof(m));
	m.type = PEER_APPEND;
	m.term = c->core.current_term;
	m.index = s->index;
	m.index_term = s->term;
	m.commit = s->index;
	c->ops.send(h->id, &m, c->ops.arg);
}

void
rcore_tell_tick(struct rcore *c)
{
	size_t i;

	if (c->tell_at == 0 || c->now < c->tell_at)
		return;
	c->tell_at = 0;
	for (i = 0; i < c->nheard; i++)
		if (untold(c, &c->heard[i]))
			tell(c, &c->heard[i]);
}

/* ---- heartbeats during long work ---- */

/*
 * The followers' latest responses are unread, so this names the commit index
 * itself.  All that have the entry then apply it at the same time as the leader.
 */
static void
pulse_followers(struct rcore *c)
{
	const struct raft_configuration *conf = &c->core.configuration;
	const struct slot *s = rcore_slot(c, c->core.commit_index);
	struct peer_msg m = {
		.type = PEER_APPEND, .term = c->core.current_term,
		.index = s != NULL ? s->index : c->applied,
		.index_term = s != NULL ? s->term : c->applied_term
	};

	m.commit = m.index;
	for (unsigned i = 0; i < conf->n; i++)
		if (conf->servers[i].id != c->conf.id)
			c->ops.send(conf->servers[i].id, &m, c->ops.arg);
}

void
rcore_pulse(struct rcore *c, uint64_t now, uint64_t deaf_ms)
{
	/* Every version accepts this, and the index 0 acknowledges nothing. */
	struct peer_msg alive = {
		.type = PEER_APPENDED, .term = c->core.current_term
	};

	/* libraft's time must not go back. */
	c->deaf_ms += MIN(deaf_ms, now - c->now);
	c->now = now;
	if (!takes_part(c) || rcore_leader(c) == 0)
		return;
	if (c->core.state != RAFT_LEADER)
		c->ops.send(rcore_leader(c), &alive, c->ops.arg);
	else if (!c->meta_pending)
		pulse_followers(c);
}

bool
rcore_is_pulse(const struct peer_msg *m)
{
	return m->type == PEER_APPENDED && m->index == 0 && m->rejected == 0;
}

uint64_t
rcore_stall_ms(struct rcore *c, uint64_t now, uint64_t from,
    const struct peer_msg *m)
{
	const struct heard	*h;
	uint64_t		 ms;

	if (!rcore_is_pulse(m) || c->core.state != RAFT_LEADER ||
	    !rcore_is_member(c, from) || (h = rcore_heard_of(c, from)) == NULL)
		return 0;
	ms = now - h->ms;
	/* Every follower is silent between two heartbeats. */
	if (!h->stalled)
		ms -= MIN(ms, c->conf.heartbeat_ms);
	/* After a longer silence, it was rather cut off or paused. */
	return MIN(ms, c->conf.election_ms);
}
