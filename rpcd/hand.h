/*
 * Connections that catalogd speaks itself, Raft, snapshots and gRPC: accepted
 * or dialled here, TLS and type byte included, then handed over.  A follower
 * relays those that it accepts for snapshots, gRPC and enrollment to a server.
 */
#ifndef RPCD_HAND_H
#define RPCD_HAND_H

#include <stdint.h>

#include "common/privsep/ipc.h"
#include "common/net/relay.h"
#include "rpcd/known.h"
#include "rpcd/outgoing.h"
#include "rpcd/probes.h"
#include "rpcd/servers.h"

struct hand;

struct hand *hand_new(struct ev *, const struct dialler *, struct servers *,
    struct known *, struct probes *);
void hand_free(struct hand *);
/*
 * Makes this a follower.  It keeps the connections that it relays to each
 * server below conns_per_ip, so that some remain for Raft and for calls.
 */
void hand_set_relay(struct hand *, size_t conns_per_ip);
/* The link to catalogd; NULL: it is away, and its dials are dropped. */
void hand_link(struct hand *, struct ipc *);
/*
 * Hands over an accepted connection, of which nothing is read after the type
 * byte; takes the stream.  A serve_hand_fn, with the struct hand as its
 * argument.
 */
const char *hand_in(struct stream *, uint8_t type, const char *from,
    struct relay **, void *hand);
/* catalogd's DIAL; the answer, DIALED or DIAL_FAILED, has the same id. */
void hand_dial(struct hand *, uint32_t id, uint8_t type, const char *address);
/*
 * Ends the snapshot transfers and change streams with a server, and the dials
 * for them.  Raft has its own failure detection, so its connections stay.
 */
void hand_drop(struct hand *, const char *server, const char *why);
/*
 * Call this after the servers or the certificates have changed.  It closes the
 * connection for change streams if a call would no longer be sent that way.
 */
void hand_review_streams(struct hand *);
/* Returns true if the connection for change streams goes to that server. */
bool hand_has_streams(const struct hand *, const char *server);

/*
 * There is TLS from now on: has catalogd end what it speaks in clear, and dial it
 * anew.  why: for its log.
 */
void hand_end_clear(struct hand *, const char *why);

#endif
