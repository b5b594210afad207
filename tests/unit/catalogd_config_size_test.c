/*
 * The size of responses that repeat parts of a configuration entry: discovery
 * chains, the defaults of proxies, and lists of intentions.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_config.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_validate.h"
#include "common/entries/intention.h"
#include "common/model/definition.h"
#include "common/model/proxy.h"
#include "common/types/chain.h"
#include "common/types/errors.h"
#include "tests/unit/catalogd_world.h"

#define LARGE		100000
#define ENTRY(kind, name) "Kind = \"service-" kind "\" Name = \"" name "\" "
#define SUBSET		"DefaultSubset = \"a\" Subsets { a { Filter = \"@\" } } "

static void
setup(struct world *w)
{
	world_init(w, "");
	w->conf.ca.enabled = true;
	world_start(w);
	while (store_ca_index(w->srv->store) == 0)
		world_run(w, 10);
}

/* In the text, @ stands for a string of that many bytes. */
static void
parse_entry(const char *text, size_t bytes, struct config_entry *e)
{
	struct wbuf	 w;
	char		*whole;

	wb_init(&w, 0);
	for (; *text != '\0'; text++)
		for (size_t i = 0; i < (*text == '@' ? bytes : 1); i++)
			wb_u8(&w, *text == '@' ? 'x' : (uint8_t)*text);
	whole = wb_detach_str(&w);
	ck_assert_pstr_eq(config_entry_from_text(whole, e), NULL);
	free(whole);
}

/* Applies an entry without validation, like one from an earlier version. */
static void
put(struct world *w, const char *text, size_t bytes)
{
	struct store		*s = w->srv->store;
	struct config_entry	 e;
	struct store_answer	 a;
	struct changes		 changes = { 0 };
	struct wbuf		 entry;

	parse_entry(text, bytes, &e);
	wb_init(&entry, 0);
	store_entry_config(&entry, "upsert", &e);
	store_apply(s, store_applied(s) + 1, entry.p, entry.len, &a, &changes);
	ck_assert_pstr_eq(a.error, NULL);
	store_answer_clear(&a);
	changes_clear(&changes);
	wb_free(&entry);
	schema_clear(&config_entry_schema, &e);
}

/* Applies an entry with a list of n items, each with its number in it. */
static void
put_list(struct world *w, const char *head, const char *before,
    const char *after, size_t n, const char *tail, size_t bytes)
{
	struct wbuf	 text;
	char		*whole;

	wb_init(&text, 0);
	wb_str(&text, head);
	for (size_t i = 0; i < n; i++)
		wb_printf(&text, "%s%zu%s,", before, i, after);
	wb_str(&text, tail);
	whole = wb_detach_str(&text);
	put(w, whole, bytes);
	free(whole);
}

static void
put_ads_resolver(struct world *w, size_t datacenters, size_t filter_bytes)
{
	put_list(w, ENTRY("resolver", "ads") SUBSET
	    "Failover { \"*\" { Datacenters = [", "\"d", "\"", datacenters,
	    "] } }", filter_bytes);
}

static void
assert_no_chain(struct world *w, const char *name)
{
	struct chain_request	 q = { .datacenter = DC, .name = S(name) };
	const char		*error;

	error = str_or(error_of(w, "DiscoveryChain.Get", &chain_request_schema,
	    &q), "no error");
	ck_assert_msg(err_is_no_chain(error) &&
	    strstr(error, "is larger than") != NULL, "%s", error);
}

/* Returns the number of targets. */
static size_t
assert_small_chain(struct world *w, const char *name, const char *last)
{
	struct chain_request	q = { .datacenter = DC, .name = S(name) };
	struct chain_response	response;
	struct answer		a;
	size_t			n;

	begin(w, "DiscoveryChain.Get", &chain_request_schema, &q, &a);
	await(&a);
	ck_assert_uint_lt(a.body.len, 80 << 10);
	answer_decode(&a, &chain_response_schema, &response);
	n = response.chain.targets.n;
	ck_assert_str_eq(response.chain.targets.item[n - 1].val.service, last);
	schema_clear(&chain_response_schema, &response);
	return n;
}

