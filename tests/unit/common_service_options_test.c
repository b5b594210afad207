/*
 * DISCO_OPTS in /etc/default/disco, as systemd and a shell read it.
 */
#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/service_options.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

/* Each word of a result is followed by a bar, and "none" stands for NULL. */
static const struct {
	const char *text, *systemd, *shell;
} files[] = {
	{ "#DISCO_OPTS=-a\n", "none", "none" },
	{ "DISCO_OPTS_OLD=-a\n", "none", "none" },
	{ "DISCO_OPTS=\n", "", "" },
	{ "DISCO_OPTS=-a\n DISCO_OPTS='-b  c'", "-b|c|", "-b|c|" },
	{ "DISCO_OPTS=\"-a \\\n -b\"\n", "-a|-b|", "-a|-b|" },
	{ "DISCO_OPTS=-a -b\n", "-a|-b|", "-a|" },
	{ "DISCO_OPTS = -a\n", "-a|", "none" },
	{ "export DISCO_OPTS=-a\n", "none", "-a|" },
	{ "DISCO_OPTS=\"-hcl 'a = 1'\"\n", "-hcl|a = 1|", "-hcl|'a|=|1'|" },
	{ "DISCO_OPTS=\"-node $(hostname)\"\n", "-node|$(hostname)|", "none" }
};

static void
expect(const char *text, bool systemd, const char *wanted)
{
	char		*value = service_options_parse(text, systemd), *word;
	const char	*rest = value;
	struct wbuf	 words;

	wb_init(&words, 0);
	if (value == NULL)
		wb_str(&words, "none");
	while (value != NULL &&
	    (word = service_options_word(&rest, systemd)) != NULL) {
		wb_printf(&words, "%s|", word);
		free(word);
	}
	free(value);
	value = wb_detach_str(&words);
	ck_assert_str_eq(value, wanted);
	free(value);
}

START_TEST(each_service_manager_has_its_own_rules)
{
	for (size_t i = 0; i < NELEM(files); i++) {
		expect(files[i].text, true, files[i].systemd);
		expect(files[i].text, false, files[i].shell);
	}
}
END_TEST

int
main(void)
{
	TCase *tc = unit_case("service_options");

	tcase_add_test(tc, each_service_manager_has_its_own_rules);
	return unit_case_run("common_service_options", tc);
}
