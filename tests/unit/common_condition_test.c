/*
 * Conditions: their life in a process, reports, and the page that lists them.
 */
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/privsep/condition.h"
#include "tests/unit/common_unit.h"

static struct condition_report	report;

static void
teardown(void)
{
	size_t	kind;

	for (kind = 0; kind < CONDITION_KINDS; kind++)
		condition_clear((enum condition_kind)kind, NULL);
	schema_clear(&condition_report_schema, &report);
}

static uint64_t
in_seconds(unsigned s)
{
	return ev_hrtime() / NS_PER_MS + s * 1000ULL;
}

/* Returns how many conditions are shown that many seconds from now. */
static size_t
shown(unsigned s)
{
	schema_clear(&condition_report_schema, &report);
	conditions_list(&report, in_seconds(s));
	return report.conditions.n;
}

static void
add(struct condition_report *r, enum condition_kind kind, const char *node,
    const char *subject)
{
	struct condition	c = { .kind = xstrdup(condition_name(kind)),
				    .subject = xstrdup(subject) };

	condition_report_add(r, &c, node);
	schema_clear(&condition_schema, &c);
}

START_TEST(set_and_clear)
{
	condition_set(CONDITION_DEFINITION_IGNORED, "a", "first");
	condition_set(CONDITION_DEFINITION_IGNORED, "b", "other");
	condition_set(CONDITION_DEFINITION_IGNORED, "a", "second %d", 2);
	conditions_sweep(in_seconds(100000));
	ck_assert_uint_eq(shown(0), 2);
	ck_assert_str_eq(report.conditions.item[0].evidence, "second 2");
	condition_clear(CONDITION_DEFINITION_IGNORED, "a");
	ck_assert_uint_eq(shown(0), 1);
	ck_assert_str_eq(report.conditions.item[0].subject, "b");
	condition_clear(CONDITION_DEFINITION_IGNORED, NULL);
	ck_assert_uint_eq(shown(0), 0);
}
END_TEST

START_TEST(polled_ends_with_a_poll_that_does_not_set_it)
{
	condition_set(CONDITION_NO_LEADER, "", "none");
	conditions_sweep(in_seconds(0));
	ck_assert_uint_eq(shown(0), 1);
	conditions_sweep(in_seconds(0));
	ck_assert_uint_eq(shown(0), 0);
}
END_TEST

START_TEST(lapse_and_delay)
{
	uint64_t	before = in_seconds(0);

	condition_set(CONDITION_DAEMON_RESTARTED, "dnsd", "crashed");
	conditions_sweep(before + 599000);
	ck_assert_uint_eq(shown(0), 1);
	conditions_sweep(in_seconds(600));
	ck_assert_uint_eq(shown(0), 0);

	condition_set(CONDITION_TWO_VOTERS, "", "two");
	conditions_list(&report, before + 59000);
	ck_assert_uint_eq(report.conditions.n, 0);
	ck_assert_uint_eq(shown(60), 1);
}
END_TEST

START_TEST(no_delay_by_the_older_time_of_an_event_loop)
{
	uint64_t	before = in_seconds(0) - 1;

	condition_set(CONDITION_DAEMON_RESTARTED, "dnsd", "crashed");
	conditions_list(&report, before);
	ck_assert_uint_eq(report.conditions.n, 1);
}
END_TEST

START_TEST(work_is_shown_when_it_keeps_failing)
{
	for (int round = 0; round < 2; round++) {
		condition_fail(CONDITION_WATCH_FAILING, "w", "First.");
		condition_fail(CONDITION_WATCH_FAILING, "w", "Second.");
		ck_assert_uint_eq(shown(0), 0);
		ck_assert_uint_eq(shown(30), 1);
		condition_fail(CONDITION_WATCH_FAILING, "w", "Third.");
		ck_assert_uint_eq(shown(0), 1);
		ck_assert_str_eq(report.conditions.item[0].evidence,
		    "3 attempts have failed. Third.");
		condition_clear(CONDITION_WATCH_FAILING, "w");
	}
}
END_TEST