START_TEST(a_large_chain_is_refused)
{
	struct world w;

	setup(&w);
	put_ads_resolver(&w, 64, 200);
	ck_assert_uint_eq(assert_small_chain(&w, "ads", "ads"), 65);
	put_ads_resolver(&w, 1, 16384);
	ck_assert_uint_eq(assert_small_chain(&w, "ads", "ads"), 2);
	put_ads_resolver(&w, 256, 16384);
	assert_no_chain(&w, "ads");
	put_ads_resolver(&w, 1, 10);
	put(&w, ENTRY("defaults", "ads") "ExternalSNI = \"@\"", LARGE);
	assert_no_chain(&w, "ads");
	world_clear(&w);
}
END_TEST

START_TEST(another_service_cannot_break_a_chain)
{
	struct world w;

	setup(&w);
	put(&w, ENTRY("resolver", "web") "Failover { \"*\" { Targets = ["
	    "{ Service = \"ads\" }, { Service = \"worker\" }] } }", 0);
	put(&w, ENTRY("resolver", "worker") SUBSET, 8000);
	ck_assert_uint_eq(assert_small_chain(&w, "web", "worker"), 3);
	/* This would fit, but only in the place of the next target. */
	put(&w, ENTRY("defaults", "ads") "ExternalSNI = \"@\"", 30000);
	ck_assert_uint_eq(assert_small_chain(&w, "web", "worker"), 2);

	put(&w, ENTRY("defaults", "ads"), 0);
	put(&w, ENTRY("resolver", "web") "Redirect { Service = \"ads\" }", 0);
	put_ads_resolver(&w, 256, 16384);
	ck_assert_uint_eq(assert_small_chain(&w, "web", "ads"), 1);
	world_clear(&w);
}
END_TEST

/* Requests the defaults of a service that has ads as its upstream n times. */
static void
resolve(struct world *w, const char *name, size_t n, struct answer *a)
{
	struct resolve_query q = { .datacenter = DC, .name = S(name) };

	for (size_t i = 0; i < n; i++)
		*(struct resolve_id *)VEC_ADD(&q.ids) =
		    (struct resolve_id){ S("ads") };
	begin(w, "ConfigEntry.ResolveServiceConfig", &resolve_query_schema, &q,
	    a);
	await(a);
	free(q.ids.item);
}

static void
assert_resolved(struct world *w, const char *name, size_t n, size_t bytes_max)
{
	struct answer a;

	resolve(w, name, n, &a);
	ck_assert_pstr_eq(a.error, NULL);
	ck_assert_uint_lt(a.body.len, bytes_max);
	answer_clear(&a);
}

static void
assert_not_resolved(struct world *w, const char *name, size_t n)
{
	struct answer a;

	resolve(w, name, n, &a);
	ck_assert_ptr_nonnull(strstr(str_or(a.error, ""), "is larger than"));
	answer_clear(&a);
}

#define UPSTREAM_DEFAULTS ENTRY("defaults", "ads") "Protocol = \"@\" " \
	"UpstreamConfig { Defaults { EnvoyListenerJSON = \"@\" } Overrides = ["

START_TEST(large_upstream_settings_are_refused)
{
	struct world w;

	setup(&w);
	put(&w, UPSTREAM_DEFAULTS "] }", 100);
	assert_resolved(&w, "ads", 4096, 1000);
	put(&w, UPSTREAM_DEFAULTS "] }", LARGE);
	assert_not_resolved(&w, "ads", 256);
	put_list(&w, UPSTREAM_DEFAULTS, "{ Name = \"s", "\" }", 100, "] }",
	    LARGE);
	assert_not_resolved(&w, "ads", 1);
	world_clear(&w);
}
END_TEST

START_TEST(an_upstream_cannot_enlarge_the_defaults_of_its_caller)
{
	struct world w;

	setup(&w);
	put(&w, UPSTREAM_DEFAULTS "] }", LARGE);
	assert_resolved(&w, "web", 256, 1000);
	world_clear(&w);
}
END_TEST

START_TEST(overrides_for_peers_are_not_listed_under_local_names)
{
	struct world w;

	setup(&w);
	put_list(&w, ENTRY("defaults", "web") "UpstreamConfig { Overrides = [",
	    "{ Name = \"ads\" Protocol = \"tcp\" Peer = \"p", "\" }", 100,
	    "] }", 0);
	assert_resolved(&w, "web", 1, 1000);
	world_clear(&w);
}
END_TEST

