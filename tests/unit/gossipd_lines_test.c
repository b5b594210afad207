/*
 * How many log lines an address may cause.
 */
#include "common/base/duration.h"
#include "gossipd/lines.h"
#include "tests/unit/common_unit.h"

#define NOW	(5000 * NS_PER_S)

static struct gaddr
v4(uint8_t last, uint16_t port)
{
	return (struct gaddr){ .len = 4, .ip = { 10, 0, 0, last },
	    .port = port };
}

START_TEST(a_kind_is_told_once_a_minute_for_each_address)
{
	struct lines	l = { .seed = 7 };
	struct gaddr	a = v4(1, 1000), other_port = v4(1, 1001);
	struct gaddr	b = v4(2, 1000), mapped = { .len = 16, .port = 1 };

	ck_assert(lines_once(&l, NOW, 0, &a));
	ck_assert(!lines_once(&l, NOW + NS_PER_S, 0, &other_port));
	ck_assert(lines_once(&l, NOW + NS_PER_S, 1, &a));
	ck_assert(lines_once(&l, NOW + NS_PER_S, 0, &b));
	mapped.ip[10] = mapped.ip[11] = 0xff;
	memcpy(mapped.ip + 12, a.ip, 4);
	ck_assert(!lines_once(&l, NOW + NS_PER_S, 0, &mapped));
	ck_assert(lines_once(&l, NOW + 60 * NS_PER_S, 0, &a));
}
END_TEST

START_TEST(any_number_of_addresses_gets_some_lines_together)
{
	struct lines	l = { .seed = 7 };
	struct gaddr	a = { .len = 4 };
	unsigned	told = 0;
	uint32_t	i;

	for (i = 0; i < 100000; i++) {
		memcpy(a.ip, &i, sizeof(i));
		told += lines_once(&l, NOW, 0, &a);
	}
	ck_assert_uint_eq(told, LINES_ADDRS);
}
END_TEST

START_TEST(neighbours_in_one_network_are_one_host)
{
	struct lines	l = { .seed = 7 };
	struct gaddr	a = { .len = 16, .ip = { 0x20, 1, 0xd, 0xb8 } }, b = a;

	b.ip[15] = 9;
	ck_assert(lines_once(&l, NOW, 0, &a));
	ck_assert(!lines_once(&l, NOW, 0, &b));
	b.ip[7] = 1;
	ck_assert(lines_once(&l, NOW, 0, &b));
}
END_TEST

START_TEST(what_an_address_brings_about_has_an_end_that_is_told)
{
	struct lines	l = { .seed = 7 };
	struct gaddr	a = v4(1, 1), b = v4(2, 1);
	uint64_t	at = NOW;
	unsigned	i, told = 0, untold = 0;

	for (i = 0; i < 3 * LINES_BURST; i++)
		told += lines_take(&l, at, &a, &untold);
	ck_assert_uint_eq(told, LINES_BURST);
	ck_assert_uint_eq(untold, 0);
	/* Others have their own. */
	ck_assert(lines_take(&l, at, &b, &untold));
	at += 60 * NS_PER_S;
	ck_assert(lines_take(&l, at, &a, &untold));
	ck_assert_uint_eq(untold, 2 * LINES_BURST);
	for (i = told = 0; i < 1000; i++)
		told += lines_take(&l, at, &a, &untold);
	ck_assert_uint_eq(told, LINES_PER_MIN - 1);
	ck_assert_uint_eq(untold, 0);
}
END_TEST

UNIT_MAIN("gossipd_lines",
    a_kind_is_told_once_a_minute_for_each_address,
    any_number_of_addresses_gets_some_lines_together,
    neighbours_in_one_network_are_one_host,
    what_an_address_brings_about_has_an_end_that_is_told)
