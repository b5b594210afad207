/*
 * Forwarding of log lines to apid for /v1/agent/monitor.
 */
#ifndef DISCOD_LOG_MONITOR_H
#define DISCOD_LOG_MONITOR_H

#include "discod/parent.h"

bool monitor_on(const struct parent *);

/* Returns the more verbose of the configured level and the monitor's. */
enum log_level monitor_level(const struct parent *);

/* Sets the monitor's level in every process; LOG_LEVEL_NONE ends monitoring. */
void monitor_set(struct parent *, unsigned level);

/* Sends the monitor's level to a child that has just become ready. */
void monitor_tell(struct kid *);

/*
 * Forwards a line, given without its newline, if the monitor wants it.  If apid
 * has too much unread input, the line is dropped and counted.
 */
void monitor_line(struct parent *, enum log_level, const char *line, size_t);

#endif
