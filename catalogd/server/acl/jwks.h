/*
 * The cache of the JSON Web Key Sets that auth methods refer to by URL.
 * Another process fetches them.  The lookup functions are in auth_method.h.
 */
#ifndef CATALOGD_SERVER_ACL_JWKS_H
#define CATALOGD_SERVER_ACL_JWKS_H

struct server;

void key_sets_free(struct server *);

#endif
