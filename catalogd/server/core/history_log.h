/*
 * The history_log option: writes each history row as a line of JSON to a file
 * or to syslog.  Rows that cannot be written stay in the store and are retried.
 */
#ifndef CATALOGD_SERVER_CORE_HISTORY_LOG_H
#define CATALOGD_SERVER_CORE_HISTORY_LOG_H

#include <stdbool.h>

struct server;

/*
 * Starts the thread that writes the rows, if history_log is set.  Call this
 * before the system call filter is installed.
 */
void told_init(struct server *);
/* Starts to write the new rows.  Call this after a log entry or a restore. */
void history_tell(struct server *);
/* Sets the destination that env.open_log() asked for, and takes over fd. */
void server_history_log(struct server *, int fd, bool syslog);
/* Waits a limited time for the rows that are being written. */
void told_free(struct server *);

#endif
