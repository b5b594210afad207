/*
 * ACL.Token*, ACL.Policy* and ACL.Role* through server.h: what is made of a
 * request, and what each wrong one is told.  Requests and answers stand here as
 * JSON; the words are those of a Consul 1.8.7 that was asked the same.
 */
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/method.h"
#include "catalogd/server/core/propose.h"
#include "catalogd/server/core/state.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/types/autopilot.h"
#include "tests/unit/catalogd_acl_stage.h"

#define NONE	"11111111-2222-3333-4444-555555555555"
#define ANON	"00000000-0000-0000-0000-000000000002"
#define CONFIGURED "22222222-3333-4444-5555-666666666666"

/* A policy with those rules, and a token that has it: its secret. */
static char *
token_that(struct stage *t, const char *policy, const char *rules)
{
	char	*text;

	xasprintf(&text, "{\"Policy\":{\"Name\":\"%s\",\"Rules\":\"%s\"}}",
	    policy, rules);
	say(t, &POLICY_SET, text);
	free(text);
	xasprintf(&text, "{\"ACLToken\":{\"Policies\":[{\"Name\":\"%s\"}]}}",
	    policy);
	say(t, &TOKEN_SET, text);
	free(text);
	return member_of(t, "SecretID");
}

/* ---- the first token ---- */

START_TEST(there_is_one_first_token)
{
	struct stage	 t;

	stage_setup(&t, "");
	ck_has(&t, "\"Description\":\"Bootstrap Token (Global Management)\"");
	ck_has(&t, "\"Policies\":[{\"ID\":\"00000000-0000-0000-0000-"
	    "000000000001\",\"Name\":\"global-management\"}]");
	ck_has(&t, "\"Hash\":\"oyrov6+GFLjo/KZAfqgxF/X4J/3LX0435DOBy9V22I0=\"");
	say(&t, &BOOTSTRAP, "{}");
	ck_has(&t, "ACL bootstrap no longer allowed (reset index: ");
	stage_clear(&t);
}
END_TEST

static void
put_file(const char *dir, const char *name, const char *text)
{
	char	 path[128];

	snprintf(path, sizeof(path), "%s/%s", dir, name);
	ck_assert_int_eq(file_write_atomic(path, text, strlen(text), 0600), 0);
}

/* An agent shows its token to a new server as soon as that leads. */
START_TEST(the_configured_token_is_waited_for_while_it_is_made)
{
	struct stage	 t;

	stage_init(&t, "");
	t.w.conf.acl.master = xstrdup(CONFIGURED);
	stage_launch(&t);
	say_as(&t, CONFIGURED, &TOKEN_LIST, "{}");
	ck_has(&t, "\"Description\":\"Master Token\"");
	ck_assert_str_eq(say_as(&t, "nobody's", &TOKEN_LIST, "{}"),
	    "ACL not found");
	stage_clear(&t);
}
END_TEST

START_TEST(a_file_allows_another_first_token_once)
{
	char		 dir[64], index[32];
	struct stage	 t;

	unit_dir_make(dir, sizeof(dir));
	stage_setup(&t, dir);
	say(&t, &BOOTSTRAP, "{}");
	snprintf(index, sizeof(index), "%s", strstr(t.said, "index: ") + 7);
	put_file(dir, "acl-bootstrap-reset", "999999\n");
	say(&t, &BOOTSTRAP, "{}");
	ck_has(&t, "Invalid bootstrap reset index (specified 999999, reset "
	    "index: ");
	put_file(dir, "acl-bootstrap-reset", "what?");
	say(&t, &BOOTSTRAP, "{}");
	ck_has(&t, "ACL bootstrap no longer allowed");
	put_file(dir, "acl-bootstrap-reset", index);
	say(&t, &BOOTSTRAP, "{}");
	ck_has(&t, "\"AccessorID\"");
	ck_assert_uint_eq(unit_dir_files(dir, "acl-bootstrap-reset", NULL, 0),
	    0);
	say(&t, &BOOTSTRAP, "{}");
	ck_has(&t, "ACL bootstrap no longer allowed");
	stage_clear(&t);
	unit_dir_remove(dir);
}
END_TEST

