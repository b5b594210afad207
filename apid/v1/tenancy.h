/*
 * Requests for a namespace, an admin partition, a sameness group or a cluster
 * peer, or for proxies that are merged with configuration entries.
 *
 * disco has none of these.  If it ignored such a parameter, a client would read
 * or change other objects than it means.
 */
#ifndef APID_V1_TENANCY_H
#define APID_V1_TENANCY_H

#include <stdbool.h>

#include "apid/http/request.h"

/*
 * If a request with a route names one of them, replies with a refusal or an
 * empty list and returns true.
 */
bool tenancy_reply(struct request *);
/* Replies 404 and returns true if a path without a route is about them. */
bool tenancy_reply_no_route(struct request *);

#endif
