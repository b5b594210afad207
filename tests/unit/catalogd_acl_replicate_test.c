/*
 * A datacenter that follows the ACLs of another: two leaders, dc1 and dc2, of
 * which the second one's calls go to the first.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/store/store_acl_hash.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_acl_stage.h"

#define PUMP_MS	2

struct pair {
	struct stage	 one, two;
	struct ev_timer	*pump;
	const char	*token;		/* for replication */
	size_t		 nlists;	/* questions for lists */
	bool		 cut;		/* there is no way to dc1 */
	const char	*lost;		/* a method that fails, or NULL */
};

/* ---- the way between them ---- */

/* Gives the first one its turns while the second one's loop runs. */
static void
on_pump(void *arg)
{
	struct pair	*p = arg;

	world_run(&p->one.w, 0);
	ev_timer_set(p->pump, PUMP_MS);
}

static void *
on_call(const struct msg_call *m, const uint8_t *body, size_t len,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *arg)
{
	struct world	*w = arg;
	struct pair	*p = w->own;
	struct msg_call	 mc = { .method = m->method, .flags = m->flags };

	(void)timeout_ms;
	ck_assert_int_eq(m->target, CALL_DC);
	ck_assert_str_eq(m->datacenter, "dc1");
	p->nlists += strstr(m->method, "List") != NULL;
	if (p->cut || str_equal(p->lost, m->method))
		mc.method = S("ConnectCA.Roots");	/* which is refused */
	return server_call(p->one.w.srv, &mc, body, len, fn, fn_arg);
}

static void
on_cancel(void *call, void *arg)
{
	(void)arg;
	server_call_cancel(call);
}

static const char *
on_token(void *arg)
{
	struct world	*w = arg;
	struct pair	*p = w->own;

	return p->token;
}

static void
pair_start(struct pair *p, bool tokens)
{
	struct world	*w = &p->two.w;

	memset(p, 0, sizeof(*p));
	stage_init(&p->one, "");
	p->one.w.agent.primary_datacenter = xstrdup("dc1");
	stage_start(&p->one);
	stage_bootstrap(&p->one);
	stage_init(&p->two, "");
	str_set(&w->agent.datacenter, "dc2");
	w->agent.primary_datacenter = xstrdup("dc1");
	w->conf.acl.replicate_tokens = tokens;
	w->own = p;
	w->env.call = on_call;
	w->env.call_cancel = on_cancel;
	w->env.replication_token = on_token;
	p->token = p->one.secret;
	p->two.secret = xstrdup(p->one.secret);
	p->pump = ev_timer_new(w->ev, on_pump, p);
	ev_timer_set(p->pump, 0);
}

static void
pair_clear(struct pair *p)
{
	ev_timer_free(p->pump);
	stage_clear(&p->two);
	stage_clear(&p->one);
}

/* Until the second one's answer has it, or has it no more. */
static void
until(struct pair *p, const struct how *h, const char *what, bool there)
{
	uint64_t	 end = ev_hrtime() + UNIT_HANG_MS * NS_PER_MS;

	while ((strstr(say(&p->two, h, "{}"), what) != NULL) != there) {
		ck_assert_msg(ev_hrtime() < end, "%s: %s", what, p->two.said);
		world_run(&p->two.w, 10);
	}
}

/* ---- tests ---- */

