/*
 * What the commands of access control print and send, without an agent.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "discoctl/acl/acl.h"
#include "tests/unit/common_unit.h"

static struct json *
parse(const char *text)
{
	char		 err[128];
	struct json	*j = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s", err);
	return j;
}

/* What fn prints of that. */
static char *
shown(void (*fn)(const struct acl_kind *, const struct acl_view *,
    const struct json *), const struct acl_kind *k, const char *format,
    const char *text)
{
	struct ctl	 ctl = { .format = format };
	struct acl_view	 view = { .ctl = &ctl };
	struct json	*j = parse(text);
	FILE		*was = stdout;
	char		*got = NULL;
	size_t		 len;

	stdout = open_memstream(&got, &len);
	fn(k, &view, j);
	fclose(stdout);
	stdout = was;
	json_free(j);
	return got;
}

#define TOKEN								\
	"{\"AccessorID\": \"a1\", \"SecretID\": \"s1\", \"Local\": true,"	\
	"\"Policies\": [{\"ID\": \"p1\", \"Name\": \"one\"}],"		\
	"\"ServiceIdentities\": [{\"ServiceName\": \"web\"},"		\
	"{\"ServiceName\": \"db\", \"Datacenters\": [\"a\", \"b\"]}],"	\
	"\"NodeIdentities\": [{\"NodeName\": \"n1\", \"Datacenter\": \"a\"}]," \
	"\"CreateTime\": \"2026-01-02T03:04:05.6Z\", \"CreateIndex\": 7}"

START_TEST(a_token_is_shown_as_consul_shows_it)
{
	char	*got = shown(acl_show, &acl_token_kind, NULL, TOKEN);

	ck_assert_str_eq(got,
	    "AccessorID:       a1\n"
	    "SecretID:         s1\n"
	    "Description:      \n"
	    "Local:            true\n"
	    "Create Time:      2026-01-02 03:04:05.6 +0000 UTC\n"
	    "Policies:\n"
	    "   p1 - one\n"
	    "Service Identities:\n"
	    "   web (Datacenters: all)\n"
	    "   db (Datacenters: a, b)\n"
	    "Node Identities:\n"
	    "   n1 (Datacenter: a)\n\n");
	free(got);
}
END_TEST

START_TEST(a_list_never_has_secrets)
{
	char	*got = shown(acl_show_all, &acl_token_kind, NULL, "[" TOKEN "]");

	ck_assert_ptr_eq(strstr(got, "s1"), NULL);
	ck_assert_ptr_ne(strstr(got, "n1 (Datacenter: a)"), NULL);
	free(got);
	got = shown(acl_show_all, &acl_token_kind, "json", "[" TOKEN "]");
	ck_assert_ptr_eq(strstr(got, "s1"), NULL);
	ck_assert_ptr_ne(strstr(got, "\"Legacy\": false"), NULL);
	free(got);
}
END_TEST

START_TEST(json_has_what_clients_of_go_have)
{
	char	*got = shown(acl_show, &acl_rule_kind, "json",
		    "{\"BindName\": \"b\", \"ID\": \"i\", \"Other\": 1}");

	ck_assert_str_eq(got,
	    "{\n"
	    "    \"ID\": \"i\",\n"
	    "    \"Description\": \"\",\n"
	    "    \"AuthMethod\": \"\",\n"
	    "    \"Selector\": \"\",\n"
	    "    \"BindType\": \"\",\n"
	    "    \"BindName\": \"b\",\n"
	    "    \"CreateIndex\": 0,\n"
	    "    \"ModifyIndex\": 0\n"
	    "}\n");
	free(got);
}
END_TEST

/* The object that grants become, with or without those of `now`. */
static char *
granted(const struct acl_grants *g, const struct json *now, unsigned keep)
{
	struct acl_body	 b;
	char		*text;

	acl_body_init(&b, now);
	acl_grants_put(&b, g, keep);
	jw_end_obj(b.jw);
	text = strdup(jw_text(b.jw, NULL));
	acl_body_clear(&b);
	return text;
}

START_TEST(grants_are_added_or_take_the_place_of_others)
{
	struct acl_grants	 g = { 0 };
	struct json		*now = parse(TOKEN);
	char			*got;

	strs_add(&g.policy_names, "one");
	strs_add(&g.policy_names, "two");
	strs_add(&g.services, "db");
	strs_add(&g.nodes, "n1:a");
	strs_add(&g.nodes, "n1:b");
	got = granted(&g, now, ACL_KEEP_ALL);
	ck_assert_str_eq(got,
	    "{\"Policies\":[{\"ID\":\"p1\",\"Name\":\"one\"},{\"Name\":\"two\"}],"
	    "\"ServiceIdentities\":[{\"ServiceName\":\"web\"},"
	    "{\"ServiceName\":\"db\"}],"
	    "\"NodeIdentities\":[{\"NodeName\":\"n1\",\"Datacenter\":\"a\"},"
	    "{\"NodeName\":\"n1\",\"Datacenter\":\"b\"}]}");
	free(got);
	got = granted(&g, now, 0);
	ck_assert_str_eq(got,
	    "{\"Policies\":[{\"Name\":\"one\"},{\"Name\":\"two\"}],"
	    "\"ServiceIdentities\":[{\"ServiceName\":\"db\"}],"
	    "\"NodeIdentities\":[{\"NodeName\":\"n1\",\"Datacenter\":\"a\"},"
	    "{\"NodeName\":\"n1\",\"Datacenter\":\"b\"}]}");
	free(got);
	acl_grants_clear(&g);
	json_free(now);
}
END_TEST

START_TEST(a_secret_is_taken_out_of_the_arguments)
{
	static const struct command cmd = { .name = "x", .flags = CMD_HTTP };
	struct ctl	 c = { .prog = "discoctl", .cmd = &cmd };
	char		 one[] = "-token=abc", two[] = "-token", value[] = "def";
	char		*argv[] = { one, two, value };
	int		 status;

	ck_assert_int_eq(options(&c, NULL, 1, argv, &status), 1);
	ck_assert_str_eq(c.target.token, "abc");
	ck_assert_str_eq(one, "-token=xxx");
	ck_assert_int_eq(options(&c, NULL, 2, argv + 1, &status), 2);
	ck_assert_str_eq(c.target.token, "def");
	ck_assert_str_eq(value, "xxx");
	strs_clear(&c.hidden);
}
END_TEST

UNIT_MAIN("discoctl_acl",
    a_token_is_shown_as_consul_shows_it,
    a_list_never_has_secrets,
    json_has_what_clients_of_go_have,
    grants_are_added_or_take_the_place_of_others,
    a_secret_is_taken_out_of_the_arguments)
