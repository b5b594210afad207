/*
 * The autopilot's configuration: what the leader begins with, and what stays
 * of it when the API or a later start says otherwise.
 */

#include "common/base/duration.h"
#include "tests/unit/catalogd_world.h"

static void
read_config(struct world *w, struct autopilot_config *c)
{
	struct dc_request q = { .datacenter = DC };

	ask(w, "Operator.AutopilotGetConfiguration", &dc_request_schema, &q,
	    &autopilot_config_schema, c);
}

/* Until one is stored. */
static void
until_stored(struct world *w, struct autopilot_config *c)
{
	uint64_t end = ev_hrtime() + UNIT_HANG_MS * NS_PER_MS;

	for (;;) {
		read_config(w, c);
		if (c->modify_index > 1 || ev_hrtime() > end)
			break;
		schema_clear(&autopilot_config_schema, c);
		world_run(w, 5);
	}
	ck_assert_uint_gt(c->modify_index, 1);
}

static void
set_config(struct world *w, struct autopilot_config *c, bool cas, bool *done)
{
	struct autopilot_request q = { .datacenter = DC, .config = *c,
	    .cas = cas };
	struct answer a;

	begin(w, "Operator.AutopilotSetConfiguration",
	    &autopilot_request_schema, &q, &a);
	await(&a);
	ck_assert_int_eq(a.status, CALL_OK);
	ck_assert_uint_eq(a.body.len, 1);
	*done = a.body.p[0] == 0xc3;
	answer_clear(&a);
}

START_TEST(first_leader_writes_what_is_configured)
{
	struct autopilot_config c;
	struct world w;

	world_init(&w, "");
	w.conf.autopilot.cleanup_dead_servers = false;
	w.conf.autopilot.max_trailing_logs = 99;
	w.conf.autopilot.min_quorum = 3;
	w.conf.autopilot.redundancy_zone_tag = S("az");
	world_start(&w);
	until_stored(&w, &c);
	ck_assert(!c.cleanup_dead_servers);
	ck_assert_int_eq(c.last_contact_threshold, 200 * NS_PER_MS);
	ck_assert_uint_eq(c.max_trailing_logs, 99);
	ck_assert_uint_eq(c.min_quorum, 3);
	ck_assert_int_eq(c.server_stabilization_time, 10 * NS_PER_S);
	ck_assert_str_eq(c.redundancy_zone_tag, "az");
	ck_assert_uint_eq(c.create_index, c.modify_index);
	schema_clear(&autopilot_config_schema, &c);
	w.conf.autopilot.redundancy_zone_tag = NULL;
	world_clear(&w);
}
END_TEST

START_TEST(what_the_api_set_outlives_another_configuration)
{
	struct autopilot_config c;
	struct world w;
	uint64_t created;
	char dir[64];
	bool done;

	unit_dir_make(dir, sizeof(dir));
	world_init(&w, dir);
	world_start(&w);
	until_stored(&w, &c);
	created = c.create_index;
	c.max_trailing_logs = 77;
	set_config(&w, &c, false, &done);
	ck_assert(done);
	/* What a leader writes that does not know of one. */
	c.modify_index = 1;
	c.max_trailing_logs = 55;
	set_config(&w, &c, true, &done);
	ck_assert(!done);
	schema_clear(&autopilot_config_schema, &c);
	world_clear(&w);

	world_init(&w, dir);
	w.conf.autopilot.max_trailing_logs = 55;
	world_start(&w);
	put_node(&w, "n1", "10.0.0.1");		/* it leads */
	world_run(&w, 20);
	put_node(&w, "n2", "10.0.0.2");
	read_config(&w, &c);
	ck_assert_uint_eq(c.max_trailing_logs, 77);
	ck_assert_uint_eq(c.create_index, created);
	schema_clear(&autopilot_config_schema, &c);
	world_clear(&w);
	unit_dir_remove(dir);
}
END_TEST

UNIT_MAIN("catalogd_autopilot",
    first_leader_writes_what_is_configured,
    what_the_api_set_outlives_another_configuration)
