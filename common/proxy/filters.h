/*
 * The subset filters of upstreams.  Each text is stored once, and targets name
 * it by its digest, which is the same in every process.  Pure.
 */
#ifndef COMMON_PROXY_FILTERS_H
#define COMMON_PROXY_FILTERS_H

#include <bsd/sys/tree.h>

#include "common/types/sidecar.h"

/* A zeroed set is empty. */
RB_HEAD(subset_filters, subset_filter);

/*
 * Moves the target's filter, if it has one, into the set.  The target gets its
 * FilterID and one reference.
 */
void subset_filters_add(struct subset_filters *, struct upstream_target *);
/*
 * Adds a reference to the target's filter, and returns the text, which lasts as
 * long as that reference.  Returns NULL if the target has no filter.
 */
const char *subset_filters_ref(struct subset_filters *,
    const struct upstream_target *);
void subset_filters_unref(struct subset_filters *,
    const struct upstream_target *);

#endif
