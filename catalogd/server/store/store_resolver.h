/*
 * Where the store's service-resolver entries send the traffic for a service.
 */
#ifndef CATALOGD_STORE_STORE_RESOLVER_H
#define CATALOGD_STORE_STORE_RESOLVER_H

#include "catalogd/server/store/store_config.h"
#include "common/entries/routing.h"

/* The strings are borrowed and never NULL.  The subset can be empty. */
struct resolver_target {
	const char	*service, *subset, *datacenter;
};

/*
 * Returns the target with those parts replaced that are not empty.  A subset
 * belongs to its service, and so is dropped with it.
 */
struct resolver_target resolver_retarget(struct resolver_target,
    const char *service, const char *subset, const char *datacenter);
bool resolver_same_target(const struct resolver_target *,
    const struct resolver_target *);
/* Returns a stored resolver's failover for a subset, or NULL. */
const struct entry_failover *resolver_failover(const struct config_entry *,
    const char *subset);

/*
 * Applies redirects and the default subset to the target, and sets *resolver to
 * that of the resulting service, or to NULL if it has none.  Returns NULL, or
 * an error that the caller frees.
 */
char *store_resolve(const struct store *, struct resolver_target *,
    const struct config_entry **resolver);

#endif
