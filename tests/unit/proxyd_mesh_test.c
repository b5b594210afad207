/*
 * The parts of the proxy that need no socket: intentions, load balancing, the
 * settings of a sidecar, and its follower.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/proxy/balance.h"
#include "common/proxy/describe.h"
#include "common/proxy/follow.h"
#include "common/proxy/targets.h"
#include "common/types/errors.h"
#include "common/types/kv_session.h"
#include "tests/unit/common_unit.h"

#define PICKS	10000

/* Decodes JSON in which single quotes stand for double ones. */
static void
decode(struct schema *schema, const char *quoted, void *obj)
{
	struct json	*tree;
	char		*text = xstrdup(quoted), *p, err[256] = "";

	while ((p = strchr(text, '\'')) != NULL)
		*p = '"';
	tree = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(tree != NULL && schema_json_decode(schema, tree, 0, obj,
	    err, sizeof(err), NULL) == 0, "%s", err);
	json_free(tree);
	free(text);
}

START_TEST(the_first_matching_intention_decides)
{
	struct indexed_intentions	 list;
	const struct intention		*rules;

	decode(&indexed_intentions_schema, "{'Intentions': ["
	    "{'SourceName': 'web', 'SourcePeer': 'p', 'Action': 'allow'},"
	    "{'SourceName': 'web', 'Action': 'deny'},"
	    "{'SourceName': 'api', 'Permissions': [{'Action': 'allow'}]},"
	    "{'SourceName': 'app', 'Action': 'allow', 'JWT': {'Providers': []}},"
	    "{'SourceName': '*', 'Action': 'allow', 'Permissions': []}]}",
	    &list);
	rules = list.intentions.item;
	ck_assert(intention_for_source(&list.intentions, "web") == &rules[1]);
	ck_assert(intention_for_source(&list.intentions, "Web") == &rules[1]);
	ck_assert(intention_for_source(&list.intentions, "web2") == &rules[4]);
	ck_assert(!intention_allows(&rules[1]));
	ck_assert(!intention_allows(&rules[2]));
	ck_assert(!intention_allows(&rules[3]));
	ck_assert(intention_allows(&rules[4]));
	schema_clear(&indexed_intentions_schema, &list);
	ck_assert_ptr_null(intention_for_source(&list.intentions, "web"));
}
END_TEST

START_TEST(picks_follow_weights_locality_and_failures)
{
	struct upstream_target			 target;
	const struct sidecar_instance_vec	*list = &target.instances;
	struct balance				 b = { 0 };
	struct rng				 rng;
	unsigned				 i, count[3] = { 0 };

	decode(&upstream_target_schema, "{'Instances': ["
	    "{'Address': 'a', 'Weight': 6},"
	    "{'Address': 'b', 'Weight': 1, 'Local': true},"
	    "{'Address': 'c', 'Weight': 3}]}", &target);
	rng_seed(&rng, 1);
	for (i = 0; i < PICKS; i++)
		count[balance_pick(&b, list, false, 100, &rng)]++;
	ck_assert_double_eq_tol(count[0] / (double)PICKS, 0.6, 0.02);
	ck_assert_double_eq_tol(count[1] / (double)PICKS, 0.1, 0.02);

	for (i = 0; i < PICKS; i++)
		ck_assert_uint_eq(balance_pick(&b, list, true, 100, &rng), 1);
	balance_avoid(&b, "b", 100);
	balance_avoid(&b, "a", 200);
	for (i = 0; i < PICKS; i++)
		ck_assert_uint_eq(balance_pick(&b, list, true, 200, &rng), 2);
	ck_assert(balance_has_choice(&b, list, 200));
	balance_avoid(&b, "c", 300);
	ck_assert(!balance_has_choice(&b, list, 300));
	ck_assert_uint_eq(balance_pick(&b, list, true, 300, &rng), 1);
	balance_avoid(&b, "b", 400);
	ck_assert_uint_eq(balance_pick(&b, list, true, 400, &rng), 0);
	for (i = 0; i < PICKS; i++)
		ck_assert_uint_eq(balance_pick(&b, list, true,
		    400 + BALANCE_AVOID_MS, &rng), 1);
	balance_clear(&b);
	schema_clear(&upstream_target_schema, &target);
}
END_TEST

