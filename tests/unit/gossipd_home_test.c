/*
 * gossipd/home: which clusters a client shuns, and the file that stores that.
 * The first letter of a server's name is the cluster that it began in.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "gossipd/home.h"
#include "gossipd/swim/ident.h"
#include "tests/unit/common_unit.h"

#define VERSION_1							\
	"{\"Version\":1,\"Cluster\":\"a\",\"Servers\":["		\
	"{\"Name\":\"a1\",\"Cluster\":\"a\"},"				\
	"{\"Name\":\"b1\",\"Cluster\":\"b\",\"Shunned\":true}]}"

static void
put(struct home *h, const char *name, const char *cluster, bool alive)
{
	home_put_server(h, name, cluster, alive, name[0] == 'd');
	(void)home_settle(h, 0);
}

/* Returns the home cluster, and then the shunned ones, as in "a-b-c". */
static const char *
state(const struct home *h)
{
	static char	text[64];
	struct msg_home	m;
	int		len;

	home_describe(h, &m);
	len = snprintf(text, sizeof(text), "%s", str_or(m.cluster, ""));
	for (size_t i = 0; i < m.shunned.n; i++)
		len += snprintf(text + len, sizeof(text) - (size_t)len, "-%s",
		    m.shunned.item[i]);
	schema_clear(&msg_home_schema, &m);
	return text;
}

/* Returns a client of a1 and a2 that shuns b1. */
static struct home *
shunning(void)
{
	struct home *h = home_new();

	put(h, "a1", "a", true);
	put(h, "a2", "a", true);
	put(h, "b1", "b", true);
	ck_assert_str_eq(state(h), "a");
	home_found(h, "a");
	ck_assert_str_eq(state(h), "a-b");
	return h;
}

static struct home *
loaded(const char *text)
{
	struct home *h = home_new();

	ck_assert(home_decode(h, text, strlen(text)));
	return h;
}

START_TEST(shunning_lasts_until_the_last_own_server_has_left)
{
	struct home *h = shunning();

	put(h, "a1", "a", false);
	put(h, "a2", CLUSTER_ID_NONE, true);
	put(h, "b2", "b", true);
	home_remove_server(h, "b1");
	home_remove_server(h, "a1");
	home_found(h, "b");
	(void)home_settle(h, 0);
	ck_assert_str_eq(state(h), "a-b");
	home_remove_server(h, "a2");
	(void)home_settle(h, 0);
	ck_assert_str_eq(state(h), "b");
	home_free(h);
}
END_TEST

START_TEST(a_successor_is_accepted_and_the_other_cluster_stays_shunned)
{
	struct home *h = shunning();

	/* Gossip still lists a2 as alive, so the recovered server is asked. */
	put(h, "a1", "c", true);
	ck_assert_str_eq(state(h), "a-b");
	home_found(h, "c");
	ck_assert_str_eq(state(h), "c-a-b");
	put(h, "a1", "c", false);
	put(h, "e1", "e", true);
	ck_assert(!home_settle(h, HOME_SUCCESSION_MS));
	ck_assert_str_eq(state(h), "e-a-b");
	home_free(h);
}
END_TEST

START_TEST(a_short_absence_does_not_change_the_home_cluster)
{
	struct home *h = home_new();

	put(h, "a1", "a", true);
	put(h, "a1", "a", false);
	put(h, "b1", "b", true);
	ck_assert(home_settle(h, HOME_SUCCESSION_MS - 1));
	put(h, "a1", "a", true);
	ck_assert(!home_settle(h, HOME_SUCCESSION_MS));
	ck_assert_str_eq(state(h), "a");
	home_free(h);
}
END_TEST

START_TEST(an_own_server_that_moves_ends_the_shunning)
{
	struct home *h = shunning();

	put(h, "a2", "a", false);
	put(h, "a1", "b", true);
	ck_assert_str_eq(state(h), "a");
	ck_assert(!home_settle(h, HOME_SUCCESSION_MS));
	ck_assert_str_eq(state(h), "b");
	home_free(h);
}
END_TEST

START_TEST(a_dev_agent_succeeds_only_another)
{
	struct home *h = home_new();

	put(h, "d1", "d1", true);
	put(h, "d1", "d1", false);
	put(h, "d2", "d2", true);
	ck_assert(!home_settle(h, HOME_SUCCESSION_MS));
	ck_assert_str_eq(state(h), "d2");
	home_remove_server(h, "d1");
	home_remove_server(h, "d2");
	put(h, "a1", "a", true);
	put(h, "a1", "a", false);
	put(h, "d3", "d3", true);
	ck_assert_str_eq(state(h), "a-d3");
	home_free(h);
}
END_TEST

START_TEST(version_1_keeps_absent_servers_until_they_expire)
{
	struct home	*h = loaded(VERSION_1);
	char		*text;

	put(h, "b1", "b", true);
	ck_assert_str_eq(state(h), "a-b");
	ck_assert_str_eq(text = home_encode(h), VERSION_1);
	free(text);
	home_remove_absent(h);
	(void)home_settle(h, 0);
	ck_assert_str_eq(state(h), "b");
	home_free(h);
}
END_TEST

START_TEST(a_live_server_replaces_the_absent_ones_of_its_cluster)
{
	struct home *h = loaded(VERSION_1);

	put(h, "a2", "a", true);
	put(h, "b2", "b", true);
	ck_assert(!home_has_server(h, "a1"));
	ck_assert_str_eq(state(h), "a-b");
	home_free(h);
}
END_TEST

START_TEST(invalid_files_are_ignored)
{
	static const char *const texts[] = {
		"", "[]", "{\"Version\":2}", "{\"Version\":1,\"Cluster\":\"x\"}",
		"{\"Version\":1,\"Servers\":[{\"Cluster\":\"a\"}]}",
		"{\"Version\":1,\"Servers\":[{\"Name\":\"a1\"}]}"
	};
	struct home *h = home_new();

	for (size_t i = 0; i < NELEM(texts); i++)
		ck_assert_msg(!home_decode(h, texts[i], strlen(texts[i])), "%s",
		    texts[i]);
	ck_assert_str_eq(state(h), "");
	home_free(h);
}
END_TEST

START_TEST(the_largest_file_can_be_loaded)
{
	struct home	*h = home_new();
	char		 name[NAME_MAX_LEN + 1], *text;

	for (int i = 0; i <= HOME_SERVERS_MAX; i++) {
		memset(name, '\1', sizeof(name));
		(void)snprintf(name + sizeof(name) - 4, 4, "%03d", i % 1000);
		home_put_server(h, name, "ffffffffffffffff", true, true);
	}
	ck_assert(!home_has_server(h, name));
	text = home_encode(h);
	ck_assert_uint_lt(strlen(text), HOME_FILE_MAX);
	home_free(loaded(text));
	free(text);
	home_free(h);
}
END_TEST

UNIT_MAIN("gossipd_home",
    shunning_lasts_until_the_last_own_server_has_left,
    a_successor_is_accepted_and_the_other_cluster_stays_shunned,
    a_short_absence_does_not_change_the_home_cluster,
    an_own_server_that_moves_ends_the_shunning,
    a_dev_agent_succeeds_only_another,
    version_1_keeps_absent_servers_until_they_expire,
    a_live_server_replaces_the_absent_ones_of_its_cluster,
    invalid_files_are_ignored,
    the_largest_file_can_be_loaded)
