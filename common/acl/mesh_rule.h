/*
 * The rule mesh = "write" of later Consul versions.  It is not a resource like
 * the others: it only adds a permission, and no value of it is an error.
 */
#ifndef COMMON_ACL_MESH_RULE_H
#define COMMON_ACL_MESH_RULE_H

#include "common/acl/acl.h"

/* Returns true if a policy has the rule, and no other sets mesh to "deny". */
bool acl_has_mesh_write(const struct acl *);

#endif
