/*
 * The cache of the JSON Web Key Sets that auth methods refer to by URL.
 * Another process fetches them.  The lookup functions are in auth_method.h.
 */
#ifndef CATALOGD_SERVER_ACL_JWKS_H
#define CATALOGD_SERVER_ACL_JWKS_H

#include <stddef.h>
#include <stdint.h>

struct server;

/* Delivers the result of env.fetch().  error is NULL on success. */
void server_fetched(struct server *, uint32_t id, const char *error,
    const void *, size_t);
/* Call this when the fetching process has ended with requests outstanding. */
void server_fetches_lost(struct server *);
void key_sets_free(struct server *);

#endif
