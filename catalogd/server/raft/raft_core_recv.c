/*
 * Messages of other servers, translated into libraft's structs, with the guards
 * that libraft needs.  What this server sends is in raft_core_send.c.
 */
#include "catalogd/server/raft/raft_core_i.h"

#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"

static void
feed(struct rcore *c, struct raft_message *rm, uint64_t from)
{
	static char address[] = "peer";
	struct raft_event e;

	rm->server_id = from;
	rm->server_address = address;
	memset(&e, 0, sizeof(e));
	e.type = RAFT_RECEIVE;
	e.receive.message = rm;
	rcore_step(c, &e);
}

/*
 * Gives libraft the first n entries of a message, of which only the first may
 * be a membership.
 */
static void
feed_part(struct rcore *c, uint64_t from, const struct peer_msg *m, size_t n)
{
	struct raft_append_entries *a;
	struct raft_entry *re;
	struct raft_message rm;
	uint64_t last = m->index + n;
	uint8_t *batch;
	size_t i, len = 0;

	for (i = 0; i < n; i++)
		len += m->entry[i].len + 8;
	batch = raft_malloc(len + 8);
	re = xcalloc(n + 1, sizeof(*re));
	for (i = 0, len = 0; i < n; i++) {
		re[i].term = m->entry[i].term;
		re[i].type = (enum raft_entry_type)m->entry[i].type;
		re[i].batch = batch;
		re[i].buf.base = memcpy(batch + len, m->entry[i].p,
		    m->entry[i].len);
		re[i].buf.len = m->entry[i].len;
		len += (m->entry[i].len + 7) & ~(size_t)7;
	}
	memset(&rm, 0, sizeof(rm));
	rm.type = RAFT_APPEND_ENTRIES;
	a = &rm.append_entries;
	a->term = m->term;
	a->prev_log_index = m->index;
	a->prev_log_term = m->index_term;
	/* A message that came late must not lower the commit index. */
	a->leader_commit = last < c->core.commit_index ? 0 : m->commit;
	a->entries = re;
	a->n_entries = (unsigned)n;
	/*
	 * libraft has freed the batch, unless it kept entries: those are
	 * copied.
	 */
	c->kept = n == 0;
	feed(c, &rm, from);
	if (c->kept)
		raft_free(batch);
	free(re);
}

static void
on_append(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct peer_msg part = *m;
	size_t n;

	/* Impossible: a second leader in this term; a term without an index. */
	if ((c->core.state == RAFT_LEADER && m->term == c->core.current_term) ||
	    (m->index == 0) != (m->index_term == 0))
		return;
	if (m->term >= c->core.current_term) {
		rcore_log_compare(c, m->index, m->index_term);
		for (n = 0; n < m->n; n++)
			rcore_log_compare(c, m->index + 1 + n,
			    m->entry[n].term);
		if (c->diverged)
			return;
		c->leader_heard = c->now;
	}
	do {
		for (n = 0; n < part.n && (n == 0 ||
		    part.entry[n].type != RAFT_CHANGE); n++)
			;
		feed_part(c, from, &part, n);
		if (n == 0)
			break;
		part.index += n;
		part.index_term = part.entry[n - 1].term;
		part.entry += n;
		part.n -= n;
	} while (part.n > 0 && c->broken == NULL);
}

static void
on_appended(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct raft_message rm;
	struct heard *h;
	raft_index match;

	if (c->core.state == RAFT_LEADER && m->term == c->core.current_term) {
		if ((h = rcore_heard_of(c, from)) != NULL) {
			h->ms = c->now;
			h->stalled = rcore_is_pulse(m);
		}
		/*
		 * libraft does not hear a follower that waits to be readmitted,
		 * so a leader that cannot commit without it steps down.
		 */
		if (m->rejected != 0 &&
		    raft_match_index(&c->core, from, &match) == 0 &&
		    m->index < match && rcore_conf_readmit(c, from) == -1)
			return;
	}
	/*
	 * libraft asks the successor to take over after its first response.  It
	 * declines while it is still writing, so it is asked again now.
	 */
	if (raft_transferee(&c->core) == from &&
	    m->index == raft_last_index(&c->core))
		c->core.leader_state.transferring = false;
	memset(&rm, 0, sizeof(rm));
	rm.type = RAFT_APPEND_ENTRIES_RESULT;
	rm.append_entries_result.term = m->term;
	rm.append_entries_result.rejected = m->rejected;
	rm.append_entries_result.last_log_index = m->index;
	feed(c, &rm, from);
}

/*
 * A server that is asked votes, even if its own membership gives it no vote:
 * the candidate may have a newer one, and may need this vote to become leader
 * at all.  The candidate decides whether it counts.  libraft would look into
 * this server's membership, so for this call it gets one in which this server
 * votes.
 */
static void
feed_vote(struct rcore *c, struct raft_message *rm, uint64_t from)
{
	struct raft_configuration real = c->core.configuration;
	char address[] = "self";
	struct raft_server self = { c->conf.id, address, RAFT_VOTER };

	/* Only a follower looks into its membership for this. */
	if (c->core.state != RAFT_FOLLOWER) {
		feed(c, rm, from);
		return;
	}
	c->core.configuration.servers = &self;
	c->core.configuration.n = 1;
	feed(c, rm, from);
	c->core.configuration = real;
}