START_TEST(a_flood_is_bounded)
{
	char	subject[4 * CONDITION_SUBJECT_MAX];
	int	i;

	for (i = 0; i < 10 * CONDITION_KEPT_MAX; i++) {
		(void)snprintf(subject, sizeof(subject), "%-1000d", i / 2);
		condition_set(CONDITION_DEFINITION_IGNORED, subject, "x");
	}
	ck_assert_uint_eq(shown(0), CONDITION_SHOWN_MAX);
	ck_assert_uint_eq(strlen(report.conditions.item[0].subject),
	    CONDITION_SUBJECT_MAX);
	ck_assert_ptr_nonnull(strstr(
	    report.conditions.item[CONDITION_SHOWN_MAX - 1].evidence,
	    "At least 246 more"));
}
END_TEST

START_TEST(a_subject_stays_one_word_of_a_command)
{
	add(&report, CONDITION_SERVER_UNHEALTHY, "n", "db-1.dc");
	add(&report, CONDITION_SERVER_UNHEALTHY, "n", "a'; rm x\n{}");
	ck_assert_ptr_nonnull(strstr(report.conditions.item[0].fix,
	    "force-leave db-1.dc"));
	ck_assert_ptr_nonnull(strstr(report.conditions.item[1].fix,
	    "force-leave 'a'\\''; rm x {}'"));
}
END_TEST

START_TEST(merged_reports_are_sorted_by_severity_and_cause)
{
	struct condition_report	other = { 0 };

	add(&report, CONDITION_TWO_VOTERS, "a", "");
	add(&report, CONDITION_NO_LEADER, "a", "");
	add(&report, CONDITION_DISK_SLOW, "a", "");
	add(&other, CONDITION_NO_LEADER, "b", "");
	add(&other, CONDITION_DISK_SLOW, "b", "");
	add(&other, CONDITION_DISK_FULL, "b", "/");
	condition_report_skip(&report, "backups", "none");
	condition_report_skip(&other, "backups", "none");
	condition_report_merge(&report, &other);
	schema_clear(&condition_report_schema, &other);
	condition_report_sort(&report);
	ck_assert_uint_eq(report.skipped.n, 1);
	ck_assert_uint_eq(report.conditions.n, 5);
	ck_assert_str_eq(report.conditions.item[0].kind, "disk-full");
	ck_assert_str_eq(report.conditions.item[1].kind, "no-leader");
	ck_assert_str_eq(report.conditions.item[2].node, "a");
	ck_assert_str_eq(report.conditions.item[3].node, "b");
	ck_assert_str_eq(report.conditions.item[4].kind, "two-voters");
}
END_TEST

START_TEST(advice_quotes_its_words_and_is_hidden_with_them)
{
	struct condition_report	full = { 0 };

	condition_set(CONDITION_UPSTREAM_FAILING, "web", "fails");
	condition_advise(CONDITION_UPSTREAM_FAILING, "web", "why {} {2}", "{2}",
	    "a b");
	ck_assert_uint_eq(shown(0), 1);
	condition_report_add(&full, &report.conditions.item[0], "n");
	ck_assert_str_eq(full.conditions.item[0].fix, "why '{2}' 'a b'");
	add(&full, CONDITION_SERVICE_IN_MAINTENANCE, "n", "web");
	condition_report_hide(&full, true, false);
	ck_assert_ptr_null(strstr(full.conditions.item[0].fix, "a b"));
	ck_assert_ptr_null(strstr(full.conditions.item[1].fix, "-service="));
	schema_clear(&condition_report_schema, &full);
}
END_TEST

START_TEST(no_command_has_a_placeholder)
{
	regex_t	regex;

	ck_assert_int_eq(regcomp(&regex, "(discoctl|ping)[^.]* [A-Z]{4,}",
	    REG_EXTENDED | REG_NOSUB), 0);
	for (size_t kind = 0; kind < CONDITION_KINDS; kind++) {
		add(&report, (enum condition_kind)kind, "n", "x");
		ck_assert_msg(regexec(&regex, report.conditions.item[kind].fix,
		    0, NULL, 0) != 0, "%s", report.conditions.item[kind].fix);
	}
	regfree(&regex);
}
END_TEST

