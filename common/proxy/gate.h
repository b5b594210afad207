/*
 * A gate filters the connection from an unauthenticated caller to an
 * application, and passes one HTTP request for one path. It reads the whole
 * request first and then encodes it again, so the application never parses the
 * caller's own framing. The module is pure.
 */
#ifndef COMMON_PROXY_GATE_H
#define COMMON_PROXY_GATE_H

#include "common/base/buf.h"
#include "common/schema/schema.h"

/* These limit a request.  A response can have any length. */
#define GATE_HEAD_MAX	(16U << 10)
#define GATE_BODY_MAX	(64U << 10)
/* gate_new() needs this many bytes to recognize the version of HTTP. */
#define GATE_FIRST_BYTES 4

enum gate_status {
	GATE_PASSES = 0,
	GATE_BAD_REQUEST = 400,
	GATE_NOT_FOUND = 404,
	GATE_LENGTH_REQUIRED = 411,
	GATE_TOO_LARGE = 413,
	GATE_BAD_GATEWAY = 502
};

/* After each call, the owner sends and empties the two buffers. */
struct gate {
	const struct gate_ops	*ops;
	char			*path;
	/* The owner can add names; see gate_field_needs_listing(). */
	struct strs		 listed;
	struct wbuf		 to_caller, to_app;
	bool			 done;		/* The response is complete. */
};

struct gate_ops {
	void	(*from_caller)(struct gate *, const uint8_t *, size_t);
	void	(*from_app)(struct gate *, const uint8_t *, size_t);
	/* The connection to the application has ended, or has failed. */
	void	(*app_closed)(struct gate *);
	void	(*clear)(struct gate *);
};

/*
 * Returns a gate for the version of HTTP that the first bytes show.  The owner
 * must still pass those bytes to from_caller().
 */
struct gate *gate_new(const char *path, bool allow_http2, const uint8_t *first);
/* NULL is allowed. */
void gate_free(struct gate *);

#endif
