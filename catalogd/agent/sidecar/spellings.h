/*
 * The limit on the spellings of an upstream's name.  The catalog ignores letter
 * case, but permissions do not, so each spelling has its own copy of the
 * instances.  The sidecars of one service may use only a few for each name.
 */
#ifndef CATALOGD_SIDECAR_SPELLINGS_H
#define CATALOGD_SIDECAR_SPELLINGS_H

#include "common/types/sidecar.h"

#define SPELLINGS_MAX	4

struct limit;

/* Call these when a sidecar starts and stops following its upstreams. */
void spellings_add(struct limit *, const struct sidecar *);
void spellings_remove(struct limit *, const struct sidecar *);
/*
 * Removes the upstreams that would exceed the limit, and adds the reason.
 * Returns false if it has removed one.
 */
bool spellings_restrict(struct limit *, struct sidecar *,
    struct strs *problems);

#endif
