/*
 * Deadlines: each is over once, in order, and never within the call that sets it.
 */
#include "common/net/deadline.h"
#include "tests/unit/common_unit.h"

#define N 4

struct t {
	struct ev		*ev;
	struct deadlines	*ends;
	struct deadline		 wait[N], last;
	char			 order[16];
	size_t			 n;
};

static void
on_end(struct deadline *d, void *arg)
{
	struct t	*t = arg;

	ck_assert_uint_eq(d->at_ms, 0);
	if (d == &t->last) {
		ev_stop(t->ev);
		return;
	}
	ck_assert_uint_lt(t->n, sizeof(t->order) - 1);
	t->order[t->n++] = (char)('0' + (d - t->wait));
	/* The first one ends another. */
	if (d == &t->wait[0])
		deadline_off(t->ends, &t->wait[3]);
}

static void
setup(struct t *t)
{
	*t = (struct t){ 0 };
	t->ev = ev_new();
	t->ends = deadlines_new(t->ev, on_end, t);
}

static void
run(struct t *t, uint64_t ms)
{
	deadline_set(t->ends, &t->last, ev_now(t->ev) + ms);
	ck_assert_uint_eq(t->n, 0);
	ev_run(t->ev);
	deadlines_free(t->ends);
	ev_free(t->ev);
}

START_TEST(each_is_over_once_in_order_of_time)
{
	struct t	 t;
	uint64_t	 now;

	setup(&t);
	now = ev_now(t.ev);
	deadline_set(t.ends, &t.wait[2], now + 4);
	deadline_set(t.ends, &t.wait[1], now + 4);
	deadline_set(t.ends, &t.wait[0], now + 2);
	run(&t, 20);
	ck_assert_str_eq(t.order, "021");
}
END_TEST

START_TEST(a_new_time_replaces_the_old_one)
{
	struct t	 t;
	uint64_t	 now;

	setup(&t);
	now = ev_now(t.ev);
	deadline_set(t.ends, &t.wait[1], now + 1);
	deadline_set(t.ends, &t.wait[2], now + 2);
	deadline_set(t.ends, &t.wait[1], now + 4);
	run(&t, 20);
	ck_assert_str_eq(t.order, "21");
}
END_TEST

START_TEST(one_that_is_taken_off_is_never_over)
{
	struct t	 t;
	uint64_t	 now;

	setup(&t);
	now = ev_now(t.ev);
	deadline_off(t.ends, &t.wait[2]);		/* it has none */
	deadline_set(t.ends, &t.wait[2], now + 1);
	deadline_set(t.ends, &t.wait[0], now + 2);
	deadline_set(t.ends, &t.wait[3], now + 2);
	deadline_off(t.ends, &t.wait[2]);
	run(&t, 20);
	ck_assert_str_eq(t.order, "0");
}
END_TEST

START_TEST(one_that_is_past_is_over_at_the_next_turn)
{
	struct t	 t;

	setup(&t);
	deadline_set(t.ends, &t.wait[1], 0);
	deadline_set(t.ends, &t.wait[2], 1);
	run(&t, 20);
	ck_assert_str_eq(t.order, "12");
}
END_TEST

UNIT_MAIN("common_deadline",
    each_is_over_once_in_order_of_time,
    a_new_time_replaces_the_old_one,
    one_that_is_taken_off_is_never_over,
    one_that_is_past_is_over_at_the_next_turn)
