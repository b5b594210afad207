/*
 * Answers where chance, order or others decide: which address comes first,
 * what a prepared query's order is worth, names that lead outside.
 */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/rng.h"
#include "common/base/util.h"
#include "dnsd/answer.h"
#include "dnsd/outside.h"
#include "tests/unit/common_unit.h"

struct world {
	struct answer_conf	 conf;
	struct answerer		 answerer;
	struct view		*view;		/* of every name in the catalog */
	struct view		*outside;	/* NULL: not there yet */
	bool			 failed;	/* no recursor answers */
	char			 asked[DNS_NAME_MAX + 8];
	uint8_t			 out[DNS_TCP_MAX];
	size_t			 len;
};

static enum found
find(enum view_kind kind, const char *name, size_t len, const struct view **v,
    void *arg)
{
	struct world	*w = arg;

	ck_assert_uint_eq(strlen(name), len);
	strcpy(w->asked, name);
	*v = kind == VIEW_OUTSIDE ? w->outside : w->view;
	if (*v != NULL)
		return FOUND_VIEW;
	return w->failed ? FOUND_FAIL : FOUND_WAIT;
}

static void
setup(struct world *w, bool recursion)
{
	struct conf_agent	a = { .domain = xstrdup("consul"),
				    .datacenter = xstrdup("dc1") };
	struct conf_dns		d = { 0 };

	memset(w, 0, sizeof(*w));
	if (recursion)
		strs_add(&d.recursors, "10.0.0.53");
	ck_assert_int_eq(answer_conf_set(&w->conf, &a, &d), 0);
	answerer_init(&w->answerer, &w->conf, find, w);
	rng_seed(&w->answerer.rng, 7);
	w->answerer.now = 1000;
	schema_clear(&conf_agent_schema, &a);
	schema_clear(&conf_dns_schema, &d);
}

static void
teardown(struct world *w)
{
	view_free(w->view);
	view_free(w->outside);
	answerer_clear(&w->answerer);
	answer_conf_clear(&w->conf);
}

/* Instances 10.0.0.1 and so on with those weights. */
static void
instances(struct world *w, enum view_kind kind, bool ordered,
    const int *weights, size_t n)
{
	struct msg_view	 m = { .kind = kind, .ordered = ordered };
	struct view_entry *e;
	char		 addr[32];
	size_t		 i;

	for (i = 0; i < n; i++) {
		e = VEC_ADD(&m.entries);
		snprintf(addr, sizeof(addr), "10.0.0.%zu", i + 1);
		str_set(&e->node, "n");
		str_set(&e->address, addr);
		e->port = (int64_t)i + 1;
		e->weight = weights[i];
	}
	w->view = view_new(&m, &w->conf.zone);
	schema_clear(&msg_view_schema, &m);
}

/* Over UDP or TCP; with that size in the OPT record, or 0: without one. */
static enum answer_end
ask_by(struct world *w, const char *name, uint16_t type, bool udp,
    uint16_t size)
{
	uint8_t	q[DNS_HEADER + DNS_NAME_MAX + 4 + 11] = { 0 };
	size_t	n;

	q[5] = 1;
	n = DNS_HEADER + dns_name_from_text(name, q + DNS_HEADER);
	dns_put16(q + n, type);
	dns_put16(q + n + 2, DNS_C_IN);
	n += 4;
	if (size > 0) {
		q[11] = 1;
		dns_put16(q + n + 1, DNS_T_OPT);
		dns_put16(q + n + 3, size);
		n += 11;
	}
	return answer(&w->answerer, q, n, udp, w->out, &w->len);
}

static enum answer_end
ask_sized(struct world *w, const char *name, uint16_t type, uint16_t size)
{
	return ask_by(w, name, type, true, size);
}

static enum answer_end
ask(struct world *w, const char *name, uint16_t type)
{
	return ask_by(w, name, type, false, 0);
}

/* How many records of that type the last answer has. */
static size_t
records(const struct world *w, uint16_t type)
{
	struct dns_walk	walk;
	struct dns_rr	rr;
	size_t		n = 0;

	ck_assert_int_eq(dns_walk_start(&walk, w->out, w->len), 0);
	while (dns_walk_next(&walk, &rr))
		n += rr.type == type;
	ck_assert(!walk.bad);
	return n;
}

