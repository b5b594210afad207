/*
 * Output of metrics to statsd, statsite and DogStatsD.
 *
 * discod connects the sockets and passes them to apid.  Sending never blocks,
 * and datagrams that cannot be sent are dropped.
 */
#ifndef APID_METRICS_STATSD_H
#define APID_METRICS_STATSD_H

#include <stdbool.h>

#include "apid/metrics/table.h"
#include "common/net/ev.h"
#include "common/types/conf.h"

struct statsd;

/* The configuration is borrowed and read on every send, so reloads apply. */
struct statsd *statsd_new(struct ev *, const struct conf_metrics *);
/* Adds a destination and takes fd.  It is closed if there are too many. */
void statsd_add_sink(struct statsd *, int fd, bool dogstatsd);
/*
 * Sends one value to all destinations, unless the configured filters exclude
 * it.  rate is the share of the metric's values that are sent, normally 1.
 */
void statsd_send(struct statsd *, const struct series_name *, double value,
    double rate);

#endif
