/*
 * Which keys of a check Consul takes over HTTP, as recorded.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/v1/agent_register_keys.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static struct json *
parse(const char *text)
{
	char		 err[128];
	struct json	*j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s: %s", text, err);
	return j;
}

static const struct { const char *text, *refused; } checks[] = {
	{ "{}", NULL },
	{ "[{\"check_id\":1}]", NULL },	/* the schema's affair */
	{ "{\"ID\":\"a\",\"id\":\"b\"}", NULL },
	{ "{\"Name\":\"a\",\"CheckID\":\"a\"}", "CheckID" },
	{ "{\"checkid\":\"a\"}", "checkid" },
	{ "{\"check_id\":\"a\"}", "check_id" },
	{ "{\"tls_skip_verify\":true}", NULL },
	{ "{\"alias_node\":\"a\"}", "alias_node" },
	{ "{\"AliasNode\":\"a\"}", NULL },
}, services[] = {
	{ "{\"ID\":\"s\",\"Check\":{\"CheckID\":\"a\"}}", NULL },
	{ "{\"Check\":{\"ID\":\"a\"}}", "ID" },
	{ "{\"check\":{\"id\":\"a\"}}", "id" },
	{ "{\"Check\":null,\"Checks\":null}", NULL },
	{ "{\"Checks\":[{},1,{\"check_id\":\"a\"}]}", "check_id" },
	{ "{\"Check\":{\"token\":\"a\"}}", "token" },
	{ "{\"Check\":{\"Token\":\"\"}}", NULL },
	{ "{\"Check\":{\"TTL\":\"1s\",\"ProxyHTTP\":1}}", NULL },
	{ "{\"proxy\":{\"MeshGateway\":{}}}", NULL },
	{ "{\"proxy\":{\"mesh_gateway\":{}}}", NULL },
	{ "{\"Check\":{\"grpc_use_tls\":true}}", NULL },
	{ "[]", NULL },
};

static void
ck_refused(const char *bad, const char *wanted)
{
	if (wanted == NULL)
		ck_assert_ptr_null(bad);
	else {
		ck_assert_ptr_nonnull(bad);
		ck_assert_str_eq(bad, wanted);
	}
}

START_TEST(check_of_its_own_has_an_id)
{
	struct json	*j = parse(checks[_i].text);

	ck_refused(spelling_check(j), checks[_i].refused);
	json_free(j);
}
END_TEST

START_TEST(check_inside_a_service_has_a_checkid)
{
	struct json	*j = parse(services[_i].text);

	ck_refused(spelling_service(j), services[_i].refused);
	json_free(j);
}
END_TEST

START_TEST(script_args_become_what_the_schema_knows)
{
	struct json	*j = parse("{\"script_args\":[\"a\"]}");

	ck_assert_ptr_null(spelling_check(j));
	ck_assert_ptr_nonnull(json_get(j, "ScriptArgs"));
	json_free(j);
}
END_TEST

START_TEST(durations_of_checks_are_texts_or_any_numbers)
{
	struct json	*j = parse("{\"Interval\":[1],\"timeout\":1.5e3,"
	    "\"TTL\":\"1s\",\"SuccessBeforePassing\":-1,"
	    "\"DeregisterCriticalServiceAfter\":9223372036854775808}");

	ck_assert_ptr_null(spelling_check(j));
	ck_assert_int_eq(json_get(j, "Interval")->type, JSON_NULL);
	ck_assert_str_eq(json_get(j, "timeout")->str, "1500");
	ck_assert_str_eq(json_get(j, "TTL")->str, "1s");
	ck_assert_str_eq(json_get(j, "SuccessBeforePassing")->str, "0");
	ck_assert_str_eq(json_get(j, "DeregisterCriticalServiceAfter")->str,
	    "-9223372036854775808");
	json_free(j);
}
END_TEST

START_TEST(what_a_check_is_asked_through_is_not_taken)
{
	struct json	*j = parse("{\"Check\":{\"ProxyHTTP\":\"a\"},"
	    "\"Checks\":[{\"proxygrpc\":null,\"TTL\":\"1s\"}]}");

	ck_assert_ptr_null(spelling_service(j));
	ck_assert_ptr_null(json_get(json_get(j, "Check"), "ProxyHTTP"));
	ck_assert_ptr_null(json_get(json_get(j, "Checks")->child,
	    "proxygrpc"));
	ck_assert_ptr_nonnull(json_get(json_get(j, "Checks")->child, "TTL"));
	json_free(j);
}
END_TEST