START_TEST(policies_roles_and_global_tokens_are_followed)
{
	char		*token, *text;
	struct pair	 p;

	pair_start(&p, true);
	say(&p.one, &POLICY_SET, "{\"Policy\":{\"Name\":\"p1\"}}");
	say(&p.one, &ROLE_SET, "{\"Role\":{\"Name\":\"r1\",\"Policies\":"
	    "[{\"Name\":\"p1\"}]}}");
	say(&p.one, &TOKEN_SET, "{\"ACLToken\":{\"Description\":\"here\","
	    "\"Local\":true}}");
	say(&p.one, &TOKEN_SET, "{\"ACLToken\":{\"Description\":\"all\","
	    "\"Roles\":[{\"Name\":\"r1\"}]}}");
	token = member_of(&p.one, "AccessorID");
	stage_start(&p.two);
	until(&p, &TOKEN_LIST, "\"Description\":\"all\"", true);
	ck_hasnt(&p.two, "\"Description\":\"here\"");
	until(&p, &ROLE_LIST, "\"Name\":\"r1\"", true);
	until(&p, &POLICY_LIST, "\"Name\":\"p1\"", true);
	/* Changes, and what is deleted. */
	say(&p.one, &POLICY_SET, "{\"Policy\":{\"Name\":\"p2\"}}");
	until(&p, &POLICY_LIST, "\"Name\":\"p2\"", true);
	xasprintf(&text, "{\"TokenID\":\"%s\"}", token);
	say(&p.one, &TOKEN_DELETE, text);
	until(&p, &TOKEN_LIST, token, false);
	free(text);
	free(token);
	say(&p.two, &REPLICATION, "{}");
	ck_has(&p.two, "\"Enabled\":true,\"Running\":true,"
	    "\"SourceDatacenter\":\"dc1\",\"ReplicationType\":\"tokens\"");
	ck_hasnt(&p.two, "\"ReplicatedIndex\":0");
	ck_hasnt(&p.two, "\"ReplicatedTokenIndex\":0");
	ck_has(&p.two, "\"LastError\":\"0001-01-01T00:00:00Z\"");
	/* While nothing changes, nobody asks. */
	p.nlists = 0;
	world_run(&p.two.w, 1500);
	ck_assert_uint_le(p.nlists, 3);
	pair_clear(&p);
}
END_TEST

START_TEST(local_tokens_stay_and_global_ones_are_made_in_the_primary)
{
	struct pair	 p;

	pair_start(&p, true);
	stage_start(&p.two);
	until(&p, &TOKEN_LIST, p.one.accessor, true);
	say(&p.two, &TOKEN_SET, "{\"ACLToken\":{\"Description\":\"mine\","
	    "\"Local\":true}}");
	ck_has(&p.two, "\"Local\":true");
	say(&p.two, &TOKEN_SET, "{\"ACLToken\":{\"Description\":\"ours\"}}");
	ck_has(&p.two, "\"Local\":false");
	say(&p.one, &TOKEN_LIST, "{}");
	ck_has(&p.one, "\"Description\":\"ours\"");
	ck_hasnt(&p.one, "\"Description\":\"mine\"");
	until(&p, &TOKEN_LIST, "\"Description\":\"ours\"", true);
	ck_has(&p.two, "\"Description\":\"mine\"");
	say(&p.two, &POLICY_SET, "{\"Policy\":{\"Name\":\"p1\"}}");
	say(&p.one, &POLICY_LIST, "{}");
	ck_has(&p.one, "\"Name\":\"p1\"");
	pair_clear(&p);
}
END_TEST

/* More than fit into one question, and into one entry of the log. */
START_TEST(thousands_are_followed)
{
	const int	 many = 4200;
	char		 last[64];
	struct pair	 p;

	pair_start(&p, true);
	for (int i = 0; i < many; i++) {
		snprintf(last, sizeof(last), "{\"ACLToken\":{\"Description\":"
		    "\"number %d.\"}}", i);
		say(&p.one, &TOKEN_SET, last);
	}
	stage_start(&p.two);
	until(&p, &REPLICATION, "\"ReplicatedTokenIndex\":0", false);
	say(&p.two, &TOKEN_LIST, "{}");
	for (int i = 0; i < many; i++) {
		snprintf(last, sizeof(last), "\"number %d.\"", i);
		ck_assert_msg(strstr(p.two.said, last) != NULL, "%s", last);
	}
	pair_clear(&p);
}
END_TEST

