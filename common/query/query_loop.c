/*
 * The rules for repeating a blocking query.
 */
#include "common/query/query_loop.h"

#include "common/base/rng.h"
#include "common/types/rpc.h"

#define WAIT_MS		300000
#define WAIT_NO_ID_MS	60000

void
query_loop_init(struct query_loop *loop, const struct query_pace *pace)
{
	*loop = (struct query_loop){
		.pace = pace, .history_id = HISTORY_ID_UNKNOWN
	};
}

void
query_loop_begin(struct query_loop *loop)
{
	loop->outdated = false;
}

bool
query_loop_stale(const struct query_loop *loop)
{
	return loop->pace->stale && !loop->consistent;
}

enum query_verdict
query_loop_accept(struct query_loop *loop, uint64_t index, uint64_t history_id,
    bool known_leader)
{
	bool	other = history_id != 0 && history_id != loop->history_id &&
		    loop->history_id != HISTORY_ID_UNKNOWN;
	bool	lower;

	if (loop->outdated)
		return QUERY_DROP;
	/* A request with index 0 would not block. */
	if (index == 0)
		index = 1;
	lower = index < loop->newest;
	loop->failures = 0;
	if ((other || lower) && query_loop_stale(loop)) {
		loop->doubts++;
		loop->index = 0;
		loop->consistent = known_leader;
		return known_leader ? QUERY_DROP : QUERY_KEEP;
	}
	/* The leader's response does not show that a follower caught up. */
	if (!loop->consistent || other || lower)
		loop->doubts = 0;
	loop->consistent = false;
	loop->index = loop->newest = index;
	/* An older server of the same cluster sends no ID. */
	if (history_id != 0)
		loop->history_id = history_id;
	return other || (lower && history_id == 0) ? QUERY_RESTART : QUERY_USE;
}

void
query_loop_adopt(struct query_loop *loop, uint64_t index)
{
	loop->index = index > 0 ? index : 1;
	loop->failures = loop->doubts = 0;
	loop->consistent = false;
}

void
query_loop_failed(struct query_loop *loop)
{
	loop->failures++;
	loop->index = 0;
	loop->consistent = false;
}

void
query_loop_invalidate(struct query_loop *loop)
{
	loop->outdated = true;
	loop->index = 0;
	loop->failures = loop->doubts = 0;
}

uint64_t
query_loop_wait_ms(const struct query_loop *loop)
{
	return loop->history_id == HISTORY_ID_UNKNOWN ? WAIT_NO_ID_MS : WAIT_MS;
}

uint64_t
query_loop_delay_ms(const struct query_loop *loop, struct rng *rng)
{
	if (loop->failures > 0)
		return query_backoff_ms(loop->pace, loop->failures, rng);
	/* The first doubt is settled at once. */
	if (loop->doubts > 1 && loop->index == 0)
		return query_backoff_ms(loop->pace, loop->doubts - 1, rng);
	return loop->pace->gap_ms;
}

uint64_t
query_backoff_ms(const struct query_pace *pace, unsigned failures,
    struct rng *rng)
{
	uint64_t	ms = pace->retry_min_ms;

	for (; failures > 1 && ms > 0 && ms < pace->retry_max_ms; failures--)
		ms *= 2;
	if (ms > pace->retry_max_ms)
		ms = pace->retry_max_ms;
	if (rng == NULL)
		return ms;
	return ms - rng_below(rng, (uint32_t)(ms / 2) + 1);
}
