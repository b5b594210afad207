/*
 * The wait for dockd's first list of containers, and for containers that it
 * could not inspect yet.
 */
#ifndef CATALOGD_AGENT_CONTAINER_WAIT_H
#define CATALOGD_AGENT_CONTAINER_WAIT_H

#include "catalogd/agent/registry/agent.h"
#include "common/types/container.h"

struct agent_containers {
	struct container_list	 list;		/* the last list from dockd */
	struct strs		 refusals;	/* errors logged for it */
	bool			 waiting;
};

/*
 * Call this before anything is restored from disk.  The agent then waits for
 * the first list: it leaves the containers' entries in the catalog alone, and
 * keeps the states and the stored checks that belong to them.
 */
void agent_containers_expect(struct agent *);
/* Ends that wait, except for stored checks. Returns false if already ended. */
bool agent_containers_end_wait(struct agent *);
/* Can a service or check with this ID belong to the awaited first list? */
bool agent_containers_awaits(const struct agent *, const char *id);
void agent_containers_free(struct agent *);
/* Returns the rest of an ID from the container's name on, or NULL. */
const char *container_in_id(const char *id);
/* Does the ID belong to a container that dockd could not inspect yet? */
bool container_is_pending(const struct container_list *, const char *id);

#endif