/* The last byte of the k-th answer's address; its TTL. */
static unsigned
address(const struct world *w, size_t k, uint32_t *ttl)
{
	struct dns_walk	walk;
	struct dns_rr	rr;
	size_t		i = 0;

	ck_assert_int_eq(dns_walk_start(&walk, w->out, w->len), 0);
	while (dns_walk_next(&walk, &rr))
		if (i++ == k) {
			ck_assert(rr.type == DNS_T_A);
			if (ttl != NULL)
				*ttl = rr.ttl;
			return rr.data[3];
		}
	ck_abort_msg("no answer %zu", k);
}

START_TEST(first_address_is_drawn_by_weight)
{
	static const int	weights[] = { 1, 8, 1 };
	unsigned		i, n[4] = { 0 };
	struct world		w;

	setup(&w, false);
	instances(&w, VIEW_SERVICE, false, weights, 3);
	for (i = 0; i < 2000; i++) {
		ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A),
		    ANSWER_SEND);
		n[address(&w, 0, NULL)]++;
		ck_assert_uint_eq(dns_get16(w.out + 6), 3);
	}
	/* of one generator: always the same numbers */
	ck_assert_uint_gt(n[2], 1500);
	ck_assert_uint_lt(n[2], 1700);
	ck_assert_uint_gt(n[1], 140);
	ck_assert_uint_gt(n[3], 140);
	teardown(&w);
}
END_TEST

START_TEST(weights_of_nothing_are_alike)
{
	static const int	weights[] = { 0, 0, 5 };
	unsigned		i, n[4] = { 0 };
	struct world		w;

	setup(&w, false);
	instances(&w, VIEW_SERVICE, false, weights, 3);
	for (i = 0; i < 200; i++) {
		ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A),
		    ANSWER_SEND);
		ck_assert_uint_eq(address(&w, 0, NULL), 3);
		n[address(&w, 1, NULL)]++;
	}
	ck_assert_uint_gt(n[1], 50);
	ck_assert_uint_gt(n[2], 50);
	teardown(&w);
}
END_TEST

/* The caller is in 10.0.0.0/24, and glibc there prefers 10.0.0.3. */
static void
setup_caller(struct world *w, enum view_kind kind, const int *weights)
{
	static const uint8_t	loopback[] = { 127, 0, 0, 1 };
	struct strs		subnets = { 0 };

	setup(w, false);
	strs_add(&subnets, "10.0.0.3/24");
	ck_assert_int_eq(nets_set(&w->conf.subnets, &subnets), 0);
	strs_clear(&subnets);
	w->answerer.client = loopback;
	w->answerer.client_len = sizeof(loopback);
	instances(w, kind, false, weights, 3);
}

/* Returns how many of 1,000 answers lack an address, which must be .3. */
static unsigned
omissions(struct world *w, const char *name, uint16_t type, bool udp,
    uint16_t size)
{
	unsigned	n = 0;

	for (unsigned i = 0; i < 1000; i++) {
		ask_by(w, name, type, udp, size);
		if (records(w, DNS_T_A) == 3)
			continue;
		ck_assert_uint_eq(records(w, DNS_T_A), 2);
		ck_assert_uint_eq(address(w, 0, NULL) + address(w, 1, NULL), 3);
		n++;
	}
	return n;
}

START_TEST(only_glibc_loses_a_light_instance)
{
	static const int	weights[] = { 45, 45, 10 };
	static const uint16_t	sizes[] = { 0, 1200, 65488, 65508 };
	static const char	web[] = "web.service.consul";
	struct world		w;

	setup_caller(&w, VIEW_SERVICE, weights);
	for (size_t k = 0; k < NELEM(sizes); k++)
		ck_assert_int_le(abs((int)omissions(&w, web, DNS_T_A, true,
		    sizes[k]) - 900), 40);
	ck_assert_uint_eq(omissions(&w, web, DNS_T_A, true, 65535), 0);
	ck_assert_uint_eq(omissions(&w, web, DNS_T_A, true, 512), 0);
	ck_assert_uint_eq(omissions(&w, web, DNS_T_A, true, 1232), 0);
	ck_assert_uint_eq(omissions(&w, web, DNS_T_A, false, 0), 0);
	ck_assert_uint_eq(omissions(&w, web, DNS_T_ANY, true, 0), 0);
	teardown(&w);
}
END_TEST

