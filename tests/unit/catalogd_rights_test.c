/*
 * From a secret to what its owner may do: by a server's tables, and by asking
 * servers, who answer, refuse or are away.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/acl/rights_i.h"
#include "common/acl/acl_int.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define S(text) ((char *)(uintptr_t)(text))

/* ---- an agent and the servers that it asks ---- */

struct bench {
	struct ev		*ev;
	struct ev_timer		*soon;		/* the answer */
	struct tokens		*tokens;
	struct rights		*rights;
	struct conf_acl		 conf;
	struct conf_agent	 agent;
	struct acl_token	 token;
	struct acl_policy	 policy;
	struct acl_role		 role;
	bool			 known;		/* is there such a token? */
	bool			 cut_off;	/* the server has no leader */
	const char		*error;		/* of all calls */
	unsigned		 asked, woken;
	uint64_t		 changed;
	int64_t			 wall_ns;
	bool			 old;		/* it ignores DiscoCheck */
	unsigned		 checks, listed; /* such calls, their tokens */
	/* the call under way */
	uint8_t			 flags[ACL_CHECK_MAX];
	size_t			 nflags;
	char			 method[48];
	call_fn			*fn;
	void			*arg;
};

static void
answer_token(struct bench *b, struct wbuf *w)
{
	struct acl_token_answer	 a = { .acl = b->known ? &b->token : NULL };

	a.source_dc = S("dc1");
	a.known_leader = !b->cut_off;
	a.index = b->changed;
	a.changed = (struct bytes){ b->flags, b->nflags, b->nflags > 0 };
	schema_encode(&acl_token_answer_schema, &a, w);
}

static void
answer_policies(struct bench *b, struct wbuf *w)
{
	struct acl_policies_answer	 a = { 0 };

	a.policies.item = &b->policy;
	a.policies.n = 1;
	schema_encode(&acl_policies_answer_schema, &a, w);
}

static void
answer_roles(struct bench *b, struct wbuf *w)
{
	struct acl_roles_answer	 a = { 0 };

	a.roles.item = &b->role;
	a.roles.n = 1;
	schema_encode(&acl_roles_answer_schema, &a, w);
}

static void
on_soon(void *arg)
{
	struct bench	*b = arg;
	struct wbuf	 w;

	wb_init(&w, 0);
	if (strcmp(b->method, "ACL.TokenRead") == 0)
		answer_token(b, &w);
	else if (strcmp(b->method, "ACL.RoleResolve") == 0)
		answer_roles(b, &w);
	else
		answer_policies(b, &w);
	b->fn(b->error == NULL ? CALL_OK : CALL_ERROR, b->error, w.p, w.len,
	    b->arg);
	wb_free(&w);
}

static const struct acl_role	*own_role(const char *, void *);
static const struct acl_policy	*own_policy(const char *, void *);

static void
check_cached(struct bench *b, const struct acl_token_check_vec *cached)
{
	const struct sources	src = { own_role, own_policy, b };

	b->checks++;
	b->listed += cached->n;
	for (size_t i = 0; i < cached->n && !b->old; i++)
		b->flags[b->nflags++] = !b->known ||
		    cached->item[i].fingerprint !=
		    rights_fingerprint_of(&b->token, &src);
}

static void *
call(const char *method, struct schema *s, const void *body, uint64_t ms,
    call_fn *fn, void *fn_arg, void *route)
{
	const struct acl_token_get	*get = body;
	struct bench			*b = route;

	(void)ms;
	b->nflags = 0;
	if (s == &acl_token_get_schema && get->check)
		check_cached(b, &get->cached);
	else
		b->asked++;
	snprintf(b->method, sizeof(b->method), "%s", method);
	b->fn = fn;
	b->arg = fn_arg;
	ev_timer_set(b->soon, 1);
	return b;
}

static void
cancel(void *handle, void *route)
{
	struct bench	*b = route;

	(void)handle;
	ev_timer_stop(b->soon);
}

static int64_t
wall_ns(void *arg)
{
	return ((struct bench *)arg)->wall_ns;
}

static const struct acl_token *
own_token(const char *secret, void *arg)
{
	struct bench	*b = arg;

	/* The same token also has all secrets that start with "many". */
	return b->known && (strcmp(secret, b->token.secret) == 0 ||
	    strncmp(secret, "many", 4) == 0) ? &b->token : NULL;
}

static bool
own_has_token(const char *accessor, void *arg)
{
	struct bench	*b = arg;

	return b->known && strcmp(accessor, b->token.accessor) == 0;
}

static const struct acl_role *
own_role(const char *id, void *arg)
{
	struct bench	*b = arg;

	return strcmp(id, str_or(b->role.id, "")) == 0 ? &b->role : NULL;
}

