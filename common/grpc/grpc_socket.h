/*
 * A gRPC connection on a socket: moves bytes between a stream and grpc.h, with
 * backpressure in both directions.
 */
#ifndef COMMON_GRPC_GRPC_SOCKET_H
#define COMMON_GRPC_GRPC_SOCKET_H

#include "common/grpc/grpc.h"
#include "common/net/stream.h"

/* A part of its owner, which may use the stream for TLS and deadlines. */
struct grpc_socket {
	struct stream	*stream;
	struct grpc	*grpc;
	struct ev_job	*flush;
	struct ev_timer	*more;		/* flushes again in the next turn */
	bool		 full;		/* the last flush left some output */
	void		(*closed)(const char *why, void *arg);
	void		*arg;
};

/*
 * Takes fd.  The ops and closed() get arg.  closed() must call
 * grpc_socket_clear(); its reason is NULL after an orderly end.
 */
void grpc_socket_init(struct grpc_socket *, struct ev *, int fd,
    const struct grpc_ops *, void (*closed)(const char *why, void *arg),
    void *arg);
/* Closes the connection and all its calls. */
void grpc_socket_clear(struct grpc_socket *);
/* Sends the waiting output soon.  Call it from the wake() of the ops. */
void grpc_socket_wake(struct grpc_socket *);

#endif