START_TEST(nothing_is_answered_while_access_control_is_off)
{
	static const char *const methods[] = {
		"ACL.BootstrapTokens", "ACL.TokenRead", "ACL.TokenSet",
		"ACL.TokenClone", "ACL.TokenDelete", "ACL.TokenList",
		"ACL.TokenBatchRead", "ACL.PolicyRead", "ACL.PolicyBatchRead",
		"ACL.PolicySet", "ACL.PolicyDelete", "ACL.PolicyList",
		"ACL.PolicyResolve", "ACL.RoleRead", "ACL.RoleBatchRead",
		"ACL.RoleSet", "ACL.RoleDelete", "ACL.RoleList",
		"ACL.RoleResolve"
	};
	struct answer	 a;
	struct world	 w;

	world_setup(&w);
	for (size_t i = 0; i < NELEM(methods); i++) {
		begin_bytes(&w, methods[i], "\x80", 1, &a);
		await(&a);
		ck_assert_pstr_eq(a.error, "ACL support disabled");
		answer_clear(&a);
	}
	world_clear(&w);
}
END_TEST

/* ---- tokens ---- */

#define TOKEN(text)	"{\"ACLToken\":{" text "}}"

START_TEST(wrong_tokens_are_refused_in_consuls_words)
{
	static const struct { const char *request, *error; } c[] = {
		{ TOKEN("\"Policies\":[{\"Name\":\"nosuch\"}]"),
		    "No such ACL policy with name \"nosuch\"" },
		{ TOKEN("\"Policies\":[{}]"),
		    "No such ACL policy with name \"\"" },
		{ TOKEN("\"Policies\":[{\"ID\":\"" NONE "\"}]"),
		    "No such ACL policy with ID \"" NONE "\"" },
		{ TOKEN("\"Policies\":[{\"ID\":\"xyz\"}]"),
		    "Error looking up policy for id \"xyz\": failed acl policy "
		    "lookup: index error: UUID must be 36 characters" },
		{ TOKEN("\"Roles\":[{\"Name\":\"nosuch\"}]"),
		    "No such ACL role with name \"nosuch\"" },
		{ TOKEN("\"Roles\":[{\"ID\":\"xyz\"}]"),
		    "Error looking up role for id \"xyz\": failed acl role "
		    "lookup: index error: UUID must be 36 characters" },
		{ TOKEN("\"Roles\":[{\"ID\":\"" NONE "\"}]"),
		    "No such ACL role with ID \"" NONE "\"" },
		{ TOKEN("\"ServiceIdentities\":[{}]"), "Service identity is "
		    "missing the service name field on this token" },
		{ TOKEN("\"ServiceIdentities\":[{\"ServiceName\":\"A\"}]"),
		    "Service identity \"A\" has an invalid name. Only "
		    "alphanumeric characters, '-' and '_' are allowed" },
		{ TOKEN("\"ServiceIdentities\":[{\"ServiceName\":\"a-\"}]"),
		    "Service identity \"a-\" has an invalid name. Only "
		    "alphanumeric characters, '-' and '_' are allowed" },
		{ TOKEN("\"Local\":true,\"ServiceIdentities\":[{\"ServiceName\":"
		    "\"a\",\"Datacenters\":[\"z\"]}]"), "Service identity \"a\" "
		    "cannot specify a list of datacenters on a local token" },
		{ TOKEN("\"NodeIdentities\":[{}]"), "Node identity is missing "
		    "the node name field on this token" },
		{ TOKEN("\"NodeIdentities\":[{\"NodeName\":\"x\"}]"), "Node "
		    "identity is missing the datacenter field on this token" },
		{ TOKEN("\"NodeIdentities\":[{\"NodeName\":\"x*\","
		    "\"Datacenter\":\"a\"}]"), "Node identity has an invalid "
		    "name. Only alphanumeric characters, '-' and '_' are "
		    "allowed" },
		{ TOKEN("\"ExpirationTTL\":\"-5s\""),
		    "Token Expiration TTL '-5s' should be > 0" },
		{ TOKEN("\"ExpirationTTL\":\"1s\""), "ExpirationTime cannot be "
		    "less than 1m0s in the future (was 1s)" },
		{ TOKEN("\"ExpirationTTL\":\"5m\",\"ExpirationTime\":"
		    "\"2030-01-01T00:00:00Z\""), "Token Expiration TTL and "
		    "Expiration Time cannot both be set" },
		{ TOKEN("\"ExpirationTime\":\"2020-01-01T00:00:00Z\""),
		    "ExpirationTime cannot be before CreateTime" },
		{ TOKEN("\"AuthMethod\":\"x\""),
		    "AuthMethod field is disallowed outside of Login" },
		{ TOKEN("\"Rules\":\"x\""),
		    "Rules cannot be specified for this token" },
		{ TOKEN("\"AccessorID\":\"abc\""), "Failed acl token lookup by "
		    "accessor: failed acl token lookup: index error: UUID must "
		    "be 36 characters" },
		{ TOKEN("\"AccessorID\":\"" NONE "\""),
		    "Cannot find token \"" NONE "\"" },
		{ "{\"Create\":true,\"ACLToken\":{\"AccessorID\":\"" ANON
		    "\"}}", "Invalid Token: AccessorID is already in use" },
		{ "{\"Create\":true,\"ACLToken\":{\"AccessorID\":"
		    "\"00000000-0000-0000-0000-0000000000aa\"}}",
		    "Invalid Token: UUIDs with the prefix \"00000000-0000-0000-"
		    "0000-0000000000\" are reserved" },
		{ TOKEN("\"SecretID\":\"anonymous\""),
		    "Invalid Token: SecretID is not a valid UUID" },
		{ TOKEN("\"SecretID\":\"" ANON "\""),
		    "Invalid Token: SecretID is already in use" }
	};
	struct stage	 t;

	stage_setup(&t, "");
	for (size_t i = 0; i < NELEM(c); i++)
		ck_say(&t, TOKEN_SET, c[i].request, c[i].error);
	stage_clear(&t);
}
END_TEST

