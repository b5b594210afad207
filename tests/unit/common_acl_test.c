/*
 * What rules grant: to a token with one policy, and with several.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/acl/acl.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/base/buf.h"
#include "tests/unit/common_unit.h"

static struct acl_rules *
rules(const char *text)
{
	char			*why = NULL;
	struct acl_rules	*r = acl_rules_parse(text, ACL_SYNTAX_CURRENT,
				    &why);

	ck_assert_msg(r != NULL, "%s: %s", text, why);
	return r;
}

/* A token with these policies, up to a NULL. */
static struct acl *
token(enum acl_default otherwise, const char *const *text)
{
	struct acl_part	 part[8] = { { 0 } };
	struct acl	*a;
	size_t		 n, i;

	for (n = 0; text[n] != NULL; n++) {
		part[n].name = "p";
		part[n].rules = rules(text[n]);
	}
	a = acl_new("someone", part, n, otherwise);
	for (i = 0; i < n; i++)
		acl_rules_drop(part[i].rules);
	return a;
}

static struct acl *
denied_but(const char *text)
{
	return token(ACL_DEFAULT_DENY, (const char *const []){ text, NULL });
}

/* "rlw", with a "-" for what is refused. */
static const char *
may(const struct acl *a, enum acl_resource resource, const char *name)
{
	static char	 s[4];

	s[0] = acl_allows(a, resource, MAY_READ, name) ? 'r' : '-';
	s[1] = acl_allows(a, resource, MAY_LIST, name) ? 'l' : '-';
	s[2] = acl_allows(a, resource, MAY_WRITE, name) ? 'w' : '-';
	return s;
}

START_TEST(exact_rule_decides_before_the_longest_prefix)
{
	struct acl	*a = denied_but("key_prefix \"a\" { policy = \"read\" }"
	    "key_prefix \"a/b\" { policy = \"write\" }"
	    "key \"a/b/c\" { policy = \"deny\" }"
	    "key_prefix \"a/b/c/d\" { policy = \"list\" }");

	ck_assert_str_eq(may(a, ACL_KEY, ""), "---");
	ck_assert_str_eq(may(a, ACL_KEY, "a"), "r--");
	ck_assert_str_eq(may(a, ACL_KEY, "a/a"), "r--");
	ck_assert_str_eq(may(a, ACL_KEY, "a/b"), "rlw");
	ck_assert_str_eq(may(a, ACL_KEY, "a/b/c"), "---");
	ck_assert_str_eq(may(a, ACL_KEY, "a/b/cc"), "rlw");
	ck_assert_str_eq(may(a, ACL_KEY, "a/b/c/d/e"), "rl-");
	ck_assert_str_eq(may(a, ACL_KEY, "b"), "---");
	ck_assert_str_eq(may(a, ACL_NODE, "a"), "---");
	acl_drop(a);
}
END_TEST

START_TEST(of_several_policies_deny_wins_then_write_then_list)
{
	struct acl	*a = token(ACL_DEFAULT_DENY, (const char *const []){
	    "key \"k\" { policy = \"read\" } key_prefix \"k\" { policy = "
	    "\"write\" } node \"n\" { policy = \"deny\" } operator = \"read\"",
	    "key \"k\" { policy = \"list\" } key_prefix \"k\" { policy = "
	    "\"deny\" } node \"n\" { policy = \"write\" } operator = \"write\"",
	    "key \"k\" { policy = \"read\" }", NULL });

	ck_assert_str_eq(may(a, ACL_KEY, "k"), "rl-");
	ck_assert_str_eq(may(a, ACL_KEY, "kk"), "---");
	ck_assert_str_eq(may(a, ACL_NODE, "n"), "---");
	ck_assert_str_eq(may(a, ACL_OPERATOR, NULL), "rlw");
	acl_drop(a);
}
END_TEST

START_TEST(rule_in_capitals_gives_way_to_any_other)
{
	struct acl	*a = denied_but("key \"a\" { policy = \"WRITE\" }"
	    "key \"a\" { policy = \"read\" }"
	    "key \"b\" { policy = \"WRITE\" }"
	    "service \"b\" { policy = \"WRITE\" } acl = \"READ\"");

	ck_assert_str_eq(may(a, ACL_KEY, "a"), "r--");
	ck_assert_str_eq(may(a, ACL_KEY, "b"), "rlw");
	ck_assert_str_eq(may(a, ACL_INTENTION, "b"), "---");
	ck_assert_str_eq(may(a, ACL_ACL, NULL), "---");
	acl_drop(a);
}
END_TEST