START_TEST(a_sample_is_bounded_and_has_a_local_instance)
{
	struct sidecar_instance_vec	all = { 0 }, sample;
	struct rng			rng;
	bool				seen[200] = { false };

	rng_seed(&rng, 1);
	for (int round = 0; round < 300; round++) {
		if (all.n < NELEM(seen)) {
			(void)VEC_ADD(&all);
			all.item[round].weight = (uint64_t)round;
			all.item[round].local = round == 5;
		}
		sample = balance_sample(&all, &rng);
		ck_assert_uint_eq(sample.n,
		    all.n < BALANCE_SAMPLE ? all.n : BALANCE_SAMPLE);
		ck_assert(sample.item->local == (round >= 5));
		for (size_t i = 0; i < sample.n; i++)
			seen[sample.item[i].weight] = true;
		sidecar_instances_clear(&sample);
	}
	ck_assert_ptr_null(memchr(seen, false, sizeof(seen)));
	sidecar_instances_clear(&all);
}
END_TEST

START_TEST(a_registration_becomes_settings)
{
	struct node_service	 service;
	struct sidecar		 s;
	struct strs		 problems = { 0 };

	decode(&node_service_schema, "{'ID': 'p', 'Kind': 'connect-proxy',"
	    "'Address': 'host.example', 'Port': 21000, 'Proxy': {"
	    "'DestinationServiceName': 'web', 'LocalServicePort': 80,"
	    "'Config': {'bind_port': '22000', 'handshake_timeout_ms': 5},"
	    "'Upstreams': [{'DestinationName': 'a'},"
	    "{'DestinationName': 'b', 'DestinationPeer': 'x',"
	    "'LocalBindPort': 2000},"
	    "{'DestinationName': 'c', 'DestinationType': 'prepared_query',"
	    "'LocalBindAddress': '::1', 'LocalBindPort': 2001}]}}", &service);
	ck_assert(sidecar_is_for_proxyd(&service));
	sidecar_describe(&service, "0.0.0.0", &s, &problems);
	ck_assert_str_eq(s.listen, "0.0.0.0:22000");
	ck_assert_str_eq(s.target, "127.0.0.1:80");
	ck_assert_uint_eq(s.handshake_ms, 5);
	ck_assert_uint_eq(s.upstreams.n, 1);
	ck_assert_str_eq(s.upstreams.item[0].listen, "[::1]:2001");
	ck_assert(s.upstreams.item[0].is_query);
	ck_assert_uint_eq(problems.n, 2);
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &s);
	schema_clear(&node_service_schema, &service);

	decode(&node_service_schema, "{'ID': 'p', 'Kind': 'connect-proxy',"
	    "'Proxy': {'Config': {'external': true}}}", &service);
	ck_assert(!sidecar_is_for_proxyd(&service));
	schema_clear(&node_service_schema, &service);
}
END_TEST

START_TEST(upstreams_are_limited)
{
	struct node_service	 service;
	struct sidecar		 s;
	struct strs		 problems = { 0 };
	struct wbuf		 w;
	char			*text;
	int			 i;

	wb_init(&w, 0);
	wb_str(&w, "{'Port': 21000, 'Proxy': {'Upstreams': [");
	for (i = 0; i < 256; i++)
		wb_printf(&w, "{'LocalBindPort': %d},", 2000 + i);
	wb_str(&w, "{'LocalBindPort': 3000}]}}");
	decode(&node_service_schema, text = wb_detach_str(&w), &service);
	sidecar_describe(&service, "0.0.0.0", &s, &problems);
	ck_assert_uint_eq(s.upstreams.n, 256);
	ck_assert_uint_eq(problems.n, 1);
	free(text);
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &s);
	schema_clear(&node_service_schema, &service);
}
END_TEST

