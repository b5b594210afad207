/*
 * The snapshot of known members (gossip.md 10.10): lines of text that are
 * appended as things change, replayed after a restart, and rewritten now and
 * then.  gossipd_files.c has the file.
 */
#ifndef GOSSIPD_SERF_SNAPSHOT_H
#define GOSSIPD_SERF_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/base/buf.h"
#include "gossipd/serf/serf.h"

struct snapshot;
struct snapshot *snapshot_new(void);
void snapshot_free(struct snapshot *);
/* Sets how many members snapshot_replay() takes, instead of the default. */
void snapshot_limit(struct snapshot *, size_t members);

/* Takes over what an earlier life wrote; lines it does not know are skipped. */
void snapshot_replay(struct snapshot *, const char *, size_t,
    bool rejoin_after_leave);
/* The last clock values in it. */
struct serf_clocks snapshot_clocks(const struct snapshot *);
size_t snapshot_count(const struct snapshot *);
/* Calls fn for each member that was alive: its name, "10.0.0.1:8301". */
typedef void snapshot_fn(const char *name, const char *addr, void *arg);
void snapshot_each(const struct snapshot *, snapshot_fn *, void *arg);

void snapshot_alive(struct snapshot *, const char *name, const char *addr);
void snapshot_gone(struct snapshot *, const char *name);
void snapshot_clock(struct snapshot *, const struct serf_clocks *last);
void snapshot_leave(struct snapshot *);

/* Returns this node's last working IP address, or "".  A leave keeps it. */
const char *snapshot_address(const struct snapshot *);
/* An address is confirmed once the node has reached a member from it. */
bool snapshot_address_is_confirmed(const struct snapshot *);
void snapshot_set_address(struct snapshot *, const char *ip, bool confirmed);
/*
 * Returns true if the node left in an earlier run, without rejoin_after_leave,
 * and snapshot_rejoined() has not been called since.  A replayed snapshot with
 * no address and at most one member counts as a leave.
 */
bool snapshot_is_outside(const struct snapshot *);
void snapshot_rejoined(struct snapshot *);

/* The lines to append to the file; the caller then resets it. */
struct wbuf *snapshot_pending(struct snapshot *);
/* Is a file of this size worth rewriting? */
bool snapshot_grown(const struct snapshot *, size_t size);
/* Writes all of it, for a new file.  Nothing is pending then. */
void snapshot_write(struct snapshot *, struct wbuf *);

#endif
