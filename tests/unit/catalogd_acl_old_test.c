/*
 * The methods of before Consul 1.4, as 1.8.7 answers them.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/state.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

#define MASTER "aaaaaaaa-0000-4000-8000-00000000000a"

static void
start(struct world *w, const char *master)
{
	world_init(w, "");
	w->conf.acl.enabled = true;
	w->conf.acl.master = xstrdup(master);
	world_start(w);
	while (!server_is_leader(w->srv))
		world_run(w, 10);
	world_run(w, 50);
}

static struct old_acl_set
apply(const char *op, const char *id, const char *type, const char *rules)
{
	struct old_acl_set e = { .datacenter = DC, .op = S(op), .acl = {
	    .id = S(id), .name = S("n"), .type = S(type), .rules = S(rules) } };

	return e;
}

#define ERR(...) error_of(&w, "ACL.Apply", &old_acl_set_schema,		\
	    &(struct old_acl_set[]){ apply(__VA_ARGS__) })

START_TEST(refuses_in_words_of_consul)
{
	struct world w;

	start(&w, MASTER);
	ck_assert_str_eq(ERR("set", "", "bogus", ""), "Invalid ACL Type");
	ck_assert_str_eq(ERR("set", "allow", "client", ""),
	    "Permission denied: Cannot modify root ACL");
	ck_assert_str_eq(ERR("set", MASTER, "client", ""),
	    "Cannot use legacy endpoint to modify a non-legacy token");
	ck_assert_str_eq(ERR("set", "", "client",
	    "key \"a\" { policy = \"bogus\" }"), "ACL rule compilation failed: "
	    "Invalid key policy: the rule key \"a\" sets \"policy\" to "
	    "\"bogus\"; it must be read, list, write or deny");
	ck_assert_str_eq(ERR("delete", "", "", ""), "Missing ACL ID");
	ck_assert_str_eq(ERR("delete", "anonymous", "", ""),
	    "Permission denied: Cannot delete anonymous token");
	ck_assert_str_eq(ERR("other", "x", "", ""), "Invalid ACL Operation");
	ck_assert_ptr_null(ERR("delete", "nosuch", "", ""));
	world_clear(&w);
}
END_TEST

START_TEST(makes_shows_and_deletes_tokens)
{
	struct old_acl_set e = apply("set", "", "client", "key \"\" { policy = "
	    "\"read\" }");
	struct old_acl_get q = { .datacenter = DC };
	struct dc_request all = { .datacenter = DC };
	struct old_acls_answer a;
	struct world w;
	char *id;

	start(&w, MASTER);
	id = ask_id(&w, "ACL.Apply", &old_acl_set_schema, &e);
	q.id = id;
	ask(&w, "ACL.Get", &old_acl_get_schema, &q, &old_acls_answer_schema,
	    &a);
	ck_assert_uint_eq(a.acls.n, 1);
	ck_assert_str_eq(a.acls.item[0].type, "client");
	ck_assert_uint_eq(a.acls.item[0].create_index, a.index);
	schema_clear(&old_acls_answer_schema, &a);
	/* The master token has a type, the anonymous one has none. */
	ask(&w, "ACL.List", &dc_request_schema, &all, &old_acls_answer_schema,
	    &a);
	ck_assert_uint_eq(a.acls.n, 2);
	schema_clear(&old_acls_answer_schema, &a);
	ck_assert_ptr_null(ERR("delete", id, "", ""));
	ask(&w, "ACL.Get", &old_acl_get_schema, &q, &old_acls_answer_schema,
	    &a);
	ck_assert_uint_eq(a.acls.n, 0);
	schema_clear(&old_acls_answer_schema, &a);
	free(id);
	world_clear(&w);
}
END_TEST

START_TEST(bootstraps_once)
{
	struct dc_request q = { .datacenter = DC };
	struct old_acl got;
	struct world w;

	start(&w, "");
	ask(&w, "ACL.Bootstrap", &dc_request_schema, &q, &old_acl_schema,
	    &got);
	ck_assert_str_eq(got.type, "management");
	ck_assert_uint_eq(got.create_index,
	    store_index(w.srv->store)->acl_bootstrap);
	ck_assert_ptr_nonnull(store_acl_token(w.srv->store, got.id));
	schema_clear(&old_acl_schema, &got);
	ck_error(&w, "ACL.Bootstrap", &dc_request_schema, &q,
	    "ACL bootstrap no longer allowed");
	world_clear(&w);
}
END_TEST

static bool
has(const struct answer *a, const char *bytes, size_t n)
{
	return memmem(a->body.p, a->body.len, bytes, n) != NULL;
}

#define HAS(a, bytes)	has(a, bytes, sizeof(bytes) - 1)

/* Bytes of a real server's answer about its master token. */
START_TEST(tells_agents_the_rules_of_a_token)
{
	struct old_acl_get q = { .datacenter = DC, .id = S(MASTER) };
	struct answer a;
	struct world w;
	char etag[72];
	uint8_t *at;

	start(&w, MASTER);
	begin(&w, "ACL.GetPolicy", &old_acl_get_schema, &q, &a);
	await(&a);
	ck_assert(HAS(&a, "\x88\xb0" "ConsistencyLevel\xa0\xa4" "ETag"
	    "\xda\x00" "Gmanage:"));
	ck_assert(HAS(&a, "\xa6Parent\xa6manage\xa6Policy\xde\x00\x13\xa3"
	    "ACL\xa5write\xad" "AgentPrefixes\xc0\xa6" "Agents\x91\x82\xa4"
	    "Node\xa0\xa6Policy\xa5write\xad" "EventPrefixes\xc0"));
	ck_assert(HAS(&a, "\xafServicePrefixes\xc0\xa8Services\x91\x83\xaa"
	    "Intentions\xa5write\xa4Name\xa0\xa6Policy\xa5write"));
	at = memmem(a.body.p, a.body.len, "manage:", 7);
	memcpy(etag, at, 71);
	etag[71] = '\0';
	answer_clear(&a);
	/* Who has it already is not told again. */
	q.etag = etag;
	begin(&w, "ACL.GetPolicy", &old_acl_get_schema, &q, &a);
	await(&a);
	ck_assert(HAS(&a, "\xa6Parent\xa0\xa6Policy\xc0\xa3TTL"));
	answer_clear(&a);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_acl_old", refuses_in_words_of_consul,
    makes_shows_and_deletes_tokens, bootstraps_once,
    tells_agents_the_rules_of_a_token)
