/*
 * The connections of simulated clients: RPC over yamux, or Subscribe over
 * HTTP/2.  RPC responses are neither decoded nor stored, so that a client costs
 * less than the server that it measures.
 */
#ifndef BENCH_SCALE_CONN_H
#define BENCH_SCALE_CONN_H

#include "common/base/addr.h"
#include "common/net/ev.h"
#include "common/schema/schema.h"
#include "common/subscribe/subscribe.h"

#define SERVERS_MAX 16

struct server_list {
	struct sockaddr_storage	 addr[SERVERS_MAX];
	unsigned		 n;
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
};

/*
 * A connection is opened by the first call that needs it, to the server with
 * the given number, and moves to a random other server when it is lost.
 */
struct conn *conn_new(struct ev *, const struct server_list *, unsigned server,
    const struct sockaddr_storage *local, bool grpc);
void rpc_init(struct rpc *, struct conn *, const struct rpc_ops *);
/* failed() may run before this returns. */
void rpc_call(struct rpc *, const char *method, struct schema *, const void *);
void rpc_subscribe(struct rpc *, const struct subscribe_request *);
/* Ends a subscription, and calls failed(). */
void rpc_unsubscribe(struct rpc *, const char *error);
/* Is a call in progress, on a connection that the server has accepted? */
bool rpc_is_waiting(const struct rpc *);

#endif
