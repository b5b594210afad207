/*
 * The files in which this agent's services are defined.
 */
#ifndef CATALOGD_AGENT_API_ORIGINS_H
#define CATALOGD_AGENT_API_ORIGINS_H

#include "catalogd/agent/registry/agent.h"

/* Returns the path, which is valid until the next reload, or NULL. */
const char *origins_file(const struct agent *, const struct node_service *);

#endif
