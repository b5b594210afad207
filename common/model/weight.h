/*
 * The weight of a service or check, which is what it counts in the quotas of
 * its node.  A small one counts once, and a large one several times.
 *
 * The units are chosen so that a full quota fits into the smallest default of
 * limits.response_max_size.  The agent can therefore always read its own rows.
 *
 * An empty tag takes one byte in a response, but 40 in memory.  A row with many
 * small elements therefore counts by the memory that they take, when decoded
 * or in a server's indexes.  That can be a few times the unit, so that an
 * ordinary row counts by its encoded size.
 *
 * Weights decide only whether a request is admitted.  They never affect how a
 * log entry is applied or a stored row is loaded.
 */
#ifndef COMMON_MODEL_WEIGHT_H
#define COMMON_MODEL_WEIGHT_H

#include <stddef.h>

struct check_def;
struct health_check;
struct node_service;

#define WEIGHT_SERVICE_BYTES	1024
#define WEIGHT_CHECK_BYTES	512

size_t weight_of_service(const struct node_service *);
/*
 * A check has copies of its service's name and tags.  They are taken from the
 * service, or from the check if the service is NULL.  The definition may be
 * NULL too.
 */
size_t weight_of_check(const struct health_check *, const struct node_service *,
    const struct check_def *);

/* Returns how much each check can gain in weight when its service changes. */
size_t weight_check_gain(const struct node_service *before,
    const struct node_service *after);

/* Returns by how much the weight grows, or 0. */
static inline size_t
weight_gain(size_t before, size_t after)
{
	return after > before ? after - before : 0;
}

#endif