START_TEST(links_are_kept_once_and_identities_are_merged)
{
	struct stage	 t;

	stage_setup(&t, "");
	say(&t, &POLICY_SET, "{\"Policy\":{\"Name\":\"p1\"}}");
	say(&t, &TOKEN_SET, TOKEN("\"Policies\":[{\"Name\":\"p1\"},{\"Name\":"
	    "\"global-management\"},{\"Name\":\"p1\"}]"));
	ck_has(&t, "\"Name\":\"p1\"},{\"ID\":\"00000000-0000-0000-0000-"
	    "000000000001\",\"Name\":\"global-management\"}]");
	say(&t, &TOKEN_SET, TOKEN("\"ServiceIdentities\":[{\"ServiceName\":"
	    "\"b\"},{\"ServiceName\":\"a\",\"Datacenters\":[\"z\",\"b\"]},"
	    "{\"ServiceName\":\"a\",\"Datacenters\":[\"c\",\"b\"]},"
	    "{\"ServiceName\":\"b\",\"Datacenters\":[\"q\"]}]"));
	ck_has(&t, "\"ServiceIdentities\":[{\"ServiceName\":\"a\","
	    "\"Datacenters\":[\"b\",\"c\",\"z\"]},{\"ServiceName\":\"b\"}]");
	ck_has(&t, "\"Hash\":\"G3LkyBHWW0ETyJfk70LJTdtvvBl38Twi98jKunyFzAE=\"");
	say(&t, &TOKEN_SET, TOKEN("\"NodeIdentities\":["
	    "{\"NodeName\":\"b\",\"Datacenter\":\"c\"},"
	    "{\"NodeName\":\"a\",\"Datacenter\":\"d\"},"
	    "{\"NodeName\":\"a\",\"Datacenter\":\"c\"},"
	    "{\"NodeName\":\"b\",\"Datacenter\":\"c\"}]"));
	ck_has(&t, "\"Hash\":\"weCbXreWP/3ZJPH+3OCts0gx9/xoxoAlenF/pARw8ZQ=\"");
	stage_clear(&t);
}
END_TEST

