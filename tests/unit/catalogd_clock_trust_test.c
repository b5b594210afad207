/*
 * The trusted time of a server, under steps of the wall clock and restarts.
 */
#include "catalogd/server/core/clock_trust.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define HOUR	((int64_t)3600 * NS_PER_S)
#define DAY	(24 * HOUR)
#define START	((int64_t)1800000000 * NS_PER_S)

struct host {
	struct clock_trust	c;
	int64_t			real;	/* the true time */
};

static void
setup(struct host *h)
{
	h->real = START;
	clock_trust_init(&h->c, START);
}

/* Starts from the saved form, and runs with a clock that is off by error. */
static void
boot(struct host *h, int64_t error, int hours)
{
	char	text[CLOCK_TRUST_TEXT_MAX];

	clock_trust_format(&h->c, text, sizeof(text));
	h->c = (struct clock_trust){ 0 };
	ck_assert(clock_trust_parse(&h->c, text));
	clock_trust_advance(&h->c, 0, h->real + error);
	while (hours-- > 0) {
		h->real += HOUR;
		clock_trust_advance(&h->c, HOUR, h->real + error);
	}
}

START_TEST(small_step_is_followed_at_once)
{
	struct host	h;

	setup(&h);
	boot(&h, CLOCK_STEP_NS, 0);
	ck_assert_int_eq(h.c.trusted_ns, START + CLOCK_STEP_NS);
	boot(&h, 0, 0);
	ck_assert_int_eq(h.c.trusted_ns, START);
}
END_TEST

START_TEST(large_step_is_followed_after_a_day)
{
	static const int64_t	errors[] = { HOUR, 60 * DAY, -HOUR, -START };
	struct host		h;

	for (size_t i = 0; i < NELEM(errors); i++) {
		setup(&h);
		boot(&h, errors[i], 12);
		boot(&h, errors[i], 11);
		ck_assert_int_eq(h.c.trusted_ns, h.real);
		boot(&h, errors[i], 1);
		ck_assert_int_eq(h.c.trusted_ns, h.real + errors[i]);
		ck_assert_int_eq(h.c.lead_ns, 0);
	}
}
END_TEST

START_TEST(separate_errors_do_not_add_up)
{
	struct host	h;

	setup(&h);
	for (int i = 0; i < 5; i++) {
		boot(&h, 60 * DAY, 20);
		boot(&h, -60 * DAY, 20);
		boot(&h, 60 * DAY, 20);
		ck_assert_int_eq(h.c.trusted_ns, h.real);
		boot(&h, 0, 0);
	}
}
END_TEST

START_TEST(wrong_boot_does_not_profit_from_an_earlier_stop)
{
	struct host	h;

	setup(&h);
	h.real += 7 * DAY;
	boot(&h, 0, 23);
	boot(&h, 60 * DAY, 23);
	ck_assert_int_eq(h.c.trusted_ns, h.real);
}
END_TEST

START_TEST(server_that_is_mostly_stopped_keeps_up)
{
	struct host	h;

	setup(&h);
	for (int day = 0; day < 365; day++) {
		h.real += 16 * HOUR;
		boot(&h, 0, 8);
		ck_assert_int_le(h.c.trusted_ns, h.real);
		ck_assert_int_ge(h.c.trusted_ns, h.real - 5 * DAY);
	}
}
END_TEST

START_TEST(damaged_file_is_refused)
{
	static const char *const	texts[] = {
		"", "\n", "1 0", "1 0 0", "-1 0 0\n", "1 0 -1\n", "1 x 0\n",
		"99999999999999999999 0 0\n", "1 -9000000000 0\n"
	};
	struct host			h;

	setup(&h);
	for (size_t i = 0; i < NELEM(texts); i++)
		ck_assert_msg(!clock_trust_parse(&h.c, texts[i]), "%s",
		    texts[i]);
	ck_assert_int_eq(h.c.trusted_ns, START);
}
END_TEST

UNIT_MAIN("catalogd_clock_trust",
    small_step_is_followed_at_once,
    large_step_is_followed_after_a_day,
    separate_errors_do_not_add_up,
    wrong_boot_does_not_profit_from_an_earlier_stop,
    server_that_is_mostly_stopped_keeps_up,
    damaged_file_is_refused)