static const struct acl_policy *
own_policy(const char *id, void *arg)
{
	struct bench	*b = arg;

	return strcmp(id, str_or(b->policy.id, "")) == 0 ? &b->policy : NULL;
}

static uint64_t
changed(void *arg)
{
	return ((struct bench *)arg)->changed;
}

static struct acl_link	to_policy = { .id = S("p1") }, to_role = { .id = S("r1") };

/* A token that may read the keys below "a". */
static void
setup(struct bench *b, bool server, const char *down)
{
	struct rights_ops	 ops = { .call = call, .cancel = cancel,
				    .route = b, .wall_ns = wall_ns, .arg = b };

	memset(b, 0, sizeof(*b));
	b->ev = ev_new();
	b->soon = ev_timer_new(b->ev, on_soon, b);
	b->wall_ns = 1000 * NS_PER_S;
	b->known = true;
	b->policy.id = S("p1");
	b->policy.name = S("keys");
	b->policy.rules = S("key_prefix \"a\" { policy = \"read\" }");
	b->policy.modify_index = 5;
	b->token.accessor = S("the-accessor");
	b->token.secret = S("the-secret");
	b->token.policies.item = &to_policy;
	b->token.policies.n = 1;
	b->token.modify_index = 6;
	b->conf.enabled = true;
	b->conf.down_policy = S(down);
	b->conf.token_ttl = b->conf.policy_ttl = 3600 * NS_PER_S;
	b->conf.agent_master = S("the-master");
	b->agent.node_name = S("node1");
	b->agent.datacenter = S("dc1");
	b->agent.server = server;
	if (server) {
		ops.token = own_token;
		ops.has_token = own_has_token;
		ops.role = own_role;
		ops.policy = own_policy;
		ops.changed = changed;
	}
	b->tokens = tokens_new("");
	tokens_configure(b->tokens, &b->conf);
	b->rights = rights_new(b->ev, &ops, b->tokens);
	rights_configure(b->rights, &b->agent, &b->conf);
}

static void
teardown(struct bench *b)
{
	rights_free(b->rights);
	tokens_free(b->tokens);
	ev_timer_free(b->soon);
	ev_free(b->ev);
}

static void
on_woken(void *arg)
{
	struct bench	*b = arg;

	b->woken++;
	ev_stop(b->ev);
}

/* What the secret's owner may, after as many questions as it takes; "" or why
 * not. */
static const char *
find(struct bench *b, const char *secret, const struct acl **acl)
{
	const char		*why = "";
	enum rights_found	 found;

	while ((found = rights_find(b->rights, secret, acl, &why)) ==
	    RIGHTS_ASKING) {
		rights_wait(b->rights, secret, on_woken, b);
		ev_run(b->ev);
	}
	return found == RIGHTS_KNOWN ? "" : why;
}

static bool
reads(struct bench *b, const char *secret, const char *key)
{
	const struct acl	*acl;
	bool			 yes;

	ck_assert_str_eq(find(b, secret, &acl), "");
	yes = acl_allows(acl, ACL_KEY, MAY_READ, key);
	acl_drop(acl);
	return yes;
}

static void
on_time(void *arg)
{
	ev_stop(arg);
}

/* From now on what is known is soon asked for again. */
static void
forget_soon(struct bench *b)
{
	b->conf.token_ttl = b->conf.policy_ttl = 0;
	rights_configure(b->rights, &b->agent, &b->conf);
}

static void
pass(struct bench *b, uint64_t ms)
{
	struct ev_timer	*t = ev_timer_new(b->ev, on_time, b->ev);

	ev_timer_set(t, ms);
	ev_run(b->ev);
	ev_timer_free(t);
}

/* ---- servers are asked ---- */

START_TEST(an_agent_asks_once_for_a_while)
{
	struct bench	b;

	setup(&b, false, "extend-cache");
	ck_assert(reads(&b, "the-secret", "a/b"));
	ck_assert(!reads(&b, "the-secret", "b"));
	ck_assert_uint_eq(b.asked, 2);		/* the token, its policy */
	forget_soon(&b);
	ck_assert(reads(&b, "the-secret", "a/b"));
	pass(&b, 60);
	ck_assert(reads(&b, "the-secret", "a/b"));
	ck_assert_uint_ge(b.asked, 6);
	teardown(&b);
}
END_TEST

START_TEST(a_role_brings_its_policies)
{
	struct bench	b;

	setup(&b, false, "extend-cache");
	b.token.policies.n = 0;
	b.token.roles.item = &to_role;
	b.token.roles.n = 1;
	b.role.id = S("r1");
	b.role.policies.item = &to_policy;
	b.role.policies.n = 1;
	ck_assert(reads(&b, "the-secret", "a/b"));
	ck_assert_uint_eq(b.asked, 3);
	teardown(&b);
}
END_TEST

