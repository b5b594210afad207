/*
 * What the files of auth methods share:
 *
 *	auth_method.c	methods and binding rules, as they are written
 *	auth_jwt.c	what the configuration of a method says
 *	jwks.c	the keys that providers publish
 *	binding_rule.c	what a binding rule gives to whom
 *	login.c	logging in and out
 *	rpc/auto_config.c	the same for hosts that become clients
 */
#ifndef CATALOGD_SERVER_ACL_AUTH_METHOD_H
#define CATALOGD_SERVER_ACL_AUTH_METHOD_H

#include "catalogd/server/acl/acl_int.h"
#include "catalogd/acl/jwt.h"
#include "common/types/auto_config.h"

/* ---- auth_jwt.c ---- */

/*
 * Reads a method's configuration, whatever its type.  NULL: it is good, and the
 * caller clears it; else what is wrong with it, which the caller frees.
 */
char *jwt_config_read(const struct acl_auth_method *, struct jwt_config *);
/* What is wrong with one that was read; NULL: nothing. */
char *jwt_config_check(const struct jwt_config *);
/* The same of a method that is kept.  False: the reply has the error. */
bool jwt_config_load(const struct acl_auth_method *, struct jwt_config *,
    struct reply *);
/* Is it a type of Consul's?  Whether we have it, jwt_config_read() says. */
bool jwt_type_known(const char *);
/* Before a method is kept: are there keys behind its URL?  False: the reply has
 * the error, or it is for later. */
bool jwt_url_check(struct server *, const struct jwt_config *, struct reply *);
/*
 * What the bearer of a token is, in the words of the method's mappings.  False:
 * the reply has the error, or it is for later.
 */
bool jwt_login(struct server *, const struct jwt_config *, const char *bearer,
    struct jwt_says *, struct reply *);

/* ---- jwks.c ---- */

enum keys_state { KEYS_KEPT, KEYS_COMING, KEYS_FAILED };
/*
 * The keys behind a method's URL, valid in this turn; or why there are none.
 * Keys that have expired by now_ms, a time of ev_now(), are fetched again.
 */
enum keys_state key_set_find(struct server *, const struct jwt_config *,
    uint64_t now_ms, const struct jwt_keys **, const char **why);
/* Has newer ones fetched, unless these are new.  True: they are coming. */
bool key_set_renew(struct server *, const struct jwt_config *);

/* ---- binding_rule.c ---- */

/* Could the rule ever give something?  False: the reply has the error. */
bool binding_check(const struct acl_binding_rule *, const struct jwt_config *,
    struct reply *);
/*
 * Gives a token the roles and identities that the method's rules have for such
 * a bearer.  False: the reply has the error.
 */
bool binding_apply(struct server *, const struct acl_auth_method *,
    const struct jwt_config *, const struct jwt_says *, struct acl_token *,
    struct reply *);

/* Does the expression select such a bearer?  What is none selects nobody. */
bool binding_selects(const char *selector, const struct jwt_says *);
/* The text with ${name} as names has it, in lower case; NULL: why not.  The
 * caller frees both. */
char *binding_fill(const char *text, const struct strmap *names, char **why);
/*
 * Returns the method's TokenNameFormat with its variables filled in, which the
 * caller frees, or NULL with the error in the reply.  To validate the format,
 * pass NULL for the claims.
 */
char *login_token_name(const struct acl_auth_method *,
    const struct jwt_config *, const struct jwt_says *, struct reply *);

/* ---- auth_method.c ---- */

/* For .enter: auth methods make tokens of this datacenter. */
bool auth_enter(struct server *, void *req, bool here, struct reply *);

#endif
