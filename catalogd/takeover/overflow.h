/*
 * The gRPC connections that a follower has no room to relay.  Each call gets
 * RESOURCE_EXHAUSTED, which sends a client of Consul 1.15 or later to another
 * server.  If its connection were closed, such a client would keep returning.
 */
#ifndef CATALOGD_TAKEOVER_OVERFLOW_H
#define CATALOGD_TAKEOVER_OVERFLOW_H

#include "catalogd/calls/peers.h"
#include "common/net/ev.h"

struct overflow;

/* The table must outlive the result. */
struct overflow *overflow_new(struct ev *, struct peer_table *);
void overflow_free(struct overflow *);
/* Takes a connection after its type byte.  from is the peer's address. */
void overflow_accept(struct overflow *, int fd, const char *from);

/* Returns true if this member moves on only when its connection is closed. */
bool overflow_must_close(const struct member *);

#endif
