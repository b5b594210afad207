/*
 * A quoted word reaches the command unchanged, and a shell runs no part of it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/shell_word.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "tests/unit/common_unit.h"

#define RANDOM_WORDS	300
#define WORD_MAX	12

/* Runs the script with bash, and appends what it prints. */
static void
run_script(const char *script, struct wbuf *out)
{
	FILE	*shell;
	int	 c;

	ck_assert_int_eq(setenv("SCRIPT", script, 1), 0);
	/* NOLINTNEXTLINE(cert-env33-c): the shell is the oracle. */
	shell = popen("bash -c \"$SCRIPT\" 2>&1", "r");
	ck_assert_ptr_nonnull(shell);
	while ((c = getc(shell)) != EOF)
		wb_u8(out, (uint8_t)c);
	ck_assert_int_eq(pclose(shell), 0);
}

START_TEST(shell_passes_on_random_words_unchanged)
{
	static const char	 alphabet[] =
	    "a7 '\"\\$`;&|*?~#!(){}-=\n\t\033\177\303\251";
	struct wbuf		 script, expected, printed;
	char			 word[WORD_MAX], *text;
	unsigned		 seed = 1;
	size_t			 len;

	wb_init(&script, 0);
	wb_init(&expected, 0);
	wb_init(&printed, 0);
	wb_str(&script, "printf '[%s]'");
	for (int i = 0; i < RANDOM_WORDS; i++) {
		len = (size_t)rand_r(&seed) % WORD_MAX;
		word[len] = '\0';
		while (len-- > 0)
			word[len] = alphabet[(size_t)rand_r(&seed) %
			    strlen(alphabet)];
		wb_printf(&script, " %s", shell_word(word).text);
		wb_printf(&expected, "[%s]", word);
	}
	text = wb_detach_str(&script);
	ck_assert_ptr_null(strpbrk(text, "\n\t\033\177"));
	run_script(text, &printed);
	ck_assert_uint_eq(printed.len, expected.len);
	ck_assert_mem_eq(printed.p, expected.p, expected.len);
	free(text);
	wb_free(&expected);
	wb_free(&printed);
}
END_TEST

static void
assert_text(struct shell_text got, const char *expected)
{
	ck_assert_str_eq(got.text, expected);
}

START_TEST(ordinary_name_needs_no_quotes)
{
	assert_text(shell_word("web-1.a_b:80/x"), "web-1.a_b:80/x");
	assert_text(shell_word(NULL), "''");
	assert_text(shell_operands("*", "db"), "'*' db");
}
END_TEST

START_TEST(argument_does_not_become_an_option)
{
	char	*fix = condition_text("On {} run: discoctl why {} {2}", "-a",
		    "b c");

	assert_text(shell_operands("-stale", NULL), "-- -stale");
	assert_text(shell_operands("web", "-stale"), "-- web -stale");
	ck_assert_str_eq(fix, "On -a run: discoctl why -- -a 'b c'");
	free(fix);
	fix = condition_text("discoctl x -y={}; discoctl x -z {}", "-a", NULL);
	ck_assert_str_eq(fix, "discoctl x -y=-a; discoctl x -z -- -a");
	free(fix);
}
END_TEST

START_TEST(long_word_is_replaced_and_not_cut)
{
	char	word[SHELL_TEXT_SIZE + 1] = "";

	memset(word, 'a', SHELL_TEXT_SIZE - 1);
	assert_text(shell_word(word), word);
	word[SHELL_TEXT_SIZE - 1] = 'a';
	assert_text(shell_word(word), SHELL_PLACEHOLDER);
}
END_TEST

UNIT_MAIN("common_shell_word",
    shell_passes_on_random_words_unchanged,
    ordinary_name_needs_no_quotes,
    argument_does_not_become_an_option,
    long_word_is_replaced_and_not_cut)
