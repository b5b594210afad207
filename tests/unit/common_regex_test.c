/*
 * Regular expressions from outside: Go's syntax, Go's words, bounded work.
 */
#include <check.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "common/codec/regex.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static bool
matches(const char *pattern, const char *subject)
{
	struct regex	*re;
	char		*why;
	bool		 yes;

	re = regex_new(pattern, &why);
	ck_assert_msg(re != NULL, "%s: %s", pattern, why);
	yes = regex_match(re, subject, strlen(subject));
	regex_free(re);
	return yes;
}

START_TEST(matches_anywhere_unless_anchored)
{
	ck_assert(matches("web", "my-web-1"));
	ck_assert(!matches("^web", "my-web-1"));
	ck_assert(matches("", "anything"));
	ck_assert(matches("^web[0-9]+$", "web12"));
	ck_assert(!matches("^web[0-9]+$", "web12\n"));
	ck_assert(matches("(?i)WEB", "a web"));
	ck_assert(matches("(?P<n>a|b)c{2,3}?", "xbccc"));
	ck_assert(matches("(a)(?:b)(c)", "abc"));
	ck_assert(matches("[[:alpha:]]\\d\\.\\Qa.b\\E", "x1.a.b"));
	ck_assert(matches("a{", "a{"));
	ck_assert(matches("a{,2}", "a{,2}"));
	ck_assert(matches("[]a]", "]"));
	ck_assert(matches("^.$", "\xc3\xa4"));
	ck_assert(matches("x", "\xff" "x"));	/* not UTF-8 */
}
END_TEST

/* What libpcre2 refuses, or reads in another way, when it is not spelt for it. */
START_TEST(takes_what_go_takes)
{
	static const struct { const char *pattern, *yes, *no; } t[] = {
		{ "a\\b+", "a b", "ab" },
		{ "^*b", "ab", "a" },
		{ "(?m)^$", "a\n", "a" },
		{ "\\101\\07\\x{42}\\x43", "A\aBC", "101" },
		{ "(?P<n>a)(?P<n>b)", "ab", "a" },
		{ "^\\pN\\PN$", "1a", "11" },
		{ "^\\p{Greek}\\P{^Lu}$", "\xce\xb1" "A", "aA" },
		{ "^[\\pL\\d-]+$", "a-1", "a_1" },
		{ "a\\z", "ba", "ab" },
		{ "a(?i)*B$", "aab", "ac" },
		{ "(?)x", "x", "y" },
		{ "^(?i:a)b$", "Ab", "AB" },
		{ "^a{02}$", "a{02}", "aa" },
		{ "^\\Qa+\\E+$", "a++", "aa+" },
		{ "^\\s$", "\t", "\v" },
		{ "^[\\S]$", "\v", " " },
		{ "^(|a)*b$", "aab", "ac" },
		{ "^.\\w$", "\xff" "a", "\xff\xfe" "-" },
		{ "^[[:word:]-z]$", "-", "+" },
		{ "\\x{d800}|b", "b", "a" },
		{ "^[^a]$", "\n", "a" },
		{ "^.$", "\r", "\n" },
		{ "^(?i:\\p{Lu})\\p{Lu}$", "aA", "aa" },
		{ "^(?i)[[:lower:]]+$", "aA\xc5\xbf", "1" },
	};
	size_t	i;

	for (i = 0; i < NELEM(t); i++) {
		ck_assert_msg(matches(t[i].pattern, t[i].yes), "%s",
		    t[i].pattern);
		ck_assert_msg(!matches(t[i].pattern, t[i].no), "not %s",
		    t[i].pattern);
	}
}
END_TEST

