/*
 * How long names may be, and how many elements lists may have, in a request to
 * the servers.  The table in limits.c is for all of them, by the names that
 * fields have on the wire.
 *
 * What is stored may be longer, since earlier versions took anything: it is
 * read and deleted as ever, and only what is written anew is held to this.
 */
#ifndef COMMON_TYPES_LIMITS_H
#define COMMON_TYPES_LIMITS_H

#include <stddef.h>
#include <stdint.h>

#include "common/schema/schema.h"

/* The most servers that can start a new cluster together. */
#define BOOTSTRAP_EXPECT_MAX 16

/* The bytes of one write, which becomes one entry of the Raft log. */
#define LIMITS_WRITE_MAX (8u << 20)

/*
 * The most services and checks that tokens with limited permissions can register
 * on one node, with its agent or in the catalog.  See common/model/weight.h.
 */
#define QUOTA_NODE_SERVICES	50000
#define QUOTA_NODE_CHECKS	100000

/* Applies limits.quota_multiplier, where 0 stands for its default. */
static inline size_t
quota_scaled(size_t quota, uint64_t multiplier)
{
	return multiplier > 0 ? quota * (size_t)multiplier : quota;
}

/* The most bytes of a name, ID, address or tag. */
#define LIMITS_NAME_MAX 1024

/* Bytes of what limits_fit() says. */
#define LIMITS_WHY_MAX 128

/* write: the request writes.  False: why names the field and its limit. */
bool limits_fit(const struct schema *, const void *req, bool write, char *why,
    size_t whylen);

#endif
