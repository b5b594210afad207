/*
 * The rules for gossip through servers, and the reachability records.  Node 0 is
 * the server.  tests/sim/hubs.c has the large pools.
 */
#include "common/types/names.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/gossipd_mesh.h"

static struct mesh	m;

static int64_t
wall_ms(void)
{
	return (int64_t)(m.now / NS_PER_MS);
}

static struct swim *
swim_of(int i)
{
	return serf_swim(m.node[i].serf);
}

static void
set_key(int i, bool on)
{
	struct strmap	tags = { 0 };
	struct wbuf	meta;

	strmap_put(&tags, "role", i == 0 ? "consul" : "node");
	if (on)
		strmap_put(&tags, TAG_RELAY, "1");
	wb_init(&meta, 0);
	tags_encode(&tags, &meta);
	serf_retag(m.node[i].serf, m.now, span_of(meta.p, meta.len));
	wb_free(&meta);
	strmap_clear(&tags);
	mesh_run(&m, 5000);
}

static void
form_teams(int teams)
{
	for (int i = 1; i < m.n; i++)
		for (int j = 1; j < m.n; j++)
			m.cut[i][j] = i % teams != j % teams;
}

static void
cluster(int n, int teams, bool key)
{
	mesh_init(&m);
	m.wall_ms = wall_ms;
	(void)mesh_add(&m);
	set_key(0, key);
	while (m.n < n)
		ck_assert_ptr_null(mesh_exchange(mesh_add(&m), m.node, true));
	mesh_run(&m, 60000);
	form_teams(teams);
	mesh_run(&m, 60000);
}

static void
cut_server(bool cut)
{
	for (int i = 1; i < m.n; i++)
		m.cut[0][i] = m.cut[i][0] = cut;
}

static struct reach_report
report(int at, int of)
{
	return reach_report(swim_of(at), swim_self(swim_of(of))->num);
}

static void
claim(int at, enum ml_type type, int of, int from)
{
	struct ml_claim	c = {
		.from = span_str(m.node[from].name),
		.node = span_str(m.node[of].name),
		.inc = swim_incarnation(swim_of(of))
	};

	mesh_inject(&m.node[at], &m.node[from], type, &ml_claim_body, &c);
}

START_TEST(only_the_key_of_a_server_affects_other_nodes)
{
	cluster(3, 1, false);
	set_key(1, true);
	ck_assert(hub_is_spoke(swim_of(1)));
	ck_assert(!hub_rules_apply(swim_of(0)) && !hub_rules_apply(swim_of(2)));
	set_key(0, true);
	ck_assert(hub_is_hub(swim_of(0)) && hub_is_spoke(swim_of(2)));
	set_key(0, false);
	ck_assert(!hub_rules_apply(swim_of(0)) && !hub_rules_apply(swim_of(2)));
	mesh_free(&m);
}
END_TEST

START_TEST(a_sudden_death_is_only_a_suspicion)
{
	cluster(4, 4, true);
	for (int repeat = 0; repeat < 2; repeat++) {
		claim(0, ML_DEAD, 2, 3);
		claim(1, ML_DEAD, 2, 0);
	}
	ck_assert_int_eq(mesh_state(&m.node[0], &m.node[2]), SWIM_SUSPECT);
	ck_assert_int_eq(mesh_state(&m.node[1], &m.node[2]), SWIM_SUSPECT);
	mesh_run(&m, 60000);
	for (int i = 0; i < m.n; i++)
		ck_assert_uint_eq(m.node[i].events[SERF_FAILED], 0);
	mesh_free(&m);
}
END_TEST

START_TEST(a_hub_repeats_a_refutation_that_a_spoke_has_missed)
{
	cluster(3, 3, true);
	swim_of(0)->pushpull_at = swim_of(1)->pushpull_at = SWIM_NEVER;
	claim(1, ML_SUSPECT, 2, 0);
	m.node[1].deaf_udp = true;
	swim_of(2)->probe_at = SWIM_NEVER;
	mesh_run(&m, 8000);
	ck_assert(bcast_empty(swim_bcast(swim_of(0))));
	ck_assert_int_eq(mesh_state(&m.node[1], &m.node[2]), SWIM_SUSPECT);
	m.node[1].deaf_udp = false;
	mesh_run(&m, 30000);
	ck_assert_uint_eq(m.node[1].events[SERF_FAILED], 0);
	mesh_free(&m);
}
END_TEST