START_TEST(what_a_token_is_does_not_change)
{
#define ID		"bbbbbbbb-0000-4000-8000-00000000000a"
#define CHANGE(text)	TOKEN("\"AccessorID\":\"" ID "\"" text)
	static const struct { const char *request, *error; } c[] = {
		{ CHANGE(""), "cannot toggle local mode of " ID },
		{ CHANGE(",\"Local\":true,\"SecretID\":\"" NONE "\""),
		    "Changing a tokens SecretID is not permitted" },
		{ CHANGE(",\"Local\":true,\"ExpirationTTL\":\"1h\""),
		    "Cannot change expiration time of " ID },
		{ CHANGE(",\"Local\":true,\"ExpirationTime\":"
		    "\"2036-01-01T00:00:00Z\""),
		    "Cannot change expiration time of " ID },
		{ CHANGE(",\"Local\":true,\"AuthMethod\":\"x\""),
		    "Cannot change AuthMethod of " ID },
		{ CHANGE(",\"Local\":true,\"SecretID\":\"deny\""),
		    "Permission denied: Cannot modify root ACL" }
	};
	char		*secret, *made, *ends, *text;
	struct stage	 t;

	stage_setup(&t, "");
	say(&t, &TOKEN_SET, "{\"Create\":true,\"ACLToken\":{\"AccessorID\":\""
	    ID "\",\"ExpirationTTL\":\"2160h\",\"Local\":true}}");
	secret = member_of(&t, "SecretID");
	made = member_of(&t, "CreateTime");
	ends = member_of(&t, "ExpirationTime");
	for (size_t i = 0; i < NELEM(c); i++)
		ck_say(&t, TOKEN_SET, c[i].request, c[i].error);
	say(&t, &TOKEN_SET, CHANGE(",\"Local\":true,\"Description\":\"d\""));
	ck_has(&t, secret);
	ck_has(&t, made);
	ck_has(&t, ends);
	ck_has(&t, "\"Description\":\"d\"");
	say(&t, &TOKEN_CLONE, TOKEN("\"AccessorID\":\"" ID "\""));
	ck_has(&t, ends);
	ck_has(&t, "\"Local\":true");
	ck_hasnt(&t, secret);
	ck_hasnt(&t, ID);
	ck_say(&t, TOKEN_CLONE, TOKEN("\"AccessorID\":\"" NONE "\""),
	    "ACL not found");
	xasprintf(&text, TOKEN("\"SecretID\":\"%s\""), secret);
	ck_say(&t, TOKEN_SET, text,
	    "Invalid Token: SecretID is already in use");
	free(text);
	free(secret);
	free(made);
	free(ends);
	stage_clear(&t);
}
END_TEST