START_TEST(only_instances_that_can_serve_are_used)
{
	struct query_execute_response	 list;
	struct upstream_target		 target = { 0 };
	const struct sidecar_instance	*used;

	decode(&query_execute_response_schema, "{'Nodes': ["
	    "{'Node': {'Node': 'n1', 'Address': '10.0.0.1'},"
	    "'Service': {'Port': 1, 'Weights': {'Passing': 9, 'Warning': 2}},"
	    "'Checks': [{'Status': 'passing'}, {'Status': 'warning'}]},"
	    "{'Node': {'Node': 'n1', 'Datacenter': 'dc2'},"
	    "'Service': {'Address': '10.0.0.2', 'Port': 2}},"
	    "{'Service': {'Address': '10.0.0.3', 'Port': 3},"
	    "'Checks': [{'Status': 'critical'}]},"
	    "{'Service': {'Address': '10.0.0.256', 'Port': 4}},"
	    "{'Service': {'Address': 'host.example', 'Port': 5}}]}", &list);
	sidecar_set_instances(&target, &list.nodes,
	    &(struct sidecar_home){ .node = "n1", .datacenter = "dc1" });
	used = target.instances.item;
	ck_assert_uint_eq(target.instances.n, 3);
	ck_assert_str_eq(used[0].address, "10.0.0.1:1");
	ck_assert_str_eq(used[2].address, "host.example:5");
	ck_assert_uint_eq(used[0].weight, 2);
	ck_assert(used[0].local && !used[1].local);
	schema_clear(&upstream_target_schema, &target);
	schema_clear(&query_execute_response_schema, &list);
}
END_TEST

/* The owner of a follower: it records the open request of each kind. */
struct owner {
	struct ev		*ev;
	struct feed		*feeds[FEED_QUERY + 1];
	struct feed_request	 requests[FEED_QUERY + 1];
	unsigned		 changes, fetches[FEED_QUERY + 1];
	unsigned		 tables;	/* changes of their content */
	unsigned		 changes_at_table;
	size_t			 intentions;	/* in the last of them */
	uint64_t		 last_table;	/* of the last state */
	bool			 last_revoked;
	bool			 congested;
};

static void *
on_fetch(struct feed *feed, const struct feed_request *request, void *arg)
{
	struct owner *o = arg;

	o->feeds[request->kind] = feed;
	o->requests[request->kind] = *request;
	o->fetches[request->kind]++;
	ev_stop(o->ev);
	return feed;
}

static void
on_cancel(void *request)
{
	(void)request;
}

static void
on_changed(const struct sidecar *state, void *arg)
{
	struct owner *o = arg;

	o->changes++;
	o->last_table = state->intention_table;
	o->last_revoked = state->revoked;
}

static void
on_intentions(const struct sidecar_rows *change, void *arg)
{
	struct owner *o = arg;

	if (change->last)
		return;
	o->tables++;
	o->changes_at_table = o->changes;
	o->intentions = change->intentions.n;
}

static bool
is_congested(void *arg)
{
	const struct owner *o = arg;

	return o->congested;
}

static struct feed *
next_request(struct owner *o, enum feed_kind kind)
{
	struct feed *feed;

	while ((feed = o->feeds[kind]) == NULL)
		unit_await(o->ev);
	o->feeds[kind] = NULL;
	return feed;
}

static const struct follower_ops owner_ops = {
	.fetch = on_fetch, .cancel = on_cancel, .changed = on_changed,
	.intentions = on_intentions, .congested = is_congested
};

