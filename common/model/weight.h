/*
 * The weight of a service or check, which is what it counts in the quotas of
 * its node.  A small one counts once, and a large one several times.
 *
 * The units are chosen so that a full quota fits into the smallest default of
 * limits.response_max_size.  The agent can therefore always read its own rows.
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