START_TEST(light_instances_have_a_third_of_the_top_and_a_quarter_of_the_sum)
{
	static const struct {
		int	weights[3];
		bool	omitted;
	} cases[] = {
		{ { 30, 30, 10 }, true }, { { 30, 30, 11 }, false },
		{ { 30, 0, 10 }, true }, { { 30, 1, 10 }, false },
		{ { 1, 1, 0 }, true }, { { 0, 0, 0 }, false },
		{ { 7, 7, 7 }, false }, { { 1, 30, 30 }, false }
	};
	struct world	w;

	for (size_t k = 0; k < NELEM(cases); k++) {
		setup_caller(&w, VIEW_SERVICE, cases[k].weights);
		ck_assert_msg((omissions(&w, "web.service.consul", DNS_T_A,
		    true, 0) > 0) == cases[k].omitted, "case %zu", k);
		teardown(&w);
	}
}
END_TEST

START_TEST(a_prepared_query_omits_a_light_instance_unless_it_has_an_order)
{
	static const int	weights[] = { 45, 45, 10 };
	static const char	pq[] = "pq.query.consul";
	struct world		w;

	setup_caller(&w, VIEW_QUERY, weights);
	ck_assert_uint_gt(omissions(&w, pq, DNS_T_A, true, 0), 0);
	w.view->ordered = true;
	ck_assert_uint_eq(omissions(&w, pq, DNS_T_A, true, 0), 0);
	teardown(&w);
}
END_TEST

/* Returns the sum of the weights in the SRV records of two instances. */
static unsigned
srv_weights_by(const char *name, int first, int second, bool udp, uint16_t size)
{
	struct world	w;
	struct dns_walk	walk;
	struct dns_rr	rr;
	unsigned	sum = 0;
	struct msg_view	m = {
		.kind = strstr(name, ".query.") ? VIEW_QUERY : VIEW_SERVICE
	};

	setup(&w, false);
	for (int port = 1; port <= 2; port++) {
		struct view_entry *e = VEC_ADD(&m.entries);

		str_set(&e->node, "n");
		str_set(&e->address, "10.0.0.1");
		e->port = port;
		e->weight = port == 1 ? first : second;
	}
	w.view = view_new(&m, &w.conf.zone);
	schema_clear(&msg_view_schema, &m);
	ask_by(&w, name, DNS_T_SRV, udp, size);
	ck_assert_uint_eq(records(&w, DNS_T_SRV), 2);
	ck_assert_int_eq(dns_walk_start(&walk, w.out, w.len), 0);
	while (dns_walk_next(&walk, &rr))
		if (rr.type == DNS_T_SRV)
			sum += dns_get16(rr.data + 2);
	teardown(&w);
	return sum;
}

/* The same for HAProxy. */
static unsigned
srv_weights(const char *name, int first, int second)
{
	return srv_weights_by(name, first, second, true, 8192);
}

START_TEST(srv_weights_are_scaled_only_for_haproxy)
{
	static const struct {
		uint16_t	size;
		unsigned	factor;
	} cases[] = {
		{ 0, 1 }, { 1200, 1 }, { 4096, 1 }, { 8191, 1 }, { 8192, 256 },
		{ 65488, 1 }, { 65508, 1 }, { 65535, 256 }
	};

	for (size_t k = 0; k < 2 * NELEM(cases); k++)
		ck_assert_uint_eq(srv_weights_by("_web._tcp.service.consul", 9,
		    1, k % 2 == 0, cases[k / 2].size), 10 * cases[k / 2].factor);
}
END_TEST

/* Two nodes have both families, and the second has two instances. */
static void
dual_stack_instances(struct world *w)
{
	struct msg_view	m = { .kind = VIEW_SERVICE };

	for (int port = 1; port <= 3; port++) {
		struct view_entry *e = VEC_ADD(&m.entries);

		str_set(&e->node, port == 1 ? "a" : "b");
		str_set(&e->address, port == 1 ? "10.0.0.1" : "10.0.0.2");
		strmap_put(&e->node_tagged, "lan_ipv6",
		    port == 1 ? "fd00::1" : "fd00::2");
		e->port = port;
	}
	w->view = view_new(&m, &w->conf.zone);
	schema_clear(&msg_view_schema, &m);
}

