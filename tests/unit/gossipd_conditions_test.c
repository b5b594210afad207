/*
 * Path checks, and the conditions that a pool reports.
 */
#include "common/base/version.h"
#include "gossipd/gossipd.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/gossipd_mesh.h"

#define HOUR_MS	3600000

static struct mesh	m;
static struct gossipd	g;
static int64_t		shift_ms;
static size_t		(*route_max)(const struct gaddr *);

/* gossipd.c's, which is not linked here. */
void
gossipd_left(struct pool *p)
{
	(void)p;
}

static int64_t
right_clock(void)
{
	return 1800000000000 + (int64_t)(m.now / NS_PER_MS);
}

static int64_t
shifted_clock(void)
{
	return right_clock() + shift_ms;
}

/* Starts n nodes that check their paths.  Node 1 has the clock that shifts. */
static void
cluster(int n)
{
	int	i;

	shift_ms = 0;
	mesh_init(&m);
	for (i = 0; i < n; i++) {
		m.route_max = route_max;
		m.wall_ms = i == 1 ? shifted_clock : right_clock;
		(void)mesh_add(&m);
		if (i > 0)
			ck_assert_ptr_null(mesh_exchange(&m.node[i], m.node,
			    true));
	}
	mesh_run(&m, 5000);
}

/* Returns what node 0 has found, if it is a fault or a skew; or NULL. */
static const struct path_result *
finding(void)
{
	const struct path_result	*r;
	size_t				 i;

	for (i = 0; i < PATHS_MAX; i++) {
		r = swim_path_result(serf_swim(m.node[0].serf), i);
		if (r->fault != PATH_FINE || r->skew_ms != 0)
			return r;
	}
	return NULL;
}

static void
expect_nothing_for(unsigned seconds)
{
	while (seconds-- > 0) {
		mesh_run(&m, 1000);
		ck_assert_ptr_null(finding());
		ck_assert(!swim_is_unprobed(serf_swim(m.node[0].serf)));
	}
}

START_TEST(random_loss_is_no_fault_of_a_path)
{
	cluster(4);
	m.loss = 0.1;
	expect_nothing_for(3600);
	mesh_free(&m);
}
END_TEST

START_TEST(a_member_that_stops_is_no_fault_of_a_path)
{
	cluster(3);
	mesh_stop(&m.node[1]);
	expect_nothing_for(60);
	mesh_free(&m);
}
END_TEST

/* It takes longer than UNPROBED_ROUNDS to suspect all of these members. */
START_TEST(a_node_that_is_cut_off_does_not_blame_its_address)
{
	int	i;

	cluster(MESH_MAX);
	for (i = 1; i < MESH_MAX; i++)
		m.cut[0][i] = m.cut[i][0] = true;
	expect_nothing_for(60);
	mesh_free(&m);
}
END_TEST

START_TEST(large_pings_have_the_size_of_full_packets)
{
	cluster(2);
	m.datagram_max = swim_conf_lan.packet_max;
	expect_nothing_for(60);
	m.datagram_max--;
	mesh_run(&m, 20000);
	ck_assert_ptr_nonnull(finding());
	ck_assert_int_eq(finding()->fault, PATH_NO_LARGE);
	m.datagram_max = 0;
	mesh_run(&m, 5000);
	expect_nothing_for(60);
	mesh_free(&m);
}
END_TEST

static size_t
ethernet(const struct gaddr *to)
{
	(void)to;
	return 1472;
}

static void
expect_fault(size_t datagram_max, enum path_fault fault)
{
	m.datagram_max = datagram_max;
	mesh_run(&m, 40000);
	ck_assert_ptr_nonnull(finding());
	ck_assert_int_eq(finding()->fault, fault);
}

START_TEST(a_smaller_mtu_is_told_from_the_loss_of_gossip)
{
	route_max = ethernet;
	cluster(2);
	route_max = NULL;
	m.datagram_max = 1472;
	expect_nothing_for(60);
	expect_fault(1471, PATH_NO_FULL);
	expect_fault(1399, PATH_NO_LARGE);
	expect_fault(1400, PATH_NO_FULL);
	m.datagram_max = 0;
	mesh_run(&m, 5000);
	expect_nothing_for(60);
	mesh_free(&m);
}
END_TEST

START_TEST(blocked_udp_is_found_with_its_direction)
{
	cluster(2);
	m.node[1].deaf_udp = true;
	mesh_run(&m, 20000);
	ck_assert_ptr_nonnull(finding());
	ck_assert_int_eq(finding()->fault, PATH_NO_UDP);
	ck_assert(finding()->heard);
	m.node[1].deaf_udp = false;
	mesh_run(&m, 5000);
	expect_nothing_for(60);
	mesh_free(&m);
}
END_TEST

/* The network of these tests does not tell a node about pings over TCP. */
START_TEST(a_node_that_nothing_reaches_does_not_blame_udp)
{
	cluster(2);
	m.node[0].deaf_udp = true;
	mesh_run(&m, 30000);
	ck_assert(swim_is_unprobed(serf_swim(m.node[0].serf)));
	ck_assert_ptr_null(finding());
	m.node[0].deaf_udp = false;
	mesh_run(&m, 5000);
	expect_nothing_for(60);
	mesh_free(&m);
}
END_TEST

START_TEST(only_a_large_skew_is_reported)
{
	cluster(2);
	shift_ms = PATH_SKEW_MS - 100;
	expect_nothing_for(30);
	shift_ms = -HOUR_MS;
	mesh_run(&m, 10000);
	ck_assert_ptr_nonnull(finding());
	ck_assert_int_lt(llabs(finding()->skew_ms + HOUR_MS), 10);
	shift_ms = 0;
	mesh_run(&m, 5000);
	expect_nothing_for(30);
	mesh_free(&m);
}
END_TEST

