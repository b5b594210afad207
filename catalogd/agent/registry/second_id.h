/*
 * Lookups of the checks that run under a second ID (common/model/check_id.h).
 * They skip deleted checks.
 */
#ifndef CATALOGD_AGENT_SECOND_ID_H
#define CATALOGD_AGENT_SECOND_ID_H

#include "catalogd/agent/registry/agent.h"

/* Returns the same service's check with the second form of that ID, or NULL. */
struct local_check *second_id_find(struct agent *, const struct health_check *);
/* Returns the same service's check with the first form of that ID, or NULL. */
struct local_check *second_id_find_first(struct agent *,
    const struct health_check *);
/*
 * Returns the next TTL check of any service whose first ID this is, and which
 * has a second ID.  Begin with NULL.
 */
struct local_check *second_id_next_ttl(struct agent *, const char *id,
    struct local_check *);
/* The same for the checks of any kind that the servers still have to get. */
struct local_check *second_id_next_unsynced(struct agent *, const char *id,
    struct local_check *);

#endif
