/*
 * Reserved IDs.  The ID of a service or check stays with its service for ten
 * minutes after the deregistration, so that another service's token cannot take
 * it during a deployment.  Only acl.strict_isolation enforces that.  IDs are
 * compared without case, as in the catalog.  When the table is full, its
 * largest user loses its oldest entries.
 */
#ifndef CATALOGD_AGENT_RESERVED_IDS_H
#define CATALOGD_AGENT_RESERVED_IDS_H

#include "catalogd/agent/registry/agent_persist.h"

#define RESERVED_ID_MS		(10 * 60 * 1000)
#define RESERVED_IDS_BYTES	(256u << 10)

enum id_kind { ID_OF_SERVICE, ID_OF_CHECK };

struct reserved_ids;

struct reserved_ids *reserved_ids_new(void);
void reserved_ids_free(struct reserved_ids *);

/* The service's name is empty or NULL for a check of the node. */
void reserved_ids_add(struct reserved_ids *, enum id_kind, const char *id,
    const char *service);
/* Returns that name, or NULL if the ID is not reserved. */
const char *reserved_ids_find(struct reserved_ids *, enum id_kind,
    const char *id);
/*
 * Starts the time of new reservations, and removes those that have expired.
 * Returns when to call it again, or AGENT_NEVER.
 */
uint64_t reserved_ids_run(struct reserved_ids *, uint64_t now);

/* Returns a number that grows with every change. */
uint64_t reserved_ids_changes(const struct reserved_ids *);
/* These save and load the table.  A restart begins the ten minutes again. */
void reserved_ids_record(const struct reserved_ids *,
    struct persisted_claims *);
void reserved_ids_recall(struct reserved_ids *,
    const struct persisted_claims *);

#endif
