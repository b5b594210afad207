/*
 * Definitions of services and checks: what each place that takes them says of
 * the same one, the kinds of checks, and defaults.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/model/definition.h"
#include "common/codec/json.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/common_definition_cases.h"
#include "tests/unit/common_unit.h"

static void
from_json(struct schema *s, const char *text, void *obj)
{
	char		 err[256];
	struct json	*j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s", err);
	ck_assert_msg(schema_json_decode(s, j, SJ_FOLD | SJ_STRICT, obj, err,
	    sizeof(err), NULL) == 0, "%s: %s", text, err);
	json_free(j);
}

struct heard { char refused[512]; unsigned nwarned; };

static void
on_fault(const struct def_fault *f, void *arg)
{
	struct heard	*h = arg;

	h->nwarned += !f->refused;
	if (f->refused && h->refused[0] == '\0')
		(void)snprintf(h->refused, sizeof(h->refused), "%s", f->why);
}

static void
judge(const struct def_case *c, enum def_place place, struct heard *h)
{
	struct service_def	 s;
	struct check_def	 d;

	memset(h, 0, sizeof(*h));
	if (c->check) {
		from_json(&check_def_schema, c->json, &d);
		check_def_judge(&d, place, false, on_fault, h);
		schema_clear(&check_def_schema, &d);
		return;
	}
	from_json(&service_def_schema, c->json, &s);
	service_def_judge(&s, place, false, on_fault, h);
	schema_clear(&service_def_schema, &s);
}

START_TEST(verdicts_are_consuls)
{
	const struct def_case	*c = &def_cases[_i];
	struct heard		 h;

	judge(c, DEF_FILE, &h);
	ck_assert_msg((h.refused[0] != '\0') == (c->file == REFUSED),
	    "%s in a file: %s", c->json, h.refused);
	ck_assert_msg(c->file == REFUSED ||
	    (h.nwarned > 0) == (c->file == WARNED),
	    "%s in a file: %u warnings", c->json, h.nwarned);
	judge(c, DEF_API, &h);
	ck_assert_msg((h.refused[0] != '\0') == (c->api != NULL),
	    "%s by the API: %s", c->json, h.refused);
	/* The API says more in front of it, "400 Invalid check: ". */
	if (c->api != NULL)
		ck_assert_msg(strlen(c->api) >= strlen(h.refused) &&
		    strcmp(c->api + strlen(c->api) - strlen(h.refused),
		    h.refused) == 0, "%s: %s", c->json, h.refused);
}
END_TEST

/* ---- kinds ---- */

START_TEST(every_kind_is_told_with_its_own_fields)
{
	static const struct {
		const char *json, *type, *target; bool tls; int64_t timeout_s;
	} v[] = {
		{ "{\"HTTP\":\"http://a/\",\"Interval\":\"1s\"}", "http",
		    "http://a/", false, 10 },
		{ "{\"TCP\":\"a:1\",\"TCPUseTLS\":true,\"Interval\":\"1s\"}",
		    "tcp", "a:1", true, 10 },
		{ "{\"UDP\":\"a:2\",\"TCPUseTLS\":true,\"Interval\":\"1s\"}",
		    "udp", "a:2", false, 10 },
		{ "{\"DNS\":\"a.b\",\"Interval\":\"1s\"}", "dns", "a.b", false,
		    10 },
		{ "{\"GRPC\":\"a:1\",\"GRPCUseTLS\":true,\"Interval\":\"1s\"}",
		    "grpc", "a:1", true, 10 },
		{ "{\"H2PING\":\"a:1\",\"H2PingUseTLS\":true,\"Interval\":"
		  "\"1s\",\"Timeout\":\"3s\"}", "h2ping", "a:1", true, 3 },
		{ "{\"H2PING\":\"a:1\",\"Interval\":\"1s\"}", "h2ping", "a:1",
		    true, 10 },
		{ "{\"H2PING\":\"a:1\",\"h2ping_use_tls\":false,\"Interval\":"
		  "\"1s\"}", "h2ping", "a:1", false, 10 },
		{ "{\"ScriptArgs\":[\"/bin/x\"],\"Interval\":\"1s\"}",
		    "script", "", false, 30 },
	};
	struct check_def	 d;
	struct msg_check	 m;
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		from_json(&check_def_schema, v[i].json, &d);
		ck_assert_str_eq(check_def_type(&d), v[i].type);
		ck_assert(check_def_timed(&d));
		ck_assert(check_kind_probed(check_def_kind(&d)));
		check_def_msg(&d, "x", "critical", 0, &m);
		ck_assert_uint_eq(m.kind, check_def_kind(&d));
		ck_assert_str_eq(str_or(m.target, ""), v[i].target);
		ck_assert(m.tls == v[i].tls);
		ck_assert_int_eq(m.timeout, v[i].timeout_s * NS_PER_S);
		ck_assert(strs_equal(&m.args, &d.args));
		schema_clear(&msg_check_schema, &m);
		schema_clear(&check_def_schema, &d);
	}
}
END_TEST

