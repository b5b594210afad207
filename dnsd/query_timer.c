/*
 * The metrics for the duration of DNS queries.  See query_timer.h.
 */
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/privsep/metric.h"
#include "dnsd/query_timer.h"

/* After this many timed queries, the gap between two of them grows by one. */
#define GAP_STEP	2

static enum metric
metric_of(size_t kind)
{
	return kind == Q_REVERSE ? METRIC_DNS_PTR : METRIC_DNS_DOMAIN;
}

static void
record_pending(struct query_timer *t)
{
	for (size_t kind = 0; kind < NELEM(t->pending); kind++) {
		if (kind != Q_FOREIGN && t->pending[kind] > 0)
			metric_add(metric_of(kind), 0, t->last_ms,
			    t->pending[kind]);
		t->pending[kind] = 0;
	}
}

void
query_timer_record(struct query_timer *t, enum question_kind kind,
    uint64_t start_ns)
{
	/* That was no answer from the cache, so the next query is timed. */
	if (kind == Q_FOREIGN) {
		t->skip = 0;
		return;
	}
	t->last_ms = (double)(ev_hrtime() - start_ns) / NS_PER_MS;
	record_pending(t);
	t->skip = t->timed++ / GAP_STEP;
}

void
query_timer_late(enum question_kind kind, uint64_t waited_ms)
{
	metric_add(metric_of(kind), 0, (double)waited_ms, 1);
}

void
query_timer_flush(struct query_timer *t)
{
	record_pending(t);
	t->skip = t->timed = 0;
}
