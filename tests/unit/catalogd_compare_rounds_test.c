/*
 * The schedule and the verdicts of the comparison, under virtual time.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/compare_rounds.h"
#include "tests/unit/common_unit.h"

#define DAY_S	86400

struct cluster {
	struct rounds		rounds;
	struct rounds_view	view;
	struct rounds_server	server[5];
	struct store_digest	digest[5];
	unsigned		count[ROUNDS_DIFFER + 1];	/* in the last run */
};

static void
hash_all(struct cluster *c, const char *data)
{
	static const char *const names[] = { "s1", "s2", "s3", "s4", "s5" };

	rounds_begin(&c->rounds, c->view.now_ms, c->view.now_ms);
	for (size_t i = 0; data[i] != '\0'; i++) {
		if (data[i] == '?')
			continue;
		c->digest[i].hash[SECTION_ACL][0] = (uint8_t)data[i];
		c->server[i] = (struct rounds_server){ names[i], c->rounds.round,
		    data[i] == '-' ? NULL : &c->digest[i] };
		c->digest[i].hash[SECTION_KEYS][0] =
		    (uint8_t)(c->view.now_ms / 1000);
	}
}

/*
 * Returns the number of rounds in that time.  Each letter is a server's data.
 * The server "-" skips every round, and "?" keeps reporting an earlier one.
 */
static unsigned
run(struct cluster *c, const char *data, unsigned seconds)
{
	enum rounds_action	action;

	memset(c->count, 0, sizeof(c->count));
	c->view.servers = c->server;
	c->view.n = strlen(data);
	while (seconds-- > 0) {
		c->view.now_ms += 1000;
		c->count[action = rounds_next(&c->rounds, &c->view)]++;
		if (action == ROUNDS_BEGIN)
			hash_all(c, data);
		else if (action == ROUNDS_EQUAL || action == ROUNDS_DIFFER)
			c->view.differ = action == ROUNDS_DIFFER;
	}
	return c->count[ROUNDS_BEGIN];
}

START_TEST(idle_servers_are_compared_only_when_one_arrives)
{
	struct cluster	c = { 0 };

	ck_assert_uint_eq(run(&c, "a", DAY_S), 0);
	ck_assert_uint_eq(run(&c, "aaa", DAY_S), 1);
	ck_assert_uint_eq(c.count[ROUNDS_EQUAL], 1);
	ck_assert_uint_eq(run(&c, "aa", DAY_S), 0);
	c.server[2].digest = NULL;
	ck_assert_uint_eq(run(&c, "aaa", DAY_S), 1);
}
END_TEST

START_TEST(writes_cause_a_round_every_five_minutes)
{
	struct cluster	c = { .view.written = true };

	ck_assert_uint_eq(run(&c, "a", DAY_S), 0);
	ck_assert_uint_eq(run(&c, "aaa", DAY_S), 288);
}
END_TEST

START_TEST(costly_rounds_stay_below_one_percent_of_a_core)
{
	struct cluster	c = { .view = { .written = true, .cost_ms = 9000 } };

	ck_assert_uint_lt(9 * run(&c, "aa-", DAY_S), DAY_S / 100);
	ck_assert_uint_gt(c.count[ROUNDS_BEGIN], 24);
}
END_TEST

START_TEST(missing_hash_is_no_mismatch_and_is_retried_with_backoff)
{
	struct cluster	c = { 0 };

	run(&c, "aaa", 60);
	ck_assert_uint_gt(run(&c, "a?a-", 120), 2);
	ck_assert_uint_le(run(&c, "a?a-", DAY_S), 288);
	ck_assert(!c.view.differ);
	ck_assert_uint_eq(c.count[ROUNDS_MISMATCH] + c.count[ROUNDS_EQUAL], 0);
	ck_assert_uint_eq(run(&c, "aaaa", DAY_S), 1);
}
END_TEST

START_TEST(one_mismatch_is_no_finding)
{
	struct cluster	c = { 0 };

	run(&c, "aab", 4);
	ck_assert_uint_eq(c.count[ROUNDS_MISMATCH], 1);
	ck_assert_uint_eq(run(&c, "aaa", DAY_S), 1);
	ck_assert_uint_eq(c.count[ROUNDS_DIFFER], 0);
}
END_TEST

START_TEST(mismatch_is_confirmed_at_once_and_names_the_groups)
{
	struct cluster	 c = { .view.cost_ms = 9000 };
	char		*text;

	ck_assert_uint_eq(run(&c, "-abac", 6), 2);
	ck_assert(c.view.differ);
	text = rounds_describe(&c.rounds, &c.view);
	ck_assert_str_eq(text, "Group 1 is s2, s4. Group 2 is s3. Group 3 is "
	    "s5. The groups differ in ACLs.");
	free(text);
}
END_TEST

START_TEST(finding_lasts_until_all_remaining_servers_agree)
{
	struct cluster	c = { 0 };

	ck_assert_uint_eq(run(&c, "abb", DAY_S), 2);
	run(&c, "a-", DAY_S);
	ck_assert(c.view.differ);
	ck_assert_uint_eq(run(&c, "a", DAY_S), 1);
	ck_assert(!c.view.differ);
}
END_TEST

UNIT_MAIN("catalogd_compare_rounds",
    idle_servers_are_compared_only_when_one_arrives,
    writes_cause_a_round_every_five_minutes,
    costly_rounds_stay_below_one_percent_of_a_core,
    missing_hash_is_no_mismatch_and_is_retried_with_backoff,
    one_mismatch_is_no_finding,
    mismatch_is_confirmed_at_once_and_names_the_groups,
    finding_lasts_until_all_remaining_servers_agree)
