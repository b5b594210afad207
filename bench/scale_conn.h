/*
 * The connections of simulated clients: RPC over yamux, or Subscribe over
 * HTTP/2.  RPC responses are neither decoded nor stored, so that a client costs
 * less than the server that it measures.
 */
#ifndef BENCH_SCALE_CONN_H
#define BENCH_SCALE_CONN_H

#include <stdatomic.h>

#include "bench/scale_tls.h"
#include "common/base/addr.h"
#include "common/base/rng.h"
#include "common/net/ev.h"
#include "common/net/handshakes.h"
#include "common/schema/schema.h"
#include "common/subscribe/subscribe.h"

#define SERVERS_MAX 16

struct server_list {
	struct sockaddr_storage	 addr[SERVERS_MAX];
	SSL_CTX			*tls;		/* NULL: plain TCP */
	unsigned		 n;
};

struct dial_counts {
	atomic_ulong	 handshakes;	/* that were completed */
	atomic_ulong	 failures;	/* dials that no server responded to */
};

/*
 * One client's view of the servers.  As in a real agent, all its connections go
 * to the first server of a shuffled list, and a server that fails becomes the
 * last.
 */
struct route {
	struct ev			*ev;
	const struct server_list	*servers;
	struct dial_counts		*counts;
	struct rng			*rng;
	struct handshakes		*handshakes;	/* of its thread */
	struct sockaddr_storage		 local;
	uint8_t				 order[SERVERS_MAX];
	uint8_t				 home;	/* the first at the start */
};

/* Finds the end of a response in msgpack that arrives in pieces. */
struct skipper {
	uint64_t	 values;	/* that have not begun */
	uint64_t	 bytes;		/* left of the current value */
	uint64_t	 length;	/* being read */
	unsigned	 digits;	/* bytes left of that length */
	unsigned	 factor;	/* values per element; 0 for a string */
};

struct conn;
struct rpc;

struct rpc_ops {
	/* Receives each piece of a response or of a stream. */
	void	(*data)(struct rpc *, const uint8_t *, size_t);
	/* Receives the first few hundred bytes of a complete response. */
	void	(*done)(struct rpc *, struct rbuf *body);
	/* The error is NULL if the connection or the stream was lost. */
	void	(*failed)(struct rpc *, const char *error);
};

/* A slot for one call at a time.  It is never freed. */
struct rpc {
	const struct rpc_ops	*ops;
	struct conn		*conn;
	struct rpc		*next;
	struct yamux_stream	*stream;
	struct skipper		 skipper;
	struct wbuf		 head;
	uint32_t		 h2_id, h2_consumed;
	bool			 active;
	/* In failed(): the dial or the handshake failed. */
	bool			 unsent;
};

struct route *route_new(struct ev *, const struct server_list *,
    const struct sockaddr_storage *local, struct dial_counts *, struct rng *,
    struct handshakes *);
/* A connection is opened by the first call that needs it. */
struct conn *conn_new(struct route *, bool grpc);
bool conn_is_accepted(const struct conn *);
void rpc_init(struct rpc *, struct conn *, const struct rpc_ops *);
/* failed() may run before this returns. */
void rpc_call(struct rpc *, const char *method, struct schema *, const void *);
void rpc_subscribe(struct rpc *, const struct subscribe_request *);
/* Ends a subscription, and calls failed(). */
void rpc_unsubscribe(struct rpc *, const char *error);
/* Is a call in progress, on a connection that the server has accepted? */
bool rpc_is_waiting(const struct rpc *);

#endif
