/*
 * Maintenance mode of the node or a service, represented by a critical check.
 */
#ifndef CATALOGD_AGENT_MAINTENANCE_H
#define CATALOGD_AGENT_MAINTENANCE_H

#include "catalogd/agent/registry/agent.h"

/* An empty token stands for that of the service, or else of the agent. */
int agent_maintenance(struct agent *, const struct agent_maintenance *,
    const char *token, uint64_t now, struct agent_error *err);
/* Ends the maintenance mode that the check c represents. */
void agent_maintenance_off(struct agent *, struct local_check *c);
void agent_maintenance_until(struct agent *, struct local_check *,
    uint64_t until);

#endif
