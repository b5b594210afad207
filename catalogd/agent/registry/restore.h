/*
 * Restores the services and checks that the API has left on disk.
 *
 * The start loads in this order: states; services in files, stored services,
 * sidecars in files; checks in files, stored checks.  An item that a file
 * defines wins over the stored one, which is dropped.  Call agent_aliases() at
 * the end.
 */
#ifndef CATALOGD_AGENT_RESTORE_H
#define CATALOGD_AGENT_RESTORE_H

#include "catalogd/agent/registry/agent.h"

/* Both take ownership of the item. They return -1 and set err on failure. */
int agent_restore_service(struct agent *, struct node_service *,
    const char *token, bool may_expose, struct agent_error *err);
/*
 * left_ms is the time left of a maintenance mode, or 0 if it has no end. With
 * ACLs, a check whose service is missing is parked (parked.h).
 */
int agent_restore_check(struct agent *, struct health_check *,
    struct check_def *, const char *token, uint64_t left_ms, uint64_t now,
    struct agent_error *err);
/* Restores and frees a parked check whose service is registered. */
void agent_unpark(struct agent *, struct parked *, uint64_t now);

#endif
