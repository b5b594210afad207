/*
 * The route table of the HTTP API, and the checks that precede every handler.
 */
#ifndef APID_ROUTES_H
#define APID_ROUTES_H

#include <stddef.h>

#include "apid/http/request.h"

/* Sets apid->routes and apid->nroutes. */
void routes_set(struct apid *);
/* Returns the path of the route with this index. */
const char *routes_path(size_t route);

/*
 * Checks the request's origin, method and permission, and runs its handler.
 * Replies itself to OPTIONS, to redirects and to requests that it rejects.
 */
void dispatch(struct request *);

#endif