START_TEST(hidden_secrets_are_not_copied)
{
	char		*reader;
	struct pair	 p;

	pair_start(&p, true);
	say(&p.one, &POLICY_SET, "{\"Policy\":{\"Name\":\"p1\",\"Rules\":"
	    "\"acl = \\\"read\\\"\"}}");
	say(&p.one, &TOKEN_SET, "{\"ACLToken\":{\"Policies\":"
	    "[{\"Name\":\"p1\"}]}}");
	reader = member_of(&p.one, "SecretID");
	p.token = reader;
	stage_start(&p.two);
	until(&p, &REPLICATION, "\"LastError\":\"0001-", false);
	ck_has(&p.two, "\"ReplicatedTokenIndex\":0");
	/* With the right token it goes on by itself. */
	p.token = p.one.secret;
	until(&p, &REPLICATION, "\"ReplicatedTokenIndex\":0", false);
	free(reader);
	pair_clear(&p);
}
END_TEST

START_TEST(a_primary_that_is_away_is_asked_again_later)
{
	struct pair	 p;

	pair_start(&p, true);
	p.cut = true;
	stage_start(&p.two);
	until(&p, &REPLICATION, "\"LastError\":\"0001-", false);
	p.nlists = 0;
	world_run(&p.two.w, 1000);
	ck_assert_uint_le(p.nlists, 3);
	p.cut = false;
	until(&p, &POLICY_LIST, "global-management", true);
	pair_clear(&p);
}
END_TEST

START_TEST(clients_are_not_told_that_the_primary_has_acls_disabled)
{
	struct pair	 p;

	pair_start(&p, false);
	p.one.w.conf.acl.enabled = false;
	server_configure(p.one.w.srv, &p.one.w.conf);
	stage_start(&p.two);
	say(&p.two, &TOKEN_READ, "{\"TokenID\":\"guess\","
	    "\"TokenIDType\":\"secret\"}");
	ck_has(&p.two, "ACLs are not enabled in the primary datacenter");
	ck_hasnt(&p.two, "ACL support disabled");
	pair_clear(&p);
}
END_TEST

#define ACCESSOR	"bbbbbbbb-0000-4000-8000-00000000000b"
#define OLD_SECRET	"cccccccc-0000-4000-8000-000000000001"
#define NEW_SECRET	"cccccccc-0000-4000-8000-000000000002"
#define TOKEN_WITH(secret) "{\"Create\":true,\"ACLToken\":{"		\
    "\"AccessorID\":\"" ACCESSOR "\",\"SecretID\":\"" secret "\"}}"

START_TEST(a_recreated_token_gets_its_new_secret)
{
	struct pair	 p;

	pair_start(&p, true);
	say(&p.one, &TOKEN_SET, TOKEN_WITH(OLD_SECRET));
	stage_start(&p.two);
	until(&p, &REPLICATION, "\"ReplicatedTokenIndex\":0", false);
	/* The secondary does not run in between, so it misses the deletion. */
	say(&p.one, &TOKEN_DELETE, "{\"TokenID\":\"" ACCESSOR "\"}");
	say(&p.one, &TOKEN_SET, TOKEN_WITH(NEW_SECRET));
	say(&p.one, &TOKEN_SET, "{\"ACLToken\":{\"Description\":\"last\"}}");
	until(&p, &TOKEN_LIST, "\"Description\":\"last\"", true);
	say(&p.two, &TOKEN_BATCH, "{\"AccessorIDs\":[\"" ACCESSOR "\"]}");
	ck_has(&p.two, NEW_SECRET);
	pair_clear(&p);
}
END_TEST

/* Creates a policy or role if id is empty.  The caller frees the result. */
static char *
set_name(struct pair *p, bool role, const char *id, const char *name)
{
	char	*text;

	xasprintf(&text, "{\"%s\":{\"ID\":\"%s\",\"Name\":\"%s\"}}",
	    role ? "Role" : "Policy", id, name);
	say(&p->one, role ? &ROLE_SET : &POLICY_SET, text);
	free(text);
	return member_of(&p->one, "ID");
}

