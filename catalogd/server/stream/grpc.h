/*
 * The server's side of one gRPC connection: HTTP/2 through nghttp2, and calls
 * with one request and a stream of responses.  It has no descriptor.
 */
#ifndef CATALOGD_SERVER_STREAM_GRPC_H
#define CATALOGD_SERVER_STREAM_GRPC_H

#include <sys/types.h>

#include "common/subscribe/subscribe.h"

#define GRPC_STREAMS_MAX	8192	/* open at once on one connection */
#define GRPC_REQUEST_MAX	4096	/* bytes of a request message */

struct grpc;
struct grpc_call;

struct grpc_ops {
	/* Returns false to refuse a new stream. */
	bool	 (*admit)(void *arg);
	/* Reports that an admitted stream has closed. */
	void	 (*release)(void *arg);
	/* Starts a Subscribe call, and returns a handle that is not NULL. */
	void	*(*open)(struct grpc_call *, const uint8_t *request, size_t,
		    void *arg);
	/*
	 * Moves up to len bytes of messages into buf, and returns their number.
	 * If there are none and the call has ended, it sets *status, and a
	 * *message that lives until close().
	 */
	size_t	 (*read)(void *handle, uint8_t *buf, size_t len,
		    enum grpc_status *status, const char **message);
	void	 (*close)(void *handle);
	/* Requests a later call of grpc_output(). */
	void	 (*wake)(void *arg);
};

/* The ops are borrowed. */
struct grpc *grpc_new(const struct grpc_ops *, void *arg);
/* Closes and releases all streams. */
void grpc_free(struct grpc *);
/* Takes bytes from the peer.  Returns NULL, or why the connection must close. */
const char *grpc_input(struct grpc *, const uint8_t *, size_t);
/*
 * Returns the number of bytes at *p that are to be sent next, 0 if there are
 * none, or -1 if the connection is over.  They are valid until the next call.
 */
ssize_t grpc_output(struct grpc *, const uint8_t **p);
/* Returns how many frames other than DATA wait for grpc_output(). */
size_t grpc_control_frames(struct grpc *);
/* Reports that read() has something new for a struct grpc_call. */
void grpc_resume(void *call);
/*
 * Ends an open struct grpc_call without its unread messages.  The end is sent
 * before anything that read() returns later for any call of the connection.
 */
void grpc_end_now(void *call, enum grpc_status, const char *message);

#endif
