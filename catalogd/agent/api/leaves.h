/*
 * The agent's cache of leaf certificates, which Agent.Leaf serves.
 */
#ifndef CATALOGD_AGENT_API_LEAVES_H
#define CATALOGD_AGENT_API_LEAVES_H

#include "catalogd/agent/api/request.h"

void agent_leaves_init(struct agent_api *);
void agent_leaves_free(struct agent_api *);
/* Keeps the query for the roots open.  Returns when to call again. */
uint64_t agent_leaves_run(struct agent_api *, uint64_t now);

#endif
