/*
 * Where checks stand for their owner (Agent.CheckRuns), what they were before,
 * and maintenance modes that end by themselves.
 */

#include "catalogd/agent/registry/agent_register.h"
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/agent/registry/maintenance.h"
#include "catalogd/agent/registry/probe.h"
#include "catalogd/agent/registry/remembered.h"
#include "common/base/duration.h"
#include "common/types/names.h"
#include "tests/unit/catalogd_agent_unit.h"
#include "tests/unit/common_definition_cases.h"

static struct agent_error failure;

static char	 err[256];

/* ---- maintenance ---- */

static int
maintain(struct agent *a, bool enable, int64_t seconds, uint64_t now)
{
	struct agent_maintenance	 m = { .enable = enable,
					    .lasts = seconds * NS_PER_S };
	int				 rc;

	STAGE_AND_APPLY(a, rc, agent_maintenance(a, &m, NULL, now, &failure));
	return rc;
}

START_TEST(maintenance_ends_by_itself)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);

	ck_assert_int_eq(maintain(a, true, 600, SEC), 0);
	ck_assert_uint_le(agent_run(a, 2 * SEC), 601 * SEC);
	agent_run(a, 600 * SEC);
	ck_assert_ptr_nonnull(agent_check_find(a, NODE_MAINTENANCE));
	effects_clear(&e);
	agent_run(a, 601 * SEC);
	ck_assert_ptr_null(agent_check_find(a, NODE_MAINTENANCE));
	expect(&e, "drop check _node_maintenance\n"
	    "forget _node_maintenance\n");
	/* Without an end there is none. */
	ck_assert_int_eq(maintain(a, true, 0, 700 * SEC), 0);
	agent_run(a, 900000 * SEC);
	ck_assert_ptr_nonnull(agent_check_find(a, NODE_MAINTENANCE));
	/* A later word gives it one, or moves it. */
	effects_clear(&e);
	ck_assert_int_eq(maintain(a, true, 60, 900000 * SEC), 0);
	ck_assert_int_eq(maintain(a, true, 90, 900000 * SEC), 0);
	expect(&e, "save check _node_maintenance\n"
	    "save check _node_maintenance\n");
	agent_run(a, 900061 * SEC);
	ck_assert_ptr_nonnull(agent_check_find(a, NODE_MAINTENANCE));
	agent_run(a, 900091 * SEC);
	ck_assert_ptr_null(agent_check_find(a, NODE_MAINTENANCE));
	ck_assert_int_eq(maintain(a, true, -1, 0), -1);
	effects_clear(&e);
	agent_free(a);
}
END_TEST

START_TEST(deadline_of_a_ttl_outlives_a_restart)
{
	struct check_def	 d;
	struct effects		 e;
	struct agent		*a = agent_make(&e);

	agent_remember(a, "t", "passing", "ok", 12 * SEC);
	from_json(&check_def_schema, "{\"ID\":\"t\",\"Name\":\"t\","
	    "\"TTL\":\"30s\"}", &d);
	ck_assert_int_eq(agent_file_check(a, &d, SEC, &failure), 0);
	schema_clear(&check_def_schema, &d);
	agent_remember_end(a);
	agent_run(a, 12 * SEC);
	ck_assert_str_eq(agent_check_find(a, "t")->chk.status, "passing");
	agent_run(a, 13 * SEC);
	ck_assert_str_eq(agent_check_find(a, "t")->chk.status, "critical");
	/* The next word is good for the whole time again. */
	ck_assert_int_eq(update_check(a, "t", "passing", "", 20 * SEC), 0);
	agent_run(a, 49 * SEC);
	ck_assert_str_eq(agent_check_find(a, "t")->chk.status, "passing");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

/* ---- where they stand ---- */

static bool	 checkd_there;
static int	 nasked;

static bool
ask_runs(const char *id, void *arg)
{
	(void)id;
	(void)arg;
	nasked++;
	return checkd_there;
}

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return 1800000000ll * NS_PER_S;
}

static void
ask(struct agent_api *api, const char *id, uint64_t now, struct got *g)
{
	struct agent_id	 q = { .id = (char *)(uintptr_t)id };

	(void)agent_ask(api, "Agent.CheckRuns", &agent_id_schema, &q, now, g);
}

