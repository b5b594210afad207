/*
 * The tables of access control: what an entry does, what it is refused for, and
 * that nothing is lost on the way through a snapshot.
 */
#include <stdio.h>

#include "catalogd/server/snapshot/consul_raftdb.h"
#include "catalogd/server/store/store_token_index.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_store_unit.h"

#define CONSUL "tests/vectors/consul"

#define S(text) ((char *)(uintptr_t)(text))
#define MANAGEMENT "00000000-0000-0000-0000-000000000001"
#define ANONYMOUS "00000000-0000-0000-0000-000000000002"
#define P1 "aaaaaaaa-0000-4000-8000-000000000001"
#define P2 "aaaaaaaa-0000-4000-8000-000000000002"
#define R1 "bbbbbbbb-0000-4000-8000-000000000001"

/* ---- entries ---- */

static const char *
put_acl(struct fixture *f, enum store_entry type, struct schema *s,
    const void *e)
{
	struct wbuf w;

	wb_init(&w, 0);
	store_entry_acl(&w, type, s, e);
	apply(f, &w);
	return str_or(f->a.error, "");
}

static const char *
set_policy(struct fixture *f, const char *id, const char *name)
{
	struct acl_policy p = { .id = S(id),
	    .name = S(name) };
	struct acl_policies_set e = { .policies = { &p, 1, true } };

	return put_acl(f, ENTRY_ACL_POLICIES, &acl_policies_set_schema, &e);
}

static const char *
delete_ids(struct fixture *f, enum store_entry type, struct schema *s,
    const char *id)
{
	char *ids[] = { S(id) };
	/* All entries that delete have this one member. */
	struct acl_policies_delete e = { .ids = { ids, 1, true } };

	return put_acl(f, type, s, &e);
}

#define DELETE(f, what, WHAT, id)					\
	delete_ids(f, ENTRY_ACL_##WHAT##_DELETE, &acl_##what##_delete_schema, \
	    id)

static const char *
set_role(struct fixture *f, const char *id, const char *name,
    const char *policy)
{
	struct acl_link l = { .id = S(policy) };
	struct acl_role r = { .id = S(id),
	    .name = S(name), .policies = { &l, 1, true } };
	struct acl_roles_set e = { .roles = { &r, 1, true } };

	return put_acl(f, ENTRY_ACL_ROLES, &acl_roles_set_schema, &e);
}

static struct acl_token
token(const char *accessor, const char *secret)
{
	struct acl_token t = { .accessor = S(accessor),
	    .secret = S(secret) };

	return t;
}

static const char *
set_token(struct fixture *f, struct acl_token *t)
{
	struct acl_tokens_set e = { .tokens = { t, 1, true } };

	return put_acl(f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &e);
}

static const char *
set_linked(struct fixture *f, const char *accessor, const char *secret,
    const char *policy, const char *role)
{
	struct acl_link p = { .id = S(policy) };
	struct acl_link r = { .id = S(role) };
	struct acl_token t = token(accessor, secret);

	t.policies = (struct acl_link_vec){ &p, policy != NULL, true };
	t.roles = (struct acl_link_vec){ &r, role != NULL, true };
	return set_token(f, &t);
}

static const char *
bootstrap(struct fixture *f, const char *accessor, const char *secret,
    uint64_t reset)
{
	struct acl_bootstrap e = { .token = token(accessor, secret),
	    .reset_index = reset };

	return put_acl(f, ENTRY_ACL_BOOTSTRAP, &acl_bootstrap_schema, &e);
}

/* The store, written and read back: it writes the same again. */
static void
ck_again(struct fixture *f)
{
	struct store *s = store_new();
	struct wbuf a, b;
	const char *why = "";

	wb_init(&a, 0);
	wb_init(&b, 0);
	store_dump(f->s, &a);
	ck_assert_msg(store_restore(s, f->index, a.p, a.len, &why) == 0, "%s",
	    why);
	store_dump(s, &b);
	ck_assert(a.len == b.len && memcmp(a.p, b.p, a.len) == 0);
	ck_assert_uint_ne(store_acl_changed(s), store_acl_changed(f->s));
	wb_free(&a);
	wb_free(&b);
	store_free(f->s);
	f->s = s;
}

