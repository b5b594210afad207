/*
 * External checks: the agents' shares, and their writes to a real store.
 */
#include <stdio.h>

#include "catalogd/agent/external/rendezvous.h"
#include "catalogd/agent/external/row.h"
#include "catalogd/agent/external/share.h"
#include "catalogd/node/external_demand.h"
#include "common/model/check_kind.h"
#include "tests/unit/catalogd_store_unit.h"

#define MINUTE_MS	60000ull
#define EXTERNAL	"\"NodeMeta\":{\"external-node\":\"true\"}"
#define TCP		"\"TCP\":\"192.0.2.1:1\",\"Interval\":\"5s\""

static struct fixture		 f;
static struct conf_catalog	 conf;
static struct tasks		*tasks;
static struct check_share	*share;
static struct check_share_report report;
static struct strs		 agents, node_keys, check_keys;
static struct acl		*acl;
static struct msg_check		 started;	/* the last one */
static size_t			 starts, stops;
static uint64_t			 now;

static void
on_start(const struct msg_check *m, void *arg)
{
	(void)arg;
	schema_clear(&msg_check_schema, &started);
	schema_copy(&msg_check_schema, &started, m);
	starts++;
}

static void
on_stop(const char *id, void *arg)
{
	(void)id;
	(void)arg;
	stops++;
}

static void
begin(void)
{
	const struct tasks_env env = {
		on_start, on_stop, NULL, "a", &conf, false
	};

	setup(&f);
	conf.check_update_interval = 300 * NS_PER_S;
	tasks = tasks_new(&env);
	share = check_share_new(tasks, "a");
	strs_add(&agents, "a");
	acl = acl_new_manager("");
	starts = stops = 0;
	now = 1000;
}

static void
end(void)
{
	check_share_free(share);
	ck_assert_uint_eq(tasks_count(tasks), 0);
	tasks_free(tasks);
	strs_clear(&node_keys);
	strs_clear(&check_keys);
	teardown(&f);
	strs_clear(&agents);
	acl_drop(acl);
	schema_clear(&msg_check_schema, &started);
}

static void
register_json(const char *members)
{
	struct register_request	 request;
	struct json		*json;
	char			*text, err[256];

	xasprintf(&text, "{\"Node\":\"ext\",\"Address\":\"192.0.2.1\",%s}",
	    members);
	json = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(json != NULL, "%s", err);
	ck_assert_msg(schema_json_decode(&register_request_schema, json, 0,
	    &request, err, sizeof(err), NULL) == 0, "%s", err);
	put(&f, &request);
	ck_assert_ptr_null(f.a.error);
	json_free(json);
	free(text);
}

/* Registers a service, and a check with the same ID. */
static void
define_with_output(const char *id, const char *definition, const char *output)
{
	char *text;

	xasprintf(&text, EXTERNAL ","
	    "\"Service\":{\"ID\":\"%s\",\"Service\":\"%s\"},"
	    "\"Checks\":[{\"Node\":\"ext\",\"CheckID\":\"%s\",\"ServiceID\":"
	    "\"%s\",\"Output\":\"%s\",\"Definition\":{%s}}]", id, id, id, id,
	    output, definition);
	register_json(text);
	free(text);
}

static void
define(const char *id, const char *definition)
{
	define_with_output(id, definition, "");
}

static void
deregister(const char *service)
{
	char				 node[] = "ext";
	struct deregister_request	 request = {
		.node = node, .service_id = (char *)(uintptr_t)service
	};
	struct wbuf			 w;

	wb_init(&w, 0);
	store_entry_deregister(&w, &request);
	apply(&f, &w);
}

static bool
list_node(const struct node *n, void *keys)
{
	strs_add(keys, n->node);
	check_share_node(share, (uint8_t *)n->node, strlen(n->node), n);
	return true;
}

