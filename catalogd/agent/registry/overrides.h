/*
 * Overrides are the IDs of the files' services and checks that were removed or
 * replaced at run time.  The files do not define these again until the operator
 * reloads or restarts the agent.
 */
#ifndef CATALOGD_AGENT_OVERRIDES_H
#define CATALOGD_AGENT_OVERRIDES_H

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/reserved_ids.h"

struct override {
	RB_ENTRY(override)	 entry;
	enum id_kind		 kind;
	char			*id;
	char			*reaped;	/* why the agent did it, or NULL */
};

/*
 * Adds an override or updates its reason, and calls ops.overridden.  It does
 * nothing while the files themselves are being applied.
 */
void overrides_add(struct agent *, enum id_kind, const char *id,
    const char *reaped);
/* Returns NULL if the ID is not overridden. */
struct override *overrides_find(struct agent *, enum id_kind, const char *id);
/*
 * These know a check by its second ID (common/model/check_id.h), which names its
 * service.  For a check that was only displaced, the override is its first ID.
 */
void overrides_add_check(struct agent *, const struct health_check *);
bool overrides_has_check(struct agent *, const struct health_check *);
/* Returns the next override, or the first one for NULL. */
struct override *overrides_next(struct agent *, struct override *);
void overrides_clear(struct agent *);

#endif
