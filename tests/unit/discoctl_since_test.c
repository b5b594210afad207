/*
 * The time of a state, from the rows of a history.
 */
#include <string.h>

#include "common/base/duration.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/since.h"
#include "tests/unit/common_unit.h"

#define ROW(second, kind, node, service, check, to)			\
	"{\"Time\":\"1970-01-01T00:00:" second "Z\",\"Kind\":\"" kind	\
	"\",\"Node\":\"" node "\",\"ServiceID\":\"" service		\
	"\",\"CheckID\":\"" check "\",\"To\":\"" to "\"}"
#define CHECK(service, id, status)					\
	"{\"Node\":\"n\",\"ServiceID\":\"" service "\",\"CheckID\":\""	\
	id "\",\"Status\":\"" status "\"}"
#define INSTANCE(checks)						\
	"{\"Node\":{\"Node\":\"n\"},\"Service\":{\"ID\":\"w\"},"	\
	"\"Checks\":[" checks "]}"
#define A_FAILS	CHECK("w", "a", "critical")
#define B_FAILS	CHECK("w", "b", "critical")

static const struct {
	const char	*history, *instance, *cause;
	int		 second;
} cases[] = {
	/* The last change of this check on this node counts. */
	{ "[" ROW("01", "check", "n", "w", "a", "critical") ","
	    ROW("02", "check", "n", "w", "a", "passing") ","
	    ROW("03", "check", "N", "w", "a", "critical") ","
	    ROW("04", "check", "o", "w", "a", "critical") ","
	    ROW("05", "check", "n", "w", "b", "critical") "]",
	    INSTANCE(A_FAILS), "a", 3 },
	/* After a restore, the history can end with another state. */
	{ "[" ROW("01", "check", "n", "w", "a", "passing") "]",
	    INSTANCE(A_FAILS), "a", 0 },
	{ "[" ROW("01", "check", "n", "w", "a", "critical") "]",
	    INSTANCE(""), "", 0 },
	/* Of two failures the older counts, and an unknown one is older. */
	{ "[" ROW("01", "check", "n", "w", "b", "critical") ","
	    ROW("02", "check", "n", "w", "a", "critical") "]",
	    INSTANCE(A_FAILS "," B_FAILS), "b", 1 },
	{ "[" ROW("02", "check", "n", "w", "a", "critical") "]",
	    INSTANCE(A_FAILS "," B_FAILS), "b", 0 },
	/* A dead host and maintenance explain a failure. */
	{ "[" ROW("07", "member", "n", "", "", "failed") "]",
	    INSTANCE(A_FAILS "," CHECK("", "serfHealth", "critical")),
	    "serfHealth", 7 },
	{ "[" ROW("08", "maintenance", "n", "w", "", "on") "]",
	    INSTANCE(CHECK("", "serfHealth", "critical") ","
	    CHECK("w", "_service_maintenance:w", "critical")),
	    "_service_maintenance:w", 8 },
	/* An instance passes since its node's recovery, but not its reload. */
	{ "[" ROW("01", "service", "n", "w", "", "registered") ","
	    ROW("02", "member", "n", "", "", "alive") ","
	    ROW("03", "config", "n", "", "", "reloaded") "]",
	    INSTANCE(CHECK("w", "a", "passing")), "", 2 },
	{ "[]", INSTANCE(""), "", 0 },
};

static struct json *
parse(const char *text)
{
	char error[128];
	struct json *j = json_parse(text, strlen(text), error, sizeof(error));

	ck_assert_msg(j != NULL, "%s", error);
	return j;
}

START_TEST(an_instance_has_the_time_of_its_cause)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct json *history = parse(cases[i].history);
		struct json *instance = parse(cases[i].instance);
		const struct json *cause;
		struct since s;

		since_init(&s, history);
		ck_assert_msg(since_instance(&s, instance, &cause) ==
		    cases[i].second * NS_PER_S, "case %zu", i);
		ck_assert_str_eq(text_of(cause, "CheckID"), cases[i].cause);
		since_clear(&s);
		json_free(instance);
		json_free(history);
	}
}
END_TEST

static const char *
age(int64_t seconds)
{
	static char text[32];

	return since_age(NS_PER_S, (1 + seconds) * NS_PER_S, text,
	    sizeof(text));
}

START_TEST(an_age_has_its_largest_unit)
{
	ck_assert_str_eq(age(-1), "0s");
	ck_assert_str_eq(age(59), "59s");
	ck_assert_str_eq(age(60), "1m");
	ck_assert_str_eq(age(7199), "1h");
	ck_assert_str_eq(age(259200), "3d");
	ck_assert_str_eq(since_age(0, NS_PER_S, NULL, 0), "unknown");
}
END_TEST

UNIT_MAIN("discoctl_since",
    an_instance_has_the_time_of_its_cause,
    an_age_has_its_largest_unit)
