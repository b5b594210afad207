/*
 * Proxies of Connect services: what Consul's servers are told of them, and what
 * counts as the same.
 */
#include <stdlib.h>
#include <string.h>

#include "common/model/proxy.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static void
from_json(const char *text, struct proxy_config *p)
{
	char		 err[256];
	struct json	*j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s", err);
	ck_assert_msg(schema_json_decode(&proxy_config_schema, j, SJ_FOLD |
	    SJ_STRICT, p, err, sizeof(err), NULL) == 0, "%s: %s", text, err);
	json_free(j);
}

/* What it is in JSON, once translated: twice is the same as once. */
static void
ck_becomes(const char *text, const char *want)
{
	struct proxy_config	 p;
	struct jw		*w;
	char			 why[256];
	int			 i;

	from_json(text, &p);
	for (i = 0; i < 2; i++) {
		ck_assert_msg(proxy_translate(&p, why, sizeof(why)) == 0,
		    "%s: %s", text, why);
		w = jw_new(false);
		schema_json_encode(&proxy_config_schema, &p, w);
		ck_assert_str_eq(jw_text(w, NULL), want);
		jw_free(w);
	}
	schema_clear(&proxy_config_schema, &p);
}

#define REST "\"MeshGateway\":{},\"Expose\":{}}"

START_TEST(words_of_files_become_consuls_fields)
{
	ck_becomes("{}", "{" REST);
	ck_becomes("{\"upstreams\":[{\"destination_name\":\"db\","
	    "\"local_bind_port\":99,\"config\":{\"a_b\":1}}]}",
	    "{\"Upstreams\":[{\"Config\":{\"a_b\":1},\"Datacenter\":\"\","
	    "\"DestinationName\":\"db\",\"DestinationType\":\"service\","
	    "\"LocalBindPort\":99,\"MeshGateway\":{}}]," REST);
	ck_becomes("{\"expose\":{\"checks\":true,\"paths\":[{\"path\":\"/m\","
	    "\"local_path_port\":7,\"listener_port\":8}]}}",
	    "{\"MeshGateway\":{},\"Expose\":{\"Checks\":true,\"Paths\":[{"
	    "\"ListenerPort\":8,\"LocalPathPort\":7,"
	    "\"ParsedFromCheck\":false,\"Path\":\"/m\"}]}}");
}
END_TEST

START_TEST(blocks_of_hcl_are_what_they_stand_for)
{
	ck_becomes("{\"config\":[{\"a\":1}],\"upstreams\":{"
	    "\"destination_name\":\"db\",\"config\":[{\"b\":2}]}}",
	    "{\"Config\":{\"a\":1},\"Upstreams\":[{\"Config\":{\"b\":2},"
	    "\"Datacenter\":\"\",\"DestinationName\":\"db\","
	    "\"DestinationType\":\"service\",\"LocalBindPort\":0,"
	    "\"MeshGateway\":{}}]," REST);
}
END_TEST

START_TEST(what_newer_agents_say_more_is_left_out)
{
	ck_becomes("{\"Upstreams\":[{\"DestinationName\":\"db\","
	    "\"DestinationPeer\":\"\",\"LocalBindPort\":2}]}",
	    "{\"Upstreams\":[{\"Datacenter\":\"\",\"DestinationName\":\"db\","
	    "\"DestinationType\":\"service\",\"LocalBindPort\":2,"
	    "\"MeshGateway\":{}}]," REST);
}
END_TEST

START_TEST(what_is_no_proxy_is_named)
{
	static const struct { const char *text, *why; } v[] = {
		{ "{\"config\":7}", "Config: " },
		{ "{\"upstreams\":[{\"local_bind_port\":\"99\"}]}",
		    "Upstreams: " },
		{ "{\"upstreams\":[7]}", "Upstreams: " },
		{ "{\"expose\":{\"paths\":[{\"path\":1}]}}",
		    "Expose.Paths: " },
	};
	struct proxy_config	 p, was;
	char			 why[256];
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		from_json(v[i].text, &p);
		schema_copy(&proxy_config_schema, &was, &p);
		ck_assert_int_eq(proxy_translate(&p, why, sizeof(why)), -1);
		ck_assert_msg(strncmp(why, v[i].why, strlen(v[i].why)) == 0,
		    "%s", why);
		ck_assert(schema_equal(&proxy_config_schema, &was, &p));
		schema_clear(&proxy_config_schema, &was);
		schema_clear(&proxy_config_schema, &p);
	}
}
END_TEST

