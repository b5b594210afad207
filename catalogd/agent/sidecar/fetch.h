/*
 * The requests of the sidecars' followers, made as calls within catalogd.
 */
#ifndef CATALOGD_SIDECAR_FETCH_H
#define CATALOGD_SIDECAR_FETCH_H

#include "catalogd/agent/sidecar/env.h"
#include "common/proxy/follow.h"

/* As fetch() and cancel() in struct follower_ops, except for FEED_SERVICE. */
void *sidecar_fetch(const struct sidecar_env *, struct feed *,
    const struct feed_request *);
void sidecar_fetch_cancel(void *request);

#endif