static bool
list_check(const struct node *n, const struct health_check *c, void *keys)
{
	(void)n;
	strs_add(keys, c->check_id);
	check_share_check(share, (uint8_t *)c->check_id, strlen(c->check_id),
	    c);
	return true;
}

/* Shows the agent the current catalog, which has only the node "ext". */
static void
assign(void)
{
	const char	*key;
	size_t		 i;

	check_share_configure(share, &agents, acl);
	for (i = 0; i < check_keys.n; i++)
		if (store_check(f.s, "ext", key = check_keys.item[i]) == NULL)
			check_share_check(share, (const uint8_t *)key,
			    strlen(key), NULL);
	for (i = 0; i < node_keys.n; i++)
		if (store_node(f.s, key = node_keys.item[i]) == NULL)
			check_share_node(share, (const uint8_t *)key,
			    strlen(key), NULL);
	strs_clear(&check_keys);
	strs_clear(&node_keys);
	store_each_check(f.s, NULL, list_check, &check_keys);
	store_each_node(f.s, list_node, &node_keys);
	check_share_report(share, &report);
}

static void
result(const char *id, const char *status, const char *output)
{
	const struct msg_result r = {
		.id = (char *)(uintptr_t)id, .status = (char *)(uintptr_t)status,
		.output = (char *)(uintptr_t)output
	};

	tasks_result(tasks, &r, now);
}

/* Applies the transactions that are due, and returns their number. */
static size_t
flush(void)
{
	struct txn_request	 txn = { 0 };
	struct txn_response	 response;
	struct wbuf		 w;
	const char		*err;
	size_t			 n;

	for (n = 0; tasks_next_txn(tasks, &txn, now); n++) {
		ck_assert_uint_le(txn.ops.n, 64);
		wb_init(&w, 0);
		store_entry_txn(&w, &txn);
		apply(&f, &w);
		ck_assert_int_eq(schema_decode_all(&txn_response_schema,
		    f.a.body.p, f.a.body.len, &response, &err), 0);
		tasks_written(tasks, &response, now);
		schema_clear(&txn_response_schema, &response);
		schema_clear(&txn_request_schema, &txn);
	}
	return n;
}

static const struct health_check *
row(const char *id)
{
	return store_check(f.s, "ext", id);
}

START_TEST(only_the_checks_of_a_failed_agent_move)
{
	struct strs	 two = { 0 };
	size_t		 owned[3] = { 0 };
	const char	*owner;
	char		 key[32];
	int		 i;

	strs_add(&agents, "b");
	strs_add(&agents, "c");
	strs_add(&two, "b");
	strs_add(&two, "a");
	for (i = 0; i < 1000; i++) {
		(void)snprintf(key, sizeof(key), "ext/c%d", i);
		owner = rendezvous_owner(&agents, key);
		owned[*owner - 'a']++;
		if (*owner != 'c')
			ck_assert_str_eq(rendezvous_owner(&two, key), owner);
	}
	/* Other versions must arrive at exactly these shares. */
	ck_assert_uint_eq(owned[0], 347);
	ck_assert_uint_eq(owned[1], 349);
	strs_clear(&two);
}
END_TEST

START_TEST(many_checks_are_written_once_and_in_batches)
{
	char	id[32];
	int	i;

	for (i = 0; i < 10000; i++) {
		(void)snprintf(id, sizeof(id), "c%d", i);
		define(id, TCP);
	}
	assign();
	for (i = 0; i < 10000; i++) {
		(void)snprintf(id, sizeof(id), "ext/c%d", i);
		result(id, "passing", "up");
	}
	ck_assert_uint_eq(flush(), 10000 / TASKS_PER_TXN + 1);
	ck_assert_str_eq(row("c9999")->output, "up (checked by a)");
	assign();
	now += 60 * MINUTE_MS;
	ck_assert_uint_eq(flush(), 0);
	ck_assert_uint_eq(starts, 10000);
	strs_add(&agents, "b");
	assign();
	ck_assert_uint_eq(starts, 10000);
	ck_assert_uint_eq(tasks_count(tasks), 10000 - stops);
	ck_assert(stops > 4500 && stops < 5500);
}
END_TEST