START_TEST(a_target_has_both_addresses_but_none_for_haproxy)
{
	static const char	web[] = "_web._tcp.service.consul";
	struct world		w;

	setup(&w, false);
	dual_stack_instances(&w);
	ask_sized(&w, web, DNS_T_SRV, 8192);
	ck_assert_uint_eq(records(&w, DNS_T_SRV), 3);
	ck_assert_uint_eq(records(&w, DNS_T_A) + records(&w, DNS_T_AAAA), 0);
	ask_sized(&w, web, DNS_T_SRV, 1232);
	ck_assert_uint_eq(records(&w, DNS_T_A), 2);
	ck_assert_uint_eq(records(&w, DNS_T_AAAA), 2);
	/* A second address displaces neither an instance nor a first address. */
	w.answerer.udp_max = w.len - 2 * (2 + 10 + 16);
	ask_sized(&w, web, DNS_T_SRV, 1232);
	ck_assert_uint_eq(records(&w, DNS_T_SRV), 3);
	ck_assert_uint_eq(records(&w, DNS_T_A), 2);
	ck_assert_uint_eq(records(&w, DNS_T_AAAA), 0);
	ck_assert_uint_eq(dns_get16(w.out + 2) & DNS_TC, 0);
	teardown(&w);
}
END_TEST

START_TEST(srv_weights_are_scaled_in_the_form_of_rfc_2782)
{
	static const char	web[] = "_web._tcp.service.consul";

	ck_assert_uint_eq(srv_weights(web, 1, 1), 2);
	ck_assert_uint_eq(srv_weights(web, 1, 0), 1);
	ck_assert_uint_eq(srv_weights(web, 2, 2), 4 * 256);
	ck_assert_uint_eq(srv_weights(web, 255, 1), 256 * 256);
	ck_assert_uint_eq(srv_weights(web, 257, 1), 258 * 255);
	ck_assert_uint_eq(srv_weights(web, 500, 10), 510 * 131);
	ck_assert_uint_eq(srv_weights(web, 512, 10), 522 * 127);
	ck_assert_uint_eq(srv_weights(web, 256, 1), 257);
	ck_assert_uint_eq(srv_weights(web, 11520, 2560), 14080);
	ck_assert_uint_eq(srv_weights(web, 65535, 1), 65536);
	ck_assert_uint_eq(srv_weights("_web._tcp.consul", 9, 1), 2560);
	ck_assert_uint_eq(srv_weights("_pq._tcp.query.consul", 9, 1), 2560);
	ck_assert_uint_eq(srv_weights("web.service.consul", 9, 1), 10);
	ck_assert_uint_eq(srv_weights("pq.query.consul", 9, 1), 10);
}
END_TEST

/* Gives the name new instances, and returns the weight of the heaviest. */
static unsigned
top_srv_weight(struct world *w, const char *name, const int *weights, size_t n)
{
	struct dns_walk	walk;
	struct dns_rr	rr;
	unsigned	top = 0;

	view_free(w->view);
	instances(w, VIEW_SERVICE, false, weights, n);
	ask_sized(w, name, DNS_T_SRV, 8192);
	ck_assert_int_eq(dns_walk_start(&walk, w->out, w->len), 0);
	while (dns_walk_next(&walk, &rr))
		if (rr.type == DNS_T_SRV && dns_get16(rr.data + 2) > top)
			top = dns_get16(rr.data + 2);
	return top;
}

START_TEST(srv_weights_stay_scaled_while_haproxy_keeps_a_missing_instance)
{
	static const char	web[] = "_web._tcp.service.consul";
	static const char	db[] = "_db._tcp.service.consul";
	static const int	weights[] = { 1024, 128 };
	struct world		w;

	setup(&w, false);
	ck_assert_uint_eq(top_srv_weight(&w, web, weights, 2), 1024 * 63);
	w.answerer.now_ms += 9999;
	ck_assert_uint_eq(top_srv_weight(&w, web, weights, 1), 1024 * 63);
	ck_assert_uint_eq(top_srv_weight(&w, db, weights, 1), 1024);
	w.answerer.now_ms++;
	ck_assert_uint_eq(top_srv_weight(&w, web, weights, 1), 1024);
	teardown(&w);
}
END_TEST

