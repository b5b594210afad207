/*
 * The agent's counters and timers: apid's own, and those that the other daemons
 * report (common/privsep/metric.h).
 *
 * Each of them is one series (metrics.h).  /v1/agent/metrics reads the series,
 * and each new value also goes to statsd if that is configured.
 */
#ifndef APID_METRICS_COUNTERS_H
#define APID_METRICS_COUNTERS_H

#include <stdbool.h>
#include <stddef.h>

#include "apid/metrics/metrics.h"
#include "apid/metrics/statsd.h"
#include "apid/metrics/table.h"
#include "common/net/ev.h"

enum count_method {
	COUNT_GET, COUNT_PUT, COUNT_DELETE, COUNT_POST, COUNT_METHODS
};

struct counters {
	struct ev		*ev;
	const struct conf_agent	*agent;
	struct metrics		 metrics;
	const char		*(*route_path)(size_t route);
	struct statsd		*statsd;	/* NULL: not configured */
};

/*
 * The configuration is borrowed.  route_path() returns the path of each route
 * below nroutes.
 */
struct counters *counters_new(struct ev *, const struct conf_agent *,
    size_t nroutes, const char *(*route_path)(size_t route));

/* Counts a call when it starts, and again with `failed` set if it fails. */
void count_call(struct counters *, bool failed);
/* Counts a response by its HTTP status. */
void count_status(struct counters *, unsigned status);
/* Records how long a request took. */
void count_latency(struct counters *, size_t route, enum count_method,
    double ms);
/* Adds what the other daemons have recorded, unless the report is invalid. */
void counters_merge(struct counters *, const struct metric_report *);

/*
 * Calls fn for each series that this agent shows.  Series of one name follow
 * each other.  The arguments are valid only during the call.
 */
typedef void counters_fn(const struct series_name *, const struct series *,
    void *arg);
void counters_each(struct counters *, counters_fn *, void *arg);

#endif
