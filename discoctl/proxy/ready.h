/*
 * The readiness probe of an ingress gateway.  The gateway's health check
 * connects to it, and load balancers can request /ready there, as from Envoy.
 */
#ifndef DISCOCTL_PROXY_READY_H
#define DISCOCTL_PROXY_READY_H

#include "common/net/ev.h"
#include "common/types/sidecar.h"

struct ready;

/* Returns NULL for an empty address.  It lasts until the process exits. */
struct ready *ready_new(struct ev *, const char *address);
/*
 * Listens from the first state with a certificate on, except while the state is
 * revoked, is ending, or has a listener at that address.  The probe may be NULL.
 */
void ready_update(struct ready *, const struct sidecar *);

#endif
