/*
 * Views: made of answers, followed, sent when they changed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/types/conf.h"
#include "common/types/errors.h"
#include "tests/unit/catalogd_views_bench.h"

START_TEST(health_is_the_worst_and_weight_by_it)
{
	static const struct { const char *status; unsigned h; int w; } t[] = {
		{ "passing", 0, 5 }, { "warning", 1, 2 },
		{ "critical", 2, 0 }, { "bogus", 2, 0 },
	};
	struct indexed_check_service_nodes	 a;
	struct msg_view				 v;
	size_t					 i;

	for (i = 0; i < NELEM(t); i++) {
		memset(&a, 0, sizeof(a));
		memset(&v, 0, sizeof(v));
		bench_instance(&a, "n1", t[i].status);
		view_service(&a, &v);
		ck_assert_uint_eq(v.entries.n, 1);
		ck_assert_uint_eq(v.entries.item[0].health, t[i].h);
		ck_assert_int_eq(v.entries.item[0].weight, t[i].w);
		ck_assert(v.exists);
		schema_clear(&msg_view_schema, &v);
		schema_clear(&indexed_check_service_nodes_schema, &a);
	}
}
END_TEST

START_TEST(order_of_maps_and_instances_does_not_matter)
{
	struct indexed_check_service_nodes	 a, b;
	struct msg_view				 v, w;
	struct strmap				*m;
	struct str_pair				 p;

	memset(&a, 0, sizeof(a));
	memset(&b, 0, sizeof(b));
	memset(&v, 0, sizeof(v));
	memset(&w, 0, sizeof(w));
	bench_instance(&a, "n1", "passing");
	bench_instance(&a, "n2", "passing");
	bench_instance(&b, "n2", "passing");
	bench_instance(&b, "n1", "passing");
	m = &b.nodes.item[0].node.meta;
	p = m->item[0];
	m->item[0] = m->item[1];
	m->item[1] = p;
	view_service(&a, &v);
	view_service(&b, &w);
	v.index = 5;
	ck_assert_uint_eq(view_hash(&v), view_hash(&w));
	str_set(&w.entries.item[1].address, "10.0.0.2");
	ck_assert_uint_ne(view_hash(&v), view_hash(&w));
	schema_clear(&msg_view_schema, &v);
	schema_clear(&msg_view_schema, &w);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	schema_clear(&indexed_check_service_nodes_schema, &b);
}
END_TEST

START_TEST(tagged_addresses_of_the_lan_go_along)
{
	struct indexed_check_service_nodes	 a;
	struct service_address_pair		*p;
	struct msg_view				 v;

	memset(&a, 0, sizeof(a));
	memset(&v, 0, sizeof(v));
	p = VEC_ADD(&bench_instance(&a, "n1", "passing")->service.tagged_addresses);
	p->key = xstrdup("lan_ipv6");
	p->val.address = xstrdup("fd00::1");
	p = VEC_ADD(&a.nodes.item[0].service.tagged_addresses);
	p->key = xstrdup("wan_ipv4");
	p->val.address = xstrdup("192.0.2.1");
	view_service(&a, &v);
	ck_assert_uint_eq(v.entries.item[0].service_tagged.n, 1);
	ck_assert_str_eq(strmap_get(&v.entries.item[0].service_tagged,
	    "lan_ipv6"), "fd00::1");
	schema_clear(&msg_view_schema, &v);
	schema_clear(&indexed_check_service_nodes_schema, &a);
}
END_TEST

/* ---- following ---- */

