/*
 * The system's CA certificates, whose place differs between distributions.
 */
#ifndef COMMON_BASE_SYSTEM_CA_H
#define COMMON_BASE_SYSTEM_CA_H

#include <stdbool.h>

#define SYSTEM_CA_MAX	(4u << 20)	/* bytes of PEM */

/* Returns the path of the system's CA bundle, or NULL if it has none. */
const char *system_ca_bundle(void);
/* Returns true if SSL_CERT_FILE or SSL_CERT_DIR is set. */
bool system_ca_is_overridden(void);
/*
 * Returns the trusted certificates in PEM, which the caller frees.  As in Go,
 * SSL_CERT_FILE replaces the bundle, and SSL_CERT_DIR the usual directories.
 * With warn, it logs what it cannot read.
 */
char *system_ca_read(bool warn);

#endif
