/*
 * What the Vault provider has beyond provider.h: its own intermediate.  The
 * functions follow the conventions of task.h.
 */
#ifndef CATALOGD_SERVER_CA_VAULT_H
#define CATALOGD_SERVER_CA_VAULT_H

#include "catalogd/server/ca/provider.h"

/* Mounts the intermediate's path if necessary, and writes the leaves' role. */
bool vault_prepare(const struct ca_context *);
/*
 * Reads the certificate that signs leaves, which the caller frees.  It is NULL
 * if there is none, or if it is not from the context's root.
 */
bool vault_read_signer(const struct ca_context *, char **cert);
/* The same, but it first has the root sign a new one if that is necessary. */
bool vault_ensure_signer(const struct ca_context *, const char *cluster,
    char **cert);

#endif
