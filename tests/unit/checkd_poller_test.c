/*
 * The work queue of checkd: its order, and its share of a turn of the loop.
 */
#include "checkd/poller.h"
#include "tests/unit/common_unit.h"

#define ITEMS	1000

static struct ev	*ev;
static struct ev_timer	*timer;
static struct poll_item	 items[ITEMS];
static size_t		 position[ITEMS], steps, in_turn;

static void
on_timer(void *arg)
{
	(void)arg;
	in_turn = 0;
}

static void
on_step(void *arg)
{
	*(size_t *)arg = steps++;
	in_turn++;
	ck_assert_uint_le(in_turn, POLLER_STEPS_MAX);
	ev_timer_set(timer, 0);
	if (steps == ITEMS)
		ev_stop(ev);
}

START_TEST(a_flood_delays_neither_other_owners_nor_timers)
{
	struct poller *poller;

	ev = ev_new();
	timer = ev_timer_new(ev, on_timer, NULL);
	poller = poller_new(ev);
	for (size_t i = 0; i < ITEMS; i++) {
		poller_item_init(&items[i], i == ITEMS - 1 ? "web" : "ads",
		    on_step, &position[i]);
		if (i == 0 || i == ITEMS - 1)
			poller_queue_start(poller, &items[i]);
		else
			poller_queue(poller, &items[i]);
	}
	unit_await(ev);
	ck_assert_uint_eq(position[ITEMS - 1], 1);
	/* The start of ads has waited for the work that ads had begun. */
	ck_assert_uint_eq(position[0], ITEMS - 1);
	poller_free(poller);
	ev_timer_free(timer);
	ev_free(ev);
}
END_TEST

UNIT_MAIN("checkd_poller", a_flood_delays_neither_other_owners_nor_timers)