START_TEST(a_refused_token_causes_no_requests_until_it_is_allowed)
{
	struct owner		 o = { .ev = ev_new() };
	struct sidecar		 settings;
	struct followers	*group;
	struct follower		*f;

	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'db', 'Listen': 'x',"
	    "'Upstreams': [{'Name': 'api'}]}", &settings);
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	f = follower_new(group, &settings, "made up");
	follower_set_allowed(f, false);
	for (int kind = FEED_LEAF; kind <= FEED_CHAIN; kind++)
		feed_failed(next_request(&o, kind), ERR_ACL_NOT_FOUND);
	/* Two retries take longer than any first one. */
	for (int i = 0; i < 3; i++)
		feed_failed(next_request(&o, FEED_ROOTS), ERR_NO_LEADER);
	for (int kind = FEED_LEAF; kind <= FEED_CHAIN; kind++)
		ck_assert_uint_eq(o.fetches[kind], 1);
	follower_set_allowed(f, true);
	for (int kind = FEED_LEAF; kind <= FEED_CHAIN; kind++)
		(void)next_request(&o, kind);
	follower_free(f);
	followers_free(group);
	schema_clear(&sidecar_schema, &settings);
	ev_free(o.ev);
}
END_TEST

START_TEST(a_follower_survives_outages_but_not_denials)
{
	struct owner			 o = { .ev = ev_new() };
	struct sidecar			 settings;
	struct ca_roots			 roots;
	struct indexed_intentions	 deny, none = { .index = 8 };
	struct followers		*group;
	struct follower			*f;
	struct feed			*feed;

	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'db', 'Listen': 'x'}",
	    &settings);
	decode(&ca_roots_schema, "{'TrustDomain': 'new.consul', 'Roots': "
	    "[{'RootCert': 'R', 'ExternalTrustDomain': 'old'}]}", &roots);
	decode(&indexed_intentions_schema, "{'Intentions': [{}]}", &deny);
	deny.index = 9;
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	f = follower_new(group, &settings, "secret");
	feed_roots(next_request(&o, FEED_ROOTS), &roots);
	(void)next_request(&o, FEED_ROOTS);
	ck_assert_uint_eq(o.changes, 0);

	/* The first intentions are current, and do not wait for the CA. */
	ck_assert(o.requests[FEED_INTENTIONS].consistent);
	feed_intentions(next_request(&o, FEED_INTENTIONS), &deny, true);
	feed_failed(next_request(&o, FEED_LEAF), ERR_NO_LEADER);
	feed = next_request(&o, FEED_LEAF);
	ck_assert_uint_eq(o.changes, 1);
	ck_assert_ptr_null(follower_state(f)->roots);
	feed_leaf(feed, 1, &(struct issued_cert){ 0 });
	(void)next_request(&o, FEED_LEAF);
	ck_assert_str_eq(follower_state(f)->roots, "R\n");
	ck_assert(strs_has(&follower_state(f)->peer_domains, "new.consul"));
	ck_assert(strs_has(&follower_state(f)->peer_domains, "old.consul"));

	/* Neither an outage nor a server that lags removes the deny. */
	feed = next_request(&o, FEED_INTENTIONS);
	ck_assert_uint_eq(o.requests[FEED_INTENTIONS].index, 9);
	ck_assert(!o.requests[FEED_INTENTIONS].allow_stale);
	feed_failed(feed, ERR_NO_LEADER);
	feed_intentions(next_request(&o, FEED_INTENTIONS), &none, true);
	feed = next_request(&o, FEED_INTENTIONS);
	ck_assert_uint_eq(o.intentions, 1);
	ck_assert_uint_eq(o.changes, 2);

	/* A consistent read can, as after a restore. */
	ck_assert(o.requests[FEED_INTENTIONS].consistent);
	feed_intentions(feed, &none, true);
	feed = next_request(&o, FEED_INTENTIONS);
	ck_assert_uint_eq(o.intentions, 0);
	ck_assert_uint_ne(follower_state(f)->intention_table, 0);

	feed_failed(feed, ERR_PERMISSION_DENIED);
	(void)next_request(&o, FEED_INTENTIONS);
	ck_assert_uint_eq(follower_state(f)->intention_table, 0);
	ck_assert(!follower_state(f)->revoked);

	follower_free(f);
	followers_free(group);
	schema_clear(&indexed_intentions_schema, &deny);
	schema_clear(&ca_roots_schema, &roots);
	schema_clear(&sidecar_schema, &settings);
	ev_free(o.ev);
}
END_TEST