/* ---- tokens ---- */

START_TEST(finds_tokens_by_secret_and_accessor)
{
	const struct acl_token *t;
	struct fixture f;

	setup(&f);
	ck_assert_str_eq(set_linked(&f, S1, "Secret", NULL, NULL), "");
	ck_assert(changed(&f, WATCH_ACL_TOKENS, ""));
	ck_assert_ptr_null(store_acl_token(f.s, "secret"));
	ck_assert_ptr_null(store_acl_token(f.s, ""));
	ck_assert_ptr_null(store_acl_accessor(f.s, ""));
	ck_assert_ptr_nonnull(t = store_acl_token(f.s, "Secret"));
	ck_assert_ptr_eq(t, store_acl_accessor(f.s, S1));
	ck_assert_uint_eq(t->hash.n, 32);
	ck_assert_uint_eq(store_index(f.s)->acl_tokens, f.index);
	ck_again(&f);
	ck_assert_ptr_nonnull(store_acl_token(f.s, "Secret"));
	ck_assert_str_eq(DELETE(&f, tokens, TOKENS, S1), "");
	ck_assert_ptr_null(store_acl_token(f.s, "Secret"));
	ck_assert_ptr_null(store_acl_accessor(f.s, S1));
	ck_assert_uint_eq(store_index(f.s)->acl_tokens, f.index);
	teardown(&f);
}
END_TEST

START_TEST(refuses_tokens_in_words_of_consul)
{
	struct acl_token t = token(S1, "");
	struct fixture f;

	setup(&f);
	ck_assert_str_eq(set_token(&f, &t), "Missing ACL Token SecretID");
	t = token("", "x");
	ck_assert_str_eq(set_token(&f, &t), "Missing ACL Token AccessorID");
	ck_assert_str_eq(set_linked(&f, S1, "x", P1, NULL),
	    "No such policy with ID: " P1);
	ck_assert_str_eq(set_linked(&f, S1, "x", NULL, R1),
	    "No such role with ID: " R1);
	t = token(S1, "x");
	t.auth_method = S("none");
	ck_assert_str_eq(set_token(&f, &t),
	    "No such auth method with Name: none");
	ck_assert_uint_eq(store_index(f.s)->acl_tokens, 0);
	ck_assert_str_eq(set_linked(&f, S1, "x", NULL, NULL), "");
	ck_assert_str_eq(set_linked(&f, S2, "x", NULL, NULL),
	    "The ACL Token AccessorID field is immutable");
	ck_assert_str_eq(set_linked(&f, S1, "y", NULL, NULL),
	    "Invalid Token: AccessorID is already in use");
	ck_assert_str_eq(set_linked(&f, ANONYMOUS, "anonymous", NULL, NULL),
	    "");
	ck_assert_str_eq(DELETE(&f, tokens, TOKENS, ANONYMOUS), "Deletion of "
	    "the builtin anonymous token is not permitted");
	ck_assert_ptr_nonnull(store_acl_token(f.s, "anonymous"));
	teardown(&f);
}
END_TEST

START_TEST(keeps_when_a_row_was_made)
{
	const struct acl_token *t;
	struct fixture f;

	setup(&f);
	set_linked(&f, S1, "x", NULL, NULL);
	set_policy(&f, P1, "p1");
	set_linked(&f, S1, "x", P1, NULL);
	t = store_acl_token(f.s, "x");
	ck_assert_uint_eq(t->create_index, 1);
	ck_assert_uint_eq(t->modify_index, 3);
	set_policy(&f, P1, "p1b");
	ck_assert_uint_eq(store_acl_policy(f.s, P1)->create_index, 2);
	ck_assert_uint_eq(store_acl_policy(f.s, P1)->modify_index, 4);
	teardown(&f);
}
END_TEST