START_TEST(a_deny_wins_in_any_case_and_place)
{
	static const struct { enum acl_resource of; const char *text; } t[] = {
		{ ACL_KEY, "key a { policy = \"deny\" policy = \"write\" }" },
		{ ACL_KEY, "key a { policy = \"Deny\" policy = \"read\" "
		  "policy = \"write\" }" },
		{ ACL_KEY, "{\"key\": {\"a\": {\"policy\": \"deny\", "
		  "\"policy\": \"write\"}}}" },
		{ ACL_KEY, "key a { policy = \"Deny\" } "
		  "key a { policy = \"write\" }" },
		{ ACL_KEY, "key a { policy = \"write\" } "
		  "key a { policy = \"DENY\" }" },
		{ ACL_INTENTION, "service a { policy = \"write\" "
		  "intentions = \"deny\" intentions = \"\" }" },
		{ ACL_OPERATOR, "operator = \"deny\" operator = \"write\"" },
		{ ACL_OPERATOR, "operator = \"deny\" operator = \"\"" },
		{ ACL_KEYRING, "keyring = \"Deny\"" },
		{ ACL_MESH, "mesh = \"deny\" mesh = \"write\"" }
	};

	for (size_t i = 0; i < NELEM(t); i++) {
		struct acl *a = token(ACL_DEFAULT_ALLOW,
		    (const char *const []){ t[i].text, NULL });

		ck_assert_msg(strcmp(may(a, t[i].of, "a"), "---") == 0, "%s",
		    t[i].text);
		acl_drop(a);
	}
}
END_TEST

START_TEST(a_deny_under_an_unknown_name_is_found)
{
	static const struct { const char *text, *name; } t[] = {
		{ "keys_prefix \"a\" { policy = \"deny\" }", "\"keys_prefix\"" },
		{ "{\"keys\": [{\"a\": {\"policy\": \"Deny\"}}]}", "\"keys\"" },
		{ "kye = \"read\" operater = \"deny\"", ": \"operater\";" },
		{ "namespace a { key b { policy = \"deny\" } }", "\"namespace\"" },
		{ "service a { policy = \"write\" intention = \"deny\" }",
		  "\"intention\"" },
		{ "keys_prefix \"deny\" { policy = \"read\" }", NULL },
		{ "key a { policy = \"deny\" } peering = \"deny\"", NULL }
	};

	for (size_t i = 0; i < NELEM(t); i++) {
		char *e = acl_rules_lost_denial(t[i].text, ACL_SYNTAX_CURRENT);

		ck_assert_msg(t[i].name == NULL ? e == NULL :
		    strstr(str_or(e, ""), t[i].name) != NULL, "%s: %s",
		    t[i].text, str_or(e, "no error"));
		free(e);
		acl_rules_drop(rules(t[i].text));
	}
}
END_TEST

START_TEST(another_case_neither_escapes_a_rule_nor_gains_one)
{
	struct acl	*a = denied_but("service_prefix \"\" { policy = "
	    "\"write\" } service \"db\" { policy = \"deny\" }"
	    "service_prefix \"pay\" { policy = \"read\" }"
	    "node \"n1\" { policy = \"write\" }");
	char		*why;

	ck_assert_str_eq(may(a, ACL_SERVICE, "DB"), "---");
	ck_assert_str_eq(may(a, ACL_INTENTION, "DB"), "---");
	ck_assert_str_eq(may(a, ACL_SERVICE, "PayRoll"), "r--");
	ck_assert_str_eq(may(a, ACL_SERVICE, "Web"), "rlw");
	ck_assert_str_eq(may(a, ACL_NODE, "N1"), "---");
	acl_drop(a);
	a = token(ACL_DEFAULT_ALLOW, (const char *const []){
	    "node \"Ext\" { policy = \"deny\" }"
	    "session \"Ext\" { policy = \"deny\" }"
	    "query \"Ext\" { policy = \"deny\" }"
	    "key \"Ext\" { policy = \"deny\" }"
	    "service_prefix \"\" { policy = \"deny\" }"
	    "service \"Web\" { policy = \"write\" }", NULL });
	ck_assert_str_eq(may(a, ACL_NODE, "ext"), "---");
	ck_assert_str_eq(may(a, ACL_SESSION, "EXT"), "---");
	ck_assert_str_eq(may(a, ACL_QUERY, "ext"), "---");
	ck_assert_str_eq(may(a, ACL_KEY, "Ext"), "---");
	ck_assert_str_eq(may(a, ACL_KEY, "ext"), "rlw");
	ck_assert_str_eq(may(a, ACL_SERVICE, "Web"), "rlw");
	ck_assert_str_eq(may(a, ACL_SERVICE, "web"), "---");
	why = acl_explain(a, ACL_NODE, MAY_READ, "EXT");
	ck_assert_str_eq(why, "policy p sets node \"ext\" to deny");
	free(why);
	acl_drop(a);
}
END_TEST