static void
decode(struct got *g, struct agent_check_runs *out)
{
	const char	*why;

	ck_assert_int_eq(g->status, CALL_OK);
	ck_assert_int_eq(schema_decode_all(&agent_check_runs_schema,
	    g->body.p, g->body.len, out, &why), 0);
}

static void
told(struct agent_api *api)
{
	struct msg_check_runs	 m = { .runs = { .set = true } };
	struct check_run	*r;

	r = VEC_ADD(&m.runs);
	r->id = xstrdup("h");
	r->runs = 7;
	r->found = xstrdup("critical");
	r->in_row = 2;
	r->latency = 5;
	r->next = 9;
	agent_api_runs(api, &m);
	schema_clear(&msg_check_runs_schema, &m);
}

START_TEST(runs_are_checkds_and_changes_are_the_agents)
{
	struct agent_api_ops	 ops = { .ask_runs = ask_runs,
				    .wall_ns = wall_ns };
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct agent_api	*api = agent_api_new(a, &ops);
	struct agent_check_runs	 out;
	struct got		 g = { 0 };
	char			*text;
	int			 i;

	register_check(a, "{\"ID\":\"h\",\"Name\":\"h\",\"HTTP\":\"http://a/\","
	    "\"Interval\":\"10s\"}", 0, err, sizeof(err));
	register_check(a, "{\"ID\":\"t\",\"Name\":\"t\",\"TTL\":\"30s\"}", 0,
	    err, sizeof(err));
	for (i = 0; i < 21; i++) {
		xasprintf(&text, "%d", i);
		result(a, "h", i % 2 == 0 ? "passing" : "critical", text,
		    (uint64_t)i * SEC);
		free(text);
	}
	/* No checkd: what the agent knows. */
	ask(api, "", 20 * SEC, &g);
	ck_assert_int_eq(g.n, 1);
	decode(&g, &out);
	ck_assert_uint_eq(out.checks.n, 2);
	ck_assert_str_eq(out.checks.item[0].id, "h");
	ck_assert_str_eq(out.checks.item[0].status, "passing");
	ck_assert_uint_eq(out.checks.item[0].runs, 0);
	/* The last eight, oldest first, with their times. */
	ck_assert_uint_eq(out.checks.item[0].changes.n, AGENT_PAST_MAX);
	ck_assert_str_eq(out.checks.item[0].changes.item[0].output, "13");
	ck_assert_str_eq(out.checks.item[0].changes.item[7].output, "20");
	ck_assert_int_eq(out.checks.item[0].changes.item[7].at.sec -
	    out.checks.item[0].changes.item[0].at.sec, 7);
	ck_assert_int_eq(out.checks.item[1].next, 10 * NS_PER_S);
	schema_clear(&agent_check_runs_schema, &out);

	checkd_there = true;
	ask(api, "h", 20 * SEC, &g);
	/* The response to another caller's request does not count. */
	agent_api_runs(api, &(struct msg_check_runs){ .only = xstrdup("t") });
	agent_api_run(api, 20 * SEC);
	ck_assert_int_eq(g.n, 1);
	told(api);
	agent_api_run(api, 20 * SEC);
	ck_assert_int_eq(g.n, 2);
	decode(&g, &out);
	ck_assert_uint_eq(out.checks.n, 1);
	ck_assert_uint_eq(out.checks.item[0].runs, 7);
	ck_assert_uint_eq(out.checks.item[0].in_row, 2);
	ck_assert_str_eq(out.checks.item[0].found, "critical");
	ck_assert_int_eq(out.checks.item[0].next, 9);
	schema_clear(&agent_check_runs_schema, &out);

	/* It does not answer: after a while, without it. */
	ask(api, "", 30 * SEC, &g);
	ck_assert_uint_eq(agent_api_run(api, 31 * SEC), 33 * SEC);
	ck_assert_int_eq(g.n, 2);
	agent_api_run(api, 33 * SEC);
	ck_assert_int_eq(g.n, 3);
	decode(&g, &out);
	ck_assert_uint_eq(out.checks.item[0].runs, 0);
	schema_clear(&agent_check_runs_schema, &out);

	checkd_there = false;
	ask(api, "nosuch", 40 * SEC, &g);
	ck_assert_str_eq(g.error, "404 unknown check ID: nosuch");
	ck_assert_int_eq(nasked, 4);
	free(g.error);
	wb_free(&g.body);
	effects_clear(&e);
	agent_api_free(api);
	agent_free(a);
}
END_TEST

