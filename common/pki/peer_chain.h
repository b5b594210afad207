/*
 * Verification of a peer's certificate chain in a GnuTLS session, for the mesh
 * and for HTTPS.  It builds the chain as OpenSSL does for RPC (trust.h):
 *
 *  - The chain ends at the first certificate that a trusted CA has signed.  The
 *    rest is ignored, even if it has expired or leads to an unknown root.
 *  - If several CAs have the same subject, the one that signed is the issuer.
 */
#ifndef COMMON_PKI_PEER_CHAIN_H
#define COMMON_PKI_PEER_CHAIN_H

#include <gnutls/gnutls.h>

/*
 * Verifies the chain against the CAs in the session's credentials, for the key
 * purpose with the given OID.  Returns -1 if the peer has sent no usable
 * certificate.  Otherwise it returns 0 and sets *status, which is 0 for a valid
 * chain, and has bits of gnutls_certificate_status_t for any other.
 */
int peer_chain_verify(gnutls_session_t, const char *purpose, unsigned *status);

#endif
