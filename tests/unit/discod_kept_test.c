/*
 * What auto_config got a client: defaults that give way to what was set.  The
 * file is one that a client of Consul 1.8.7 has written.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/discod_config_got.h"

#define FILE_OF_CONSUL "tests/vectors/consul/auto-config.json"

struct has {
	struct values		 v;
	struct problems		 p;
	struct kept_config	 k;
	char			 dir[64];
};

static void
has_init(struct has *h, const char *text)
{
	char	*path;

	memset(h, 0, sizeof(*h));
	values_init(&h->v, false);
	values_text(&h->v, KEY_AUTO_CONFIG_CLIENT, "true", "a.json", &h->p);
	unit_dir_make(h->dir, sizeof(h->dir));
	path = config_kept_path(h->dir);
	ck_assert_int_eq(file_write_atomic(path, text, strlen(text), 0600), 0);
	free(path);
}

static void
has_consuls(struct has *h)
{
	size_t	 n;
	char	*text = file_read(FILE_OF_CONSUL, 1 << 20, &n);

	ck_assert_ptr_nonnull(text);
	has_init(h, text);
	free(text);
}

static void
has_clear(struct has *h)
{
	unit_dir_remove(h->dir);
	values_clear(&h->v);
	strs_clear(&h->p.line);
	schema_clear(&kept_config_schema, &h->k);
}

START_TEST(consuls_file_makes_defaults)
{
	struct has	 h;

	has_consuls(&h);
	ck_assert(kept_defaults(&h.v, h.dir, &h.k, &h.p));
	ck_assert_uint_eq(h.p.line.n, 0);
	ck_assert_str_eq(v_str(&h.v, KEY_NODE_NAME), "node2");
	ck_assert_str_eq(v_str(&h.v, KEY_ACL_DEFAULT), "deny");
	ck_assert_uint_eq(strlen(v_str(&h.v, KEY_ENCRYPT)), 44);
	ck_assert_uint_eq(strlen(v_str(&h.v, KEY_TOKEN_AGENT)), 36);
	ck_assert(v_bool(&h.v, KEY_ACL_ENABLED) &&
	    v_bool(&h.v, KEY_VERIFY_NAME));
	ck_assert_uint_eq(h.v.v[KEY_RETRY_JOIN].list.n, 1);
	has_clear(&h);
}
END_TEST

START_TEST(what_is_set_counts_first_and_lists_together)
{
	struct has	 h;

	has_consuls(&h);
	values_text(&h.v, KEY_ACL_DEFAULT, "allow", "a.json", &h.p);
	values_text(&h.v, KEY_VERIFY_NAME, "false", "a.json", &h.p);
	values_text(&h.v, KEY_RETRY_JOIN, "10.0.0.9", "a.json", &h.p);
	ck_assert(kept_defaults(&h.v, h.dir, &h.k, &h.p));
	ck_assert_str_eq(v_str(&h.v, KEY_ACL_DEFAULT), "allow");
	ck_assert(!v_bool(&h.v, KEY_VERIFY_NAME));
	ck_assert_uint_eq(h.v.v[KEY_RETRY_JOIN].list.n, 2);
	has_clear(&h);
}
END_TEST

START_TEST(a_certificate_is_used_until_it_ends)
{
	struct has	 h;
	struct conf_tls	 t = { 0 };
	int64_t		 end;

	has_consuls(&h);
	ck_assert(kept_defaults(&h.v, h.dir, &h.k, &h.p));
	end = gotime_ns(&h.k.cert->to) / NS_PER_S;
	kept_certs(&h.k, end, &t);
	ck_assert_ptr_null(t.cert);
	ck_assert_ptr_nonnull(strstr(t.ca, "BEGIN CERTIFICATE"));
	kept_certs(&h.k, gotime_ns(&h.k.cert->from) / NS_PER_S - 1, &t);
	ck_assert_ptr_null(t.cert);
	kept_certs(&h.k, end - 1, &t);
	ck_assert_str_eq(t.cert, h.k.cert->cert);
	ck_assert_str_eq(t.key, h.k.cert->key);
	schema_clear(&conf_tls_schema, &t);
	has_clear(&h);
}
END_TEST

#define JOINS "[ \"exec=/bin/true\", \"10.0.0.2:8301\", \"{{ x }}\", " \
	"\"provider=aws\", \"[::1]:8301\", \"a.test\" ]"

START_TEST(auto_config_names_only_hosts_to_join)
{
	struct has		 h;
	const struct strs	*list = &h.v.v[KEY_RETRY_JOIN].list;

	has_init(&h, "{ \"Config\": { \"Gossip\": { \"RetryJoinLAN\": " JOINS
	    " } } }");
	ck_assert(kept_defaults(&h.v, h.dir, &h.k, &h.p));
	ck_assert_uint_eq(list->n, 3);
	ck_assert_str_eq(list->item[0], "10.0.0.2:8301");
	ck_assert_str_eq(list->item[1], "[::1]:8301");
	ck_assert_str_eq(list->item[2], "a.test");
	has_clear(&h);
}
END_TEST

START_TEST(a_secure_state_names_only_addresses_to_join)
{
	static const char	 text[] = "{ \"retry_join\": " JOINS " }";
	struct has		 h;
	const struct strs	*list = &h.v.v[KEY_RETRY_JOIN].list;
	struct secure_state	 s = { 0 };
	char			*dir, *path;

	has_init(&h, "{}");
	dir = config_secure_path(h.dir, "");
	path = config_secure_path(h.dir, "state.json");
	ck_assert_int_eq(path_make(dir, 0700), 0);
	ck_assert_int_eq(file_write_atomic(path, text, strlen(text), 0600), 0);
	ck_assert(secure_defaults(&h.v, h.dir, &s, &h.p));
	ck_assert_uint_eq(s.join.n, 2);
	ck_assert_uint_eq(list->n, 2);
	ck_assert_str_eq(list->item[0], "10.0.0.2:8301");
	ck_assert_str_eq(list->item[1], "[::1]:8301");
	schema_clear(&secure_state_schema, &s);
	free(path);
	free(dir);
	has_clear(&h);
}
END_TEST

START_TEST(a_file_that_is_none_is_named)
{
	struct has	 h;

	has_init(&h, "{ \"Config\": 3 }");
	ck_assert(!kept_defaults(&h.v, h.dir, &h.k, &h.p));
	ck_assert(any_line(&h.p.line, "/auto-config.json"));
	has_clear(&h);
}
END_TEST

/* Says what a client's configuration lacks to ask. */
START_TEST(a_client_that_cannot_ask_hears_why)
{
#define ON "\"auto_config\": { \"enabled\": true"
	static const struct { const char *text, *why; } bad[] = {
		{ "{ " BASE ", " ON " } }", "set ca_file or ca_path" },
		{ "{ " BASE ", \"server\": true, " ON " } }",
		    "cannot be set to true for server agents" },
		{ "{ " BASE ", \"auto_encrypt\": { \"tls\": true }, " ON
		    " } }", "both auto_encrypt.tls and auto_config.enabled" },
	};
#undef ON
	struct got	 g;
	size_t		 i;

	for (i = 0; i < NELEM(bad); i++) {
		build(&g, bad[i].text);
		ck_assert_msg(any_line(&g.p.line, bad[i].why), "%s",
		    bad[i].why);
		got_clear(&g);
	}
}
END_TEST

UNIT_MAIN("discod_kept", consuls_file_makes_defaults,
    what_is_set_counts_first_and_lists_together,
    a_certificate_is_used_until_it_ends, a_file_that_is_none_is_named,
    auto_config_names_only_hosts_to_join,
    a_secure_state_names_only_addresses_to_join,
    a_client_that_cannot_ask_hears_why)
