/*
 * Counters and timers, for the daemons that observe the events.
 *
 * A process adds up its values until the watchdog's next ping.  The reply takes
 * them to discod, which passes those of all processes on to apid.  apid keeps
 * the totals, so they outlast the restart of any other daemon.
 *
 * These functions are only for the loop's thread.
 */
#ifndef COMMON_PRIVSEP_METRIC_H
#define COMMON_PRIVSEP_METRIC_H

#include <stdbool.h>
#include <stdint.h>

struct metric_report;

enum metric {
#define COUNTER(id, ...)	METRIC_##id,
#define SUMMARY(id, ...)	METRIC_##id,
#define GAUGE(...)
#define TOTAL(...)
#include "common/privsep/metric.def"
	METRICS
};

/* A label is 0, except that 1 stands for the WAN pool in gossip's metrics. */
#define METRIC_LABELS	2

/* Adds a value that occurred n times, which may be 0.  Times are in ms. */
void metric_add(enum metric, unsigned label, double value, uint64_t n);
/* Counts one event. */
void metric_count(enum metric);
/* Adds the time since start_ns, which is from ev_hrtime(). */
void metric_time(enum metric, unsigned label, uint64_t start_ns);

/* ---- for child.c, discod and apid ---- */

/* Moves everything that was added into the report. */
void metric_take(struct metric_report *);
/* Returns false if a report from another process must not be used. */
bool metric_report_valid(const struct metric_report *);
/* Adds a report of another process, unless it is invalid. */
void metric_merge(const struct metric_report *);

#endif
