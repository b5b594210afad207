/*
 * The probes of hosts, in a simulated network under virtual time.  Every probe
 * and every verdict is checked against the rules in dnsd(8), by an observer that
 * sees only the packets.  SEED selects other random faults.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/base/util.h"
#include "dnsd/reach.h"
#include "tests/unit/common_unit.h"

/* Host k is 10.0.0.k.  Host 0 runs the agent, and host 1 is the server. */
#define HOSTS		40U
#define GOSSIP_PORT	8301
#define ODD_HOST	7U	/* It has another gossip port. */
#define ODD_PORT	9301
#define SERVICE_PORT	8080
#define QUERY_MS	100
#define MINUTE_MS	60000ULL

struct host {
	bool		down, drops[2];	/* at the gossip and the service port */
	uint32_t	rtt_ms, jitter_ms;
	/* What the observer has seen. */
	bool		answered, lost;
	unsigned	probes, silent[2];	/* the latter since an answer */
	uint64_t	silent_ms;
	uint64_t	paid_ms;	/* by its share of 500 probes a second */
};

static struct {
	struct reach	*reach;
	struct rng	 rng;
	struct dns_peers pool;
	struct host	 host[HOSTS];
	unsigned	 first, last;	/* the hosts in each answer */
	double		 loss;		/* in each direction */
	bool		 cut_off, no_sockets;
	uint64_t	 now, timer_ms, query_ms, asked_ms, heard_ms;
	unsigned	 answers, short_answers, verdicts, delegated;
	struct packet {
		struct host	*host;	/* NULL: the id is free */
		uint64_t	 sent_ms, answer_ms;
	}		 packet[REACH_OPEN_MAX];
} w;

static struct in6_addr
address_of(unsigned k)
{
	return reach_address_of_v4((const uint8_t[]){ 10, 0, 0, (uint8_t)k });
}

static void
require(bool holds, const char *rule)
{
	if (!holds)
		ck_abort_msg("at %llu ms: %s", (unsigned long long)w.now, rule);
}

static void
observe_probe(unsigned k, uint16_t port)
{
	struct host	*h = &w.host[k];
	const uint64_t	 share_ms = 2 * w.pool.members;

	require(w.pool.enabled && k != 0, "a probe where none is allowed");
	require(!w.pool.only_servers || k == 1, "a probe of a relayed client");
	require(w.pool.allow_targets.n == 0 || k < 4, "a forbidden target");
	require(port == SERVICE_PORT ||
	    port == (k == ODD_HOST ? ODD_PORT : GOSSIP_PORT), "a wrong port");
	require(port != SERVICE_PORT || h->answered,
	    "a probe of the service of a host that cannot be lost");
	require(w.asked_ms != 0 && w.now - w.asked_ms < 6000,
	    "a probe without a query");
	h->paid_ms = (h->paid_ms > w.now ? h->paid_ms : w.now) + share_ms;
	require(h->paid_ms <= w.now + 7 * share_ms, "too many probes");
	if (h->silent[0] + h->silent[1] == 0)
		h->silent_ms = w.now;
	h->silent[port == SERVICE_PORT]++;
	h->probes++;
}

static bool
on_begin(unsigned id, const struct in6_addr *a, uint16_t port, void *)
{
	const unsigned	 k = a->s6_addr[15];
	struct host	*h = &w.host[k];
	struct packet	*p = &w.packet[id];

	require(p->host == NULL, "an id is used twice");
	if (w.no_sockets)
		return false;
	observe_probe(k, port);
	*p = (struct packet){ h, w.now,
	    w.now + h->rtt_ms + rng_below(&w.rng, h->jitter_ms + 1) };
	if (w.cut_off || h->down || h->drops[port == SERVICE_PORT] ||
	    rng_double(&w.rng) < w.loss || rng_double(&w.rng) < w.loss)
		p->answer_ms = REACH_NEVER;
	return true;
}

static void
on_end(unsigned id, void *)
{
	require(w.packet[id].host != NULL, "a probe ends twice");
	w.packet[id].host = NULL;
}

