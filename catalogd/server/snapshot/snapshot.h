/*
 * The server's state as a whole: Raft snapshots, the contents of backup
 * archives, and the restore of an archive on all servers through the log.
 *
 * After a restore, rows keep their indexes, which may be ahead of the Raft log.
 * A store index is therefore a Raft index plus an offset.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_SNAPSHOT_H
#define CATALOGD_SERVER_SNAPSHOT_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/snapshot/archive.h"

struct archive_meta;
struct loop_report;
struct server;
struct wbuf;

/* The type of a restore's log entries.  The store's types must not use it. */
#define ENTRY_RESTORE 126

/*
 * Encodes the current state as Consul's records.  The caller clears the
 * metadata and frees the buffer.
 */
void server_snapshot(struct server *, struct archive_meta *,
    struct wbuf *state);
/* The same for a given Raft term and index, without the list of servers. */
void snapshot_archive(struct server *, uint64_t term, uint64_t index,
    struct archive_meta *, struct wbuf *state);
/* Returns the index that an archive would have now. */
uint64_t server_snapshot_index(const struct server *);

/* Reports the end of a restore.  error is NULL on success. */
typedef void server_restored_fn(const char *error, void *arg);
/*
 * Replaces the state of all servers.  Only the leader can do this.  The bytes
 * are copied, and are validated before anything is proposed.  by is the author
 * for the history, or NULL.
 */
void server_restore(struct server *, const struct archive_meta *,
    const uint8_t *state, size_t, const char *by, server_restored_fn *,
    void *arg);
/* Returns the bytes of state that an uploaded archive may have. */
size_t server_restore_max(const struct server *);
/* Cancels the callback that has this argument.  The restore continues. */
void server_restore_forget(struct server *, void *arg);
/*
 * Returns 1 if this server is the leader, and -1 if no leader is known.
 * Otherwise it writes the leader's RPC address and returns 0.
 */
int server_leader(const struct server *, char *addr, size_t len);

/* ---- for server.c ---- */

void snapshot_init(struct server *);
void snapshot_free(struct server *);
/* Reports the size of the last Raft snapshot against the limit of a restore. */
void snapshot_report(const struct server *, struct loop_report *);
/* Call this when the server gains or loses leadership. */
void snapshot_set_established(struct server *, bool);
/* Converts a Raft index to a store index. */
uint64_t snapshot_index(const struct server *, uint64_t);
/* Applies a non-empty log entry and returns true if it is part of a restore. */
bool snapshot_apply(struct server *, uint64_t index, const uint8_t *, size_t);
/*
 * Raft's callbacks that write and load a snapshot.  A failed load returns -1,
 * keeps the old state and sets why, which is borrowed until the next load.
 */
void snapshot_dump(struct wbuf *, void *srv);
int snapshot_restore(uint64_t index, const uint8_t *, size_t,
    const char **why, void *srv);

#endif