START_TEST(default_allows_all_but_acls)
{
	struct acl	*a = token(ACL_DEFAULT_ALLOW, (const char *const []){
	    "service_prefix \"x\" { policy = \"read\" }", NULL });
	int		 r;

	for (r = 0; r < ACL_RESOURCES; r++)
		ck_assert_str_eq(may(a, (enum acl_resource)r, "a"),
		    r == ACL_ACL ? "---" : "rlw");
	ck_assert_str_eq(may(a, ACL_SERVICE, "xy"), "r--");
	ck_assert(!acl_is_manager(a));
	acl_drop(a);
}
END_TEST

START_TEST(prefix_of_keys_is_writable_if_all_below_it_is)
{
	struct acl	*a = denied_but("key_prefix \"a\" { policy = \"write\" }"
	    "key \"a/b/c\" { policy = \"read\" }"
	    "key_prefix \"a/d/\" { policy = \"write\" }"
	    "key \"x\" { policy = \"write\" }");

	ck_assert(!acl_allows_key_prefix(a, ""));
	ck_assert(!acl_allows_key_prefix(a, "a"));
	ck_assert(!acl_allows_key_prefix(a, "a/b"));
	ck_assert(!acl_allows_key_prefix(a, "a/b/c"));
	ck_assert(acl_allows_key_prefix(a, "a/b/cc"));
	ck_assert(acl_allows_key_prefix(a, "a/d"));
	ck_assert(acl_allows_key_prefix(a, "a/d/e"));
	ck_assert(!acl_allows_key_prefix(a, "x"));
	acl_drop(a);
	a = token(ACL_DEFAULT_ALLOW, (const char *const []){
	    "key \"a/b\" { policy = \"read\" }", NULL });
	ck_assert(!acl_allows_key_prefix(a, ""));
	ck_assert(acl_allows_key_prefix(a, "a/c"));
	acl_drop(a);
}
END_TEST

START_TEST(reading_a_prefix_needs_every_name_below_it)
{
	struct acl	*a = denied_but("node \"\" { policy = \"read\" }"
	    "service_prefix \"\" { policy = \"read\" }"
	    "service \"Db1\" { policy = \"deny\" }");

	ck_assert(!acl_reads_prefix(a, ACL_NODE, ""));
	ck_assert(!acl_reads_prefix(a, ACL_SERVICE, ""));
	ck_assert(!acl_reads_prefix(a, ACL_SERVICE, "db"));
	ck_assert(acl_reads_prefix(a, ACL_SERVICE, "web"));
	acl_drop(a);
}
END_TEST

START_TEST(intentions_follow_from_services)
{
	struct acl	*a = denied_but("service \"w\" { policy = \"write\" }"
	    "service \"r\" { policy = \"read\" }"
	    "service_prefix \"d\" { policy = \"deny\" }"
	    "service \"own\" { policy = \"deny\" intentions = \"write\" }");

	ck_assert_str_eq(may(a, ACL_INTENTION, "w"), "r--");
	ck_assert_str_eq(may(a, ACL_INTENTION, "r"), "r--");
	ck_assert_str_eq(may(a, ACL_INTENTION, "d1"), "---");
	ck_assert_str_eq(may(a, ACL_INTENTION, "own"), "rlw");
	/* "*" leads to all services: one is enough to read, all to write. */
	ck_assert_str_eq(may(a, ACL_INTENTION, "*"), "r--");
	acl_drop(a);
	a = denied_but("service_prefix \"\" { policy = \"read\" intentions = "
	    "\"write\" }");
	ck_assert_str_eq(may(a, ACL_INTENTION, "*"), "rlw");
	acl_drop(a);
}
END_TEST

static const char management[] =
    "acl = \"write\" keyring = \"write\" operator = \"write\""
    "agent_prefix \"\" { policy = \"write\" }"
    "event_prefix \"\" { policy = \"write\" }"
    "key_prefix \"\" { policy = \"write\" }"
    "node_prefix \"\" { policy = \"write\" }"
    "query_prefix \"\" { policy = \"write\" }"
    "service_prefix \"\" { policy = \"write\" intentions = \"write\" }"
    "session_prefix \"\" { policy = \"write\" }";

START_TEST(who_has_no_limit_is_a_manager)
{
	struct acl	*a = denied_but(management);

	ck_assert(acl_is_manager(a));
	ck_assert(acl_allows_key_prefix(a, ""));
	acl_drop(a);
	a = token(ACL_DEFAULT_DENY, (const char *const []){ management,
	    "key \"secret\" { policy = \"deny\" }", NULL });
	ck_assert(!acl_is_manager(a));
	ck_assert_str_eq(may(a, ACL_KEY, "secret"), "---");
	ck_assert_str_eq(may(a, ACL_ACL, NULL), "rlw");
	acl_drop(a);
	a = acl_new_manager("me");
	ck_assert(acl_is_manager(a));
	ck_assert_str_eq(may(a, ACL_ACL, NULL), "rlw");
	ck_assert_str_eq(acl_accessor(a), "me");
	acl_drop(a);
}
END_TEST

