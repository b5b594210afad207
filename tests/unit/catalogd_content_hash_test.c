/*
 * The ContentHash of services as Consul answers them, with Consul's own values.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/request.h"
#include "common/codec/json.h"
#include "tests/unit/common_unit.h"

static const struct {
	const char	*json;
	uint64_t	 hash;
} recorded[] = {
	{ "{\"ID\":\"sc\",\"Service\":\"sc\",\"Tags\":[],\"Meta\":{},"
	    "\"Port\":0,\"Address\":\"\",\"Weights\":{\"Passing\":3,"
	    "\"Warning\":0},\"EnableTagOverride\":false}",
	    0xb1dfa3d130802700 },
	{ "{\"ID\":\"web\",\"Service\":\"web\",\"Tags\":[],\"Meta\":{},"
	    "\"Port\":8081,\"Address\":\"\",\"Weights\":{\"Passing\":1,"
	    "\"Warning\":1},\"EnableTagOverride\":false}",
	    0x2f1aa6e5fa037f47 },
	{ "{\"ID\":\"redis1\",\"Service\":\"redis\",\"Tags\":[\"primary\","
	    "\"v1\"],\"Meta\":{\"redis_version\":\"4.0\"},\"Port\":8000,"
	    "\"Address\":\"127.0.0.1\",\"TaggedAddresses\":{\"lan\":{"
	    "\"Address\":\"192.168.0.1\",\"Port\":8000},\"lan_ipv4\":{"
	    "\"Address\":\"127.0.0.1\",\"Port\":8000},\"wan\":{\"Address\":"
	    "\"198.18.0.1\",\"Port\":80},\"wan_ipv4\":{\"Address\":"
	    "\"127.0.0.1\",\"Port\":8000}},\"Weights\":{\"Passing\":10,"
	    "\"Warning\":1},\"EnableTagOverride\":false}",
	    0x0d7eba5937749b3d },
	{ "{\"ID\":\"full\",\"Service\":\"full\",\"Tags\":[\"a\",\"b\"],"
	    "\"Meta\":{\"x\":\"1\",\"y\":\"2\"},\"Port\":7,\"Address\":"
	    "\"10.1.1.1\",\"TaggedAddresses\":{\"lan\":{\"Address\":"
	    "\"10.2.2.2\",\"Port\":8},\"lan_ipv4\":{\"Address\":"
	    "\"10.1.1.1\",\"Port\":7},\"wan_ipv4\":{\"Address\":"
	    "\"10.1.1.1\",\"Port\":7}},\"Weights\":{\"Passing\":3,"
	    "\"Warning\":0},\"EnableTagOverride\":true}",
	    0x3feb3d68e3351821 },
	{ "{\"ID\":\"nat\",\"Service\":\"nat\",\"Tags\":[],\"Meta\":{},"
	    "\"Port\":0,\"Address\":\"\",\"Weights\":{\"Passing\":1,"
	    "\"Warning\":1},\"EnableTagOverride\":false,\"Connect\":"
	    "{\"Native\":true}}", 0x314650dc30ac8936 },
};

static uint64_t
hash_of(const char *text)
{
	struct agent_service	 s;
	struct json		*j;
	char			 err[200] = "";
	uint64_t		 h;

	j = json_parse(text, strlen(text), err, sizeof(err));
	ck_assert_msg(j != NULL, "%s: %s", text, err);
	memset(&s, 0, sizeof(s));
	ck_assert_msg(schema_json_decode(&agent_service_schema, j, 0, &s, err,
	    sizeof(err), NULL) == 0, "%s: %s", text, err);
	h = content_hash(&s, "1.8.7");
	schema_clear(&agent_service_schema, &s);
	json_free(j);
	return h;
}

START_TEST(is_that_of_consul)
{
	ck_assert_uint_eq(hash_of(recorded[_i].json), recorded[_i].hash);
}
END_TEST

START_TEST(sees_a_proxy_change)
{
	static const char	 plain[] = "{\"Kind\":\"connect-proxy\"}",
	    named[] = "{\"Kind\":\"connect-proxy\",\"Proxy\":"
		"{\"DestinationServiceName\":\"a\"}}",
	    other[] = "{\"Kind\":\"connect-proxy\",\"Proxy\":"
		"{\"DestinationServiceName\":\"a\",\"Config\":{\"x\":1}}}";

	ck_assert_uint_ne(hash_of(plain), hash_of(named));
	ck_assert_uint_ne(hash_of(named), hash_of(other));
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("catalogd_content_hash");

	tcase_add_loop_test(tc, is_that_of_consul, 0, NELEM(recorded));
	tcase_add_test(tc, sees_a_proxy_change);
	return unit_case_run("catalogd_content_hash", tc);
}