START_TEST(an_agent_stops_merging_large_defaults)
{
	struct defaults_response	 defaults = { 0 };
	struct defaults_upstream	*ads = VEC_ADD(&defaults.upstreams);
	struct proxy_upstream		 u = { .destination_name = S("ads") };
	struct proxy_config		 proxy = { 0 };
	struct wbuf			 w;
	char				*large;

	xasprintf(&large, "%*s", LARGE, "");
	wb_init(&w, 0);
	mp_map(&w, 1);
	mp_str(&w, "envoy_listener_json");
	mp_str(&w, large);
	str_set(&ads->upstream.id, "ads");
	bytes_set(&ads->config, w.p, w.len);
	wb_reset(&w);
	mp_array(&w, 100);
	for (size_t i = 0; i < 100; i++)
		schema_encode(&proxy_upstream_schema, &u, &w);
	bytes_set(&proxy.upstreams, w.p, w.len);
	proxy_merge(&proxy, &defaults);
	/* The agent ignores the defaults, so it never uses a part of them. */
	ck_assert_uint_gt(proxy.upstreams.n, DEF_BYTES_MAX);
	ck_assert_uint_lt(proxy.upstreams.n, 2 * (size_t)DEF_BYTES_MAX);
	schema_clear(&proxy_config_schema, &proxy);
	schema_clear(&defaults_response_schema, &defaults);
	wb_free(&w);
	free(large);
}
END_TEST

START_TEST(intentions_do_not_all_repeat_a_large_jwt)
{
	const struct intention_select	all = { 0 };
	struct indexed_intentions	list = { 0 };
	struct world			w;
	size_t				bytes = 0;

	setup(&w);
	put_list(&w, ENTRY("intentions", "ads") "Meta { k = \"v\" } "
	    "JWT { Providers = [{ Name = \"@\" }] } Sources = [",
	    "{ Action = \"allow\" Name = \"s", "\" }", 200, "]", LARGE);
	store_intentions(w.srv->store, &all, &list.intentions);
	ck_assert_uint_eq(list.intentions.n, 200);
	ck_assert_uint_eq(list.intentions.item[0].meta.n, 1);
	for (size_t i = 0; i < list.intentions.n; i++) {
		ck_assert(!intention_allows(&list.intentions.item[i]));
		bytes += list.intentions.item[i].jwt.n;
	}
	ck_assert_uint_lt(bytes, 2 << 20);
	schema_clear(&indexed_intentions_schema, &list);
	world_clear(&w);
}
END_TEST

START_TEST(a_long_destination_is_refused)
{
	struct intention_apply	q = {
		.datacenter = DC, .op = S("upsert"),
		.intention = { .source_name = S("web"), .action = S("allow") }
	};
	struct world		w;

	setup(&w);
	xasprintf(&q.intention.destination_name, "%01025d", 0);
	ck_error(&w, "Intention.Apply", &intention_apply_schema, &q,
	    "DestinationName is longer than 1024 bytes");
	free(q.intention.destination_name);
	world_clear(&w);
}
END_TEST

START_TEST(long_fields_are_refused)
{
	static const struct {
		const char	*text;
		size_t		 max;
	} cases[] = {
		{ ENTRY("defaults", "a") "Protocol = \"@\"", 64 },
		{ ENTRY("defaults", "a") "MeshGateway { Mode = \"@\" }", 64 },
		{ ENTRY("defaults", "a") "ExternalSNI = \"@\"", 255 },
		{ ENTRY("resolver", "a") SUBSET, 16384 },
		{ ENTRY("resolver", "a") "Redirect { Service = \"@\" }", 1024 },
		{ ENTRY("resolver", "a") "Redirect { Datacenter = \"@\" }",
		    255 }
	};

	for (size_t i = 0; i < NELEM(cases); i++)
		for (size_t excess = 0; excess <= 1; excess++) {
			struct config_entry	 e;
			char			*error;

			parse_entry(cases[i].text, cases[i].max + excess, &e);
			error = config_entry_check(&e);
			ck_assert_msg((error != NULL) == (excess > 0), "%s: %s",
			    cases[i].text, str_or(error, "no error"));
			free(error);
			schema_clear(&config_entry_schema, &e);
		}
}
END_TEST

UNIT_MAIN("catalogd_config_size",
    a_large_chain_is_refused,
    another_service_cannot_break_a_chain,
    large_upstream_settings_are_refused,
    an_upstream_cannot_enlarge_the_defaults_of_its_caller,
    overrides_for_peers_are_not_listed_under_local_names,
    an_agent_stops_merging_large_defaults,
    intentions_do_not_all_repeat_a_large_jwt,
    a_long_destination_is_refused,
    long_fields_are_refused)
