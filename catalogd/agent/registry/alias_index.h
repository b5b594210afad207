/*
 * The index of alias checks, which records the aliases that a change makes
 * stale.  alias.c evaluates them.
 */
#ifndef CATALOGD_AGENT_ALIAS_INDEX_H
#define CATALOGD_AGENT_ALIAS_INDEX_H

#include "catalogd/agent/registry/agent.h"

struct alias_index {
	/* Aliases of this node's checks, by the ID of the aliased service. */
	RB_HEAD(alias_targets, local_check) targets;
	TAILQ_HEAD(, local_check) stale;	/* to be evaluated */
	bool			 all_stale;
	struct limit		*work;
	struct fair_queue	*deferred;	/* aliases over that limit */
	uint64_t		 resume_at;
	/* The IDs of added or removed remote aliases, for aliases_run(). */
	struct strs		 remote_changes;
};
RB_PROTOTYPE(alias_targets, local_check, by_target, target_cmp)

/* Returns true if the check is an alias of another node's checks. */
bool alias_is_remote(const struct agent *, const struct local_check *);
/* These do nothing unless the check is an alias. */
void alias_start(struct agent *, struct local_check *);
void alias_stop(struct agent *, struct local_check *);
/* Marks the aliases that show a service as stale.  An empty ID is the node. */
void alias_service_changed(struct agent *, const char *service_id);
/* Marks the aliases that show the check, and the check itself if it is one. */
void alias_check_changed(struct agent *, struct local_check *);

/* Returns the ID of the aliased service, which is empty for the node. */
const char *alias_target(const struct local_check *);
void alias_set_stale(struct agent *, struct local_check *, bool);
/* An alias enters the index as a stale one. */
void alias_set_indexed(struct agent *, struct local_check *, bool);
/*
 * Returns the first alias of a service, or NULL.  Between two updates, the
 * aliases of a service are visited only once at each level: at 1 to mark them,
 * and at 1 + badness() to pass a failure on.
 */
struct local_check *alias_to_visit(struct agent *, const char *service_id,
    int level);
/* Returns the alias of the same service that follows c, or NULL. */
struct local_check *alias_next(struct local_check *c);

#endif
