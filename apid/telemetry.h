/*
 * Push telemetry: polls the other daemons for their gauges every ten seconds
 * and sends them to statsd.
 */
#ifndef APID_TELEMETRY_H
#define APID_TELEMETRY_H

#include <stdbool.h>

#include "apid/http/context.h"

/* Adds a connected statsd socket and takes fd.  The first starts polling. */
void telemetry_to(struct apid *, int fd, bool dogstatsd);

#endif