/* An identity grants what the text of such a policy does. */
static void
ck_identity(struct acl_rules *own, const char *text)
{
	struct acl_part	 part = { "identity", own };
	struct acl	*a = acl_new("", &part, 1, ACL_DEFAULT_DENY);
	struct acl	*b = denied_but(text);
	const char	*names[] = { "web", "web-sidecar-proxy", "web2", "" };
	char		 one[4];
	size_t		 i;
	int		 r;

	for (r = 0; r < ACL_RESOURCES; r++)
		for (i = 0; i < NELEM(names); i++) {
			memcpy(one, may(a, (enum acl_resource)r, names[i]), 4);
			ck_assert_str_eq(one,
			    may(b, (enum acl_resource)r, names[i]));
		}
	acl_rules_drop(own);
	acl_drop(a);
	acl_drop(b);
}

START_TEST(identities_have_rules)
{
	struct acl_part	 part = { "identity", acl_rules_of_service("web") };
	struct acl	*a = acl_new("", &part, 1, ACL_DEFAULT_DENY);

	ck_assert_str_eq(may(a, ACL_SERVICE, "web-sidecar-proxy"), "rlw");
	ck_assert_str_eq(may(a, ACL_SERVICE, "db"), "r--");
	ck_assert_str_eq(may(a, ACL_NODE, "n"), "r--");
	acl_drop(a);
	ck_identity(part.rules, "service \"web\" { policy = \"write\" } "
	    "service \"web-sidecar-proxy\" { policy = \"write\" } "
	    "service_prefix \"\" { policy = \"read\" } "
	    "node_prefix \"\" { policy = \"read\" }");
	ck_identity(acl_rules_of_node("web"), "node \"web\" { policy = "
	    "\"write\" } service_prefix \"\" { policy = \"read\" }");
}
END_TEST

START_TEST(names_of_the_old_syntax_are_prefixes)
{
	struct acl_part	 part = { "old", NULL };
	struct acl	*a;
	char		*why = NULL;

	part.rules = acl_rules_parse("key \"a\" { policy = \"write\" }"
	    "key_prefix \"b\" { policy = \"write\" }"
	    "acl = \"write\" keyring = \"read\"", ACL_SYNTAX_OLD, &why);
	ck_assert_ptr_nonnull(part.rules);
	a = acl_new("", &part, 1, ACL_DEFAULT_DENY);
	ck_assert_str_eq(may(a, ACL_KEY, "abc"), "rlw");
	ck_assert_str_eq(may(a, ACL_KEY, "b"), "---");
	ck_assert_str_eq(may(a, ACL_ACL, NULL), "---");
	ck_assert_str_eq(may(a, ACL_KEYRING, NULL), "r--");
	acl_drop(a);
	acl_rules_drop(part.rules);
}
END_TEST

/* What Consul 1.8.7 answered, except that rules are described in words. */
static const struct { const char *text, *why; } refused[] = {
	{ "key \"x\" { policy = \"admin\" }", "Invalid key policy: the rule "
	  "key \"x\" sets \"policy\" to \"admin\"; it must be read, list, "
	  "write or deny" },
	{ "service \"x\" { policy = \"read\" intentions=\"q\" }", "Invalid "
	  "service intentions policy: the rule service \"x\" sets "
	  "\"intentions\" to \"q\"; it must be read, write or deny" },
	{ "agent \"x\" { policy = \"list\" }", "Invalid agent policy: the rule "
	  "agent \"x\" sets \"policy\" to \"list\"; it must be read, write or "
	  "deny" },
	{ "query \"x\" { policy = 1 }", "Invalid query policy: the rule query "
	  "\"x\" sets \"policy\" to \"1\"; it must be read, write or deny" },
	{ "keyring = \"list\"", "Invalid keyring policy: \"list\"" },
	{ "key \"a\" \"b\" { policy = \"read\" }", "Invalid key policy: the "
	  "rule key \"a\" does not set \"policy\"; check the spelling, and set "
	  "it to read, list, write or deny" },
	{ "key \"a\" {", "Failed to parse ACL rules: At 1:11: object expected "
	  "closing RBRACE got: EOF" },
	{ "key \"a\" { policy = read }", "Failed to parse ACL rules: At 1:20: "
	  "Unknown token: 1:20 IDENT read" },
	{ "acl write", "Failed to parse ACL rules: At 1:11: key 'acl write' "
	  "expected start of object ('{') or assignment ('=')" },
	{ "key = \"read\"", "Failed to parse ACL rules: At 1:7: unknown slice "
	  "type: *ast.LiteralType" },
	{ "key=[{a={policy=\"x\"}}]", "Failed to parse ACL rules: At 1:7: "
	  "root.key[0]: Prefix asked for 'key', impossible" },
	{ "key \"a\" { policy = [\"read\"] }", "Failed to parse ACL rules: At "
	  "1:20: root.key[0].Policy: unknown type for string *ast.ListType" },
	{ "acl { x = 1 }", "Failed to parse ACL rules: At 1:7: root.acl: "
	  "unknown type for string *ast.ObjectList" },
	{ "id = \"x\" revision = 1", "Failed to parse ACL rules: At 1:21: "
	  "root.revision: unknown kind to decode into: uint64" },
	{ "acl = \"w", "Failed to parse ACL rules: At 1:9: literal not "
	  "terminated" },
	{ "\xef\xbb\xbf" "acl = \"read\"", "Failed to parse ACL rules: At 1:1: "
	  "illegal char" },
	{ "{\"acl\":true}", "Failed to parse ACL rules: At -: root.acl: "
	  "unknown type for string *ast.LiteralType" },
	{ "{\"a\":'}", "Failed to parse ACL rules: 1:6: illegal char: '" },
	{ "{\"a\":[", "Failed to parse ACL rules: unexpected token while "
	  "parsing list: EOF" },
	/* There it closes the connection. */
	{ "acl {}", "Failed to parse ACL rules: At 1:5: root.acl: unknown type "
	  "for string *ast.ObjectList" }
};

