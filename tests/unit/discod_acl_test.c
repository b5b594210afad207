/*
 * The configuration of access control, and the names that Consul had for it.
 */
#include <stdlib.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/discod_config_got.h"

START_TEST(a_present_name_counts_before_a_former_one)
{
	struct got g;

	build_ok(&g, "{" BASE ", \"acl\": {\"tokens\": {\"default\": \"new\"}}, "
	    "\"acl_token\": \"old\", \"acl_ttl\": \"5s\"}");
	ck_assert_str_eq(g.c.catalog.acl.default_token, "new");
	ck_assert_int_eq(g.c.catalog.acl.token_ttl, 5 * NS_PER_S);
	ck_assert(any_line(&g.c.warnings, "The 'acl_token' field"));
	got_clear(&g);
}
END_TEST

START_TEST(access_control_is_off_where_nobody_asks_for_it)
{
	const struct conf_acl	*a;
	struct got		 g;

	build_ok(&g, "{" BASE "}");
	a = &g.c.catalog.acl;
	ck_assert(!a->enabled && !g.c.http.acl && !g.c.agent.use_acl);
	ck_assert(a->default_allow && !a->persist && !a->key_list);
	ck_assert_str_eq(a->down_policy, "extend-cache");
	ck_assert_int_eq(a->token_ttl, 30 * NS_PER_S);
	ck_assert_int_eq(a->policy_ttl, 30 * NS_PER_S);
	ck_assert_int_eq(a->role_ttl, 0);
	got_clear(&g);
}
END_TEST

START_TEST(access_control_goes_to_those_who_judge)
{
	const struct conf_acl	*a;
	struct got		 g;

	build_ok(&g, "{" BASE ", \"acl\": {\"enabled\": true, "
	    "\"default_policy\": \"deny\", \"down_policy\": \"async-cache\", "
	    "\"token_ttl\": \"1s\", \"policy_ttl\": \"2s\", \"role_ttl\": "
	    "\"3s\", \"enable_key_list_policy\": true, "
	    "\"enable_token_persistence\": true, \"enable_token_replication\": "
	    "true, \"tokens\": {\"master\": \"m\", \"agent\": \"a\", "
	    "\"agent_master\": \"am\", \"default\": \"d\", \"replication\": "
	    "\"r\"}}}");
	a = &g.c.catalog.acl;
	ck_assert(a->enabled && g.c.http.acl && g.c.agent.use_acl);
	ck_assert(!a->default_allow && a->key_list && a->persist &&
	    a->replicate_tokens);
	ck_assert_str_eq(a->down_policy, "async-cache");
	ck_assert_int_eq(a->token_ttl, NS_PER_S);
	ck_assert_int_eq(a->policy_ttl, 2 * NS_PER_S);
	ck_assert_int_eq(a->role_ttl, 3 * NS_PER_S);
	ck_assert_str_eq(a->master, "m");
	ck_assert_str_eq(a->agent, "a");
	ck_assert_str_eq(a->agent_master, "am");
	ck_assert_str_eq(a->default_token, "d");
	ck_assert_str_eq(a->replication, "r");
	ck_assert_uint_eq(g.c.warnings.n, 0);
	got_clear(&g);
}
END_TEST

