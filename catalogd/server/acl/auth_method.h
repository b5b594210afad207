/*
 * What the files of auth methods share:
 *
 *	auth_method.c	methods and binding rules, as they are written
 *	auth_config.c	the configuration of a method, and a login's identity
 *	auth_jwt.c	the type "jwt"
 *	auth_kubernetes.c	the type "kubernetes"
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

#define AUTH_KUBERNETES "kubernetes"

#define KUBE_CONFIG(F, T)						\
	F(T, STR, , host, "Host", 0, NULL)				\
	F(T, STR, , ca, "CACert", 0, NULL)				\
	F(T, STR, , jwt, "ServiceAccountJWT", S_SECRET, NULL)
SCHEMA_DECLARE(kube_config, KUBE_CONFIG)

#define KUBE_ACCOUNT(F, T)						\
	F(T, STR, , name_space, "namespace", 0, NULL)			\
	F(T, STR, , name, "name", 0, NULL)				\
	F(T, STR, , uid, "uid", 0, NULL)
SCHEMA_DECLARE(kube_account, KUBE_ACCOUNT)
#define KUBE_FIELDS(F, T)						\
	F(T, STRUCT, kube_account, account, "serviceaccount", 0, NULL)
SCHEMA_DECLARE(kube_fields, KUBE_FIELDS)

/* In these two, the member for the other type is empty. */
struct auth_config {
	bool			 is_kubernetes;
	struct jwt_config	 jwt;
	struct kube_config	 kube;
};

struct auth_identity {
	bool			 is_kubernetes;
	struct jwt_says		 jwt;		/* the fields of selectors */
	struct kube_fields	 kube;
	struct strmap		 vars;		/* for ${...} in names */
	char			*subject;	/* NULL: the JWT's "sub" */
};

/* ---- auth_config.c ---- */

bool auth_type_known(const char *);
/*
 * Reads a method's configuration.  Returns NULL if it is valid, and the caller
 * then clears it.  Otherwise the caller frees the returned error.
 */
char *auth_config_read(const struct acl_auth_method *, struct auth_config *);
/* The same for a stored method.  Returns false with the error in the reply. */
bool auth_config_load(const struct acl_auth_method *, struct auth_config *,
    struct reply *);
void auth_config_clear(struct auth_config *);
/* Like jwt_takes_any_audience(), for a method of any type. */
bool auth_takes_any_audience(const struct acl_auth_method *);
/*
 * Verifies the token of a login.  Returns false if the reply has an error or
 * the call must run again.  Otherwise the caller clears the identity.
 */
bool auth_identify(struct server *, const struct acl_auth_method *,
    const struct auth_config *, const char *bearer, struct auth_identity *,
    struct reply *);
/* Makes up an identity, with which rules and formats can be validated. */
void auth_identity_sample(const struct auth_config *, struct auth_identity *);
void auth_identity_clear(struct auth_identity *);

/* ---- auth_kubernetes.c ---- */

/* Returns NULL, or an error that the caller frees. */
char *kube_config_check(const struct kube_config *);
/* The part of auth_identify() that fills in the account and the subject. */
bool kube_login(struct server *, const struct acl_auth_method *,
    const struct kube_config *, const char *bearer, struct auth_identity *,
    struct reply *);

/* ---- auth_jwt.c ---- */

/* Returns true if JWTs that were issued for other applications are valid. */
bool jwt_takes_any_audience(const struct jwt_config *);
/* These return NULL, or an error that the caller frees. */
char *jwt_config_check(const struct jwt_config *);
/* An empty text is valid. */
char *auth_ca_check(const char *pem, const char *field);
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
bool binding_check(const struct acl_binding_rule *, const struct auth_config *,
    struct reply *);
/*
 * Gives a token the roles and identities that the method's rules have for such
 * a bearer.  False: the reply has the error.
 */
bool binding_apply(struct server *, const struct acl_auth_method *,
    const struct auth_identity *, struct acl_token *, struct reply *);

/* Does the expression select such a bearer?  What is none selects nobody. */
bool binding_selects(const char *selector, struct schema *, const void *fields);
/* The text with ${name} as names has it, in lower case; NULL: why not.  The
 * caller frees both. */
char *binding_fill(const char *text, const struct strmap *names, char **why);
/*
 * Returns the method's TokenNameFormat with its variables filled in, which the
 * caller frees, or NULL with the error in the reply.
 */
char *login_token_name(const struct acl_auth_method *,
    const struct auth_identity *, struct reply *);

/* ---- auth_method.c ---- */

/* For .enter: auth methods make tokens of this datacenter. */
bool auth_enter(struct server *, void *req, bool here, struct reply *);
/* Sets the polled condition for stored methods that accept any audience. */
void auth_methods_report(const struct server *);

#endif
