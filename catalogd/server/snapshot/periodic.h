/*
 * Periodic snapshots: one is written beside the log at every interval and
 * verified, and the oldest are removed.  A server writes only its own state:
 * against the loss of a disk there are the other servers.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_PERIODIC_H
#define CATALOGD_SERVER_SNAPSHOT_PERIODIC_H

#include <stdbool.h>
#include <stdint.h>

struct server;
struct snap_files;

#define SNAP_FILES_PERIODIC	"snapshots"

/* The folder is made in the server's directory. */
struct snap_files *snap_files_new(struct server *, const char *folder);
/*
 * Continues the schedule from the existing files.  Call it before setting an
 * interval.  new_log is true if the server had no Raft log before this start.
 */
void snap_files_resume(struct snap_files *, bool new_log);
void snap_files_free(struct snap_files *);	/* NULL is fine */
/* interval 0: none are written. */
void snap_files_configure(struct snap_files *, int64_t interval_ns,
    uint64_t retain);
/*
 * Writes one backup now, even without a leader, and removes none.  It retries
 * until the file is durable, and then calls done.
 */
void snap_files_save_once(struct snap_files *, void (*done)(struct server *));
/* Returns the shown path of the newest backup, or NULL.  The caller frees it. */
char *snap_files_newest(const struct snap_files *);
/* Writes one backup now, unless the folder has one.  It retries after errors. */
void snap_files_save_first(struct snap_files *);

/* Sets the polled condition about a backup that is overdue. */
void snap_files_check_age(const struct snap_files *);

#endif