START_TEST(sets_tokens_only_if_they_did_not_change)
{
	struct acl_token t = token(S1, "x");
	struct acl_tokens_set e = { .tokens = { &t, 1, true }, .cas = true };
	struct fixture f;
	uint64_t at;

	setup(&f);
	t.modify_index = 7;
	put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &e);
	ck_assert_ptr_null(store_acl_token(f.s, "x"));
	t.modify_index = 0;
	put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &e);
	ck_assert_ptr_nonnull(store_acl_token(f.s, "x"));
	at = f.index;
	t.description = S("new");
	put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &e);
	ck_assert_uint_eq(f.ch.n, 0);
	ck_assert_uint_eq(store_acl_token(f.s, "x")->modify_index, at);
	t.modify_index = at;
	put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &e);
	ck_assert_str_eq(store_acl_token(f.s, "x")->description, "new");
	teardown(&f);
}
END_TEST

START_TEST(carries_out_all_of_an_entry_or_nothing)
{
	struct acl_token t[3] = { token(S1, "x"), token(S2, "y"),
	    token("", "z") };
	struct acl_tokens_set e = { .tokens = { t, 3, true } };
	struct fixture f;
	uint64_t was;

	setup(&f);
	set_linked(&f, S1, "x", NULL, NULL);
	was = store_acl_changed(f.s);
	t[0].description = S("other");
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    &e), "Missing ACL Token AccessorID");
	ck_assert_ptr_null(store_acl_token(f.s, "x")->description);
	ck_assert_ptr_null(store_acl_token(f.s, "y"));
	ck_assert_uint_eq(store_index(f.s)->acl_tokens, 1);
	ck_assert_uint_eq(store_acl_changed(f.s), was);
	ck_again(&f);
	/* The last of two with one secret counts. */
	t[1] = token(S1, "x");
	e.tokens.n = 2;
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    &e), "");
	ck_assert_ptr_null(store_acl_token(f.s, "x")->description);
	teardown(&f);
}
END_TEST

START_TEST(bootstraps_once_for_each_reset_index)
{
	struct fixture f;
	uint64_t at;

	setup(&f);
	ck_assert_uint_eq(store_index(f.s)->acl_bootstrap, 0);
	ck_assert_str_eq(bootstrap(&f, S1, "", 0), "failed inserting bootstrap "
	    "token: Missing ACL Token SecretID");
	ck_assert_str_eq(bootstrap(&f, S1, "x", 0), "");
	ck_assert_uint_eq(at = store_index(f.s)->acl_bootstrap, f.index);
	ck_again(&f);
	ck_assert_str_eq(bootstrap(&f, S2, "y", 0),
	    "ACL bootstrap no longer allowed");
	ck_assert_str_eq(bootstrap(&f, S2, "y", at + 1),
	    "Invalid ACL bootstrap reset index");
	ck_assert_str_eq(bootstrap(&f, S2, "y", at), "");
	ck_assert_str_eq(bootstrap(&f, S3, "z", at),
	    "Invalid ACL bootstrap reset index");
	ck_assert_ptr_nonnull(store_acl_token(f.s, "x"));
	teardown(&f);
}
END_TEST

/* ---- links ---- */

START_TEST(links_follow_what_they_lead_to)
{
	const struct acl_token *t;
	struct fixture f;

	setup(&f);
	set_policy(&f, P1, "p1");
	ck_assert_str_eq(set_role(&f, R1, "r1", P2),
	    "No such policy with ID: " P2);
	ck_assert_str_eq(set_role(&f, R1, "r1", P1), "");
	ck_assert_str_eq(set_linked(&f, S1, "x", P1, R1), "");
	ck_assert_str_eq(store_acl_token(f.s, "x")->roles.item[0].name, "r1");
	set_policy(&f, P1, "renamed");
	ck_again(&f);
	t = store_acl_token(f.s, "x");
	ck_assert_str_eq(t->policies.item[0].name, "renamed");
	ck_assert_str_eq(store_acl_role(f.s, R1)->policies.item[0].name,
	    "renamed");
	ck_assert_str_eq(DELETE(&f, policies, POLICIES, P1), "");
	t = store_acl_token(f.s, "x");
	ck_assert_uint_eq(t->policies.n, 0);
	ck_assert_uint_eq(t->roles.n, 1);
	ck_assert_uint_eq(t->modify_index, 4);
	ck_assert_uint_eq(store_acl_role_named(f.s, "R1")->policies.n, 0);
	ck_assert_str_eq(DELETE(&f, roles, ROLES, R1), "");
	ck_assert_uint_eq(store_acl_token(f.s, "x")->roles.n, 0);
	teardown(&f);
}
END_TEST

