/*
 * The agent's logs.  Each process has a sink: a non-blocking pipe into which it
 * logs, and the file or terminal to which discod copies the lines.
 */
#ifndef DISCOD_LOGFILE_H
#define DISCOD_LOGFILE_H

#include "discod/parent.h"

/*
 * Creates every sink after kids_init(), or exits through start_fail().  From
 * then on, exit(3) waits a limited time for the lines that are still queued.
 */
void sinks_open(struct parent *);

/* Starts to reopen the files after log rotation, and logs the result later. */
void sinks_reopen(struct parent *);

/*
 * Blocks until the lines logged so far are written, but only for a limited
 * time.  It is for the end of start-up and for shutdown.
 */
void sinks_flush(struct parent *);
/* Flushes and frees the sinks. */
void sinks_close(struct parent *);

/* Queues a line, which ends in a newline, for discod's standard error. */
void sinks_print(struct parent *, const char *line);

/* Returns true if a failed start must be printed as well as logged. */
bool sinks_avoid_stderr(const struct parent *);

/* Under the name "consul", queues the line that start scripts wait for. */
void sinks_announce_ready(struct parent *);

/* Returns the descriptor for a child's standard error.  The sink owns it. */
int sink_stderr(const struct sink *);

/* Processes the lines that are waiting in the pipe, without blocking. */
void sink_drain(struct sink *);

/*
 * Returns the last line from the pipe without its time and level, or "".  The
 * string is valid until the sink is drained again.
 */
const char *sink_last(const struct sink *);

/* Returns how many of the sink's lines a file or syslog has not received. */
uint64_t sink_dropped(const struct sink *);

/* Starts to open history_log, if it is set, for catalogd. */
void sink_history(struct parent *);

#endif