START_TEST(secrets_are_hidden_from_who_may_only_read)
{
	char		*reader, *accessor, *text;
	struct stage	 t;

	stage_setup(&t, "");
	reader = token_that(&t, "acl-read", "acl = \\\"read\\\"");
	accessor = member_of(&t, "AccessorID");
	xasprintf(&text, "{\"TokenID\":\"%s\",\"TokenIDType\":\"accessor\"}",
	    accessor);
	say(&t, &TOKEN_READ, text);
	ck_has(&t, reader);
	say_as(&t, reader, &TOKEN_READ, text);
	ck_hasnt(&t, reader);
	ck_has(&t, "hidden");
	ck_has(&t, "\"Redacted\":true");
	free(text);
	xasprintf(&text, "{\"AccessorIDs\":[\"%s\",\"" NONE "\"]}", accessor);
	say_as(&t, reader, &TOKEN_BATCH, text);
	ck_hasnt(&t, reader);
	ck_has(&t, accessor);
	ck_has(&t, "\"Redacted\":true");
	say(&t, &TOKEN_BATCH, text);
	ck_has(&t, reader);
	free(text);
	/* Of himself anybody reads all. */
	xasprintf(&text, "{\"TokenID\":\"%s\",\"TokenIDType\":\"secret\"}",
	    reader);
	say_as(&t, reader, &TOKEN_READ, text);
	ck_has(&t, reader);
	ck_has(&t, "\"SourceDatacenter\":\"dc1\"");
	free(text);
	say_as(&t, reader, &TOKEN_LIST, "{}");
	ck_has(&t, accessor);
	ck_hasnt(&t, "SecretID");
	say(&t, &TOKEN_LIST, "{}");
	ck_has(&t, reader);
	free(reader);
	free(accessor);
	stage_clear(&t);
}
END_TEST

START_TEST(tokens_are_listed_by_what_they_are_linked_to)
{
	char		*secret, *accessor, *policy, *text;
	struct stage	 t;

	stage_setup(&t, "");
	secret = token_that(&t, "p", "");
	accessor = member_of(&t, "AccessorID");
	say(&t, &POLICY_READ, "{\"PolicyName\":\"p\"}");
	policy = member_of(&t, "ID");
	xasprintf(&text, "{\"Policy\":\"%s\"}", policy);
	say(&t, &TOKEN_LIST, text);
	ck_has(&t, accessor);
	ck_hasnt(&t, t.accessor);
	free(text);
	say(&t, &TOKEN_LIST, "{\"IncludeLocal\":true}");
	ck_hasnt(&t, accessor);
	say(&t, &TOKEN_LIST, "{\"IncludeGlobal\":true}");
	ck_has(&t, accessor);
	say(&t, &TOKEN_LIST, "{\"AuthMethod\":\"xyz\"}");
	ck_has(&t, "\"Tokens\":[]");
	ck_say(&t, TOKEN_LIST, "{\"Policy\":\"x\",\"Role\":\"y\"}", "can only "
	    "filter by one of policy, role, or methodName at a time");
	free(secret);
	free(accessor);
	free(policy);
	stage_clear(&t);
}
END_TEST

START_TEST(tokens_are_deleted_but_ones_own_and_the_anonymous_one)
{
	char		*secret, *accessor, *text;
	struct stage	 t;

	stage_setup(&t, "");
	secret = token_that(&t, "p", "");
	accessor = member_of(&t, "AccessorID");
	ck_say(&t, TOKEN_DELETE, "{\"TokenID\":\"xyz\"}",
	    "Accessor ID is missing or an invalid UUID");
	ck_say(&t, TOKEN_DELETE, "{\"TokenID\":\"" ANON "\"}",
	    "Delete operation not permitted on the anonymous token");
	ck_say(&t, TOKEN_DELETE, "{\"TokenID\":\"" NONE "\"}", "");
	xasprintf(&text, "{\"TokenID\":\"%s\"}", t.accessor);
	ck_say(&t, TOKEN_DELETE, text, "Deletion of the request's authorization "
	    "token is not permitted");
	free(text);
	xasprintf(&text, "{\"TokenID\":\"%s\"}", accessor);
	say(&t, &TOKEN_DELETE, text);
	ck_has(&t, accessor);
	say(&t, &TOKEN_LIST, "{}");
	ck_hasnt(&t, accessor);
	free(text);
	free(secret);
	free(accessor);
	stage_clear(&t);
}
END_TEST

/* ---- policies and roles ---- */

#define MANAGEMENT	"\"ID\":\"00000000-0000-0000-0000-000000000001\""
#define POLICY(text)	"{\"Policy\":{" text "}}"
#define ROLE(text)	"{\"Role\":{" text "}}"