/* Replication writes tokens before or after the policies that they need. */
START_TEST(a_link_may_come_before_its_policy)
{
	struct acl_link l = { .id = S(P1) };
	struct acl_token t = token(S1, "x");
	struct acl_tokens_set e = { .tokens = { &t, 1, true },
	    .missing_links = true, .replicated = true };
	struct fixture f;

	setup(&f);
	t.policies = (struct acl_link_vec){ &l, 1, true };
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    &e), "");
	ck_assert_uint_eq(store_acl_token(f.s, "x")->policies.n, 0);
	ck_again(&f);
	set_policy(&f, P1, "p1");
	ck_assert_str_eq(store_acl_token(f.s, "x")->policies.item[0].name,
	    "p1");
	e.no_empty = true;
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    &e), "");
	DELETE(&f, policies, POLICIES, P1);
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    &e), "Token has no privileges");
	t.local = true;
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
	    &e), "Cannot replicate local tokens");
	teardown(&f);
}
END_TEST

START_TEST(names_of_policies_and_roles_are_unique)
{
	struct fixture f;

	setup(&f);
	ck_assert_str_eq(set_policy(&f, P1, "Web"), "");
	ck_assert_str_eq(set_policy(&f, P2, "web"),
	    "A policy with name \"web\" already exists");
	ck_assert_str_eq(set_policy(&f, P1, "web"), "");
	ck_assert_str_eq(store_acl_policy_named(f.s, "WEB")->id, P1);
	ck_assert_str_eq(set_policy(&f, P1, ""), "Missing ACL Policy Name");
	ck_assert_str_eq(set_policy(&f, "short", "x"),
	    "index error: UUID must be 36 characters");
	ck_assert_str_eq(set_policy(&f, MANAGEMENT, "all"), "");
	ck_assert_str_eq(DELETE(&f, policies, POLICIES, MANAGEMENT), "Deletion "
	    "of the builtin global-management policy is not permitted");
	ck_assert_str_eq(set_role(&f, R1, "web", P1), "");
	ck_assert_str_eq(set_role(&f, S1, "web", P1),
	    "A role with name \"web\" already exists");
	teardown(&f);
}
END_TEST

/* Whoever wrote it is told. */
START_TEST(answers_with_the_row)
{
	struct acl_token t;
	struct fixture f;
	const char *why, *name;
	struct rbuf r;
	size_t n;

	setup(&f);
	set_policy(&f, P1, "p1");
	set_linked(&f, S1, "x", P1, NULL);
	ck_assert_int_eq(schema_decode_all(&acl_token_schema, f.a.body.p,
	    f.a.body.len, &t, &why), 0);
	ck_assert_str_eq(t.policies.item[0].name, "p1");
	ck_assert_uint_eq(t.modify_index, f.index);
	schema_clear(&acl_token_schema, &t);
	DELETE(&f, policies, POLICIES, P1);
	rb_init(&r, f.a.body.p, f.a.body.len);
	name = (const char *)mp_get_raw(&r, &n);
	ck_assert(n == 2 && memcmp(name, "p1", n) == 0);
	DELETE(&f, auth_methods, AUTH_METHODS, "none");
	rb_init(&r, f.a.body.p, f.a.body.len);
	ck_assert(mp_get_bool(&r));
	teardown(&f);
}
END_TEST

/* ---- auth methods ---- */

static void
set_method(struct fixture *f, const char *locality)
{
	struct acl_auth_method m = { .name = S("jwt"),
	    .type = S("jwt"),
	    .token_locality = S(locality) };
	struct acl_auth_methods_set e = { .methods = { &m, 1, true } };

	ck_assert_str_eq(put_acl(f, ENTRY_ACL_AUTH_METHODS,
	    &acl_auth_methods_set_schema, &e), "");
}

