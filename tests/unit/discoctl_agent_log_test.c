/*
 * What doctor concludes from the end of discod's log.
 */
#include <stdlib.h>
#include <string.h>

#include "common/privsep/agent_log.h"
#include "discoctl/doctor/agent_log.h"
#include "tests/unit/common_unit.h"

#define INFO(text)	"2026-01-01T00:00:00.000Z [INFO]  discod: " text "\n"
#define ERROR(text)	"2026-01-01T00:00:00.000Z [ERROR] discod: " text "\n"
#define START		INFO(LOG_STARTING "node a")
#define STOP		INFO(LOG_STOPPING) INFO(LOG_STOPPED "1")

static void
expect(const char *text, enum agent_fate fate, const char *part)
{
	struct agent_log	log = agent_log_parse(text);

	ck_assert_int_eq(log.fate, fate);
	ck_assert_msg(strstr(log.line, part) != NULL, "%s", log.line);
	free(log.line);
}

START_TEST(an_orderly_stop_is_no_failure)
{
	expect(START ERROR("dnsd: exited") INFO("dnsd: started") STOP,
	    FATE_STOPPED, LOG_STOPPED);
}
END_TEST

START_TEST(early_and_late_failures_give_the_error)
{
	expect(START STOP ERROR(LOG_START_FAILED "bad key"), FATE_START_FAILED,
	    "bad key");
	expect(START ERROR("catalogd: damaged log") STOP, FATE_START_FAILED,
	    "damaged log");
}
END_TEST

START_TEST(a_later_run_replaces_a_failure)
{
	expect(ERROR(LOG_START_FAILED "bad key") START, FATE_UNKNOWN, "node a");
	expect(START ERROR("catalogd: damaged log") STOP START STOP,
	    FATE_STOPPED, LOG_STOPPED);
	expect(START ERROR(LOG_START_FAILED "already running") INFO("leaving")
	    STOP, FATE_STOPPED, LOG_STOPPED);
	expect("", FATE_UNKNOWN, "");
}
END_TEST

START_TEST(json_lines_are_understood)
{
	expect(START "{\"@level\":\"error\",\"@module\":\"discod\","
	    "\"@message\":\"catalogd: \\\"a\\\" is damaged\"}\n" STOP,
	    FATE_START_FAILED, "catalogd: \"a\" is damaged");
	expect(START "{\"@level\":", FATE_UNKNOWN, "@level");
}
END_TEST

UNIT_MAIN("discoctl_agent_log", an_orderly_stop_is_no_failure,
    json_lines_are_understood,
    early_and_late_failures_give_the_error, a_later_run_replaces_a_failure)