START_TEST(wrong_policies_are_refused_in_consuls_words)
{
	static const struct { const char *request, *error; } c[] = {
		{ POLICY(""), "Invalid Policy: no Name is set" },
		{ POLICY("\"Name\":\"bad name!\""), "Invalid Policy: invalid "
		    "Name. Only alphanumeric characters, '-' and '_' are "
		    "allowed" },
		{ POLICY("\"Name\":\"p1\""), "Invalid Policy: A Policy with "
		    "Name \"p1\" already exists" },
		{ POLICY("\"Name\":\"p1\",\"ID\":\"xyz\""),
		    "Policy ID invalid UUID" },
		{ POLICY("\"Name\":\"p1\",\"ID\":\"" NONE "\""),
		    "cannot find policy " NONE },
		{ POLICY("\"Name\":\"p1\"," MANAGEMENT), "Invalid Policy: A "
		    "policy with name \"p1\" already exists" },
		{ POLICY("\"Name\":\"gm\",\"Datacenters\":[\"a\"]," MANAGEMENT),
		    "Changing the Datacenters of the builtin global-management "
		    "policy is not permitted" },
		{ POLICY("\"Name\":\"gm\"," MANAGEMENT), "Changing the Rules "
		    "for the builtin global-management policy is not "
		    "permitted" },
		{ POLICY("\"Name\":\"p2\",\"Rules\":\"key \\\"x\\\" { policy = "
		    "\\\"admin\\\" }\""), "Invalid key policy: the rule "
		    "key \"x\" sets \"policy\" to \"admin\"; it must be read, "
		    "list, write or deny" }
	};
	struct stage	 t;

	stage_setup(&t, "");
	say(&t, &POLICY_SET, POLICY("\"Name\":\"p1\""));
	ck_has(&t, "\"Hash\":\"sOkprzjzxJjxmuaanraSGNdv8otKmUfA3zcjmL9sIsY=\"");
	for (size_t i = 0; i < NELEM(c); i++)
		ck_say(&t, POLICY_SET, c[i].request, c[i].error);
	ck_say(&t, POLICY_DELETE, "{\"PolicyID\":\"00000000-0000-0000-0000-"
	    "000000000001\"}", "Delete operation not permitted on the builtin "
	    "global-management policy");
	ck_say(&t, POLICY_DELETE, "{\"PolicyID\":\"" NONE "\"}", "");
	ck_say(&t, POLICY_READ, "{\"PolicyID\":\"xyz\"}", "failed acl policy "
	    "lookup: index error: UUID must be 36 characters");
	say(&t, &POLICY_READ, "{\"PolicyID\":\"" NONE "\"}");
	ck_has(&t, "\"Policy\":null");
	say(&t, &POLICY_LIST, "{}");
	ck_has(&t, "\"Name\":\"p1\"");
	stage_clear(&t);
}
END_TEST

START_TEST(wrong_roles_are_refused_in_consuls_words)
{
	static const struct { const char *request, *error; } c[] = {
		{ ROLE(""), "Invalid Role: no Name is set" },
		{ ROLE("\"Name\":\"r!\""), "Invalid Role: invalid Name. Only "
		    "alphanumeric characters, '-' and '_' are allowed" },
		{ ROLE("\"Name\":\"r1\""), "Invalid Role: A Role with Name "
		    "\"r1\" already exists" },
		{ ROLE("\"Name\":\"x\",\"ID\":\"xyz\""),
		    "Role ID invalid UUID" },
		{ ROLE("\"Name\":\"x\",\"ID\":\"" NONE "\""),
		    "cannot find role " NONE },
		{ ROLE("\"Name\":\"x\",\"Policies\":[{\"ID\":\"xyz\"}]"),
		    "failed acl policy lookup: index error: UUID must be 36 "
		    "characters" },
		{ ROLE("\"Name\":\"x\",\"Policies\":[{\"ID\":\"" NONE "\"}]"),
		    "No such policy with ID: " NONE },
		{ ROLE("\"Name\":\"x\",\"Policies\":[{\"Name\":\"nosuch\"}]"),
		    "No such ACL policy with name \"nosuch\"" },
		{ ROLE("\"Name\":\"x\",\"ServiceIdentities\":[{}]"), "Service "
		    "identity is missing the service name field on this role" }
	};
	struct stage	 t;

	stage_setup(&t, "");
	say(&t, &ROLE_SET, ROLE("\"Name\":\"r1\""));
	for (size_t i = 0; i < NELEM(c); i++)
		ck_say(&t, ROLE_SET, c[i].request, c[i].error);
	ck_say(&t, ROLE_DELETE, "{\"RoleID\":\"" NONE "\"}", "");
	say(&t, &ROLE_LIST, "{}");
	ck_has(&t, "\"Name\":\"r1\"");
	say(&t, &ROLE_LIST, "{\"Policy\":\"" NONE "\"}");
	ck_hasnt(&t, "\"Name\":\"r1\"");
	stage_clear(&t);
}
END_TEST