static void
on_vote(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct raft_message rm;

	memset(&rm, 0, sizeof(rm));
	rm.type = RAFT_REQUEST_VOTE;
	rm.request_vote.version = 2;
	rm.request_vote.term = m->term;
	rm.request_vote.candidate_id = m->candidate;
	rm.request_vote.last_log_index = m->index;
	rm.request_vote.last_log_term = m->index_term;
	rm.request_vote.pre_vote = (m->flags & PEER_PRE_VOTE) != 0;
	rm.request_vote.disrupt_leader = (m->flags & PEER_DISRUPT) != 0;
	if (m->candidate == from)
		feed_vote(c, &rm, from);
}

static void
on_voted(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct raft_message rm;
	bool pre = (m->flags & PEER_PRE_VOTE) != 0;

	/*
	 * A pre-vote names a term that nobody has yet: once the pre-vote is
	 * over it must not raise ours.
	 */
	if (pre && (c->core.state != RAFT_CANDIDATE ||
	    !c->core.candidate_state.in_pre_vote))
		return;
	memset(&rm, 0, sizeof(rm));
	rm.type = RAFT_REQUEST_VOTE_RESULT;
	rm.request_vote_result.version = 2;
	rm.request_vote_result.term = m->term;
	rm.request_vote_result.pre_vote = pre;
	rm.request_vote_result.vote_granted = (m->flags & PEER_GRANTED) != 0;
	feed(c, &rm, from);
}

static void
on_timeout_now(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct raft_message rm;

	memset(&rm, 0, sizeof(rm));
	rm.type = RAFT_TIMEOUT_NOW;
	rm.timeout_now.term = m->term;
	rm.timeout_now.last_log_index = m->index;
	rm.timeout_now.last_log_term = m->index_term;
	feed(c, &rm, from);
}

/* ---- confirming leadership ---- */

static void
on_confirm(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct peer_msg a;

	if (m->term != c->core.current_term || rcore_leader(c) != from ||
	    from == c->conf.id)
		return;
	memset(&a, 0, sizeof(a));
	a.type = PEER_CONFIRMED;
	a.term = m->term;
	a.number = m->number;
	c->ops.send(from, &a, c->ops.arg);
}

static void
on_confirmed(struct rcore *c, uint64_t from, const struct peer_msg *m)
{
	struct heard *h;

	if (c->core.state != RAFT_LEADER || m->term != c->core.current_term ||
	    (h = rcore_heard_of(c, from)) == NULL)
		return;
	/* It cannot have answered a round that was not begun. */
	if (m->number > c->round)
		return;
	h->ms = c->now;
	if (m->number > h->confirmed)
		h->confirmed = m->number;
	rcore_round_check(c);
}

/* ---- who is heard ---- */

static const char *
term_refusal(const struct rcore *c, uint64_t term)
{
	return term > c->core.current_term &&
	    term - c->core.current_term > RCORE_TERM_JUMP ?
	    "the peer's term is implausibly far ahead of this server's" : NULL;
}

/* Was a leader heard within an election timeout, or can none have been yet? */
static bool
has_leader(const struct rcore *c, uint64_t now)
{
	uint64_t heard = c->leader_heard > c->started_ms ? c->leader_heard :
	    c->started_ms;

	return c->core.state == RAFT_LEADER ||
	    (c->core.state == RAFT_FOLLOWER &&
	    now - heard < c->conf.election_ms);
}

/*
 * A server that the membership does not name neither raises the term nor
 * deposes a leader.  But while there is no leader it is heard: this server may
 * have been away while others were added, one of which leads now, or needs its
 * vote.  Refused, that one could never tell it of the new membership.
 */
static bool
hears(const struct rcore *c, uint64_t now, uint64_t id)
{
	return c->core.configuration.n == 0 || rcore_is_member(c, id) ||
	    id == rcore_leader(c) || !has_leader(c, now);
}

const char *
rcore_refusal(const struct rcore *c, uint64_t now, uint64_t from,
    uint64_t term)
{
	const char *why = term_refusal(c, term);

	return why != NULL || hears(c, now, from) ? why :
	    "the peer is not in the Raft configuration";
}

/* Answers count only from those who may have been asked. */
static bool
is_answer(const struct peer_msg *m)
{
	return m->type == PEER_APPENDED || m->type == PEER_VOTED ||
	    m->type == PEER_CONFIRMED;
}

const char *
rcore_receive(struct rcore *c, uint64_t now, uint64_t from,
    const struct peer_msg *m)
{
	const char *why;

	c->now = now;
	if (!c->started || c->broken != NULL || c->diverged ||
	    from == c->conf.id)
		return NULL;
	if ((why = term_refusal(c, m->term)) != NULL)
		return why;
	if (is_answer(m) ? !rcore_is_member(c, from) :
	    !hears(c, now, from)) {
		log_debug("raft: ignoring a message from server %llu, which is "
		    "not in the Raft configuration", (unsigned long long)from);
		return NULL;
	}
	switch (m->type) {
	case PEER_APPEND:
		on_append(c, from, m);
		break;
	case PEER_APPENDED:
		on_appended(c, from, m);
		break;
	case PEER_VOTE:
		on_vote(c, from, m);
		break;
	case PEER_VOTED:
		on_voted(c, from, m);
		break;
	case PEER_TIMEOUT_NOW:
		on_timeout_now(c, from, m);
		break;
	case PEER_CONFIRM:
		on_confirm(c, from, m);
		break;
	case PEER_CONFIRMED:
		on_confirmed(c, from, m);
		break;
	case PEER_SNAP_BEGIN:
	case PEER_SNAP_DATA:
		break;		/* rcore_install() */
	}
	return NULL;
}
