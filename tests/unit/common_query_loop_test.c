/*
 * Tests the rules for repeating a blocking query.
 */
#include "common/base/rng.h"
#include "common/query/query_loop.h"
#include "common/types/rpc.h"
#include "tests/unit/common_unit.h"

enum { NO_ID = 0, OLD_ID = 70, NEW_ID = 30 };

static const struct query_pace stale = { 50, 1000, 8000, true };
static const struct query_pace leader = { 50, 1000, 8000, false };

static struct query_head
next_request(struct query_loop *loop)
{
	struct query_head	request = { 0 };

	QUERY_LOOP_FILL(loop, &request);
	return request;
}

/* Sends a request, which a server with a leader responds to. */
static enum query_verdict
respond(struct query_loop *loop, uint64_t index, uint64_t history_id)
{
	struct query_meta	meta = {
		.index = index, .history_id = history_id, .known_leader = true
	};

	(void)next_request(loop);
	return QUERY_LOOP_ACCEPT(loop, &meta);
}

static void
start(struct query_loop *loop, const struct query_pace *pace, uint64_t id)
{
	query_loop_init(loop, pace);
	ck_assert_uint_eq(next_request(loop).history_id, HISTORY_ID_UNKNOWN);
	ck_assert_uint_eq(next_request(loop).min_query_index, 0);
	ck_assert_int_eq(respond(loop, 100, id), QUERY_USE);
	ck_assert_uint_eq(next_request(loop).min_query_index, 100);
}

static void
expect_consistent(struct query_loop *loop)
{
	struct query_head	request = next_request(loop);

	ck_assert(request.require_consistent && !request.allow_stale);
	ck_assert_uint_eq(request.min_query_index, 0);
}

/* The delay must vary, and stay between half of max_ms and max_ms. */
static void
expect_backoff(const struct query_loop *loop, uint64_t max_ms)
{
	struct rng	rng;
	uint64_t	low = UINT64_MAX, high = 0;

	rng_seed(&rng, 1);
	for (int i = 0; i < 200; i++) {
		uint64_t	ms = query_loop_delay_ms(loop, &rng);

		low = ms < low ? ms : low;
		high = ms > high ? ms : high;
	}
	ck_assert_uint_ge(low, max_ms / 2);
	ck_assert_uint_le(high, max_ms);
	ck_assert_uint_gt(high - low, max_ms / 4);
}

START_TEST(failures_back_off_until_a_success)
{
	struct query_loop	loop;

	start(&loop, &stale, OLD_ID);
	for (unsigned i = 0; i < 100; i++) {
		query_loop_failed(&loop);
		expect_backoff(&loop, i < 3 ? 1000u << i : 8000);
	}
	ck_assert_uint_eq(next_request(&loop).min_query_index, 0);
	ck_assert_int_eq(respond(&loop, 100, OLD_ID), QUERY_USE);
	ck_assert_uint_eq(query_loop_delay_ms(&loop, NULL), stale.gap_ms);
}
END_TEST

START_TEST(a_result_with_index_zero_still_blocks)
{
	struct query_loop	loop;

	query_loop_init(&loop, &stale);
	ck_assert_int_eq(respond(&loop, 0, NO_ID), QUERY_USE);
	ck_assert_uint_eq(next_request(&loop).min_query_index, 1);
	ck_assert_int_eq(respond(&loop, 0, NO_ID), QUERY_USE);
}
END_TEST

static void
lower_the_index(uint64_t id, enum query_verdict confirmed)
{
	struct query_loop	loop;

	start(&loop, &stale, id);
	query_loop_failed(&loop);
	ck_assert_int_eq(respond(&loop, 90, id), QUERY_DROP);
	ck_assert_uint_eq(query_loop_delay_ms(&loop, NULL), stale.gap_ms);
	expect_consistent(&loop);
	ck_assert_int_eq(respond(&loop, 90, id), confirmed);
	ck_assert(next_request(&loop).allow_stale);
	ck_assert_uint_eq(next_request(&loop).min_query_index, 90);
}