/* Responds with n intentions, and returns when the feed asks again. */
static void
give_intentions(struct owner *o, struct feed *feed, uint64_t index, size_t n)
{
	struct intention		items[2] = { 0 };
	struct indexed_intentions	list = {
		.intentions = { items, n, true }, .index = index
	};

	feed_intentions(feed, &list, true);
	ck_assert(next_request(o, FEED_INTENTIONS) == feed);
}

START_TEST(sidecars_share_the_intentions_that_their_tokens_may_read)
{
	struct owner		 o = { .ev = ev_new() };
	struct sidecar		 settings;
	struct followers	*group;
	struct follower		*f[10], *other;
	struct feed		*first, *second;

	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'db', 'Listen': 'x'}",
	    &settings);
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	for (size_t i = 0; i < NELEM(f); i++)
		f[i] = follower_new(group, &settings, "one");
	first = next_request(&o, FEED_INTENTIONS);
	ck_assert_uint_eq(o.fetches[FEED_INTENTIONS], 1);
	give_intentions(&o, first, 5, 0);
	ck_assert_uint_eq(o.changes, NELEM(f));

	/* Another token has to read them itself. */
	other = follower_new(group, &settings, "two");
	second = next_request(&o, FEED_INTENTIONS);
	give_intentions(&o, first, 7, 1);
	ck_assert_ptr_null(follower_state(other));
	ck_assert_uint_eq(o.changes, NELEM(f));
	ck_assert_uint_eq(o.tables, 2);

	/* Its late response does not undo the change. */
	give_intentions(&o, second, 6, 0);
	give_intentions(&o, second, 7, 1);
	ck_assert_uint_eq(o.tables, 2);
	ck_assert_uint_eq(follower_state(other)->intention_table,
	    follower_state(f[0])->intention_table);

	/* It loses the table before that changes, although its turn is last. */
	o.congested = true;
	give_intentions(&o, first, 8, 2);
	feed_failed(second, ERR_PERMISSION_DENIED);
	o.congested = false;
	o.changes = 0;
	while (o.intentions != 2)
		unit_loop(o.ev, 5);
	ck_assert_uint_eq(o.changes_at_table, 1);
	ck_assert_uint_eq(follower_state(other)->intention_table, 0);
	ck_assert_uint_ne(follower_state(f[0])->intention_table, 0);

	for (size_t i = 0; i < NELEM(f); i++)
		follower_free(f[i]);
	follower_free(other);
	followers_free(group);
	schema_clear(&sidecar_schema, &settings);
	ev_free(o.ev);
}
END_TEST

/* No server responds after a sidecar has been registered again. */
START_TEST(a_new_registration_loses_no_unsent_deny)
{
	static const char *const tokens[] = { "one", "two" };
	struct owner		 o = { .ev = ev_new() };
	struct sidecar		 settings;
	struct followers	*group;
	struct follower		*f;
	struct feed		*feed;

	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'db', 'Listen': 'x'}",
	    &settings);
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	f = follower_new(group, &settings, tokens[0]);
	feed = next_request(&o, FEED_INTENTIONS);
	give_intentions(&o, feed, 5, 0);
	for (size_t i = 0; i < NELEM(tokens); i++) {
		o.congested = true;
		give_intentions(&o, feed, 6 + i, 1 + i);
		f = follower_replace(group, f, &settings, tokens[i]);
		ck_assert_uint_eq(o.intentions, i);
		o.congested = false;
		while (o.intentions != 1 + i)
			unit_loop(o.ev, 5);
		ck_assert_uint_ne(o.last_table, 0);
	}

	o.congested = true;
	follower_set_allowed(f, false);
	f = follower_replace(group, f, &settings, tokens[1]);
	ck_assert(o.last_revoked);

	follower_free(f);
	followers_free(group);
	schema_clear(&sidecar_schema, &settings);
	ev_free(o.ev);
}
END_TEST