START_TEST(an_auth_method_goes_with_what_it_made)
{
	struct acl_binding_rule r = { .id = S(R1),
	    .auth_method = S("jwt") };
	struct acl_binding_rules_set e = { .rules = { &r, 1, true } };
	struct acl_token t = token(S1, "x");
	struct fixture f;

	setup(&f);
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_BINDING_RULES,
	    &acl_binding_rules_set_schema, &e), "failed inserting acl binding "
	    "rule: auth method not found");
	set_method(&f, "");
	ck_assert_str_eq(put_acl(&f, ENTRY_ACL_BINDING_RULES,
	    &acl_binding_rules_set_schema, &e), "");
	t.auth_method = S("jwt");
	t.local = true;
	ck_assert_str_eq(set_token(&f, &t), "");
	/* As one that was replicated from the primary's method. */
	t = token(S2, "y");
	t.auth_method = S("jwt");
	ck_assert_str_eq(set_token(&f, &t), "");
	ck_again(&f);
	ck_assert_str_eq(DELETE(&f, auth_methods, AUTH_METHODS, "JWT"), "");
	ck_assert_ptr_null(store_acl_auth_method(f.s, "jwt"));
	ck_assert_ptr_null(store_acl_binding_rule(f.s, R1));
	ck_assert_ptr_null(store_acl_token(f.s, "x"));
	ck_assert_ptr_nonnull(store_acl_token(f.s, "y"));
	ck_assert(changed(&f, WATCH_ACL_TOKENS, ""));
	ck_assert(changed(&f, WATCH_ACL_BINDING_RULES, ""));
	ck_assert(changed(&f, WATCH_ACL_AUTH_METHODS, ""));
	teardown(&f);
}
END_TEST

/* ---- many ---- */

#define MANY 100000

static bool
next(const struct acl_token *t, void *arg)
{
	*(const struct acl_token **)arg = t;
	return false;
}

static bool
count(const struct acl_token *t, void *arg)
{
	ck_assert_str_eq(t->policies.item[0].name, "other");
	++*(size_t *)arg;
	return true;
}

/* Each has another time, in no order; the next one is found at once. */
START_TEST(knows_which_of_many_expires_next)
{
	struct acl_link l = { .id = S(P1) };
	const struct acl_token *t = NULL;
	struct acl_token x;
	char accessor[40], secret[40];
	struct fixture f;
	size_t n = 0;

	setup(&f);
	set_policy(&f, P1, "p1");
	for (unsigned i = 0; i < MANY; i++) {
		snprintf(accessor, sizeof(accessor),
		    "cccccccc-0000-4000-8000-%012u", i);
		snprintf(secret, sizeof(secret),
		    "dddddddd-0000-4000-8000-%012u", i);
		x = token(accessor, secret);
		x.policies = (struct acl_link_vec){ &l, 1, true };
		x.expires.sec = 1000 + (int64_t)(i * 7919u % MANY);
		x.local = i % 2 == 1;
		ck_assert_str_eq(set_token(&f, &x), "");
	}
	store_each_acl_expiring(f.s, false, next, &t);
	ck_assert_int_eq(t->expires.sec, 1000);
	store_each_acl_expiring(f.s, true, next, &t);
	ck_assert_int_eq(t->expires.sec, 1001);
	for (unsigned i = 0; i < MANY; i++) {
		store_each_acl_expiring(f.s, true, next, &t);
		ck_assert(t->local);
	}
	set_policy(&f, P1, "other");
	store_each_acl_token(f.s, count, &n);
	ck_assert_uint_eq(n, MANY);
	teardown(&f);
}
END_TEST

/* ---- legacy ---- */

static const char *
set_old(struct fixture *f, const char *op, const char *id, const char *type)
{
	struct old_acl_set e = { .op = S(op), .acl = {
	    .id = S(id), .name = S("old"),
	    .type = S(type),
	    .rules = S("key \"\" { policy = \"read\" }") } };

	return put_acl(f, ENTRY_ACL_OLD, &old_acl_set_schema, &e);
}

