/*
 * The rules by which a certificate chain is verified.  They are OpenSSL's, with
 * three additions that make an agent accept the same chains as Consul:
 *
 *  - Every certificate in the store is trusted, even without its root.
 *  - If several CAs have the same subject, the one that signed is the issuer.
 *  - anyExtendedKeyUsage allows use as a TLS client and as a TLS server.
 */
#ifndef COMMON_PKI_TRUST_H
#define COMMON_PKI_TRUST_H

#include <openssl/x509_vfy.h>
#include <stdbool.h>

/* Makes the store verify by these rules. */
void trust_set_rules(X509_STORE *);
/*
 * Returns 1 if the peer's chain is valid, and otherwise 0.  If several CAs have
 * cross-signed a root, X509_verify_cert() tries only the first certificate.
 * If that path is invalid, this function also tries the shortest one to a CA in
 * the context's store.  The second argument is for
 * SSL_CTX_set_cert_verify_callback().
 */
int trust_verify_peer(X509_STORE_CTX *, void *unused);
/* Can a leaf be used for X509_PURPOSE_SSL_CLIENT or X509_PURPOSE_SSL_SERVER? */
bool trust_allows_purpose(X509 *, int purpose);

#endif