/* Each as Consul 1.8.7 says it of a filter. */
static const struct { const char *pattern, *why; } refused[] = {
	{ "[", "missing closing ]: `[`" },
	{ "ab[c", "missing closing ]: `[c`" },
	{ "[^]", "missing closing ]: `[^]`" },
	{ "a(b", "missing closing ): `a(b`" },
	{ "(?P<n>", "missing closing ): `(?P<n>`" },
	{ "a)b", "unexpected ): `a)b`" },
	{ "*", "missing argument to repetition operator: `*`" },
	{ "a|+", "missing argument to repetition operator: `+`" },
	{ "(?i)*", "missing argument to repetition operator: `*`" },
	{ "(*UTF8)a", "missing argument to repetition operator: `*`" },
	{ "a**", "invalid nested repetition operator: `**`" },
	{ "a*??", "invalid nested repetition operator: `*??`" },
	{ "a{2}{3}", "invalid nested repetition operator: `{2}{3}`" },
	{ "a{1001}", "invalid repeat count: `{1001}`" },
	{ "a{99999999999}", "invalid repeat count: `{99999999999}`" },
	{ "a{3,2}", "invalid repeat count: `{3,2}`" },
	{ "((a{10}){10}){11}", "invalid repeat count: `{11}`" },
	{ "(?=a)", "invalid or unsupported Perl syntax: `(?=`" },
	{ "(?<!a)", "invalid or unsupported Perl syntax: `(?<`" },
	{ "(?>a)", "invalid or unsupported Perl syntax: `(?>`" },
	{ "(?R)", "invalid or unsupported Perl syntax: `(?R`" },
	{ "(?i-)", "invalid or unsupported Perl syntax: `(?i-)`" },
	{ "(?is", "invalid or unsupported Perl syntax: `(?is`" },
	{ "(?", "invalid or unsupported Perl syntax: `(?`" },
	{ "(?P<>a)", "invalid named capture: `(?P<>`" },
	{ "(?P<a b>a)", "invalid named capture: `(?P<a b>`" },
	{ "(?P<n", "invalid named capture: `(?P<n`" },
	{ "(a)\\1", "invalid escape sequence: `\\1`" },
	{ "\\K", "invalid escape sequence: `\\K`" },
	{ "\\C", "invalid escape sequence: `\\C`" },
	{ "\\x4", "invalid escape sequence: `\\x4`" },
	{ "\\x{110000}", "invalid escape sequence: `\\x{110000`" },
	{ "[a-\\d]", "invalid escape sequence: `\\d`" },
	{ "a\\", "trailing backslash at end of expression: ``" },
	{ "[\\b]", "invalid escape sequence: `\\b`" },
	{ "[z-a]", "invalid character class range: `z-a`" },
	{ "[[:foo:]]", "invalid character class range: `[:foo:]`" },
	{ "\\p", "invalid character class range: `\\p`" },
	{ "\\p{greek}", "invalid character class range: `\\p{greek}`" },
	{ "\\p{Grek}", "invalid character class range: `\\p{Grek}`" },
	{ "\\p{L&}", "invalid character class range: `\\p{L&}`" },
	{ "[\\p{Han]", "invalid character class range: `\\p{Han]`" },
};

START_TEST(refuses_in_the_words_of_go)
{
	char	*why, *want;
	size_t	 i;

	for (i = 0; i < NELEM(refused); i++) {
		ck_assert_ptr_null(regex_new(refused[i].pattern, &why));
		xasprintf(&want, "error parsing regexp: %s", refused[i].why);
		ck_assert_str_eq(why, want);
		free(want);
		free(why);
	}
	/* What is too much for the library keeps the frame. */
	ck_assert_ptr_null(regex_new("((abcdefghij){100}){10}"
	    "((abcdefghij){100}){10}((abcdefghij){100}){10}", &why));
	ck_assert_ptr_nonnull(strstr(why, "error parsing regexp: "));
	free(why);
}
END_TEST

START_TEST(bounds_length_nesting_and_work)
{
	static char	 pattern[REGEX_PATTERN_MAX + 2];
	char		 subject[201], *why;
	struct regex	*re;
	clock_t		 start;

	memset(pattern, 'a', sizeof(pattern) - 1);
	pattern[sizeof(pattern) - 1] = '\0';
	ck_assert_ptr_null(regex_new(pattern, &why));
	free(why);
	memset(pattern, '(', 200);
	memset(pattern + 200, ')', 200);
	pattern[400] = '\0';
	ck_assert_ptr_null(regex_new(pattern, &why));
	free(why);

	/* An ordinary search would try more ways than there are atoms. */
	memset(subject, 'a', 200);
	subject[200] = '\0';
	re = regex_new("(a|a)*(a*)*[bc]", &why);
	ck_assert_ptr_nonnull(re);
	start = clock();
	ck_assert(!regex_match(re, subject, 200));
	subject[199] = 'c';
	ck_assert(regex_match(re, subject, 200));
	ck_assert(regex_match(re, "c", 1));
	ck_assert(!regex_renew(re));
	ck_assert_int_lt(clock() - start, CLOCKS_PER_SEC);
	regex_free(re);
}
END_TEST

