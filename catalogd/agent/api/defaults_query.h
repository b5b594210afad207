/*
 * The queries for the central defaults of this agent's sidecars.
 */
#ifndef CATALOGD_AGENT_API_DEFAULTS_QUERY_H
#define CATALOGD_AGENT_API_DEFAULTS_QUERY_H

#include "catalogd/agent/api/request.h"

void agent_defaults_init(struct agent_api *);
void agent_defaults_stop(struct agent_api *);
/* Starts the queries that are due.  Returns when to call again. */
uint64_t agent_defaults_run(struct agent_api *, uint64_t now);
/* Does a new proxy of this owner, or of any if NULL, await its first result? */
bool agent_defaults_pending(const struct agent_api *, const char *owner);
/* Returns the borrowed reason why a service has no defaults. */
const char *agent_defaults_error(const struct agent_api *, const char *id);

#endif
