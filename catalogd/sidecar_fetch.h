/*
 * The requests of a sidecar's follower, made as calls within catalogd.
 */
#ifndef CATALOGD_SIDECAR_FETCH_H
#define CATALOGD_SIDECAR_FETCH_H

#include "common/proxy/follow.h"

struct catalogd;

/*
 * As fetch() and cancel() in struct follower_ops.  The calls carry the token of
 * the sidecar's registration, or the agent's default token if that is empty.
 */
void *sidecar_fetch(struct catalogd *, const char *token, struct feed *,
    const struct feed_request *);
void sidecar_fetch_cancel(void *request);

#endif
