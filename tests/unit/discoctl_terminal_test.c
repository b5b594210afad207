/*
 * What a terminal gets of texts that are others'.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "discoctl/lib/ctl.h"
#include "discoctl/lib/history_format.h"
#include "tests/unit/common_unit.h"

static const struct { const char *text, *shown; } texts[] = {
	{ "web 1\tüber\n", "web 1\tüber\n" },
	{ "\033[2Jweb", "\\u001b[2Jweb" },
	{ "web\033]0;title\a", "web\\u001b]0;title\\u0007" },
	{ "a\rb\177", "a\\u000db\\u007f" },
	{ "a\xc2\x9b" "31mb", "a\\u009b31mb" },
	{ "\xc2\xa0\xc2", "\xc2\xa0\xc2" },
	{ "", "" },
};

START_TEST(control_characters_are_shown_and_not_sent)
{
	struct wbuf	 w;
	char		*got;
	size_t		 i;

	for (i = 0; i < NELEM(texts); i++) {
		wb_init(&w, 0);
		terminal_text(&w, texts[i].text, strlen(texts[i].text));
		got = wb_detach_str(&w);
		ck_assert_str_eq(got, texts[i].shown);
		free(got);
	}
}
END_TEST

START_TEST(a_name_cannot_begin_a_line_of_the_history)
{
	static const char	 row[] = "{\"Kind\":\"node\",\"Node\":"
				    "\"a\\nb\\r\\n\",\"To\":\"deregistered\"}";
	char			 err[128], *got;
	struct json		*j;

	j = json_parse(row, strlen(row), err, sizeof(err));
	ck_assert_ptr_nonnull(j);
	got = history_line(j);
	ck_assert_str_eq(got, "node a\\u000ab\\u000d\\u000a (): deregistered");
	free(got);
	json_free(j);
}
END_TEST

UNIT_MAIN("discoctl_terminal", a_name_cannot_begin_a_line_of_the_history,
    control_characters_are_shown_and_not_sent)
