/*
 * The services that have left with their host, from the rows of a history.
 */
#include <stdlib.h>
#include <string.h>

#include "discoctl/lib/ctl.h"
#include "discoctl/lib/departed.h"
#include "tests/unit/common_unit.h"

/* The minute is also the index. */
#define ROW(minute, kind, node, service, to)				\
	"{\"Time\":\"1970-01-01T00:" minute ":00Z\",\"Index\":" minute	\
	",\"Kind\":\"" kind "\",\"Node\":\"" node "\",\"Service\":\""	\
	service "\",\"To\":\"" to "\"}"
#define LEFT	ROW("20", "member", "n", "", "left") ","		\
		ROW("20", "service", "n", "web", "deregistered")
#define REQUEST(minute, node)	"[" ROW(minute, "removal", node, "", "") "]"

static const struct {
	const char	*history, *requests;
	size_t		 found;
	bool		 on_request;
} cases[] = {
	{ "[]", "[]", 0, false },
	{ "[" LEFT "]", "[]", 1, false },
	/* Another change is the service's last one. */
	{ "[" LEFT "," ROW("21", "service", "o", "WEB", "deregistered") "]",
	    "[]", 0, false },
	{ "[" ROW("19", "service", "n", "web", "deregistered") ","
	    ROW("20", "member", "n", "", "left") "]", "[]", 0, false },
	{ "[" ROW("20", "member", "n", "", "deregistered") ","
	    ROW("20", "service", "n", "web", "deregistered") "]", "[]", 0,
	    false },
	/* A request counts if it is recent or later, and for that host. */
	{ "[" LEFT "]", REQUEST("19", "N"), 1, true },
	{ "[" LEFT "]", REQUEST("50", "n"), 1, true },
	{ "[" LEFT "]", REQUEST("14", "n"), 1, false },
	{ "[" LEFT "]", REQUEST("19", "o"), 1, false },
	/* The host has returned since the request. */
	{ "[" ROW("19", "member", "n", "", "alive") "," LEFT "]",
	    REQUEST("18", "n"), 1, false },
	{ "[" LEFT "," ROW("21", "member", "n", "", "alive") "]",
	    REQUEST("19", "n"), 1, true },
};

static struct json *
parse(const char *text)
{
	char		 err[128];
	struct json	*tree = json_parse(text, strlen(text), err, sizeof(err));

	ck_assert_ptr_nonnull(tree);
	return tree;
}

START_TEST(the_history_shows_what_has_left)
{
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		struct json	*history = parse(cases[i].history);
		struct json	*requests = parse(cases[i].requests);
		struct departed	 all;

		departed_find(history, &all);
		ck_assert_msg(all.n == cases[i].found, "case %zu", i);
		ck_assert_msg(all.n == 0 || departed_on_request(all.item[0],
		    history, requests) == cases[i].on_request, "case %zu", i);
		free(all.item);
		json_free(requests);
		json_free(history);
	}
}
END_TEST

UNIT_MAIN("discoctl_departed",
    the_history_shows_what_has_left)
