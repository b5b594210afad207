/*
 * Reads that go on when catalogd dies.
 */
#include "apid/rpc/retry.h"
#include "common/base/delta.h"
#include "common/base/duration.h"
#include "tests/unit/apid_cache_unit.h"

#define MB (1u << 20)

static struct asker	 asker;
static unsigned		 nended;
static enum call_status	 ended_as;
static char		 ended_with[16];

static void
on_end(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	(void)error;
	(void)arg;
	(void)snprintf(ended_with, sizeof(ended_with), "%.*s", (int)len,
	    len > 0 ? (const char *)body : "");
	nended++;
	ended_as = status;
}

static struct rpc_call *
read_of(uint64_t index, uint64_t wait_ms)
{
	struct service_request	 q = { 0 };
	struct rpc_call		*s;

	q.min_query_index = index;
	q.max_query_time = (int64_t)wait_ms * NS_PER_MS;
	s = rpc_call_start(&apid, &asker, PROC_CATALOGD, "Health.ServiceNodes",
	    &service_request_schema, &q, 60000, on_end, NULL, NULL);
	schema_clear(&service_request_schema, &q);
	return s;
}

static void
begin(void)
{
	setup();
	nended = 0;
}

static void
catalogd_dies(void)
{
	retry_link(apid.retry, PROC_CATALOGD, false);
	end_call(CALL_LOST, NULL, 0);
}

START_TEST(read_that_was_lost_is_asked_again_for_the_rest_of_its_time)
{
	begin();
	(void)read_of(7, 10000);
	pass(4000);
	catalogd_dies();
	pass(100);
	ck_assert_uint_eq(nopen() + nended, 0);
	retry_link(apid.retry, PROC_CATALOGD, true);
	pass(100);
	ck_assert_uint_eq(nopen(), 1);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->q.min_query_index, 7);
	ck_assert_int_lt(TAILQ_FIRST(&open_calls)->q.max_query_time,
	    6000 * NS_PER_MS);
	answer(8, "news");
	ck_assert_uint_eq(nended, 1);
	ck_assert_int_eq(ended_as, CALL_OK);
}
END_TEST

START_TEST(call_for_a_daemon_that_is_away_waits_a_few_seconds)
{
	begin();
	retry_link(apid.retry, PROC_CATALOGD, false);
	(void)read_of(0, 0);
	pass(4000);
	ck_assert_uint_eq(nopen() + nended, 0);
	pass(2000);
	ck_assert_uint_eq(nended, 1);
	ck_assert_int_eq(ended_as, CALL_LOST);
}
END_TEST

START_TEST(client_that_leaves_is_not_waited_for)
{
	struct rpc_call	*s;

	begin();
	retry_link(apid.retry, PROC_CATALOGD, false);
	s = read_of(0, 0);
	rpc_call_cancel(s);
	retry_link(apid.retry, PROC_CATALOGD, true);
	pass(10000);
	ck_assert_uint_eq(nopen() + nended, 0);
	teardown();
}
END_TEST

START_TEST(cancelled_calls_do_not_use_up_the_memory_for_waiting)
{
	struct service_request	 q = { .service_name = xcalloc(1, MB + 1) };
	unsigned		 i;

	begin();
	memset(q.service_name, 'x', MB);
	retry_link(apid.retry, PROC_CATALOGD, false);
	for (i = 0; i < 70; i++)
		rpc_call_cancel(rpc_call_start(&apid, &asker, PROC_CATALOGD,
		    "Health.ServiceNodes", &service_request_schema, &q, 60000,
		    on_end, NULL, NULL));
	schema_clear(&service_request_schema, &q);
	(void)read_of(0, 0);
	pass(1000);
	ck_assert_uint_eq(nended, 0);
}
END_TEST

START_TEST(read_that_kills_the_daemon_is_not_asked_for_ever)
{
	unsigned	i;

	begin();
	(void)read_of(0, 0);
	for (i = 0; i < 20 && nended == 0; i++) {
		catalogd_dies();
		retry_link(apid.retry, PROC_CATALOGD, true);
		pass(100);
	}
	ck_assert_uint_eq(nended, 1);
	ck_assert_uint_lt(i, 6);
}
END_TEST

static void
fail_as(const char *error)
{
	end_call_as(CALL_ERROR, error, NULL, 0);
}

START_TEST(what_will_not_be_otherwise_soon_is_said_at_once)
{
	begin();
	(void)read_of(0, 0);
	answer(1, "all is well");
	(void)read_of(0, 0);
	fail_as("No known Consul servers");
	ck_assert_uint_eq(nended, 1);
	pass(100);
	answer(1, "again");
	ck_assert_uint_eq(nended, 2);
	(void)read_of(0, 0);
	fail_as("No path to datacenter");
	ck_assert_uint_eq(nended, 3);
	ck_assert_int_eq(ended_as, CALL_ERROR);
}
END_TEST

START_TEST(call_waits_for_a_server_only_just_after_the_start)
{
	begin();
	pass(60000);
	(void)read_of(0, 0);
	fail_as("No known Consul servers");
	ck_assert_uint_eq(nended, 1);
	retry_link(apid.retry, PROC_CATALOGD, true);
	(void)read_of(0, 0);
	fail_as("No known Consul servers");
	ck_assert_uint_eq(nended, 1);
	pass(100);
	answer(1, "joined");
	ck_assert_uint_eq(nended, 2);
	ck_assert_int_eq(ended_as, CALL_OK);
}
END_TEST

