/*
 * Output of metrics to statsd, statsite and DogStatsD.
 */
#ifndef APID_METRICS_STATSD_H
#define APID_METRICS_STATSD_H

#include "apid/metrics/sink.h"
#include "apid/metrics/table.h"
#include "common/net/ev.h"
#include "common/types/conf.h"

struct statsd;

/*
 * Returns NULL if no collector is configured.  The configuration is borrowed and
 * read on every send, so reloads apply to names, filters and tags.
 */
struct statsd *statsd_new(struct ev *, const struct conf_metrics *);
/* Returns a collector's sink, or NULL if it is not configured. */
struct metric_sink *statsd_sink(const struct statsd *, enum collector);
/*
 * Sends one value to all destinations, unless the configured filters exclude
 * it.  rate is the share of the metric's values that are sent, normally 1.
 */
void statsd_send(struct statsd *, const struct series_name *, double value,
    double rate);

#endif
