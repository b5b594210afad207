/*
 * Explains whether a token has a permission, from the JSON that the HTTP API
 * has for the token, its roles and its policies.
 */
#ifndef COMMON_ACL_EXPLAIN_H
#define COMMON_ACL_EXPLAIN_H

#include <stdbool.h>

#include "common/acl/acl.h"
#include "common/codec/json.h"

struct acl_permission {
	enum acl_resource	 resource;
	enum acl_access		 access;
	const char		*name;		/* borrowed; "" if none */
};

/* Sets resource and access from a text like "key:write", if it is valid. */
bool acl_permission_parse(const char *, struct acl_permission *);

enum acl_linked { ACL_LINKED_POLICY, ACL_LINKED_ROLE };

/* Returns a tree that the caller frees, or NULL after a failure. */
typedef struct json *acl_read_fn(enum acl_linked, const char *id, void *arg);

/* Where the token is used, and how to read what it links to. */
struct acl_explain_source {
	const char		*datacenter;
	acl_read_fn		*read;
	void			*arg;
	enum acl_default	 otherwise;
};

/*
 * Returns 1 if the token has the permission and 0 if not.  *why then names the
 * rule that decides.  Returns -1 if a policy is invalid, with the reason in
 * *why, or if read() failed, with NULL in *why.  The caller frees *why.
 */
int acl_explain_token(const struct json *token,
    const struct acl_explain_source *, const struct acl_permission *,
    char **why);

/* Returns the name in an object of template variables, or NULL. */
const char *acl_variable_of(const struct json *);

#endif
