/*
 * What the files of tokens, policies and roles share.
 */
#ifndef CATALOGD_SERVER_ACL_ACL_INT_H
#define CATALOGD_SERVER_ACL_ACL_INT_H

#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "common/acl/object_name.h"
#include "common/acl/template.h"

#define ACL_RESERVED		"00000000-0000-0000-0000-0000000000"

bool acl_expired(const struct acl_token *);
/*
 * Is it an id that could be found?  Else the error is Consul's about an index
 * of its tables.  what: "token", "policy", "role".
 */
bool acl_id_fits(const char *id, const char *what, struct reply *);
/* Makes one that passes free(). */
void acl_id_make(struct server *, char id[37],
    bool (*is_free)(const struct server *, const char *id));
bool acl_token_id_free(const struct server *, const char *id);

/* Returns the policy with exactly this ID, or NULL. */
const struct acl_policy *acl_policies_find(const struct acl_policy_vec *,
    const char *id);
/*
 * Returns false, with an error in the reply, if the rules differ from the stored
 * ones and contain a deny that would have no effect.  Either may be NULL.
 */
bool acl_denials_fit(const char *rules, const char *stored, enum acl_syntax,
    struct reply *);
/* Is there one with this ID, whatever its case? */
bool acl_links_have(const struct acl_link_vec *, const char *id);
/*
 * Gives each link its ID alone, and leaves out repeated ones; `of` is "token"
 * or "role".  False: the reply has an error.
 */
bool acl_link_policies(const struct server *, struct acl_link_vec *,
    const char *of, struct reply *);
/* The same for identities, which are sorted.  local: of a token that is. */
bool acl_check_identities(struct acl_service_identity_vec *,
    struct acl_node_identity_vec *, const char *of, bool local, struct reply *);

/* Makes a blocking query depend on the token with that secret. */
void acl_depends_on_secret(const struct server *, const char *secret,
    struct depends *);

/* A read that blocks until anything in a table changes. */
#define TABLE_METHOD(id, table, ...)					\
	const struct server_method id##_method = {			\
		.depends = table##_depends, .read = id##_read,		\
		__VA_ARGS__						\
	};

#endif
