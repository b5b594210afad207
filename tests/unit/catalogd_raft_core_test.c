/*
 * The guards around libraft's core, each with its control: the same events given
 * to the bare engine show the fault.  When a control passes no more the library
 * has changed, and the guard can be looked at again.
 */
#include <raft.h>

#include <stdlib.h>
#include <string.h>

#include "catalogd/server/raft/raft_core.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define COMMAND RAFT_COMMAND
#define CHANGE RAFT_CHANGE

/* ---- our side ---- */

struct world {
	struct rcore	*c;
	uint64_t	 now, term, vote, last_sent_to;
	struct peer_msg	 sent;		/* the last */
	size_t		 nsent, nsnapshots, applied;
	uint64_t	 kept;
	uint64_t	 behind;	/* what server 3 was sent last; 0: no more */
	void		*done;		/* the last tag that was applied */
	size_t		 nlost, nunlogged;
	bool		 slow_meta;	/* the test calls rcore_meta_stored() */
};

static bool
on_meta(uint64_t term, uint64_t vote, void *arg)
{
	struct world *w = arg;

	w->term = term;
	w->vote = vote;
	return !w->slow_meta;
}

static void
on_append(const struct log_entry *e, size_t n, void *arg)
{
	struct world *w = arg;

	w->kept = e[n - 1].index;
}

static void
on_send(uint64_t to, const struct peer_msg *m, void *arg)
{
	struct world *w = arg;

	w->sent = *m;
	w->last_sent_to = to;
	w->nsent++;
	if (to == 3)
		w->behind = m->index;
}

static void
on_snapshot(uint64_t to, void *arg)
{
	struct world *w = arg;

	(void)to;
	w->nsnapshots++;
}

static void
on_want(void *arg)
{
	(void)arg;
}

static void
on_apply(uint64_t index, const uint8_t *p, size_t len, void *tag, void *arg)
{
	struct world *w = arg;

	(void)p;
	(void)len;
	w->applied = index;
	w->done = tag;
}

static void
on_lost(void *tag, bool logged, void *arg)
{
	struct world *w = arg;

	(void)tag;
	w->nlost += logged;
	w->nunlogged += !logged;
}

static uint8_t *
members(unsigned n, unsigned voters, size_t *len)
{
	static const char *const address[] = { "a1", "a2", "a3", "a4", "a5" };
	struct rcore_member m[5];
	unsigned i;

	for (i = 0; i < n; i++) {
		m[i].id = i + 1;
		m[i].address = address[i];
		m[i].voter = i < voters;
	}
	return rcore_conf_encode(m, n, len);
}

/* Server 1 of that many, with one entry in term 1. */
static void
setup(struct world *w, uint64_t self, unsigned n, unsigned voters)
{
	struct rcore_conf conf = { .id = self, .seed = 42, .election_ms = 1000,
	    .heartbeat_ms = 100, .window = 1u << 20 };
	struct rcore_ops ops = { on_meta, on_append, on_send, on_snapshot,
	    on_want, on_apply, on_lost, w };
	struct log_entry e;

	memset(w, 0, sizeof(*w));
	w->now = 1000;
	w->c = rcore_new(&conf, &ops);
	memset(&e, 0, sizeof(e));
	e.index = e.term = 1;
	e.type = CHANGE;
	e.p = members(n, voters, &e.len);
	ck_assert_int_eq(rcore_start(w->c, w->now, 1, 0, NULL, &e, 1), 0);
}

static struct log_entry
command(uint64_t term)
{
	struct log_entry e;

	memset(&e, 0, sizeof(e));
	e.term = term;
	e.type = COMMAND;
	e.p = (const uint8_t *)"command-";
	e.len = 8;
	return e;
}

static struct log_entry
change(uint64_t term, unsigned n)
{
	struct log_entry e;

	memset(&e, 0, sizeof(e));
	e.term = term;
	e.type = CHANGE;
	e.p = members(n, n, &e.len);
	return e;
}

static void
append(struct world *w, uint64_t from, uint64_t term, uint64_t prev,
    uint64_t prev_term, uint64_t commit, struct log_entry *e, size_t n)
{
	struct peer_msg m;
	size_t i;

	memset(&m, 0, sizeof(m));
	m.type = PEER_APPEND;
	m.term = term;
	m.index = prev;
	m.index_term = prev_term;
	m.commit = commit;
	m.entry = e;
	m.n = n;
	rcore_receive(w->c, ++w->now, from, &m);
	if (w->kept != 0)
		rcore_persisted(w->c, w->now, w->kept);
	for (i = 0; i < n; i++)
		if (e[i].type == CHANGE)
			free((void *)(uintptr_t)e[i].p);
}

/* ---- the bare engine ---- */

static struct raft R;
static struct raft_update U;
static raft_time now_ms;
static void *made[16];	/* what entries point to is ours */
static size_t nmade;

static void
on_trace(struct raft_tracer *t, int type, const void *info)
{
	(void)t;
	(void)type;
	(void)info;
}
static struct raft_tracer tracer = { .version = 2, .emit = on_trace };

static struct raft_entry
bare_entry(raft_term term, int type, unsigned n)
{
	struct raft_entry e;
	uint8_t *p;

	memset(&e, 0, sizeof(e));
	e.term = term;
	e.type = (enum raft_entry_type)type;
	if (type == CHANGE) {
		p = members(n, n, &e.buf.len);
		e.buf.base = memcpy(raft_malloc(e.buf.len), p, e.buf.len);
		free(p);
	} else {
		e.buf.len = 8;
		e.buf.base = raft_calloc(1, 8);
	}
	e.batch = e.buf.base;
	ck_assert_uint_lt(nmade, NELEM(made));
	made[nmade++] = e.buf.base;
	return e;
}

static void
bare_end(void)
{
	raft_close(&R, NULL);
	while (nmade > 0)
		raft_free(made[--nmade]);
}

static void
bare_step(struct raft_event *e)
{
	e->time = ++now_ms;
	ck_assert_int_eq(raft_step(&R, e, &U), 0);
}

