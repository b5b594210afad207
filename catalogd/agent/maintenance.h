/*
 * Maintenance mode of the node or a service, which a critical check stands for.
 */
#ifndef CATALOGD_AGENT_MAINTENANCE_H
#define CATALOGD_AGENT_MAINTENANCE_H

#include "catalogd/agent/agent.h"

/* token: whose owner it is; "" or NULL: the service's, or the agent's. */
int agent_maintenance(struct agent *, const struct agent_maintenance *,
    const char *token, uint64_t now, struct agent_error *err);
/* c is the check that stands for a maintenance mode: it ends. */
void agent_maintenance_off(struct agent *, struct local_check *c);
void agent_maintenance_until(struct agent *, struct local_check *,
    uint64_t until);

#endif
