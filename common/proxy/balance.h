/*
 * Load balancing: the choice of an instance for a new connection.  Pure.
 */
#ifndef COMMON_PROXY_BALANCE_H
#define COMMON_PROXY_BALANCE_H

#include <bsd/sys/tree.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/rng.h"
#include "common/types/sidecar.h"

/* An instance that failed is avoided for this long. */
#define BALANCE_AVOID_MS	10000

/*
 * The addresses that one upstream of one sidecar avoids.  They are independent
 * of the list of instances, which can change and be shared.  Zeroed is empty.
 */
struct balance {
	RB_HEAD(balance_failures, balance_failure) failures;
};

void balance_clear(struct balance *);
/* Frees the addresses that are no longer avoided. */
void balance_expire(struct balance *, uint64_t now_ms);
/* Records that a connection to the address has failed. */
void balance_avoid(struct balance *, const char *address, uint64_t now_ms);
/* Returns true if one of the instances is not avoided. */
bool balance_has_choice(struct balance *, const struct sidecar_instance_vec *,
    uint64_t now_ms);

/*
 * Returns the index of one of the instances; there must be at least one.
 *
 * The choice is random and follows the weights.  It is made among the local
 * instances if they are preferred, and else among all.  Instances that are
 * avoided take no part, unless all are; then it is the one that failed longest
 * ago.
 */
size_t balance_pick(struct balance *, const struct sidecar_instance_vec *,
    bool prefer_local, uint64_t now_ms, struct rng *);

/*
 * Returns a copy of at most BALANCE_SAMPLE random instances without their keys,
 * which the caller clears.  It has a local instance if the list has one.  This
 * bounds what an upstream holds when it cannot share a table.
 */
#define BALANCE_SAMPLE	64
struct sidecar_instance_vec balance_sample(const struct sidecar_instance_vec *,
    struct rng *);

#endif
