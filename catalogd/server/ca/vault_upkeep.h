/*
 * The leader's periodic work for the Vault provider: it renews the token and
 * the intermediate certificate, and reports a Vault that cannot be used.
 */
#ifndef CATALOGD_SERVER_CA_VAULT_UPKEEP_H
#define CATALOGD_SERVER_CA_VAULT_UPKEEP_H

struct server;
struct vault_upkeep;

/* It starts a check at once, and is idle while the provider is another. */
struct vault_upkeep *vault_upkeep_new(struct server *);
void vault_upkeep_free(struct vault_upkeep *);		/* NULL is fine */
/* Call this when the CA may have changed. */
void vault_upkeep_changed(struct vault_upkeep *);
/* Reports the result of signing a leaf.  The error is NULL on success. */
void vault_upkeep_signed(struct vault_upkeep *, const char *error);

#endif