static void
swap_names(struct pair *p, bool role)
{
	const struct how	*list = role ? &ROLE_LIST : &POLICY_LIST;
	char			*a = set_name(p, role, "", "a");
	char			*b = set_name(p, role, "", "b");
	char			*want;

	until(p, list, a, true);
	until(p, list, b, true);
	free(set_name(p, role, a, "spare"));
	free(set_name(p, role, b, "a"));
	free(set_name(p, role, a, "b"));
	xasprintf(&want, "\"ID\":\"%s\",\"Name\":\"b\"", a);
	until(p, list, want, true);
	free(want);
	xasprintf(&want, "\"ID\":\"%s\",\"Name\":\"a\"", b);
	until(p, list, want, true);
	free(want);
	free(a);
	free(b);
}

START_TEST(swapped_names_are_replicated)
{
	struct pair	 p;

	pair_start(&p, true);
	stage_start(&p.two);
	until(&p, &TOKEN_LIST, p.one.accessor, true);
	until(&p, &POLICY_LIST, "global-management", true);
	swap_names(&p, false);
	swap_names(&p, true);
	pair_clear(&p);
}
END_TEST

/* Creates an object, and edits it to one with the same hash. */
static void
edit_arrives(struct pair *p, const struct how *set, const struct how *list,
    const char *before, const char *after)
{
	const char	*kind = set == &TOKEN_SET ? "ACLToken" :
			    set == &ROLE_SET ? "Role" : "Policy";
	const char	*key = set == &TOKEN_SET ? "AccessorID" : "ID";
	char		*text, *id, *hash;

	xasprintf(&text, "{\"%s\":{\"Name\":\"n\",%s}}", kind, before);
	say(&p->one, set, text);
	free(text);
	id = member_of(&p->one, key);
	hash = member_of(&p->one, "Hash");
	until(p, list, id, true);
	xasprintf(&text, "{\"%s\":{\"%s\":\"%s\",\"Name\":\"n\",%s}}", kind,
	    key, id, after);
	say(&p->one, set, text);
	ck_has(&p->one, hash);
	until(p, list, after, true);
	free(text);
	free(hash);
	free(id);
}

START_TEST(an_edit_that_keeps_the_hash_is_replicated)
{
	const char	*service = "\"ServiceIdentities\":[{\"ServiceName\":"
			    "\"db\",\"Datacenters\":[\"dc2\"]}]";
	const char	*node = "\"NodeIdentities\":[{\"NodeName\":\"db\","
			    "\"Datacenter\":\"dc2\"}]";
	struct pair	 p;

	pair_start(&p, true);
	stage_start(&p.two);
	until(&p, &TOKEN_LIST, p.one.accessor, true);
	edit_arrives(&p, &TOKEN_SET, &TOKEN_LIST, service, node);
	edit_arrives(&p, &ROLE_SET, &ROLE_LIST, service, node);
	edit_arrives(&p, &POLICY_SET, &POLICY_LIST,
	    "\"Rules\":\"acl = \\\"write\\\"\"",
	    "\"Description\":\"acl = \\\"write\\\"\"");
	pair_clear(&p);
}
END_TEST