START_TEST(an_unknown_token_is_refused_by_name)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, false, "extend-cache");
	b.known = false;
	ck_assert_str_eq(find(&b, "guess", &acl), "ACL not found");
	b.error = "rpc error making call: ACL not found";
	ck_assert_str_eq(find(&b, "other", &acl), "ACL not found");
	teardown(&b);
}
END_TEST

START_TEST(a_new_token_works_soon_after_its_server_has_it)
{
	const struct acl	*acl;
	struct bench		 b;
	uint64_t		 start;

	setup(&b, false, "extend-cache");
	b.known = false;
	start = ev_now(b.ev);
	while (ev_now(b.ev) - start < 1000) {
		ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
		pass(&b, 2);
	}
	/* The lookups are at least 100 ms apart, and become rarer. */
	ck_assert_uint_le(b.asked, 8);
	b.known = true;
	pass(&b, (ev_now(b.ev) - start) / 2 + 10);
	ck_assert(reads(&b, "the-secret", "a/b"));
	teardown(&b);
}
END_TEST

START_TEST(servers_without_acls_are_believed)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, false, "deny");
	b.error = "ACL support disabled";
	ck_assert_str_eq(find(&b, "the-secret", &acl), "");
	ck_assert(acl_is_manager(acl));
	acl_drop(acl);
	teardown(&b);
}
END_TEST

/* What was known before the servers went away, and what was not. */
START_TEST(the_down_policy_decides_without_servers)
{
	static const struct {
		const char	*policy;
		bool		 known, unknown;
	} t[] = {
		{ "extend-cache", true, false }, { "async-cache", true, false },
		{ "allow", true, true }, { "deny", false, false },
	};
	struct bench	b;
	size_t		i;

	for (i = 0; i < NELEM(t); i++) {
		setup(&b, false, t[i].policy);
		forget_soon(&b);
		ck_assert(reads(&b, "the-secret", "a/b"));
		b.error = "No known Consul servers";
		pass(&b, 60);
		ck_assert_int_eq(reads(&b, "the-secret", "a/b"),
		    strcmp(t[i].policy, "deny") != 0);
		/* async-cache has only begun to ask. */
		pass(&b, 20);
		ck_assert_int_eq(reads(&b, "the-secret", "a/b"), t[i].known);
		ck_assert_int_eq(reads(&b, "never seen", "a/b"), t[i].unknown);
		teardown(&b);
	}
}
END_TEST

START_TEST(a_huge_secret_does_not_trigger_the_down_policy)
{
	static char		 secret[1100 * 1024];
	const struct acl	*acl;
	struct bench		 b;

	memset(secret, 'a', sizeof(secret) - 1);
	setup(&b, false, "allow");
	b.error = "request too large";
	ck_assert_str_eq(find(&b, secret, &acl), "ACL not found");
	teardown(&b);
}
END_TEST

START_TEST(the_master_token_needs_no_servers)
{
	const struct acl	*acl;
	const char		*why;
	struct bench		 b;

	setup(&b, false, "deny");
	b.error = "No known Consul servers";
	ck_assert_int_eq(rights_find_own(b.rights, "the-master", &acl, &why),
	    RIGHTS_KNOWN);
	ck_assert(acl_allows(acl, ACL_AGENT, MAY_WRITE, "node1"));
	ck_assert(!acl_allows(acl, ACL_AGENT, MAY_WRITE, "node2"));
	ck_assert(acl_allows(acl, ACL_NODE, MAY_READ, "node2"));
	ck_assert(!acl_allows(acl, ACL_KEY, MAY_READ, "a"));
	acl_drop(acl);
	/* The servers know nothing of it. */
	ck_assert_int_eq(rights_find(b.rights, "the-master", &acl, &why),
	    RIGHTS_ASKING);
	teardown(&b);
}
END_TEST

/* ---- a server's own tables ---- */

START_TEST(a_server_knows_by_itself)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	ck_assert(reads(&b, "the-secret", "a/b"));
	ck_assert_str_eq(find(&b, "guess", &acl), "ACL not found");
	ck_assert_uint_eq(b.asked, 0);
	b.known = false;
	b.changed++;
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	teardown(&b);
}
END_TEST

/* Whoever waits is told apart by the pointer: the same rights are the same. */
START_TEST(rights_are_others_only_when_their_rows_are)
{
	const struct acl	*one, *two;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	find(&b, "the-secret", &one);
	b.changed++;			/* somebody else's token */
	find(&b, "the-secret", &two);
	ck_assert_ptr_eq(one, two);
	acl_drop(two);
	b.policy.rules = S("key_prefix \"b\" { policy = \"read\" }");
	b.policy.modify_index++;
	b.changed++;
	find(&b, "the-secret", &two);
	ck_assert_ptr_ne(one, two);
	ck_assert(acl_allows(two, ACL_KEY, MAY_READ, "b"));
	acl_drop(one);
	acl_drop(two);
	teardown(&b);
}
END_TEST

