/*
 * One outgoing connection and the calls on it (rpc.md 1.3).
 */
#ifndef RPCD_CONN_H
#define RPCD_CONN_H

#include <bsd/sys/queue.h>

#include "common/net/stream.h"
#include "common/privsep/loop_report.h"
#include "rpcd/mux.h"
#include "rpcd/outgoing.h"
#include "rpcd/pool.h"
#include "rpcd/rpc_stream.h"

struct conn;

struct pool_call {
	TAILQ_ENTRY(pool_call)	 entry;
	struct conn		*conn;
	struct pool_stream	*stream;	/* NULL: waits for one */
	char			*method;
	struct rpc_via		 via;
	uint64_t		 seq;
	uint8_t			*body;	/* while it waits */
	size_t			 len;
	pool_fn			*fn;
	void			*arg;
};
TAILQ_HEAD(pool_calls, pool_call);

/* A stream that we opened, for one call after the other. */
struct pool_stream {
	TAILQ_ENTRY(pool_stream) entry;		/* while idle */
	struct conn		*conn;
	struct yamux_stream	*stream;
	struct pool_call	*call;		/* NULL: idle */
	struct rpc_reader	 reader;
};
TAILQ_HEAD(pool_streams, pool_stream);

struct conn_owner {
	/* The connection is over and will be freed. */
	void	(*gone)(struct conn *, void *arg);
	void	*arg;
	size_t	 response_max;		/* bytes of a body */
	struct limit_peak *responses;	/* their sizes are noted here */
	struct shared **lent;		/* see pool_shared() */
	/* Runs for the bytes of each response, if it is set. */
	void	(*heard)(void *heard_arg);
	void	*heard_arg;
};

struct conn {
	TAILQ_ENTRY(conn)	 entry;		/* of its owner */
	struct server_id	 id;
	const struct conn_owner	*owner;
	const struct dialler	*from;
	struct outgoing		*dial;		/* NULL: done */
	struct stream		*stream;
	struct mux		*mux;		/* NULL: still dialling */
	struct pool_calls	 calls;		/* in flight */
	struct pool_calls	 waiting;	/* for a stream */
	struct pool_streams	 idle;		/* of past calls */
	size_t			 nidle;
	struct ev_timer		*idle_timer;
	uint64_t		 heard_ms;	/* last bytes of a response */
	bool			 heard;		/* the server has sent bytes */
	bool			 closing;
};

/* The dialler is needed for as long as the connection. */
struct conn *conn_dial(const struct dialler *, const struct server_id *,
    const struct conn_owner *);
void conn_free(struct conn *);		/* frees its calls, no callbacks */
/* Can it take calls?  Not after its peer's go-away. */
bool conn_usable(const struct conn *);
/* Sends the call, or keeps it until there is a stream. */
void conn_call(struct conn *, struct pool_call *, const void *body, size_t);
void conn_cancel(struct pool_call *);
/* Ends all calls and frees the connection.  See pool_drop(). */
void conn_drop(struct conn *, const char *why);

#endif