START_TEST(a_result_brings_back_nothing_and_delays_no_other)
{
	define("gone", TCP);
	define("kept", TCP);
	assign();
	result("ext/gone", "passing", "");
	result("ext/kept", "passing", "");
	deregister("gone");
	ck_assert_uint_eq(flush(), 2);
	ck_assert_ptr_null(row("gone"));
	ck_assert_str_eq(row("kept")->status, "passing");
	assign();
	ck_assert_uint_eq(stops, 1);
	result("ext/kept", "critical", "");
	deregister(NULL);
	ck_assert_uint_eq(flush(), 1);
	ck_assert_ptr_null(store_node(f.s, "ext"));
}
END_TEST

START_TEST(a_result_does_not_touch_a_newer_definition)
{
	define("db", TCP);
	assign();
	result("ext/db", "passing", "");
	define("db", "\"TCP\":\"192.0.2.2:2\"");
	ck_assert_uint_eq(flush(), 1);
	assign();
	ck_assert_uint_eq(flush(), 0);
	ck_assert_str_eq(row("db")->definition.tcp, "192.0.2.2:2");
	ck_assert_str_eq(row("db")->status, "critical");
	ck_assert_str_eq(started.target, "192.0.2.2:2");
	ck_assert_int_eq(started.interval, 30 * NS_PER_S);
}
END_TEST

START_TEST(a_failed_write_is_retried_and_reported)
{
	char			 why[] = "quota";
	struct txn_error	 error = { 0, why };
	struct txn_response	 refusal = { .errors = { &error, 1, true } };
	struct txn_request	 txn = { 0 };
	struct tasks_problem	 refused;
	int			 i;

	define("db", TCP);
	assign();
	result("ext/db", "passing", "");
	for (i = 0; i < 3; i++) {
		ck_assert(tasks_next_txn(tasks, &txn, now));
		schema_clear(&txn_request_schema, &txn);
		tasks_written(tasks, i == 0 ? NULL : &refusal, now);
		tasks_refused(tasks, &refused);
		ck_assert_uint_eq(refused.count, i == 2);
		if (i > 0) {
			ck_assert_uint_eq(flush(), 0);
			now += TASKS_RETRY_MS;
		}
	}
	ck_assert_str_eq(refused.example, "ext/db: quota");
	ck_assert_uint_eq(flush(), 1);
	ck_assert_str_eq(row("db")->status, "passing");
	tasks_refused(tasks, &refused);
	ck_assert_uint_eq(refused.count, 0);
}
END_TEST

/* Gives the service "ads" checks that have a result to write. */
static void
flood(unsigned n, unsigned round)
{
	char *text;

	for (unsigned i = 0; i < n; i++) {
		xasprintf(&text, EXTERNAL ","
		    "\"Service\":{\"ID\":\"ads\",\"Service\":\"ads\"},"
		    "\"Checks\":[{\"Node\":\"ext\",\"CheckID\":\"ads%u\","
		    "\"ServiceID\":\"ads\",\"Notes\":\"%u\",\"Definition\":"
		    "{" TCP "}}]", i, round);
		register_json(text);
		free(text);
	}
	assign();
	for (unsigned i = 0; i < n; i++) {
		xasprintf(&text, "ext/ads%u", i);
		result(text, "passing", "");
		free(text);
	}
}