START_TEST(service_is_followed_and_told_only_when_it_changed)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	bench_instance(&a, "n1", "passing");
	a.index = 7;
	views_watch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert_int_eq(b.sent, 1);
	ck_assert_str_eq(b.last.name, "web");
	ck_assert_uint_eq(b.last.kind, VIEW_SERVICE);
	ck_assert_uint_eq(b.last.index, 7);
	ck_assert_uint_eq(b.last.entries.n, 1);
	bench_run(&b);
	a.index = 8;
	bench_list(&b, &a);
	ck_assert_int_eq(b.sent, 1);
	bench_run(&b);
	str_set(&a.nodes.item[0].checks.item[1].status, "critical");
	bench_list(&b, &a);
	ck_assert_int_eq(b.sent, 2);
	ck_assert_uint_eq(b.rows, 1);
	ck_assert_uint_eq(b.last.entries.item[0].health, 2);
	/* DNS does not show the output of a check. */
	bench_run(&b);
	str_set(&a.nodes.item[0].checks.item[1].output, "timeout");
	bench_list(&b, &a);
	ck_assert_int_eq(b.sent, 2);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	/* The last instance went. */
	memset(&a, 0, sizeof(a));
	a.index = 9;
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert_int_eq(b.sent, 3);
	ck_assert(!b.last.exists);
	bench_teardown(&b);
}
END_TEST

/* Answers for node n1, which must have been asked for in that way. */
static void
answer_node(struct bench *b, uint64_t asked_index, bool stale, uint64_t index,
    bool known_leader)
{
	struct indexed_node_services	 a = {
		.index = index, .known_leader = known_leader
	};
	struct node_request		 r;

	bench_run(b);
	ck_assert_uint_eq(b->nopen, 1);
	ck_assert_int_eq(schema_decode_all(&node_request_schema,
	    b->open[0]->body.p, b->open[0]->body.len, &r, NULL), 0);
	ck_assert_uint_eq(r.min_query_index, asked_index);
	ck_assert_int_eq(r.allow_stale, stale);
	ck_assert_pstr_eq(r.filter, "ID == \"\"");
	a.node_services = xcalloc(1, sizeof(*a.node_services));
	a.node_services->node = xcalloc(1, sizeof(struct node));
	a.node_services->node->node = xstrdup("n1");
	xasprintf(&a.node_services->node->address, "10.0.0.%u",
	    (unsigned)index);
	bench_answer(b, "Catalog.NodeServices", &indexed_node_services_schema,
	    &a);
	schema_clear(&indexed_node_services_schema, &a);
	schema_clear(&node_request_schema, &r);
}

START_TEST(only_the_leader_takes_a_view_back_to_a_lower_index)
{
	struct bench	 b;

	bench_setup(&b);
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	answer_node(&b, 0, true, 0, true);
	answer_node(&b, 1, true, 50, true);
	answer_node(&b, 50, true, 3, true);
	ck_assert_str_eq(b.last.entries.item[0].address, "10.0.0.50");
	answer_node(&b, 0, false, 4, true);
	ck_assert_str_eq(b.last.entries.item[0].address, "10.0.0.4");
	/* Without a leader, dnsd keeps what it has. */
	answer_node(&b, 4, true, 2, false);
	ck_assert_str_eq(b.last.error, ERR_NO_LEADER);
	/* That is no use to a worker that has nothing. */
	views_watch(b.vs, 1, VIEW_NODE, "n1", NULL);
	answer_node(&b, 0, true, 2, false);
	ck_assert_str_eq(b.last.entries.item[0].address, "10.0.0.2");
	bench_teardown(&b);
}
END_TEST

START_TEST(failed_query_is_retried_at_once_when_a_server_is_back)
{
	struct bench	 b;
	uint64_t	 at;

	bench_setup(&b);
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	for (int i = 0; i < 2; i++) {
		bench_run(&b);
		bench_answer_error(&b, "No known Consul servers");
	}
	at = views_run(b.vs, b.now);
	ck_assert_uint_gt(at, b.now);
	ck_assert_uint_le(at, b.now + 1000);
	views_retry(b.vs);
	views_run(b.vs, b.now);
	ck_assert_uint_eq(b.nopen, 1);
	bench_teardown(&b);
}
END_TEST

