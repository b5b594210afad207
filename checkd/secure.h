/*
 * TLS on a connection of a probe, by OpenSSL.
 */
#ifndef CHECKD_SECURE_H
#define CHECKD_SECURE_H

#include <stdbool.h>
#include <stddef.h>

#include "checkd/trust.h"

struct secure;

/* What a step comes to; IO_AGAIN: want has what the socket is to wait for. */
enum io { IO_OK, IO_AGAIN, IO_END, IO_ERROR };

/* The application protocols that the handshake offers. */
enum alpn { ALPN_NONE, ALPN_H2, ALPN_H2_OR_HTTP1 };

struct secure_options {
	const char	*server_name;	/* empty: the host */
	const char	*alias;		/* another name to accept, or NULL */
	bool		 skip_verify;
	bool		 agent_ca;	/* see struct msg_check */
	enum alpn	 alpn;
};

struct secure *secure_new(const char *host, const struct secure_options *);
/* The connected descriptor stays the caller's.  Returns 0 or -1. */
int secure_start(struct secure *, struct trust *, int fd);
void secure_free(struct secure *);	/* NULL is fine */

enum io secure_handshake(struct secure *, int *want);
/* *n: bytes that were taken. */
enum io secure_write(struct secure *, const void *, size_t, size_t *n,
    int *want);
enum io secure_read(struct secure *, void *, size_t, size_t *n, int *want);
/* Has more been read than was asked for?  No socket tells of it. */
bool secure_pending(const struct secure *);
/* Has the server selected HTTP/2, or refused every protocol on offer? */
bool secure_is_h2(const struct secure *);
bool secure_alpn_refused(const struct secure *);
/* Why the last step did not succeed. */
const char *secure_error(struct secure *, char *buf, size_t len);

#endif
