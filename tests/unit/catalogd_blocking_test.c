/*
 * Blocking reads of the server half: whom a write wakes, when one ends.
 */
#include <string.h>

#include "catalogd/server/core/dispatch.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

static void
begin_service_nodes(struct world *w, const char *name, uint64_t min,
    int64_t max_ns, struct answer *a)
{
	struct service_request q;

	memset(&q, 0, sizeof(q));
	q.datacenter = DC;
	q.service_name = S(name);
	q.min_query_index = min;
	q.max_query_time = max_ns;
	begin(w, "Health.ServiceNodes", &service_request_schema, &q, a);
}

START_TEST(blocked_read_wakes_for_its_service_and_sleeps_for_others)
{
	struct indexed_check_service_nodes n;
	struct answer a;
	struct world w;
	uint64_t index;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	put_service(&w, "n2", "db1", "db", NULL);
	service_nodes(&w, "web", &n);
	index = n.index;
	schema_clear(&indexed_check_service_nodes_schema, &n);
	begin_service_nodes(&w, "web", index, 0, &a);
	world_run(&w, 20);
	ck_assert(!a.there);
	put_check(&w, "n2", "c", "db1", "passing");
	put_node(&w, "n2", "10.0.0.9");
	put_service(&w, "n1", "web1", "web", NULL);	/* nothing new */
	world_run(&w, 20);
	ck_assert(!a.there);
	put_check(&w, "n1", "c", "web1", "passing");
	await(&a);
	answer_decode(&a, &indexed_check_service_nodes_schema, &n);
	ck_assert_uint_gt(n.index, index);
	ck_assert_uint_eq(n.nodes.item[0].checks.n, 1);
	schema_clear(&indexed_check_service_nodes_schema, &n);
	world_clear(&w);
}
END_TEST

/* Of one turn: equal questions of equal length, and others between them. */
START_TEST(many_who_ask_the_same_are_answered_the_same_others_their_own)
{
	static const char *const name[] = {
		"web", "web", "wee", "wee", "web", "web"
	};
	struct indexed_check_service_nodes n;
	struct answer a[NELEM(name)];
	struct world w;
	size_t i;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	put_service(&w, "n2", "wee1", "wee", NULL);
	service_nodes(&w, "web", &n);
	/* Those of "wee" are answered at once, those of "web" wait. */
	for (i = 0; i < NELEM(name); i++)
		begin_service_nodes(&w, name[i], n.index, 0, &a[i]);
	schema_clear(&indexed_check_service_nodes_schema, &n);
	put_service(&w, "n3", "web2", "web", NULL);
	for (i = 0; i < NELEM(name); i++) {
		await(&a[i]);
		answer_decode(&a[i], &indexed_check_service_nodes_schema, &n);
		ck_assert_uint_eq(n.nodes.n, name[i][2] == 'b' ? 2 : 1);
		ck_assert_str_eq(n.nodes.item[0].service.service, name[i]);
		schema_clear(&indexed_check_service_nodes_schema, &n);
	}
	world_clear(&w);
}
END_TEST

START_TEST(blocked_read_of_a_vanishing_service_wakes)
{
	struct indexed_check_service_nodes n;
	struct answer a;
	struct world w;
	uint64_t index;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	service_nodes(&w, "web", &n);
	index = n.index;
	schema_clear(&indexed_check_service_nodes_schema, &n);
	begin_service_nodes(&w, "web", index, 0, &a);
	world_run(&w, 10);
	drop_node(&w, "n1");
	await(&a);
	answer_decode(&a, &indexed_check_service_nodes_schema, &n);
	ck_assert_uint_gt(n.index, index);
	ck_assert_uint_eq(n.nodes.n, 0);
	index = n.index;
	schema_clear(&indexed_check_service_nodes_schema, &n);
	/* And again when it comes back. */
	begin_service_nodes(&w, "web", index, 0, &a);
	world_run(&w, 10);
	ck_assert(!a.there);
	put_service(&w, "n1", "web1", "web", NULL);
	await(&a);
	answer_decode(&a, &indexed_check_service_nodes_schema, &n);
	ck_assert_uint_eq(n.nodes.n, 1);
	schema_clear(&indexed_check_service_nodes_schema, &n);
	world_clear(&w);
}
END_TEST

