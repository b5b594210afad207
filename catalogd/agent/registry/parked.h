/*
 * Parked checks: stored checks whose service is not registered, because dockd
 * has not reported it yet or its file did not load.  They have no effect, and
 * keep their files until the ID is registered again.  Pure, like agent.h.
 */
#ifndef CATALOGD_AGENT_PARKED_H
#define CATALOGD_AGENT_PARKED_H

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/reserved_ids.h"

struct parked {
	RB_ENTRY(parked)	 by_id, by_service;
	struct health_check	 chk;
	struct check_def	 def;
	char			*token;
	uint64_t		 until;		/* of maintenance; or 0 */
};

/* Copies its arguments, and replaces a parked check with the same ID. */
void parked_add(struct agent *, const struct health_check *,
    const struct check_def *, const char *token, uint64_t until);
/* Takes a check out of the table.  Its file stays. */
void parked_remove(struct agent *, struct parked *);
/* Frees a check that was removed. */
void parked_free(struct parked *);
/* Removes and frees a check, and deletes its files. */
void parked_drop(struct agent *, struct parked *);
void parked_clear(struct agent *);

struct parked *parked_find(struct agent *, const char *check_id);
/* Returns the next check of a service, or NULL.  Begin with NULL. */
struct parked *parked_of(struct agent *, const char *service_id,
    struct parked *);
/* The same for the checks of all services. */
struct parked *parked_next(struct agent *, struct parked *);
/*
 * Returns the service name of a parked check that has this ID, or belongs to
 * the service with this ID, in any letter case.  Returns NULL if there is none.
 */
const char *parked_owner(struct agent *, enum id_kind, const char *id);

#endif
