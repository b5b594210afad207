/*
 * Agent.Leaf: the key is made here, the servers sign, and a certificate is kept
 * until half of its life is over.
 */
#include "catalogd/agent/registry/lifecycle.h"
#include "catalogd/server/signer/ca.h"
#include "common/base/duration.h"
#include "common/pki/x509.h"
#include "common/types/connect.h"
#include "tests/unit/catalogd_agent_unit.h"

#define CLUSTER	"f1979616-f962-7096-a1a2-ba7692c48296"
#define LIFE_S	100

/* The servers: they answer when they are told to. */
static struct servers {
	struct ca	 ca;
	uint64_t	 index;
	unsigned	 nsigned, ncalls;
	char		 root[2];		/* the active one's ID */
	char		*method, *csr;		/* of the call under way */
	call_fn		*fn;
	void		*arg;
} servers;

static struct effects	 e;
static struct agent	*a;
static struct agent_api	*api;
static struct got	 got;
static char		 service[16];	/* of the next request */

static void *
call(const char *method, struct schema *s, const void *body, uint64_t timeout,
    call_fn *fn, void *fn_arg, void *route)
{
	(void)timeout;
	(void)route;
	str_set(&servers.method, method);
	if (s == &sign_request_schema)
		str_set(&servers.csr, ((const struct sign_request *)body)->csr);
	servers.ncalls++;
	servers.fn = fn;
	servers.arg = fn_arg;
	return &servers;
}

static void
cancel(void *c, void *route)
{
	(void)route;
	((struct servers *)c)->fn = NULL;
}

static void
answer(struct schema *s, const void *obj)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	schema_encode(s, obj, &w);
	servers.fn(CALL_OK, NULL, w.p, w.len, servers.arg);
	wb_free(&w);
}

static void
answer_roots(void)
{
	char		 domain[] = CLUSTER CA_DOMAIN_END;
	struct ca_roots	 r = { .domain = domain, .active = servers.root };

	ck_assert_str_eq(servers.method, "ConnectCA.Roots");
	answer(&ca_roots_schema, &r);
}

static void
answer_signed(void)
{
	struct ca_terms		 t = {
		.cluster = CLUSTER, .serial = 1,
		.now_s = 1766390400, .life_s = LIFE_S
	};
	struct issued_cert	 c = { 0 };
	struct ca_request	 q;
	char			 err[256];

	ck_assert_str_eq(servers.method, "ConnectCA.Sign");
	ck_assert_msg(ca_request_read(servers.csr, &q, err, sizeof(err)) == 0,
	    "%s", err);
	ck_assert_str_eq(q.id.name, service);
	ck_assert_str_eq(q.id.datacenter, "dc1");
	ck_assert_str_eq(q.id.trust_domain, CLUSTER CA_DOMAIN_END);
	ck_assert_int_eq(ca_sign(&servers.ca, &q, &t, &c.cert, err,
	    sizeof(err)), 0);
	c.from = gotime_of(t.now_s * NS_PER_S);
	c.to = gotime_of((t.now_s + LIFE_S) * NS_PER_S);
	c.create_index = c.modify_index = ++servers.index;
	servers.nsigned++;
	answer(&issued_cert_schema, &c);
	schema_clear(&issued_cert_schema, &c);
	ca_request_clear(&q);
}

static int64_t	 wall_s;

static int64_t
wall_ns(void *arg)
{
	(void)arg;
	return wall_s * NS_PER_S;
}

static void
setup(void)
{
	struct agent_api_ops	 ops = {
		.call = call, .cancel = cancel, .wall_ns = wall_ns
	};
	char			 err[256];

	wall_s = 1766390400;
	strlcpy(service, "web/1", sizeof(service));
	memset(&got, 0, sizeof(got));
	memset(&servers, 0, sizeof(servers));
	ck_assert_int_eq(ca_make(CLUSTER, 1, 1766390400, NULL, &servers.ca,
	    err, sizeof(err)), 0);
	a = agent_make(&e);
	api = agent_api_new(a, &ops);
}

static void
teardown(void)
{
	agent_api_free(api);
	agent_free(a);
	effects_clear(&e);
	free(got.error);
	wb_free(&got.body);
	free(servers.method);
	free(servers.csr);
	ca_clear(&servers.ca);
}