START_TEST(carries_out_legacy_entries)
{
	const struct acl_token *t = NULL;
	struct fixture f;
	struct rbuf r;
	size_t n;

	setup(&f);
	ck_assert_str_eq(set_old(&f, "set", "x", "client"), "");
	rb_init(&r, f.a.body.p, f.a.body.len);
	ck_assert(memcmp(mp_get_raw(&r, &n), "x", 1) == 0 && n == 1);
	ck_assert_str_eq(store_acl_token(f.s, "x")->description, "old");
	ck_assert_str_eq(store_acl_token(f.s, "x")->type, "client");
	store_each_acl_unnamed(f.s, next, &t);
	ck_assert_ptr_eq(t, store_acl_token(f.s, "x"));
	ck_again(&f);
	/* It gets an accessor, and keeps it. */
	t = store_acl_token(f.s, "x");
	struct acl_token named = *t;
	named.accessor = S(S1);
	ck_assert_str_eq(set_token(&f, &named), "");
	t = NULL;
	store_each_acl_unnamed(f.s, next, &t);
	ck_assert_ptr_null(t);
	ck_assert_str_eq(set_old(&f, "set", "x", "management"), "");
	ck_assert_str_eq(store_acl_token(f.s, "x")->accessor, S1);
	set_linked(&f, S2, "new", NULL, NULL);
	ck_assert_str_eq(set_old(&f, "set", "new", "client"), "failed inserting "
	    "acl token: cannot use legacy endpoint to modify a non-legacy "
	    "token");
	ck_assert_str_eq(set_old(&f, "delete", "x", ""), "");
	ck_assert_ptr_null(store_acl_token(f.s, "x"));
	ck_assert_str_eq(set_old(&f, "bogus", "x", ""),
	    "Invalid ACL operation 'bogus'");
	teardown(&f);
}
END_TEST

/* A list of access rights, as earlier versions kept it from an old archive. */
#define KEPT_TOKEN(F, T)						\
	F(T, STR, , accessor, "AccessorID", 0, NULL)			\
	F(T, STR, , secret, "SecretID", 0, NULL)			\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , rules, "Rules", 0, NULL)				\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(kept_token, KEPT_TOKEN)
SCHEMA_DEFINE(kept_token, KEPT_TOKEN)

static void
begin_state(struct wbuf *w)
{
	wb_init(w, 0);
	mp_map(w, 1);
	mp_str(w, "LastIndex");
	mp_uint(w, 30);
}

START_TEST(opens_what_earlier_versions_kept)
{
	struct kept_token t = { .secret = S("old"), .type = S("client"),
	    .rules = S("x"), .create_index = 7, .modify_index = 9 };
	struct fixture f;
	struct wbuf w;
	const char *why = "";

	setup(&f);
	begin_state(&w);
	wb_u8(&w, 17);
	schema_encode(&kept_token_schema, &t, &w);
	/* Consul's log gave it an accessor: both were kept, in that order. */
	t.accessor = S(S1);
	t.modify_index = 12;
	wb_u8(&w, 17);
	schema_encode(&kept_token_schema, &t, &w);
	ck_assert_int_eq(store_restore(f.s, 30, w.p, w.len, &why), 0);
	ck_assert_str_eq(store_acl_token(f.s, "old")->accessor, S1);
	ck_assert_uint_eq(store_acl_token(f.s, "old")->hash.n, 32);
	ck_assert_uint_eq(store_acl_token(f.s, "old")->create_index, 7);
	ck_assert_uint_eq(store_index(f.s)->acl_tokens, 12);
	f.index = 30;
	ck_again(&f);
	wb_free(&w);
	teardown(&f);
}
END_TEST

/* A row as readers see it, after those before it. */
static bool
see_token(const struct acl_token *t, void *arg)
{
	schema_encode(&acl_token_schema, t, arg);
	return true;
}

static bool
see_policy(const struct acl_policy *p, void *arg)
{
	schema_encode(&acl_policy_schema, p, arg);
	return true;
}

static bool
see_role(const struct acl_role *r, void *arg)
{
	schema_encode(&acl_role_schema, r, arg);
	return true;
}

static struct wbuf
see_all(const struct store *s)
{
	struct wbuf w;

	wb_init(&w, 0);
	store_each_acl_token(s, see_token, &w);
	store_each_acl_policy(s, see_policy, &w);
	store_each_acl_role(s, see_role, &w);
	return w;
}

