/*
 * Lists and maps of the configuration, as templates write them.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/codec/hcl.h"
#include "tests/unit/discod_config_got.h"

/* An empty list grants no more than any other value of these keys. */
static const char *const may_become_empty[] = {
	"start_join", "start_join_wan", "retry_join", "retry_join_wan",
	"primary_gateways", "recursors", "dns_config.trust_anchors",
	"telemetry.prefix_filter", "telemetry.dogstatsd_tags",
	"auto_encrypt.dns_san", "auto_encrypt.ip_san", "auto_config.dns_sans",
	"auto_config.ip_sans", "auto_config.server_addresses"
};

static bool
is_harmless(enum key key)
{
	for (size_t i = 0; i < NELEM(may_become_empty); i++)
		if (strcmp(may_become_empty[i], config_keys[key].path) == 0)
			return true;
	return false;
}

/* A key's path with its dots is also accepted as one name. */
static void
build_key(struct got *g, enum key key, const char *value)
{
	char	*text;

	xasprintf(&text, "{" BASE ", \"%s\": %s}", config_keys[key].path, value);
	build(g, text);
	free(text);
}

START_TEST(no_blank_item_empties_a_restriction)
{
	static const char *const blanks[] = {
		"[null]", "[\"\"]", "[\" \"]", "[[null]]", "[[]]", "[{}]",
		"[null, \"\"]", "\"\"", "{}"
	};
	struct got	g;

	for (enum key key = 0; key < KEY_MAX; key++) {
		if (config_keys[key].type != T_STRS || is_harmless(key))
			continue;
		for (size_t i = 0; i < NELEM(blanks); i++) {
			build_key(&g, key, blanks[i]);
			ck_assert_msg(g.p.line.n > 0 || g.v.v[key].list.n > 0,
			    "%s = %s is empty", config_keys[key].path,
			    blanks[i]);
			ck_assert(!any_line(&g.p.line, "invalid config key"));
			got_clear(&g);
		}
	}
}
END_TEST

START_TEST(other_lists_skip_blank_items)
{
	struct got	g;
	size_t		tried = 0;

	for (enum key key = 0; key < KEY_MAX; key++) {
		if (!is_harmless(key))
			continue;
		build_key(&g, key, "[\"\", null]");
		ck_assert_msg(g.p.line.n == 0, "%s", g.p.line.item[0]);
		ck_assert_uint_eq(g.v.v[key].list.n, 0);
		got_clear(&g);
		tried++;
	}
	ck_assert_uint_eq(tried, NELEM(may_become_empty));

	build_key(&g, KEY_START_JOIN, "[null, \"a\", \"\", [\"b\"]]");
	values_text(&g.v, KEY_START_JOIN, "", "-join", &g.p);
	ck_assert_uint_eq(g.p.line.n, 0);
	ck_assert_uint_eq(g.v.v[KEY_START_JOIN].list.n, 2);
	ck_assert_str_eq(g.c.gossip.start_join.item[1], "b");
	got_clear(&g);
}
END_TEST

START_TEST(space_around_a_network_is_ignored)
{
	struct got	g;

	build_key(&g, KEY_HTTP_WRITE_FROM, "[\" 10.0.0.0/8\\n\"]");
	ck_assert_uint_eq(g.p.line.n, 0);
	ck_assert_str_eq(g.c.http.allow_write_from.item[0], "10.0.0.0/8");
	got_clear(&g);
}
END_TEST

START_TEST(null_in_a_map_is_the_empty_string)
{
	struct got	g;

	build_key(&g, KEY_NODE_META, "{\"rack\": null, \"zone\": [\"a\"]}");
	ck_assert_uint_eq(g.p.line.n, 0);
	ck_assert_pstr_eq(strmap_get(&g.v.v[KEY_NODE_META].map, "rack"), "");
	ck_assert_pstr_eq(strmap_get(&g.v.v[KEY_NODE_META].map, "zone"), "a");
	got_clear(&g);

	build_key(&g, KEY_DNS_SERVICE_TTL, "{\"web\": null}");
	ck_assert(any_line(&g.p.line, "invalid duration"));
	got_clear(&g);
}
END_TEST

START_TEST(a_nul_byte_is_named)
{
	struct got	g;

	build_key(&g, KEY_NODE_NAME, "\"a\\u0000b\"");
	ck_assert(any_line(&g.p.line, "string that contains a NUL byte"));
	got_clear(&g);
}
END_TEST

