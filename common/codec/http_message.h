/*
 * An HTTP request and the head of a response, independent of the version of
 * HTTP that carries them.
 */
#ifndef COMMON_CODEC_HTTP_MESSAGE_H
#define COMMON_CODEC_HTTP_MESSAGE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The limit on the header fields of a response, in bytes. */
#define RESPONSE_HEAD_MAX	(256u << 10)
/* Only this much of one field is kept, because a response can stall. */
#define RESPONSE_FIELD_MAX	(16u << 10)

struct field {
	const char	*name, *value;
};

/* Every pointer is borrowed. */
struct request {
	const char		*method;
	bool			 tls;
	const char		*authority;	/* the value of Host */
	const char		*path;		/* with the query */
	const struct field	*fields;
	size_t			 nfields;
	const void		*body;
	size_t			 body_len;
};

struct response {
	bool		 complete;	/* the final head has been read */
	long		 code;
	char		 status[160];	/* "200 OK" */
	char		*location;	/* or NULL */
};

/* Receives the body of a response in pieces, none of which is empty. */
typedef void body_fn(const uint8_t *, size_t, void *arg);

#endif
