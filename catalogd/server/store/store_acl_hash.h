/*
 * The Hash of tokens, policies and roles, by which servers of another
 * datacenter see what changed: Consul's own, so that they see nothing where it
 * is the same.
 */
#ifndef CATALOGD_STORE_STORE_ACL_HASH_H
#define CATALOGD_STORE_STORE_ACL_HASH_H

#include "common/types/acl.h"

/* Set it from the other fields; links count by their ID. */
void acl_token_hash(struct acl_token *);
void acl_policy_hash(struct acl_policy *);
void acl_role_hash(struct acl_role *);

#endif
