/*
 * The queue of lines for one collector of metrics, and its socket.
 *
 * Sending never blocks.  Lines wait for up to 100 ms so that they share a
 * packet, and longer while there is no socket or it is full.  A failure drops
 * them and sets the condition collector-unreachable.
 */
#ifndef APID_METRICS_SINK_H
#define APID_METRICS_SINK_H

#include <stdbool.h>
#include <stddef.h>

#include "common/net/ev.h"

struct metric_sink;

/* The address is copied.  It is used only in messages. */
struct metric_sink *metric_sink_new(struct ev *, const char *address,
    bool stream);
/*
 * Takes a connected or connecting socket, and closes the previous one.  A sink
 * for a stream keeps a datagram socket as a spare, which carries the lines
 * until a stream accepts them.
 */
void metric_sink_connect(struct metric_sink *, int fd);
/* Queues a line, which ends with a newline. */
void metric_sink_put(struct metric_sink *, const void *line, size_t len);
/* Reports that the collector cannot be reached.  The socket stays in use. */
void metric_sink_report(struct metric_sink *, const char *why);
/* Returns true if there is no socket, or sending on it has failed. */
bool metric_sink_failed(const struct metric_sink *);

#endif
