/*
 * The main loop of "discoctl connect proxy".  It runs the proxy engine and the
 * follower of one sidecar in the same process.
 */
#ifndef DISCOCTL_PROXY_RUN_H
#define DISCOCTL_PROXY_RUN_H

#include "common/types/rpc.h"
#include "discoctl/lib/ctl.h"

enum proxy_origin {
	PROXY_FROM_AGENT,	/* follow the registration with the service's ID */
	PROXY_FOR_ENVOY,	/* the same, but exit if it needs Envoy */
	PROXY_IN_IMAGE,		/* the same, with the user of Envoy's image */
	PROXY_FROM_OPTIONS,	/* use the service as it is */
	PROXY_TO_REGISTER	/* the same, and register it while it runs */
};

/*
 * Serves until SIGINT or SIGTERM, and then exits the process.  ready is the
 * address of a gateway's readiness probe, or NULL.
 */
__attribute__((noreturn)) void proxy_run(struct ctl *,
    const struct node_service *, enum proxy_origin, const char *ready);

#endif
