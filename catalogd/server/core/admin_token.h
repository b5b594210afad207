/*
 * The management token that root's calls borrow on a server.  Other servers
 * authorize such a call by that token, and the history names it.
 */
#ifndef CATALOGD_SERVER_CORE_ADMIN_TOKEN_H
#define CATALOGD_SERVER_CORE_ADMIN_TOKEN_H

#include <stdbool.h>

struct acl_token;
struct server;
struct server_call;

/* Returns true for a global management token that never expires. */
bool admin_token_fits(const struct acl_token *);

/*
 * These return the secret, or NULL if no token fits.  It is valid until the
 * store changes.  A call that deletes a token gets that token only if it is the
 * last one or this server's master token, and the leader then refuses the call.
 */
const char *admin_token_secret(const struct server *);
const char *admin_token_for_call(const struct server_call *);

/* Puts that secret into root's deletion of a token.  Returns true if it did. */
bool admin_token_lend(struct server_call *);

#endif
