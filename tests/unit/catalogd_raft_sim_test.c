/*
 * Runs of the simulation of catalogd_raft_sim.h, and Figure 8 by hand.
 * RAFT_SIM_SEEDS says how many of each kind; RAFT_SIM_SEED runs one alone.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/catalogd_raft_sim_i.h"
#include "tests/unit/common_unit.h"

static unsigned
seeds(unsigned fallback)
{
	const char *v = getenv("RAFT_SIM_SEEDS");

	return v != NULL ? (unsigned)strtoul(v, NULL, 10) : fallback;
}

static void
run_seeds(struct sim_conf c, unsigned n)
{
	const char *one = getenv("RAFT_SIM_SEED");
	struct sim_result r, sum;
	unsigned i;

	memset(&sum, 0, sizeof(sum));
	for (i = 1; i <= n; i++) {
		c.seed = one != NULL ? strtoull(one, NULL, 10) : i;
		sim_run(&c, &r);
		ck_assert_msg(r.broken == NULL, "%u servers, seed %llu: %s "
		    "(at %llu ms)", c.servers, (unsigned long long)c.seed,
		    r.broken, (unsigned long long)r.broken_ms);
		sum.entries += r.entries;
		sum.acked += r.acked;
		sum.elections += r.elections;
		sum.crashes += r.crashes;
		sum.installs += r.installs;
		sum.changes += r.changes;
		sum.confirms += r.confirms;
		sum.witnessed += r.witnessed;
		sum.stalls += r.stalls;
	}
	if (getenv("RAFT_SIM_SEEDS") != NULL)
		printf("# %u servers, %u runs: %llu entries, %llu acked, %llu "
		    "elections, %llu crashes, %llu snapshots sent, %llu "
		    "changes, %llu confirmed, %llu witnessed\n", c.servers, n,
		    (unsigned long long)sum.entries,
		    (unsigned long long)sum.acked,
		    (unsigned long long)sum.elections,
		    (unsigned long long)sum.crashes,
		    (unsigned long long)sum.installs,
		    (unsigned long long)sum.changes,
		    (unsigned long long)sum.confirms,
		    (unsigned long long)sum.witnessed);
	/* A test in which nothing happens says nothing. */
	ck_assert_uint_gt(sum.acked, 100);
	ck_assert_uint_gt(sum.elections, n);
	ck_assert_uint_gt(sum.crashes, n);
	ck_assert_uint_gt(sum.confirms, n);
	ck_assert(c.long_entries == 0 || sum.stalls > n);
	/* Two servers are no quorum of five. */
	if (c.first == 5)
		ck_assert_uint_eq(sum.witnessed, 0);
	else
		ck_assert_uint_gt(sum.witnessed, n);
}

START_TEST(three_servers_agree_over_connections_that_break)
{
	struct sim_conf c = { .servers = 3, .first = 3, .ms = 20000,
	    .ordered = true, .faults = true };

	run_seeds(c, seeds(40));
}
END_TEST

/* Few endings have a deadlock to resolve, so this takes many short runs. */
START_TEST(two_of_three_servers_always_elect_a_leader)
{
	struct sim_conf c = { .servers = 3, .first = 3, .ms = 2500,
	    .ordered = true, .faults = true };

	run_seeds(c, seeds(400));
}
END_TEST

START_TEST(five_servers_agree_whatever_the_network_does)
{
	struct sim_conf c = { .servers = 5, .first = 5, .ms = 20000,
	    .faults = true };

	run_seeds(c, seeds(25));
}
END_TEST

START_TEST(memberships_change_under_faults)
{
	struct sim_conf c = { .servers = 7, .first = 3, .ms = 20000,
	    .ordered = true, .faults = true, .membership = true };

	run_seeds(c, seeds(25));
}
END_TEST

START_TEST(memberships_change_whatever_the_network_does)
{
	struct sim_conf c = { .servers = 5, .first = 1, .ms = 20000,
	    .faults = true, .membership = true };

	run_seeds(c, seeds(25));
}
END_TEST

/* The control: the checks find a server that lies about its disk. */
START_TEST(acknowledging_before_it_is_durable_is_found)
{
	struct sim_conf c = { .servers = 3, .first = 3, .ms = 20000,
	    .ordered = true, .faults = true, .lies = true };
	struct sim_result r;
	unsigned found = 0;

	for (c.seed = 1; c.seed <= 10; c.seed++) {
		sim_run(&c, &r);
		found += r.broken != NULL;
	}
	ck_assert_uint_gt(found, 0);
}
END_TEST