/* With that many entries, of which the first is a membership. */
static void
bare_start(raft_id self, unsigned entries)
{
	struct raft_event ev;
	struct raft_entry *e = calloc(entries, sizeof(*e));
	unsigned i;

	now_ms = 1000;
	memset(&R, 0, sizeof(R));
	memset(&ev, 0, sizeof(ev));
	ck_assert_int_eq(raft_init(&R, NULL, NULL, self, "self"), 0);
	R.tracer = &tracer;
	raft_seed(&R, 42);
	raft_set_pre_vote(&R, true);
	for (i = 0; i < entries; i++)
		e[i] = bare_entry(1, i == 0 ? CHANGE : COMMAND, 3);
	ev.type = RAFT_START;
	ev.start.term = 1;
	ev.start.start_index = 1;
	ev.start.entries = e;
	ev.start.n_entries = entries;
	bare_step(&ev);
	free(e);
}

static void
bare_append(raft_id from, raft_term term, raft_index prev, raft_term pt,
    raft_index commit, struct raft_entry *e, unsigned n)
{
	struct raft_message m;
	struct raft_event ev;

	memset(&m, 0, sizeof(m));
	memset(&ev, 0, sizeof(ev));
	m.type = RAFT_APPEND_ENTRIES;
	m.server_id = from;
	m.server_address = "peer";
	m.append_entries.term = term;
	m.append_entries.prev_log_index = prev;
	m.append_entries.prev_log_term = pt;
	m.append_entries.leader_commit = commit;
	m.append_entries.entries = e;
	m.append_entries.n_entries = n;
	ev.type = RAFT_RECEIVE;
	ev.receive.message = &m;
	bare_step(&ev);
}

/* ---- fault 1: a membership that is not the first of its message ---- */

START_TEST(membership_behind_a_command_is_committed)
{
	struct log_entry e[2] = { command(2), change(2, 4) };
	struct world w;
	uint64_t index;
	size_t len;

	setup(&w, 1, 3, 3);
	append(&w, 2, 2, 1, 1, 1, e, 2);
	ck_assert(rcore_changing(w.c));
	ck_assert_uint_eq(rcore_nservers(w.c), 4);
	append(&w, 2, 2, 3, 2, 3, NULL, 0);
	ck_assert(!rcore_changing(w.c));
	(void)rcore_conf_bytes(w.c, &len, &index);
	ck_assert_uint_eq(index, 3);
	ck_assert_uint_eq(w.applied, 3);
	rcore_free(w.c);
}
END_TEST

START_TEST(membership_behind_a_command_is_rolled_back)
{
	struct log_entry e[2] = { command(2), change(2, 4) };
	struct log_entry other = command(3);
	struct world w;

	setup(&w, 1, 3, 3);
	append(&w, 2, 2, 1, 1, 1, e, 2);
	append(&w, 3, 3, 2, 2, 1, &other, 1);
	ck_assert_uint_eq(rcore_nservers(w.c), 3);
	ck_assert(!rcore_changing(w.c));
	rcore_free(w.c);
}
END_TEST

START_TEST(control_the_engine_gives_it_a_wrong_index)
{
	struct raft_entry e[2];

	bare_start(1, 1);
	e[0] = bare_entry(2, COMMAND, 0);
	e[1] = bare_entry(2, CHANGE, 4);
	bare_append(2, 2, 1, 1, 1, e, 2);
	ck_assert_uint_ne(R.configuration_uncommitted_index, 3);
	bare_end();
}
END_TEST

/* Both are uncommitted as far as this server knows; the second goes. */
START_TEST(rollback_ends_at_the_membership_before_it)
{
	struct log_entry a = change(2, 4), b = change(2, 5);
	struct log_entry other = command(3);
	struct world w;

	setup(&w, 1, 3, 3);
	append(&w, 2, 2, 1, 1, 1, &a, 1);
	append(&w, 2, 2, 2, 2, 1, &b, 1);
	ck_assert_uint_eq(rcore_nservers(w.c), 5);
	append(&w, 3, 3, 2, 2, 1, &other, 1);
	ck_assert_uint_eq(rcore_nservers(w.c), 4);
	rcore_free(w.c);
}
END_TEST

/* ---- fault 2: the commit index goes back ---- */

START_TEST(commit_index_stays_at_a_late_message)
{
	struct log_entry e[9];
	struct world w;
	size_t i;

	setup(&w, 1, 3, 3);
	for (i = 0; i < 9; i++)
		e[i] = command(1);
	append(&w, 2, 1, 1, 1, 10, e, 9);
	ck_assert_uint_eq(rcore_commit(w.c), 10);
	append(&w, 2, 1, 5, 1, 12, NULL, 0);
	ck_assert_uint_eq(rcore_commit(w.c), 10);
	rcore_free(w.c);
}
END_TEST

START_TEST(control_the_engine_takes_it_back)
{
	bare_start(1, 10);
	bare_append(2, 1, 10, 1, 10, NULL, 0);
	ck_assert_uint_eq(raft_commit_index(&R), 10);
	bare_append(2, 1, 5, 1, 12, NULL, 0);
	ck_assert_uint_lt(raft_commit_index(&R), 10);
	bare_end();
}
END_TEST

/* ---- votes ---- */

static void
ask_vote(struct world *w, uint64_t from, uint64_t term, uint64_t last,
    uint64_t last_term)
{
	struct peer_msg m;

	memset(&m, 0, sizeof(m));
	m.type = PEER_VOTE;
	m.term = term;
	m.candidate = from;
	m.index = last;
	m.index_term = last_term;
	w->nsent = 0;
	rcore_receive(w->c, ++w->now, from, &m);
}

/* It may have been given its vote in an entry that it does not have yet. */
START_TEST(server_without_a_vote_gives_it_when_asked)
{
	struct world w;

	setup(&w, 3, 3, 2);
	ask_vote(&w, 1, 2, 5, 1);
	ck_assert_uint_eq(w.nsent, 1);
	ck_assert(w.sent.type == PEER_VOTED &&
	    (w.sent.flags & PEER_GRANTED) != 0);
	ck_assert_uint_eq(w.vote, 1);
	/* Once a term, and not to who has less. */
	ask_vote(&w, 2, 2, 5, 1);
	ck_assert((w.sent.flags & PEER_GRANTED) == 0);
	ask_vote(&w, 2, 3, 0, 0);
	ck_assert((w.sent.flags & PEER_GRANTED) == 0);
	rcore_free(w.c);
}
END_TEST

