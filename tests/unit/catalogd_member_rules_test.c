/*
 * Tests what a gossip member can change in the catalog when ACLs are enabled.
 */
#include "catalogd/server/cluster/member_rules.h"
#include "common/base/util.h"
#include "common/types/departure.h"
#include "tests/unit/catalogd_world.h"

#define OWN_ID		"22222222-2222-4222-8222-222222222222"
#define OTHER_ID	"33333333-3333-4333-8333-333333333333"
#define OWN_ADDR	"10.77.0.2"
#define OTHER_ADDR	"10.77.0.3"

/* Registers node2 as its agent does. */
static void
put_agent(struct world *w)
{
	struct register_request r = node_request("node2", OWN_ADDR);

	r.id = S(OWN_ID);
	strmap_put(&r.node_meta, "consul-network-segment", "");
	ck_error(w, "Catalog.Register", &register_request_schema, &r, NULL);
	strmap_clear(&r.node_meta);
	put_check(w, "node2", "serfHealth", "", "passing");
}

static enum member_action
action(struct world *w, const char *name, const char *addr, const char *id,
    enum member_status status)
{
	/* Every member claims to be a server, which must make no difference. */
	struct member m = member(name, addr, status, "consul");
	enum member_action a;

	strmap_put(&m.tags, "id", id);
	a = member_action(w->srv, &m);
	schema_clear(&member_schema, &m);
	return a;
}

START_TEST(a_matching_member_decides_only_health)
{
	static const enum member_action want[] = {
		[MEMBER_ALIVE] = ACTION_PASS, [MEMBER_LEAVING] = ACTION_NONE,
		[MEMBER_LEFT] = ACTION_EXPIRE, [MEMBER_FAILED] = ACTION_ORPHAN
	};
	struct world w;

	world_setup(&w);
	put_agent(&w);
	for (size_t s = MEMBER_ALIVE; s < NELEM(want); s++)
		ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID,
		    (enum member_status)s), want[s]);
	world_clear(&w);
}
END_TEST

START_TEST(a_stopped_node_outlasts_its_leave)
{
	struct register_request r = node_request("node2", OWN_ADDR);
	struct health_check stopped = { .check_id = S("serfHealth"),
	    .status = S("critical"), .output = S(SERF_STOPPED) };
	struct world w;

	world_setup(&w);
	put_agent(&w);
	r.skip_node_update = true;
	r.check = &stopped;
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_LEFT),
	    ACTION_ORPHAN);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_ALIVE),
	    ACTION_PASS);
	world_clear(&w);
}
END_TEST

START_TEST(a_namesake_neither_revives_nor_removes_a_node)
{
	struct world w;

	world_setup(&w);
	put_agent(&w);
	ck_assert_int_eq(action(&w, "node2", OTHER_ADDR, OWN_ID, MEMBER_ALIVE),
	    ACTION_ORPHAN);
	ck_assert_int_eq(action(&w, "NODE2", OWN_ADDR, OTHER_ID, MEMBER_ALIVE),
	    ACTION_ORPHAN);
	ck_assert_int_eq(action(&w, "node2", OTHER_ADDR, OTHER_ID, MEMBER_LEFT),
	    ACTION_ORPHAN);
	world_clear(&w);
}
END_TEST

START_TEST(an_external_node_is_left_alone)
{
	struct world w;

	world_setup(&w);
	put_node(&w, "ext", OWN_ADDR);
	for (int s = MEMBER_ALIVE; s <= MEMBER_FAILED; s++)
		ck_assert_int_eq(action(&w, "ext", OWN_ADDR, OWN_ID,
		    (enum member_status)s), ACTION_NONE);
	world_clear(&w);
}
END_TEST

START_TEST(a_new_member_is_not_a_server_until_it_is_verified)
{
	struct world w;

	world_setup(&w);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_ALIVE),
	    ACTION_PASS);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_FAILED),
	    ACTION_NONE);
	ck_assert_int_eq(action(&w, "node1", "10.77.0.1", w.agent.node_id,
	    MEMBER_ALIVE), ACTION_SERVER);
	world_clear(&w);
}
END_TEST

START_TEST(only_the_service_named_consul_marks_a_server)
{
	struct register_request r = node_request("node2", OWN_ADDR);
	struct node_service s = { .id = S("consul"), .service = S("web") };
	struct world w;

	world_setup(&w);
	put_agent(&w);
	strmap_put(&s.meta, "raft_version", "3");
	r.skip_node_update = true;
	r.service = &s;
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_ALIVE),
	    ACTION_PASS);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_LEFT),
	    ACTION_EXPIRE);
	s.service = S("consul");
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	ck_assert_int_eq(action(&w, "node2", OWN_ADDR, OWN_ID, MEMBER_ALIVE),
	    ACTION_DEMOTE);
	strmap_clear(&s.meta);
	world_clear(&w);
}
END_TEST

START_TEST(a_server_that_failed_before_its_first_sync_is_not_external)
{
	struct register_request r = node_request("node2", OWN_ADDR);
	struct node_service s = { .id = S("consul"), .service = S("consul") };
	struct world w;

	world_setup(&w);
	strmap_put(&s.meta, "raft_version", "3");
	r.id = S(OWN_ID);
	r.service = &s;
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	put_check(&w, "node2", "serfHealth", "", "critical");
	ck_assert_int_eq(action(&w, "node2", OTHER_ADDR, OTHER_ID, MEMBER_ALIVE),
	    ACTION_ORPHAN);
	strmap_clear(&s.meta);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_member_rules",
    a_matching_member_decides_only_health,
    a_stopped_node_outlasts_its_leave,
    a_namesake_neither_revives_nor_removes_a_node,
    an_external_node_is_left_alone,
    a_new_member_is_not_a_server_until_it_is_verified,
    only_the_service_named_consul_marks_a_server,
    a_server_that_failed_before_its_first_sync_is_not_external)