static void
on_wake(void *)
{
	w.timer_ms = w.now;
}

static void
on_changed(const struct in6_addr *a, bool lost, void *)
{
	struct host	*h = &w.host[a->s6_addr[15]];

	require(h->lost != lost, "a verdict is repeated");
	h->lost = lost;
	if (!lost)
		return;
	w.verdicts++;
	require(h->answered, "a host that has never answered is lost");
	require(h->silent[0] >= 2 && h->silent[1] >= 2,
	    "a host is lost before two tries at each port");
	require(w.now - h->silent_ms >= 200, "a host is lost too soon");
	require(w.heard_ms > h->silent_ms || w.pool.members == 2,
	    "a host is lost although no other has answered since");
}

static const struct reach_ops ops = {
	.begin = on_begin, .end = on_end, .wake = on_wake, .changed = on_changed
};

static void
list_member(unsigned k, bool witness)
{
	struct dns_peer	*p = VEC_ADD(&w.pool.listed);

	xasprintf(&p->address, "10.0.0.%u", k);
	p->port = k == ODD_HOST ? ODD_PORT : GOSSIP_PORT;
	p->server = k == 1;
	p->witness = witness;
}

/* Answers have the hosts from 2 to `last`.  The last three are witnesses. */
static void
world_start(unsigned members, unsigned last)
{
	const char	*seed = getenv("SEED");

	memset(&w, 0, sizeof(w));
	rng_seed(&w.rng, (seed != NULL ? strtoull(seed, NULL, 10) : 1) * 100003 +
	    members + last);
	w.now = w.query_ms = 1000 * MINUTE_MS;
	w.timer_ms = REACH_NEVER;
	w.first = 2;
	w.last = last;
	w.pool = (struct dns_peers){
		.enabled = true, .members = members, .port = GOSSIP_PORT
	};
	str_set(&w.pool.own_address, "10.0.0.0");
	list_member(1, false);
	list_member(ODD_HOST, false);
	for (unsigned k = HOSTS - DNS_WITNESSES; k < HOSTS && members > 2; k++)
		list_member(k, true);
	w.reach = reach_new(&ops, NULL, rng_next(&w.rng));
	reach_configure(w.reach, &w.pool);
}

static void
world_stop(void)
{
	reach_free(w.reach);
	for (unsigned id = 0; id < REACH_OPEN_MAX; id++)
		require(w.packet[id].host == NULL, "a probe never ends");
	schema_clear(&dns_peers_schema, &w.pool);
}

static void
query(void)
{
	bool	is_short = false;

	w.asked_ms = w.now;
	w.query_ms = w.now + QUERY_MS;
	for (unsigned k = w.first; k <= w.last; k++) {
		const struct reach_target t = {
			address_of(k), address_of(k), SERVICE_PORT
		};

		require(reach_is_lost(w.reach, &t.host) == w.host[k].lost,
		    "a verdict was not reported");
		is_short = is_short || w.host[k].lost;
		reach_want(w.reach, &t, w.now);
	}
	w.answers++;
	w.short_answers += is_short;
}

/* Delivers the answers that have arrived.  Returns the time of the next. */
static uint64_t
deliver(void)
{
	uint64_t	next_ms = REACH_NEVER;

	for (unsigned id = 0; id < REACH_OPEN_MAX; id++) {
		const struct packet	p = w.packet[id];

		if (p.host == NULL || p.answer_ms > w.now) {
			if (p.host != NULL && p.answer_ms < next_ms)
				next_ms = p.answer_ms;
			continue;
		}
		p.host->answered = true;
		p.host->silent[0] = p.host->silent[1] = 0;
		if (p.sent_ms > w.heard_ms)
			w.heard_ms = p.sent_ms;
		reach_answered(w.reach, id, w.now);
		require(!p.host->lost, "a host stays lost after an answer");
		next_ms = w.timer_ms = w.now;
	}
	return next_ms;
}

