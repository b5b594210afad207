/*
 * The owners of this agent's services and checks, and their shares of the
 * node's quotas.  The owner is the name of the service.
 */
#ifndef CATALOGD_AGENT_AGENT_OWNER_H
#define CATALOGD_AGENT_AGENT_OWNER_H

#include "catalogd/agent/agent.h"

/* The owner of the node's checks, and of unknown rows in the catalog. */
#define AGENT_OWNER_NODE	"(node)"

/* A proxy belongs to its destination, and NULL stands for the node. */
const char *agent_owner_of(const struct node_service *);
/* Returns the owner of a registered service, or else AGENT_OWNER_NODE. */
const char *agent_owner_of_id(struct agent *, const char *service_id);

/* These update the item's `owner`, and charge the item to it. */
void agent_own_service(struct agent *, struct local_service *);
void agent_own_check(struct agent *, struct local_check *);

/*
 * These return 0 if the owner may register that many new services or checks,
 * or -1 with the error set.  Quotas do not apply to management tokens.
 */
int agent_admit_services(struct agent *, const struct acl *, const char *owner,
    size_t n, struct agent_error *);
int agent_admit_checks(struct agent *, const struct acl *, const char *owner,
    size_t n, struct agent_error *);

#endif