START_TEST(keys_of_newer_clients_go_where_they_mean_nothing)
{
	const struct json	*at;
	struct json		*j = parse("{\"Name\":\"web\",\"Locality\":{},"
	    "\"Partition\":\"default\",\"PeerName\":\"\",\"Meta\":"
	    "{\"Locality\":\"mine\"},\"Checks\":[{\"TTL\":\"1s\","
	    "\"ExposedPort\":0}],\"Ports\":[],\"SocketPath\":\"\"}");

	spelling_newer(j);
	ck_assert_ptr_nonnull(json_get(j, "Locality"));
	ck_assert_ptr_null(json_get(j, "Partition"));
	ck_assert_ptr_null(json_get(j, "PeerName"));
	ck_assert_ptr_null(json_get(j, "Ports"));
	ck_assert_ptr_nonnull(json_get(j, "SocketPath"));
	ck_assert_ptr_nonnull(json_get(json_get(j, "Meta"), "Locality"));
	at = json_get(j, "Checks")->child;
	ck_assert_ptr_null(json_get(at, "ExposedPort"));
	ck_assert_ptr_nonnull(json_get(at, "TTL"));
	json_free(j);
	j = parse("{\"Partition\":\"other\"}");
	spelling_newer(j);
	ck_assert_ptr_nonnull(json_get(j, "Partition"));
	json_free(j);
	/* This key is dropped only directly within a proxy. */
	j = parse("{\"MutualTLSMode\":1,\"Proxy\":{\"MutualTLSMode\":\"a\","
	    "\"Config\":{\"MutualTLSMode\":\"mine\"}}}");
	spelling_newer(j);
	ck_assert_ptr_nonnull(json_get(j, "MutualTLSMode"));
	ck_assert_ptr_null(json_get(json_get(j, "Proxy"), "MutualTLSMode"));
	ck_assert_ptr_nonnull(json_get(json_get(json_get(j, "Proxy"),
	    "Config"), "MutualTLSMode"));
	json_free(j);
	/* What a catalog's check consists of may be anything. */
	j = parse("{\"Check\":{\"Any\":1,\"Definition\":{\"http\":\"a\","
	    "\"UDP\":\"b\",\"Any\":1}}}");
	spelling_newer(j);
	at = json_get(j, "Check");
	ck_assert_ptr_nonnull(json_get(at, "Any"));
	at = json_get(at, "Definition");
	ck_assert_ptr_nonnull(json_get(at, "http"));
	ck_assert_ptr_nonnull(json_get(at, "UDP"));
	ck_assert_ptr_null(json_get(at, "Any"));
	json_free(j);
	/* In transactions, and in queries where nothing is asked for. */
	j = parse("[{\"KV\":{\"Partition\":\"\"}},{\"Node\":{\"Node\":"
	    "{\"PeerName\":\"\"}}}]");
	spelling_newer(j);
	ck_assert_ptr_null(json_get(j->child, "KV")->child);
	ck_assert_ptr_null(json_get(json_get(j->child->next, "Node"),
	    "Node")->child);
	json_free(j);
	j = parse("{\"Service\":{\"SamenessGroup\":\"\",\"Peer\":\"x\","
	    "\"Failover\":{\"Targets\":[]}}}");
	spelling_newer(j);
	at = json_get(j, "Service");
	ck_assert_ptr_null(json_get(at, "SamenessGroup"));
	ck_assert_ptr_nonnull(json_get(at, "Peer"));
	ck_assert_ptr_null(json_get(at, "Failover")->child);
	json_free(j);
	j = parse("{\"Node\":\"n\",\"address\":\"10.0.0.1\"}");
	spelling_deregister(j);
	ck_assert_ptr_null(json_get(j, "address"));
	ck_assert_ptr_nonnull(json_get(j, "Node"));
	json_free(j);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("apid_spelling");

	tcase_add_loop_test(tc, check_of_its_own_has_an_id, 0,
	    (int)NELEM(checks));
	tcase_add_loop_test(tc, check_inside_a_service_has_a_checkid, 0,
	    (int)NELEM(services));
	tcase_add_test(tc, keys_of_newer_clients_go_where_they_mean_nothing);
	tcase_add_test(tc, script_args_become_what_the_schema_knows);
	tcase_add_test(tc, durations_of_checks_are_texts_or_any_numbers);
	tcase_add_test(tc, what_a_check_is_asked_through_is_not_taken);
	return unit_case_run("apid_spelling", tc);
}
