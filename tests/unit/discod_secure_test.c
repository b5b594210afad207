/*
 * What a data directory has of a secure cluster: defaults that give way to what
 * was set, and what -secure and -ticket cannot begin with.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/pki/secure_phase.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "discod/config/config.h"
#include "tests/unit/discod_config_got.h"

static const char	 state[] = "{ \"datacenter\": \"dc7\", \"server\": true, "
    "\"encrypt\": \"pV/vs9wjIdM8FQghCilWGwkBQFbcx8dsJjF61QQu0cA=\", "
    "\"agent\": \"t1\", \"retry_join\": [\"10.0.0.1:8301\"] }";

struct has {
	struct values		 v;
	struct problems		 p;
	struct secure_state	 s;
	char			 dir[64];
};

static void
has_init(struct has *h, const char *text)
{
	char	*path;

	memset(h, 0, sizeof(*h));
	values_init(&h->v, false);
	unit_dir_make(h->dir, sizeof(h->dir));
	path = config_secure_path(h->dir, "");
	ck_assert_int_eq(path_make(path, 0700), 0);
	free(path);
	path = config_secure_path(h->dir, SECURE_STATE_FILE);
	if (text != NULL)
		ck_assert_int_eq(file_write_atomic(path, text, strlen(text),
		    0600), 0);
	free(path);
}

static void
has_clear(struct has *h)
{
	values_clear(&h->v);
	strs_clear(&h->p.line);
	schema_clear(&secure_state_schema, &h->s);
}

START_TEST(what_is_there_makes_defaults)
{
	struct has	 h;

	has_init(&h, state);
	values_text(&h.v, KEY_ACL_DEFAULT, "allow", "a.json", &h.p);
	ck_assert(secure_defaults(&h.v, h.dir, &h.s, &h.p));
	ck_assert_uint_eq(h.p.line.n, 0);
	ck_assert(v_bool(&h.v, KEY_VERIFY_IN_RPC));
	ck_assert(v_bool(&h.v, KEY_VERIFY_NAME));
	ck_assert(v_bool(&h.v, KEY_ACL_ENABLED));
	ck_assert(v_bool(&h.v, KEY_SERVER));
	ck_assert_str_eq(v_str(&h.v, KEY_DATACENTER), "dc7");
	ck_assert_str_eq(v_str(&h.v, KEY_TOKEN_AGENT), "t1");
	ck_assert_str_eq(v_str(&h.v, KEY_ACL_DEFAULT), "allow");
	ck_assert_ptr_nonnull(strstr(v_str(&h.v, KEY_CERT_FILE),
	    "/secure/node.pem"));
	ck_assert_str_eq(h.v.v[KEY_RETRY_JOIN].list.item[0], "10.0.0.1:8301");
	has_clear(&h);
}
END_TEST

/* The state with an order, in the place of its first brace. */
static void
has_step(struct has *h, unsigned order)
{
	char	text[512];

	(void)snprintf(text, sizeof(text), "{ \"order\": %u, \"cluster\": "
	    "\"1f2e3d4c-0000\", \"master\": \"m1\", %s", order, state + 1);
	has_init(h, text);
}

/* Of a few keys, in the order in which steps change them. */
static const enum key	 changing[] = {
	KEY_ENCRYPT_OUT, KEY_VERIFY_OUT, KEY_ENCRYPT_IN, KEY_VERIFY_IN_RPC,
	KEY_ACL_ENABLED
};

START_TEST(each_step_demands_more_than_the_one_before)
{
	static const size_t	 demanded[] = { 0, 2, 4, 5, 5 };
	struct has		 h;
	size_t			 step, i;

	for (step = STEP_KEYS; step <= STEP_CLOSED; step++) {
		has_step(&h, 20 + (unsigned)step);
		ck_assert(secure_defaults(&h.v, h.dir, &h.s, &h.p));
		for (i = 0; i < NELEM(changing); i++)
			ck_assert_int_eq(v_bool(&h.v, changing[i]),
			    i < demanded[step - 1]);
		ck_assert_int_eq(v_str(&h.v, KEY_TOKEN_MASTER) != NULL,
		    step >= STEP_TOKENS);
		ck_assert_str_eq(str_or(v_str(&h.v, KEY_ACL_DEFAULT), ""),
		    step == STEP_CLOSED ? "deny" : "allow");
		has_clear(&h);
	}
}
END_TEST

START_TEST(the_tag_tells_what_is_against_the_step)
{
	struct has	 h;
	char		*tag;

	has_step(&h, 12);
	(void)secure_defaults(&h.v, h.dir, &h.s, &h.p);
	tag = secure_tag(&h.v, h.dir, &h.s);
	ck_assert_str_eq(tag, "12.1f2e3d4c");
	free(tag);
	has_clear(&h);
	has_step(&h, 12);
	values_text(&h.v, KEY_VERIFY_OUT, "false", "a.json", &h.p);
	(void)secure_defaults(&h.v, h.dir, &h.s, &h.p);
	tag = secure_tag(&h.v, h.dir, &h.s);
	ck_assert_str_eq(tag, "12.1f2e3d4c.verify_outgoing");
	free(tag);
	has_clear(&h);
}
END_TEST