/*
 * consul-kept-by-0.2.bin is the state that disco 0.2 made of the Consul log beside it,
 * when it kept these rows as they were.
 */
START_TEST(opens_a_consul_log_that_an_earlier_version_took_over)
{
	struct store *now = store_new(), *then = store_new();
	struct consul_summary v = { 0 };
	struct consul_log log;
	struct wbuf a, b;
	const char *why = "";
	char err[512] = "", *db, *state;
	size_t dblen, len;

	log_set_level(LOG_L_ERR);
	db = file_read(CONSUL "/raft/raft.db", 1 << 24, &dblen);
	state = file_read(CONSUL "-kept-by-0.2.bin", 1 << 24, &len);
	ck_assert(db != NULL && state != NULL);
	log = (struct consul_log){ .db = (uint8_t *)db, .dblen = dblen };
	ck_assert_msg(consul_log_replay(now, 0, NULL, 0, &log, &v, err,
	    sizeof(err)) != 0, "%s", err);
	schema_clear(&consul_summary_schema, &v);
	ck_assert_msg(store_restore(then, 100, (uint8_t *)state, len,
	    &why) == 0, "%s", why);
	a = see_all(now);
	b = see_all(then);
	ck_assert_uint_gt(a.len, 1000);
	ck_assert(a.len == b.len && memcmp(a.p, b.p, a.len) == 0);
	ck_assert_uint_eq(store_index(now)->acl_bootstrap,
	    store_index(then)->acl_bootstrap);
	wb_free(&a);
	wb_free(&b);
	free(db);
	free(state);
	store_free(now);
	store_free(then);
}
END_TEST

START_TEST(refuses_records_without_an_id)
{
	struct acl_policy p = { .name = S("p") };
	struct store *s = store_new();
	const char *why = "";
	struct wbuf w;

	begin_state(&w);
	wb_u8(&w, 19);
	schema_encode(&acl_policy_schema, &p, &w);
	ck_assert_int_eq(store_restore(s, 30, w.p, w.len, &why), -1);
	ck_assert_str_eq(why, "failed inserting acl policy: object missing "
	    "primary index");
	wb_free(&w);
	store_free(s);
}
END_TEST

/* ---- the indexes ---- */

#define SUBJECT "cccccccc-000"

struct scan {
	enum token_key		 key;
	const char		*value;		/* NULL: all tokens match */
	struct strs		 secrets;
	struct subject_use	 use[2];
};

static bool
links_have(const struct acl_link_vec *v, const char *id)
{
	for (size_t i = 0; i < v->n; i++)
		if (strcasecmp(v->item[i].id, id) == 0)
			return true;
	return false;
}

static bool
has_value(const struct acl_token *t, enum token_key key, const char *value)
{
	switch (key) {
	case TOKEN_KEY_POLICY:
		return links_have(&t->policies, value);
	case TOKEN_KEY_ROLE:
		return links_have(&t->roles, value);
	case TOKEN_KEY_METHOD:
		return strcasecmp(str_or(t->auth_method, ""), value) == 0;
	case TOKEN_KEY_SERVICE:
		return t->service_identities.n > 0;
	default:
		return t->node_identities.n == 1;
	}
}

static bool
scan_token(const struct acl_token *t, void *arg)
{
	struct scan *x = arg;
	struct subject_use *use = &x->use[t->accessor[strlen(SUBJECT)] - '0'];

	if (x->value == NULL || has_value(t, x->key, x->value))
		strs_add(&x->secrets, t->secret);
	use->tokens++;
	use->bytes += strlen(str_or(t->description, ""));
	return true;
}

static void
ck_index(struct store *s, enum token_key key, const char *value)
{
	struct scan all = { key, value, { 0 }, { { 0 } } }, found = { 0 };
	uint64_t visits = store_count_visits(s);
	struct subject_use use;

	store_each_acl_token_with(s, key, value, scan_token, &found);
	ck_assert_uint_eq(store_count_visits(s) - visits, found.secrets.n);
	store_each_acl_token(s, scan_token, &all);
	ck_assert_uint_eq(found.secrets.n, all.secrets.n);
	for (size_t i = 0; i < all.secrets.n; i++)
		ck_assert(str_equal(found.secrets.item[i], all.secrets.item[i]));
	for (int i = 0; i < 2; i++) {
		use = store_acl_subject_use(s, i ? SUBJECT "1" : SUBJECT "0");
		ck_assert_uint_eq(use.tokens, all.use[i].tokens);
		ck_assert_uint_eq(use.bytes, all.use[i].bytes);
	}
	strs_clear(&all.secrets);
	strs_clear(&found.secrets);
}

