/*
 * The context of the apid process, which every request reaches as r->apid.
 *
 * It holds the event loop, the configuration and one handle for each module.
 * A module's state is private to that module.  apid/setup.c creates all of it
 * once, and it lives until the process exits.
 */
#ifndef APID_HTTP_CONTEXT_H
#define APID_HTTP_CONTEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/model/cidr.h"
#include "common/privsep/child.h"
#include "common/types/conf.h"

struct apid;
struct request;

/* Gets the accessor of a request's token, or NULL if the token is not valid. */
typedef void identified_fn(struct request *, const char *accessor);

/* How apid/http calls the layers above it.  No member may be NULL. */
struct http_hooks {
	/* Handles a request.  The reply may follow later. */
	void	(*dispatch)(struct request *);
	/* Looks up the token of a request that is not dispatched yet. */
	void	(*identify)(struct request *, identified_fn *);
	/* A request has its final status.  Used for metrics. */
	void	(*answered)(struct request *);
	/* response_unread() has decreased. */
	void	(*drained)(struct apid *);
	/* Takes ownership of the body of a shared response that is done. */
	void	(*recycle)(struct apid *, uint8_t *body, size_t capacity);
};

struct apid {
	struct child		*child;
	struct ev		*ev;

	/* A reload replaces these, so keep no pointer to their strings. */
	struct conf_agent	 agent;
	struct conf_http	 http;
	struct nets		 may_write;	/* clients; empty: all may */

	bool			 server_acls;	/* see IMSG_SERVER_ACLS */
	bool			 servers_deny;	/* the same, for the mesh */
	bool			 follows_deny;	/* the same, for requests */
	struct strs		 own_names;	/* of this host, for csrf.h */
	const struct route	*routes;	/* see route.h */
	size_t			 nroutes;
	const struct http_hooks	*hooks;

	struct http_server	*server;	/* http/server.h */
	struct grpc_ports	*grpc;		/* grpc/ports.h */
	struct responses	*responses;	/* http/response.h */
	struct counters		*counters;	/* metrics/counters.h */
	struct retry		*retry;		/* rpc/retry.h */
	struct throttle		*throttle;	/* rpc/throttle.h */
	struct coalescer	*coalescer;	/* rpc/coalesce.h */
	struct same		*same;		/* rpc/response_cache.h */
	struct cache		*cache;		/* rpc/agent_cache.h; or NULL */
	struct monitors		*monitors;	/* v1/agent_monitor.h */
	struct refused		*refused;
};

#endif
