/*
 * Tests of the extra runs during a planned restart, with a simulated clock.
 */
#include "checkd/hurry.h"
#include "tests/unit/common_unit.h"

#define START_MS	1000000
#define HOUR_MS		3600000

struct world {
	struct sched		sched;
	struct sched_entry	entry;
	struct hurry		hurry;
	uint64_t		now;
	uint64_t		due_ms;		/* of the last run */
};

static void
world_init(struct world *w, uint64_t seed, uint64_t interval_ms)
{
	*w = (struct world){ .now = START_MS };
	sched_init(&w->sched, seed);
	sched_add(&w->sched, &w->entry, interval_ms, false, w->now);
}

static void
set_wait(struct world *w, uint64_t wait)
{
	hurry_set(&w->hurry, wait, w->now);
	hurry_schedule(&w->hurry, &w->sched, &w->entry, w->now);
}

static void
begin_run(struct world *w)
{
	ck_assert(sched_next(&w->sched, &w->due_ms));
	if (w->now < w->due_ms)
		w->now = w->due_ms;
	ck_assert_ptr_eq(sched_take(&w->sched, w->now), &w->entry);
	hurry_run_began(&w->hurry);
}

/* Returns true if the result counts. */
static bool
end_run(struct world *w, bool success)
{
	bool counts = !hurry_run_ended(&w->hurry, &w->sched, &w->entry, success,
	    w->now);

	if (counts)
		sched_done(&w->sched, &w->entry, w->now);
	hurry_schedule(&w->hurry, &w->sched, &w->entry, w->now);
	return counts;
}

static bool
run(struct world *w, bool success)
{
	begin_run(w);
	return end_run(w, success);
}

START_TEST(pauses_grow_until_a_run_succeeds)
{
	struct world	w;
	uint64_t	regular;

	world_init(&w, 1, 9999ULL * HOUR_MS);
	regular = w.entry.due_ms;
	set_wait(&w, 7);
	ck_assert_uint_eq(w.entry.due_ms, START_MS);
	ck_assert(!run(&w, false));
	ck_assert_uint_eq(w.entry.due_ms, START_MS + 200);
	w.now = START_MS + 100000;
	ck_assert(!run(&w, false));
	ck_assert_uint_eq(w.entry.due_ms, START_MS + 110200);
	ck_assert(run(&w, true));
	ck_assert_uint_eq(w.hurry.succeeded, 7);
	ck_assert_uint_eq(w.entry.due_ms, regular);
	/* A new wait at the same moment cannot shorten the pause. */
	set_wait(&w, 8);
	ck_assert_uint_eq(w.entry.due_ms, w.now + 200);
	sched_clear(&w.sched);
}
END_TEST

START_TEST(a_run_from_before_the_wait_proves_nothing)
{
	struct world w;

	world_init(&w, 1, HOUR_MS);
	begin_run(&w);
	set_wait(&w, 7);
	ck_assert(end_run(&w, true));
	ck_assert_uint_eq(w.hurry.succeeded, 0);
	ck_assert_uint_eq(w.entry.due_ms, w.now + 200);
	sched_clear(&w.sched);
}
END_TEST

START_TEST(the_early_runs_of_other_rules_still_count)
{
	struct world w;

	world_init(&w, 1, 9999ULL * HOUR_MS);
	sched_advance(&w.sched, &w.entry, START_MS + 50);
	set_wait(&w, 7);
	ck_assert(!run(&w, false));
	ck_assert(run(&w, false));
	ck_assert_uint_eq(w.due_ms, START_MS + 50);
	begin_run(&w);
	hurry_yield(&w.hurry);
	ck_assert(end_run(&w, false));
	sched_clear(&w.sched);
}
END_TEST

/* Thresholds and sessions then see exactly what they would see without a wait. */
START_TEST(only_the_regular_failures_count)
{
	const uint64_t	interval_ms = 10000;
	struct world	w;
	struct rng	rng;
	uint64_t	regular;
	unsigned	extra = 0, counted = 0;

	for (uint64_t seed = 1; seed <= 20; seed++) {
		rng_seed(&rng, seed);
		world_init(&w, seed, interval_ms);
		regular = w.entry.due_ms;
		for (int i = 0; i < 200; i++) {
			if (rng_below(&rng, 8) == 0)
				set_wait(&w, rng_below(&rng, 4));
			begin_run(&w);
			w.now += rng_below(&rng, 4000);
			if (rng_below(&rng, 8) == 0)
				set_wait(&w, rng_below(&rng, 4));
			if (end_run(&w, false)) {
				ck_assert_uint_eq(w.due_ms, regular);
				regular += interval_ms;
				counted++;
			} else {
				ck_assert_uint_lt(w.due_ms, regular);
				extra++;
			}
		}
		sched_clear(&w.sched);
	}
	ck_assert_uint_gt(extra, 500);
	ck_assert_uint_gt(counted, 500);
}
END_TEST

UNIT_MAIN("checkd_hurry",
    pauses_grow_until_a_run_succeeds,
    a_run_from_before_the_wait_proves_nothing,
    the_early_runs_of_other_rules_still_count,
    only_the_regular_failures_count)