/* An answer to a question that is no longer open carries a term of nobody's. */
START_TEST(late_answer_to_a_pre_vote_raises_no_term)
{
	struct peer_msg m;
	struct world w;

	setup(&w, 1, 3, 3);
	append(&w, 2, 1, 1, 1, 1, NULL, 0);
	memset(&m, 0, sizeof(m));
	m.type = PEER_VOTED;
	m.term = 9;
	m.flags = PEER_PRE_VOTE;
	rcore_receive(w.c, ++w.now, 3, &m);
	ck_assert_uint_eq(rcore_term(w.c), 1);
	rcore_free(w.c);
}
END_TEST

START_TEST(refused_candidate_does_not_delay_the_election)
{
	struct log_entry e = command(1);
	struct peer_msg m = { .type = PEER_VOTE, .candidate = 3, .index = 1,
	    .index_term = 1 };
	struct world w;
	uint64_t due;

	setup(&w, 1, 3, 3);
	append(&w, 2, 1, 1, 1, 1, &e, 1);
	w.slow_meta = true;
	rcore_tick(w.c, w.now = rcore_timeout(w.c));
	m.term = 2;
	rcore_receive(w.c, w.now, 3, &m);
	rcore_meta_stored(w.c, w.now);
	due = rcore_timeout(w.c);

	m.term = 3;
	rcore_receive(w.c, w.now += 400, 3, &m);
	rcore_meta_stored(w.c, w.now += 10);
	ck_assert_uint_eq(w.term, 3);
	ck_assert_uint_eq(w.vote, 0);
	ck_assert_uint_eq(rcore_timeout(w.c), due);

	/* A candidate that gets the vote also gets time, from the sync on. */
	m.index = 2;
	rcore_receive(w.c, w.now, 3, &m);
	due = rcore_timeout(w.c);
	rcore_meta_stored(w.c, w.now += 300);
	ck_assert_uint_eq(w.vote, 3);
	ck_assert_uint_eq(rcore_timeout(w.c), due + 300);
	rcore_free(w.c);
}
END_TEST

START_TEST(only_voter_leads_in_a_term_of_its_own)
{
	struct world w;

	setup(&w, 1, 1, 1);
	ck_assert(rcore_state(w.c) == RCORE_LEADER);
	ck_assert_uint_eq(rcore_term(w.c), 2);
	ck_assert_uint_eq(w.term, 2);
	rcore_free(w.c);
}
END_TEST

/* ---- a leader ---- */

static void
elect(struct world *w)
{
	struct peer_msg m;
	int i;

	memset(&m, 0, sizeof(m));
	m.type = PEER_VOTED;
	for (i = 0; i < 2; i++) {
		if (i == 0)
			rcore_tick(w->c, w->now = rcore_timeout(w->c));
		m.term = 2;
		m.flags = PEER_GRANTED | (i == 0 ? PEER_PRE_VOTE : 0);
		rcore_receive(w->c, ++w->now, 2, &m);
		if (rcore_nservers(w->c) > 3)
			rcore_receive(w->c, w->now, 3, &m);
	}
	ck_assert(rcore_state(w->c) == RCORE_LEADER);
}

static void
appended(struct world *w, uint64_t from, uint64_t index)
{
	struct peer_msg m;

	memset(&m, 0, sizeof(m));
	m.type = PEER_APPENDED;
	m.term = rcore_term(w->c);
	m.index = index;
	rcore_receive(w->c, ++w->now, from, &m);
}

/* Server 1 proposes an entry of its own, which nobody else has acknowledged. */
static void
propose_alone(struct world *w)
{
	struct log_entry e = command(2);

	setup(w, 1, 3, 3);
	elect(w);
	rcore_persisted(w->c, ++w->now, 2);
	ck_assert_int_eq(rcore_propose(w->c, e.p, e.len, w), 0);
	rcore_flush(w->c, ++w->now);
	rcore_persisted(w->c, w->now, 3);
	ck_assert_uint_lt(w->applied, 3);
}

START_TEST(proposer_hears_that_the_next_leader_has_committed)
{
	struct world w;

	propose_alone(&w);
	append(&w, 2, 3, 3, 2, 1, NULL, 0);
	ck_assert(rcore_state(w.c) == RCORE_FOLLOWER);
	ck_assert_uint_eq(w.nlost, 0);
	append(&w, 2, 3, 3, 2, 3, NULL, 0);
	ck_assert_uint_eq(w.applied, 3);
	ck_assert_ptr_eq(w.done, &w);
	w.now += 1000;
	rcore_tick(w.c, w.now);
	ck_assert_uint_eq(w.nlost, 0);
	rcore_free(w.c);
}
END_TEST

START_TEST(proposer_hears_that_the_next_leader_has_not)
{
	struct log_entry other = command(3);
	struct world w;

	propose_alone(&w);
	append(&w, 2, 3, 2, 2, 1, &other, 1);
	ck_assert_uint_eq(w.nlost, 1);
	rcore_free(w.c);
	propose_alone(&w);
	append(&w, 2, 3, 3, 2, 1, NULL, 0);
	ck_assert_uint_le(rcore_timeout(w.c), w.now + 1000);
	w.now += 1000;
	rcore_tick(w.c, w.now);
	ck_assert_uint_eq(w.nlost, 1);
	rcore_free(w.c);
}
END_TEST

START_TEST(proposal_during_a_transfer_comes_back_unlogged)
{
	struct log_entry e = command(2);
	struct world w;

	propose_alone(&w);
	ck_assert_int_eq(rcore_transfer(w.c, w.now, 2), 0);
	ck_assert_int_eq(rcore_propose(w.c, e.p, e.len, &w), 0);
	rcore_flush(w.c, ++w.now);
	append(&w, 2, 3, 3, 2, 1, NULL, 0);
	ck_assert_uint_eq(w.nunlogged, 1);
	/* The earlier one is in the log, and waits for the new leader. */
	w.now += 1000;
	rcore_tick(w.c, w.now);
	ck_assert_uint_eq(w.nlost, 0);
	w.now += 4000;
	rcore_tick(w.c, w.now);
	ck_assert_uint_eq(w.nlost, 1);
	rcore_free(w.c);
}
END_TEST