START_TEST(a_token_ends_at_its_time)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	b.token.expires = gotime_of(1001 * NS_PER_S);
	ck_assert(reads(&b, "the-secret", "a/b"));
	b.wall_ns = 1002 * NS_PER_S;
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	teardown(&b);
}
END_TEST

START_TEST(a_policy_of_another_datacenter_counts_for_nothing)
{
	char		*dcs[] = { S("dc2") };
	struct bench	 b;

	setup(&b, true, "extend-cache");
	b.policy.datacenters.item = dcs;
	b.policy.datacenters.n = 1;
	ck_assert(!reads(&b, "the-secret", "a/b"));
	teardown(&b);
}
END_TEST

START_TEST(without_acls_all_is_allowed)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	b.conf.enabled = false;
	rights_configure(b.rights, &b.agent, &b.conf);
	ck_assert_str_eq(find(&b, "guess", &acl), "");
	ck_assert(acl_allows(acl, ACL_ACL, MAY_WRITE, ""));
	acl_drop(acl);
	teardown(&b);
}
END_TEST

/* ---- revocation ---- */

START_TEST(no_down_policy_revives_a_deleted_or_expired_token)
{
	static const char *const policies[] = {
		"extend-cache", "async-cache", "allow", "deny"
	};
	const struct acl	*acl;
	struct bench		 b;
	size_t			 i;

	for (i = 0; i < 2 * NELEM(policies); i++) {
		setup(&b, false, policies[i / 2]);
		b.token.expires = gotime_of(1001 * NS_PER_S);
		ck_assert(reads(&b, "the-secret", "a/b"));
		if (i % 2 == 0)
			rights_not_found(b.rights, "the-secret");
		else
			b.wall_ns = 1002 * NS_PER_S;
		b.error = "No known Consul servers";
		forget_soon(&b);
		ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
		ck_assert_ptr_null(rights_last(b.rights, "the-secret"));
		teardown(&b);
	}
}
END_TEST

START_TEST(a_server_without_a_leader_does_not_revive_a_token)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, false, "extend-cache");
	b.cut_off = true;
	ck_assert(reads(&b, "the-secret", "a/b"));
	rights_not_found(b.rights, "the-secret");
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	/* A restore can bring the token back. */
	b.cut_off = false;
	forget_soon(&b);
	ck_assert(reads(&b, "the-secret", "a/b"));
	teardown(&b);
}
END_TEST

START_TEST(a_background_refresh_does_not_delay_a_new_token)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, false, "extend-cache");
	b.known = false;
	while (rights_follow(b.rights, "the-secret", &acl, NULL) !=
	    RIGHTS_REFUSED)
		pass(&b, 2);
	b.known = true;
	ck_assert(reads(&b, "the-secret", "a/b"));
	teardown(&b);
}
END_TEST

/* The decoder turns a NUL byte into a question mark. */
START_TEST(a_policy_that_does_not_parse_denies_everything)
{
	struct bench	b;

	setup(&b, true, "extend-cache");
	b.conf.default_allow = true;
	rights_configure(b.rights, &b.agent, &b.conf);
	b.policy.rules = S("? key_prefix \"a\" { policy = \"deny\" }");
	ck_assert(!reads(&b, "the-secret", "a/b"));
	teardown(&b);
}
END_TEST

/* ---- secondary datacenters ---- */

static void
move_to_secondary(struct bench *b)
{
	b->agent.datacenter = S("dc2");
	b->agent.primary_datacenter = S("dc1");
	rights_configure(b->rights, &b->agent, &b->conf);
}

START_TEST(a_local_token_is_valid_only_in_its_datacenter)
{
	const struct acl	*acl;
	struct bench		 b;

	for (int server = 0; server <= 1; server++) {
		setup(&b, server, "extend-cache");
		b.token.local = true;
		ck_assert(reads(&b, "the-secret", "a/b"));
		move_to_secondary(&b);
		/* The primary has this secret, and the local tables do not. */
		ck_assert_str_eq(find(&b, "remote", &acl), "ACL not found");
		b.token.local = false;
		ck_assert(reads(&b, "global", "a/b"));
		teardown(&b);
	}
}
END_TEST

