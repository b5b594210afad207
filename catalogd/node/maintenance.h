/*
 * This agent's part in the maintenance that other hosts request; see
 * common/types/maintenance.h.  It reads the node's requests only after a sign
 * that there may be one, so an idle agent makes no call.
 */
#ifndef CATALOGD_CATALOGD_MAINTENANCE_H
#define CATALOGD_CATALOGD_MAINTENANCE_H

#include "catalogd/node/context.h"

void maint_requests_start(struct catalogd *);
/* Call this before the agent's API is freed. */
void maint_requests_stop(struct catalogd *);
/* Handles the payload of a MAINTENANCE_EVENT. */
void maint_requests_event(struct catalogd *, const struct bytes *node);
/* For agent_ops.compared and agent_ops.maintained. */
void maint_requests_compared(bool found, void *catalogd);
void maint_requests_overrule(const char *service_id, void *catalogd);
/* Starts what is due.  Returns when to call it again, or AGENT_NEVER. */
uint64_t maint_requests_run(struct catalogd *, uint64_t now);

#endif