/* Figure 8 of the paper. */
START_TEST(entries_of_older_terms_are_not_committed_by_counting)
{
	struct log_entry e = command(1);
	struct world w;

	setup(&w, 1, 3, 3);
	append(&w, 2, 1, 1, 1, 1, &e, 1);
	elect(&w);
	appended(&w, 2, 2);
	ck_assert_uint_eq(rcore_commit(w.c), 1);
	ck_assert(!rcore_established(w.c));
	rcore_persisted(w.c, ++w.now, 3);
	appended(&w, 2, 3);
	ck_assert_uint_eq(rcore_commit(w.c), 3);
	ck_assert(rcore_established(w.c));
	rcore_free(w.c);
}
END_TEST

START_TEST(membership_waits_for_an_entry_of_the_term)
{
	struct world w;
	uint8_t *p;
	size_t len;

	setup(&w, 1, 3, 3);
	elect(&w);
	p = members(4, 3, &len);
	ck_assert_int_eq(rcore_change(w.c, ++w.now, p, len), -1);
	ck_assert_uint_eq(rcore_last_index(w.c), 2);	/* the no-op */
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	ck_assert_int_eq(rcore_change(w.c, ++w.now, p, len), 0);
	ck_assert_int_eq(rcore_change(w.c, ++w.now, p, len), -1);
	free(p);
	rcore_free(w.c);
}
END_TEST

START_TEST(non_voters_neither_delay_nor_make_a_commit)
{
	struct log_entry e = command(2);
	struct world w;

	setup(&w, 1, 5, 2);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	for (uint64_t id = 3; id <= 5; id++)
		appended(&w, id, 2);
	ck_assert_uint_lt(w.applied, 2);
	appended(&w, 2, 2);
	ck_assert_uint_eq(w.applied, 2);
	/* Three of the five servers are silent. */
	ck_assert_int_eq(rcore_propose(w.c, e.p, e.len, &w), 0);
	rcore_flush(w.c, ++w.now);
	rcore_persisted(w.c, w.now, 3);
	appended(&w, 2, 3);
	ck_assert_uint_eq(w.applied, 3);
	rcore_free(w.c);
}
END_TEST

START_TEST(non_voter_starts_no_election)
{
	struct peer_msg m = { .type = PEER_TIMEOUT_NOW, .term = 1, .index = 1,
	    .index_term = 1 };
	struct world w;

	setup(&w, 3, 3, 2);
	append(&w, 1, 1, 1, 1, 1, NULL, 0);
	rcore_receive(w.c, ++w.now, 1, &m);
	ck_assert(rcore_state(w.c) == RCORE_FOLLOWER);
	for (int i = 0; i < 5; i++) {
		rcore_tick(w.c, w.now += 10000);
		ck_assert(rcore_state(w.c) == RCORE_FOLLOWER);
	}
	ck_assert_uint_eq(rcore_term(w.c), 1);
	rcore_free(w.c);
}
END_TEST

START_TEST(leadership_is_not_transferred_to_a_non_voter)
{
	struct world w;

	setup(&w, 1, 2, 1);
	ck_assert(rcore_state(w.c) == RCORE_LEADER);
	appended(&w, 2, 1);
	ck_assert_int_eq(rcore_transfer(w.c, ++w.now, 0), -1);
	ck_assert_int_eq(rcore_transfer(w.c, ++w.now, 2), -1);
	rcore_free(w.c);
}
END_TEST

START_TEST(leadership_is_confirmed_by_a_majority_asked_after)
{
	struct peer_msg m;
	struct world w;
	uint64_t first, second;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	first = rcore_confirm(w.c, ++w.now);
	ck_assert_uint_lt(rcore_confirmed(w.c), first);
	/* The answers to the first say nothing of who asks now. */
	second = rcore_confirm(w.c, ++w.now);
	ck_assert_uint_gt(second, first);
	memset(&m, 0, sizeof(m));
	m.type = PEER_CONFIRMED;
	m.term = 1;
	m.number = first;
	rcore_receive(w.c, ++w.now, 2, &m);
	ck_assert_uint_lt(rcore_confirmed(w.c), first);
	m.term = rcore_term(w.c);
	rcore_receive(w.c, ++w.now, 2, &m);
	ck_assert_uint_eq(rcore_confirmed(w.c), first);
	m.number = second;
	rcore_receive(w.c, ++w.now, 3, &m);
	ck_assert_uint_eq(rcore_confirmed(w.c), second);
	rcore_free(w.c);
}
END_TEST

static void
confirmed_by(struct world *w, uint64_t from, uint64_t number)
{
	struct peer_msg m = { .type = PEER_CONFIRMED,
	    .term = rcore_term(w->c), .number = number };

	rcore_receive(w->c, w->now, from, &m);
}

/* Begins a round, and checks how many voters are asked at once. */
static uint64_t
confirm_asks(struct world *w, size_t voters)
{
	uint64_t number;

	w->nsent = 0;
	number = rcore_confirm(w->c, ++w->now);
	ck_assert_uint_eq(w->nsent, voters);
	return number;
}

START_TEST(confirmation_asks_only_the_quickest_quorum)
{
	struct world w;
	uint64_t number, began;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	rcore_tick(w.c, ++w.now);
	number = confirm_asks(&w, 2);
	confirmed_by(&w, 3, number);
	confirmed_by(&w, 2, number);
	number = confirm_asks(&w, 1);
	ck_assert_uint_eq(w.last_sent_to, 3);
	ck_assert_uint_lt(rcore_confirmed(w.c), number);

	/* Server 3 is silent, so the other takes its place. */
	ck_assert_uint_le(rcore_timeout(w.c), w.now + 5);
	rcore_tick(w.c, w.now += 5);
	ck_assert_uint_eq(w.nsent, 3);
	ck_assert_uint_gt(rcore_timeout(w.c), w.now + 5);
	ck_assert_uint_lt(rcore_confirmed(w.c), number);
	confirmed_by(&w, 2, number);
	ck_assert_uint_eq(rcore_confirmed(w.c), number);

	/* After an election timeout, server 3 gets another chance. */
	for (began = w.now; w.now + 1 < began + 1000; ) {
		confirmed_by(&w, 2, confirm_asks(&w, 1));
		ck_assert_uint_eq(w.last_sent_to, 2);
	}
	(void)confirm_asks(&w, 2);
	rcore_free(w.c);
}
END_TEST

