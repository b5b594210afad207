/*
 * The files of a follower's copy of Consul's log.  They have the format of
 * disco's own log (catalogd/server/raft/raft_disk.h), with Consul's records as entries.
 */
#ifndef CATALOGD_FOLLOWER_COPY_DISK_H
#define CATALOGD_FOLLOWER_COPY_DISK_H

#include "catalogd/server/follower/core.h"
#include "common/net/ev.h"

struct copy_disk;

/*
 * Reads the files and changes nothing.  Messages call the directory `shown`.
 * Returns 0, or -1 with a message in err.  The caller clears the copy.
 */
int copy_disk_look(const char *dir, const char *shown, struct consul_copy *,
    char *err, size_t errlen);

/*
 * Opens or creates the files, and blocks until what it has loaded into the copy
 * is durable.  If the copy has an origin on entry, it replaces files that have
 * another origin or are damaged.  Returns NULL with a message in err.  The copy
 * must outlive the result, and the caller clears it.
 */
struct copy_disk *copy_disk_open(const char *dir, const char *shown,
    struct consul_copy *, char *err, size_t errlen);
/*
 * Starts the writer, so call it before the system call filter is installed.
 * `durable` runs whenever all writes have finished.
 */
void copy_disk_start(struct copy_disk *, struct ev *,
    const struct consul_copy *, void (*durable)(void *), void *arg);
/* Finishes the writes.  NULL is allowed. */
void copy_disk_close(struct copy_disk *);

/*
 * Queues the changes, and clears the struct.  The copy must not change again
 * while the disk is busy.  A failed write is repeated until it succeeds.
 */
void copy_disk_write(struct copy_disk *, struct follower_writes *);
bool copy_disk_is_busy(const struct copy_disk *);
bool copy_disk_has_term(const struct copy_disk *);	/* It is durable. */
/* Returns the errno value of the last write, or 0. */
int copy_disk_error(const struct copy_disk *);

#endif