START_TEST(a_token_never_arrives_before_its_policy)
{
	uint64_t	 end = ev_hrtime() + UNIT_HANG_MS * NS_PER_MS;
	struct pair	 p;

	pair_start(&p, true);
	say(&p.one, &POLICY_SET, "{\"Policy\":{\"Name\":\"denies\"}}");
	say(&p.one, &ROLE_SET, "{\"Role\":{\"Name\":\"r1\",\"Policies\":"
	    "[{\"Name\":\"denies\"}]}}");
	say(&p.one, &TOKEN_SET, "{\"ACLToken\":{\"Description\":\"linked\","
	    "\"Roles\":[{\"Name\":\"r1\"}]}}");
	p.lost = "ACL.PolicyList";
	stage_start(&p.two);
	world_run(&p.two.w, 1000);
	ck_assert_ptr_null(store_acl_role_named(p.two.w.srv->store, "r1"));
	ck_assert_ptr_null(store_acl_accessor(p.two.w.srv->store,
	    p.one.accessor));
	p.lost = NULL;
	while (store_acl_accessor(p.two.w.srv->store, p.one.accessor) == NULL) {
		ck_assert(ev_hrtime() < end);
		world_run(&p.two.w, 1);
	}
	say(&p.two, &ROLE_LIST, "{}");
	ck_has(&p.two, "\"Name\":\"denies\"");
	pair_clear(&p);
}
END_TEST

START_TEST(a_local_token_is_deleted_without_replication)
{
	const char	*id = "{\"TokenID\":\"" ACCESSOR "\","
			    "\"TokenIDType\":\"accessor\"}";
	struct pair	 p;

	pair_start(&p, true);
	stage_start(&p.two);
	until(&p, &TOKEN_LIST, p.one.accessor, true);
	say(&p.two, &TOKEN_SET, "{\"Create\":true,\"ACLToken\":{\"Local\":true,"
	    "\"AccessorID\":\"" ACCESSOR "\"}}");
	p.token = "";
	say(&p.two, &TOKEN_READ, id);
	ck_has(&p.two, "\"Local\":true");
	say(&p.two, &TOKEN_DELETE, "{\"TokenID\":\"" ACCESSOR "\"}");
	ck_assert_ptr_null(store_acl_accessor(p.two.w.srv->store, ACCESSOR));
	pair_clear(&p);
}
END_TEST

#define LOST_DENY(name, prefix) "{\"Policy\":{\"ID\":\"" ACCESSOR "\","	\
    "\"Name\":\"" name "\",\"Rules\":\"keys " prefix " {policy=\\\"deny\\\"}\"}}"

/* Earlier versions have stored such policies. */
START_TEST(a_stored_policy_with_a_lost_deny_is_renamed_and_replicated)
{
	struct acl_policy	 old = {
		.id = S(ACCESSOR), .name = S("old"),
		.rules = S("keys a {policy=\"deny\"}")
	};
	struct acl_policies_set	 e = { .policies = { &old, 1, true } };
	struct wbuf		 w = { 0 };
	struct pair		 p;

	pair_start(&p, true);
	acl_policy_hash(&old);
	store_entry_acl(&w, ENTRY_ACL_POLICIES, &acl_policies_set_schema, &e);
	server_propose(p.one.w.srv, &w);
	stage_start(&p.two);
	until(&p, &POLICY_LIST, "\"Name\":\"old\"", true);
	say(&p.one, &POLICY_SET, LOST_DENY("old", "b"));
	ck_has(&p.one, "would have no effect");
	say(&p.one, &POLICY_SET, LOST_DENY("new", "a"));
	until(&p, &POLICY_LIST, "\"Name\":\"new\"", true);
	free(old.hash.p);
	wb_free(&w);
	pair_clear(&p);
}
END_TEST

UNIT_MAIN("catalogd_acl_replicate",
    a_stored_policy_with_a_lost_deny_is_renamed_and_replicated,
    an_edit_that_keeps_the_hash_is_replicated,
    a_token_never_arrives_before_its_policy,
    a_local_token_is_deleted_without_replication,
    swapped_names_are_replicated,
    a_recreated_token_gets_its_new_secret,
    clients_are_not_told_that_the_primary_has_acls_disabled,
    policies_roles_and_global_tokens_are_followed,
    local_tokens_stay_and_global_ones_are_made_in_the_primary,
    thousands_are_followed, hidden_secrets_are_not_copied,
    a_primary_that_is_away_is_asked_again_later)
