/*
 * HCL into the tree of JSON.
 */
#include <stdlib.h>
#include <string.h>

#include "common/codec/hcl.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static struct json *
parse(const char *text)
{
	char		 err[256] = "";
	struct json	*j = hcl_parse(text, strlen(text), err, sizeof(err));

	ck_assert_msg(j != NULL, "%s: %s", text, err);
	return j;
}

static void
ck_tree(const struct json *j, const char *want)
{
	struct jw	*w = jw_new(false);

	jw_tree(w, j);
	ck_assert_str_eq(jw_text(w, NULL), want);
	jw_free(w);
}

static const struct { const char *hcl, *json; } same[] = {
	{ "", "{}" },
	{ "# all\n// is\n/* a\n comment */", "{}" },
	{ "\xef\xbb\xbf" "a = 1", "{\"a\":1}" },
	{ "node_name = \"n\"\nserver = true ui=false",
	  "{\"node_name\":\"n\",\"server\":true,\"ui\":false}" },
	{ "a = -5 b = 0x1F, c = 017\nd = 2.5e1",
	  "{\"a\":-5,\"b\":31,\"c\":15,\"d\":25}" },
	{ "a = [1, \"x\", [true], { b = 2 },]",
	  "{\"a\":[1,\"x\",[true],{\"b\":2}]}" },
	{ "ports { http = 1 }\n\"dns_config\" { soa { refresh = 2 } }",
	  "{\"ports\":{\"http\":1},\"dns_config\":{\"soa\":{\"refresh\":2}}}" },
	{ "m = { a = \"1\", \"b c\" = \"2\" }",
	  "{\"m\":{\"a\":\"1\",\"b c\":\"2\"}}" },
	{ "check { id = \"a\" } check { id = \"b\" } check { id = \"c\" }",
	  "{\"check\":[{\"id\":\"a\"},{\"id\":\"b\"},{\"id\":\"c\"}]}" },
	{ "service \"web\" { port = 1 } service \"db\" \"x\" { port = 2 }",
	  "{\"service\":[{\"web\":{\"port\":1}},"
	  "{\"db\":{\"x\":{\"port\":2}}}]}" },
	{ "a = 1 a = 2 b { c = 1 } b = 3 d = [1] d { e = 1 }",
	  "{\"a\":2,\"b\":3,\"d\":[1,{\"e\":1}]}" },
	{ "a = [1] a = [] a = [2, 3] a = [4]", "{\"a\":[1,2,3,4]}" },
	{ "a = [] a { b = 1 } a = [{ b = 2 }]",
	  "{\"a\":[{\"b\":1},{\"b\":2}]}" },
	{ "a { b = 1 } a = [{ b = 2 }] a { b = 3 }",
	  "{\"a\":[{\"b\":1},{\"b\":2},{\"b\":3}]}" },
	{ "a = [, 1,, 2,,] b = [,]", "{\"a\":[1,2],\"b\":[]}" },
	{ "a = true a { b = 1 }", "{\"a\":{\"b\":1}}" },
	{ "a = \"q\\\"\\\\\\n\\t\\x41\\101\\u00e9\\U0001F600\"",
	  "{\"a\":\"q\\\"\\\\\\n\\tAA\xc3\xa9\xf0\x9f\x98\x80\"}" },
	{ "a = \"${x(\"y\")}{\"", "{\"a\":\"${x(\\\"y\\\")}{\"}" },
	{ "a = <<EOF\n one\n\ntwo\nEOF\nb = 1",
	  "{\"a\":\" one\\n\\ntwo\\n\",\"b\":1}" },
	{ "a = <<-E-1\n\t\tone\n\t\t two\n\t\tE-1\n",
	  "{\"a\":\"one\\n two\\n\"}" },
	{ "a = <<-E\n\tone\n two\n\tE\n", "{\"a\":\"\\tone\\n two\\n\"}" },
	{ "a = [<<E\nx\nE\n, 2]", "{\"a\":[\"x\\n\",2]}" },
	{ " \n{\"a\": [{\"b\": null}]}", "{\"a\":[{\"b\":null}]}" },
	{ "true = \"${\\q}\"", "{\"true\":\"${\\\\q}\"}" },
	{ "a = <<E\r\nx\r\nE\r\n", "{\"a\":\"x\\r\\n\"}" },
	{ "a.b-c_1 = \"\xff\"", "{\"a.b-c_1\":\"\xef\xbf\xbd\"}" },
};

START_TEST(text_becomes_the_tree_of_json)
{
	struct json	*j;
	size_t		 i;

	for (i = 0; i < NELEM(same); i++) {
		j = parse(same[i].hcl);
		ck_tree(j, same[i].json);
		json_free(j);
	}
}
END_TEST

#define NO_BREAK "found a no-break space (U+00A0); replace it with a plain space"
#define QUOTE(code) "found a typographic quote (U+" code "); replace it with \""