START_TEST(bad_rules_are_refused_in_consuls_words)
{
	char	*why;
	size_t	 i;

	for (i = 0; i < NELEM(refused); i++) {
		why = NULL;
		ck_assert_ptr_null(acl_rules_parse(refused[i].text,
		    ACL_SYNTAX_CURRENT, &why));
		ck_assert_str_eq(why, refused[i].why);
		free(why);
	}
}
END_TEST

/* Each grants to read the key "a", and no other. */
static const char *const same[] = {
	"key \"a\" { policy = \"read\" }",
	"# x\nKEY a {\n\tPolicy = \"read\" // y\n\tother = [1, \"b\"] }",
	"key { a { policy = \"read\" } }",
	"key = { \"a\" = { policy = \"read\" } }",
	"key \"a\" { policy = \"bad\" policy = \"\\x72ead\" }",
	"unknown \"b\" { policy = \"bad\" } key \"a\" { policy = \"read\" }",
	"key \"a\" { policy = \"read\" } key \"b\\x00\" { policy = \"write\" }",
	"{\"key\": {\"a\": {\"policy\": \"read\"}}}",
	"{\"key\": [{\"a\": {\"policy\": \"read\"}}], \"acl\": null}",
	"{\"key\": {\"a\": {\"policy\": \"read\"",
};

static void
no_write(enum acl_resource r, bool prefix, const char *name, const char *level,
    void *arg)
{
	(void)r;
	(void)prefix;
	(void)name;
	(void)arg;
	ck_assert_str_ne(level, "write");
}

START_TEST(rules_may_be_written_in_many_ways)
{
	struct acl	*a;
	size_t		 i;

	for (i = 0; i < NELEM(same); i++) {
		a = denied_but(same[i]);
		ck_assert_str_eq(may(a, ACL_KEY, "a"), "r--");
		ck_assert_str_eq(may(a, ACL_KEY, "b"), "---");
		ck_assert_str_eq(may(a, ACL_KEY, "ab"), "---");
		acl_each_rule(a, no_write, NULL);
		acl_drop(a);
	}
}
END_TEST

START_TEST(text_is_bounded_in_length_and_depth)
{
	static const char	 deep[] = "a {";
	char			*text = xmalloc(600 * 1024 + 1), *why = NULL;
	size_t			 i;

	memset(text, ' ', 600 * 1024);
	text[600 * 1024] = '\0';
	ck_assert_ptr_null(acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why));
	ck_assert_ptr_nonnull(strstr(why, "more than 524288 bytes"));
	free(why);
	why = NULL;
	for (i = 0; i < 100000; i++)
		memcpy(text + 3 * i, deep, 3);
	text[3 * i] = '\0';
	ck_assert_ptr_null(acl_rules_parse(text, ACL_SYNTAX_CURRENT, &why));
	ck_assert_ptr_nonnull(strstr(why, "nested too deep"));
	free(why);
	free(text);
}
END_TEST

