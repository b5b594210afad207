/*
 * OpenSSL contexts for RPC, built from the texts in the configuration.
 */
#ifndef RPCD_TLS_CONTEXT_H
#define RPCD_TLS_CONTEXT_H

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stddef.h>

#include "common/types/conf.h"

/*
 * These return a context that the caller frees, or NULL with a message in err.
 * With verify, the peer needs a certificate of one of the configured CAs.  The
 * caller checks its name.  alpn is a comma-separated list of the protocols to
 * serve, and must be a constant.
 */
SSL_CTX *tls_context_server(const struct conf_tls *, bool verify,
    const char *alpn, char *err, size_t errlen);
SSL_CTX *tls_context_client(const struct conf_tls *, bool verify, char *err,
    size_t errlen);

#endif
