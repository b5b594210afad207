/*
 * The services that containers declare.  They are not stored, because dockd
 * reports all of them after each start.  They never replace a service or check
 * from a file or the API, and they run no commands.  Pure, like agent.h.
 */
#ifndef CATALOGD_AGENT_CONTAINERS_H
#define CATALOGD_AGENT_CONTAINERS_H

#include "catalogd/agent/registry/agent.h"
#include "common/types/container.h"

/*
 * Takes the list, and makes the registrations match it.  What belongs to a
 * pending container is left alone.  Returns true if a container is no longer
 * pending, so that a full sync may have entries to remove from the catalog.
 */
bool agent_containers_set(struct agent *, struct container_list *,
    uint64_t now);
/* Applies the last list again, after a reload. */
void agent_containers_review(struct agent *, uint64_t now);

#endif
