/*
 * The decision whether a call of the agent's API concerns shared instances, and
 * its translation into a request for the servers.
 */
#ifndef CATALOGD_AGENT_API_SHARED_ROUTE_H
#define CATALOGD_AGENT_API_SHARED_ROUTE_H

#include "catalogd/agent/api/request.h"
#include "common/types/shared.h"

enum shared_way {
	SHARED_WAY_LOCAL,	/* The agent serves it alone. */
	SHARED_WAY_WRITE,	/* The servers get it, and else the agent. */
	SHARED_WAY_READ,	/* The agent adds the servers' rows to its own. */
	/* The agent registers it, and a shared predecessor is then removed. */
	SHARED_WAY_UNSHARE
};

struct shared_route {
	struct shared_request	 write;
	struct shared_query	 read;
	char			*obstacle;	/* for doctor, or NULL */
};

/* Fills in the zeroed route, which stays empty for SHARED_WAY_LOCAL. */
enum shared_way shared_route_find(const struct api_request *,
    const struct method *, struct shared_route *);
void shared_route_clear(struct shared_route *);

#endif