/* Changes, adds or removes one of eight instances. */
static void
change_instance(struct rng *rng, struct indexed_check_service_nodes *a)
{
	static const char *const state[] = { "passing", "warning", "critical" };
	struct check_service_node *all = a->nodes.item;
	char			 node[] = "n1";

	node[0] = rng_below(rng, 8) == 0 ? 'N' : 'n';
	node[1] = (char)('1' + rng_below(rng, 8));
	for (size_t i = 0; i < a->nodes.n; i++)
		if (all[i].node.node[1] == node[1]) {
			schema_clear(&check_service_node_schema, &all[i]);
			all[i] = all[--a->nodes.n];
			break;
		}
	if (rng_below(rng, 2) == 0)
		bench_instance(a, node, state[rng_below(rng, 3)]);
	a->index++;
}

START_TEST(changed_rows_add_up_to_the_whole_view)
{
	struct indexed_check_service_nodes	 a = { 0 };
	struct msg_view				 whole;
	struct bench				 b;
	struct rng				 rng;
	unsigned				 partial = 0;

	bench_setup(&b);
	rng_seed(&rng, 1);
	views_watch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	for (unsigned round = 0; round < 500; round++) {
		b.rows = 0;
		/* The changes after the first wait, and are sent together. */
		for (unsigned n = 1 + rng_below(&rng, 4); n > 0; n--) {
			change_instance(&rng, &a);
			bench_list(&b, &a);
		}
		bench_run(&b);
		partial += b.rows > 0;
		whole = (struct msg_view){ .kind = VIEW_SERVICE };
		whole.name = xstrdup("web");
		view_service(&a, &whole);
		ck_assert_uint_eq(view_hash(&b.last), view_hash(&whole));
		schema_clear(&msg_view_schema, &whole);
		b.now += 100;
		if (round % 20 > 0)
			continue;
		/* The first worker is known to have the view already. */
		views_watch(b.vs, 1, VIEW_SERVICE, "web", NULL);
		bench_run(&b);
		ck_assert_uint_eq(b.to, 2);
		views_forget(b.vs, 1);
	}
	ck_assert_uint_gt(partial, 250);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(outage_is_told_once_and_ends_with_a_view)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	a.index = 7;
	views_watch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert_int_eq(b.sent, 1);
	bench_run(&b);
	bench_list_error(&b, "No known Consul servers");
	ck_assert_int_eq(b.sent, 2);
	ck_assert_str_eq(b.last.error, "No known Consul servers");
	ck_assert_uint_eq(views_stale(b.vs), 1);
	bench_run(&b);
	bench_list_error(&b, "No known Consul servers");
	ck_assert_int_eq(b.sent, 2);
	/* A worker that comes meanwhile is told too. */
	views_watch(b.vs, 1, VIEW_SERVICE, "web", NULL);
	bench_run(&b);
	ck_assert(b.sent == 3 && b.to == 2 && !str_empty(b.last.error));
	bench_list(&b, &a);
	ck_assert(b.sent == 4 && b.to == 3);
	ck_assert_str_eq(str_or(b.last.error, ""), "");
	ck_assert_uint_eq(views_stale(b.vs), 0);
	bench_teardown(&b);
}
END_TEST

START_TEST(garbage_is_an_outage)
{
	struct bench	 b;
	struct call	*c;
	call_fn		*fn;
	void		*arg;

	bench_setup(&b);
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	bench_run(&b);
	c = b.open[0];
	fn = c->fn;
	arg = c->arg;
	bench_call_done(&b, c);
	fn(CALL_OK, NULL, (const uint8_t *)"\xc1", 1, arg);
	ck_assert_int_eq(b.sent, 1);
	ck_assert(!str_empty(b.last.error));
	ck_assert_uint_eq(views_stale(b.vs), 0);	/* it never had a view */
	bench_teardown(&b);
}
END_TEST

