/*
 * Limits on the certificates of a TLS peer.  GnuTLS verifies the peer's
 * signature before it has verified the certificate, and accepts RSA keys of any
 * size.  One such signature can take more than a minute.
 */
#ifndef COMMON_NET_TLS_PEER_KEYS_H
#define COMMON_NET_TLS_PEER_KEYS_H

#include <gnutls/gnutls.h>

#define TLS_MODULUS_BITS_MAX	16384
#define TLS_EXPONENT_BITS_MAX	64
/* The time to parse a certificate grows faster than its size. */
#define TLS_CHAIN_BYTES_MAX	16384

/*
 * Call this from the hook for each incoming handshake message, and return the
 * result.  It is a GnuTLS error if the peer has exceeded a limit.
 */
int tls_peer_keys_check(gnutls_session_t, unsigned message_type,
    const gnutls_datum_t *message);

#endif