/* What Consul 1.8.7 made of it. */
static const struct { const char *old, *current; } translated[] = {
	{ "", "" },
	{ "key \"\" { policy = \"read\" }",
	  "key_prefix \"\" {\n  policy = \"read\"\n}" },
	{ "# hi\nkey \"a\" { # there\n  policy = \"read\" # x\n}\n\n\n# end",
	  "# hi\nkey_prefix \"a\" {\n  # there\n  policy = \"read\" # x\n}\n\n"
	  "# end\n" },
	{ "service \"a\" { policy = \"read\"\n intentions = \"write\" // x\n}",
	  "service_prefix \"a\" {\n  policy     = \"read\"\n  intentions = "
	  "\"write\" // x\n}" },
	{ "key \"a\" {\n policy = \"read\"\n x = 1 /* a\nb\nc */\n}",
	  "key_prefix \"a\" {\n  policy = \"read\"\n\n"
	  "  x = 1 /* a\n  b\n  c */\n}" },
	{ "agent \"\" { policy = \"read\" }\nkeyring = \"read\"",
	  "agent_prefix \"\" {\n  policy = \"read\"\n}\n\nkeyring = \"read\"" },
	{ "KEY \"a\" {}\n\"event\" \"b\" {}", "KEY \"a\" {}\n"
	  "event_prefix \"b\" {}" },
	{ "key \"x\" {\n # lead\n policy = \"read\"\n\n # lone\n\n b = 2 # l\n"
	  " cc = 3 # m\n}", "key_prefix \"x\" {\n  # lead\n  policy = \"read\""
	  "\n\n  # lone\n\n  b  = 2 # l\n  cc = 3 # m\n}" },
	{ "a = [1,\n2]\nb = <<E\n x\nE\nc { d = <<E\n x\nE\n}", "a = [\n  1,\n"
	  "  2,\n]\n\nb = <<E\n x\nE\n\nc {\n  d = <<E\n x\nE\n}" },
	{ "{\"key\":{\"a\":{\"policy\":\"read\"}}}",
	  "key_prefix \"a\" {\n  policy = \"read\"\n}" },
};

START_TEST(old_rules_are_translated_as_consul_prints_them)
{
	char	*text, *why = NULL;
	size_t	 i;

	for (i = 0; i < NELEM(translated); i++) {
		text = acl_rules_translate(translated[i].old, &why);
		ck_assert_str_eq(text, translated[i].current);
		free(text);
	}
	ck_assert_ptr_null(acl_rules_translate("key \"a\" {", &why));
	ck_assert_str_eq(why, "Failed to parse rules: At 1:11: object expected "
	    "closing RBRACE got: EOF");
	free(why);
}
END_TEST

static void
ck_explained(const struct acl *a, enum acl_resource resource,
    enum acl_access access, const char *name, const char *want)
{
	char	*why = acl_explain(a, resource, access, name);

	ck_assert_str_eq(why, want);
	free(why);
}

START_TEST(explanation_names_policy_and_rule)
{
	struct acl_part	 part[2] = {
		{ "web", rules("service_prefix \"web\" { policy = \"write\" }"
		    "service \"web/a\" { policy = \"read\" }") },
		{ "ops", rules("operator = \"read\" service_prefix \"web\" "
		    "{ policy = \"deny\" }") }
	};
	struct acl	*a = acl_new("", part, 2, ACL_DEFAULT_DENY);

	ck_explained(a, ACL_SERVICE, MAY_READ, "web/a",
	    "policy web sets service \"web/a\" to read");
	ck_explained(a, ACL_SERVICE, MAY_READ, "web/a2",
	    "policy ops sets service_prefix \"web\" to deny");
	ck_explained(a, ACL_INTENTION, MAY_READ, "web/a",
	    "policy web sets intentions of service \"web/a\" to read");
	ck_explained(a, ACL_OPERATOR, MAY_WRITE, NULL,
	    "policy ops sets operator to read");
	ck_explained(a, ACL_KEY, MAY_READ, "x",
	    "no rule matches, and the default is to deny");
	acl_drop(a);
	acl_rules_drop(part[0].rules);
	acl_rules_drop(part[1].rules);
	a = acl_new_manager("");
	ck_explained(a, ACL_KEY, MAY_READ, "x",
	    "a management token is allowed to do everything");
	acl_drop(a);
}
END_TEST

static void
write_rule(enum acl_resource resource, bool prefix, const char *name,
    const char *level, void *arg)
{
	struct wbuf	*w = arg;

	wb_printf(w, "%s%s %s %s\n", acl_resource_names[resource],
	    prefix ? "*" : "", name, level);
}

static void
write_name(enum acl_resource resource, const char *name, void *arg)
{
	wb_printf(arg, "%s %s\n", acl_resource_names[resource], name);
}

START_TEST(rules_that_hold_can_be_listed)
{
	static const char	 text[] = "key_prefix \"a\" { policy = \"list\" }"
	    "key_prefix \"a\" { policy = \"deny\" } key \"b\" { policy = "
	    "\"write\" } node \"n\" { policy = \"read\" }";
	struct acl		*a = denied_but(text);
	struct acl_rules	*r = rules(text);
	struct wbuf		 w;
	char			*all;

	wb_init(&w, 0);
	acl_each_rule(a, write_rule, &w);
	acl_rules_each_name(r, write_name, &w);
	all = wb_detach_str(&w);
	ck_assert_str_eq(all, "key b write\nkey* a deny\nnode n read\n"
	    "key b\nnode n\n");
	free(all);
	acl_rules_drop(r);
	acl_drop(a);
}
END_TEST