START_TEST(a_service_with_many_failing_writes_delays_no_other)
{
	struct txn_request	 txn = { 0 };
	struct txn_response	 response;
	struct wbuf		 w;

	define("db", TCP);
	flood(200, 0);
	result("ext/db", "passing", "");
	for (unsigned round = 1; round <= 2; round++) {
		ck_assert(tasks_next_txn(tasks, &txn, now));
		/* The rows change while the transaction is under way. */
		flood(200, round);
		wb_init(&w, 0);
		store_entry_txn(&w, &txn);
		apply(&f, &w);
		ck_assert_int_eq(schema_decode_all(&txn_response_schema,
		    f.a.body.p, f.a.body.len, &response, NULL), 0);
		tasks_written(tasks, &response, now);
		schema_clear(&txn_response_schema, &response);
		schema_clear(&txn_request_schema, &txn);
	}
	ck_assert_str_eq(row("db")->status, "passing");
}
END_TEST

START_TEST(only_a_new_status_is_written_at_once)
{
	define("db", TCP);
	assign();
	result("ext/db", "passing", "1");
	ck_assert_uint_eq(flush(), 1);
	assign();
	result("ext/db", "passing", "2");
	now += 4 * MINUTE_MS;
	ck_assert_uint_eq(flush(), 0);
	now += MINUTE_MS;
	ck_assert_uint_eq(flush(), 1);
	assign();
	result("ext/db", "warning", "2");
	ck_assert_uint_eq(flush(), 1);

	/* Another agent is corrected after one interval. */
	define_with_output("db", TCP, "down (checked by b)");
	assign();
	result("ext/db", "warning", "2");
	ck_assert_uint_eq(flush(), 0);
	now += 5000;
	ck_assert_uint_eq(flush(), 1);
	ck_assert_str_eq(row("db")->status, "warning");
}
END_TEST

START_TEST(a_result_is_dropped_when_another_agent_writes_first)
{
	define("db", TCP);
	assign();
	result("ext/db", "critical", "old");
	define_with_output("db", TCP, "new (checked by aa)");
	ck_assert_uint_eq(flush(), 1);
	assign();
	now += MINUTE_MS;
	ck_assert_uint_eq(flush(), 0);
	ck_assert_str_eq(row("db")->output, "new (checked by aa)");
	ck_assert(stops == 1 && starts == 2);

	/* A restore can bring back an older result of this agent. */
	result("ext/db", "passing", "newest");
	define_with_output("db", TCP, "restored (checked by a)");
	assign();
	ck_assert_uint_eq(flush(), 1);
	ck_assert_str_eq(row("db")->output, "newest (checked by a)");
}
END_TEST

START_TEST(failures_from_an_outage_are_dropped)
{
	char			 id[] = "ext/slow", critical[] = "critical";
	const struct msg_result	 late = {
		.id = id, .status = critical, .latency = 2 * NS_PER_S
	};

	define("down", TCP ",\"DeregisterCriticalServiceAfter\":\"1m\"");
	define("slow", TCP);
	define("up", TCP);
	assign();
	result("ext/down", "critical", "old");
	result("ext/up", "passing", "");
	now += 2 * MINUTE_MS;
	tasks_outage_ended(tasks, now);
	now += 1000;
	tasks_result(tasks, &late, now);
	ck_assert_uint_eq(flush(), 1);
	ck_assert_str_eq(row("up")->status, "passing");
	ck_assert(!external_row_is_from_agent(row("down")));
	ck_assert(!external_row_is_from_agent(row("slow")));
	ck_assert(stops == 2 && starts == 5);

	/* The time until the deregistration starts again. */
	result("ext/down", "critical", "new");
	ck_assert_uint_eq(flush(), 1);
	ck_assert_str_eq(row("down")->output, "new (checked by a)");
}
END_TEST

START_TEST(a_repeated_registration_is_corrected_at_once)
{
	int i;

	define("db", TCP);
	assign();
	result("ext/db", "passing", "up");
	for (i = 0; i < 3; i++) {
		ck_assert_str_eq(row("db")->status, "critical");
		ck_assert_uint_eq(flush(), 1);
		ck_assert_str_eq(row("db")->status, "passing");
		/* The agent may or may not see its own write first. */
		if (i == 0)
			assign();
		define("db", TCP);
		assign();
	}
	ck_assert_uint_eq(starts, 1);
}
END_TEST

