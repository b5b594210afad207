/*
 * The throttle for large responses, with a clock that the test moves.
 */
#include "apid/rpc/throttle.h"
#include "tests/unit/apid_cache_unit.h"

#define LARGE (1u << 20)
#define SMALL 1000
#define QUESTION(n) ((uint64_t)(n) << 32 | (n))

static unsigned	ngone;

static void
on_go(void *arg)
{
	(void)arg;
	ngone++;
}

static bool
take(struct throttle_slot *t, unsigned question, bool unbounded)
{
	memset(t, 0, sizeof(*t));
	t->key = QUESTION(question);
	t->admit = on_go;
	return throttle_enter(apid.throttle, t,
	    unbounded ? "KVS.List" : "KVS.Get");
}

static void
begin(void)
{
	setup();
	ngone = 0;
}

START_TEST(two_large_answers_at_a_time)
{
	struct throttle_slot	t[4];

	begin();
	ck_assert(take(&t[0], 1, true));
	ck_assert(take(&t[1], 2, true));
	ck_assert(!take(&t[2], 3, true));
	ck_assert(!take(&t[3], 4, true));
	throttle_finish(apid.throttle, &t[0], LARGE);
	ck_assert_uint_eq(ngone, 1);
	ck_assert(t[2].admitted && t[3].queued);
	throttle_finish(apid.throttle, &t[3], 0);	/* cancelled */
	throttle_finish(apid.throttle, &t[1], LARGE);
	throttle_finish(apid.throttle, &t[2], LARGE);
	ck_assert_uint_eq(ngone, 1);
	ck_assert(take(&t[0], 1, true) && take(&t[1], 2, true));
}
END_TEST

START_TEST(who_asks_for_little_never_waits)
{
	struct throttle_slot	t[3], u;

	begin();
	ck_assert(take(&u, 9, true));
	throttle_finish(apid.throttle, &u, SMALL);
	ck_assert(take(&t[0], 1, true) && take(&t[1], 2, true));
	ck_assert(take(&u, 9, true));		/* known as small */
	ck_assert(take(&u, 10, false));		/* believed to be */
	throttle_finish(apid.throttle, &u, LARGE);
	ck_assert(!take(&t[2], 10, false));	/* it was not */
}
END_TEST

START_TEST(next_one_waits_until_clients_have_read)
{
	struct throttle_slot	t;

	begin();
	ck_assert(take(&t, 1, true));
	throttle_finish(apid.throttle, &t, LARGE);
	unread = 100u << 20;
	ck_assert(!take(&t, 1, true));
	unread = 0;
	throttle_resume(apid.throttle);
	ck_assert_uint_eq(ngone, 1);
}
END_TEST

START_TEST(clients_that_do_not_read_hold_up_others_for_a_while_only)
{
	struct throttle_slot	t;

	begin();
	ck_assert(take(&t, 1, true));
	throttle_finish(apid.throttle, &t, LARGE);
	unread = 100u << 20;
	ck_assert(!take(&t, 1, true));
	pass(1000);
	ck_assert_uint_eq(ngone, 0);
	pass(2000);
	ck_assert_uint_eq(ngone, 1);
}
END_TEST

UNIT_MAIN("apid_throttle",
    two_large_answers_at_a_time,
    who_asks_for_little_never_waits,
    next_one_waits_until_clients_have_read,
    clients_that_do_not_read_hold_up_others_for_a_while_only)
