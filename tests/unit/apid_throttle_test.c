/*
 * The throttle for costly reads, with a clock that the test moves.
 */
#include "apid/rpc/throttle.h"
#include "tests/unit/apid_cache_unit.h"

#define LARGE (1u << 20)
#define SMALL 1000
#define BUSY 10		/* concurrent reads of one token */
#define QUESTION(n) ((uint64_t)(n) << 32 | (n))

static unsigned	ngone, nended;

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
	ngone = nended = 0;
	nstarted = 0;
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

static void
on_end(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	(void)status;
	(void)error;
	(void)body;
	(void)len;
	(void)arg;
	nended++;
}

static struct rpc_call *
call_as(const char *token, const char *method)
{
	struct asker	 asker = { .token = xstrdup(token) };
	struct empty	 none = { 0 };
	struct rpc_call	*c;

	c = rpc_call_start(&apid, &asker, PROC_CATALOGD, method, &empty_schema,
	    &none, MINUTE_MS, on_end, NULL, NULL);
	asker_clear(&asker);
	return c;
}

static void
begin_busy(void)
{
	begin();
	apid.http.acl = true;
	for (unsigned i = 0; i < BUSY; i++)
		(void)call_as("ads", "Agent.Services");
}

START_TEST(token_reads_one_list_at_a_time)
{
	begin_busy();
	(void)call_as("ADS", "Agent.Checks");
	ck_assert_uint_eq(nopen(), 1);
	(void)call_as("web", "Agent.Services");
	ck_assert_uint_eq(nopen(), 2);
	answer(1, "");
	ck_assert_str_eq(TAILQ_FIRST(&open_calls)->token, "web");
	answer(1, "");
	for (unsigned i = 0; i < BUSY; i++) {
		ck_assert_uint_eq(nopen(), 1);
		answer(1, "");
	}
	ck_assert_uint_eq(nended, BUSY + 2);
	teardown();
}
END_TEST

START_TEST(writes_and_blocking_reads_need_no_turn)
{
	begin_busy();
	(void)call_as("ads", "Agent.UpdateCheck");
	(void)call_as("ads", "Agent.Service");
	(void)call_as("ads", "Agent.EventList");
	ck_assert_uint_eq(nopen(), 4);
}
END_TEST

START_TEST(lists_do_not_wait_without_acls)
{
	begin();
	(void)call_as("", "Agent.Services");
	(void)call_as("", "Agent.Services");
	ck_assert_uint_eq(nopen(), 2);
}
END_TEST

START_TEST(hanging_up_gains_no_turn)
{
	begin();
	apid.http.acl = true;
	for (unsigned i = 0; i < BUSY; i++)
		rpc_call_cancel(call_as("ads", "Agent.Services"));
	(void)call_as("ads", "Agent.Services");
	ck_assert_uint_eq(nstarted, 1);
	answer(1, "");
	answer(1, "");
	ck_assert_uint_eq(nended, 1);
	teardown();
}
END_TEST

START_TEST(waiting_lists_survive_a_restart)
{
	begin_busy();
	retry_link(apid.retry, PROC_CATALOGD, false);
	end_call(CALL_LOST, NULL, 0);
	retry_link(apid.retry, PROC_CATALOGD, true);
	pass(100);
	for (unsigned i = 0; i < BUSY; i++) {
		ck_assert_uint_eq(nopen(), 1);
		answer(1, "");
	}
	teardown();
}
END_TEST

START_TEST(waiting_lists_fail_together_in_an_outage)
{
	begin_busy();
	retry_link(apid.retry, PROC_CATALOGD, false);
	end_call(CALL_LOST, NULL, 0);
	pass(11000);
	ck_assert_uint_eq(nended, BUSY);
	teardown();
}
END_TEST

UNIT_MAIN("apid_throttle",
    token_reads_one_list_at_a_time,
    writes_and_blocking_reads_need_no_turn,
    lists_do_not_wait_without_acls,
    hanging_up_gains_no_turn,
    waiting_lists_survive_a_restart,
    waiting_lists_fail_together_in_an_outage,
    two_large_answers_at_a_time,
    who_asks_for_little_never_waits,
    next_one_waits_until_clients_have_read,
    clients_that_do_not_read_hold_up_others_for_a_while_only)