/* Converters from HCL to JSON write each block as a list of one. */
START_TEST(a_watch_takes_lists_of_one)
{
	struct got	 g;
	const char	*text;

	build_key(&g, KEY_WATCHES, "[{\"type\": [\"service\"], "
	    "\"service\": \"web\", \"tag\": [\"\"], "
	    "\"http_handler_config\": [{\"path\": \"http://127.0.0.1/\"}]}]");
	ck_assert_msg(g.p.line.n == 0, "%s", g.p.line.item[0]);
	text = g.v.v[KEY_WATCHES].list.item[0];
	ck_assert_ptr_nonnull(strstr(text, "\"http_handler_config\":{"));
	/* One empty string would mean no tag, and so every instance. */
	ck_assert_ptr_nonnull(strstr(text, "\"tag\":[\"\"]"));
	got_clear(&g);
}
END_TEST

/* Returns how many problems the HCL text has. */
static size_t
read_hcl(const char *text, struct got *g, struct defs *d)
{
	char		 err[256];
	struct json	*tree = hcl_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(tree != NULL, "%s: %s", text, err);
	memset(g, 0, sizeof(*g));
	memset(d, 0, sizeof(*d));
	values_init(&g->v, false);
	hcl_as_lists(tree, hcl_config_lists);
	values_tree(&g->v, d, tree, "a.hcl", &g->c.warnings, &g->p);
	json_free(tree);
	return g->p.line.n;
}

START_TEST(every_part_of_a_repeated_block_counts)
{
	struct got	g;
	struct defs	d;

	ck_assert_uint_eq(read_hcl(
	    "ports = [{ http = 1 }] ports { dns = 2 }\n"
	    "node_name = [\"a\"] node_name = [\"b\"]\n"
	    "node_meta = [{ a = \"1\" }] node_meta = [{ b = \"2\" }]\n"
	    "service { name = \"a\" checks = [{ ttl = \"3s\" }]\n"
	    "  check = [{ ttl = \"1s\" }] check = [{ ttl = \"2s\" }] }\n"
	    "service = [{ name = \"b\" tags = [\"c\"] tags = [\"d\"]\n"
	    "  kind = \"connect-proxy\" port = 1 proxy {\n"
	    "    destination_service_name = \"e\"\n"
	    "    config = [{ f = 1 }] config { g = 1 }\n"
	    "    upstreams { destination_name = \"h\" local_bind_port = 2\n"
	    "      mesh_gateway = [{}] mesh_gateway {} } } }]", &g, &d), 0);
	ck_assert_int_eq(v_num(&g.v, KEY_PORT_HTTP), 1);
	ck_assert_int_eq(v_num(&g.v, KEY_PORT_DNS), 2);
	ck_assert_str_eq(v_str(&g.v, KEY_NODE_NAME), "b");
	ck_assert_uint_eq(g.v.v[KEY_NODE_META].map.n, 2);
	ck_assert_uint_eq(d.services.n, 2);
	ck_assert_uint_eq(d.services.item[0].checks.n, 3);
	ck_assert_str_eq(d.services.item[1].name, "b");
	ck_assert_uint_eq(d.services.item[1].tags.n, 2);
	defs_clear(&d);
	got_clear(&g);
}
END_TEST

START_TEST(repeated_blocks_do_not_hide_each_other)
{
	static const char *const texts[] = {
		"service { name = \"a\" } service { name = \"b\" }",
		"ports {} ports {} ports {}",
		"ports = [{}] ports {} ports {}",
		"ports {} ports = [{}, {}]"
	};
	struct got	g;
	struct defs	d;

	for (size_t i = 0; i < NELEM(texts); i++) {
		ck_assert_msg(read_hcl(texts[i], &g, &d) > 0, "%s", texts[i]);
		defs_clear(&d);
		got_clear(&g);
	}
}
END_TEST

UNIT_MAIN("discod_loose",
    no_blank_item_empties_a_restriction,
    other_lists_skip_blank_items,
    space_around_a_network_is_ignored,
    null_in_a_map_is_the_empty_string,
    a_nul_byte_is_named,
    a_watch_takes_lists_of_one,
    every_part_of_a_repeated_block_counts,
    repeated_blocks_do_not_hide_each_other)
