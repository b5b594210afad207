/*
 * The metrics for the duration of DNS queries.
 *
 * Reading the clock twice would be a noticeable part of an answer from the
 * cache.  So every query is counted, but the busier a report's period is, the
 * fewer are timed.  The others count with the duration of the next timed one.
 * A zeroed struct is ready for use.
 */
#ifndef DNSD_QUERY_TIMER_H
#define DNSD_QUERY_TIMER_H

#include <stdint.h>

#include "common/net/ev.h"
#include "dnsd/question.h"

struct query_timer {
	uint32_t	skip;		/* queries until the next timed one */
	uint32_t	timed;		/* in this period */
	double		last_ms;
	/* Queries that are not recorded yet.  Q_FOREIGN never is. */
	uint64_t	pending[Q_REVERSE + 1];
};

/* Returns the time if this query is timed, or else 0. */
static inline uint64_t
query_timer_start(struct query_timer *t)
{
	return t->skip-- == 0 ? ev_hrtime() : 0;
}

/* The part of query_timer_stop() for a timed query. */
void query_timer_record(struct query_timer *, enum question_kind,
    uint64_t start_ns);

/* Counts a query.  The kind is Q_FOREIGN unless the reply was immediate. */
static inline void
query_timer_stop(struct query_timer *t, enum question_kind kind,
    uint64_t start_ns)
{
	t->pending[kind]++;
	if (start_ns != 0)
		query_timer_record(t, kind, start_ns);
}

/* Records a query that had to wait for its data. */
void query_timer_late(enum question_kind, uint64_t waited_ms);
/* Records the pending queries, and starts a new period. */
void query_timer_flush(struct query_timer *);

#endif
