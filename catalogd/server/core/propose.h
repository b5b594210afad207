/*
 * Writes that the leader makes on its own, such as expiring a session.  Writes
 * for a caller go through the write hook in method.h instead.
 */
#ifndef CATALOGD_SERVER_CORE_PROPOSE_H
#define CATALOGD_SERVER_CORE_PROPOSE_H

#include <stdbool.h>

struct server;
struct wbuf;

/* Returns true if this server is the leader and ready to act as one. */
bool server_established(const struct server *);
/*
 * Proposes a copy of the entry to Raft.  No failure is reported: the entry is
 * dropped if this server is not the leader, the disk is full, the entry is too
 * large or entry_admit() rejects it.  Check the store later and try again.
 */
void server_propose(struct server *, const struct wbuf *entry);

#endif