/* ---- conditions ---- */

static void
announce(const char *name, const char *build)
{
	struct ml_alive	a = {
		.addr = span_of("\x0a\0\0\x63", 4), .inc = 1, .port = 8301,
		.node = span_str(name), .vsn = span_of(consul_vsn, VSN_LEN)
	};
	struct strmap	tags = { 0 };
	struct wbuf	meta;

	strmap_put(&tags, "build", build);
	strmap_put(&tags, "dc", "dc1");
	wb_init(&meta, 0);
	tags_encode(&tags, &meta);
	a.meta = span_of(meta.p, meta.len);
	mesh_inject(m.node, m.node, ML_ALIVE, &ml_alive_body, &a);
	strmap_clear(&tags);
	wb_free(&meta);
}

static char last_fix[512];	/* of the last condition that was listed */

static void
remember_fix(const struct condition *c)
{
	struct condition_report r = { 0 };

	condition_report_add(&r, c, "self");
	(void)snprintf(last_fix, sizeof(last_fix), "%s",
	    r.conditions.item->fix);
	schema_clear(&condition_report_schema, &r);
}

/* Returns node 0's conditions as lines of kind and evidence, in one buffer. */
static const char *
conditions_of(bool wan, const char *datacenter)
{
	static char		text[4096];
	struct condition_report	r = { 0 };
	size_t			i, len = 0;

	pool_init(&g, &g.lan, wan);
	g.lan.rules.dc = datacenter;
	g.lan.serf = m.node[0].serf;
	g.lan.layers = m.node[0].layers;
	pool_report_conditions(&g.lan);
	pool_census_clear(&g.lan.census);
	conditions_sweep(0);
	conditions_list(&r, gossipd_now() / NS_PER_MS);
	text[0] = '\0';
	for (i = 0; i < r.conditions.n; i++) {
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "%s: %s\n", r.conditions.item[i].kind,
		    r.conditions.item[i].evidence);
		remember_fix(&r.conditions.item[i]);
	}
	schema_clear(&condition_report_schema, &r);
	return text;
}

static const char *
conditions(void)
{
	return conditions_of(false, "dc1");
}

START_TEST(other_versions_are_counted_and_named)
{
	cluster(1);
	announce("same", DISCO_BUILD);
	ck_assert_str_eq(conditions(), "");
	announce("follower", "1.16.4:disco" DISCO_VERSION);
	ck_assert_str_eq(conditions(), "");
	announce("old", "1.8.7:disco" BASE_VERSION ".0");
	announce("other", "1.16.4:0f1e2d3c");
	ck_assert_str_eq(conditions(), "mixed-versions: 1 of 5 members is "
	    "running another version than this node's " DISCO_VERSION ": old "
	    "(" BASE_VERSION ".0).\n"
	    "consul-members: 1 of 5 members is running Consul: other "
	    "(1.16.4).\n");
	mesh_free(&m);
}
END_TEST

START_TEST(a_version_before_the_previous_is_unsupported)
{
	cluster(1);
	announce("ancient", "1.8.7:disco1.1.0");
	ck_assert_str_eq(conditions(), "unsupported-version: 1 of 2 members is "
	    "running a version before " BASE_VERSION ": ancient (1.1.0).\n");
	ck_assert_ptr_nonnull(strstr(last_fix, "Upgrade every member to "
	    BASE_VERSION ", and only then to this version."));
	ck_assert_ptr_nonnull(strstr(conditions_of(true, "dc2"), "ancient"));
	/* The LAN pool already reports a server of its own datacenter. */
	ck_assert_str_eq(conditions_of(true, "dc1"), "");
	mesh_free(&m);
}
END_TEST

START_TEST(a_pool_near_its_limit_is_reported)
{
	cluster(1);
	g.lan.state_wire_bytes = FRAME_DEFAULT / 2;
	ck_assert_str_eq(conditions(), "");
	g.lan.state_wire_bytes = FRAME_DEFAULT - 1;
	ck_assert_ptr_nonnull(strstr(conditions(), "limit-near: The LAN pool"));
	g.lan.state_wire_bytes = 0;
	ck_assert_str_eq(conditions(), "");
	mesh_free(&m);
}
END_TEST

START_TEST(a_long_list_keeps_the_fault_that_explains_most)
{
	struct join_faults	f = { 0 };
	int			i;

	for (i = 0; i < 20; i++)
		join_faults_add(&f, i == 10 ? CONDITION_JOIN_WRONG_KEY :
		    CONDITION_JOIN_UNREACHABLE, "address", "reason");
	ck_assert_uint_eq(f.n, JOIN_FAULTS_MAX);
	ck_assert_int_eq(f.item[0].kind, CONDITION_JOIN_WRONG_KEY);
}
END_TEST

UNIT_MAIN("gossipd_conditions",
    random_loss_is_no_fault_of_a_path,
    a_member_that_stops_is_no_fault_of_a_path,
    a_node_that_is_cut_off_does_not_blame_its_address,
    large_pings_have_the_size_of_full_packets,
    a_smaller_mtu_is_told_from_the_loss_of_gossip,
    blocked_udp_is_found_with_its_direction,
    a_node_that_nothing_reaches_does_not_blame_udp,
    only_a_large_skew_is_reported,
    other_versions_are_counted_and_named,
    a_version_before_the_previous_is_unsupported,
    a_pool_near_its_limit_is_reported,
    a_long_list_keeps_the_fault_that_explains_most)
