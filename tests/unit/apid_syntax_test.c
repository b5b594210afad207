/*
 * What is said of bodies that are no JSON, and what of them is read.
 */
#include <stdlib.h>
#include <string.h>

#include "apid/http/json_errors.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static const struct { const char *text, *says; } faulty[] = {
	{ "", "EOF" }, { " \n", "EOF" }, { "-", "unexpected EOF" },
	{ "nul", "unexpected EOF" }, { "{\"a\":1,", "unexpected EOF" },
	{ "\"\\u12", "unexpected EOF" }, { "1.", "unexpected EOF" },
	{ "}", "invalid character '}' looking for beginning of value" },
	{ "'a'", "invalid character '\\'' looking for beginning of value" },
	{ "\xff", "invalid character '\xc3\xbf' looking for beginning of value" },
	{ "\x01", "invalid character '\\x01' looking for beginning of value" },
	{ "{]", "invalid character ']' looking for beginning of object key "
	    "string" },
	{ "{\"a\":1,}", "invalid character '}' looking for beginning of object "
	    "key string" },
	{ "{\"a\" 1}", "invalid character '1' after object key" },
	{ "{\"a\":1 \"b\":2}", "invalid character '\"' after object key:value "
	    "pair" },
	{ "[1 2]", "invalid character '2' after array element" },
	{ "[1}", "invalid character '}' after array element" },
	{ "\"\n\"", "invalid character '\\n' in string literal" },
	{ "\"\\x\"", "invalid character 'x' in string escape code" },
	{ "\"\\u12\"", "invalid character '\"' in \\u hexadecimal character "
	    "escape" },
	{ "-x", "invalid character 'x' in numeric literal" },
	{ "1.x", "invalid character 'x' after decimal point in numeric "
	    "literal" },
	{ "1ex", "invalid character 'x' in exponent of numeric literal" },
	{ "trx", "invalid character 'x' in literal true (expecting 'u')" },
	{ "[nulx]", "invalid character 'x' in literal null (expecting 'l')" },
};

static const struct { const char *text; enum json_type type; } fine[] = {
	{ "{}", JSON_OBJECT }, { "{}{}", JSON_OBJECT }, { "{} x", JSON_OBJECT },
	{ "{}}", JSON_OBJECT }, { "nullx", JSON_NULL }, { "01", JSON_NUMBER },
	{ " [1, {\"a\": [\"\\u00e4\\\"\", -1.5e+3, true]}] ]", JSON_ARRAY },
	{ "\"a\"b", JSON_STRING }, { "[[], {}, null],", JSON_ARRAY },
};

START_TEST(says_what_is_wrong_in_consuls_words)
{
	char	err[512];

	ck_assert_ptr_null(syntax_parse(faulty[_i].text,
	    strlen(faulty[_i].text), err, sizeof(err)));
	ck_assert_str_eq(err, faulty[_i].says);
}
END_TEST

START_TEST(reads_the_first_value_alone)
{
	struct json	*tree;
	char		 err[512];

	tree = syntax_parse(fine[_i].text, strlen(fine[_i].text), err,
	    sizeof(err));
	ck_assert_msg(tree != NULL, "%s: %s", fine[_i].text, err);
	ck_assert_int_eq(tree->type, fine[_i].type);
	json_free(tree);
}
END_TEST

START_TEST(a_nul_is_a_character)
{
	char	err[512];

	ck_assert_ptr_null(syntax_parse("\0", 1, err, sizeof(err)));
	ck_assert_str_eq(err, "invalid character '\\x00' looking for beginning "
	    "of value");
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("apid_syntax");

	tcase_add_loop_test(tc, says_what_is_wrong_in_consuls_words, 0,
	    (int)NELEM(faulty));
	tcase_add_loop_test(tc, reads_the_first_value_alone, 0,
	    (int)NELEM(fine));
	tcase_add_test(tc, a_nul_is_a_character);
	return unit_case_run("apid_syntax", tc);
}
