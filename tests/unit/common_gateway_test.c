/*
 * The addresses that the listeners of an ingress gateway get.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/describe.h"
#include "common/proxy/gateway.h"
#include "tests/unit/common_unit.h"

#define CONFIG(members)	"\"Proxy\":{\"Config\":{" members "}}"
#define NO_DEFAULT	"\"envoy_gateway_no_default_bind\":true"
#define BOUND(members)	"\"envoy_gateway_bind_addresses\":" members
#define AT(name, host)	"\"" name "\":{\"Address\":\"" host "\",\"Port\":1}"
#define NOT_SERVED	"the listener on port 80"

static const char *
refuse_one(const char *address, void *arg)
{
	(void)arg;
	return strcmp(address, "10.0.0.9:80") == 0 ? "it is taken" : NULL;
}

/* Fills in the settings of a gateway with these members and n listeners. */
static void
describe(const char *members, size_t n, struct sidecar *settings,
    struct strs *problems)
{
	struct ingress_ports	 all = { 0 };
	struct ingress_port	*port;
	struct node_service	 service;
	struct json		*tree;
	char			*text, why[128];

	xasprintf(&text, "{\"Kind\":\"ingress-gateway\",\"ID\":\"g-1\","
	    "\"Service\":\"gate\",%s}", members);
	tree = json_parse(text, strlen(text), why, sizeof(why));
	ck_assert_msg(tree != NULL, "%s: %s", text, why);
	ck_assert_int_eq(schema_json_decode(&node_service_schema, tree, 0,
	    &service, why, sizeof(why), NULL), 0);
	for (size_t i = 0; i < n; i++) {
		port = VEC_ADD(&all.ports);
		port->port = 80 + (int64_t)i;
		port->service = xstrdup("db");
	}
	gateway_upstreams(&service, &all, refuse_one, NULL,
	    &service.proxy.upstreams);
	sidecar_describe(&service, "0.0.0.0", settings, problems);
	schema_clear(&ingress_ports_schema, &all);
	schema_clear(&node_service_schema, &service);
	json_free(tree);
	free(text);
}

static const struct {
	const char *members, *want;
} cases[] = {
	{ "\"Port\":8888", "0.0.0.0:80;" },
	{ "\"Address\":\"10.0.0.1\"", "10.0.0.1:80;" },
	{ "\"Address\":\"gate.example\"", NOT_SERVED " of gate.example is not "
	    "served, because that is not an IP address;" },
	{ "\"TaggedAddresses\":{" AT("lan", "10.0.0.1") ","
	    AT("wan", "::1") "},"
	    CONFIG(NO_DEFAULT ",\"envoy_gateway_bind_tagged_addresses\":true"),
	    "10.0.0.1:80;[::1]:80;" },
	/* Nomad names each address after a service. */
	{ "\"Address\":\"10.0.0.1\"," CONFIG(NO_DEFAULT ","
	    BOUND("{" AT("a", "0.0.0.0") "," AT("b", "0.0.0.0") "}")),
	    "0.0.0.0:80;" },
	{ "\"Address\":\"10.0.0.1\"," CONFIG(BOUND("{" AT("a", "0.0.0.0") ","
	    AT("b", "::1") "}")), "0.0.0.0:80;[::1]:80;" },
	{ CONFIG(BOUND("{" AT("a", "::") "}")), "[::]:80;" },
	/* This is the form of blocks in HCL. */
	{ CONFIG(NO_DEFAULT ","
	    BOUND("[{\"a\":[{\"address\":\"10.0.0.2\"}]}]")), "10.0.0.2:80;" },
	{ "\"Address\":\"10.0.0.9\","
	    CONFIG(BOUND("{" AT("a", "10.0.0.2") "}")),
	    "10.0.0.2:80;" NOT_SERVED " of 10.0.0.9 is not served, because it "
	    "is taken;" },
	{ CONFIG(NO_DEFAULT), NOT_SERVED " is not served, because the gateway "
	    "has envoy_gateway_no_default_bind and no other address;" },
	{ CONFIG(NO_DEFAULT "," BOUND("{\"a\":{}}")), NOT_SERVED " is not "
	    "served, because that is not an IP address;" }
};

START_TEST(the_registration_selects_the_addresses)
{
	for (size_t i = 0; i < NELEM(cases); i++) {
		struct sidecar	 settings;
		struct strs	 problems = { 0 };
		struct wbuf	 w;
		char		*got;

		describe(cases[i].members, 1, &settings, &problems);
		ck_assert_str_eq(settings.service, "gate");
		ck_assert_ptr_null(settings.listen);
		wb_init(&w, 0);
		for (size_t k = 0; k < settings.upstreams.n; k++)
			wb_printf(&w, "%s;", settings.upstreams.item[k].listen);
		for (size_t k = 0; k < problems.n; k++)
			wb_printf(&w, "%s;", problems.item[k]);
		got = wb_detach_str(&w);
		ck_assert_str_eq(got, cases[i].want);
		free(got);
		strs_clear(&problems);
		schema_clear(&sidecar_schema, &settings);
	}
}
END_TEST

START_TEST(the_listeners_are_limited)
{
	struct sidecar	settings;
	struct strs	problems = { 0 };

	describe("\"Port\":1", 1000, &settings, &problems);
	ck_assert_uint_eq(settings.upstreams.n, SIDECAR_UPSTREAMS_MAX);
	ck_assert_uint_eq(problems.n, 1);
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
}
END_TEST

UNIT_MAIN("common_gateway",
    the_registration_selects_the_addresses,
    the_listeners_are_limited)
