/*
 * Local copies of shared instances.  An application that registered before the
 * key was set has a copy on each agent that it has reached.  An agent with the
 * key drops its copy once a shared instance has that name, ID and address.
 *
 * A restarted container has another address, and its heartbeats would keep the
 * old copy passing.  But such a copy can also be a live replica that shares the
 * ID.  It is dropped only if it is older than the shared instance, has only TTL
 * checks, and neither its address nor a caller belongs to this host.
 */
#ifndef CATALOGD_AGENT_API_SHARED_COPIES_H
#define CATALOGD_AGENT_API_SHARED_COPIES_H

#include "catalogd/agent/api/request.h"

/* Returns why no shared instance can replace the service, or NULL. */
const char *shared_copy_obstacle(struct agent *, const struct local_service *);
/* Deregisters the service, unless there is such an obstacle. */
void shared_copy_drop(struct agent *, struct local_service *, uint64_t now);
/* These note the caller of a local registration or heartbeat that succeeded. */
void shared_copy_registered(const struct api_request *, const char *service_id);
void shared_copy_renewed(const struct api_request *, const char *check_id);

void shared_copies_init(struct agent_api *);
void shared_copies_free(struct agent_api *);
/* Continues the search for copies.  Returns the time of its next step. */
uint64_t shared_copies_run(struct agent_api *, uint64_t now);

#endif