START_TEST(only_the_leader_lowers_the_index)
{
	lower_the_index(OLD_ID, QUERY_USE);
	lower_the_index(NO_ID, QUERY_RESTART);
}
END_TEST

START_TEST(a_server_that_lags_cannot_undo_a_restore)
{
	struct query_loop	loop;

	start(&loop, &stale, OLD_ID);
	ck_assert_int_eq(respond(&loop, 100, NEW_ID), QUERY_DROP);
	expect_consistent(&loop);
	ck_assert_int_eq(respond(&loop, 100, NEW_ID), QUERY_RESTART);
	for (unsigned i = 0; i < 4; i++) {
		ck_assert_int_eq(respond(&loop, 200, OLD_ID), QUERY_DROP);
		if (i > 0)
			expect_backoff(&loop, 500u << i);
		ck_assert_int_eq(respond(&loop, 100, NEW_ID), QUERY_USE);
		ck_assert_uint_eq(next_request(&loop).history_id, NEW_ID);
	}
}
END_TEST

START_TEST(a_response_without_an_id_keeps_the_known_one)
{
	struct query_loop	loop;

	start(&loop, &stale, OLD_ID);
	ck_assert_int_eq(respond(&loop, 101, NO_ID), QUERY_USE);
	ck_assert_uint_eq(next_request(&loop).history_id, OLD_ID);
}
END_TEST

START_TEST(stale_reads_continue_without_a_leader)
{
	struct query_loop	loop;

	start(&loop, &stale, OLD_ID);
	ck_assert_int_eq(respond(&loop, 90, OLD_ID), QUERY_DROP);
	query_loop_failed(&loop);
	ck_assert(next_request(&loop).allow_stale);
	ck_assert_int_eq(query_loop_accept(&loop, 90, OLD_ID, false),
	    QUERY_KEEP);
	expect_backoff(&loop, 1000);
	ck_assert(next_request(&loop).allow_stale);
	ck_assert_int_eq(query_loop_accept(&loop, 100, OLD_ID, false),
	    QUERY_USE);
}
END_TEST

START_TEST(an_adopted_index_does_not_admit_older_results)
{
	struct query_loop	loop;

	start(&loop, &stale, OLD_ID);
	query_loop_adopt(&loop, 3);
	ck_assert_uint_eq(next_request(&loop).min_query_index, 3);
	ck_assert_int_eq(respond(&loop, 90, OLD_ID), QUERY_DROP);
}
END_TEST

START_TEST(every_result_of_the_leader_is_used)
{
	struct query_loop	loop;

	start(&loop, &leader, OLD_ID);
	ck_assert(!next_request(&loop).allow_stale);
	ck_assert_int_eq(respond(&loop, 90, OLD_ID), QUERY_USE);
	ck_assert_int_eq(respond(&loop, 90, NEW_ID), QUERY_RESTART);
}
END_TEST

START_TEST(the_result_for_an_earlier_state_is_dropped)
{
	struct query_loop	loop;

	start(&loop, &stale, OLD_ID);
	query_loop_invalidate(&loop);
	ck_assert_int_eq(query_loop_accept(&loop, 101, OLD_ID, true),
	    QUERY_DROP);
	ck_assert_uint_eq(next_request(&loop).min_query_index, 0);
	ck_assert_int_eq(respond(&loop, 100, OLD_ID), QUERY_USE);
}
END_TEST

UNIT_MAIN("common_query_loop",
    failures_back_off_until_a_success,
    a_result_with_index_zero_still_blocks,
    only_the_leader_lowers_the_index,
    a_server_that_lags_cannot_undo_a_restore,
    a_response_without_an_id_keeps_the_known_one,
    stale_reads_continue_without_a_leader,
    an_adopted_index_does_not_admit_older_results,
    every_result_of_the_leader_is_used,
    the_result_for_an_earlier_state_is_dropped)
