/*
 * Certificates of a secure cluster, signed by the CA that each of its servers
 * has: for a server's own start, and for hosts that come with a ticket.
 */
#ifndef CATALOGD_SERVER_CA_NODE_CERT_H
#define CATALOGD_SERVER_CA_NODE_CERT_H

#include <stdbool.h>
#include <stddef.h>

#include "common/pki/enrollment.h"
#include "common/types/ticket.h"

/* A serial number that nobody else gives. */
uint64_t grant_serial(void);

/* Makes the CA, and its UUID in the state.  -1 with a line in err. */
int grant_root(struct secure_state *, struct secure_certs *, char *err,
    size_t errlen);
/*
 * Signs a request of that node into certs->cert.  Behind it are certificates that
 * lead to older roots, and the roots, by which a host with a ticket knows whom it
 * has met.  -1 with a line in err.
 */
int grant_sign(const struct secure_state *, struct secure_certs *,
    const char *node, bool server, const char *csr, char *err, size_t errlen);
/*
 * Replaces the root's key in certs with the key and the certificate of a new
 * intermediate CA for that state's datacenter.  Returns 0, or -1 with a line in
 * err.
 */
int grant_intermediate(const struct secure_state *, struct secure_certs *,
    char *err, size_t errlen);
/* Is it a request that grant_sign() takes?  Else a line in err. */
bool grant_fits(const struct secure_state *, const char *node, const char *csr,
    char *err, size_t errlen);

#endif