START_TEST(of_several_kinds_the_first_is_run)
{
	static const struct {
		const char *json, *type; enum check_kind kind;
	} v[] = {
		{ "{\"HTTP\":\"a\",\"TCP\":\"a:1\",\"Interval\":\"1s\"}",
		    "http", CHECK_HTTP },
		/* Shown as one and run as another: so does Consul. */
		{ "{\"GRPC\":\"a:1\",\"TCP\":\"a:1\",\"Interval\":\"1s\"}",
		    "grpc", CHECK_TCP },
		{ "{\"DockerContainerID\":\"f\",\"Args\":[\"x\"],"
		  "\"Interval\":\"1s\"}", "docker", CHECK_DOCKER },
		{ "{\"DockerContainerID\":\"f\",\"Interval\":\"1s\"}", "",
		    CHECK_NONE },
		{ "{\"AliasNode\":\"n\"}", "alias", CHECK_ALIAS },
		{ "{\"AliasService\":\"s\",\"Interval\":\"1s\"}", "alias",
		    CHECK_ALIAS },
		{ "{\"TTL\":\"1s\"}", "ttl", CHECK_TTL },
		{ "{\"Notes\":\"x\"}", "", CHECK_NONE },
	};
	struct check_def	 d;
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		from_json(&check_def_schema, v[i].json, &d);
		ck_assert_str_eq(check_def_type(&d), v[i].type);
		ck_assert_int_eq(check_def_kind(&d), v[i].kind);
		schema_clear(&check_def_schema, &d);
	}
}
END_TEST

/* ---- defaults ---- */

START_TEST(redirects_are_followed_unless_forbidden)
{
	static const struct { const char *json; bool follow; } v[] = {
		{ "{}", true },
		{ "{\"DisableRedirects\":false}", true },
		{ "{\"DisableRedirects\":true}", false },
		{ "{\"FollowRedirects\":true}", true },
		{ "{\"FollowRedirects\":false}", false },
	};
	struct msg_check	 m;
	struct check_def	 d;
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		from_json(&check_def_schema, v[i].json, &d);
		ck_assert(check_def_follow_valid(&d));
		check_def_msg(&d, "x", "critical", 0, &m);
		ck_assert_msg(m.follow_redirects == v[i].follow, "%s",
		    v[i].json);
		schema_clear(&msg_check_schema, &m);
		schema_clear(&check_def_schema, &d);
	}
	from_json(&check_def_schema, "{\"FollowRedirects\":\"no\"}", &d);
	ck_assert(!check_def_follow_valid(&d));
	schema_clear(&check_def_schema, &d);
}
END_TEST

START_TEST(checks_of_a_service_are_numbered_if_there_are_several)
{
	struct node_service	 s = { .id = xstrdup("w1"),
				    .service = xstrdup("web") };
	struct health_check	 c;
	struct check_def	 d;

	from_json(&check_def_schema, "{\"TTL\":\"1s\",\"Status\":\"warning\"}",
	    &d);
	service_check_resolve(&s, &d, 0, 1, &c);
	ck_assert_str_eq(c.check_id, "service:w1");
	ck_assert_str_eq(c.name, "Service 'web' check");
	ck_assert_str_eq(c.status, "warning");
	ck_assert_str_eq(c.type, "ttl");
	schema_clear(&health_check_schema, &c);
	service_check_resolve(&s, &d, 1, 2, &c);
	ck_assert_str_eq(c.check_id, "service:w1:2");
	schema_clear(&health_check_schema, &c);
	str_set(&d.id, "mine");
	service_check_resolve(&s, &d, 1, 2, &c);
	ck_assert_str_eq(c.check_id, "mine");
	schema_clear(&health_check_schema, &c);
	schema_clear(&check_def_schema, &d);
	schema_clear(&node_service_schema, &s);
}
END_TEST

START_TEST(what_is_below_its_minimum_is_raised)
{
	struct check_def	 d;

	from_json(&check_def_schema, "{\"TCP\":\"a:1\",\"Interval\":\"1ms\","
	    "\"DeregisterCriticalServiceAfter\":\"1s\"}", &d);
	check_def_raise(&d);
	ck_assert_int_eq(d.interval, NS_PER_S);
	ck_assert_int_eq(d.deregister_critical_service_after, 60 * NS_PER_S);
	schema_clear(&check_def_schema, &d);
	memset(&d, 0, sizeof(d));
	check_def_raise(&d);
	ck_assert(check_def_empty(&d));
}
END_TEST

START_TEST(the_catalog_repairs_weights_that_dns_cannot_say)
{
	static const struct { int64_t p, w, want_p, want_w; } v[] = {
		{ 5, 3, 5, 3 }, { 5, 0, 5, 0 }, { 0, 7, 1, 1 }, { 5, -1, 1, 1 },
		{ 65536, 1, 1, 1 },
	};
	struct node_service	 s;
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		memset(&s, 0, sizeof(s));
		str_set(&s.service, "web");
		s.weights = xcalloc(1, sizeof(*s.weights));
		s.weights->passing = v[i].p;
		s.weights->warning = v[i].w;
		node_service_repair(&s);
		ck_assert_str_eq(s.id, "web");
		ck_assert_int_eq(s.weights->passing, v[i].want_p);
		ck_assert_int_eq(s.weights->warning, v[i].want_w);
		schema_clear(&node_service_schema, &s);
	}
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("common_definition");

	tcase_add_loop_test(tc, verdicts_are_consuls, 0, NELEM(def_cases));
	tcase_add_test(tc, every_kind_is_told_with_its_own_fields);
	tcase_add_test(tc, of_several_kinds_the_first_is_run);
	tcase_add_test(tc, redirects_are_followed_unless_forbidden);
	tcase_add_test(tc,
	    checks_of_a_service_are_numbered_if_there_are_several);
	tcase_add_test(tc, what_is_below_its_minimum_is_raised);
	tcase_add_test(tc, the_catalog_repairs_weights_that_dns_cannot_say);
	return unit_case_run("common_definition", tc);
}