START_TEST(order_of_a_prepared_query_is_kept_if_it_means_something)
{
	static const int	weights[] = { 1, 1, 1 };
	unsigned		i, k, other = 0;
	struct world		w;

	setup(&w, false);
	instances(&w, VIEW_QUERY, true, weights, 3);
	for (i = 0; i < 50; i++) {
		ck_assert_int_eq(ask(&w, "pq.query.consul", DNS_T_A),
		    ANSWER_SEND);
		for (k = 0; k < 3; k++)
			ck_assert_uint_eq(address(&w, k, NULL), k + 1);
	}
	view_free(w.view);
	instances(&w, VIEW_QUERY, false, weights, 3);
	for (i = 0; i < 50; i++) {
		ask(&w, "pq.query.consul", DNS_T_A);
		other += address(&w, 0, NULL) != 1;
	}
	ck_assert_uint_gt(other, 20);
	teardown(&w);
}
END_TEST

/* An instance with that address. */
static void
host(struct world *w, const char *name)
{
	struct msg_view	 m = { .kind = VIEW_SERVICE };
	struct view_entry *e = VEC_ADD(&m.entries);

	str_set(&e->node, "n");
	str_set(&e->address, name);
	w->view = view_new(&m, &w->conf.zone);
	schema_clear(&msg_view_schema, &m);
}

START_TEST(an_ipv4_address_may_be_written_as_ipv6)
{
	struct world	w;

	setup(&w, false);
	host(&w, "::ffff:10.0.0.9");
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(address(&w, 0, NULL), 9);
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_AAAA),
	    ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 6), 0);
	teardown(&w);
}
END_TEST

START_TEST(every_target_has_its_address_though_it_is_the_same)
{
	static const char *const	 own[] = { NULL, NULL, "10.0.0.1" };
	struct msg_view			 m = { .kind = VIEW_SERVICE };
	struct view_entry		*e;
	struct world			 w;
	size_t				 i;

	setup(&w, false);
	for (i = 0; i < NELEM(own); i++) {
		e = VEC_ADD(&m.entries);
		str_set(&e->node, i == 0 ? "a" : "b");
		str_set(&e->address, "10.0.0.1");
		str_set(&e->service_address, own[i]);
	}
	w.view = view_new(&m, &w.conf.zone);
	schema_clear(&msg_view_schema, &m);
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_SRV),
	    ANSWER_SEND);
	/* a.node, b.node, 0a000001.addr */
	ck_assert_uint_eq(dns_get16(w.out + 6), 3);
	ck_assert_uint_eq(dns_get16(w.out + 10), 3);
	teardown(&w);
}
END_TEST

/* n nodes with an instance and some metadata each. */
static void
nodes_with_metadata(struct world *w, size_t n)
{
	struct msg_view		 m = { .kind = VIEW_SERVICE };
	struct view_entry	*e;
	char			 text[48];
	size_t			 i;

	for (i = 0; i < n; i++) {
		e = VEC_ADD(&m.entries);
		snprintf(text, sizeof(text), "node%03zu", i);
		str_set(&e->node, text);
		snprintf(text, sizeof(text), "10.0.%zu.%zu", i / 250, i % 250);
		str_set(&e->address, text);
		strmap_put(&e->node_meta, "zone", "eu-west-1a");
		strmap_put(&e->node_meta, "owner", "the team of the platform");
		strmap_put(&e->node_meta, "image", "debian-12-2026-11-30");
	}
	w->view = view_new(&m, &w->conf.zone);
	w->conf.node_meta_txt = true;
	w->conf.compress = true;
	schema_clear(&msg_view_schema, &m);
}

START_TEST(instances_come_before_what_can_be_asked_for)
{
	struct world	w;
	size_t		n;

	setup(&w, false);
	nodes_with_metadata(&w, 15);
	ck_assert_int_eq(ask_sized(&w, "web.service.consul", DNS_T_SRV, 1232),
	    ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_SRV), 15);
	ck_assert_uint_eq(records(&w, DNS_T_A), 15);
	ck_assert(!(dns_get16(w.out + 2) & DNS_TC));
	/* Without room for all, there are as many instances as fit. */
	ck_assert_int_eq(ask_sized(&w, "web.service.consul", DNS_T_SRV, 600),
	    ANSWER_SEND);
	n = records(&w, DNS_T_SRV);
	ck_assert_uint_ge(n, 11);
	ck_assert_uint_lt(n, 15);
	ck_assert_uint_eq(records(&w, DNS_T_TXT), 0);
	ck_assert(dns_get16(w.out + 2) & DNS_TC);
	/* With much, nothing is missing. */
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_SRV),
	    ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_A), 15);
	ck_assert_uint_eq(records(&w, DNS_T_TXT), 45);
	/* A size is kept over TCP as far as nothing of use is lost. */
	ck_assert_int_eq(ask_by(&w, "web.service.consul", DNS_T_SRV, false,
	    1232), ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_A), 15);
	ck_assert_uint_le(w.len, 1232);
	ck_assert_int_eq(ask_by(&w, "web.service.consul", DNS_T_SRV, false,
	    600), ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_SRV), 15);
	ck_assert_uint_eq(records(&w, DNS_T_A), 15);
	teardown(&w);
}
END_TEST