START_TEST(only_a_client_believes_that_acls_are_disabled)
{
	static const struct {
		const char	*error;
		bool		 server, allowed;
	} t[] = {
		{ "rpc error making call: ACL support disabled", false, true },
		{ "rpc error making call: ACL support disabled", true, false },
		{ "ACL support disabled", true, false },
		{ "rpc error making call: rpc error making call: "
		    "ACL support disabled", false, false },
		{ "invalid token \"ACL support disabled\"", false, false }
	};
	struct bench	b;

	for (size_t i = 0; i < NELEM(t); i++) {
		setup(&b, t[i].server, "extend-cache");
		move_to_secondary(&b);
		b.error = t[i].error;
		ck_assert_int_eq(reads(&b, "guess", "a/b"), t[i].allowed);
		teardown(&b);
	}
}
END_TEST

START_TEST(copied_tokens_do_not_count_once_replication_is_off)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	b.conf.replicate_tokens = true;
	move_to_secondary(&b);
	b.error = "ACL not found";
	ck_assert(reads(&b, "the-secret", "a/b"));
	b.conf.replicate_tokens = false;
	rights_configure(b.rights, &b.agent, &b.conf);
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	b.token.local = true;
	b.changed++;
	ck_assert(reads(&b, "the-secret", "a/b"));
	teardown(&b);
}
END_TEST

/* ---- the cache ---- */

static const struct acl *
find_numbered(struct bench *b, const char *prefix, unsigned number)
{
	const struct acl	*acl = NULL;
	char			 secret[32];

	snprintf(secret, sizeof(secret), "%s%u", prefix, number);
	find(b, secret, &acl);
	return acl;
}

START_TEST(tokens_share_their_rules)
{
	struct acl_node_identity node = { .node = S("node7"),
				    .datacenter = S("dc1") };
	const struct acl	*one, *two, *three;
	struct bench		 b;

	for (int server = 0; server < 2; server++) {
		setup(&b, server, "extend-cache");
		one = find_numbered(&b, "many", 1);
		b.token.accessor = S("another");
		two = find_numbered(&b, "many", 2);
		b.token.node_identities.item = &node;
		b.token.node_identities.n = 1;
		three = find_numbered(&b, "many", 3);
		ck_assert_str_eq(acl_accessor(one), "the-accessor");
		ck_assert_str_eq(acl_accessor(two), "another");
		ck_assert_ptr_eq(one->part[0].rules, two->part[0].rules);
		ck_assert_ptr_eq(one->part[0].rules, three->part[0].rules);
		ck_assert(!acl_allows(two, ACL_NODE, MAY_WRITE, "node7"));
		ck_assert(acl_allows(three, ACL_NODE, MAY_WRITE, "node7"));
		acl_drop(three);
		node.node = S("node8");
		three = find_numbered(&b, "many", 4);
		ck_assert(!acl_allows(three, ACL_NODE, MAY_WRITE, "node7"));
		node.node = S("node7");
		/* Calls can hold permissions for longer than the cache. */
		teardown(&b);
		acl_drop(one);
		acl_drop(two);
		acl_drop(three);
	}
}
END_TEST

START_TEST(identities_stay_out_of_the_shared_policy)
{
	struct acl_node_identity nodes[] = {
		{ .node = S("node8"), .datacenter = S("dc1") },
		{ .node = S("node7"), .datacenter = S("dc1") }
	};
	const struct acl	*with, *without;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	b.token.node_identities.item = nodes;
	b.token.node_identities.n = NELEM(nodes);
	with = find_numbered(&b, "many", 1);
	b.token.node_identities.n = 0;
	without = find_numbered(&b, "many", 2);
	ck_assert_uint_eq(with->nparts, without->nparts + 1);
	for (size_t i = 0; i < NELEM(nodes); i++) {
		ck_assert(acl_allows(with, ACL_NODE, MAY_WRITE, nodes[i].node));
		ck_assert(!acl_allows(without, ACL_NODE, MAY_WRITE,
		    nodes[i].node));
	}
	acl_drop(with);
	acl_drop(without);
	teardown(&b);
}
END_TEST

/* Each step changes one thing while the previous rules are still in use. */
START_TEST(only_equal_rules_are_shared)
{
	const struct acl	*held[4];
	struct bench		 b;
	char			*why;

	setup(&b, true, "extend-cache");
	b.policy.rules = S("key \"a\" { policy = \"read\" }");
	held[0] = find_numbered(&b, "many", 0);
	ck_assert(!acl_allows(held[0], ACL_KEY, MAY_READ, "ab"));
	b.policy.syntax = 1;
	held[1] = find_numbered(&b, "many", 1);
	ck_assert(acl_allows(held[1], ACL_KEY, MAY_READ, "ab"));
	b.policy.name = S("renamed");
	held[2] = find_numbered(&b, "many", 2);
	why = acl_explain(held[2], ACL_KEY, MAY_READ, "a");
	ck_assert_ptr_nonnull(strstr(why, "policy renamed "));
	free(why);
	ck_assert(!acl_allows(held[2], ACL_KEY, MAY_READ, "z"));
	b.conf.default_allow = true;
	rights_configure(b.rights, &b.agent, &b.conf);
	held[3] = find_numbered(&b, "many", 2);
	ck_assert(acl_allows(held[3], ACL_KEY, MAY_READ, "z"));
	for (size_t i = 0; i < NELEM(held); i++)
		acl_drop(held[i]);
	teardown(&b);
}
END_TEST

