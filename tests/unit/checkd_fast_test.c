/*
 * Tests of the timing rules of fast checks.
 */
#include "checkd/fast.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/model/check_kind.h"
#include "tests/unit/common_unit.h"

static char critical_status[] = "critical";

static struct fast
new_check(void)
{
	struct msg_check	def = { .kind = CHECK_HTTP,
				    .status = critical_status };
	struct fast		f;

	ck_assert(fast_init(&f, &def, 0));
	return f;
}

static uint64_t
run(struct fast *f, bool refused, enum fast_result result, uint64_t now)
{
	fast_run_began(f);
	fast_connected(f, refused, now);
	return fast_run_ended(f, result, now);
}

START_TEST(thresholds_and_other_kinds_get_no_extra_run)
{
	struct msg_check defs[] = {
		{ .kind = CHECK_SCRIPT }, { .kind = CHECK_DOCKER },
		{ .kind = CHECK_UDP }, { .kind = CHECK_DNS },
		{ .kind = CHECK_TCP, .success_before_passing = 2 },
		{ .kind = CHECK_TCP, .failures_before_warning = 2 },
		{ .kind = CHECK_TCP, .failures_before_critical = 2 }
	};
	struct fast f;

	for (size_t i = 0; i < NELEM(defs); i++) {
		defs[i].status = critical_status;
		ck_assert(!fast_init(&f, &defs[i], 0));
		ck_assert(!fast_listener_changed(&f, 1));
		ck_assert_uint_eq(run(&f, true, FAST_FAILED, 2), FAST_NEVER);
	}
}
END_TEST

START_TEST(retries_back_off_and_end_after_a_minute)
{
	struct fast f = new_check();

	ck_assert_uint_eq(run(&f, true, FAST_FAILED, 0), 200);
	ck_assert_uint_eq(run(&f, true, FAST_FAILED, 50000), 55200);
	ck_assert_uint_eq(run(&f, true, FAST_FAILED, 55200), FAST_NEVER);
	/* The first accepted connection starts them again. */
	ck_assert_uint_eq(run(&f, false, FAST_FAILED, 90000), 90200);
	ck_assert_uint_eq(run(&f, false, FAST_FAILED, 91000), 91300);
}
END_TEST

START_TEST(timeout_or_success_ends_the_retries)
{
	const enum fast_result	ends[] = { FAST_TIMED_OUT, FAST_SUCCEEDED };
	struct fast		f;

	for (size_t i = 0; i < NELEM(ends); i++) {
		f = new_check();
		ck_assert_uint_eq(run(&f, false, ends[i], 10), FAST_NEVER);
		ck_assert_uint_eq(run(&f, false, FAST_FAILED, 20), FAST_NEVER);
		ck_assert(fast_listener_changed(&f, 30));
		ck_assert_uint_eq(run(&f, false, FAST_FAILED, 30), 230);
	}
}
END_TEST

START_TEST(retries_last_as_long_as_the_hint_down)
{
	struct fast f = new_check();

	ck_assert_uint_eq(run(&f, false, FAST_SUCCEEDED, 0), FAST_NEVER);
	ck_assert(fast_listener_changed(&f, 10000));
	ck_assert_uint_eq(run(&f, false, FAST_HINTED_DOWN, 12000), 12400);
	ck_assert_uint_eq(run(&f, false, FAST_HINTED_DOWN, 112000), 122400);
	ck_assert_uint_eq(run(&f, false, FAST_SUCCEEDED, 122400), FAST_NEVER);
}
END_TEST

START_TEST(changes_during_a_run_cause_one_more)
{
	struct fast f = new_check();

	fast_run_began(&f);
	ck_assert(fast_listener_changed(&f, 1));
	ck_assert(fast_listener_changed(&f, 2));
	ck_assert_uint_eq(fast_run_ended(&f, FAST_SUCCEEDED, 3), 3);
	ck_assert_uint_eq(run(&f, false, FAST_SUCCEEDED, 4), FAST_NEVER);
}
END_TEST

START_TEST(only_two_brief_spells_in_a_row_delay_a_return)
{
	struct fast	f = new_check();
	struct rng	rng;
	uint64_t	now = 0, spell, previous = 5000;
	bool		damped;

	rng_seed(&rng, 1);
	for (int i = 0; i < 1000; i++, previous = spell) {
		(void)run(&f, false, FAST_SUCCEEDED, now);
		now += spell = rng_next(&rng) % 10 * 1000;
		damped = spell < 5000 && previous < 5000;
		ck_assert(fast_listener_changed(&f, now));
		ck_assert_uint_eq(run(&f, true, FAST_FAILED, now),
		    damped ? FAST_NEVER : now + 200);
		now += rng_next(&rng) % 100000;
		ck_assert(fast_listener_changed(&f, now) == !damped);
	}
}
END_TEST

static uint64_t
regular_success(struct fast *f, bool refuted, uint64_t now)
{
	fast_run_began(f);
	fast_connected(f, false, now);
	fast_review_hint(f, refuted);
	return fast_run_ended(f, FAST_SUCCEEDED, now);
}

START_TEST(port_that_closes_after_each_run_gets_no_hints)
{
	struct fast	f = new_check();
	uint64_t	now;

	/* Outside a crash loop, a refuted hint has no effect. */
	(void)regular_success(&f, true, 0);
	for (now = 0; fast_listener_changed(&f, now + 200); now += 1000) {
		(void)run(&f, true, FAST_FAILED, now + 200);
		if (!fast_listener_changed(&f, now + 1000))
			break;
		(void)run(&f, false, FAST_SUCCEEDED, now + 1000);
	}
	ck_assert_uint_eq(now, 1000);
	for (now = 10000; now < 100000; now += 10000) {
		ck_assert_uint_eq(regular_success(&f, now == 10000, now),
		    FAST_NEVER);
		ck_assert(!fast_listener_changed(&f, now + 200));
		ck_assert(!fast_listener_changed(&f, now + 1000));
	}
	(void)regular_success(&f, false, now);
	(void)regular_success(&f, false, now + 10000);
	ck_assert(fast_listener_changed(&f, now + 15000));
}
END_TEST

UNIT_MAIN("checkd_fast",
    thresholds_and_other_kinds_get_no_extra_run,
    retries_back_off_and_end_after_a_minute,
    timeout_or_success_ends_the_retries,
    retries_last_as_long_as_the_hint_down,
    changes_during_a_run_cause_one_more,
    only_two_brief_spells_in_a_row_delay_a_return,
    port_that_closes_after_each_run_gets_no_hints)