START_TEST(a_datacenter_for_acls_switches_them_on)
{
	static const struct { const char *text; const char *dc; bool on; }
	    cases[] = {
		{ "\"acl_datacenter\": \"DC2\"", "dc2", true },
		{ "\"acl_datacenter\": \"\"", "dc1", true },
		{ "\"acl_datacenter\": null", "dc1", false },
		{ "\"primary_datacenter\": \"dc3\", \"acl_datacenter\": "
		    "\"dc2\"", "dc3", true },
		{ "\"acl\": {\"enabled\": false}, \"acl_datacenter\": "
		    "\"dc2\"", "dc2", false },
		{ "\"acl_datacenter\": \"dc2\", \"acl\": {\"enabled\": "
		    "false}", "dc2", false },
	};
	struct got	 g;
	char		*text;
	size_t		 i;

	for (i = 0; i < NELEM(cases); i++) {
		xasprintf(&text, "{" BASE ", %s}", cases[i].text);
		build_ok(&g, text);
		ck_assert_str_eq(g.c.agent.primary_datacenter, cases[i].dc);
		ck_assert_msg(g.c.catalog.acl.enabled == cases[i].on, "%s",
		    text);
		ck_assert(any_line(&g.c.warnings, "The 'acl_datacenter' field "
		    "is deprecated. Use the 'primary_datacenter' field "
		    "instead."));
		got_clear(&g);
		free(text);
	}
}
END_TEST

START_TEST(a_former_replication_token_switches_replication_on)
{
	struct got g;

	build_ok(&g, "{" BASE ", \"acl_replication_token\": \"r\"}");
	ck_assert(g.c.catalog.acl.replicate_tokens);
	got_clear(&g);
	build_ok(&g, "{" BASE ", \"acl_replication_token\": \"r\", "
	    "\"enable_acl_replication\": false}");
	ck_assert(!g.c.catalog.acl.replicate_tokens);
	ck_assert_str_eq(g.c.catalog.acl.replication, "r");
	got_clear(&g);
}
END_TEST

START_TEST(only_a_key_that_says_allow_keeps_a_client_from_following)
{
	struct got g;

	build_ok(&g, "{" BASE ", \"acl\": {\"enabled\": true}}");
	ck_assert(!g.c.catalog.acl.explicit_allow);
	got_clear(&g);
	build_ok(&g, "{" BASE ", \"acl\": {\"default_policy\": \"deny\"}}");
	ck_assert(!g.c.catalog.acl.explicit_allow);
	got_clear(&g);
	build_ok(&g, "{" BASE ", \"acl_default_policy\": \"allow\"}");
	ck_assert(g.c.catalog.acl.explicit_allow);
	got_clear(&g);
}
END_TEST

START_TEST(the_printed_configuration_grants_the_same_access)
{
	static const char *const blocks[] = {
		"{}", "{\"enabled\": true}", "{\"default_policy\": \"deny\"}",
		("{\"enabled\": false, \"default_policy\": \"allow\", "
		"\"enable_token_persistence\": false}")
	};

	for (size_t i = 0; i < NELEM(blocks); i++) {
		struct got	 g, again;
		char		*text;

		xasprintf(&text, "{" BASE ", \"acl\": %s}", blocks[i]);
		build_ok(&g, text);
		free(text);
		build_ok(&again, text = config_show(&g.v, &g.c));
		free(text);
		ck_assert_msg(schema_equal(&conf_acl_schema, &g.c.catalog.acl,
		    &again.c.catalog.acl), "%s", blocks[i]);
		got_clear(&again);
		got_clear(&g);
	}
}
END_TEST

START_TEST(the_printed_configuration_keeps_a_stopped_client)
{
	struct got	 g;
	char		*text;

	build_ok(&g, "{" BASE "}");
	text = config_show(&g.v, &g.c);
	ck_assert_ptr_nonnull(strstr(text, "leave_on_terminate"));
	free(text);
	g.c.own_ticket = true;
	text = config_show(&g.v, &g.c);
	ck_assert_ptr_null(strstr(text, "leave_on_terminate"));
	free(text);
	got_clear(&g);
}
END_TEST

UNIT_MAIN("discod_acl",
    the_printed_configuration_keeps_a_stopped_client,
    the_printed_configuration_grants_the_same_access,
    only_a_key_that_says_allow_keeps_a_client_from_following,
    a_present_name_counts_before_a_former_one,
    access_control_is_off_where_nobody_asks_for_it,
    access_control_goes_to_those_who_judge,
    a_datacenter_for_acls_switches_them_on,
    a_former_replication_token_switches_replication_on)
