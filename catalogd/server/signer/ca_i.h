/*
 * What the files of this room share.
 */
#ifndef CATALOGD_CA_CA_I_H
#define CATALOGD_CA_CA_I_H

#include <openssl/x509v3.h>
#include <stddef.h>

#include "catalogd/server/signer/ca.h"

/* "what: libcrypto's reason" into err; -1. */
int ca_fail(char *err, size_t errlen, const char *what);
/* "f2:8b:..."; what does not fit is "". */
void ca_put_hex(char *to, size_t size, const uint8_t *, size_t);
/* Returns the names of the certificate that ca_sign() makes, or NULL. */
GENERAL_NAMES *ca_request_names(const struct ca_request *,
    const struct ca_terms *);

#endif