static void
run_for(uint64_t ms)
{
	const uint64_t	end_ms = w.now + ms;
	uint64_t	next_ms;

	while (w.now < end_ms) {
		if (w.now >= w.query_ms)
			query();
		if ((next_ms = deliver()) > w.now && w.now >= w.timer_ms) {
			w.timer_ms = reach_run(w.reach, w.now);
			require(w.timer_ms > w.now, "the timer spins");
			continue;
		}
		next_ms = w.timer_ms < next_ms ? w.timer_ms : next_ms;
		next_ms = w.query_ms < next_ms ? w.query_ms : next_ms;
		w.now = next_ms < end_ms ? next_ms : end_ms;
	}
}

static void
set_delay(uint32_t rtt_ms, uint32_t jitter_ms)
{
	for (unsigned k = 0; k < HOSTS; k++) {
		w.host[k].rtt_ms = rtt_ms;
		w.host[k].jitter_ms = jitter_ms;
	}
}

START_TEST(a_lost_host_leaves_and_returns)
{
	const struct in6_addr	a = address_of(2);

	/* With one remote host in the answers, only a witness can answer. */
	for (unsigned last = 2; last < 6; last++) {
		world_start(last == 5 ? 2 : 30, last);
		run_for(1000 + 50 * last);
		w.host[2].down = true;
		run_for(401);
		ck_assert_uint_eq(reach_count_lost(w.reach), 1);
		ck_assert_uint_eq(reach_lost_since(w.reach, &a),
		    w.host[2].silent_ms);
		run_for(3 * MINUTE_MS);
		w.host[2].down = false;
		w.host[2].drops[last % 2] = true;
		run_for(401);
		ck_assert_uint_eq(reach_count_lost(w.reach), 0);
		ck_assert_uint_eq(w.verdicts, 1);
		world_stop();
	}
}
END_TEST

START_TEST(a_rare_query_finds_a_lost_rack_that_has_the_witnesses)
{
	world_start(30, 6);
	run_for(1000);
	for (unsigned k = 3; k < HOSTS; k++)
		w.host[k].down = true;
	query();
	w.query_ms = REACH_NEVER;
	run_for(201);
	ck_assert_uint_eq(reach_count_lost(w.reach), 4);
	world_stop();
}
END_TEST

START_TEST(one_closed_port_removes_nothing)
{
	for (unsigned port = 0; port < 2; port++) {
		world_start(30, 8);
		run_for(1000);
		w.host[2].drops[port] = w.host[ODD_HOST].drops[port] = true;
		run_for(MINUTE_MS);
		ck_assert_uint_eq(w.verdicts, 0);
		world_stop();
	}
}
END_TEST

/* Its other services may use UDP, or ports that are still open. */
START_TEST(a_retired_service_behind_a_closed_gossip_port_removes_nothing)
{
	world_start(30, 4);
	w.host[2].drops[0] = true;
	run_for(MINUTE_MS);
	ck_assert_uint_lt(w.host[2].probes, 20);
	w.host[2].drops[1] = true;
	run_for(MINUTE_MS);
	ck_assert_uint_eq(w.verdicts, 0);
	world_stop();
}
END_TEST

START_TEST(a_host_that_never_answers_stays_and_gets_few_probes)
{
	world_start(30, 4);
	w.host[2].down = true;
	run_for(10 * MINUTE_MS);
	ck_assert_uint_eq(w.verdicts, 0);
	ck_assert_uint_lt(w.host[2].probes, 40);
	w.host[2].down = false;
	run_for(2 * MINUTE_MS);
	w.host[2].down = true;
	run_for(1000);
	ck_assert(w.host[2].lost);
	world_stop();
}
END_TEST

START_TEST(an_agent_that_is_cut_off_or_paused_removes_nothing)
{
	world_start(30, 12);
	set_delay(1, 3);
	for (unsigned n = 0; n < 2000; n++) {
		run_for(500 + rng_below(&w.rng, 500));
		w.cut_off = true;
		run_for(rng_below(&w.rng, 1500));
		if (n % 2 == 0)
			w.now += rng_below(&w.rng, 3000);
		w.cut_off = false;
	}
	ck_assert_uint_eq(w.verdicts, 0);
	world_stop();
}
END_TEST

