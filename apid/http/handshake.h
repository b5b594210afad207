/*
 * Runs the TLS handshake of an HTTPS connection from a queue, so that new
 * clients do not delay the requests of others; see common/net/handshakes.h.
 */
#ifndef APID_HTTP_HANDSHAKE_H
#define APID_HTTP_HANDSHAKE_H

#include <microhttpd.h>
#include <stdbool.h>

#include "common/net/ev.h"
#include "common/net/handshakes.h"

struct https_handshake;

struct https_handshake_ops {
	/* Must run the library, which then takes the next step. */
	void	(*run)(void *arg);
	/* The client's last message has arrived. */
	void	(*done)(void *arg);
};

/*
 * Call this for a new connection with TLS, and free the result only when the
 * library reports the connection as closed.
 */
struct https_handshake *https_handshake_new(struct ev *, struct handshakes *,
    struct MHD_Connection *, const struct https_handshake_ops *, void *arg);
/* These accept NULL.  Nothing else may watch the socket during a handshake. */
bool https_handshake_running(const struct https_handshake *);
/* Call this for each part of a request; see common/net/tls_intake.h. */
void https_handshake_saw_data(struct https_handshake *);
void https_handshake_free(struct https_handshake *);

#endif