START_TEST(a_restored_policy_can_have_the_same_index)
{
	uint8_t		 hash[] = { 1 };
	struct bench	 b;

	setup(&b, true, "extend-cache");
	b.policy.hash = (struct bytes){ .p = hash, .n = sizeof(hash) };
	ck_assert(reads(&b, "the-secret", "a"));
	b.policy.rules = S("key_prefix \"b\" { policy = \"read\" }");
	hash[0]++;
	b.changed++;
	ck_assert(!reads(&b, "the-secret", "a"));
	ck_assert(reads(&b, "the-secret", "b"));
	teardown(&b);
}
END_TEST

/* An entry that was evicted comes back as another object. */
START_TEST(neither_tokens_nor_guesses_evict_a_token)
{
	const struct acl	*before, *after;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	before = find_numbered(&b, "many", 0);
	for (unsigned i = 1; i < 10000; i++) {
		acl_drop(find_numbered(&b, "many", i));
		acl_drop(find_numbered(&b, "guess", i));
	}
	after = find_numbered(&b, "many", 0);
	ck_assert_ptr_eq(before, after);
	acl_drop(before);
	acl_drop(after);
	teardown(&b);
}
END_TEST

START_TEST(guesses_do_not_evict_a_revocation)
{
	const struct acl	*acl;
	struct bench		 b;
	char			 secret[32];

	setup(&b, false, "allow");
	ck_assert(reads(&b, "the-secret", "a"));
	rights_not_found(b.rights, "the-secret");
	rights_not_found(b.rights, "guess");
	for (unsigned i = 0; i < 5000; i++) {
		snprintf(secret, sizeof(secret), "guess%u", i);
		rights_not_found(b.rights, secret);
	}
	b.error = "No known Consul servers";
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	/* The oldest guess is forgotten, so their number is bounded. */
	ck_assert(reads(&b, "guess", "a"));
	teardown(&b);
}
END_TEST

/* ---- silent servers ---- */

/* Returns whether the token may read the key, without running the loop. */
static bool
reads_at_once(struct bench *b, const char *secret, const char *key)
{
	const struct acl	*acl;
	const char		*why;
	bool			 yes;

	ck_assert_int_eq(rights_find(b->rights, secret, &acl, &why),
	    RIGHTS_KNOWN);
	yes = acl_allows(acl, ACL_KEY, MAY_READ, key);
	acl_drop(acl);
	return yes;
}

static bool
must_wait(struct bench *b, const char *secret)
{
	const struct acl	*acl;
	const char		*why;
	enum rights_found	 found;

	if ((found = rights_find(b->rights, secret, &acl, &why)) == RIGHTS_KNOWN)
		acl_drop(acl);
	return found == RIGHTS_ASKING;
}

static void
check_silence(const char *policy, bool released)
{
	struct bench		 b;
	const struct acl	*acl;
	const char		*why;

	setup(&b, false, policy);
	ck_assert(reads(&b, "the-secret", "a"));
	rights_configure(b.rights, &b.agent, &b.conf);
	ck_assert(must_wait(&b, "the-secret"));
	rights_wait(b.rights, "the-secret", on_woken, &b);
	b.woken = 0;
	rights_silent(b.rights, true);
	ck_assert_uint_eq(b.woken, released);
	ck_assert(must_wait(&b, "the-secret") == !released);
	if (released) {
		ck_assert(reads_at_once(&b, "the-secret", "a"));
		ck_assert(!reads_at_once(&b, "the-secret", "b"));
	}
	/* The lookup that was under way reports that the token is deleted. */
	b.known = false;
	ck_assert_uint_eq(b.asked, 3);
	on_soon(&b);
	ck_assert_int_eq(rights_find(b.rights, "the-secret", &acl, &why),
	    RIGHTS_REFUSED);
	ck_assert(must_wait(&b, "never-seen"));
	teardown(&b);
}

START_TEST(silence_releases_only_cached_tokens_and_the_lookup_continues)
{
	check_silence("extend-cache", true);
	check_silence("deny", false);
	check_silence("allow", true);
}
END_TEST

START_TEST(a_new_token_outlasts_a_short_silence)
{
	struct bench	b;

	setup(&b, false, "extend-cache");
	ck_assert(must_wait(&b, "the-secret"));
	rights_wait(b.rights, "the-secret", on_woken, &b);
	rights_silent(b.rights, true);
	ck_assert_uint_eq(b.woken, 0);
	ck_assert(reads(&b, "the-secret", "a"));
	teardown(&b);
}
END_TEST

