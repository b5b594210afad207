/*
 * Decides whether a definition may be registered.  Each function returns 0, or
 * -1 with the error set.
 */
#ifndef CATALOGD_AGENT_VALIDATE_H
#define CATALOGD_AGENT_VALIDATE_H

#include "catalogd/agent/registry/agent.h"

/*
 * With the ACL of a caller, this also checks its permissions, the quotas and the
 * ports.  The ACL is NULL for a definition in a file; see admission.h.
 */
int agent_validate_service(struct agent *, const struct service_def *,
    const struct acl *, uint64_t now, struct agent_error *);
int agent_validate_stored_service(struct agent *, const struct node_service *,
    struct agent_error *);
int agent_validate_check(struct agent *, const struct check_def *, enum def_place,
    struct agent_error *);
/* Refuses a check with the ID of another service's maintenance check. */
int agent_validate_maintenance_id(const char *id, const char *service_id,
    struct agent_error *);

#endif