START_TEST(paused_leader_sends_heartbeats_but_confirms_no_old_state)
{
	struct peer_msg m = { .type = PEER_CONFIRMED };
	struct witness said = { .server = 2, .leader = 1 };
	struct world w;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	ck_assert(rcore_pause(w.c));
	ck_assert_int_eq(rcore_propose(w.c, (const uint8_t *)"x", 1, &w), 0);
	rcore_flush(w.c, ++w.now);
	rcore_persisted(w.c, ++w.now, 3);
	appended(&w, 2, 3);
	ck_assert_uint_eq(rcore_commit(w.c), 3);
	ck_assert(rcore_behind(w.c));
	m.term = rcore_term(w.c);
	m.number = rcore_confirm(w.c, ++w.now);
	rcore_receive(w.c, ++w.now, 2, &m);
	w.nsent = 0;
	rcore_tick(w.c, w.now += 200);
	ck_assert_uint_gt(w.nsent, 0);
	ck_assert_uint_eq(w.applied, 2);
	ck_assert_uint_lt(rcore_confirmed(w.c), m.number);
	said.term = m.term;
	ck_assert(!rcore_witnessed(w.c, &said));
	rcore_resume(w.c, ++w.now);
	ck_assert(rcore_witnessed(w.c, &said));
	ck_assert_ptr_eq(w.done, &w);
	ck_assert_uint_eq(rcore_confirmed(w.c), m.number);
	rcore_free(w.c);

	setup(&w, 1, 2, 1);
	ck_assert(!rcore_pause(w.c));
	rcore_free(w.c);
}
END_TEST

START_TEST(witness_counts_as_one_vote_in_the_present_term)
{
	static const struct {
		unsigned servers, voters, sender;
		bool accepted;
	} t[] = {
		{ 3, 3, 2, true }, { 2, 2, 2, true }, { 4, 3, 3, true },
		{ 4, 3, 4, false }, { 4, 4, 2, false }, { 5, 5, 2, false },
		{ 3, 3, 1, false }, { 3, 3, 9, false }
	};
	struct witness said;
	struct world w;

	for (size_t i = 0; i < NELEM(t); i++) {
		setup(&w, 1, t[i].servers, t[i].voters);
		elect(&w);
		said = (struct witness){ .server = t[i].sender, .leader = 1,
		    .term = rcore_term(w.c) };
		ck_assert(!rcore_witnessed(w.c, &said));
		rcore_persisted(w.c, ++w.now, 2);
		for (unsigned id = 2; id <= t[i].servers; id++)
			appended(&w, id, 2);
		ck_assert(rcore_established(w.c));
		ck_assert(rcore_witnessed(w.c, &said) == t[i].accepted);
		said.term++;
		ck_assert(!rcore_witnessed(w.c, &said));
		said.term--;
		said.leader = 9;
		ck_assert(!rcore_witnessed(w.c, &said));
		ck_assert_uint_eq(rcore_witness(w.c).server, 0);
		rcore_free(w.c);
	}
}
END_TEST

START_TEST(followers_are_told_at_once_what_is_committed)
{
	struct log_entry e = command(1);
	struct world w;
	size_t n;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	ck_assert_uint_eq(rcore_commit(w.c), 2);
	n = w.nsent;
	w.now = rcore_timeout(w.c);
	rcore_tick(w.c, w.now);
	/* Who has not said that it has the entry could not use it. */
	ck_assert_uint_eq(w.nsent, n + 1);
	ck_assert_uint_eq(w.last_sent_to, 2);
	ck_assert_int_eq(w.sent.type, PEER_APPEND);
	ck_assert_uint_eq(w.sent.index, 2);
	ck_assert_uint_eq(w.sent.commit, 2);
	ck_assert_uint_eq(w.sent.n, 0);
	ck_assert_uint_ge(rcore_timeout(w.c), w.now + 50);
	appended(&w, 3, 2);
	w.now = rcore_timeout(w.c);
	rcore_tick(w.c, w.now);
	ck_assert_uint_eq(w.nsent, n + 2);
	ck_assert_uint_eq(w.last_sent_to, 3);
	/* What is written at once brings it; then nobody is told apart. */
	ck_assert_int_eq(rcore_propose(w.c, e.p, e.len, NULL), 0);
	rcore_flush(w.c, ++w.now);
	rcore_persisted(w.c, w.now, 3);
	appended(&w, 2, 3);
	ck_assert_int_eq(rcore_propose(w.c, e.p, e.len, NULL), 0);
	n = w.nsent;
	rcore_flush(w.c, w.now);
	ck_assert_uint_gt(w.nsent, n);
	ck_assert_uint_eq(w.sent.commit, 3);
	n = w.nsent;
	rcore_tick(w.c, ++w.now);
	ck_assert_uint_eq(w.nsent, n);
	rcore_free(w.c);
}
END_TEST

/* With each heartbeat it would be sent all again, for as long as it is full. */
START_TEST(who_takes_no_entries_is_sent_one_at_a_time)
{
	struct log_entry e = command(1);
	struct world w;
	int i;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	appended(&w, 3, 2);
	for (i = 0; i < 5; i++)
		ck_assert_int_eq(rcore_propose(w.c, e.p, e.len, NULL), 0);
	rcore_flush(w.c, ++w.now);
	ck_assert_uint_eq(w.last_sent_to, 3);
	ck_assert_uint_eq(w.sent.n, 5);
	rcore_persisted(w.c, w.now, 7);
	for (i = 0; i < 50; i++) {
		appended(&w, 2, 7);
		w.now = rcore_timeout(w.c);
		rcore_tick(w.c, w.now);
		ck_assert(w.last_sent_to != 3 || w.sent.n <= 1);
	}
	ck_assert_uint_eq(w.last_sent_to, 3);
	ck_assert_uint_eq(w.sent.index, 2);
	ck_assert_uint_eq(w.sent.n, 1);
	appended(&w, 3, 3);
	ck_assert_uint_eq(w.sent.index, 3);
	ck_assert_uint_eq(w.sent.n, 4);
	rcore_free(w.c);
}
END_TEST