/* Slowly, by the definition. */
static bool
slow(char names[][8], const int *levels, size_t n, const char *name)
{
	size_t	 i, len, best = 0;
	int	 level = 0;

	for (i = 0; i < n; i++) {
		len = strlen(names[i]);
		if (levels[i] != 0 && len >= best &&
		    strncmp(name, names[i], len) == 0) {
			best = len;
			level = levels[i];
		}
	}
	return level == 2;
}

START_TEST(search_finds_what_a_look_at_all_rules_finds)
{
	char		 names[40][8], text[4000], name[8];
	int		 levels[40];
	struct rng	 rng;
	struct acl	*a;
	size_t		 i, k, n, len, round;

	rng_seed(&rng, 1);
	for (round = 0; round < 200; round++) {
		n = rng_below(&rng, 40);
		text[0] = '\0';
		for (i = 0; i < n; i++) {
			len = rng_below(&rng, 7);
			for (k = 0; k < len; k++)
				names[i][k] = "ab~"[rng_below(&rng, 3)];
			names[i][len] = '\0';
			levels[i] = 1 + (int)rng_below(&rng, 2);
			/* Of one name, write has precedence. */
			for (k = 0; k < i; k++)
				if (strcmp(names[k], names[i]) == 0)
					levels[i] = levels[k] =
					    levels[k] > levels[i] ?
					    levels[k] : levels[i];
		}
		for (i = 0, len = 0; i < n; i++)
			len += (size_t)sprintf(text + len, "node_prefix \"%s\" "
			    "{ policy = \"%s\" }\n", names[i],
			    levels[i] == 2 ? "write" : "read");
		a = denied_but(text);
		for (i = 0; i < 100; i++) {
			len = rng_below(&rng, 7);
			for (k = 0; k < len; k++)
				name[k] = "ab~"[rng_below(&rng, 3)];
			name[len] = '\0';
			ck_assert_msg(acl_allows(a, ACL_NODE, MAY_WRITE, name)
			    == slow(names, levels, n, name), "%s: %s", name,
			    text);
		}
		acl_drop(a);
	}
}
END_TEST

START_TEST(a_level_in_capitals_gets_a_warning)
{
	char	*w;

	ck_assert_ptr_null(acl_rules_warning("key \"A\" { policy = \"Deny\" }",
	    ACL_SYNTAX_CURRENT));
	w = acl_rules_warning("key \"a\" { policy = \"Read\" }",
	    ACL_SYNTAX_CURRENT);
	ck_assert_ptr_nonnull(strstr(w, "in lower case"));
	free(w);
	w = acl_rules_warning("operator = \"Read\" kye = \"read\"",
	    ACL_SYNTAX_CURRENT);
	ck_assert_ptr_nonnull(strstr(w, "in lower case"));
	ck_assert_ptr_nonnull(strstr(w, "\"kye\""));
	free(w);
}
END_TEST

START_TEST(a_repeated_attribute_gets_a_warning)
{
	static const struct { const char *text, *warning; } cases[] = {
		{ "key \"a\" {\n policy = \"deny\"\n policy = \"write\"\n}",
		  "\"policy\" is repeated in line 3" },
		{ "key { \"a\" { policy = \"deny\" Policy = \"write\" } }",
		  "\"policy\" is repeated" },
		{ "{\"key\": {\"a\": {\"policy\": \"deny\", "
		  "\"policy\": \"write\"}}}", "\"policy\" is repeated" },
		{ "service \"a\" { policy = \"read\" intentions = \"deny\" "
		  "intentions = \"write\" }", "\"intentions\" is repeated" },
		{ "operator = \"deny\" operator = \"write\"",
		  "\"operator\" is repeated" },
		{ "mesh = \"deny\" mesh = \"write\"", "\"mesh\" is repeated" },
		{ "operator = \"read\" operator = \"read\"", NULL },
		{ "key \"a\" { policy = \"deny\" } "
		  "key \"a\" { policy = \"write\" }", NULL }
	};

	for (size_t i = 0; i < NELEM(cases); i++) {
		char *w = acl_rules_warning(cases[i].text, ACL_SYNTAX_CURRENT);

		ck_assert_msg(cases[i].warning == NULL ? w == NULL :
		    strstr(str_or(w, ""), cases[i].warning) != NULL, "%s: %s",
		    cases[i].text, str_or(w, "no warning"));
		free(w);
	}
}
END_TEST

static void
put_random_rule(struct wbuf *w, struct rng *rng)
{
	static const char *const	 names[] = { "", "a", "ab", "Ab", "b" };
	static const char *const	 levels[] = {
		"read", "write", "write", "deny", "WRITE", "Deny"
	};

	wb_printf(w, "service%s ", rng_below(rng, 2) == 0 ? "_prefix" : "");
	wb_printf(w, "\"%s\" {", names[rng_below(rng, NELEM(names))]);
	wb_printf(w, " policy = \"%s\"", levels[rng_below(rng, NELEM(levels))]);
	if (rng_below(rng, 2) == 0)
		wb_printf(w, " intentions = \"%s\"",
		    levels[rng_below(rng, NELEM(levels))]);
	wb_str(w, " }\n");
}