START_TEST(a_leader_makes_no_leader_a_fault_of_one_node)
{
	add(&report, CONDITION_SERVERS_SILENT, "client", "");
	add(&report, CONDITION_NO_LEADER, "follower", "");
	condition_report_has_leader(&report);
	ck_assert_uint_eq(report.conditions.n, 1);
	ck_assert_str_eq(report.conditions.item[0].kind, "leader-unreachable");
	ck_assert_str_eq(report.conditions.item[0].subject, "follower");

	add(&report, CONDITION_NO_LEADER, "follower", "");
	add(&report, CONDITION_SECOND_CLUSTER, "other", "follower");
	condition_report_has_leader(&report);
	ck_assert_str_eq(report.conditions.item[1].kind, "no-leader");
}
END_TEST

START_TEST(no_firewall_is_blamed_beside_lost_writes)
{
	add(&report, CONDITION_NO_LEADER, "follower", "");
	condition_report_has_leader(&report);
	ck_assert_ptr_nonnull(strstr(report.conditions.item[0].fix, "8300"));

	add(&report, CONDITION_NO_LEADER, "client", "");
	add(&report, CONDITION_WRITES_LOST, "follower", "");
	condition_report_has_leader(&report);
	ck_assert_str_eq(report.conditions.item[1].kind, "leader-unreachable");
	ck_assert_ptr_null(strstr(report.conditions.item[1].fix, "8300"));
	ck_assert_ptr_null(strstr(report.conditions.item[1].guess, "firewall"));
}
END_TEST

START_TEST(the_manual_lists_every_kind_with_its_severity)
{
	const struct condition	*c;
	char			*page, row[128];
	size_t			 kind, len;
	regex_t			 regex;

	page = file_read("docs/reference/conditions.md", 1 << 20, &len);
	ck_assert_ptr_nonnull(page);
	for (kind = 0; kind < CONDITION_KINDS; kind++) {
		add(&report, (enum condition_kind)kind, "n", "");
		c = &report.conditions.item[kind];
		/* The first cell of a row can have several kinds. */
		(void)snprintf(row, sizeof(row),
		    "^[|][^|]*`%s`[^|]*[|] %s [|]", c->kind, c->severity);
		ck_assert_int_eq(regcomp(&regex, row,
		    REG_EXTENDED | REG_NEWLINE | REG_NOSUB), 0);
		ck_assert_msg(regexec(&regex, page, 0, NULL, 0) == 0,
		    "no row %s", row);
		regfree(&regex);
		ck_assert_ptr_eq(strstr(c->page, "docs/"), c->page);
	}
	free(page);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("condition");

	tcase_add_checked_fixture(tc, NULL, teardown);
	tcase_add_test(tc, set_and_clear);
	tcase_add_test(tc, polled_ends_with_a_poll_that_does_not_set_it);
	tcase_add_test(tc, lapse_and_delay);
	tcase_add_test(tc, no_delay_by_the_older_time_of_an_event_loop);
	tcase_add_test(tc, work_is_shown_when_it_keeps_failing);
	tcase_add_test(tc, a_flood_is_bounded);
	tcase_add_test(tc, a_subject_stays_one_word_of_a_command);
	tcase_add_test(tc, merged_reports_are_sorted_by_severity_and_cause);
	tcase_add_test(tc, advice_quotes_its_words_and_is_hidden_with_them);
	tcase_add_test(tc, no_command_has_a_placeholder);
	tcase_add_test(tc, a_leader_makes_no_leader_a_fault_of_one_node);
	tcase_add_test(tc, no_firewall_is_blamed_beside_lost_writes);
	tcase_add_test(tc, the_manual_lists_every_kind_with_its_severity);
	return unit_case_run("common_condition", tc);
}