/* These runs have one to five voters, and servers without a vote. */
static const struct sim_conf with_pauses = { .servers = 5, .first = 3,
    .ms = 10000, .ordered = true, .faults = true, .membership = true,
    .pauses = true };

START_TEST(forwarded_reads_are_never_stale)
{
	struct sim_conf c = with_pauses;

	run_seeds(c, seeds(50));
	c.servers = c.first;
	c.membership = false;
	run_seeds(c, seeds(25));
}
END_TEST

/* The controls, with the seeds of the test above. */
START_TEST(each_wrong_use_of_a_witness_causes_a_stale_read)
{
	struct sim_conf c = with_pauses;
	struct sim_result r;

	for (c.read_bug = READ_BUG_TRUST; c.read_bug <= READ_BUG_REUSE;
	    c.read_bug++) {
		c.seed = 0;
		do {
			ck_assert_msg(++c.seed <= 50, "bug %d is not found",
			    c.read_bug);
			sim_run(&c, &r);
		} while (r.broken == NULL);
		ck_assert_str_eq(r.broken, SIM_STALE_READ);
	}
}
END_TEST

/* ---- Figure 8 of the paper, step by step ---- */

#define STEP_MS 5000

static struct node *
leader_of(struct sim *s)
{
	struct node *l = NULL, *n;
	unsigned i;

	for (i = 0; i < s->conf.servers; i++) {
		n = &s->node[i];
		if (n->up && rcore_state(n->c) == RCORE_LEADER &&
		    (l == NULL || rcore_term(n->c) > rcore_term(l->c)))
			l = n;
	}
	return l;
}

/* Those, and nobody else, hear each other. */
static void
only(struct sim *s, unsigned set)
{
	unsigned i;

	for (i = 0; i < s->conf.servers; i++)
		s->side[i] = (set & 1u << i) != 0 ? 0 : 1 + (int)i;
}

/* Runs until one of those leads in a term above that one. */
static struct node *
elected(struct sim *s, unsigned set, uint64_t above)
{
	uint64_t limit = s->now + STEP_MS;
	struct node *l;

	only(s, set);
	do {
		sim_step(s);
		l = leader_of(s);
		if (l != NULL && (set & 1u << l->i) != 0 &&
		    rcore_term(l->c) > above)
			return l;
	} while (s->now < limit && s->res->broken == NULL);
	ck_abort_msg("no leader");
}

static void
run_ms(struct sim *s, uint64_t ms)
{
	for (ms += s->now; s->now < ms; )
		sim_step(s);
}

/* Down for as long as it is to be. */
static void
stop(struct node *n)
{
	node_crash(n);
	n->down_until = UINT64_MAX;
}

/* What it has is durable, and nothing leaves it. */
static void
run_disk(struct node *n)
{
	while (n->jobs != NULL) {
		n->jobs->at = n->sim->now;
		node_disk_run(n);
	}
}

/*
 * A writes on B too and stops.  C is elected by the others, writes on itself
 * alone and stops.  A or B is elected and gives D what A wrote, not what it
 * wrote itself: most have the entry now, nobody may believe it committed.  For
 * C comes back, has the higher term, and is elected by those without A and B.
 */
static void
figure_8(bool counts, struct sim_result *r)
{
	struct sim_conf c = { .seed = 8, .servers = 5, .first = 5,
	    .ordered = true, .counts = counts };
	struct sim *s = sim_new(&c, r);
	struct node *a, *b, *x, *l;
	unsigned rest;

	a = elected(s, 31, 0);
	run_ms(s, 200);
	b = &s->node[(a->i + 1) % 5];
	rest = 31u & ~(1u << a->i | 1u << b->i);
	s->quiet = true;
	only(s, 1u << a->i | 1u << b->i);
	sim_propose(a);
	run_ms(s, 20);
	stop(a);
	/* Nobody hears of the entry that each writes when elected. */
	x = elected(s, rest, rcore_term(b->c));
	run_disk(x);
	stop(x);
	a->down_until = 0;
	l = elected(s, 31u & ~(1u << x->i), x->term);
	ck_assert(l == a || l == b);
	s->mute_term = rcore_term(l->c);
	run_ms(s, 200);
	stop(a);
	stop(b);
	s->mute_term = 0;
	x->down_until = 0;
	ck_assert(elected(s, rest, x->term) == x);
	a->down_until = b->down_until = 0;
	only(s, 31);
	run_ms(s, 2000);
	sim_end(s);
}

