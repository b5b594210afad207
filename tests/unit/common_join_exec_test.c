/*
 * Programs that tell whom to join: their command lines, and what people's
 * programs print.
 */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/join/join_exec.h"
#include "tests/unit/common_unit.h"

static char *
joined(const struct strs *s)
{
	struct wbuf	w;
	size_t		i;

	wb_init(&w, 0);
	for (i = 0; i < s->n; i++)
		wb_printf(&w, "%s%s", i > 0 ? "|" : "", s->item[i]);
	return wb_detach_str(&w);
}

START_TEST(splits_a_command_as_a_shell_would)
{
	static const struct { const char *entry, *args; } t[] = {
		{ "exec=/bin/a", "/bin/a" },
		{ "exec=/bin/a  -x 'b c' \"d'e\" f=\"g h\"",
		    "/bin/a|-x|b c|d'e|f=g h" },
		{ "exec=/bin/a '' $HOME *;", "/bin/a||$HOME|*;" },
		{ "exec=", NULL }, { "exec=  ", NULL }, { "exec=''", NULL },
		{ "exec=/bin/a 'b", NULL }
	};
	struct strs	args;
	char		*got;
	size_t		i;

	for (i = 0; i < NELEM(t); i++) {
		memset(&args, 0, sizeof(args));
		ck_assert_int_eq(join_exec_args(t[i].entry, &args),
		    t[i].args == NULL ? -1 : 0);
		got = joined(&args);
		if (t[i].args != NULL)
			ck_assert_str_eq(got, t[i].args);
		free(got);
		strs_clear(&args);
	}
	ck_assert(!join_is_exec("executor.example.org"));
}
END_TEST

START_TEST(finds_addresses_in_what_programs_print)
{
	static const struct { const char *output, *addrs; } t[] = {
		{ "10.0.0.1\n10.0.0.2\n", "10.0.0.1|10.0.0.2" },
		{ "10.0.0.1\t10.0.0.2 10.0.0.3", "10.0.0.1|10.0.0.2|10.0.0.3" },
		{ "10.0.0.1:8301, [2001:db8::1]:8301,2001:db8::2\r\n\r\n[::1]",
		    "10.0.0.1:8301|[2001:db8::1]:8301|2001:db8::2|[::1]" },
		{ "# servers\n10.0.0.1 # the first\n#10.0.0.2", "10.0.0.1" },
		{ "node1.example.org\nnode2:8301\r\n",
		    "node1.example.org|node2:8301" },
		{ "Warning: a newer version is there\n10.0.0.1\n", "10.0.0.1" },
		{ "10.0.0.1\n10.0.0.1\n", "10.0.0.1" },
		{ "", "" }, { "\n \r\n", "" }, { "<html>", "" },
		{ "could not connect to 10.0.0.9", "" }
	};
	struct strs	addrs;
	char		*got;
	size_t		i;

	for (i = 0; i < NELEM(t); i++) {
		memset(&addrs, 0, sizeof(addrs));
		join_exec_addrs(t[i].output, strlen(t[i].output), &addrs);
		got = joined(&addrs);
		ck_assert_str_eq(got, t[i].addrs);
		free(got);
		strs_clear(&addrs);
	}
}
END_TEST

UNIT_MAIN("join_exec", splits_a_command_as_a_shell_would,
    finds_addresses_in_what_programs_print)