#define LARGE (2u << 20)	/* more than is kept for followers */

static void
write_one(struct world *w, size_t len)
{
	static const uint8_t bytes[LARGE];
	uint64_t last;

	ck_assert_int_eq(rcore_propose(w->c, bytes, len, NULL), 0);
	rcore_flush(w->c, ++w->now);
	last = rcore_last_index(w->c);
	rcore_persisted(w->c, w->now, last);
	appended(w, 2, last);
	ck_assert_uint_eq(w->applied, last);
}

/* ---- strangers, and numbers that nobody counts to ---- */

#define STRANGER 99

/* Of each type, in that term; the number that any refused with a reason. */
static unsigned
say_all(struct world *w, uint64_t from, uint64_t term)
{
	struct peer_msg m;
	unsigned type, n = 0;

	for (type = PEER_APPEND; type <= PEER_CONFIRMED; type++) {
		memset(&m, 0, sizeof(m));
		m.type = (enum peer_type)type;
		m.term = term;
		m.index = m.index_term = 1;
		m.candidate = from;
		m.flags = PEER_DISRUPT | PEER_GRANTED;
		n += rcore_receive(w->c, ++w->now, from, &m) != NULL;
	}
	return n;
}

START_TEST(stranger_neither_raises_the_term_nor_deposes_a_leader)
{
	struct world w;

	/* A follower, before it heard a leader and after. */
	setup(&w, 1, 3, 3);
	ck_assert_uint_eq(say_all(&w, STRANGER, 5), 0);
	ck_assert_uint_eq(rcore_term(w.c), 1);
	w.now += 5000;
	append(&w, 2, 1, 1, 1, 1, NULL, 0);
	say_all(&w, STRANGER, 5);
	ck_assert_uint_eq(rcore_term(w.c), 1);
	ck_assert_uint_eq(rcore_leader(w.c), 2);
	ck_assert_uint_eq(w.vote, 0);
	rcore_free(w.c);

	setup(&w, 1, 3, 3);
	elect(&w);
	say_all(&w, STRANGER, 5);
	ck_assert(rcore_state(w.c) == RCORE_LEADER);
	ck_assert_uint_eq(rcore_term(w.c), 2);
	/* One of the membership may. */
	append(&w, 3, 5, 1, 1, 1, NULL, 0);
	ck_assert_uint_eq(rcore_leader(w.c), 3);
	ck_assert_uint_eq(rcore_term(w.c), 5);
	rcore_free(w.c);
}
END_TEST

/* It was away while servers 4 and 5 were added, and 4 leads now. */
START_TEST(server_that_was_away_learns_of_a_leader_that_it_did_not_know)
{
	struct log_entry e = change(2, 5);
	struct world w;

	setup(&w, 1, 3, 3);
	append(&w, 4, 2, 1, 1, 1, &e, 1);
	ck_assert_uint_eq(rcore_nservers(w.c), 3);
	w.now += 1000;
	e = change(2, 5);
	append(&w, 4, 2, 1, 1, 1, &e, 1);
	ck_assert_uint_eq(rcore_leader(w.c), 4);
	ck_assert_uint_eq(rcore_nservers(w.c), 5);
	rcore_free(w.c);
}
END_TEST

START_TEST(absurd_term_is_refused_from_anybody)
{
	struct world w;

	setup(&w, 1, 3, 3);
	elect(&w);
	ck_assert_uint_eq(say_all(&w, 2, LOG_NUMBER_MAX - 1), PEER_CONFIRMED);
	ck_assert_uint_eq(say_all(&w, 2, 2 + RCORE_TERM_JUMP + 1),
	    PEER_CONFIRMED);
	ck_assert_uint_eq(rcore_term(w.c), 2);
	ck_assert(rcore_state(w.c) == RCORE_LEADER);
	ck_assert_uint_eq(say_all(&w, 2, 2 + RCORE_TERM_JUMP), 0);
	ck_assert_uint_eq(rcore_term(w.c), 2 + RCORE_TERM_JUMP);
	rcore_free(w.c);
}
END_TEST

/* An index that the leader has not, and a round that was never begun. */
START_TEST(answers_of_the_impossible_change_nothing)
{
	struct peer_msg m;
	struct world w;
	uint64_t round;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 3, LOG_NUMBER_MAX - 1);
	ck_assert_uint_le(rcore_commit(w.c), 2);
	w.now = rcore_timeout(w.c);
	rcore_tick(w.c, w.now);
	appended(&w, 2, 2);
	ck_assert_uint_eq(rcore_commit(w.c), 2);
	memset(&m, 0, sizeof(m));
	m.type = PEER_CONFIRMED;
	m.term = 2;
	m.number = 1000;
	rcore_receive(w.c, ++w.now, 3, &m);
	round = rcore_confirm(w.c, ++w.now);
	ck_assert_uint_lt(rcore_confirmed(w.c), round);
	rcore_free(w.c);
}
END_TEST

static void
take_snapshot(struct world *w)
{
	struct log_snapshot s;

	memset(&s, 0, sizeof(s));
	s.index = rcore_applied(w->c);
	s.term = rcore_applied_term(w->c);
	s.conf = rcore_conf_bytes(w->c, &s.conf_len, &s.conf_index);
	rcore_snapshot(w->c, ++w->now, &s);
}

/* Server 3 is there, and lacks whatever it is sent; others write all the time. */
static void
lag(struct world *w, uint64_t ms)
{
	struct peer_msg m;

	memset(&m, 0, sizeof(m));
	m.type = PEER_APPENDED;
	m.term = rcore_term(w->c);
	m.index = 1;
	for (ms += w->now; w->now < ms; w->now += 10) {
		w->behind = 0;
		write_one(w, 8);
		rcore_tick(w->c, w->now);
		if ((m.rejected = w->behind) > 1)
			rcore_receive(w->c, ++w->now, 3, &m);
	}
}