START_TEST(an_id_is_one_in_any_case)
{
	char		*id, *upper, *text;
	struct stage	 t;

	stage_setup(&t, "");
	say(&t, &POLICY_SET, POLICY("\"Name\":\"p1\""));
	id = member_of(&t, "ID");
	upper = xstrdup(id);
	for (char *c = upper; *c != '\0'; c++)
		*c = (char)toupper((unsigned char)*c);
	xasprintf(&text, POLICY("\"ID\":\"%s\",\"Name\":\"p2\""), upper);
	say(&t, &POLICY_SET, text);
	ck_has(&t, id);
	free(text);
	xasprintf(&text, TOKEN("\"Policies\":[{\"ID\":\"%s\"},"
	    "{\"Name\":\"p2\"}]"), upper);
	say(&t, &TOKEN_SET, text);
	ck_has(&t, id);
	ck_hasnt(&t, "},{");
	free(text);
	free(id);
	free(upper);
	stage_clear(&t);
}
END_TEST

START_TEST(agents_are_told_the_policies_of_the_token_alone)
{
	char		*policy, *role, *secret, *text;
	struct stage	 t;

	stage_setup(&t, "");
	say(&t, &POLICY_SET, POLICY("\"Name\":\"p1\""));
	policy = member_of(&t, "ID");
	say(&t, &ROLE_SET, ROLE("\"Name\":\"r1\",\"Policies\":"
	    "[{\"Name\":\"p1\"}]"));
	role = member_of(&t, "ID");
	say(&t, &TOKEN_SET, TOKEN("\"Roles\":[{\"Name\":\"r1\"}]"));
	secret = member_of(&t, "SecretID");
	xasprintf(&text, "{\"PolicyIDs\":[\"%s\"]}", policy);
	say_as(&t, secret, &POLICY_RESOLVE, text);
	ck_has(&t, "\"Name\":\"p1\"");
	ck_say(&t, POLICY_RESOLVE, text, "Permission denied");
	free(text);
	xasprintf(&text, "{\"RoleIDs\":[\"%s\"]}", role);
	say_as(&t, secret, &ROLE_RESOLVE, text);
	ck_has(&t, "\"Name\":\"r1\"");
	ck_say(&t, ROLE_RESOLVE, text, "Permission denied");
	free(text);
	free(secret);
	free(policy);
	free(role);
	stage_clear(&t);
}
END_TEST

