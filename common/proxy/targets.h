/*
 * The targets of an upstream, as a discovery chain gives them.  Pure.
 */
#ifndef COMMON_PROXY_TARGETS_H
#define COMMON_PROXY_TARGETS_H

#include "common/types/chain.h"
#include "common/types/sidecar.h"

/*
 * Fills in an upstream's targets, and returns its connect timeout.  It follows
 * a router's catch-all route, and puts the heaviest split first.  If the chain
 * is NULL or has no usable target, the only one is the upstream's own service.
 * The caller clears the targets.
 */
uint64_t sidecar_resolve(const struct sidecar_upstream *, const struct chain *,
    struct upstream_target_vec *);
/* Returns how many of the chain's targets sidecar_resolve() has left out. */
size_t sidecar_skipped_targets(const struct chain *,
    const struct upstream_target_vec *);

#endif
