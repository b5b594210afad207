/*
 * Requests to Vault, and the login that they need.  The functions follow the
 * conventions of task.h.  No error quotes a credential.
 */
#ifndef CATALOGD_SERVER_CA_VAULT_CLIENT_H
#define CATALOGD_SERVER_CA_VAULT_CLIENT_H

#include "catalogd/server/ca/provider.h"

struct vault_request {
	/* The URL is /v1/PREFIX/MOUNT/PATH, without the parts that are NULL. */
	const char			*prefix, *path;
	const struct vault_mount	*mount;
	/* Names and values up to a NULL, or JSON.  A GET has neither. */
	const char *const		*fields;
	const char			*json;
	bool				 may_refuse;	/* return 400 to 404 */
	bool				 for_leaf;
};

/*
 * Returns the response, or NULL.  A task sends a request once for each method
 * and URL, so a later one with other fields gets the first response.
 */
struct ca_step *vault_call(const struct ca_context *,
    const struct vault_request *);
/* Returns a member of the response's "data" object, or NULL. */
const struct json *vault_data(const struct ca_step *, const char *name);
/* Returns the text of such a member, or "". */
const char *vault_text(const struct ca_step *, const char *name);

/*
 * Verifies the token, and renews or replaces it if that is due.  It lowers
 * *next_ms to the time after which this must run again.
 */
bool vault_keep_login(const struct ca_context *, uint64_t *next_ms);
/* Drops the tokens from logins.  They expire in Vault. */
void vault_logins_free(struct server *);

#endif
