/*
 * Local copies of shared instances.  An application that registered before the
 * key was set has a copy on each agent that it has reached.  An agent with the
 * key drops its copy once a shared instance has that name, ID and address.
 */
#ifndef CATALOGD_AGENT_API_SHARED_COPIES_H
#define CATALOGD_AGENT_API_SHARED_COPIES_H

#include "catalogd/agent/api/request.h"

/* Returns why no shared instance can replace the service, or NULL. */
const char *shared_copy_obstacle(struct agent *, const struct local_service *);
/* Deregisters the service, unless there is such an obstacle. */
void shared_copy_drop(struct agent *, struct local_service *, uint64_t now);

void shared_copies_init(struct agent_api *);
void shared_copies_free(struct agent_api *);
/* Continues the search for copies.  Returns the time of its next step. */
uint64_t shared_copies_run(struct agent_api *, uint64_t now);

#endif