START_TEST(entry_of_an_older_term_that_most_have_may_be_replaced)
{
	struct sim_result r;

	figure_8(false, &r);
	ck_assert_msg(r.broken == NULL, "%s", r.broken);
	/* The control: a leader that counts, and another entry comes later. */
	figure_8(true, &r);
	ck_assert_ptr_nonnull(r.broken);
}
END_TEST

/* ---- a deposed leader, step by step ---- */

static bool
forward_read(struct node *from, struct node *to)
{
	struct sim_read r;

	sim_read_begin(from, &r);
	return sim_read_end(to, &r);
}

/*
 * The leader is paused, together with as many followers as a minority allows.
 * The others elect a leader and commit.  Then every server sends a read to the
 * old leader, which has not noticed anything.
 */
static void
read_from_deposed(unsigned servers, enum read_bug bug, struct sim_result *r)
{
	struct sim_conf c = { .seed = 1, .servers = servers, .first = servers,
	    .ordered = true };
	struct sim *s = sim_new(&c, r);
	unsigned i, all = (1u << servers) - 1, awake = all;
	struct node *old = elected(s, all, 0), *n;

	run_ms(s, 200);
	n = &s->node[((unsigned)old->i + 1) % servers];
	ck_assert(forward_read(n, old) == (servers == 3));
	for (i = 0; i < servers / 2; i++) {
		n = &s->node[((unsigned)old->i + i) % servers];
		n->paused_until = UINT64_MAX;
		awake &= ~(1u << n->i);
	}
	(void)elected(s, awake, rcore_term(old->c));
	run_ms(s, 200);
	ck_assert(rcore_established(old->c) && old->applied < s->acked);
	s->conf.read_bug = bug;
	for (i = 0; i < servers; i++)
		(void)forward_read(&s->node[i], old);
	sim_end(s);
}

START_TEST(deposed_leader_accepts_no_witness)
{
	static const struct { unsigned servers; enum read_bug bug; } t[] = {
		{ 3, READ_BUG_TRUST }, { 3, READ_BUG_TERM },
		{ 5, READ_BUG_TRUST }, { 5, READ_BUG_QUORUM }
	};
	struct sim_result r;

	for (size_t i = 0; i < NELEM(t); i++) {
		read_from_deposed(t[i].servers, READ_BUG_NONE, &r);
		ck_assert_msg(r.broken == NULL, "%s", r.broken);
		read_from_deposed(t[i].servers, t[i].bug, &r);
		ck_assert_str_eq(r.broken, SIM_STALE_READ);
	}
}
END_TEST

/* ---- long entries ---- */

static const struct sim_conf with_long_entries = { .servers = 3, .first = 3,
    .ms = 10000, .ordered = true, .faults = true, .long_entries = 100 };

START_TEST(servers_agree_under_faults_during_long_entries)
{
	struct sim_conf c = with_long_entries;

	run_seeds(c, seeds(25));
	c.servers = 5;
	c.membership = c.pauses = true;
	run_seeds(c, seeds(15));
	c.ordered = false;
	run_seeds(c, seeds(15));
}
END_TEST

/* The control, with the seeds of the test above. */
START_TEST(heartbeat_that_acknowledges_is_found)
{
	struct sim_conf c = with_long_entries;
	struct sim_result r;

	c.pulse_bug = PULSE_BUG_ACK;
	do {
		ck_assert_uint_le(++c.seed, 25);
		sim_run(&c, &r);
	} while (r.broken == NULL);
	ck_assert_str_eq(r.broken, SIM_NOT_DURABLE);
}
END_TEST

