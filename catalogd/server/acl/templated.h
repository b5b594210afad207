/*
 * The templated policies of tokens and roles, on a server.
 *
 * Agents before Consul 1.17 and disco 0.5 ignore the field TemplatedPolicies.
 * When an agent resolves a token, each templated policy is therefore also
 * presented as a link to a synthetic policy, which ACL.PolicyResolve returns.
 * The ID of such a policy follows from its content, and it is never stored.
 */
#ifndef CATALOGD_SERVER_ACL_TEMPLATED_H
#define CATALOGD_SERVER_ACL_TEMPLATED_H

#include <stdbool.h>

#include "common/types/acl.h"

struct reply;
struct server;

/*
 * Validates the list, sets its template IDs and removes duplicates.  local: it
 * belongs to a local token.  Returns false with the error in the reply.
 */
bool templated_validate(struct acl_templated_vec *, bool local, struct reply *);
/* Appends an owned link to the synthetic policy of each entry. */
void templated_add_links(const struct acl_templated_vec *,
    struct acl_link_vec *);
/*
 * Appends the synthetic policies of a stored token and of its roles.  The
 * caller owns them.
 */
void templated_add_policies(const struct server *, const struct acl_token *,
    struct acl_policy_vec *);

#endif
