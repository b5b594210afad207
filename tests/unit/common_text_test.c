/*
 * Text in whatever form a file has it.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/charset.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static const struct {
	const char	*raw;
	size_t		 len;
	const char	*text;
	unsigned	 odd;
} forms[] = {
#define F(raw, text, odd)	{ raw, sizeof(raw) - 1, text, odd }
	F("", "", 0),
	F("a", "a", 0),
	F("\xef\xbb\xbf{ }", "{ }", 0),
	F("gr\xc3\xb6\xc3\x9f" "e", "gr\xc3\xb6\xc3\x9f" "e", 0),
	/* UTF-16, either way round, with a mark */
	F("\xff\xfe{\0\xf6\0}\0", "{\xc3\xb6}", 0),
	F("\xfe\xff\0{\0\xf6\0}", "{\xc3\xb6}", 0),
	F("\xff\xfe", "", 0),
	F("\xff\xfe\xac\x20", "\xe2\x82\xac", 0),
	F("\xff\xfe\x3d\xd8\x00\xde", "\xf0\x9f\x98\x80", 0),
	/* Latin-1 */
	F("a\nb\ngr\xf6\xdf" "e\n\xff", "a\nb\ngr\xef\xbf\xbd\xef\xbf\xbd" "e\n"
	    "\xef\xbf\xbd", 3),
#undef F
};

START_TEST(every_form_gives_its_text)
{
	unsigned	 odd = 99;
	size_t		 len = forms[_i].len;
	char		*raw = xmalloc(len + 1), *text;

	memcpy(raw, forms[_i].raw, len);
	text = text_take(raw, &len, &odd);
	ck_assert_str_eq(text, forms[_i].text);
	ck_assert_uint_eq(len, strlen(forms[_i].text));
	ck_assert_uint_eq(odd, forms[_i].odd);
	free(text);
}
END_TEST

static const struct {
	const char	*raw;
	size_t		 len;
} broken[] = {
#define F(raw)	{ raw, sizeof(raw) - 1 }
	/* UTF-16 without a mark */
	F("{\0}\0"), F("\0{\0}"),
	/* half a pair, half a unit, and a NUL */
	F("\xff\xfe\n\0\x3d\xd8" "a\0"), F("\xff\xfe" "a\0\x00\xde\x00\xde"),
	F("\xff\xfe" "a\0b"), F("\xff\xfe" "a\0\0\0" "b\0")
#undef F
};

START_TEST(broken_utf16_is_reported)
{
	unsigned	odd = 0;
	size_t		len = broken[_i].len;

	free(text_take(xmemdup_str(broken[_i].raw, len), &len, &odd));
	ck_assert_uint_eq(odd, 1);
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("common_text");

	tcase_add_loop_test(tc, every_form_gives_its_text, 0, NELEM(forms));
	tcase_add_loop_test(tc, broken_utf16_is_reported, 0, NELEM(broken));
	return unit_case_run("common_text", tc);
}