/* Some entries have a second token that fails, so that the first is undone. */
static void
write_random_token(struct fixture *f, struct rng *rng, unsigned n, bool drop)
{
	struct acl_link policies[] = { { .id = S(P1) }, { .id = S(P1) },
	    { .id = S(P2) } }, role = { .id = S(R1) };
	struct acl_service_identity web = { .service = S("web") };
	struct acl_node_identity nodes[] = { { S("n1"), S("dc1") },
	    { S("n2"), S("dc1") } };
	char accessor[40] = "", secret[8] = "";
	struct acl_token t[2] = { token(accessor, secret) };
	struct acl_tokens_set e = { .replicated = true,
	    .tokens = { t, 1 + (rng_below(rng, 8) == 0), true } };

	snprintf(accessor, sizeof(accessor), SUBJECT "%u-4000-8000-%012u",
	    n % 2, n);
	snprintf(secret, sizeof(secret), "s%u", n * 37 % 101);
	t->description = S(&"a description"[rng_below(rng, 13)]);
	t->policies = (struct acl_link_vec){ policies, rng_below(rng, 4), true };
	t->roles = (struct acl_link_vec){ &role, rng_below(rng, 2), true };
	t->auth_method = rng_below(rng, 2) ? S("Jwt") : NULL;
	t->service_identities.item = &web;
	t->service_identities.set = t->node_identities.set = true;
	t->service_identities.n = rng_below(rng, 2);
	t->node_identities.item = nodes;
	t->node_identities.n = rng_below(rng, 3);
	if (drop)
		DELETE(f, tokens, TOKENS, accessor);
	else
		ck_assert((*put_acl(f, ENTRY_ACL_TOKENS, &acl_tokens_set_schema,
		    &e) == '\0') == (e.tokens.n == 1));
}

START_TEST(the_indexes_agree_with_a_scan)
{
	struct fixture f;
	struct rng rng;

	setup(&f);
	rng_seed(&rng, 1);
	set_policy(&f, P1, "one");
	set_policy(&f, P2, "two");
	set_role(&f, R1, "role", P1);
	for (int step = 0; step < 900; step++) {
		/* The subjects grow and shrink in turn. */
		write_random_token(&f, &rng, rng_below(&rng, 64),
		    rng_below(&rng, 10) < (step / 150 % 2 ? 8 : 1));
		if (step % 400 == 399)
			ck_again(&f);
		ck_index(f.s, TOKEN_KEY_POLICY, step % 2 ? P1 : P2);
		ck_index(f.s, TOKEN_KEY_ROLE, R1);
		ck_index(f.s, TOKEN_KEY_METHOD, "jwt");
		ck_index(f.s, TOKEN_KEY_SERVICE, "WEB");
		ck_index(f.s, TOKEN_KEY_NODE, "N1");
	}
	teardown(&f);
}
END_TEST

UNIT_MAIN("catalogd_store_acl", finds_tokens_by_secret_and_accessor,
    refuses_tokens_in_words_of_consul, keeps_when_a_row_was_made,
    sets_tokens_only_if_they_did_not_change,
    carries_out_all_of_an_entry_or_nothing,
    bootstraps_once_for_each_reset_index, links_follow_what_they_lead_to,
    a_link_may_come_before_its_policy, names_of_policies_and_roles_are_unique,
    answers_with_the_row, an_auth_method_goes_with_what_it_made,
    knows_which_of_many_expires_next,
    carries_out_legacy_entries, opens_what_earlier_versions_kept,
    opens_a_consul_log_that_an_earlier_version_took_over,
    refuses_records_without_an_id, the_indexes_agree_with_a_scan)
