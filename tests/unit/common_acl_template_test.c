/*
 * Templated policies, and warnings about rules that have no effect.
 */
#include <stdlib.h>
#include <string.h>

#include "common/acl/template.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

/* Takes the rules. */
static struct acl *
acl_of(struct acl_rules *rules)
{
	struct acl_part	 part = { "p", rules };
	struct acl	*acl;

	ck_assert_ptr_nonnull(rules);
	acl = acl_new("", &part, 1, ACL_DEFAULT_DENY);
	acl_rules_drop(rules);
	return acl;
}

static struct acl *
template_acl(const char *name, const char *variable)
{
	return acl_of(acl_template_rules(acl_template_find(name), variable));
}

START_TEST(text_and_rules_of_a_template_agree)
{
	for (size_t i = 0; i < acl_ntemplates; i++) {
		char *why = NULL;
		char *text = acl_template_text(&acl_templates[i], "web");
		struct acl *built = template_acl(acl_templates[i].name, "web");
		struct acl *parsed = acl_of(acl_rules_parse(text,
		    ACL_SYNTAX_CURRENT, &why));

		ck_assert_ptr_null(acl_rules_warning(text, ACL_SYNTAX_CURRENT));
		for (int what = 0; what < ACL_RESOURCES; what++)
			for (int n = 0; n < 4; n++) {
				enum acl_access how = n & 1 ? MAY_WRITE :
				    MAY_READ;
				const char *name = n & 2 ? "web" : "db";

				ck_assert(acl_allows(built, what, how, name) ==
				    acl_allows(parsed, what, how, name));
			}
		acl_drop(built);
		acl_drop(parsed);
		free(text);
	}
}
END_TEST

START_TEST(variable_is_only_ever_a_name)
{
	static const char name[] = "a\" { policy = \"read\" }\nacl = \"write\"";
	struct acl *acl = template_acl(ACL_TEMPLATE_SERVICE, name);

	ck_assert(acl_allows(acl, ACL_SERVICE, MAY_WRITE, name));
	ck_assert(!acl_allows(acl, ACL_SERVICE, MAY_WRITE, "a"));
	ck_assert(!acl_allows(acl, ACL_ACL, MAY_READ, ""));
	acl_drop(acl);
	for (size_t i = 0; i < acl_ntemplates; i++)
		ck_assert_ptr_nonnull(acl_template_check(&acl_templates[i],
		    name));
}
END_TEST

START_TEST(missing_variable_grants_no_name)
{
	struct acl *acl = template_acl(ACL_TEMPLATE_SERVICE, NULL);

	ck_assert(acl_allows(acl, ACL_SERVICE, MAY_READ, "web"));
	ck_assert(!acl_allows(acl, ACL_SERVICE, MAY_WRITE, "web"));
	ck_assert(!acl_allows(acl, ACL_SERVICE, MAY_WRITE, "-sidecar-proxy"));
	acl_drop(acl);
}
END_TEST

/* Consul 1.17 to 1.21 create this template without a variable. */
START_TEST(nomad_client_works_with_and_without_a_name)
{
	struct acl *any = template_acl("builtin/nomad-client", NULL);
	struct acl *named = template_acl("builtin/nomad-client", "n1");

	ck_assert(acl_allows(any, ACL_SERVICE, MAY_WRITE, "web"));
	ck_assert(acl_allows(any, ACL_AGENT, MAY_READ, "n2"));
	ck_assert(acl_allows(any, ACL_NODE, MAY_READ, "n2"));
	ck_assert(acl_allows(any, ACL_KEY, MAY_READ, "a"));
	ck_assert(!acl_allows(any, ACL_NODE, MAY_WRITE, "n2"));
	ck_assert(acl_allows(named, ACL_NODE, MAY_WRITE, "n1"));
	ck_assert(!acl_allows(named, ACL_AGENT, MAY_READ, "n2"));
	ck_assert(!acl_allows(named, ACL_KEY, MAY_READ, "a"));
	acl_drop(any);
	acl_drop(named);
}
END_TEST

/* Stored policies can have these mistakes, so they must still parse. */
START_TEST(ineffective_rules_parse_with_a_warning)
{
	static const struct { const char *rules, *warning; } cases[] = {
		{ "namespace \"default\" {\n key_prefix \"\" {\n"
		  "  policy = \"read\"\n }\n}\n",
		  "the rules in a namespace block do not count" },
		{ "services_prefix \"\" { policy = \"read\" }\n"
		  "key_prefx \"secret/\" { policy = \"deny\" }\n",
		  "\"services_prefix\", \"key_prefx\"" },
		{ "# the shop\rkey_prefix \"\" { policy = \"read\" }\r",
		  "a carriage return without a line feed" }
	};

	for (size_t i = 0; i < NELEM(cases); i++) {
		char *why = NULL;
		char *warning = acl_rules_warning(cases[i].rules,
		    ACL_SYNTAX_CURRENT);
		struct acl *acl = acl_of(acl_rules_parse(cases[i].rules,
		    ACL_SYNTAX_CURRENT, &why));

		ck_assert(!acl_allows(acl, ACL_KEY, MAY_READ, "a"));
		ck_assert_ptr_nonnull(strstr(str_or(warning, ""),
		    cases[i].warning));
		acl_drop(acl);
		free(warning);
	}
}
END_TEST

UNIT_MAIN("common_acl_template",
    text_and_rules_of_a_template_agree,
    variable_is_only_ever_a_name,
    missing_variable_grants_no_name,
    nomad_client_works_with_and_without_a_name,
    ineffective_rules_parse_with_a_warning)
