/*
 * The text format of Prometheus.
 */
#ifndef APID_METRICS_PROMETHEUS_H
#define APID_METRICS_PROMETHEUS_H

#include "apid/metrics/counters.h"
#include "apid/metrics/gauges.h"
#include "common/base/buf.h"

/* Appends all series that the filters allow.  The gauges must be sorted. */
void prometheus_write(struct wbuf *, const struct conf_metrics *,
    struct counters *, const struct gauges *);

#endif