START_TEST(a_client_elsewhere_gets_few_fragments)
{
	struct world	w;

	setup(&w, false);
	nodes_with_metadata(&w, 1000);
	ck_assert_int_eq(ask_sized(&w, "web.service.consul", DNS_T_SRV,
	    65535), ANSWER_SEND);
	ck_assert_uint_le(w.len, DNS_UDP_FAR);
	ck_assert_uint_gt(w.len, DNS_UDP_FAR - 60);
	w.answerer.udp_max = DNS_UDP_MAX;
	ck_assert_int_eq(ask_sized(&w, "web.service.consul", DNS_T_SRV,
	    65535), ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_SRV), 1000);
	ck_assert_uint_le(w.len, DNS_UDP_MAX);
	teardown(&w);
}
END_TEST

/* The rcode of an answer without records, and the owner of its SOA. */
static unsigned
denial(struct world *w, const char *name, uint16_t type, const char *owner)
{
	uint8_t		wire[DNS_NAME_MAX];
	struct dns_walk	walk;
	struct dns_rr	rr;

	ck_assert_int_eq(ask(w, name, type), ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w->out + 6), 0);
	ck_assert_int_eq(dns_walk_start(&walk, w->out, w->len), 0);
	ck_assert(dns_walk_next(&walk, &rr) && rr.type == DNS_T_SOA);
	ck_assert(dns_name_equal(rr.name, rr.name_len, wire,
	    dns_name_from_text(owner, wire)));
	return dns_get16(w->out + 2) & DNS_RCODE;
}

START_TEST(a_name_above_others_is_not_denied)
{
	struct msg_view		 m = { .kind = VIEW_SERVICE };
	struct view_entry	*e = VEC_ADD(&m.entries);
	struct world		 w;

	setup(&w, false);
	str_set(&e->node, "n");
	str_set(&e->address, "10.0.0.1");
	strs_add(&e->tags, "v1.2");
	w.view = view_new(&m, &w.conf.zone);
	schema_clear(&msg_view_schema, &m);
	ck_assert_uint_eq(denial(&w, "consul", DNS_T_A, "consul"), 0);
	ck_assert_uint_eq(denial(&w, "dc1.consul", DNS_T_A, "consul"), 0);
	ck_assert_uint_eq(denial(&w, "service.consul", DNS_T_A,
	    "service.consul"), 0);
	ck_assert_uint_eq(denial(&w, "node.dc1.consul", DNS_T_TXT,
	    "node.dc1.consul"), 0);
	/* below it is the tag's name */
	ck_assert_uint_eq(denial(&w, "2.web.service.consul", DNS_T_A,
	    "service.consul"), 0);
	ck_assert_uint_eq(denial(&w, "1.web.service.consul", DNS_T_A,
	    "service.consul"), DNS_NXDOMAIN);
	ck_assert_uint_eq(denial(&w, "x.y.consul", DNS_T_A, "consul"),
	    DNS_NXDOMAIN);
	teardown(&w);
}
END_TEST

/* ---- names outside ---- */

/* a.example is 192.0.2.1 for a minute; b.example, which is a.example, too. */
static const uint8_t direct[] = "\0\0\x81\x80\0\1\0\1\0\0\0\0"
    "\1a\7example\0\0\1\0\1\xc0\x0c\0\1\0\1\0\0\0\x3c\0\4\xc0\0\2\1";
static const uint8_t alias[] = "\0\0\x81\x80\0\1\0\2\0\0\0\0"
    "\1b\7example\0\0\1\0\1\xc0\x0c\0\5\0\1\0\0\0\5\0\4\1a\xc0\x0e"
    "\xc0\x27\0\1\0\1\0\0\0\x3c\0\4\xc0\0\2\1";
