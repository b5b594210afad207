/*
 * Routes: the row type of the route table, and lookup in that table.
 *
 * The table itself is in apid/routes.c.  The first row that matches wins.
 */
#ifndef APID_HTTP_ROUTE_H
#define APID_HTTP_ROUTE_H

#include <stdbool.h>

struct apid;
struct request;

enum http_method {
	M_GET = 1, M_PUT = 2, M_DELETE = 4, M_POST = 8, M_OTHER = 0
};
#define M_WRITES (M_PUT | M_DELETE | M_POST)

/* These share one mask with the methods that a route accepts. */
enum route_flag {
	R_READ = 16,		/* a failed GET also has X-Consul-Index etc. */
	R_STREAMED = 32,	/* the handler runs before the body arrives */
	R_LOGGED = 64,		/* writes are logged, with the client */
	R_ANY_METHOD = 128,	/* the handler checks the method itself */
	R_ALIASED = 256,	/* arg is another path of the same endpoint;
				   block_endpoints blocks both or neither */
	R_SECRET_TAIL = 512,	/* R_LOGGED omits the rest of the path */
	R_UPGRADE = 1024,	/* Consul's servers lack its methods */
	R_EXPLAIN = 2048,	/* no client expects a denial without detail */
	R_SIDECAR = 4096,	/* the port for sidecars serves GET or PUT */
	R_ORDERED = 8192,	/* catalogd decides about an abandoned write */
	R_SHARED = 16384,	/* other hosts can get shared instances */
	R_VALUE = 32768,	/* the body has the limit of a key's value */
	R_TXN = 65536		/* the body has the limit of a transaction */
};

/* Handles a request, and must reply to it now or later. */
typedef void handler_fn(struct request *);

struct route {
	const char	*path;		/* a final '/' makes it a prefix */
	unsigned	 flags;		/* M_ and R_ values */
	unsigned	 right;		/* required permission: apid/routes.c */
	handler_fn	*fn;
	const char	*arg;		/* for fn: "passing", "id" ... */
};

/* Returns the first route that matches the path, or NULL. */
const struct route *route_find(const struct apid *, const char *path);
/* Replies to a path without a route: 301 if it only lacks a '/', else 404. */
void reply_no_route(struct request *);
/* Replies 414 and returns true if the query has too many parameters. */
bool reply_many_params(struct request *);
/* Redirects to the result of path_clean().  False: the path is clean. */
bool reply_clean(struct request *);

#endif
