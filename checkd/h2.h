/*
 * An HTTP/2 client session for one request or one PING, built on nghttp2.  It
 * does no I/O: the caller feeds it what arrives and sends what it writes.
 */
#ifndef CHECKD_H2_H
#define CHECKD_H2_H

#include "common/base/buf.h"
#include "common/codec/http_message.h"

enum h2_state {
	H2_WAITING,
	H2_DONE,	/* the response has ended, or the PING was answered */
	H2_FAILED
};

/* Receives each field of the response and its trailers. */
typedef void h2_field_fn(const char *name, const char *value, void *arg);

struct h2_ops {
	h2_field_fn	*field;		/* may be NULL */
	body_fn		*body;
};

struct h2 {
	enum h2_state		 state;
	char			 error[96];	/* why it failed */
	bool			 unprocessed;	/* the server surely has not
						   acted on the request */
	struct response		 response;

	/* Private. */
	struct nghttp2_session	*session;
	const struct h2_ops	*ops;		/* NULL for a PING */
	void			*arg;
	struct rbuf		 unsent;	/* of the request's body */
	bool			 has_settings;	/* from the server */
	size_t			 nframes, head_len;
};

/*
 * Both start a session and append its first bytes to out.  The struct must not
 * move, and the request's body must stay valid, until h2_clear().  The
 * callbacks must not clear the session.
 */
void h2_request(struct h2 *, const struct request *, const struct h2_ops *,
    void *arg, struct wbuf *out);
void h2_ping(struct h2 *, struct wbuf *out);

/* Takes bytes from the server, and appends what must be sent to out. */
void h2_feed(struct h2 *, const uint8_t *, size_t, struct wbuf *out);
/* Frees the session and zeroes the struct, which may be zeroed already. */
void h2_clear(struct h2 *);

#endif
