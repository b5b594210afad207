/*
 * Periodic snapshots: one is written beside the log at every interval and
 * verified, and the oldest are removed.  A server writes only its own state:
 * against the loss of a disk there are the other servers.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_PERIODIC_H
#define CATALOGD_SERVER_SNAPSHOT_PERIODIC_H

#include <stdint.h>

#include "common/net/ev.h"

struct server;
struct snap_files;

/* dir: where the folder "snapshots" is made; shown: dir as a user knows it. */
struct snap_files *snap_files_new(struct ev *, struct server *,
    const char *dir, const char *shown);
void snap_files_free(struct snap_files *);	/* NULL is fine */
/* interval 0: none are written. */
void snap_files_configure(struct snap_files *, int64_t interval_ns,
    uint64_t retain);

/* Sets the polled condition about a backup that is overdue. */
void snap_files_check_age(const struct snap_files *);

#endif