static const uint8_t servfail[] = "\0\0\x81\x82\0\1\0\0\0\0\0\0"
    "\1a\7example\0\0\1\0\1";
static const uint8_t none[] = "\0\0\x81\x83\0\1\0\0\0\0\0\0"
    "\1a\7example\0\0\1\0\1";

START_TEST(a_name_outside_is_waited_for_and_its_ttl_runs)
{
	struct world	w;
	uint32_t	ttl;

	setup(&w, true);
	host(&w, "A.example");
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A), ANSWER_WAIT);
	ck_assert_str_eq(w.asked, "a.example a");
	w.outside = outside_view(direct, sizeof(direct) - 1, 980, 5000);
	ck_assert_uint_eq(w.outside->expires_ms, 65000);
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 6), 2);
	ck_assert_uint_eq(address(&w, 1, &ttl) + ttl, 1 + 40);
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_AAAA),
	    ANSWER_SEND);
	ck_assert_str_eq(w.asked, "a.example aaaa");
	teardown(&w);
}
END_TEST

START_TEST(aliases_outside_are_part_of_the_answer)
{
	struct world	w;

	setup(&w, true);
	host(&w, "b.example");
	w.outside = outside_view(alias, sizeof(alias) - 1, 1000, 0);
	ck_assert_uint_eq(w.outside->expires_ms, 5000);
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 6), 3);
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_SRV),
	    ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 6), 1);
	ck_assert_uint_eq(dns_get16(w.out + 10), 2);
	teardown(&w);
}
END_TEST

START_TEST(a_node_gives_its_cname_only_when_asked_for_an_address)
{
	struct world	w;

	setup(&w, false);
	host(&w, "a.example");
	ck_assert_int_eq(ask(&w, "n.node.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_CNAME), 1);
	ck_assert_int_eq(ask(&w, "n.node.consul", DNS_T_CNAME), ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 2) & DNS_RCODE, DNS_NOERROR);
	ck_assert_uint_eq(dns_get16(w.out + 6), 0);
	ck_assert_int_eq(ask(&w, "n.node.consul", DNS_T_TXT), ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_CNAME), 0);
	view_free(w.view);
	host(&w, "10.0.0.9");
	ck_assert_int_eq(ask(&w, "n.node.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(records(&w, DNS_T_A), 1);
	ck_assert_uint_eq(records(&w, DNS_T_CNAME), 0);
	teardown(&w);
}
END_TEST

START_TEST(without_recursors_the_name_alone_is_the_answer)
{
	struct world	w;

	setup(&w, true);
	host(&w, "a.example");
	w.failed = true;
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 2) & DNS_RCODE, DNS_NOERROR);
	ck_assert_uint_eq(dns_get16(w.out + 6), 1);
	w.conf.recursion = false;
	w.failed = false;
	ck_assert_int_eq(ask(&w, "web.service.consul", DNS_T_A), ANSWER_SEND);
	ck_assert_uint_eq(dns_get16(w.out + 6), 1);
	teardown(&w);
}
END_TEST

START_TEST(what_a_recursor_does_not_know_is_no_view)
{
	struct view	*v;

	ck_assert(outside_view(servfail, sizeof(servfail) - 1, 0, 0) == NULL);
	ck_assert(outside_view(none, 5, 0, 0) == NULL);
	v = outside_view(none, sizeof(none) - 1, 0, 1000);
	ck_assert_uint_eq(v->n, 0);
	ck_assert_uint_eq(v->expires_ms, 2000);
	view_free(v);
}
END_TEST

START_TEST(what_no_server_has_said_is_marked_where_there_is_room)
{
	static const int	 one[] = { 1 };
	static const uint8_t	 ede[] = { 0, DNS_OPTION_EDE, 0, 35, 0,
				    DNS_EDE_STALE, 'n', 'o' };
	struct world		 w;

	setup(&w, false);
	instances(&w, VIEW_SERVICE, false, one, 1);
	ask_sized(&w, "web.service.consul", DNS_T_A, 1232);
	ck_assert_ptr_null(memmem(w.out, w.len, ede, sizeof(ede)));
	w.view->alone = true;
	ask_sized(&w, "web.service.consul", DNS_T_A, 1232);
	ck_assert_ptr_nonnull(memmem(w.out, w.len, ede, sizeof(ede)));
	ck_assert_uint_eq(records(&w, DNS_T_A), 1);
	ck_assert_uint_eq(records(&w, DNS_T_OPT), 1);
	ask_sized(&w, "web.service.consul", DNS_T_A, 0);
	ck_assert_ptr_null(memmem(w.out, w.len, ede, sizeof(ede)));
	teardown(&w);
}
END_TEST