/* ---- what checkd is told ---- */

static void
on_probe(const struct msg_check *m, void *arg)
{
	*(bool *)arg = m->failing;
}

START_TEST(failing_is_what_a_run_found_and_not_how_it_begins)
{
	struct effects	 e;
	struct agent	*a = agent_make(&e);
	bool		 failing = true;

	register_check(a, "{\"ID\":\"g\",\"Name\":\"g\",\"GRPC\":\"a:1/x\","
	    "\"GRPCUseTLS\":true,\"Interval\":\"10s\"}", 0, err, sizeof(err));
	expect(&e, "save check g\nset g critical\n");
	agent_each_probe(a, on_probe, &failing);
	ck_assert(!failing);
	result(a, "g", "critical", "down", SEC);
	agent_each_probe(a, on_probe, &failing);
	ck_assert(failing);
	result(a, "g", "passing", "up", SEC);
	agent_each_probe(a, on_probe, &failing);
	ck_assert(!failing);
	effects_clear(&e);
	agent_free(a);
}
END_TEST

/* ---- definitions ---- */

static int
from_file(struct agent *a, const struct def_case *c)
{
	struct service_def	 s;
	struct check_def	 d;
	int			 rc;

	if (c->check) {
		from_json(&check_def_schema, c->json, &d);
		rc = agent_file_check(a, &d, 0, &failure);
		schema_clear(&check_def_schema, &d);
		return rc;
	}
	from_json(&service_def_schema, c->json, &s);
	rc = agent_file_service(a, &s, 0, &failure);
	schema_clear(&service_def_schema, &s);
	return rc;
}

START_TEST(what_discod_lets_pass_is_registered)
{
	const struct def_case	*c = &def_cases[_i];
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct local_check	*chk;

	a->cat.script_checks_files = false;
	ck_assert_msg(from_file(a, c) == (c->file == REFUSED ? -1 : 0),
	    "%s: %s", c->json, failure.text);
	if (c->file != REFUSED && strstr(c->json, "failing") != NULL) {
		chk = agent_check_find(a, c->check ? "c" : "service:s");
		ck_assert_str_eq(chk->chk.status, "failing");
	}
	if (c->file != REFUSED && strstr(c->json, "0.0.0.0") != NULL)
		ck_assert_str_eq(agent_service_find(a, "s")->svc.address,
		    "0.0.0.0");
	effects_clear(&e);
	agent_free(a);
}
END_TEST

START_TEST(the_api_refuses_in_the_words_of_consul)
{
	const struct def_case	*c = &def_cases[_i];
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	int			 rc;

	err[0] = '\0';
	rc = c->check ? register_check(a, c->json, 0, err, sizeof(err)) :
	    register_service(a, c->json, false, 0, err, sizeof(err));
	ck_assert_msg(rc == (c->api != NULL ? -1 : 0), "%s: %s", c->json, err);
	ck_assert_str_eq(err, str_or(c->api, ""));
	effects_clear(&e);
	agent_free(a);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("catalogd_runs");

	tcase_add_test(tc, maintenance_ends_by_itself);
	tcase_add_test(tc, deadline_of_a_ttl_outlives_a_restart);
	tcase_add_test(tc, runs_are_checkds_and_changes_are_the_agents);
	tcase_add_test(tc, failing_is_what_a_run_found_and_not_how_it_begins);
	tcase_add_loop_test(tc, what_discod_lets_pass_is_registered, 0,
	    NELEM(def_cases));
	tcase_add_loop_test(tc, the_api_refuses_in_the_words_of_consul, 0,
	    NELEM(def_cases));
	return unit_case_run("catalogd_runs", tc);
}