/* index: the certificate that the caller has, or 0. */
static struct agent_wait *
ask(const char *secret, uint64_t index, uint64_t now)
{
	struct leaf_request	 q = { .service = service, .index = index };
	struct agent_caller	 who = { .acl = acl_new_manager(""), .by = "",
				    .secret = secret, .shown = secret };
	struct agent_wait	*w;
	struct wbuf		 b;

	wb_init(&b, 0);
	schema_encode(&leaf_request_schema, &q, &b);
	w = agent_api_call(api, "Agent.Leaf", b.p, b.len, &who, now,
	    got_answer, &got);
	wb_free(&b);
	acl_drop(who.acl);
	return w;
}

static void
is_leaf(uint64_t index)
{
	struct issued_cert	 c;
	EVP_PKEY		*key;
	X509			*x;

	ck_assert_msg(got.error == NULL, "%s", got.error);
	ck_assert_int_eq(schema_decode_all(&issued_cert_schema, got.body.p,
	    got.body.len, &c, NULL), 0);
	ck_assert_uint_eq(c.modify_index, index);
	key = crt_read_key(c.key);
	x = crt_read(c.cert);
	ck_assert_int_eq(X509_check_private_key(x, key), 1);
	EVP_PKEY_free(key);
	X509_free(x);
	schema_clear(&issued_cert_schema, &c);
	wb_reset(&got.body);
}

START_TEST(a_certificate_is_kept_for_half_of_its_life)
{
	setup();
	ck_assert(ask("one", 0, 1000) != NULL);
	answer_roots();
	answer_signed();
	is_leaf(1);
	ck_assert(ask("one", 0, 1000 + LIFE_S / 2 * SEC - 1) == NULL);
	is_leaf(1);
	/* Others get their own. */
	ck_assert(ask("two", 0, 2000) != NULL);
	answer_roots();
	answer_signed();
	is_leaf(2);
	ck_assert(ask("one", 0, 1000 + LIFE_S / 2 * SEC) != NULL);
	answer_roots();
	answer_signed();
	is_leaf(3);
	ck_assert_uint_eq(servers.nsigned, 3);
	teardown();
}
END_TEST

START_TEST(who_has_it_waits_for_the_next)
{
	const uint64_t	 half = 1000 + LIFE_S / 2 * SEC;

	setup();
	(void)ask("one", 0, 1000);
	answer_roots();
	answer_signed();
	is_leaf(1);
	ck_assert(ask("one", 1, 2000) != NULL);
	/* Until then, it wakes only to read the wall clock. */
	ck_assert_uint_eq(agent_api_run(api, 3000), 3000 + 10 * SEC);
	ck_assert_uint_eq(agent_api_run(api, half - SEC), half);
	ck_assert_uint_eq(got.body.len, 0);
	(void)agent_api_run(api, half);
	answer_roots();
	answer_signed();
	is_leaf(2);
	teardown();
}
END_TEST

START_TEST(another_root_ends_the_wait)
{
	setup();
	servers.root[0] = 'a';
	(void)ask("one", 0, 1000);
	answer_roots();
	answer_signed();
	is_leaf(1);
	ck_assert(ask("one", 1, 1000) != NULL);
	/* Neither the same root nor an outage renews it. */
	(void)agent_api_run(api, 1000);
	answer_roots();
	ck_assert_uint_eq(agent_api_run(api, 1000), 2000);
	(void)agent_api_run(api, 3000);
	servers.fn(CALL_ERROR, "No cluster leader", NULL, 0, servers.arg);
	ck_assert_uint_le(agent_api_run(api, 3000), 5000);
	(void)agent_api_run(api, 5000);
	servers.root[0] = 'b';
	answer_roots();
	ck_assert_uint_eq(got.body.len, 0);
	(void)agent_api_run(api, 5000);
	answer_roots();
	answer_signed();
	is_leaf(2);
	teardown();
}
END_TEST

START_TEST(another_trust_domain_ends_the_wait)
{
	char		 domain[] = "rebuilt" CA_DOMAIN_END;
	struct ca_roots	 r = { .domain = domain, .active = servers.root };

	setup();
	servers.root[0] = 'a';
	(void)ask("one", 0, 1000);
	answer_roots();
	answer_signed();
	is_leaf(1);
	ck_assert(ask("one", 1, 1000) != NULL);
	(void)agent_api_run(api, 1000);
	answer(&ca_roots_schema, &r);
	(void)agent_api_run(api, 1000);
	answer_roots();
	answer_signed();
	is_leaf(2);
	teardown();
}
END_TEST

START_TEST(what_the_servers_refuse_is_said)
{
	setup();
	(void)ask("one", 0, 1000);
	servers.fn(CALL_ERROR, "Connect must be enabled", NULL, 0,
	    servers.arg);
	ck_assert_str_eq(got.error, "Connect must be enabled");
	teardown();
}
END_TEST

