/*
 * The upstreams of all sidecars, read from the lists (catalogd/agent/mirror/list.h).
 *
 * Each target of an upstream follows its service with its sidecar's token.
 * proxyd has one table for each subset of each copy that the lists give to
 * those tokens, and receives the changed rows once, however many targets use
 * the table.
 */
#ifndef CATALOGD_SIDECAR_UPSTREAMS_H
#define CATALOGD_SIDECAR_UPSTREAMS_H

#include "catalogd/agent/sidecar/env.h"
#include "common/proxy/follow.h"

struct upstreams;

/* The environment is borrowed. */
struct upstreams *upstreams_new(const struct sidecar_env *);
/* All subscriptions must have ended. */
void upstreams_free(struct upstreams *);

/* As subscribe() and unsubscribe() in struct follower_ops. */
void *upstreams_subscribe(struct upstreams *, struct feed *,
    const struct feed_request *);
void upstreams_unsubscribe(void *subscription);

/* Sends every table whole, to a proxyd that has just started. */
void upstreams_send_all(struct upstreams *);

#endif