START_TEST(only_a_denial_revokes_a_sidecar)
{
	struct owner		 o = { .ev = ev_new() };
	struct sidecar		 settings;
	struct issued_cert	 leaf;
	struct followers	*group;
	struct follower		*f;
	struct feed		*feed;

	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'db'}", &settings);
	decode(&issued_cert_schema, "{'CertPEM': 'C'}", &leaf);
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	f = follower_new(group, &settings, "secret");
	feed_leaf(next_request(&o, FEED_LEAF), 1, &leaf);
	feed_failed(next_request(&o, FEED_LEAF), ERR_NO_LEADER);
	feed = next_request(&o, FEED_LEAF);
	ck_assert(!follower_state(f)->revoked);
	ck_assert_str_eq(follower_state(f)->cert, "C");

	/* An outage after the denial does not end it. */
	feed_failed(feed, ERR_PERMISSION_DENIED);
	feed_failed(next_request(&o, FEED_LEAF), ERR_NO_LEADER);
	feed = next_request(&o, FEED_LEAF);
	ck_assert(follower_state(f)->revoked);
	feed_leaf(feed, 1, &leaf);
	feed = next_request(&o, FEED_LEAF);
	ck_assert(!follower_state(f)->revoked);

	/* Nor does a certificate from the agent's cache. */
	follower_set_allowed(f, false);
	feed_leaf(feed, 1, &leaf);
	(void)next_request(&o, FEED_LEAF);
	ck_assert(follower_state(f)->revoked);
	ck_assert_ptr_null(follower_state(f)->cert);

	follower_free(f);
	followers_free(group);
	schema_clear(&issued_cert_schema, &leaf);
	schema_clear(&sidecar_schema, &settings);
	ev_free(o.ev);
}
END_TEST

static const char chain_json[] = "{'Index': 5, 'Chain': {'Datacenter': 'dc1',"
    "'StartNode': 's', 'Nodes': {'s': {'Resolver': {'Target': 'a',"
    "'ConnectTimeout': '2s', 'Failover': {'Targets': ['none', 'b']}}}},"
    "'Targets': {'b': {'Service': 'spare', 'Datacenter': 'dc2'},"
    "'a': {'Service': 'db', 'Datacenter': 'dc1',"
    "'Subset': {'Filter': 'F', 'OnlyPassing': true}}}}}";

START_TEST(a_chain_gives_the_targets_and_the_timeout)
{
	struct chain_response		response;
	struct sidecar_upstream		upstream = { .connect_ms = 7 };
	struct upstream_target_vec	t;

	decode(&chain_response_schema, chain_json, &response);
	ck_assert_uint_eq(sidecar_resolve(&upstream, &response.chain, &t),
	    2000);
	ck_assert_uint_eq(t.n, 2);
	ck_assert_str_eq(t.item[0].filter, "F");
	ck_assert(t.item[0].only_passing && str_empty(t.item[0].datacenter));
	ck_assert_str_eq(t.item[1].service, "spare");
	ck_assert_str_eq(t.item[1].datacenter, "dc2");
	upstream_targets_clear(&t);

	response.chain.nodes.item->val.resolver->is_default = true;
	ck_assert_uint_eq(sidecar_resolve(&upstream, &response.chain, &t),
	    SIDECAR_UPSTREAM_MS);
	upstream_targets_clear(&t);
	upstream.own_timeout = true;
	ck_assert_uint_eq(sidecar_resolve(&upstream, &response.chain, &t), 7);
	upstream_targets_clear(&t);

	/* A second spelling of the first target's name is skipped. */
	str_set(&response.chain.targets.item->val.service, "DB");
	(void)sidecar_resolve(&upstream, &response.chain, &t);
	ck_assert_str_eq(t.item->service, "db");
	ck_assert_uint_eq(t.n, 1);
	upstream_targets_clear(&t);
	schema_clear(&chain_response_schema, &response);
}
END_TEST

