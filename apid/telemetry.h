/*
 * Push telemetry.  Every ten seconds, it polls the other daemons for their
 * gauges, sends them to the collectors, and has discod check the collectors'
 * addresses (discod/collectors.h).
 */
#ifndef APID_TELEMETRY_H
#define APID_TELEMETRY_H

#include "apid/http/context.h"

/* Starts it if a collector is configured. */
void telemetry_start(struct apid *);
/* Handles discod's COLLECTOR and COLLECTOR_ERR, and takes the descriptor. */
void telemetry_collector(struct apid *, const struct imsg *);

#endif