/* Adds an instance on one node.  Its port "node" is missing if that is 0. */
static void
add_named(struct msg_view *m, int64_t default_port, int64_t named)
{
	struct view_entry	*e = VEC_ADD(&m->entries);
	struct service_port	*p;

	str_set(&e->node, "n");
	str_set(&e->address, "10.0.0.1");
	strs_add(&e->tags, "v1");
	e->port = default_port;
	if (named == 0)
		return;
	p = VEC_ADD(&e->ports);
	str_set(&p->name, "Node");
	p->port = named;
}

START_TEST(a_port_is_selected_by_its_name)
{
	static const struct {
		const char	*name;
		unsigned	 rcode, records;
	} queries[] = {
		{ "web.service.consul", DNS_NOERROR, 3 },
		{ "web.service.node.port.consul", DNS_NOERROR, 2 },
		{ "v1.web.service.NODE.Port.dc1.consul", DNS_NOERROR, 2 },
		{ "_web._tcp.service.node.port.dc1.dc.consul", DNS_NOERROR, 2 },
		{ "web.service.other.port.consul", DNS_NXDOMAIN, 0 },
		{ "web.service.port.port.consul", DNS_NXDOMAIN, 0 },
		/* These are above it. */
		{ "service.node.port.consul", DNS_NOERROR, 0 },
		{ "http.port.dc1.consul", DNS_NOERROR, 0 },
		{ "port.dc1.consul", DNS_NOERROR, 0 },
		/* A service or a datacenter can still be called "port". */
		{ "port.service.consul", DNS_NOERROR, 3 },
		{ "web.service.port.consul", DNS_NOERROR, 3 }
	};
	struct msg_view	m = { .kind = VIEW_SERVICE };
	struct world	w;

	setup(&w, false);
	add_named(&m, 80, 90);
	add_named(&m, 80, 91);
	add_named(&m, 81, 91);
	add_named(&m, 82, 0);
	w.view = view_new(&m, &w.conf.zone);
	schema_clear(&msg_view_schema, &m);
	for (size_t i = 0; i < NELEM(queries); i++) {
		ask(&w, queries[i].name, DNS_T_SRV);
		ck_assert_msg((dns_get16(w.out + 2) & DNS_RCODE) ==
		    queries[i].rcode && records(&w, DNS_T_SRV) ==
		    queries[i].records, "%s", queries[i].name);
	}
	ck_assert_str_eq(w.asked, "web port");
	teardown(&w);
}
END_TEST

UNIT_MAIN("dnsd_answer",
    a_port_is_selected_by_its_name,
    first_address_is_drawn_by_weight,
    weights_of_nothing_are_alike,
    only_glibc_loses_a_light_instance,
    light_instances_have_a_third_of_the_top_and_a_quarter_of_the_sum,
    a_prepared_query_omits_a_light_instance_unless_it_has_an_order,
    srv_weights_are_scaled_only_for_haproxy,
    a_target_has_both_addresses_but_none_for_haproxy,
    srv_weights_are_scaled_in_the_form_of_rfc_2782,
    srv_weights_stay_scaled_while_haproxy_keeps_a_missing_instance,
    order_of_a_prepared_query_is_kept_if_it_means_something,
    an_ipv4_address_may_be_written_as_ipv6,
    every_target_has_its_address_though_it_is_the_same,
    instances_come_before_what_can_be_asked_for,
    a_client_elsewhere_gets_few_fragments,
    a_name_above_others_is_not_denied,
    a_name_outside_is_waited_for_and_its_ttl_runs,
    aliases_outside_are_part_of_the_answer,
    a_node_gives_its_cname_only_when_asked_for_an_address,
    without_recursors_the_name_alone_is_the_answer,
    what_a_recursor_does_not_know_is_no_view,
    what_no_server_has_said_is_marked_where_there_is_room)