/* More ways at once than are followed, or too many hard subjects. */
START_TEST(says_when_it_ran_out_of_work)
{
	char		 subject[2001], *why;
	struct regex	*re;
	unsigned	 i;

	memset(subject, 'a', 2000);
	subject[2000] = '\0';
	re = regex_new("(a{1,900}a{1,900}a{1,900})*[bc]", &why);
	ck_assert_msg(re != NULL, "%s", why);
	ck_assert(!regex_match(re, subject, 2000));
	ck_assert(!regex_match(re, "ac", 2));
	ck_assert(regex_renew(re));
	ck_assert(regex_match(re, "ac", 2));
	ck_assert(!regex_renew(re));
	regex_free(re);

	re = regex_new("(a*)*(a*)*[bc]", &why);
	ck_assert_ptr_nonnull(re);
	for (i = 0; i < 1000000 && regex_match(re, "ab", 2); i++)
		(void)regex_match(re, subject, 2000);
	ck_assert_uint_lt(i, 1000000);
	ck_assert(regex_renew(re));
	ck_assert(regex_match(re, "ab", 2));
	regex_free(re);
}
END_TEST

/* Returns the CPU time of a search in that many letters, which has no match. */
static clock_t
cost_of_search(const char *pattern, size_t len)
{
	char		*why, *subject = memset(xmalloc(len), 'a', len);
	struct regex	*re = regex_new(pattern, &why);
	clock_t		 cost = clock();

	ck_assert(!regex_match(re, subject, len));
	cost = clock() - cost;
	ck_assert(!regex_renew(re));
	regex_free(re);
	free(subject);
	return cost;
}

/* Backtracking alone would take 100,000 times as long without the anchor. */
START_TEST(a_search_takes_linear_time)
{
	ck_assert_int_lt(cost_of_search("[a-z]*[0-9]", 200000),
	    1000 * (cost_of_search("^[a-z]*[0-9]", 200000) + 1000));
}
END_TEST

START_TEST(a_search_stops_at_its_allowance)
{
	static const char *const patterns[] = {
		"[a-z]*[0-9]", "a{400}[bc]", "(a|a)*(a*)*[bc]"
	};
	char		 subject[10000], *why;
	struct regex	*re;

	memset(subject, 'a', sizeof(subject));
	for (size_t i = 0; i < NELEM(patterns); i++) {
		re = regex_new(patterns[i], &why);
		regex_allow(re, 30000);
		ck_assert(!regex_match(re, subject, sizeof(subject)));
		ck_assert_uint_le(regex_steps(re), 30000 + sizeof(subject));
		ck_assert(regex_renew(re));
		regex_free(re);
	}
}
END_TEST

START_TEST(refuses_to_ignore_case_in_huge_ranges)
{
	char	*why;

	ck_assert_ptr_null(regex_new("(?i)[ -\\x{10ffff}][ -\\x{10ffff}]",
	    &why));
	ck_assert_ptr_nonnull(strstr(why, "too large to ignore case"));
	free(why);
	ck_assert(matches("(?i)[a-\\x{10ffff}](?-i:[ -\\x{10ffff}])", "Ab"));
	ck_assert(matches("(?i)[\\x{4e00}-\\x{9fff}]", "\xe4\xb8\x80"));
}
END_TEST

START_TEST(says_where_its_groups_are)
{
	struct regex_group	 g[REGEX_GROUPS_MAX];
	struct regex		*re;
	char			*why;

	re = regex_new_groups("^geo-(.*?)-([^-]+?)$", &why);
	ck_assert_ptr_nonnull(re);
	ck_assert_uint_eq(regex_groups(re, "geo-a-b-c", 9, g), 3);
	ck_assert_uint_eq(g[0].len, 9);
	ck_assert_uint_eq(g[1].at, 4);
	ck_assert_uint_eq(g[1].len, 3);
	ck_assert_uint_eq(g[2].at, 8);
	ck_assert_uint_eq(regex_groups(re, "geo", 3, g), 0);
	regex_free(re);
	re = regex_new_groups("(a)|(b)", &why);
	ck_assert_uint_eq(regex_groups(re, "b", 1, g), 3);
	ck_assert_uint_eq(g[1].len, 0);
	ck_assert_uint_eq(g[2].len, 1);
	regex_free(re);
}
END_TEST

UNIT_MAIN("regex", takes_what_go_takes, says_when_it_ran_out_of_work,
    says_where_its_groups_are, matches_anywhere_unless_anchored,
    refuses_in_the_words_of_go, bounds_length_nesting_and_work,
    a_search_takes_linear_time, a_search_stops_at_its_allowance,
    refuses_to_ignore_case_in_huge_ranges)