START_TEST(checks_need_an_agent_unless_another_program_runs_them)
{
	define("db", TCP);
	register_json("\"NodeMeta\":{}");
	ck_assert_ptr_null(external_demand(f.s));
	register_json(EXTERNAL);
	ck_assert_ptr_eq(external_demand(f.s), row("db"));
	define("db", "");
	ck_assert_ptr_null(external_demand(f.s));
	define_with_output("db", TCP, "up (checked by a)");
	define_with_output("manual", "", "set by hand");
	ck_assert_ptr_eq(external_demand(f.s), row("db"));

	define_with_output("web", TCP, "TCP connect 192.0.2.1:1: Success");
	ck_assert_ptr_null(external_demand(f.s));
	deregister("web");
	ck_assert_ptr_nonnull(external_demand(f.s));
	define("consul-esm", "");
	ck_assert_ptr_null(external_demand(f.s));
}
END_TEST

START_TEST(the_search_for_such_checks_is_bounded)
{
	uint64_t	visits;
	char		id[32];
	int		i;

	for (i = 0; i < 2 * EXTERNAL_DEMAND_ROWS; i++) {
		(void)snprintf(id, sizeof(id), "c%d", i);
		define(id, TCP);
	}
	visits = store_count_visits(f.s);
	ck_assert_ptr_nonnull(external_demand(f.s));
	ck_assert_uint_le(store_count_visits(f.s) - visits,
	    EXTERNAL_DEMAND_ROWS + 1);
}
END_TEST

START_TEST(a_service_is_removed_after_an_unbroken_failure)
{
	define("db", TCP ",\"DeregisterCriticalServiceAfter\":\"1s\"");
	define("saved", TCP ",\"DeregisterCriticalServiceAfter\":\"1s\"");
	assign();
	result("ext/db", "critical", "");
	now += MINUTE_MS;
	result("ext/db", "passing", "");
	result("ext/db", "critical", "");
	result("ext/saved", "critical", "");
	now += MINUTE_MS - 1;
	(void)flush();
	assign();
	ck_assert_ptr_nonnull(store_service(f.s, "ext", "db"));
	define("saved", TCP);
	now++;
	(void)flush();
	ck_assert_ptr_null(store_service(f.s, "ext", "db"));
	ck_assert_ptr_nonnull(store_service(f.s, "ext", "saved"));
}
END_TEST

START_TEST(a_probed_node_gets_a_check_of_its_own)
{
	register_json("\"NodeMeta\":{\"external-probe\":\"true\"}");
	assign();
	ck_assert_uint_eq(started.kind, CHECK_PING);
	ck_assert_str_eq(started.target, "192.0.2.1");
	result(started.id, "passing", "");
	ck_assert_uint_eq(flush(), 1);
	assign();
	ck_assert_str_eq(row(EXTERNAL_NODE_HEALTH)->status, "passing");
	ck_assert_uint_eq(starts, 1);

	deregister(NULL);
	register_json("\"NodeMeta\":{\"external-probe\":\"true\"}");
	assign();
	result(started.id, "passing", "");
	deregister(NULL);
	ck_assert_uint_eq(flush(), 1);
	ck_assert_ptr_null(store_node(f.s, "ext"));
}
END_TEST

START_TEST(the_result_of_a_ping_is_removed_with_the_probe)
{
	register_json("\"NodeMeta\":{\"external-probe\":\"true\"}");
	assign();
	result(started.id, "critical", "");
	ck_assert_uint_eq(flush(), 1);
	register_json("\"NodeMeta\":{\"external-probe\":\"false\"}");
	assign();
	result(started.id, "passing", "");
	ck_assert_uint_eq(flush(), 1);
	ck_assert_ptr_null(row(EXTERNAL_NODE_HEALTH));
	ck_assert_uint_eq(starts, 1);

	/* A check with that ID that another program has written stays. */
	register_json("\"Checks\":[{\"Node\":\"ext\",\"CheckID\":\""
	    EXTERNAL_NODE_HEALTH "\",\"Output\":\"by hand\"}]");
	assign();
	ck_assert_uint_eq(tasks_count(tasks), 0);
}
END_TEST

