/*
 * What TLS probes trust and show: the system's certificates, or the agent's
 * own CA and certificate where checks are to use them.
 */
#ifndef CHECKD_TRUST_H
#define CHECKD_TRUST_H

#include <openssl/ssl.h>

#include "common/types/conf.h"

struct trust;

/* ca_fd: a bundle in PEM, read when first needed; or -1.  Taken. */
struct trust *trust_new(int ca_fd);
/* Returns a new one without a configuration that has the same bundle. */
struct trust *trust_new_like(const struct trust *);
void trust_free(struct trust *);
/* The agent's own; empty: the system's.  What was made before is made anew. */
void trust_configure(struct trust *, const struct conf_tls *);
/*
 * Allows the old servers that Consul's checks accept: TLS 1.0 and 1.1 unless
 * the configuration has a higher minimum, SHA-1, and RSA keys of 1024 bits.
 * Call it before the first trust_ctx().
 */
void trust_allow_legacy(struct trust *);
/*
 * Sets CA certificates in PEM, or NULL, for trust_extended().  Call it after
 * trust_allow_legacy().
 */
void trust_extend(struct trust *, const char *ca);
/* Returns a borrowed one that trusts those as well as the system's. */
struct trust *trust_extended(struct trust *);
/* For probes that verify, and those that do not.  NULL: no memory. */
SSL_CTX *trust_ctx(struct trust *, bool verify);

#endif