START_TEST(a_hub_has_room_for_the_requests_of_all_spokes)
{
	struct ml_indirect	request = {
		.node = span_str("n2"), .src_node = span_str("n1")
	};

	cluster(8, 1, true);
	request.target = gaddr_ip(&m.node[2].addr);
	for (int i = 0; i < 2 * RELAYS_MAX; i++)
		mesh_inject(m.node, &m.node[1], ML_INDIRECT, &ml_indirect_body,
		    &request);
	ck_assert_uint_eq(swim_of(0)->nrelays, RELAYS_MAX + 2 * 8);
	mesh_free(&m);
}
END_TEST

START_TEST(without_servers_a_team_notices_only_its_own_deaths)
{
	cluster(9, 2, true);
	cut_server(true);
	mesh_stop(&m.node[3]);
	mesh_run(&m, 600000);
	/* These are the server and node 3. */
	ck_assert_uint_eq(m.node[1].events[SERF_FAILED], 2);
	ck_assert_int_eq(mesh_status(&m.node[1], &m.node[3]), MEMBER_FAILED);
	ck_assert_uint_eq(m.node[2].events[SERF_FAILED], 1);
	cut_server(false);
	mesh_run(&m, 90000);
	for (int i = 0; i < 3; i++)
		ck_assert_uint_eq(serf_count(m.node[i].serf, MEMBER_ALIVE), 8);
	mesh_free(&m);
}
END_TEST

START_TEST(without_servers_a_teammate_cannot_report_another_team_as_dead)
{
	cluster(7, 2, true);
	cut_server(true);
	mesh_run(&m, 60000);
	claim(1, ML_DEAD, 2, 3);
	mesh_run(&m, 300000);
	cut_server(false);
	mesh_run(&m, 90000);
	/* That is the server. */
	ck_assert_uint_eq(m.node[1].events[SERF_FAILED], 1);
	ck_assert_int_eq(mesh_state(&m.node[1], &m.node[2]), SWIM_ALIVE);
	mesh_free(&m);
}
END_TEST

START_TEST(a_client_that_restarts_without_servers_keeps_the_other_teams)
{
	cluster(9, 2, true);
	cut_server(true);
	mesh_run(&m, 120000);
	mesh_stop(&m.node[3]);
	ck_assert_ptr_null(mesh_exchange(mesh_start(&m, &m.node[3]), &m.node[1],
	    true));
	mesh_run(&m, 300000);
	for (int i = 1; i < m.n; i++)
		ck_assert_uint_eq(serf_count(m.node[i].serf, MEMBER_ALIVE), 8);
	cut_server(false);
	mesh_run(&m, 90000);
	for (int i = 0; i < m.n; i++)
		ck_assert_uint_eq(serf_count(m.node[i].serf, MEMBER_ALIVE), 9);
	mesh_free(&m);
}
END_TEST

START_TEST(a_client_that_restarts_without_servers_drops_a_dead_teammate)
{
	cluster(9, 2, true);
	cut_server(true);
	mesh_run(&m, 120000);
	mesh_stop(&m.node[3]);
	mesh_stop(&m.node[5]);
	ck_assert_ptr_null(mesh_exchange(mesh_start(&m, &m.node[3]), &m.node[1],
	    true));
	ck_assert_int_eq(mesh_status(&m.node[3], &m.node[5]), MEMBER_ALIVE);
	mesh_run(&m, 300000);
	ck_assert_int_eq(mesh_status(&m.node[3], &m.node[5]), MEMBER_FAILED);
	ck_assert_uint_eq(serf_count(m.node[3].serf, MEMBER_ALIVE), 7);
	mesh_free(&m);
}
END_TEST

