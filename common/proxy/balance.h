/*
 * Load balancing: the choice of an instance for a new connection.  Pure.
 */
#ifndef COMMON_PROXY_BALANCE_H
#define COMMON_PROXY_BALANCE_H

#include <stddef.h>
#include <stdint.h>

#include "common/base/rng.h"
#include "common/types/sidecar.h"

/* An instance that failed is avoided for this long. */
#define BALANCE_AVOID_MS	10000

/*
 * Returns the index of an instance of the upstream, which must have one.
 * avoid_until_ms has one time for each instance.
 *
 * The choice is random and follows the weights.  It is made among the local
 * instances if the upstream prefers them, and else among all.  Instances that
 * are avoided take no part, unless all are; then it is the one that failed
 * longest ago.
 */
size_t balance_pick(const struct sidecar_upstream *,
    const uint64_t *avoid_until_ms, uint64_t now_ms, struct rng *);

#endif