START_TEST(loss_and_delay_shorten_under_a_thousandth_of_the_answers)
{
	static const struct { unsigned members, hosts, rtt_ms; } net[] = {
		{ 30, 20, 1 }, { 5000, 20, 1 }, { 30, 5, 50 }, { 30, 3, 100 }
	};

	for (size_t i = 0; i < NELEM(net); i++) {
		world_start(net[i].members, 1 + net[i].hosts);
		run_for(1000);
		/* The delay begins after the round trip has been measured. */
		set_delay(net[i].rtt_ms, net[i].rtt_ms);
		run_for(MINUTE_MS);
		ck_assert_uint_eq(w.verdicts, 0);
		w.loss = 0.05;
		run_for(20 * MINUTE_MS);
		ck_assert_uint_lt(w.short_answers, w.answers / 1000);
		world_stop();
	}
}
END_TEST

START_TEST(the_wait_follows_the_round_trip)
{
	world_start(30, 4);
	set_delay(400, 100);
	run_for(MINUTE_MS);
	ck_assert_uint_eq(w.verdicts, 0);
	set_delay(0, 0);
	run_for(10000);
	w.host[2].down = true;
	run_for(401);
	ck_assert(w.host[2].lost);
	world_stop();
}
END_TEST

START_TEST(the_gap_grows_with_the_pool)
{
	for (unsigned members = 10; members <= 10000; members *= 10) {
		world_start(members, 4);
		run_for(10 * MINUTE_MS);
		ck_assert_uint_eq(w.host[2].probes,
		    600 * (members < 100 ? 500 : 50000 / members) / 100);
		world_stop();
	}
}
END_TEST

START_TEST(without_queries_everything_ends)
{
	world_start(30, 4);
	run_for(1000);
	w.host[2].down = true;
	run_for(1000);
	w.query_ms = REACH_NEVER;
	run_for(MINUTE_MS - 1000);
	ck_assert(w.host[2].lost);
	run_for(2000);
	ck_assert(!w.host[2].lost);
	ck_assert_uint_eq(w.timer_ms, REACH_NEVER);
	world_stop();
}
END_TEST

/* The observer checks the targets. */
START_TEST(new_rules_end_probes_and_verdicts)
{
	for (unsigned rule = 0; rule < 3; rule++) {
		world_start(30, 5);
		w.first = 0;
		run_for(1000);
		w.host[5].down = true;
		run_for(1000);
		ck_assert(w.host[5].lost);
		w.pool.enabled = rule != 0;
		w.pool.only_servers = rule == 1;
		if (rule == 2)
			strs_add(&w.pool.allow_targets, "10.0.0.0/30");
		reach_configure(w.reach, &w.pool);
		ck_assert(!w.host[5].lost);
		w.host[1].probes = 0;
		run_for(1000);
		ck_assert_uint_eq(w.host[1].probes, rule == 0 ? 0 : 5);
		w.pool.enabled = true;
		w.pool.only_servers = false;
		strs_clear(&w.pool.allow_targets);
		reach_configure(w.reach, &w.pool);
		w.host[5].probes = 0;
		run_for(1000);
		ck_assert_uint_gt(w.host[5].probes, 0);
		world_stop();
	}
}
END_TEST

START_TEST(ambiguous_addresses_get_no_probes)
{
	static const char *const	barred[] = {
		"127.0.0.2", "169.254.0.1", "0.0.0.0", "224.0.0.1", "::", "::1",
		"fe80::1", "ff02::1", "::ffff:127.0.0.1", "name", "2001:db8::1"
	};
	const struct in6_addr		other = reach_address_parse("2001:db8::2");
	struct dns_peers		pool = { .enabled = true, .port = 1 };
	struct reach_rules		rules = { 0 };

	str_set(&pool.own_address, "2001:db8::1");
	reach_rules_set(&rules, &pool);
	for (size_t i = 0; i < NELEM(barred); i++) {
		const struct in6_addr	a = reach_address_parse(barred[i]);

		ck_assert_msg(!reach_rules_allow(&rules, &a), "%s", barred[i]);
	}
	ck_assert_uint_eq(reach_rules_host_port(&rules, &other), 1);
	reach_rules_clear(&rules);
	schema_clear(&dns_peers_schema, &pool);
}
END_TEST