START_TEST(scripts_and_huge_checks_are_never_run)
{
	char *huge;

	xasprintf(&huge, TCP ",\"Body\":\"%*s\"", EXTERNAL_ROW_MAX, "");
	define("huge", huge);
	free(huge);
	define("manual", "");
	define("script", "\"ScriptArgs\":[\"true\"],\"Interval\":\"1s\"");
	assign();
	ck_assert_uint_eq(starts, 0);
	ck_assert_uint_eq(report.unsupported.count, 2);
	define("both", "\"ScriptArgs\":[\"true\"],\"TTL\":\"1s\"," TCP);
	assign();
	ck_assert_uint_eq(started.kind, CHECK_TCP);
	ck_assert_uint_eq(started.args.n, 0);
}
END_TEST

START_TEST(a_check_that_the_token_may_not_write_is_not_run)
{
	struct acl_part part = { "db", acl_rules_of_service("db") };

	acl_drop(acl);
	acl = acl_new("", &part, 1, ACL_DEFAULT_DENY);
	acl_rules_drop(part.rules);
	define("db", TCP);
	define("web", TCP);
	assign();
	ck_assert_uint_eq(tasks_count(tasks), 1);
	ck_assert_str_eq(started.id, "ext/db");
	ck_assert_uint_eq(report.permitted, 1);
	ck_assert_str_eq(report.denied.example,
	    "ext/web: it needs service:write");
	deregister("web");
	assign();
	ck_assert(report.permitted == 1 && report.denied.count == 0);
}
END_TEST

START_TEST(names_with_slashes_do_not_collide)
{
	char			 ab[] = "a/b", bc[] = "b/c", a[] = "a", c[] = "c";
	struct health_check	 x = { .node = ab, .check_id = c };
	struct health_check	 y = { .node = a, .check_id = bc };
	char			*first = external_row_id(&x);
	char			*second = external_row_id(&y);

	ck_assert_str_ne(first, second);
	free(first);
	free(second);
}
END_TEST

int
main(void)
{
	TCase *tc = unit_case("catalogd_external");

	tcase_add_checked_fixture(tc, begin, end);
	tcase_add_test(tc, only_the_checks_of_a_failed_agent_move);
	tcase_add_test(tc, many_checks_are_written_once_and_in_batches);
	tcase_add_test(tc, a_result_brings_back_nothing_and_delays_no_other);
	tcase_add_test(tc, a_result_does_not_touch_a_newer_definition);
	tcase_add_test(tc, a_failed_write_is_retried_and_reported);
	tcase_add_test(tc, a_service_with_many_failing_writes_delays_no_other);
	tcase_add_test(tc, only_a_new_status_is_written_at_once);
	tcase_add_test(tc, a_result_is_dropped_when_another_agent_writes_first);
	tcase_add_test(tc, failures_from_an_outage_are_dropped);
	tcase_add_test(tc, a_repeated_registration_is_corrected_at_once);
	tcase_add_test(tc,
	    checks_need_an_agent_unless_another_program_runs_them);
	tcase_add_test(tc, the_search_for_such_checks_is_bounded);
	tcase_add_test(tc, a_service_is_removed_after_an_unbroken_failure);
	tcase_add_test(tc, a_probed_node_gets_a_check_of_its_own);
	tcase_add_test(tc, the_result_of_a_ping_is_removed_with_the_probe);
	tcase_add_test(tc, scripts_and_huge_checks_are_never_run);
	tcase_add_test(tc, a_check_that_the_token_may_not_write_is_not_run);
	tcase_add_test(tc, names_with_slashes_do_not_collide);
	return unit_case_run("catalogd_external", tc);
}
