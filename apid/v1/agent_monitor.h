/*
 * Log streaming for /v1/agent/monitor.
 *
 * While a client is connected, discod forwards the log lines of all daemons to
 * apid, and this module copies them to each client.
 */
#ifndef APID_V1_AGENT_MONITOR_H
#define APID_V1_AGENT_MONITOR_H

#include <stddef.h>
#include <stdint.h>

#include "apid/http/context.h"

/* Returns the state for apid->monitors. */
struct monitors *monitors_new(void);
/* Copies a log line, without its newline, to each client that wants it. */
void monitor_line(struct apid *, const uint8_t *line, size_t len);

#endif
