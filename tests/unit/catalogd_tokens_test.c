/*
 * The agent's own tokens: from files, from the API, and from the file that
 * Consul keeps them in.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "catalogd/acl/tokens.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static char	 dir[64], path[96];

static void
setup(void)
{
	unit_dir_make(dir, sizeof(dir));
	snprintf(path, sizeof(path), "%s/acl-tokens.json", dir);
}

static void
teardown(void)
{
	unit_dir_remove(dir);
}

static struct tokens *
start(bool persist, const char *agent)
{
	struct conf_acl	 c = { .persist = persist };
	struct tokens	*t = tokens_new(dir);

	c.agent = (char *)(uintptr_t)agent;
	tokens_configure(t, &c);
	return t;
}

/* Starts without the key acl.enable_token_persistence. */
static struct tokens *
start_unset(const char *agent)
{
	struct conf_acl	 c = { .persist_unset = true };
	struct tokens	*t = tokens_new(dir);

	c.agent = (char *)(uintptr_t)agent;
	tokens_configure(t, &c);
	return t;
}

/* Stores the file and then sets the token, as the API does. */
static void
set(struct tokens *t, enum own_token which, const char *secret)
{
	char	*text = tokens_file_with(t, which, secret);

	if (text != NULL)
		ck_assert_int_eq(file_write_atomic(path, text, strlen(text),
		    0600), 0);
	free(text);
	tokens_set(t, which, secret);
}

static void
file_is(const char *want)
{
	size_t	 len;
	char	*text = file_read(path, 1000, &len);

	ck_assert_ptr_nonnull(text);
	ck_assert_str_eq(text, want);
	free(text);
}

START_TEST(the_agents_is_the_default_ones_where_there_is_none)
{
	struct conf_acl	 c = { .default_token = (char[]){ "d" } };
	struct tokens	*t = tokens_new("");

	tokens_configure(t, &c);
	ck_assert_str_eq(tokens_get(t, TOKEN_DEFAULT), "d");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "d");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT_MASTER), "");
	set(t, TOKEN_AGENT, "a");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "a");
	ck_assert_str_eq(tokens_get(t, TOKEN_EXTERNAL), "a");
	tokens_free(t);
}
END_TEST

/* As a Consul 1.8.7 wrote it. */
START_TEST(what_the_api_sets_is_kept_as_consul_keeps_it)
{
	struct tokens	*t = start(true, "of a file");
	struct stat	 st;

	set(t, TOKEN_DEFAULT, "1");
	set(t, TOKEN_AGENT_MASTER, "2");
	set(t, TOKEN_REPLICATION, "");
	/* The configured one is not the API's. */
	file_is("{\"agent_master\":\"2\",\"default\":\"1\"}");
	set(t, TOKEN_AGENT, "3");
	file_is("{\"agent_master\":\"2\",\"default\":\"1\",\"agent\":\"3\"}");
	ck_assert_int_eq(stat(path, &st), 0);
	ck_assert_int_eq(st.st_mode & 0777, 0600);
	tokens_free(t);

	t = start(true, "of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_DEFAULT), "1");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "3");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT_MASTER), "2");
	/* Taken away by the API, the configured one is back at a start. */
	set(t, TOKEN_AGENT, "");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "1");
	tokens_free(t);
	t = start(true, "of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "of a file");
	tokens_free(t);
}
END_TEST

START_TEST(nothing_is_kept_unless_it_is_asked_for)
{
	struct tokens	*t = start(false, "of a file");
	struct conf_acl	 c = { .agent = (char[]){ "of a file" } };
	struct stat	 st;

	set(t, TOKEN_AGENT, "api");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "api");
	ck_assert_int_eq(stat(path, &st), -1);
	ck_assert(!tokens_configure(t, &c));
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "api");
	/* A reload goes by the files, and tells whether that is another. */
	tokens_forget_api(t);
	ck_assert(tokens_configure(t, &c));
	ck_assert(!tokens_configure(t, &c));
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "of a file");
	tokens_free(t);
	ck_assert_int_eq(file_write_atomic(path, "{\"agent\":\"kept\"}", 16,
	    0600), 0);
	t = start(false, "of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "of a file");
	tokens_free(t);
}
END_TEST

