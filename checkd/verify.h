/*
 * Certificate verification for checks, where Go's rules differ from OpenSSL's.
 */
#ifndef CHECKD_VERIFY_H
#define CHECKD_VERIFY_H

#include <openssl/x509_vfy.h>
#include <stdbool.h>

/*
 * Revises OpenSSL's verdict, ok, on the current certificate of a chain, and
 * returns the new one.  The server's certificate must be valid for name or for
 * alias, which may be NULL.
 */
bool verify_certificate(bool ok, X509_STORE_CTX *, const char *name,
    const char *alias);

#endif