START_TEST(what_consuls_servers_refuse_is_known)
{
	static const struct {
		const char *kind; int port; const char *text, *why;
	} v[] = {
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"DestinationName\":\"b\","
		    "\"LocalBindPort\":9}]}", NULL },
		{ "", 0, "{}", NULL },
		{ "ingress-gateway", 0, "{}", NULL },
		{ "mesh-gateway", 1, "{\"Upstreams\":[]}", NULL },
		{ "mesh-gateway", 0, "{\"DestinationServiceName\":\"a\"}",
		    "The Proxy.DestinationServiceName configuration is invalid "
		    "for a mesh-gateway" },
		{ "mesh-gateway", 0, "{}", "Port must be non-zero" },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"DestinationName\":\"b\","
		    "\"LocalBindPort\":9},{\"DestinationName\":\"c\","
		    "\"LocalBindPort\":9}]}", "upstreams "
		    "cannot contain duplicates by local bind address and port; "
		    "\"127.0.0.1:9\" is specified twice" },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"DestinationName\":\"b\","
		    "\"LocalBindPort\":8},{\"DestinationName\":\"b\","
		    "\"LocalBindPort\":9}]}", "duplicates of [type=\"service\", "
		    "name=\"b\", namespace=\"\", datacenter=\"\"]" },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Expose\":{\"Paths\":[{\"Path\":\"/\",\"Protocol\":\"x\"}]}}",
		    "protocol 'x' not supported for path: /" },
		{ "connect-proxy", 1, "{}", "Proxy.DestinationServiceName" },
		{ "connect-proxy", 0, "{\"DestinationServiceName\":\"a\"}",
		    "Port must be set" },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"LocalBindPort\":9}]}",
		    "upstream destination name" },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"DestinationName\":\"b\"}]}",
		    "upstream local bind port" },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"DestinationName\":\"b\","
		    "\"LocalBindSocketPath\":\"/b\"},"
		    "{\"DestinationName\":\"b\","
		    "\"DestinationPeer\":\"p\",\"LocalBindSocketPath\":\"/p\"},"
		    "{\"DestinationName\":\"c\","
		    "\"CentrallyConfigured\":true}]}",
		    NULL },
		{ "connect-proxy", 1, "{\"DestinationServiceName\":\"a\","
		    "\"Upstreams\":[{\"DestinationName\":\"b\","
		    "\"LocalBindSocketPath\":\"/b\"},"
		    "{\"DestinationName\":\"c\","
		    "\"LocalBindSocketPath\":\"/b\"}]}",
		    "local bind socket path" },
	};
	struct proxy_config	 p;
	struct strs		 got;
	char			 why[256];
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		from_json(v[i].text, &p);
		ck_assert_int_eq(proxy_translate(&p, why, sizeof(why)), 0);
		memset(&got, 0, sizeof(got));
		proxy_faults(v[i].kind, v[i].port != 0, false, &p, &got);
		ck_assert_msg(v[i].why == NULL ? got.n == 0 : got.n > 0 &&
		    strstr(got.item[got.n - 1], v[i].why) != NULL, "%s: %s",
		    v[i].text, got.n > 0 ? got.item[got.n - 1] : "taken");
		strs_clear(&got);
		schema_clear(&proxy_config_schema, &p);
	}
}
END_TEST

START_TEST(same_is_what_says_the_same)
{
	static const struct { const char *a, *b; bool same; } v[] = {
		{ "{\"Config\":{\"a\":1,\"b\":[\"x\"]}}",
		    "{\"Config\":{\"b\":[\"x\"],\"a\":1.0}}", true },
		{ "{\"Config\":{}}", "{}", true },
		{ "{\"upstreams\":[{\"destination_name\":\"db\"}]}",
		    "{\"Upstreams\":[{\"DestinationName\":\"db\","
		    "\"DestinationType\":\"service\",\"Config\":null,"
		    "\"DestinationNamespace\":\"\",\"LocalBindPort\":0}]}",
		    true },
		{ "{\"Config\":{\"a\":1}}", "{\"Config\":{\"a\":2}}", false },
		{ "{\"Config\":{\"a\":1}}", "{\"Config\":{\"b\":1}}", false },
		{ "{\"Config\":{\"a\":[1,2]}}", "{\"Config\":{\"a\":[2,1]}}",
		    false },
		{ "{\"Config\":{\"a\":\"1\"}}", "{\"Config\":{\"a\":1}}",
		    false },
		{ "{\"Upstreams\":[{\"DestinationName\":\"a\"}]}",
		    "{\"Upstreams\":[{\"DestinationName\":\"b\"}]}", false },
	};
	struct proxy_config	 a, b;
	size_t			 i;

	for (i = 0; i < NELEM(v); i++) {
		from_json(v[i].a, &a);
		from_json(v[i].b, &b);
		ck_assert_msg(proxy_same(&a, &b) == v[i].same, "%s %s", v[i].a,
		    v[i].b);
		ck_assert(proxy_same(&b, &a) == v[i].same);
		schema_clear(&proxy_config_schema, &a);
		schema_clear(&proxy_config_schema, &b);
	}
}
END_TEST

START_TEST(exposed_paths_may_repeat_but_not_their_ports)
{
	struct proxy_config	 p;
	struct strs		 got = { 0 };
	char			*text, why[256];

	xasprintf(&text, "{\"DestinationServiceName\":\"a\",\"Expose\":"
	    "{\"Paths\":[{\"Path\":\"/%0900d\",\"ListenerPort\":1},"
	    "{\"Path\":\"/%0900d\",\"ListenerPort\":2},"
	    "{\"Path\":\"/%0900d\",\"ListenerPort\":2}]}}", 1, 1, 2);
	from_json(text, &p);
	ck_assert_int_eq(proxy_translate(&p, why, sizeof(why)), 0);
	proxy_faults("connect-proxy", true, false, &p, &got);
	ck_assert_uint_eq(got.n, 1);
	ck_assert_ptr_nonnull(strstr(got.item[0], "duplicate listener ports"));
	strs_clear(&got);
	schema_clear(&proxy_config_schema, &p);
	free(text);
}
END_TEST

UNIT_MAIN("common_proxy",
    words_of_files_become_consuls_fields,
    blocks_of_hcl_are_what_they_stand_for,
    what_newer_agents_say_more_is_left_out,
    what_is_no_proxy_is_named,
    what_consuls_servers_refuse_is_known,
    same_is_what_says_the_same,
    exposed_paths_may_repeat_but_not_their_ports)
