/*
 * The dispatcher, where RPC calls enter a server.  It decodes a call, forwards
 * it if another server must respond, authorizes it and runs its method.
 */
#ifndef CATALOGD_SERVER_CORE_DISPATCH_H
#define CATALOGD_SERVER_CORE_DISPATCH_H

#include <stddef.h>
#include <stdint.h>

#include "common/privsep/call.h"

struct msg_call;
struct query_meta;
struct server;
struct server_call;

/*
 * Starts a method that method.def lists as BY_STORE or BY_NOBODY.  The body is
 * copied.  The callback runs exactly once unless the call is cancelled, and
 * never from within this function.  The handle is valid until then.
 */
struct server_call *server_call(struct server *, const struct msg_call *,
    const uint8_t *body, size_t len, call_fn *, void *arg);
/* Cancels the callback.  A write that was proposed is still applied. */
void server_call_cancel(struct server_call *);
/* Fills in whether there is a leader, and the time since its last contact. */
void server_freshness(struct server *, struct query_meta *);
/*
 * Returns the history ID (common/types/rpc.h).  It is equal on all servers of a
 * log that have applied the same restores, and is above HISTORY_ID_UNKNOWN.
 */
uint64_t server_history_id(const struct server *);

/* ---- for server.c ---- */

void dispatch_init(struct server *);
/* Drops the callbacks of all calls, so that none runs during shutdown. */
void dispatch_mute(struct server *);
/* Frees all calls.  Raft refers to proposed calls and must be freed first. */
void dispatch_free(struct server *);
/*
 * Call this when the server gains or loses leadership.  It queues the calls
 * that waited for a leader, and those that only a leader may keep.
 */
void calls_reconsider(struct server *);
/*
 * Call this when the server loses leadership.  It then refuses the writes that
 * other agents have sent to it, instead of forwarding them.
 */
void calls_deposed(struct server *);
/* Raft's callback: a quorum has confirmed all requests up to that number. */
void calls_confirmed(uint64_t number, void *srv);
/*
 * Raft's callback for a disk that holds the server up.  It ends the wait of the
 * calls that depend on the disk.  Proposed writes may still be applied later.
 */
void calls_unwritable(void *srv);

#endif