/* This is the form of Consul's servers, which also send the router. */
static const char split_json[] = "{'Chain': {'Datacenter': 'dc1',"
    "'StartNode': 'r', 'Nodes': {'r': {'Routes': ["
    "{'Definition': {'Match': {'HTTP': {'Methods': ['PUT']}}},'NextNode': 'c'},"
    "{'Definition': {'Match': {'HTTP': {'PathPrefix': '/'}}},"
    "'NextNode': 's'}]},"
    "'s': {'Splits': [{'Weight': 0.01, 'NextNode': 'a'}, {'NextNode': 'c'},"
    "{'Weight': 5, 'NextNode': 's'}, {'Weight': 94.99, 'NextNode': 'b'}]},"
    "'a': {'Resolver': {'Target': 'a'}}, 'c': {'Resolver': {'Target': 'c'}},"
    "'b': {'Resolver': {'Target': 'b', 'Failover': {'Targets': ['far']}}}},"
    "'Targets': {'a': {'Service': 'a', 'Datacenter': 'dc1'},"
    "'b': {'Service': 'b', 'Datacenter': 'dc1'},"
    "'c': {'Service': 'c', 'Datacenter': 'dc1'},"
    "'far': {'Service': 'b', 'Datacenter': 'dc2'}}}}";

START_TEST(failover_targets_do_not_displace_a_split)
{
	struct chain_response		 response;
	struct sidecar_upstream		 upstream = { 0 };
	struct upstream_target_vec	 t;
	struct chain_resolver		*heavy;

	decode(&chain_response_schema, split_json, &response);
	heavy = response.chain.nodes.item[4].val.resolver;
	for (size_t i = 0; i < 20; i++)
		strs_add(&heavy->failover->targets, "far");
	(void)sidecar_resolve(&upstream, &response.chain, &t);
	ck_assert_uint_eq(t.n, 9);
	ck_assert_str_eq(t.item[0].service, "b");
	ck_assert_uint_eq(t.item[0].share, 949900);
	ck_assert_str_eq(t.item[1].datacenter, "dc2");
	ck_assert_uint_eq(upstream_split_end(&t, 0), 8);
	ck_assert_str_eq(t.item[8].service, "a");
	ck_assert_uint_eq(t.item[8].share, 100);
	ck_assert_uint_eq(sidecar_skipped_targets(&response.chain, &t), 14);
	upstream_targets_clear(&t);
	schema_clear(&chain_response_schema, &response);
}
END_TEST

START_TEST(the_filters_of_an_upstream_are_limited)
{
	struct chain_response		 response;
	struct sidecar_upstream		 upstream = { 0 };
	struct upstream_target_vec	 t;
	char				*filter = xcalloc(1, 16385);

	/* The first target's filter has one byte, and this is the second's. */
	decode(&chain_response_schema, chain_json, &response);
	ck_assert_str_eq(response.chain.targets.item->key, "b");
	response.chain.targets.item->val.selection.filter = filter;
	for (size_t len = 16383; len <= 16384; len++) {
		memset(filter, 'x', len);
		(void)sidecar_resolve(&upstream, &response.chain, &t);
		ck_assert_uint_eq(t.n, len == 16383 ? 2 : 1);
		ck_assert_uint_eq(sidecar_skipped_targets(&response.chain, &t),
		    len == 16383 ? 1 : 2);
		upstream_targets_clear(&t);
	}
	schema_clear(&chain_response_schema, &response);
}
END_TEST