/* The instance stays, and its check, which is not written again. */
START_TEST(blocked_read_of_checks_wakes_when_their_service_has_another_name)
{
	static const char *const name[] = { "web", "api" };
	struct service_request q = { .datacenter = DC };
	struct indexed_health_checks checks;
	struct answer a[NELEM(name)];
	struct world w;
	size_t i;

	world_setup(&w);
	put_service(&w, "n1", "s1", "web", NULL);
	put_check(&w, "n1", "c", "s1", "passing");
	for (i = 0; i < NELEM(name); i++) {
		q.service_name = S(name[i]);
		q.min_query_index = 0;
		ask(&w, "Health.ServiceChecks", &service_request_schema, &q,
		    &indexed_health_checks_schema, &checks);
		ck_assert_uint_eq(checks.checks.n, i == 0);
		q.min_query_index = checks.index;
		schema_clear(&indexed_health_checks_schema, &checks);
		begin(&w, "Health.ServiceChecks", &service_request_schema, &q,
		    &a[i]);
	}
	world_run(&w, 20);
	ck_assert(!a[0].there && !a[1].there);
	put_service(&w, "n1", "s1", "api", NULL);
	for (i = 0; i < NELEM(name); i++) {
		await(&a[i]);
		answer_decode(&a[i], &indexed_health_checks_schema, &checks);
		ck_assert_uint_eq(checks.checks.n, i == 1);
		schema_clear(&indexed_health_checks_schema, &checks);
	}
	world_clear(&w);
}
END_TEST

START_TEST(blocked_read_of_proxies_wakes_when_their_node_changes)
{
	struct register_request r = node_request("n1", "10.0.0.1");
	struct service_request q = { .datacenter = DC,
	    .service_name = S("web"), .connect = true };
	struct indexed_check_service_nodes n;
	struct node_service s = { .id = S("p"), .service = S("web-proxy"),
	    .kind = S("connect-proxy"), .port = 80 };
	struct answer a;
	struct world w;

	world_setup(&w);
	s.proxy.destination_service_name = S("web");
	r.service = &s;
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	ask(&w, "Health.ServiceNodes", &service_request_schema, &q,
	    &indexed_check_service_nodes_schema, &n);
	ck_assert_uint_eq(n.nodes.n, 1);
	q.min_query_index = n.index;
	schema_clear(&indexed_check_service_nodes_schema, &n);
	begin(&w, "Health.ServiceNodes", &service_request_schema, &q, &a);
	world_run(&w, 20);
	ck_assert(!a.there);
	put_node(&w, "n1", "10.0.0.2");
	await(&a);
	answer_decode(&a, &indexed_check_service_nodes_schema, &n);
	ck_assert_str_eq(n.nodes.item[0].node.address, "10.0.0.2");
	schema_clear(&indexed_check_service_nodes_schema, &n);
	world_clear(&w);
}
END_TEST