/* The engine takes answers that name the newer one for late ones. */
START_TEST(lost_snapshot_is_sent_again_though_there_is_a_newer_one)
{
	struct world w;
	size_t n;

	setup(&w, 1, 3, 3);
	elect(&w);
	rcore_persisted(w.c, ++w.now, 2);
	appended(&w, 2, 2);
	appended(&w, 3, 1);
	write_one(&w, LARGE);
	write_one(&w, LARGE);
	take_snapshot(&w);
	lag(&w, 1000);
	ck_assert_uint_gt(n = w.nsnapshots, 0);
	write_one(&w, LARGE);
	write_one(&w, LARGE);
	take_snapshot(&w);
	lag(&w, 30000);
	ck_assert_uint_gt(w.nsnapshots, n);
	rcore_free(w.c);
}
END_TEST

/* Makes server 1 the leader of three, which all have entry 2. */
static void
lead(struct world *w)
{
	setup(w, 1, 3, 3);
	elect(w);
	rcore_persisted(w->c, ++w->now, 2);
	appended(w, 2, 2);
	appended(w, 3, 2);
}

/* Server 3 rejects what follows that index, and reports its last entry. */
static void
reject(struct world *w, uint64_t rejected, uint64_t last)
{
	rcore_receive(w->c, ++w->now, 3, &(struct peer_msg){
	    .type = PEER_APPENDED, .term = 2, .rejected = rejected,
	    .index = last });
}

START_TEST(follower_that_lost_entries_gets_them_again)
{
	struct rcore_server s;
	struct world w;

	lead(&w);
	write_one(&w, 8);
	write_one(&w, 8);
	appended(&w, 3, 4);
	reject(&w, 4, 2);
	w.nsent = 0;
	reject(&w, w.behind, 2);
	/* The writes come first, and the membership has its own message. */
	ck_assert_uint_eq(w.nsent, 2);
	ck_assert_uint_eq(w.behind, 4);
	ck_assert_uint_eq(w.sent.n, 1);
	rcore_server(w.c, 2, &s);
	ck_assert_uint_eq(s.match, 0);
	rcore_server(w.c, 1, &s);
	ck_assert_uint_eq(s.match, 4);
	rcore_free(w.c);
}
END_TEST

START_TEST(late_rejections_cost_one_entry_and_no_election)
{
	struct rcore_server s;
	struct world w;

	for (unsigned voters = 2; voters <= 3; voters++) {
		setup(&w, 1, 3, voters);
		elect(&w);
		rcore_persisted(w.c, ++w.now, 2);
		appended(&w, 2, 2);
		for (int i = 0; i < 5; i++) {
			appended(&w, 3, 2);
			reject(&w, 2, 1);
		}
		ck_assert_uint_eq(rcore_last_index(w.c), 3);
		write_one(&w, 8);
		ck_assert(!rcore_changing(w.c));
		ck_assert_uint_eq(rcore_term(w.c), 2);
		ck_assert_uint_eq(rcore_nservers(w.c), 3);
		rcore_server(w.c, 2, &s);
		ck_assert_uint_eq(s.id, 3);
		ck_assert_int_eq(s.voter, voters == 3);
		rcore_free(w.c);
	}
}
END_TEST

START_TEST(leader_steps_down_if_it_cannot_readmit_a_needed_voter)
{
	struct world w;
	size_t len;
	uint8_t *conf = members(4, 3, &len);

	lead(&w);
	ck_assert_int_eq(rcore_change(w.c, w.now, conf, len), 0);
	for (int i = 0; i < 30; i++) {
		reject(&w, 2, 1);
		rcore_tick(w.c, w.now += 100);
	}
	ck_assert_int_ne(rcore_state(w.c), RCORE_LEADER);
	ck_assert_ptr_null(rcore_broken(w.c));
	free(conf);
	rcore_free(w.c);
}
END_TEST

START_TEST(leader_keeps_what_a_member_lacks_up_to_a_limit)
{
	struct world w;

	for (size_t writes = 3; writes <= 4; writes++) {
		lead(&w);
		rcore_extend_window(w.c, 3 * LARGE);
		for (size_t i = 0; i < writes; i++)
			write_one(&w, LARGE);
		take_snapshot(&w);
		w.nsent = 0;
		reject(&w, 4, 2);
		ck_assert_uint_eq(w.nsnapshots, writes == 4);
		ck_assert_uint_eq(w.nsent, writes == 4 ? 0 : 3);
		rcore_free(w.c);
	}
}
END_TEST

START_TEST(leader_drops_what_all_members_have)
{
	struct world w;

	lead(&w);
	rcore_extend_window(w.c, 10 * LARGE);
	for (uint64_t index = 3; index <= 5; index++) {
		write_one(&w, LARGE);
		appended(&w, 3, index);
	}
	take_snapshot(&w);
	reject(&w, 5, 2);
	reject(&w, w.behind, 2);
	ck_assert_uint_eq(w.nsnapshots, 1);
	rcore_free(w.c);
}
END_TEST

START_TEST(leader_without_a_committed_entry_replaces_nothing)
{
	static const struct {
		uint64_t	prev, prev_term;
		size_t		size;	/* a large entry leaves the memory */
		bool		diverged;
	} cases[] = {
		{ 2, 2, 8, true }, { 3, 2, 8, true }, { 4, 3, 8, true },
		{ 2, 2, LARGE, true }, { 5, 1, 8, true },
		{ 4, 2, 8, false }, { 4, 2, LARGE, false }
	};
	struct log_entry e = command(3);
	struct world w;

	for (size_t i = 0; i < NELEM(cases); i++) {
		lead(&w);
		write_one(&w, cases[i].size);
		write_one(&w, cases[i].size);
		take_snapshot(&w);
		w.kept = 0;
		append(&w, 2, 3, cases[i].prev, cases[i].prev_term, 2, &e, 1);
		ck_assert_ptr_null(rcore_broken(w.c));
		ck_assert_int_eq(rcore_diverged(w.c), cases[i].diverged);
		ck_assert_uint_eq(w.kept, cases[i].diverged ? 0 : 5);
		rcore_free(w.c);
	}
}
END_TEST