START_TEST(get_tree_obeys_the_key_list_policy)
{
	static const struct how	 apply = { "Txn.Apply", &txn_request_schema,
				    &txn_response_schema };
	struct stage		 t;
	char			*secret;

	stage_init(&t, "");
	t.w.conf.acl.key_list = true;
	stage_start(&t);
	stage_bootstrap(&t);
	secret = token_that(&t, "p", "key_prefix \\\"r/\\\" { policy = "
	    "\\\"read\\\" } key_prefix \\\"l/\\\" { policy = \\\"list\\\" }");
	say_as(&t, secret, &apply, "{\"Ops\":[{\"KV\":{\"Verb\":\"get-tree\","
	    "\"DirEnt\":{\"Key\":\"r/\"}}}]}");
	ck_has(&t, "Permission denied");
	say_as(&t, secret, &apply, "{\"Ops\":[{\"KV\":{\"Verb\":\"get-tree\","
	    "\"DirEnt\":{\"Key\":\"l/\"}}}]}");
	ck_has(&t, "\"Results\"");
	ck_hasnt(&t, "Permission denied");
	free(secret);
	stage_clear(&t);
}
END_TEST

extern const struct server_method operator_autopilot_set_method;

START_TEST(the_autopilot_entry_does_not_contain_the_callers_token)
{
	struct autopilot_request	req = { .token = xstrdup(CONFIGURED) };
	struct reply			r = { 0 };
	struct wbuf			entry;

	wb_init(&entry, 0);
	operator_autopilot_set_method.write(NULL, &req, &entry, &r);
	ck_assert_uint_gt(entry.len, 0);
	ck_assert_ptr_null(memmem(entry.p, entry.len, CONFIGURED,
	    strlen(CONFIGURED)));
	wb_free(&entry);
}
END_TEST

START_TEST(a_replicated_management_token_closes_the_bootstrap)
{
	struct acl_link		 link = { .id = S(ACL_POLICY_MANAGEMENT) };
	struct acl_token	 token = { .accessor = S(NONE),
				    .secret = S(CONFIGURED),
				    .policies = { &link, 1, true } };
	struct acl_tokens_set	 set = { .tokens = { &token, 1, true } };
	struct dc_request	 dc = { .datacenter = DC };
	struct stage		 t;
	struct wbuf		 entry;
	char			 dir[64];

	unit_dir_make(dir, sizeof(dir));
	stage_init(&t, dir);
	stage_start(&t);
	while (store_acl_token(t.w.srv->store, ACL_SECRET_ANONYMOUS) == NULL)
		world_run(&t.w, 1);
	wb_init(&entry, 0);
	store_entry_acl(&entry, ENTRY_ACL_TOKENS, &acl_tokens_set_schema, &set);
	server_propose(t.w.srv, &entry);
	wb_free(&entry);
	while (store_acl_token(t.w.srv->store, CONFIGURED) == NULL)
		world_run(&t.w, 1);
	ck_error(&t.w, "ACL.Bootstrap", &dc_request_schema, &dc,
	    "ACL bootstrap no longer allowed");
	say_as(&t, "", &BOOTSTRAP, "{}");
	ck_has(&t, "ACL bootstrap no longer allowed (reset index: ");
	put_file(dir, "acl-bootstrap-reset", strstr(t.said, "index: ") + 7);
	say_as(&t, "", &BOOTSTRAP, "{}");
	ck_has(&t, "\"SecretID\"");
	stage_clear(&t);
	unit_dir_remove(dir);
}
END_TEST

UNIT_MAIN("catalogd_acl", there_is_one_first_token,
    the_configured_token_is_waited_for_while_it_is_made,
    a_file_allows_another_first_token_once,
    nothing_is_answered_while_access_control_is_off,
    wrong_tokens_are_refused_in_consuls_words,
    links_are_kept_once_and_identities_are_merged,
    what_a_token_is_does_not_change, secrets_are_hidden_from_who_may_only_read,
    tokens_are_listed_by_what_they_are_linked_to,
    tokens_are_deleted_but_ones_own_and_the_anonymous_one,
    wrong_policies_are_refused_in_consuls_words,
    wrong_roles_are_refused_in_consuls_words,
    an_id_is_one_in_any_case, agents_are_told_the_policies_of_the_token_alone,
    get_tree_obeys_the_key_list_policy,
    the_autopilot_entry_does_not_contain_the_callers_token,
    a_replicated_management_token_closes_the_bootstrap)
