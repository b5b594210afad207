/*
 * Passwords in URLs, and in what was meant to be one.
 */
#include <stdlib.h>

#include "common/base/url_redact.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static const struct { const char *url, *shown; } urls[] = {
	{ "http://host/", "http://host/" },
	{ "http://host/a@b", "http://host/a@b" },
	{ "http://host:80/a@b:c", "http://host:80/a@b:c" },
	{ "http://[::1]:80/a@b", "http://[::1]:80/a@b" },
	{ "http://me@host/", "http://me@host/" },
	{ "http://me:secret@host/", "http://me:xxxxx@host/" },
	{ "http://me:sec@ret@host/a@b", "http://me:xxxxx@host/a@b" },
	/* what no parser takes */
	{ "http://me:secret@", "http://me:xxxxx@" },
	{ "http://me:secret@host:port/", "http://me:xxxxx@host:port/" },
	{ "http://me:se cret@ho st/", "http://me:xxxxx@ho st/" },
	{ "http://me:sec/ret@host/", "http://me:xxxxx@host/" },
	{ "http://me:sec#ret@host/", "http://me:xxxxx@host/" },
	{ "http:/me:secret@host/", "http:xxxxx@host/" },
	{ "me:secret@host:80", "me:xxxxx@host:80" },
	{ "", "" },
};

START_TEST(passwords_are_not_shown)
{
	char	*shown;
	size_t	 i;

	for (i = 0; i < NELEM(urls); i++) {
		shown = url_shown(urls[i].url);
		ck_assert_str_eq(shown, urls[i].shown);
		free(shown);
	}
}
END_TEST

START_TEST(an_origin_has_no_user_path_or_query)
{
	static const char *const cases[][2] = {
		{ "http://host", "http://host" },
		{ "https://[::1]:80/", "https://[::1]:80/" },
		{ "http://secret@host:80/", "http://host:80/" },
		{ "http://me:sec@ret@host/secret", "http://host/hidden" },
		{ "http://host?secret", "http://host/hidden" },
		{ "http://me:1/ret@host/", "hidden" },
		{ "host/secret?next=http://other", "hidden" },
		{ "secret", "hidden" },
	};
	char	*shown;
	size_t	 i;

	for (i = 0; i < NELEM(cases); i++) {
		shown = url_origin(cases[i][0]);
		ck_assert_str_eq(shown, cases[i][1]);
		free(shown);
	}
}
END_TEST

UNIT_MAIN("common_url", an_origin_has_no_user_path_or_query,
    passwords_are_not_shown)
