/*
 * The calls of other daemons, and on a server those from the network.  They go
 * to the agent's API or to the servers.
 */
#ifndef CATALOGD_LINK_CALLS_H
#define CATALOGD_LINK_CALLS_H

#include "catalogd/agent/api/api.h"
#include "catalogd/calls/route.h"
#include "catalogd/agent/views/views.h"

/* Everything is borrowed, except that the node's name is copied. */
struct link_calls_env {
	struct ev		*ev;
	struct route		*route;
	struct agent_api	*api;
	struct server		*server;	/* NULL on a client */
	struct rights		*rights;	/* NULL: ACLs are off */
	struct tokens		*tokens;
	struct views		*views;		/* caches the last responses */
	const char		*node;
};

struct link_calls *link_calls_new(const struct link_calls_env *);
/* Cancels all calls without a response. NULL is allowed. */
void link_calls_free(struct link_calls *);
/*
 * A server that has just started lacks the tokens and policies in its log.  With
 * this set, calls from other hosts wait for them instead of being denied.
 */
void link_calls_hold(struct link_calls *, bool);
/* While this is set, only a rule allows a registration or a maintenance. */
void link_calls_deny_changes(struct link_calls *, bool);
/* Sets the maximum age of a cached response. */
void link_calls_max_age(struct link_calls *, uint64_t ms);
/*
 * While the servers have no leader, their responses about a service's health
 * count as last responses too, and no call waits for a change on them.
 */
void link_calls_frozen(struct link_calls *, bool);
/* While no server responds, a call with a cached response does not wait. */
void link_calls_silent(struct link_calls *, bool);

/* These handle a CALL, a CANCEL, and the end of the link. */
void link_calls_start(struct link_calls *, enum proc peer, struct ipc *,
    const struct imsg *);
void link_calls_cancel(struct link_calls *, enum proc peer, uint32_t id);
void link_calls_lost(struct link_calls *, enum proc peer);

#endif
