/*
 * The listeners of this agent's ingress gateways.  They arrive with the central
 * defaults (defaults.h), and are neither stored nor sent to the catalog.
 */
#ifndef CATALOGD_AGENT_GATEWAY_H
#define CATALOGD_AGENT_GATEWAY_H

#include "catalogd/agent/registry/agent.h"

/* Returns true for a gateway whose listeners the servers have yet to send. */
bool agent_gateway_is_pending(const struct local_service *);
/*
 * If the service is a gateway, this gives a shallow copy of it the listeners as
 * its upstreams.  If there is a table, those that its rules refuse are marked.
 * It returns NULL or the memory of the upstreams, which the caller frees.
 */
void *agent_gateway_view(const struct local_service *, struct ports *,
    struct node_service *view);

#endif