/* The service and its check stay as they are. */
START_TEST(blocked_read_by_metadata_wakes_when_a_node_has_them)
{
	struct register_request r = node_request("n1", "10.0.0.1");
	struct checks_request any = { .datacenter = DC, .state = S("any") };
	struct indexed_health_checks checks;
	struct indexed_services names;
	struct service_request q = { .datacenter = DC, .service_name = S("web"),
	    .min_query_index = 1 };
	struct dc_request all = { .datacenter = DC, .min_query_index = 1 };
	struct answer a, b, c;
	struct world w;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	put_check(&w, "n1", "c", "web1", "passing");
	strmap_put(&r.node_meta, "rack", "r1");
	strmap_put(&q.node_meta_filters, "rack", "r1");
	strmap_put(&all.node_meta_filters, "rack", "r1");
	strmap_put(&any.node_meta_filters, "rack", "r1");
	ask(&w, "Health.ServiceChecks", &service_request_schema, &q,
	    &indexed_health_checks_schema, &checks);
	ck_assert_uint_eq(checks.checks.n, 0);
	any.min_query_index = checks.index;
	all.min_query_index = q.min_query_index = checks.index;
	schema_clear(&indexed_health_checks_schema, &checks);
	begin(&w, "Health.ServiceChecks", &service_request_schema, &q, &a);
	begin(&w, "Catalog.ListServices", &dc_request_schema, &all, &b);
	begin(&w, "Health.ChecksInState", &checks_request_schema, &any, &c);
	world_run(&w, 20);
	ck_assert(!a.there && !b.there && !c.there);
	ck_error(&w, "Catalog.Register", &register_request_schema, &r, NULL);
	await(&a);
	answer_decode(&a, &indexed_health_checks_schema, &checks);
	ck_assert_uint_eq(checks.checks.n, 1);
	await(&b);
	answer_decode(&b, &indexed_services_schema, &names);
	ck_assert_uint_eq(names.services.n, 1);
	schema_clear(&indexed_health_checks_schema, &checks);
	await(&c);
	answer_decode(&c, &indexed_health_checks_schema, &checks);
	ck_assert_uint_eq(checks.checks.n, 1);
	schema_clear(&indexed_health_checks_schema, &checks);
	schema_clear(&indexed_services_schema, &names);
	strmap_clear(&r.node_meta);
	strmap_clear(&q.node_meta_filters);
	strmap_clear(&all.node_meta_filters);
	strmap_clear(&any.node_meta_filters);
	world_clear(&w);
}
END_TEST

START_TEST(blocked_read_ends_with_its_time_and_what_there_is)
{
	struct indexed_check_service_nodes n;
	struct answer a;
	struct world w;
	uint64_t t0;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	t0 = ev_now(w.ev);
	begin_service_nodes(&w, "web", 1000, 160 * NS_PER_MS, &a);
	await(&a);
	ck_assert_uint_ge(ev_now(w.ev) - t0, 158);
	answer_decode(&a, &indexed_check_service_nodes_schema, &n);
	ck_assert_uint_lt(n.index, 1000);
	ck_assert_uint_eq(n.nodes.n, 1);
	schema_clear(&indexed_check_service_nodes_schema, &n);
	world_clear(&w);
}
END_TEST

START_TEST(lower_index_answers_at_once)
{
	struct answer a;
	struct world w;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	begin_service_nodes(&w, "web", 1, 0, &a);
	await(&a);
	ck_assert_int_eq(a.status, CALL_OK);
	answer_clear(&a);
	world_clear(&w);
}
END_TEST

START_TEST(cancelled_calls_are_silent)
{
	struct server_call *c;
	struct answer a;
	struct world w;

	world_setup(&w);
	put_service(&w, "n1", "web1", "web", NULL);
	c = begin_bytes(&w, "Status.Ping", "\x80", 1, &a);
	server_call_cancel(c);
	world_run(&w, 20);
	ck_assert(!a.there);
	answer_clear(&a);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_blocking",
    blocked_read_wakes_for_its_service_and_sleeps_for_others,
    many_who_ask_the_same_are_answered_the_same_others_their_own,
    blocked_read_of_a_vanishing_service_wakes,
    blocked_read_of_checks_wakes_when_their_service_has_another_name,
    blocked_read_of_proxies_wakes_when_their_node_changes,
    blocked_read_by_metadata_wakes_when_a_node_has_them,
    blocked_read_ends_with_its_time_and_what_there_is,
    lower_index_answers_at_once,
    cancelled_calls_are_silent)
