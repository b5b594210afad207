/*
 * The rules for the names of policies, roles and auth methods.  Pure.
 */
#ifndef COMMON_ACL_OBJECT_NAME_H
#define COMMON_ACL_OBJECT_NAME_H

#include <stddef.h>

#define ACL_POLICY_NAME_MAX	128
#define ACL_ROLE_NAME_MAX	256
#define ACL_BUILTIN_PREFIX	"builtin/"

/* Returns true for 1 to most letters, digits, '-' and '_'. */
bool acl_name_fits(const char *, size_t most);
/* A policy's name can also have one '/', which is not the first character. */
bool acl_policy_name_fits(const char *);
/* Returns true if only a built-in policy can have this name. */
bool acl_policy_name_is_reserved(const char *);

#endif