/* ---- idle tokens ---- */

#define TTL_MS	4000

static void
setup_idle(struct bench *b, bool old)
{
	unit_clock_start();
	setup(b, false, "extend-cache");
	b->old = old;
	b->conf.token_ttl = TTL_MS * NS_PER_MS;
	rights_configure(b->rights, &b->agent, &b->conf);
}

START_TEST(an_outage_does_not_undo_the_revocation_of_an_idle_token)
{
	uint8_t			 hash[] = { 1 };
	const struct acl	*acl;
	struct bench		 b;

	setup_idle(&b, false);
	for (int old = 0; old <= 1; old++) {
		b.old = old;
		b.known = true;
		b.error = NULL;
		b.policy.rules = S("key_prefix \"a\" { policy = \"read\" }");
		b.policy.hash.n = 0;
		pass(&b, TTL_MS);
		ck_assert(reads(&b, "the-secret", "a"));
		pass(&b, 2 * TTL_MS);
		b.policy.rules = S("key_prefix \"b\" { policy = \"read\" }");
		b.policy.hash = (struct bytes){ hash, sizeof(hash), true };
		b.changed += !old;
		pass(&b, TTL_MS);
		b.error = "No known Consul servers";
		ck_assert(reads(&b, "the-secret", "b"));
		ck_assert(!reads(&b, "the-secret", "a"));
		b.error = NULL;
		b.known = false;
		b.changed++;
		pass(&b, TTL_MS);
		b.error = "No known Consul servers";
		ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	}
	teardown(&b);
}
END_TEST

START_TEST(idle_tokens_cost_no_lookups)
{
	const unsigned	n = 2 * ACL_CHECK_MAX + 1;
	struct bench	b;

	setup_idle(&b, false);
	b.conf.token_ttl = 3600 * NS_PER_S;
	rights_configure(b.rights, &b.agent, &b.conf);
	for (unsigned i = 0; i < n; i++)
		acl_drop(find_numbered(&b, "many", i));
	b.conf.token_ttl = TTL_MS * NS_PER_MS;
	rights_configure(b.rights, &b.agent, &b.conf);
	b.asked = 0;
	pass(&b, TTL_MS);
	ck_assert_uint_eq(b.listed, n);
	b.checks = 0;
	pass(&b, 2 * TTL_MS);
	ck_assert_uint_le(b.checks, 3);
	ck_assert_uint_eq(b.listed, n);
	/* Another token has changed. */
	b.changed++;
	pass(&b, 2 * TTL_MS);
	ck_assert_uint_eq(b.listed, 2 * n);
	ck_assert_uint_eq(b.asked, 0);
	teardown(&b);
}
END_TEST

/* ---- deleted tokens ---- */

#define MINUTE_MS	UINT64_C(60000)
#define HOUR_MS		(60 * MINUTE_MS)

static void
age_entries(struct bench *b, uint64_t ms)
{
	const uint8_t	 first[DIGEST_LEN] = { 0 };
	struct found	*f;

	for (f = rights_entry_from(b->rights, first); f != NULL;
	    f = rights_entry_next(f))
		f->used_ms -= ms;
	b->rights->swept_ms -= ms;
}

/* Makes all entries older, and then uses the cache for another secret. */
static void
idle_for(struct bench *b, uint64_t ms)
{
	age_entries(b, ms);
	(void)rights_last(b->rights, "guess");
}

START_TEST(a_server_releases_only_deleted_tokens)
{
	struct bench	b;
	size_t		size;

	setup(&b, true, "extend-cache");
	size = acl_cache_size(b.rights->shared);
	for (unsigned i = 0; i < 100; i++)
		acl_drop(find_numbered(&b, "many", i));
	b.changed++;
	idle_for(&b, 2 * MINUTE_MS);
	ck_assert_uint_eq(b.rights->valid.n, 100);
	b.known = false;
	b.changed++;
	idle_for(&b, 2 * MINUTE_MS);
	ck_assert_uint_eq(b.rights->valid.n + b.rights->revoked.n, 0);
	ck_assert_uint_eq(acl_cache_size(b.rights->shared), size);
	teardown(&b);
}
END_TEST

START_TEST(an_outage_does_not_revive_a_released_local_token)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, true, "allow");
	move_to_secondary(&b);
	b.token.local = true;
	ck_assert(reads(&b, "the-secret", "a"));
	b.known = false;
	b.changed++;
	idle_for(&b, 2 * MINUTE_MS);
	ck_assert_uint_eq(b.rights->valid.n, 0);
	b.error = "No path to datacenter";
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	teardown(&b);
}
END_TEST

