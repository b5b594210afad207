/*
 * A cache of the certificates and keys that this process has parsed last.
 * OpenSSL 3 takes several times as long to parse a key as to sign with it.
 *
 * An entry is found by the hash of its input, so it cannot become outdated.
 * The results are shared: the caller frees its reference as usual, and must not
 * change the object.  Use the cache from one thread only.
 */
#ifndef COMMON_PKI_PEM_CACHE_H
#define COMMON_PKI_PEM_CACHE_H

#include <openssl/x509.h>

/* Like PEM_read_bio_X509(), including the errors that it leaves. */
X509 *pem_cache_next_cert(BIO *);
/* Like crt_read(). */
X509 *pem_cache_cert(const char *text);

/* Returns the function's result for the text.  It must not use the cache. */
typedef EVP_PKEY *pem_key_fn(const char *text);
EVP_PKEY *pem_cache_key(const char *text, pem_key_fn *);

#endif
