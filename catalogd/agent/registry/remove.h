/*
 * Removal of services and checks. An item is first marked as deleted, and is
 * freed once the servers have removed it too.
 */
#ifndef CATALOGD_AGENT_REMOVE_H
#define CATALOGD_AGENT_REMOVE_H

#include "catalogd/agent/registry/agent.h"

/* Marks the item as deleted, until the servers have removed it too. */
void agent_check_drop(struct agent *, struct local_check *);
void agent_service_drop(struct agent *, struct local_service *);
/* Ends a pass over the files, and drops the items whose `seen` is not set. */
void agent_drop_unseen(struct agent *, uint64_t now);
void agent_service_forget(struct agent *, struct local_service *);
void agent_check_forget(struct agent *, struct local_check *);
/* Schedules the deregistration of an item that only the servers have. */
void agent_service_stray(struct agent *, const char *id, const char *owner);
void agent_check_stray(struct agent *, const char *id, const char *owner);

#endif