/* Returns the number of further elections and of timeouts in runs without faults. */
static uint64_t
elections_by_long_entries(enum pulse_bug bug)
{
	struct sim_conf c = { .ms = 6000, .ordered = true, .pulse_bug = bug };
	struct sim_result r;
	uint64_t elections = 0;
	struct sim *s;

	for (c.seed = 1; c.seed <= 12; c.seed++) {
		c.servers = c.first = c.seed % 2 == 0 ? 3 : 5;
		c.long_entries = c.seed % 3 == 0 ? 1 : 30;
		s = sim_new(&c, &r);
		run_ms(s, c.ms);
		ck_assert_msg(r.broken == NULL, "%s", r.broken);
		ck_assert_uint_gt(r.stalls, c.servers);
		elections += r.elections - 1 + r.timeouts;
		sim_end(s);
	}
	return elections;
}

START_TEST(long_entries_cause_no_election)
{
	ck_assert_uint_eq(elections_by_long_entries(PULSE_BUG_NONE), 0);
	ck_assert_uint_gt(elections_by_long_entries(PULSE_BUG_SILENT), 0);
	ck_assert_uint_gt(elections_by_long_entries(PULSE_BUG_CLOCK), 0);
}
END_TEST

/* Returns a cluster of three whose leader has committed entries. */
static struct sim *
three_with_leader(enum pulse_bug bug, struct sim_result *r, struct node **leader)
{
	struct sim_conf c = { .seed = 1, .servers = 3, .first = 3,
	    .ordered = true, .pulse_bug = bug };
	struct sim *s = sim_new(&c, r);

	*leader = elected(s, 7, 0);
	run_ms(s, 200);
	return s;
}

START_TEST(series_of_stalls_hides_no_dead_leader)
{
	struct sim_result r;
	struct node *old, *n;
	struct sim *s = three_with_leader(PULSE_BUG_NONE, &r, &old);

	stop(old);
	n = &s->node[(old->i + 1) % 3];
	run_ms(s, 10);
	for (int i = 0; rcore_leader(n->c) == sim_node_id(old->i); i++) {
		ck_assert_int_le(i, 2 * ELECTION_MS / (HEARTBEAT_MS / 2));
		sim_stall(n, 4 * ELECTION_MS);
		run_ms(s, 4 * ELECTION_MS);
	}
	sim_end(s);
}
END_TEST

/*
 * The followers' heartbeats wait in the sockets of a stalled leader.  The
 * followers then lose it, elect another and commit.  The old leader gets a read
 * just before it finds those heartbeats.
 */
static void
confirm_after_stall(enum pulse_bug bug, struct sim_result *r)
{
	struct node *old;
	struct sim *s = three_with_leader(bug, r, &old);

	for (int i = 0; i < 3; i++)
		sim_stall(&s->node[i], i == old->i ? STEP_MS : ELECTION_MS);
	run_ms(s, ELECTION_MS);
	(void)elected(s, 7u & ~(1u << old->i), rcore_term(old->c));
	run_ms(s, old->stalled_until - s->now - 1);
	ck_assert(rcore_established(old->c) && old->applied < s->acked);
	old->confirm_number = 0;
	sim_confirm(old);
	run_ms(s, 2 * ELECTION_MS);
	ck_assert(!rcore_established(old->c));
	sim_end(s);
}

START_TEST(heartbeats_of_long_entries_confirm_no_read)
{
	struct sim_result r;

	confirm_after_stall(PULSE_BUG_NONE, &r);
	ck_assert_msg(r.broken == NULL, "%s", r.broken);
	confirm_after_stall(PULSE_BUG_CONFIRM, &r);
	ck_assert_pstr_eq(r.broken, SIM_STALE_LEADER);
}
END_TEST

UNIT_MAIN("catalogd_raft_sim",
    three_servers_agree_over_connections_that_break,
    two_of_three_servers_always_elect_a_leader,
    five_servers_agree_whatever_the_network_does,
    memberships_change_under_faults,
    memberships_change_whatever_the_network_does,
    acknowledging_before_it_is_durable_is_found,
    forwarded_reads_are_never_stale,
    each_wrong_use_of_a_witness_causes_a_stale_read,
    entry_of_an_older_term_that_most_have_may_be_replaced,
    deposed_leader_accepts_no_witness,
    servers_agree_under_faults_during_long_entries,
    heartbeat_that_acknowledges_is_found,
    long_entries_cause_no_election,
    series_of_stalls_hides_no_dead_leader,
    heartbeats_of_long_entries_confirm_no_read)