static const struct { const char *hcl, *err; } bad[] = {
	{ "a = \n", "line 2, column 1: expected a value, found the end of the "
	  "input" },
	{ "a = yes", "line 1, column 5: expected a value (strings need "
	  "quotes), found \"yes\"" },
	{ "a 1", "line 1, column 3: expected \"=\" or \"{\", found \"1\"" },
	{ "a b = 1", "line 1, column 5: expected \"{\", found \"=\"" },
	{ "a = 1\n}", "line 2, column 1: expected a key, found \"}\"" },
	{ "a {\n b = 1\n", "line 3, column 1: expected a key or \"}\", found "
	  "the end of the input" },
	{ "a { b = } }", "line 1, column 9: expected a value, found \"}\"" },
	{ "a = [1 2]", "line 1, column 8: expected \",\" or \"]\", found "
	  "\"2\"" },
	{ "a = \"x\nb = 1", "line 1, column 5: the string has no closing "
	  "quote" },
	{ "a = \"\\q\"", "line 1, column 5: the string has an invalid escape "
	  "sequence" },
	{ "a = \"\\u12\"", "line 1, column 5: the string has an invalid escape "
	  "sequence" },
	{ "a = \"\\400\"", "line 1, column 5: the string has an invalid escape "
	  "sequence" },
	{ "a = \"${x\"", "line 1, column 5: the string has a \"${\" without a "
	  "\"}\"" },
	{ "/* x", "line 1, column 1: the comment has no closing */" },
	{ "a = <<E\nx\n", "line 1, column 5: the heredoc has no closing line" },
	{ "a = << E\n", "line 1, column 5: a heredoc must begin with <<, a "
	  "word and a newline" },
	{ "a = 1x", "line 1, column 5: \"1x\" is not a valid number" },
	{ "a = abcd1234-1111", "line 1, column 5: expected a value (strings "
	  "need quotes), found a word" },
	{ "a = 1234abcd-1111-4111-8111-111111111111", "line 1, column 5: the "
	  "value is not a valid number; strings need quotes" },
	{ "a = 1.2.3", "line 1, column 5: \"1.2.3\" is not a valid number" },
	{ "a = 99999999999999999999", "line 1, column 5: "
	  "\"99999999999999999999\" is not a valid number" },
	{ "a = ;", "line 1, column 5: unexpected character: ;" },
	{ "a = null", "line 1, column 5: expected a value (strings need "
	  "quotes), found \"null\"" },
	{ "{\"a\": }", "line 1, column 7: parse error: unallowed token at "
	  "this point in JSON text" },
	{ "a {\n\u00a0 b = 1\n}", "line 2, column 1: " NO_BREAK },
	{ "a = 1\u00a0\n", "line 1, column 5: " NO_BREAK },
	{ "a = \u201cb\u201d", "line 1, column 5: " QUOTE("201C") },
	{ "a = \"b\u201d\n", "line 1, column 7: " QUOTE("201D") },
	{ "{\n\u00a0 \"a\": 1 }", "line 2, column 1: " NO_BREAK },
	{ "{ \"a\": \u201cb\u201d }", "line 1, column 8: " QUOTE("201C") },
	{ "{ \"a\": \"b\u201d\n}", "line 1, column 10: " QUOTE("201D") },
	{ "{ \"a\": \"b\u201d }", "line 1, column 10: " QUOTE("201D") },
	/* In a string or a comment, such a character is no mistake. */
	{ "# \u00a0\na = \"\u201c\"\nb = ;", "line 3, column 5: unexpected "
	  "character: ;" },
	{ "{\"\u201c\": }", "line 1, column 9: parse error: unallowed token "
	  "at this point in JSON text" },
};

START_TEST(error_says_where_and_what)
{
	char	 err[256];
	size_t	 i;

	for (i = 0; i < NELEM(bad); i++) {
		ck_assert_ptr_null(hcl_parse(bad[i].hcl, strlen(bad[i].hcl),
		    err, sizeof(err)));
		ck_assert_str_eq(err, bad[i].err);
	}
}
END_TEST

START_TEST(values_know_where_they_stood)
{
	struct json		*j = parse("a = 1\n\n  b {\n\tc = \"x\"\n}\n");
	const struct json	*b = json_get(j, "b"), *c = json_get(b, "c");

	ck_assert(json_get(j, "a")->line == 1 && json_get(j, "a")->col == 5);
	ck_assert(c->line == 4 && c->col == 6);
	json_free(j);
}
END_TEST

START_TEST(nesting_is_bounded)
{
	static const char *const	 open[] = { "a = ", "[", "a {", "a " };
	char				 text[2000] = "", err[256];
	size_t				 i, k;

	for (i = 1; i < NELEM(open); i++) {
		text[0] = '\0';
		if (i == 1)
			strcat(text, open[0]);
		for (k = 0; k < 200; k++)
			strcat(text, open[i]);
		if (i == 3)
			strcat(text, "{}");
		ck_assert_ptr_null(hcl_parse(text, strlen(text), err,
		    sizeof(err)));
		ck_assert_ptr_nonnull(strstr(err, "nested too deep"));
	}
}
END_TEST

START_TEST(one_block_stands_for_a_list_of_one)
{
	static const char *const	 paths[] = { "services", "checks",
					    "service.checks",
					    "services.checks", NULL };
	struct json			*j;

	j = parse("services { name = \"a\" checks { ttl = \"1s\" } }\n"
	    "service { Checks { ttl = \"2s\" } check { ttl = \"3s\" } }\n"
	    "checks = [{ id = \"x\" }]");
	hcl_as_lists(j, paths);
	ck_tree(j, "{\"services\":[{\"name\":\"a\",\"checks\":[{\"ttl\":"
	    "\"1s\"}]}],\"service\":{\"Checks\":[{\"ttl\":\"2s\"}],\"check\":"
	    "{\"ttl\":\"3s\"}},\"checks\":[{\"id\":\"x\"}]}");
	json_free(j);
}
END_TEST

UNIT_MAIN("common_hcl",
    text_becomes_the_tree_of_json,
    error_says_where_and_what,
    values_know_where_they_stood,
    nesting_is_bounded,
    one_block_stands_for_a_list_of_one)
