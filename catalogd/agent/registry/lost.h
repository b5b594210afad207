/*
 * Lost registrations: the stored services and checks that were not restored.
 *
 * A service that has lost a check gets a critical placeholder instead, until
 * the service or the check is registered again.  The placeholder has an ID of
 * its own, so that programs such as Nomad notice that their check is missing.
 * Its name is the ID of the lost check.  It is not stored, because the damaged
 * file stays until the placeholder is dropped.  Pure, like agent.h.
 */
#ifndef CATALOGD_AGENT_LOST_H
#define CATALOGD_AGENT_LOST_H

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/reserved_ids.h"

/* Records a file by its name.  An empty name stands for the whole directory. */
void lost_add(struct agent *, enum id_kind, const char *name, const char *why);
/*
 * If this check is a lost one or its placeholder, its service gets a
 * placeholder now, or from lost_review() once it is registered.
 */
void lost_identify(struct agent *, const struct health_check *);
/* Call this after services have come from the disk or from containers. */
void lost_review(struct agent *);
/* Call these after a registration, and for a service after its checks. */
void lost_service_registered(struct agent *, const struct local_service *);
void lost_check_registered(struct agent *, const struct local_check *);
/* Returns the service's placeholder for that lost check, or NULL. */
struct local_check *lost_placeholder(struct agent *, const char *check_id,
    const char *service_id);

/* The service's ID is NULL unless it has a placeholder for the file. */
typedef void lost_fn(const char *file, const char *why, const char *service_id);
void lost_each(struct agent *, lost_fn *);
void lost_clear(struct agent *);

#endif
