/*
 * The timers of the Session service.  The store has no clock, so this module
 * enforces lock delays and has old tombstones deleted.
 */
#ifndef CATALOGD_SERVER_RPC_SESSION_H
#define CATALOGD_SERVER_RPC_SESSION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct changes;
struct server;
struct store;
struct wbuf;

void session_init(struct server *);
void session_free(struct server *);
/*
 * Restarts the tombstones' timer on the leader, and stops it elsewhere.  Call
 * this when leadership changes and when the store is replaced.
 */
void session_set_established(struct server *, bool);
/* Call this after each log entry, with its store index and its changes. */
void session_applied(struct server *, uint64_t index, const struct changes *);
/* Returns true while the lock delay of the key's last holder is running. */
bool lock_delayed(const struct server *, const char *key);
/* Writes the store with the running delays, for a Raft snapshot. */
void lock_delays_dump(const struct server *, struct wbuf *);
/* Starts the delays in such a dump. */
void lock_delays_load(struct server *, const uint8_t *, size_t);
/*
 * Starts a delay for each lock that a restore takes from its holder.  Call this
 * with the restored store, before that replaces the server's.
 */
void lock_delays_restore(struct server *, const struct store *);

#endif