/* Returns all that a token may do with services, for the caller to free. */
static char *
describe(const struct acl *a)
{
	static const char *const	 names[] = {
		"", "*", "a", "aa", "ab", "abc", "Ab", "b", "c"
	};
	struct wbuf			 w = { 0 };
	enum acl_resource		 r;

	acl_each_rule(a, write_rule, &w);
	for (size_t i = 0; i < 2 * NELEM(names); i++) {
		r = i % 2 == 0 ? ACL_SERVICE : ACL_INTENTION;
		wb_printf(&w, " %s%d", may(a, r, names[i / 2]),
		    acl_reads_prefix(a, r, names[i / 2]));
	}
	return wb_detach_str(&w);
}

START_TEST(several_policies_decide_as_one_with_all_their_rules)
{
	struct rng	 rng;
	struct acl	*split, *whole;
	char		*text[5] = { 0 }, *all, *got, *want;

	rng_seed(&rng, 1);
	for (int round = 0; round < 1000; round++) {
		for (int i = 0; i < 4; i++) {
			struct wbuf	 w = { 0 };

			for (int n = rng_below(&rng, 3); n >= 0; n--)
				put_random_rule(&w, &rng);
			text[i] = wb_detach_str(&w);
		}
		xasprintf(&all, "%s%s%s%s", text[0], text[1], text[2], text[3]);
		split = token(round % 2, (const char *const *)text);
		whole = token(round % 2, (const char *const []){ all, NULL });
		got = describe(split);
		want = describe(whole);
		ck_assert_msg(strcmp(got, want) == 0, "%s", all);
		acl_drop(split);
		acl_drop(whole);
		free(got);
		free(want);
		free(all);
		for (int i = 0; i < 4; i++)
			free(text[i]);
	}
}
END_TEST

static bool
writes_mesh(const char *first, const char *second)
{
	struct acl	*a = token(ACL_DEFAULT_DENY,
			    (const char *const []){ first, second, NULL });
	const bool	 writes = acl_allows(a, ACL_MESH, MAY_WRITE, "");

	ck_assert_str_eq(may(a, ACL_OPERATOR, NULL), "---");
	acl_drop(a);
	return writes;
}

START_TEST(mesh_rule_follows_precedence_and_is_never_an_error)
{
	static const char *const others[] = {
		"", "mesh = \"read\"", "mesh = \"list\"", "mesh = \"all\"",
		"mesh = true", "mesh { policy = \"write\" }",
		"mesh \"a\" { policy = \"write\" }", "peering = \"write\""
	};
	const char	*write = "mesh = \"write\"", *deny = "mesh = \"deny\"";
	struct acl	*a = denied_but(write), *b = denied_but(deny);

	for (size_t i = 0; i < NELEM(others); i++) {
		ck_assert(!writes_mesh(others[i], NULL));
		ck_assert(writes_mesh(others[i], write));
		ck_assert(writes_mesh(write, others[i]));
	}
	ck_assert(writes_mesh("{\"mesh\": \"write\"}", NULL));
	ck_assert(!writes_mesh(write, deny));
	ck_assert(!writes_mesh(deny, write));
	ck_assert(!acl_equal(a, b));
	acl_drop(a);
	acl_drop(b);
}
END_TEST

UNIT_MAIN("common_acl",
    mesh_rule_follows_precedence_and_is_never_an_error,
    several_policies_decide_as_one_with_all_their_rules,
    exact_rule_decides_before_the_longest_prefix,
    of_several_policies_deny_wins_then_write_then_list,
    rule_in_capitals_gives_way_to_any_other,
    a_deny_wins_in_any_case_and_place,
    a_deny_under_an_unknown_name_is_found,
    default_allows_all_but_acls,
    another_case_neither_escapes_a_rule_nor_gains_one,
    prefix_of_keys_is_writable_if_all_below_it_is,
    reading_a_prefix_needs_every_name_below_it,
    intentions_follow_from_services,
    who_has_no_limit_is_a_manager,
    identities_have_rules,
    names_of_the_old_syntax_are_prefixes,
    bad_rules_are_refused_in_consuls_words,
    rules_may_be_written_in_many_ways,
    text_is_bounded_in_length_and_depth,
    old_rules_are_translated_as_consul_prints_them,
    explanation_names_policy_and_rule,
    rules_that_hold_can_be_listed,
    search_finds_what_a_look_at_all_rules_finds,
    a_repeated_attribute_gets_a_warning,
    a_level_in_capitals_gets_a_warning)