START_TEST(a_certificate_from_the_future_is_kept_for_a_minute)
{
	setup();
	wall_s -= 86400;
	ck_assert(ask("one", 0, 1000) != NULL);
	answer_roots();
	answer_signed();
	is_leaf(1);
	ck_assert(ask("one", 0, 1000) == NULL);
	is_leaf(1);
	ck_assert(ask("one", 0, 1000 + 60 * SEC) != NULL);
	answer_roots();
	answer_signed();
	is_leaf(2);
	teardown();
}
END_TEST

START_TEST(concurrent_callers_share_a_certificate)
{
	setup();
	for (int i = 0; i < 3; i++)
		(void)ask("one", 0, 1000);
	ck_assert_uint_eq(servers.ncalls, 1);
	answer_roots();
	answer_signed();
	(void)agent_api_run(api, 1000);
	ck_assert_int_eq(got.n, 3);
	is_leaf(1);
	teardown();
}
END_TEST

START_TEST(concurrent_callers_with_one_token_share_an_error)
{
	setup();
	(void)ask("two", 0, 1000);
	(void)ask("two", 0, 1000);
	(void)ask("one", 0, 1000);
	(void)ask("one", 0, 1000);
	servers.fn(CALL_ERROR, "No cluster leader", NULL, 0, servers.arg);
	(void)agent_api_run(api, 1000);
	ck_assert_int_eq(got.n, 2);
	ck_assert_str_eq(got.error, "No cluster leader");
	teardown();
}
END_TEST

START_TEST(another_caller_takes_over_a_cancelled_renewal)
{
	struct agent_wait	*first;

	setup();
	first = ask("one", 0, 1000);
	(void)ask("one", 0, 1000);
	agent_api_cancel(first);
	(void)agent_api_run(api, agent_api_run(api, 1000));
	answer_roots();
	answer_signed();
	is_leaf(1);
	teardown();
}
END_TEST

/* Requests the certificate of web/N, and returns true if it had to be signed. */
static bool
signs(const char *secret, int n, uint64_t now)
{
	(void)snprintf(service, sizeof(service), "web/%d", n);
	if (ask(secret, 0, now) == NULL)
		return false;
	answer_roots();
	answer_signed();
	return true;
}

/* Fills the cache with the certificates of jobs that each have a token. */
static void
run_jobs(uint64_t now)
{
	char	 secret[16];

	for (int i = 0; i < 270; i++) {
		(void)snprintf(secret, sizeof(secret), "job-%d", i);
		ck_assert(signs(secret, 0, now));
	}
}

START_TEST(a_certificate_that_a_request_waits_on_is_never_evicted)
{
	struct agent_wait	*w[300];

	setup();
	for (size_t i = 0; i < NELEM(w); i++) {
		ck_assert(signs("sidecars", (int)i, 1000));
		w[i] = ask("sidecars", servers.index, 1000);
	}
	run_jobs(2000);
	for (size_t i = 0; i < NELEM(w); i++) {
		ck_assert(!signs("sidecars", (int)i, 3000));
		agent_api_cancel(w[i]);
	}
	ck_assert(signs("job-0", 0, 3000));
	teardown();
}
END_TEST

START_TEST(idle_certificates_go_before_those_of_the_largest_token)
{
	setup();
	run_jobs(1000);
	for (int i = 0; i < 50; i++)
		ck_assert(signs("poller", i, 120 * SEC));
	for (int i = 0; i < 50; i++)
		ck_assert(!signs("poller", i, 120 * SEC));
	teardown();
}
END_TEST

START_TEST(a_flood_evicts_no_certificate_that_another_token_uses)
{
	setup();
	ck_assert(signs("poller", 0, 1000));
	for (int i = 0; i < 270; i++)
		ck_assert(signs("ads", i, 2000));
	ck_assert(!signs("poller", 0, 3000));
	ck_assert(signs("ads", 0, 3000));
	teardown();
}
END_TEST

UNIT_MAIN("catalogd_leaf", a_certificate_is_kept_for_half_of_its_life,
    a_certificate_from_the_future_is_kept_for_a_minute,
    who_has_it_waits_for_the_next, another_root_ends_the_wait,
    another_trust_domain_ends_the_wait,
    what_the_servers_refuse_is_said,
    a_certificate_that_a_request_waits_on_is_never_evicted,
    idle_certificates_go_before_those_of_the_largest_token,
    a_flood_evicts_no_certificate_that_another_token_uses,
    concurrent_callers_share_a_certificate,
    concurrent_callers_with_one_token_share_an_error,
    another_caller_takes_over_a_cancelled_renewal)