/* Fails the request for the chain, and returns the number of targets. */
static size_t
fail_chain(struct owner *o, const struct follower *f, const char *error)
{
	feed_failed(next_request(o, FEED_CHAIN), error);
	o->feeds[FEED_CHAIN] = next_request(o, FEED_CHAIN);
	return follower_state(f)->upstreams.item->targets.n;
}

START_TEST(a_chain_survives_errors_but_not_denials)
{
	struct owner		 o = { .ev = ev_new() };
	struct chain_response	 response;
	struct sidecar		 settings;
	struct strs		 problems = { 0 };
	struct upstream_target	*left;
	struct followers	*group;
	struct follower		*f;

	decode(&chain_response_schema, chain_json, &response);
	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'web',"
	    "'Upstreams': [{'Name': 'db'}]}", &settings);
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	f = follower_new(group, &settings, "secret");
	ck_assert_uint_eq(fail_chain(&o, f, ERR_NO_SERVERS), 0);
	ck_assert_uint_eq(fail_chain(&o, f, ERR_NO_CHAIN "db"), 1);
	follower_problems(f, &problems);
	ck_assert_uint_eq(problems.n, 0);

	feed_chain(next_request(&o, FEED_CHAIN), &response);
	ck_assert_uint_eq(fail_chain(&o, f, ERR_NO_CHAIN "db"), 2);
	ck_assert_str_eq(o.requests[FEED_SERVICE].token, "secret");
	ck_assert_uint_eq(fail_chain(&o, f, ERR_PERMISSION_DENIED), 1);
	left = follower_state(f)->upstreams.item->targets.item;
	ck_assert(left->service == NULL && left->instances.set);

	follower_free(f);
	followers_free(group);
	ev_free(o.ev);
	schema_clear(&sidecar_schema, &settings);
	schema_clear(&chain_response_schema, &response);
}
END_TEST

START_TEST(followers_share_the_roots)
{
	struct owner		 o = { .ev = ev_new() };
	struct sidecar		 settings;
	struct ca_roots		 roots;
	struct followers	*group;
	struct follower		*first, *second;

	decode(&sidecar_schema, "{'ID': 'p', 'Service': 'db'}", &settings);
	decode(&ca_roots_schema, "{'Roots': [{'RootCert': 'R'}]}", &roots);
	group = followers_new(o.ev, "n1", "dc1", &owner_ops, &o);
	first = follower_new(group, &settings, "one");
	feed_roots(next_request(&o, FEED_ROOTS), &roots);
	(void)next_request(&o, FEED_ROOTS);
	(void)next_request(&o, FEED_LEAF);
	second = follower_new(group, &settings, "two");
	follower_free(first);
	feed_leaf(next_request(&o, FEED_LEAF), 1, &(struct issued_cert){ 0 });
	(void)next_request(&o, FEED_LEAF);
	ck_assert_str_eq(follower_state(second)->roots, "R\n");
	ck_assert_uint_eq(o.fetches[FEED_ROOTS], 2);

	follower_free(second);
	followers_free(group);
	schema_clear(&ca_roots_schema, &roots);
	schema_clear(&sidecar_schema, &settings);
	ev_free(o.ev);
}
END_TEST

UNIT_MAIN("proxyd_mesh", the_first_matching_intention_decides,
    picks_follow_weights_locality_and_failures, a_registration_becomes_settings,
    upstreams_are_limited, only_instances_that_can_serve_are_used,
    a_sample_is_bounded_and_has_a_local_instance,
    a_follower_survives_outages_but_not_denials,
    a_refused_token_causes_no_requests_until_it_is_allowed,
    sidecars_share_the_intentions_that_their_tokens_may_read,
    a_new_registration_loses_no_unsent_deny,
    a_chain_gives_the_targets_and_the_timeout,
    failover_targets_do_not_displace_a_split,
    the_filters_of_an_upstream_are_limited,
    a_chain_survives_errors_but_not_denials,
    only_a_denial_revokes_a_sidecar, followers_share_the_roots)
