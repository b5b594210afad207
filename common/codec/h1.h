/*
 * HTTP/1 for a client: writes a request, and parses a response as it arrives.
 * Pure.  What it keeps of a head is bounded, and the body goes to a function in
 * pieces.
 */
#ifndef COMMON_CODEC_H1_H
#define COMMON_CODEC_H1_H

#include "common/base/buf.h"
#include "common/codec/http_message.h"

enum h1_state {
	H1_STATUS, H1_HEAD, H1_BODY_LENGTH, H1_BODY_EOF, H1_CHUNK_SIZE,
	H1_CHUNK, H1_CHUNK_END, H1_TRAILER, H1_DONE, H1_BAD
};

struct h1 {
	enum h1_state	 state;
	bool		 to_head;	/* the request was HEAD */
	struct response	 response;
	const char	*error;		/* when bad */
	bool		 old;		/* HTTP/1.0 has no transfer codings */
	bool		 chunked, has_length, bad_length;
	uint64_t	 left;		/* of the body, or of the chunk */
	size_t		 head_len;
	char		*line;		/* the part of one that has come */
	size_t		 line_len, line_cap;
	/* Optional; set after h1_init().  Receives each line of the header. */
	void		(*on_field)(const char *line, void *arg);
	void		*field_arg;
};

/* Return true if the text is a valid method or field name, or field value. */
bool http_is_token(const char *);
bool http_is_field_value(const char *);
/* Appends a request that asks the server to close the connection afterwards. */
void h1_request(const struct request *, struct wbuf *out);

void h1_init(struct h1 *, bool to_head);
void h1_clear(struct h1 *);
/* Feeds what came; the state says where it stands. */
void h1_feed(struct h1 *, const uint8_t *, size_t, body_fn *, void *arg);
/* The connection ended: DONE if that is how the body ends. */
void h1_eof(struct h1 *);
/* Returns the value in a line of the header if it has that name, or NULL. */
const char *h1_field_value(const char *line, const char *name);

#endif