START_TEST(a_running_node_takes_what_a_step_changes)
{
	struct strs	 kept = { 0 }, warnings = { 0 };
	struct has	 before, now;
	char		*path;

	has_step(&before, 4);
	has_step(&now, 13);
	path = config_secure_path(now.dir, SECURE_STATE_FILE);
	/* The same file, earlier. */
	(void)secure_defaults(&before.v, before.dir, &before.s, &before.p);
	str_set(&before.v.v[KEY_ACL_ENABLED].where, path);
	str_set(&before.v.v[KEY_ACL_PERSIST].where, path);
	str_set(&before.v.v[KEY_TOKEN_MASTER].where, path);
	str_set(&before.v.v[KEY_DOMAIN].where, path);
	values_text(&now.v, KEY_BIND_ADDR, "10.0.0.1", "a.json", &now.p);
	/* The user overrides a value that came from that file. */
	values_text(&now.v, KEY_DOMAIN, "example", "a.json", &now.p);
	(void)secure_defaults(&now.v, now.dir, &now.s, &now.p);
	values_keep_fixed(&now.v, &before.v, path, &warnings, &kept);
	ck_assert_uint_eq(warnings.n, 2);
	ck_assert_uint_eq(kept.n, 2);
	ck_assert(strs_has(&kept, "bind_addr") && strs_has(&kept, "domain"));
	ck_assert_str_eq(v_str(&now.v, KEY_BIND_ADDR), "0.0.0.0");
	free(path);
	strs_clear(&kept);
	strs_clear(&warnings);
	has_clear(&before);
	has_clear(&now);
}
END_TEST

START_TEST(orders_grow_in_both_directions)
{
	ck_assert_uint_eq(order_next(0, STEP_KEYS), 1);
	ck_assert_uint_eq(order_next(1, STEP_ENCRYPT), 2);
	ck_assert_uint_eq(order_next(2, STEP_KEYS), 11);
	ck_assert_uint_eq(order_next(19, STEP_KEYS), 21);
	ck_assert_uint_eq(order_step(order_of(0)), STEP_CLOSED);
}
END_TEST

START_TEST(nothing_there_or_switched_off_changes_nothing)
{
	struct has	 h;

	has_init(&h, NULL);
	ck_assert(!secure_defaults(&h.v, h.dir, &h.s, &h.p));
	ck_assert(!secure_defaults(&h.v, NULL, &h.s, &h.p));
	ck_assert_uint_eq(h.p.line.n, 0);
	ck_assert(!v_bool(&h.v, KEY_ACL_ENABLED));
	has_clear(&h);
	has_init(&h, state);
	values_text(&h.v, KEY_SECURE, "false", "a.json", &h.p);
	ck_assert(!secure_defaults(&h.v, h.dir, &h.s, &h.p));
	ck_assert(!v_bool(&h.v, KEY_ACL_ENABLED));
	has_clear(&h);
	has_init(&h, "{ \"encrypt\": ");
	ck_assert(!secure_defaults(&h.v, h.dir, &h.s, &h.p));
	ck_assert_uint_eq(h.p.line.n, 1);
	has_clear(&h);
}
END_TEST

START_TEST(a_cluster_is_begun_by_a_first_server)
{
	struct has	 h;

	has_init(&h, NULL);
	values_text(&h.v, KEY_SECURE, "true", "-secure", &h.p);
	secure_check(&h.v, NULL, false, &h.p);
	ck_assert_uint_eq(h.p.line.n, 2);	/* no directory, no server */
	values_text(&h.v, KEY_DATA_DIR, h.dir, "-data-dir", &h.p);
	values_text(&h.v, KEY_SERVER, "true", "-server", &h.p);
	strs_clear(&h.p.line);
	secure_check(&h.v, NULL, false, &h.p);
	ck_assert_ptr_nonnull(strstr(h.p.line.item[0], "-bootstrap-expect"));
	values_text(&h.v, KEY_BOOTSTRAP, "true", "-bootstrap", &h.p);
	strs_clear(&h.p.line);
	secure_check(&h.v, NULL, false, &h.p);
	ck_assert_uint_eq(h.p.line.n, 0);
	secure_check(&h.v, "-", true, &h.p);
	ck_assert_ptr_nonnull(strstr(h.p.line.item[0],
	    "requires a persistent -data-dir"));
	has_clear(&h);
}
END_TEST

START_TEST(the_hosts_ca_is_connects_unless_somebody_gave_files)
{
	static const char	 none[] = "no certificate";
	struct has		 h;
	char			*roots;

	has_init(&h, state);
	ck_assert(secure_defaults(&h.v, h.dir, &h.s, &h.p));
	ck_assert(v_bool(&h.v, KEY_CONNECT));
	roots = secure_roots(&h.v, h.dir, none);
	ck_assert_str_eq(roots, "");
	free(roots);
	has_clear(&h);
	has_init(&h, state);
	values_text(&h.v, KEY_CONNECT, "false", "a.json", &h.p);
	values_text(&h.v, KEY_CA_FILE, "/etc/ca.pem", "a.json", &h.p);
	ck_assert(secure_defaults(&h.v, h.dir, &h.s, &h.p));
	ck_assert(!v_bool(&h.v, KEY_CONNECT));
	ck_assert_ptr_null(secure_roots(&h.v, h.dir, none));
	has_clear(&h);
}
END_TEST

UNIT_MAIN("discod_secure", what_is_there_makes_defaults,
    each_step_demands_more_than_the_one_before,
    the_tag_tells_what_is_against_the_step,
    a_running_node_takes_what_a_step_changes, orders_grow_in_both_directions,
    nothing_there_or_switched_off_changes_nothing,
    a_cluster_is_begun_by_a_first_server,
    the_hosts_ca_is_connects_unless_somebody_gave_files)
