/*
 * The place of the system's CA certificates, which differs between
 * distributions.
 */
#ifndef COMMON_BASE_SYSTEM_CA_H
#define COMMON_BASE_SYSTEM_CA_H

/* Returns the path of the system's CA bundle, or NULL if it has none. */
const char *system_ca_bundle(void);

#endif
