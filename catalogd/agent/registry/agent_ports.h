/*
 * Keeps the table of ports (catalogd/agent/ports/ports.h) in step with the agent's
 * services and checks.  An item that is withheld (admission.h) uses no port.
 * agent->ports is NULL, and these functions do nothing, until the table is
 * enabled.
 */
#ifndef CATALOGD_AGENT_AGENT_PORTS_H
#define CATALOGD_AGENT_AGENT_PORTS_H

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/ports/ports.h"

/* Call this before the first service is added. */
void agent_ports_enable(struct agent *, uint64_t max_listeners);

/* Call this after each change.  agent->registrar is the ACL of a request. */
void agent_ports_update(struct agent *, const struct local_service *);
/*
 * Returns 0 if the API may register the service, or -1 with the reason.  With a
 * definition, it asks about that check instead, and the service may be NULL.
 */
int agent_ports_admit(struct agent *, const struct node_service *,
    const char *check_id, const struct check_def *, const struct acl *,
    uint64_t now, struct agent_error *);

#endif
