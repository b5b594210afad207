/*
 * The translation of advice, and that it covers the fix of every condition.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/advice.h"
#include "common/base/util.h"
#include "common/base/version.h"
#include "common/privsep/condition_page.h"
#include "tests/unit/common_unit.h"

static const char *const texts[] = {
#define CONDITION(id, name, severity, scope, delay, lasts, summary, guess, \
    fix, page) fix, page,
#include "common/privsep/condition.def"
#undef CONDITION
};

static char *
translate(const char *text, const char *unit)
{
	char *service = advice_for_service(text, unit);
	char *command = advice_for_command(service);
	char *manual = advice_for_manual(command, false);

	free(service);
	free(command);
	return manual;
}

static void
expect(const char *text, const char *unit, const char *wanted)
{
	char *got = translate(text, unit);

	ck_assert_str_eq(got, wanted);
	free(got);
}

START_TEST(names_are_replaced)
{
	expect("", NULL, "");
	expect("Run: discoctl reload", NULL, "Run: consul reload");
	expect("Run: systemctl restart disco", "a", "Run: systemctl restart a");
	expect("Run: systemctl restart disco", NULL, "Restart the agent.");
	expect("docs/guides/dns.md#a-b", NULL, "consul manual dns#a-b");
	expect("see docs/concepts.md.", NULL,
	    "see \"consul manual concepts\".");
	expect("in disco.conf(5)", NULL, "in \"consul manual disco.conf.5\"");
}
END_TEST

START_TEST(other_names_stay)
{
	static const char *const same[] = {
		"/usr/bin/discoctl is missing", "systemctl start discovery",
		"systemctl start disco-web", "/var/log/rpcd.log", "docs/",
		"disco(", "app/docs/guides/dns.md"
	};

	for (size_t i = 0; i < NELEM(same); i++)
		expect(same[i], "a", same[i]);
}
END_TEST

START_TEST(finished_message_keeps_the_users_path)
{
	char *got = advice_for_manual("docs/dns.md: no key \"docs/keys.md\" in "
	    "docs/ports.md; see docs/concepts.md", true);

	ck_assert_str_eq(got,
	    "docs/dns.md: no key \"docs/keys.md\" in docs/ports.md; "
	    "see \"consul manual concepts\"");
	free(got);
}
END_TEST

START_TEST(no_fix_names_the_package)
{
	static const char *const names[] = {
		"discoctl ", "ctl start disco", "restart disco",
		"status disco", "-u disco", "d.log",
		"docs/", "/etc/disco", "/default/disco", "_disco", "(5)", "(8)"
	};
	char *got;

	for (size_t i = 0; i < 2 * NELEM(texts); i++) {
		got = translate(texts[i / 2], i % 2 == 0 ? "site" : NULL);
		for (size_t j = 0; j < NELEM(names); j++)
			ck_assert_msg(strstr(got, names[j]) == NULL,
			    "common/base/advice.c leaves %s in: %s", names[j],
			    got);
		free(got);
	}
}
END_TEST

UNIT_MAIN("common_advice", names_are_replaced, other_names_stay,
    finished_message_keeps_the_users_path, no_fix_names_the_package)
