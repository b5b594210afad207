/*
 * The end of a service or check.  It is first dropped, and is forgotten once
 * the servers have removed it too.
 */
#ifndef CATALOGD_AGENT_REMOVE_H
#define CATALOGD_AGENT_REMOVE_H

#include "catalogd/agent/agent.h"

/* Gone here; the servers are still to be told. */
void agent_check_drop(struct agent *, struct local_check *);
void agent_service_drop(struct agent *, struct local_service *);
/* Drops the services and checks whose `seen` is not set. */
void agent_drop_unseen(struct agent *, uint64_t now);
void agent_service_forget(struct agent *, struct local_service *);
void agent_check_forget(struct agent *, struct local_check *);
/* An item the servers hold and this node does not know: to be deregistered. */
void agent_service_stray(struct agent *, const char *id, const char *owner);
void agent_check_stray(struct agent *, const char *id, const char *owner);

#endif