/* ---- a message that is known ---- */

static void
keep_message(const char *text, uint64_t number)
{
	struct wbuf	 w;

	shared_drop(kept_message);
	wb_init(&w, 0);
	wb_str(&w, text);
	kept_message = shared_new(&w);
	kept_message->number = number;
}

static void
answer_numbered(uint64_t number, const char *text)
{
	answer_number = number;
	end_call(CALL_OK, text, strlen(text));
	answer_number = 0;
	ck_assert_ptr_null(origin);
}

START_TEST(known_message_need_not_come_though_it_is_forgotten_meanwhile)
{
	begin();
	keep_message("kept", 5);
	(void)read_of(0, 0);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 5);
	/* Another client gets the same under a new number, and all is dropped. */
	kept_message->number = 6;
	shared_drop(kept_message);
	kept_message = NULL;
	answer_numbered(5, "");
	ck_assert_str_eq(ended_with, "kept");
	(void)read_of(0, 0);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 0);
	answer_numbered(5, "whole");
	ck_assert_str_eq(ended_with, "whole");
}
END_TEST

START_TEST(another_message_is_taken_as_it_comes)
{
	begin();
	keep_message("kept", 5);
	(void)read_of(0, 0);
	answer_numbered(7, "changed");
	ck_assert_str_eq(ended_with, "changed");
	/* Of a server that was asked by the network, or a short one. */
	(void)read_of(0, 0);
	answer_numbered(0, "no number");
	ck_assert_str_eq(ended_with, "no number");
	keep_message("", 0);
}
END_TEST

START_TEST(catalogd_that_was_started_again_sends_all_of_it)
{
	begin();
	keep_message("kept", 5);
	(void)read_of(0, 0);
	catalogd_dies();
	keep_message("kept since", 8);
	retry_link(apid.retry, PROC_CATALOGD, true);
	pass(100);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 8);
	answer_numbered(5, "of its new life");
	ck_assert_str_eq(ended_with, "of its new life");
}
END_TEST

/* What has changed since number 5, which was "kept". */
static void
answer_changed(uint64_t number, size_t at, size_t len)
{
	struct wbuf	 w;

	wb_init(&w, 0);
	delta_put(&w, "un", 2, at, len);
	answer_number = number;
	answer_before = 5;
	end_call(CALL_OK, w.p, w.len);
	answer_number = answer_before = 0;
	wb_free(&w);
}

START_TEST(what_has_changed_is_put_into_the_known_message)
{
	uint64_t	 index;

	begin();
	for (index = 0; index < 8; index += 7) {
		keep_message("kept", 5);
		(void)read_of(index, 1000);
		ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 5);
		answer_changed(6, 0, 4);
		ck_assert_str_eq(ended_with, "unkept");
		ck_assert_uint_eq(kept_message->holders, 1);
	}
}
END_TEST

START_TEST(blocking_read_holds_no_message_and_asks_again_if_it_is_gone)
{
	begin();
	keep_message("kept", 5);
	(void)read_of(7, 1000);
	ck_assert_uint_eq(kept_message->holders, 1);
	keep_message("another", 8);
	answer_changed(6, 0, 4);
	ck_assert_uint_eq(nended, 0);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 0);
	answer_numbered(6, "whole");
	ck_assert_str_eq(ended_with, "whole");

	/* Nor is it there when catalogd says that it is still the same. */
	(void)read_of(7, 1000);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 8);
	keep_message("one more", 9);
	answer_numbered(8, "");
	ck_assert_uint_eq(nended, 1);
	answer_numbered(8, "whole again");
	ck_assert_str_eq(ended_with, "whole again");
}
END_TEST

START_TEST(message_that_another_client_just_got_is_taken)
{
	begin();
	keep_message("kept", 5);
	(void)read_of(7, 1000);
	keep_message("unkept", 6);
	answer_changed(6, 0, 4);
	ck_assert_str_eq(ended_with, "unkept");
	ck_assert_uint_eq(nended, 1);
}
END_TEST

START_TEST(change_that_does_not_fit_is_not_believed)
{
	begin();
	keep_message("kept", 5);
	(void)read_of(0, 0);
	answer_changed(6, 1, 4);
	ck_assert_uint_eq(nended, 0);
	ck_assert_uint_eq(TAILQ_FIRST(&open_calls)->known, 0);
	answer_numbered(6, "whole");
	ck_assert_str_eq(ended_with, "whole");
	ck_assert_uint_eq(kept_message->holders, 1);
}
END_TEST

UNIT_MAIN("apid_retry",
    known_message_need_not_come_though_it_is_forgotten_meanwhile,
    another_message_is_taken_as_it_comes,
    catalogd_that_was_started_again_sends_all_of_it,
    what_has_changed_is_put_into_the_known_message,
    blocking_read_holds_no_message_and_asks_again_if_it_is_gone,
    message_that_another_client_just_got_is_taken,
    change_that_does_not_fit_is_not_believed,
    read_that_was_lost_is_asked_again_for_the_rest_of_its_time,
    call_for_a_daemon_that_is_away_waits_a_few_seconds,
    client_that_leaves_is_not_waited_for,
    cancelled_calls_do_not_use_up_the_memory_for_waiting,
    read_that_kills_the_daemon_is_not_asked_for_ever,
    call_waits_for_a_server_only_just_after_the_start,
    what_will_not_be_otherwise_soon_is_said_at_once)
