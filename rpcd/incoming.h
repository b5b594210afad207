/*
 * A connection that came in, from the accept to its type byte (rpc.md 1.1):
 * TLS and the handshake time are here, what the type means is not.
 */
#ifndef RPCD_INCOMING_H
#define RPCD_INCOMING_H

#include <stdint.h>

#include "common/net/ev.h"
#include "common/net/handshakes.h"
#include "common/net/stream.h"
#include "rpcd/tls.h"

enum rpc_type {
	RPC_TYPE_PLAIN = 0,
	RPC_TYPE_RAFT = 1,
	RPC_TYPE_TLS = 3,
	RPC_TYPE_MULTIPLEX = 4,
	RPC_TYPE_SNAPSHOT = 5,
	RPC_TYPE_ANYBODY = 7,	/* TLS without a client's certificate */
	RPC_TYPE_GRPC = 8	/* change streams */
};

struct incoming;

/*
 * The connection has told its type: give the stream other callbacks and a
 * deadline.  The type is any byte that did not concern TLS, or
 * RPC_TYPE_ANYBODY, after which the connection is like a plain one.  stream
 * NULL: it is closed, and why is the reason, or NULL if the queue of handshakes
 * has refused it.  The struct incoming is freed.
 */
typedef void incoming_fn(struct stream *, uint8_t type, const char *why,
    void *arg);

/* Takes fd.  An urgent handshake goes first and is never refused. */
struct incoming *incoming_new(struct ev *, int fd, const struct rpc_tls *,
    struct handshakes *, bool urgent, uint64_t handshake_ms, incoming_fn *,
    void *arg);
void incoming_free(struct incoming *);	/* closes, no callback; NULL is fine */

#endif
