/*
 * The parser of resolv.conf and its search rules.
 */
#include <stdlib.h>

#include "common/base/buf.h"
#include "common/base/util.h"
#include "dnsd/resolver/resolv_conf.h"
#include "tests/unit/common_unit.h"

static void
parse(struct resolv_conf *c, const char *text)
{
	char	*copy = xstrdup(text);

	resolv_conf_parse(c, copy, "host.own");
	free(copy);
}

START_TEST(only_three_valid_servers_count)
{
	struct resolv_conf	c;

	parse(&c, "#nameserver 10.0.0.9\nnameserver x\n nameserver 10.0.0.8\n"
	    "nameserver 10.0.0.1\r\nnameserver\t::1 ; local\nnameserver\n"
	    "nameserver 10.0.0.7%eth0\nnameserver %eth0\n"
	    "nameserver fe80::53%eth0\nnameserver 10.0.0.4");
	ck_assert_uint_eq(c.servers.n, 3);
	ck_assert_str_eq(c.servers.item[0], "10.0.0.1");
	ck_assert_str_eq(c.servers.item[1], "::1");
	ck_assert_str_eq(c.servers.item[2], "fe80::53%eth0");
	resolv_conf_clear(&c);
}
END_TEST

START_TEST(options_have_defaults_and_limits)
{
	struct resolv_conf	c;

	parse(&c, "");
	ck_assert(c.ndots == 1 && c.timeout_s == 5 && c.attempts == 2);
	ck_assert(!c.rotate);
	resolv_conf_clear(&c);
	parse(&c, "options ndots:99 timeout:0\noptions attempts:9 x rotate");
	ck_assert(c.ndots == 15 && c.timeout_s == 1 && c.attempts == 5);
	ck_assert(c.rotate);
	resolv_conf_clear(&c);
}
END_TEST

START_TEST(names_are_tried_in_the_order_of_the_c_library)
{
	static const struct { const char *conf, *host, *want; } cases[] = {
		{ "", "db", "db.own db " },
		{ "search a b.", "db", "db.a db.b db " },
		{ "search a b", "db.x", "db.x db.x.a db.x.b " },
		{ "search a b", "db.x.", "db.x. " },
		{ "search . a", "db", "db db.a " },
		{ "search a\ndomain b c", "db", "db.b db " },
		{ "search a\noptions ndots:2", "db.x", "db.x.a db.x " },
		{ "search a\noptions ndots:0", "db", "db db.a " },
		{ "search a\noptions no-tld-query", "db", "db.a " }
	};
	struct resolv_conf	 c;
	struct strs		 names = { 0 };
	struct wbuf		 w;
	char			*got;
	size_t			 i, k;

	for (i = 0; i < NELEM(cases); i++) {
		parse(&c, cases[i].conf);
		resolv_conf_names(&c, cases[i].host, &names);
		wb_init(&w, 0);
		for (k = 0; k < names.n; k++)
			wb_printf(&w, "%s ", names.item[k]);
		got = wb_detach_str(&w);
		ck_assert_str_eq(got, cases[i].want);
		free(got);
		strs_clear(&names);
		resolv_conf_clear(&c);
	}
}
END_TEST

UNIT_MAIN("dnsd_resolv_conf",
    only_three_valid_servers_count,
    options_have_defaults_and_limits,
    names_are_tried_in_the_order_of_the_c_library)