START_TEST(node_is_there_or_not)
{
	struct bench			 b;
	struct indexed_node_services	 a;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	a.index = 4;
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	bench_run(&b);
	bench_answer(&b, "Catalog.NodeServices", &indexed_node_services_schema,
	    &a);
	ck_assert(!b.last.exists);
	a.node_services = xcalloc(1, sizeof(*a.node_services));
	a.node_services->node = xcalloc(1, sizeof(struct node));
	a.node_services->node->node = xstrdup("n1");
	a.node_services->node->address = xstrdup("10.0.0.7");
	bench_run(&b);
	bench_answer(&b, "Catalog.NodeServices", &indexed_node_services_schema,
	    &a);
	ck_assert(b.last.exists);
	ck_assert_str_eq(b.last.entries.item[0].address, "10.0.0.7");
	schema_clear(&indexed_node_services_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(the_services_of_a_node_are_not_decoded)
{
	/* The value of Services would not decode. */
	static const char	 body[] = "\x81\xac" "NodeServices\x82"
				    "\xa4" "Node\x81\xa4" "Node\xa2" "n1"
				    "\xa8" "Services\x01";
	struct bench		 b;
	struct call		 c;

	bench_setup(&b);
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	bench_run(&b);
	c = *b.open[0];
	bench_call_done(&b, b.open[0]);
	c.fn(CALL_OK, NULL, (const uint8_t *)body, sizeof(body) - 1, c.arg);
	ck_assert(b.last.exists);
	bench_teardown(&b);
}
END_TEST

static void
ck_asks_for_address(const struct call *c, const char *address)
{
	struct dc_request	 q;

	ck_assert_str_eq(c->method, "Catalog.ListNodes");
	ck_assert_int_eq(schema_decode_all(&dc_request_schema, c->body.p,
	    c->body.len, &q, NULL), 0);
	ck_assert_str_eq(q.node_address, address);
	ck_assert_ptr_nonnull(strstr(q.filter, address));
	schema_clear(&dc_request_schema, &q);
}

START_TEST(reverse_names_ask_only_for_their_address)
{
	struct bench			 b;
	struct indexed_nodes		 a;
	struct indexed_service_nodes	 s;
	struct service_node		*sn;
	struct node			*n;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	memset(&s, 0, sizeof(s));
	n = VEC_ADD(&a.nodes);
	n->node = xstrdup("n1");
	n->address = xstrdup("10.0.0.1");
	a.index = 4;
	views_watch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", NULL);
	views_watch(b.vs, 0, VIEW_REVERSE, "10.0.0.2", NULL);
	bench_run(&b);
	ck_assert_uint_eq(b.nopen, 2);
	ck_asks_for_address(b.open[0], "10.0.0.1");
	ck_asks_for_address(b.open[1], "10.0.0.2");
	/* An older server can return nodes with other addresses. */
	bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
	bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
	ck_assert_int_eq(b.sent, 1);
	ck_assert_str_eq(b.last.name, "10.0.0.1");
	ck_assert_str_eq(b.last.entries.item[0].node, "n1");
	/* No node has the other: perhaps a service. */
	b.now += 1;
	views_run(b.vs, b.now);
	ck_assert_uint_eq(b.nopen, 1);
	sn = VEC_ADD(&s.service_nodes);
	sn->node = xstrdup("n1");
	sn->service_name = xstrdup("web");
	sn->service_id = xstrdup("web1");
	sn->service_address = xstrdup("10.0.0.2");
	s.index = 4;
	bench_answer(&b, "Catalog.ServiceNodes", &indexed_service_nodes_schema,
	    &s);
	ck_assert_int_eq(b.sent, 2);
	ck_assert_str_eq(b.last.name, "10.0.0.2");
	ck_assert_str_eq(b.last.entries.item[0].service, "web");
	/* A worker that asks again gets the view again. */
	views_watch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", NULL);
	views_run(b.vs, b.now);
	ck_assert_uint_eq(b.nopen, 1);
	bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
	ck_assert_int_eq(b.sent, 3);
	/* The last one gone, nothing is followed. */
	views_unwatch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", NULL);
	views_unwatch(b.vs, 0, VIEW_REVERSE, "10.0.0.2", NULL);
	ck_assert_uint_eq(views_count(b.vs), 0);
	ck_assert_uint_eq(views_run(b.vs, b.now + 100000), UINT64_MAX);
	schema_clear(&indexed_nodes_schema, &a);
	schema_clear(&indexed_service_nodes_schema, &s);
	bench_teardown(&b);
}
END_TEST

START_TEST(names_compare_without_case_and_unwatch_stops)
{
	struct bench	 b;

	bench_setup(&b);
	views_watch(b.vs, 0, VIEW_SERVICE, "Web", NULL);
	bench_run(&b);
	ck_assert_uint_eq(b.nlists, 1);
	views_unwatch(b.vs, 0, VIEW_SERVICE, "wEB", NULL);
	ck_assert_uint_eq(b.nlists, 0);
	ck_assert_uint_eq(views_count(b.vs), 0);
	views_unwatch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	bench_teardown(&b);
}
END_TEST

/* The one call that is open, of node n1. */
static void
asked_dc(struct bench *b, const char *dc)
{
	struct node_request	 r;
	const char		*why;

	ck_assert_uint_eq(b->nopen, 1);
	ck_assert_int_eq(schema_decode_all(&node_request_schema,
	    b->open[0]->body.p, b->open[0]->body.len, &r, &why), 0);
	ck_assert_str_eq(r.datacenter, dc);
	schema_clear(&node_request_schema, &r);
}

START_TEST(name_of_another_datacenter_is_a_view_of_its_own)
{
	struct bench			 b;
	struct indexed_node_services	 a;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	views_watch(b.vs, 0, VIEW_NODE, "n1", NULL);
	bench_run(&b);
	asked_dc(&b, "dc1");
	bench_answer(&b, "Catalog.NodeServices", &indexed_node_services_schema, &a);
	ck_assert(str_empty(b.last.datacenter));
	views_unwatch(b.vs, 0, VIEW_NODE, "n1", "dc2");
	ck_assert_uint_eq(views_count(b.vs), 1);
	views_unwatch(b.vs, 0, VIEW_NODE, "n1", "");
	ck_assert_uint_eq(views_count(b.vs), 0);
	views_watch(b.vs, 0, VIEW_NODE, "n1", "dc2");
	bench_run(&b);
	asked_dc(&b, "dc2");
	bench_answer_error(&b, "No path to datacenter");
	ck_assert_str_eq(b.last.datacenter, "dc2");
	ck_assert_str_eq(b.last.error, "No path to datacenter");
	bench_run(&b);
	asked_dc(&b, "dc2");
	bench_answer(&b, "Catalog.NodeServices", &indexed_node_services_schema, &a);
	ck_assert_str_eq(b.last.datacenter, "dc2");
	ck_assert(b.last.error == NULL);
	views_watch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", "dc2");
	ck_assert_ptr_nonnull(strstr(b.last.error, "reverse"));
	ck_assert_uint_eq(views_count(b.vs), 1);
	bench_teardown(&b);
}
END_TEST

static void
answer_query(struct bench *b, const char *address)
{
	struct query_execute_response	 a;
	struct check_service_node	*n;

	memset(&a, 0, sizeof(a));
	str_set(&a.service, "web");
	str_set(&a.dns.ttl, "20s");
	str_set(&a.datacenter, "dc2");
	n = VEC_ADD(&a.nodes);
	str_set(&n->node.node, "n2");
	str_set(&n->node.address, address);
	n = VEC_ADD(&a.nodes);
	str_set(&n->node.node, "n1");
	str_set(&n->node.address, "10.0.0.9");
	bench_answer(b, "PreparedQuery.Execute", &query_execute_response_schema,
	    &a);
	schema_clear(&query_execute_response_schema, &a);
}

START_TEST(prepared_query_is_explained_once_and_carried_out_each_second)
{
	struct query_explain_response	 e;
	struct bench			 b;

	bench_setup(&b);
	memset(&e, 0, sizeof(e));
	str_set(&e.query.service.near, "_agent");
	views_watch(b.vs, 0, VIEW_QUERY, "pq", NULL);
	bench_run(&b);
	bench_answer(&b, "PreparedQuery.Explain", &query_explain_response_schema,
	    &e);
	ck_assert_int_eq(b.sent, 0);
	bench_run(&b);
	ck_assert_ptr_nonnull(memmem(b.open[0]->body.p, b.open[0]->body.len,
	    "here", strlen("here")));
	answer_query(&b, "10.0.0.1");
	ck_assert_int_eq(b.sent, 1);
	ck_assert(b.last.ordered);
	ck_assert_str_eq(b.last.service, "web");
	ck_assert_str_eq(b.last.ttl, "20s");
	ck_assert_str_eq(b.last.answered_by, "dc2");
	ck_assert_str_eq(b.last.entries.item[0].node, "n2");
	ck_assert_uint_eq(views_run(b.vs, b.now), b.now + 1000);
	b.now += 1000;
	views_run(b.vs, b.now);
	answer_query(&b, "10.0.0.1");
	ck_assert_int_eq(b.sent, 1);	/* the same as before */
	b.now += 1000;
	views_run(b.vs, b.now);
	answer_query(&b, "10.0.0.2");
	ck_assert_int_eq(b.sent, 2);
	b.now += 1000;
	views_run(b.vs, b.now);
	bench_answer_error(&b, "rpc error making call: Query not found");
	ck_assert_int_eq(b.sent, 3);
	ck_assert(b.last.error == NULL && !b.last.exists);
	schema_clear(&query_explain_response_schema, &e);
	bench_teardown(&b);
}
END_TEST

/* Watches or unwatches the names from `from` to below `to`. */
static void
watch_range(struct bench *b, unsigned worker, size_t from, size_t to, bool on)
{
	char	name[24];

	for (; from < to; from++) {
		(void)snprintf(name, sizeof(name), "s%zu", from);
		if (on)
			views_watch(b->vs, worker, VIEW_SERVICE, name, NULL);
		else
			views_unwatch(b->vs, worker, VIEW_SERVICE, name, NULL);
	}
}

START_TEST(views_are_bounded)
{
	const size_t	 most = 2 * (VIEWS + DNS_LOOKUPS_MAX);
	struct bench	 b;

	bench_setup(&b);
	watch_range(&b, 0, 0, most, true);
	ck_assert_int_eq(b.sent, 0);
	views_watch(b.vs, 0, VIEW_SERVICE, "z", NULL);
	ck_assert_int_eq(b.sent, 1);
	ck_assert_str_eq(b.last.error, "too many views");
	ck_assert_uint_eq(views_count(b.vs), most);
	views_unwatch(b.vs, 0, VIEW_SERVICE, "s0", NULL);
	views_watch(b.vs, 0, VIEW_SERVICE, "z", NULL);
	ck_assert_int_eq(b.sent, 1);
	views_limit(b.vs, VIEWS + 1);
	views_watch(b.vs, 0, VIEW_SERVICE, "y", NULL);
	ck_assert_int_eq(b.sent, 1);
	bench_teardown(&b);
}
END_TEST

START_TEST(workers_that_exceed_the_limit_together_evict)
{
	const size_t	 max = 1000, limit = max + 3 * DNS_LOOKUPS_MAX;
	size_t		 from[2] = { 0, 900 }, to[2] = { 1000, 1900 };
	struct bench	 b;

	bench_setup(&b);
	views_limit(b.vs, max);
	watch_range(&b, 0, from[0], to[0], true);
	watch_range(&b, 1, from[1], limit, true);
	bench_run(&b);
	ck_assert(b.trim[0] == 0 && b.trim[1] == 0);
	watch_range(&b, 1, limit, to[1], true);
	bench_run(&b);
	/* Each evicts its oldest, some of which the other one watches too. */
	for (unsigned i = 0; i < 2; i++) {
		ck_assert_uint_eq(b.trim[i], limit / 2);
		watch_range(&b, i, from[i], to[i] - b.trim[i], false);
		b.trim[i] = 0;
	}
	bench_run(&b);
	ck_assert(b.trim[0] == 0 && b.trim[1] == 0);
	ck_assert_uint_eq(views_count(b.vs), limit);
	ck_assert_uint_eq(b.nlists, limit);
	ck_assert_int_eq(b.sent, 0);
	bench_teardown(&b);
}
END_TEST

START_TEST(busy_view_is_sent_at_intervals)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;
	char					 name[16];
	int					 i;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	for (i = 0; i < 1000; i++) {
		snprintf(name, sizeof(name), "n%d", i);
		bench_instance(&a, name, "passing");
	}
	a.index = 7;
	views_watch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	views_run(b.vs, b.now);
	bench_list(&b, &a);
	for (i = 0; i < 2; i++) {
		a.nodes.item[i].service.port++;
		bench_list(&b, &a);
	}
	ck_assert_uint_eq(views_run(b.vs, b.now), b.now + 30);
	ck_assert_int_eq(b.sent, 1);
	views_run(b.vs, b.now + 30);
	ck_assert(b.sent == 2 && b.rows == 2);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(workers_share_a_query_and_each_is_told_once)
{
	struct bench				 b;
	struct indexed_check_service_nodes	 a;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	bench_instance(&a, "n1", "passing");
	a.index = 7;
	views_watch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	bench_run(&b);
	views_watch(b.vs, 63, VIEW_SERVICE, "web", NULL);
	ck_assert_uint_eq(b.nlists, 1);
	bench_list(&b, &a);
	ck_assert_uint_eq(b.to, 1 | UINT64_C(1) << 63);

	/* a third comes later */
	bench_run(&b);
	views_watch(b.vs, 1, VIEW_SERVICE, "WEB", "");
	bench_run(&b);
	ck_assert_uint_eq(views_count(b.vs), 1);
	ck_assert_uint_eq(b.to, 2);
	ck_assert_int_eq(b.sent, 2);

	/* all hear of a change, and of an outage */
	bench_run(&b);
	a.index = 8;
	bench_instance(&a, "n2", "passing");
	bench_list(&b, &a);
	ck_assert_uint_eq(b.to, 3 | UINT64_C(1) << 63);
	bench_run(&b);
	bench_list_error(&b, "gone");
	ck_assert_uint_eq(b.to, 3 | UINT64_C(1) << 63);
	ck_assert_str_eq(b.last.error, "gone");

	/* one that is started again, and those that go */
	views_forget(b.vs, 63);
	views_watch(b.vs, 63, VIEW_SERVICE, "web", NULL);
	bench_run(&b);
	bench_list(&b, &a);
	ck_assert_uint_eq(b.to, 3 | UINT64_C(1) << 63);
	bench_run(&b);
	views_forget(b.vs, 63);
	views_unwatch(b.vs, 0, VIEW_SERVICE, "web", NULL);
	ck_assert_uint_eq(views_count(b.vs), 1);
	views_unwatch(b.vs, 1, VIEW_SERVICE, "web", NULL);
	ck_assert_uint_eq(views_count(b.vs), 0);
	ck_assert_uint_eq(b.nlists, 0);
	schema_clear(&indexed_check_service_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

START_TEST(reverse_name_finds_an_address_however_it_is_written)
{
	static const char *const ip[] = { "2001:db8::ab", "10.0.0.1" };
	static const char *const written[] = { "2001:DB8:0::AB",
					       "::ffff:10.0.0.1" };
	struct bench		 b;
	struct indexed_nodes	 a;
	struct node		*n;
	size_t			 i;

	for (i = 0; i < NELEM(ip); i++) {
		bench_setup(&b);
		memset(&a, 0, sizeof(a));
		n = VEC_ADD(&a.nodes);
		n->node = xstrdup("n1");
		n->address = xstrdup(written[i]);
		a.index = 4;
		views_watch(b.vs, 0, VIEW_REVERSE, ip[i], NULL);
		bench_run(&b);
		bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
		ck_assert_int_eq(b.sent, 1);
		ck_assert_str_eq(b.last.entries.item[0].node, "n1");
		schema_clear(&indexed_nodes_schema, &a);
		bench_teardown(&b);
	}
}
END_TEST

START_TEST(reverse_name_is_told_to_a_worker_that_comes_later)
{
	struct bench		 b;
	struct indexed_nodes	 a;
	struct node		*n;

	bench_setup(&b);
	memset(&a, 0, sizeof(a));
	a.index = 4;
	n = VEC_ADD(&a.nodes);
	n->node = xstrdup("n1");
	n->address = xstrdup("10.0.0.1");
	views_watch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", NULL);
	bench_run(&b);
	bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
	ck_assert_uint_eq(b.to, 1);
	views_watch(b.vs, 2, VIEW_REVERSE, "10.0.0.1", NULL);
	views_run(b.vs, b.now);
	bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
	ck_assert_uint_eq(b.to, 4);
	ck_assert_int_eq(b.sent, 2);
	views_unwatch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", NULL);
	ck_assert_uint_eq(views_count(b.vs), 1);
	schema_clear(&indexed_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

/* dnsd puts the entry with the best health first. */
START_TEST(reverse_name_ranks_owners_by_their_gossip_status)
{
	struct bench		 b;
	struct indexed_nodes	 a = { .index = 4 };
	struct node		*n;

	bench_setup(&b);
	for (int i = 0; i < 2; i++) {
		n = VEC_ADD(&a.nodes);
		n->node = xstrdup(i == 0 ? "external" : "n1");
		n->address = xstrdup("10.0.0.1");
	}
	b.n1 = MEMBER_ALIVE;
	views_watch(b.vs, 0, VIEW_REVERSE, "10.0.0.1", NULL);
	bench_run(&b);
	bench_answer(&b, "Catalog.ListNodes", &indexed_nodes_schema, &a);
	ck_assert_uint_lt(b.last.entries.item[1].health,
	    b.last.entries.item[0].health);
	b.n1 = MEMBER_FAILED;
	views_members(b.vs);
	bench_run(&b);
	ck_assert_uint_eq(b.last.entries.n, 2);
	ck_assert_uint_gt(b.last.entries.item[1].health,
	    b.last.entries.item[0].health);
	views_members(b.vs);
	bench_run(&b);
	ck_assert_int_eq(b.sent, 2);
	schema_clear(&indexed_nodes_schema, &a);
	bench_teardown(&b);
}
END_TEST

UNIT_MAIN("catalogd_views",
    health_is_the_worst_and_weight_by_it,
    order_of_maps_and_instances_does_not_matter,
    tagged_addresses_of_the_lan_go_along,
    service_is_followed_and_told_only_when_it_changed,
    only_the_leader_takes_a_view_back_to_a_lower_index,
    failed_query_is_retried_at_once_when_a_server_is_back,
    changed_rows_add_up_to_the_whole_view,
    outage_is_told_once_and_ends_with_a_view,
    garbage_is_an_outage,
    node_is_there_or_not,
    the_services_of_a_node_are_not_decoded,
    reverse_names_ask_only_for_their_address,
    names_compare_without_case_and_unwatch_stops,
    name_of_another_datacenter_is_a_view_of_its_own,
    prepared_query_is_explained_once_and_carried_out_each_second,
    views_are_bounded,
    workers_that_exceed_the_limit_together_evict,
    busy_view_is_sent_at_intervals,
    workers_share_a_query_and_each_is_told_once,
    reverse_name_finds_an_address_however_it_is_written,
    reverse_name_ranks_owners_by_their_gossip_status,
    reverse_name_is_told_to_a_worker_that_comes_later)