START_TEST(without_the_key_a_stored_token_yields_to_the_configuration)
{
	struct tokens	*t = start_unset(NULL);
	char		*text;

	set(t, TOKEN_AGENT, "api");
	set(t, TOKEN_DNS, "dns");
	ck_assert(!tokens_is_volatile(t, TOKEN_AGENT));
	tokens_free(t);
	t = start_unset(NULL);
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "api");
	ck_assert(!tokens_file_is_outdated(t));
	tokens_free(t);

	t = start_unset("of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_DNS), "dns");
	ck_assert(tokens_file_is_outdated(t));
	text = tokens_file_with(t, OWN_TOKENS, NULL);
	ck_assert_str_eq(text, "{\"dns\":\"dns\",\"disco_fallback\":true}");
	free(text);
	set(t, TOKEN_AGENT, "api");
	ck_assert(tokens_is_volatile(t, TOKEN_AGENT));
	tokens_free(t);
}
END_TEST

/* "discoctl secure" sets the key, and gives the agent a new token. */
START_TEST(the_key_does_not_promote_a_token_that_was_stored_without_it)
{
	struct tokens	*t = start_unset(NULL);

	set(t, TOKEN_AGENT, "api");
	set(t, TOKEN_DNS, "dns");
	tokens_free(t);
	t = start(true, "of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_AGENT), "of a file");
	ck_assert_str_eq(tokens_get(t, TOKEN_DNS), "dns");
	tokens_free(t);
}
END_TEST

START_TEST(a_token_that_ended_with_the_key_does_not_return)
{
	struct tokens	*t = start(true, NULL);

	set(t, TOKEN_DEFAULT, "old");
	tokens_free(t);
	t = start_unset(NULL);
	ck_assert_str_eq(tokens_get(t, TOKEN_DEFAULT), "");
	tokens_free(t);
}
END_TEST

START_TEST(a_damaged_file_leaves_what_is_configured)
{
	static const char *const texts[] = { "", "{", "[]", "{\"agent\":5}",
	    "{\"agent\":\"x\"} x" };
	struct tokens	*t;
	size_t		 i;

	for (i = 0; i < NELEM(texts); i++) {
		ck_assert_int_eq(file_write_atomic(path, texts[i],
		    strlen(texts[i]), 0600), 0);
		t = start(true, "of a file");
		ck_assert_msg(strcmp(tokens_get(t, TOKEN_AGENT),
		    "of a file") == 0, "%s", texts[i]);
		tokens_free(t);
	}
}
END_TEST

START_TEST(each_has_the_names_of_the_api)
{
	ck_assert_int_eq(tokens_find("default"), TOKEN_DEFAULT);
	ck_assert_int_eq(tokens_find("acl_token"), TOKEN_DEFAULT);
	ck_assert_int_eq(tokens_find("agent"), TOKEN_AGENT);
	ck_assert_int_eq(tokens_find("acl_agent_token"), TOKEN_AGENT);
	ck_assert_int_eq(tokens_find("agent_master"), TOKEN_AGENT_MASTER);
	ck_assert_int_eq(tokens_find("acl_agent_master_token"),
	    TOKEN_AGENT_MASTER);
	ck_assert_int_eq(tokens_find("replication"), TOKEN_REPLICATION);
	ck_assert_int_eq(tokens_find("acl_replication_token"),
	    TOKEN_REPLICATION);
	ck_assert_int_eq(tokens_find("nosuch"), -1);
	ck_assert_int_eq(tokens_find(""), -1);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("catalogd_tokens");

	tcase_add_checked_fixture(tc, setup, teardown);
	tcase_add_test(tc, the_agents_is_the_default_ones_where_there_is_none);
	tcase_add_test(tc, what_the_api_sets_is_kept_as_consul_keeps_it);
	tcase_add_test(tc, nothing_is_kept_unless_it_is_asked_for);
	tcase_add_test(tc,
	    without_the_key_a_stored_token_yields_to_the_configuration);
	tcase_add_test(tc,
	    the_key_does_not_promote_a_token_that_was_stored_without_it);
	tcase_add_test(tc, a_token_that_ended_with_the_key_does_not_return);
	tcase_add_test(tc, a_damaged_file_leaves_what_is_configured);
	tcase_add_test(tc, each_has_the_names_of_the_api);
	return unit_case_run("catalogd_tokens", tc);
}