static void
on_delegate(const struct reach_target *, void *)
{
	w.delegated++;
}

static void
on_adopted(const struct in6_addr *a, bool lost, void *)
{
	w.host[a->s6_addr[15]].lost = lost;
}

START_TEST(another_worker_delegates_and_adopts_verdicts)
{
	const struct reach_ops	other = {
		.changed = on_adopted, .delegate = on_delegate
	};
	const struct in6_addr	a = address_of(2);

	world_start(1000, 3);
	reach_free(w.reach);
	w.reach = reach_new(&other, NULL, 1);
	reach_configure(w.reach, &w.pool);
	run_for(10000);
	ck_assert_uint_eq(w.delegated, 2 * 10ULL);
	reach_adopt(w.reach, &a, true);
	ck_assert(reach_is_lost(w.reach, &a));
	reach_forget(w.reach);
	ck_assert_uint_eq(reach_count_lost(w.reach), 0);
	world_stop();
}
END_TEST

static void
random_fault(void)
{
	struct host	*h = &w.host[rng_below(&w.rng, HOSTS)];
	const unsigned	 id = rng_below(&w.rng, REACH_OPEN_MAX);

	w.cut_off = rng_below(&w.rng, 12) == 0;
	w.no_sockets = rng_below(&w.rng, 30) == 0;
	w.loss = rng_below(&w.rng, 4) == 0 ? rng_double(&w.rng) / 2 : 0;
	h->down = rng_below(&w.rng, 3) == 0;
	h->drops[rng_below(&w.rng, 2)] = rng_below(&w.rng, 4) == 0;
	h->rtt_ms = rng_below(&w.rng, 3) == 0 ? rng_below(&w.rng, 1200) : 0;
	h->jitter_ms = rng_below(&w.rng, 60);
	if (w.packet[id].host != NULL)
		reach_failed(w.reach, id, rng_below(&w.rng, 2) == 0);
	if (rng_below(&w.rng, 200) == 0)
		w.query_ms = w.now + rng_below(&w.rng, 3 * MINUTE_MS);
}

START_TEST(the_rules_hold_under_random_faults)
{
	for (unsigned members = 40; members <= 40000; members *= 10) {
		world_start(members, 30);
		for (unsigned n = 0; n < 4000; n++) {
			random_fault();
			run_for(rng_below(&w.rng, 2000));
		}
		ck_assert_uint_gt(w.verdicts, 10);

		/* Once all is calm, exactly the dead hosts are lost. */
		for (unsigned k = 0; k < HOSTS; k++)
			w.host[k].down = w.host[k].drops[0] = false;
		set_delay(1, 1);
		w.cut_off = w.no_sockets = false;
		w.loss = 0;
		w.query_ms = w.now;
		run_for(2 * MINUTE_MS + 40ULL * members);
		for (unsigned k = w.first; k <= w.last; k++)
			w.host[k].down = k % 3 == 0;
		run_for(2000 + 40ULL * members);
		for (unsigned k = w.first; k <= w.last; k++)
			ck_assert_int_eq(w.host[k].lost, w.host[k].down);
		world_stop();
	}
}
END_TEST

UNIT_MAIN("dnsd_reach",
    a_lost_host_leaves_and_returns,
    a_rare_query_finds_a_lost_rack_that_has_the_witnesses,
    one_closed_port_removes_nothing,
    a_retired_service_behind_a_closed_gossip_port_removes_nothing,
    a_host_that_never_answers_stays_and_gets_few_probes,
    an_agent_that_is_cut_off_or_paused_removes_nothing,
    loss_and_delay_shorten_under_a_thousandth_of_the_answers,
    the_wait_follows_the_round_trip,
    the_gap_grows_with_the_pool,
    without_queries_everything_ends,
    new_rules_end_probes_and_verdicts,
    ambiguous_addresses_get_no_probes,
    another_worker_delegates_and_adopts_verdicts,
    the_rules_hold_under_random_faults)