/* The server hears of only some accusations, and refutations prevent most deaths. */
START_TEST(the_server_always_has_the_cause_while_clients_are_separated)
{
	for (int n = 10; n <= MESH_MAX; n++) {
		cluster(n, n, false);
		for (int round = 0; round < 5; round++) {
			bool	named = false;

			for (int i = 1; i < n; i++)
				named |= report(0, i).flapping &&
				    report(0, i).missed_by != NULL;
			ck_assert_msg(named, "%d nodes, round %d", n, round);
			mesh_run(&m, 20000);
		}
		mesh_free(&m);
	}
}
END_TEST

START_TEST(unreachable_members_are_reported_until_the_port_opens)
{
	cluster(5, 2, false);
	ck_assert(report(1, 2).unreachable);
	ck_assert(!report(1, 3).unreachable && !report(0, 2).unreachable);
	form_teams(1);
	mesh_run(&m, 20000);
	ck_assert(!report(1, 2).unreachable);
	mesh_free(&m);
}
END_TEST

START_TEST(a_member_that_keeps_returning_is_reported_for_a_while)
{
	cluster(3, 1, false);
	for (int i = 0; i < 3; i++) {
		claim(0, i == 0 ? ML_DEAD : ML_SUSPECT, 2, 1);
		mesh_run(&m, 10000);
	}
	ck_assert(!report(0, 2).flapping);
	form_teams(3);
	mesh_run(&m, 5000);
	ck_assert(report(0, 2).flapping);
	ck_assert_str_eq(ident_name(report(0, 2).missed_by), "n1");
	form_teams(1);
	mesh_run(&m, 120000);
	ck_assert(!report(0, 2).flapping);
	mesh_free(&m);
}
END_TEST

START_TEST(a_restart_during_a_probe_is_no_sign_of_a_firewall)
{
	cluster(3, 1, false);
	for (unsigned down_ms = 3000; down_ms < 5000; down_ms += 100) {
		mesh_stop(&m.node[2]);
		mesh_run(&m, down_ms);
		ck_assert_ptr_null(mesh_exchange(mesh_start(&m, &m.node[2]),
		    m.node, true));
		mesh_run(&m, 10000);
		ck_assert_ptr_null(report(0, 2).missed_by);
	}
	mesh_free(&m);
}
END_TEST

START_TEST(relayed_members_are_listed_until_the_port_opens)
{
	cluster(7, 2, true);
	ck_assert(report(0, 2).through_hubs && report(1, 2).through_hubs);
	ck_assert(!report(1, 3).through_hubs && !report(1, 2).unreachable);
	form_teams(1);
	mesh_run(&m, 30000);
	ck_assert(!report(0, 2).through_hubs && !report(1, 2).through_hubs);
	mesh_free(&m);
}
END_TEST

START_TEST(packet_loss_causes_no_warning)
{
	cluster(4, 1, false);
	m.loss = 0.1;
	for (int i = 0; i < 60; i++) {
		mesh_run(&m, 10000);
		ck_assert(!report(1, 2).unreachable && !report(0, 2).flapping);
	}
	mesh_free(&m);
}
END_TEST

UNIT_MAIN("gossipd_hub",
    only_the_key_of_a_server_affects_other_nodes,
    a_sudden_death_is_only_a_suspicion,
    a_hub_repeats_a_refutation_that_a_spoke_has_missed,
    a_hub_has_room_for_the_requests_of_all_spokes,
    without_servers_a_team_notices_only_its_own_deaths,
    without_servers_a_teammate_cannot_report_another_team_as_dead,
    a_client_that_restarts_without_servers_keeps_the_other_teams,
    a_client_that_restarts_without_servers_drops_a_dead_teammate,
    the_server_always_has_the_cause_while_clients_are_separated,
    unreachable_members_are_reported_until_the_port_opens,
    a_member_that_keeps_returning_is_reported_for_a_while,
    a_restart_during_a_probe_is_no_sign_of_a_firewall,
    relayed_members_are_listed_until_the_port_opens,
    packet_loss_causes_no_warning)