START_TEST(a_sweep_never_frees_the_entry_that_is_looked_up)
{
	const struct acl	*acl;
	struct bench		 b;

	setup(&b, true, "extend-cache");
	move_to_secondary(&b);
	b.token.local = true;
	ck_assert(reads(&b, "the-secret", "a"));
	for (unsigned i = 0; i < 5000; i++)
		acl_drop(find_numbered(&b, "many", i));
	b.known = false;
	b.changed++;
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	age_entries(&b, 2 * MINUTE_MS);
	(void)rights_last(b.rights, "the-secret");
	ck_assert_uint_eq(b.rights->valid.n, 0);
	ck_assert_uint_eq(b.rights->revoked.n + b.rights->unknown.n, 4097);
	teardown(&b);
}
END_TEST

START_TEST(revocations_are_bounded_and_evict_no_token)
{
	struct bench	b;
	char		secret[32];

	unit_clock_start();
	setup(&b, false, "extend-cache");
	ck_assert(reads(&b, "the-secret", "a"));
	idle_for(&b, 2 * HOUR_MS);
	for (unsigned i = 0; i < 5000; i++) {
		(void)snprintf(secret, sizeof(secret), "job%u", i);
		ck_assert(reads(&b, secret, "a"));
		rights_not_found(b.rights, secret);
	}
	ck_assert_uint_eq(b.rights->revoked.n, 4096);
	ck_assert_uint_eq(b.rights->valid.n, 1);
	idle_for(&b, 71 * HOUR_MS);
	ck_assert_uint_eq(b.rights->revoked.n, 4096);
	idle_for(&b, 2 * HOUR_MS);
	ck_assert_uint_eq(b.rights->revoked.n, 0);
	b.error = "No known Consul servers";
	ck_assert(reads(&b, "the-secret", "a"));
	teardown(&b);
}
END_TEST

START_TEST(down_policy_allow_keeps_old_and_many_revocations)
{
	const struct acl	*acl;
	struct bench		 b;
	char			 secret[32];

	unit_clock_start();
	setup(&b, false, "allow");
	ck_assert(reads(&b, "the-secret", "a"));
	rights_not_found(b.rights, "the-secret");
	rights_not_found(b.rights, "deleted-before-its-first-use");
	idle_for(&b, 100 * HOUR_MS);
	b.error = "No known Consul servers";
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	ck_assert_str_eq(find(&b, "deleted-before-its-first-use", &acl),
	    "ACL not found");
	b.error = NULL;
	for (unsigned i = 0; i < 5000; i++) {
		(void)snprintf(secret, sizeof(secret), "job%u", i);
		ck_assert(reads(&b, secret, "a"));
		rights_not_found(b.rights, secret);
	}
	b.error = "No known Consul servers";
	ck_assert_str_eq(find(&b, "the-secret", &acl), "ACL not found");
	idle_for(&b, 2 * HOUR_MS);
	ck_assert_uint_eq(b.rights->revoked.n, 4096);
	teardown(&b);
}
END_TEST

UNIT_MAIN("catalogd_rights",
    down_policy_allow_keeps_old_and_many_revocations,
    a_server_releases_only_deleted_tokens,
    an_outage_does_not_revive_a_released_local_token,
    a_sweep_never_frees_the_entry_that_is_looked_up,
    revocations_are_bounded_and_evict_no_token,
    an_outage_does_not_undo_the_revocation_of_an_idle_token,
    idle_tokens_cost_no_lookups,
    silence_releases_only_cached_tokens_and_the_lookup_continues,
    a_new_token_outlasts_a_short_silence,
    identities_stay_out_of_the_shared_policy,
    tokens_share_their_rules, only_equal_rules_are_shared,
    a_restored_policy_can_have_the_same_index,
    neither_tokens_nor_guesses_evict_a_token, guesses_do_not_evict_a_revocation,
    copied_tokens_do_not_count_once_replication_is_off,
    only_a_client_believes_that_acls_are_disabled,
    a_local_token_is_valid_only_in_its_datacenter,
    a_new_token_works_soon_after_its_server_has_it,
    no_down_policy_revives_a_deleted_or_expired_token,
    a_server_without_a_leader_does_not_revive_a_token,
    a_background_refresh_does_not_delay_a_new_token,
    a_policy_that_does_not_parse_denies_everything,
    an_agent_asks_once_for_a_while,
    a_role_brings_its_policies, an_unknown_token_is_refused_by_name,
    servers_without_acls_are_believed, the_down_policy_decides_without_servers,
    a_huge_secret_does_not_trigger_the_down_policy,
    the_master_token_needs_no_servers, a_server_knows_by_itself,
    rights_are_others_only_when_their_rows_are, a_token_ends_at_its_time,
    a_policy_of_another_datacenter_counts_for_nothing,
    without_acls_all_is_allowed)
