/*
 * Tests of the timers that libunbound sets on our event loop.  They compare the
 * order of two timers, so the time that passes does not matter.
 */
#include <sys/time.h>

#include <unbound.h>
#include <unbound-event.h>

#include "dnsd/resolver/ub_loop.h"
#include "tests/unit/common_unit.h"

static struct ev	*ev;
static unsigned		 fired, fired_first;

static void
on_unbound_timer(int, short bits, void *)
{
	ck_assert_int_eq(bits, UB_EV_TIMEOUT);
	fired++;
}

static void
on_own_timer(void *)
{
	fired_first = fired;
	ev_stop(ev);
}

/* Returns how often libunbound's timer fires before a later timer of own_ms. */
static unsigned
fires_before(struct timeval *tv, short bits, uint64_t own_ms)
{
	struct ub_event_base	*base;
	struct ub_event		*e;
	struct ev_timer		*own;

	ev = ev_new();
	fired = 0;
	base = ub_loop_new(ev, NULL, NULL);
	e = base->vmt->new_event(base, -1, bits, on_unbound_timer, NULL);
	ck_assert_int_eq(e->vmt->add_timer(e, base, on_unbound_timer, NULL, tv),
	    0);
	own = ev_timer_new(ev, on_own_timer, NULL);
	ev_timer_set(own, own_ms);
	unit_await(ev);
	ev_timer_free(own);
	e->vmt->free(e);
	ub_loop_free(base);
	ev_free(ev);
	return fired_first;
}

START_TEST(timer_of_zero_does_not_sleep)
{
	ck_assert_uint_eq(fires_before(&(struct timeval){}, 0, 0), 1);
}
END_TEST

START_TEST(fraction_of_a_millisecond_is_rounded_up)
{
	struct timeval	tv = { .tv_usec = 1 };

	ck_assert_uint_eq(fires_before(&tv, 0, 0), 0);
	ck_assert_uint_eq(fires_before(&tv, 0, 1), 1);
}
END_TEST

START_TEST(no_timeout_sets_no_timer)
{
	ck_assert_uint_eq(fires_before(NULL, 0, 5), 0);
}
END_TEST

START_TEST(repeating_timer_of_zero_leaves_the_loop_running)
{
	ck_assert_uint_ge(fires_before(&(struct timeval){}, UB_EV_PERSIST, 5),
	    1);
}
END_TEST

UNIT_MAIN("dnsd_ub_loop", timer_of_zero_does_not_sleep,
    fraction_of_a_millisecond_is_rounded_up, no_timeout_sets_no_timer,
    repeating_timer_of_zero_leaves_the_loop_running)
