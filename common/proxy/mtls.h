/*
 * Mutual TLS between services, as a layer of a stream, with GnuTLS.  Both ends
 * verify the other's chain against the CA's roots and identify it by its SPIFFE
 * ID, which must be in the cluster's trust domain.
 *
 * TLS 1.3 sessions are resumed, with a new key exchange and without early data.
 * The peer's chain is then checked again like a new one.  The ticket key and the
 * cached sessions belong to an mtls_keys, and end with it.
 */
#ifndef COMMON_PROXY_MTLS_H
#define COMMON_PROXY_MTLS_H

#include <stdbool.h>

#include "common/net/stream.h"
#include "common/pki/identity.h"
#include "common/schema/schema.h"

struct mtls_keys;

/*
 * Loads a certificate chain, its key and the trusted roots, all in PEM, and
 * copies the trust domains that peers may have.  Returns NULL and a static
 * message in *error if they are unusable.
 */
struct mtls_keys *mtls_keys_new(const char *cert, const char *key,
    const char *roots, const struct strs *domains, const char **error);
/*
 * The same for mtls_serve_h2(), outside the mesh.  Clients need a certificate
 * only if roots is not NULL, and it may have any name.
 */
struct mtls_keys *mtls_keys_for_server(const char *cert, const char *key,
    const char *roots, const char *priorities, const char **error);
/* Adds a reference, and returns the keys. */
struct mtls_keys *mtls_keys_ref(struct mtls_keys *);
/* Connections that use the keys hold their own reference.  Accepts NULL. */
void mtls_keys_unref(struct mtls_keys *);

/*
 * Called during the handshake with the verified identity of the peer, which is
 * a service.  Returning false refuses it with the alert "bad certificate".
 */
typedef bool mtls_check_fn(const struct identity *, void *arg);

/* Start a handshake on the stream, as described for stream_secure(). */
void mtls_accept(struct stream *, struct mtls_keys *, mtls_check_fn *,
    void *arg, stream_fn *secured);
void mtls_connect(struct stream *, struct mtls_keys *, const char *sni,
    mtls_check_fn *, void *arg, stream_fn *secured);
/*
 * Call this after mtls_accept() to select "h2" by ALPN if the caller offers it.
 * Any other caller is accepted without a protocol.
 */
void mtls_select_http2(struct stream *);

/*
 * Call this after mtls_accept() or mtls_connect() to offer a private extension
 * of TLS, which other programs ignore.  If both sides offer it, the server
 * begins its data with this byte, once it has reached its application.
 */
#define MTLS_CONFIRMATION	1
void mtls_offer_confirmation(struct stream *);
/* Returns true after the handshake if both sides have offered that. */
bool mtls_confirms(struct stream *);
/* Returns true if the peer has refused this side's certificate. */
bool mtls_was_denied(struct stream *);

/* Starts the handshake of an HTTP/2 server.  It does not resume sessions. */
void mtls_serve_h2(struct stream *, struct mtls_keys *, stream_fn *secured);

/*
 * Returns true if the peer closed the connection before it began a handshake,
 * as a TCP health check does.
 */
bool mtls_was_probe(struct stream *);

#endif