START_TEST(refused_pre_vote_names_the_higher_term)
{
	struct peer_msg m = { .type = PEER_VOTE, .term = 9, .candidate = 3,
	    .index = 1, .index_term = 1 };
	struct world w;

	setup(&w, 1, 3, 3);
	rcore_receive(w.c, w.now, 3, &m);
	m.term = m.candidate = m.index = 2;
	m.flags = PEER_PRE_VOTE;
	rcore_receive(w.c, w.now, 2, &m);
	ck_assert_uint_eq(w.sent.flags, PEER_PRE_VOTE);
	ck_assert_uint_eq(w.sent.term, 9);
	rcore_free(w.c);
}
END_TEST

/* Starts from five entries, of which three are known to be committed. */
static void
restart(struct world *w, bool rescued)
{
	struct rcore_conf conf = { .id = 1, .election_ms = 1000, .skip = 500,
	    .heartbeat_ms = 100, .window = 1u << 20, .rescued = rescued };
	struct rcore_ops ops = { on_meta, on_append, on_send, on_snapshot,
	    on_want, on_apply, on_lost, w };
	struct log_entry e[] = { change(1, 3), change(2, 4), change(2, 5),
	    change(2, 4), change(2, 3) };

	for (size_t i = 0; i < NELEM(e); i++)
		e[i].index = i + 1;
	e[3].commit = 3;
	*w = (struct world){ .now = 1000, .c = rcore_new(&conf, &ops) };
	ck_assert_int_eq(rcore_start(w->c, w->now, 2, 0, NULL, e, NELEM(e)), 0);
}

START_TEST(only_the_first_election_skips_terms)
{
	struct peer_msg m = { .type = PEER_VOTED,
	    .flags = PEER_PRE_VOTE | PEER_GRANTED };
	struct world w;

	restart(&w, false);
	for (uint64_t term = 503; term <= 504; term++) {
		rcore_tick(w.c, w.now += 3000);
		m.term = w.sent.term;
		rcore_receive(w.c, w.now, 2, &m);
		ck_assert_uint_eq(w.term, term);
		ck_assert_uint_eq(w.sent.term, term);
	}
	rcore_free(w.c);
}
END_TEST

START_TEST(replayed_entries_are_replaced_only_after_a_rescue)
{
	struct log_entry e = command(3);
	struct world w;

	restart(&w, false);
	ck_assert_uint_eq(w.applied, 3);
	append(&w, 2, 3, 3, 2, 3, &e, 1);
	ck_assert(!rcore_diverged(w.c));
	ck_assert_uint_eq(rcore_nservers(w.c), 5);
	rcore_free(w.c);

	restart(&w, false);
	append(&w, 2, 3, 1, 1, 1, &e, 1);
	ck_assert(rcore_diverged(w.c));
	ck_assert_uint_eq(w.applied, 5);
	ck_assert_uint_eq(w.kept, 0);
	rcore_free(w.c);

	restart(&w, true);
	append(&w, 2, 3, 1, 1, 2, &e, 1);
	ck_assert(!rcore_diverged(w.c));
	ck_assert_uint_eq(w.applied, 2);
	ck_assert_uint_eq(rcore_nservers(w.c), 3);
	rcore_free(w.c);
}
END_TEST

/* The message that replaces the last memberships may commit the one before. */
START_TEST(rescued_server_keeps_the_last_membership_that_remains)
{
	struct log_entry e = command(3);
	struct world w;

	for (uint64_t commit = 1; commit <= 4; commit++) {
		restart(&w, true);
		append(&w, 2, 3, 3, 2, commit, &e, 1);
		ck_assert_uint_eq(w.applied, commit);
		ck_assert_uint_eq(rcore_nservers(w.c), 5);
		append(&w, 2, 3, 4, 3, 4, NULL, 0);
		ck_assert_uint_eq(rcore_nservers(w.c), 5);
		ck_assert(!rcore_changing(w.c));
		rcore_free(w.c);
	}
}
END_TEST

UNIT_MAIN("catalogd_raft_core",
    rescued_server_keeps_the_last_membership_that_remains,
    refused_pre_vote_names_the_higher_term,
    only_the_first_election_skips_terms,
    replayed_entries_are_replaced_only_after_a_rescue,
    leader_without_a_committed_entry_replaces_nothing,
    leader_keeps_what_a_member_lacks_up_to_a_limit,
    leader_drops_what_all_members_have,
    follower_that_lost_entries_gets_them_again,
    late_rejections_cost_one_entry_and_no_election,
    leader_steps_down_if_it_cannot_readmit_a_needed_voter,
    membership_behind_a_command_is_committed,
    membership_behind_a_command_is_rolled_back,
    control_the_engine_gives_it_a_wrong_index,
    rollback_ends_at_the_membership_before_it,
    commit_index_stays_at_a_late_message,
    control_the_engine_takes_it_back,
    server_without_a_vote_gives_it_when_asked,
    late_answer_to_a_pre_vote_raises_no_term,
    refused_candidate_does_not_delay_the_election,
    only_voter_leads_in_a_term_of_its_own,
    entries_of_older_terms_are_not_committed_by_counting,
    membership_waits_for_an_entry_of_the_term,
    non_voters_neither_delay_nor_make_a_commit,
    non_voter_starts_no_election,
    leadership_is_not_transferred_to_a_non_voter,
    leadership_is_confirmed_by_a_majority_asked_after,
    confirmation_asks_only_the_quickest_quorum,
    paused_leader_sends_heartbeats_but_confirms_no_old_state,
    witness_counts_as_one_vote_in_the_present_term,
    followers_are_told_at_once_what_is_committed,
    who_takes_no_entries_is_sent_one_at_a_time,
    stranger_neither_raises_the_term_nor_deposes_a_leader,
    server_that_was_away_learns_of_a_leader_that_it_did_not_know,
    absurd_term_is_refused_from_anybody,
    answers_of_the_impossible_change_nothing,
    proposer_hears_that_the_next_leader_has_committed,
    proposer_hears_that_the_next_leader_has_not,
    proposal_during_a_transfer_comes_back_unlogged,
    lost_snapshot_is_sent_again_though_there_is_a_newer_one)
