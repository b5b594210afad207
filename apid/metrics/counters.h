/*
 * apid's own metrics: calls to other daemons, responses by status class, and
 * response times by route and method.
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
#include "common/net/ev.h"

#define COUNT_CLASSES 5
enum count_method {
	COUNT_GET, COUNT_PUT, COUNT_DELETE, COUNT_POST, COUNT_METHODS
};

/* The index of the first series of each group. */
enum {
	COUNT_CALLS,		/* all calls, then the failed ones */
	COUNT_STATUS = 2,	/* one for each of count_classes */
	/* COUNT_METHODS series for each route, in milliseconds. */
	COUNT_ROUTES = COUNT_STATUS + COUNT_CLASSES
};
extern const char *const count_classes[COUNT_CLASSES];	/* "1xx" ... */

struct counters {
	struct ev	*ev;
	struct metrics	 metrics;
	const char	*(*route_path)(size_t route);
	struct statsd	*statsd;	/* NULL: not configured */
};

/* route_path() returns the path of each route below nroutes. */
struct counters *counters_new(struct ev *, size_t nroutes,
    const char *(*route_path)(size_t route));

/* Counts a call when it starts, and again with `failed` set if it fails. */
void count_call(struct counters *, bool failed);
/* Counts a response by its HTTP status. */
void count_status(struct counters *, unsigned status);
/* Records how long a request took. */
void count_latency(struct counters *, size_t route, enum count_method,
    double ms);

/*
 * Returns the name of a route's series, such as "http.GET.v1.agent.service._".
 * The caller frees it.
 */
char *metrics_route_name(const struct counters *, size_t series);

#endif
