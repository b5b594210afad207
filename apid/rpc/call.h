/*
 * Calls from a handler to catalogd, gossipd or discod.
 *
 * A call passes through these modules, in this order:
 *
 *	call.c		checks permissions if the callee does not (authz.h)
 *	coalesce.c	merges identical reads
 *	throttle.c	limits the large reads and the writes in flight
 *	retry.c		sends it, and resends it if the callee restarts
 *	delta.c		rebuilds a result that arrived as a delta
 *	response_cache.c  reuses the JSON if the result has not changed
 *
 * A request has at most one call at a time, which is cancelled if the client
 * disconnects.  The method name and the schema must be static.  The request
 * struct is copied, so the caller can clear it at once.  The callback runs from
 * the event loop, never from within these functions.
 */
#ifndef APID_RPC_CALL_H
#define APID_RPC_CALL_H

#include <stdbool.h>

#include "apid/http/request.h"
#include "apid/rpc/decode.h"
#include "common/schema/schema.h"

/* These pass a result to the callback, and reply to a failure themselves. */
void ask_catalogd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
void ask_gossipd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
void ask_discod(struct request *, const char *method, answered_fn *);
void ask_discod_with(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
/* Like ask_catalogd(), with a timeout of 5 minutes instead of 30 seconds. */
void ask_catalogd_long(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);

/*
 * These also call the callback after a failure, with a NULL body.  The only
 * exception is an ACL denial, to which they reply themselves.
 */
void try_catalogd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
void try_gossipd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
/* Like try_catalogd(), but it waits only two seconds, and passes denials too. */
void offer_catalogd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
/*
 * Like ask_catalogd(), but the callback gets a NULL body if the token lacks the
 * permission, or if the server lacks the method.
 */
void probe_catalogd(struct request *, const char *method, struct schema *,
    const void *obj, answered_fn *);
/*
 * Calls Internal.KeyringOperation.  The callback gets a NULL body if the server
 * leaves the request to this client, because it does not deny by default.
 */
struct keyring_request;
void probe_keyring(struct request *, const struct keyring_request *,
    answered_fn *);

/* Parses the query options and starts a read that has no other argument. */
void ask_dc(struct request *, const char *method, answered_fn *);
/* The same with a request that has further fields set.  It clears that. */
struct dc_request;
void ask_dc_with(struct request *, const char *method, struct dc_request *,
    answered_fn *);
/* The same for a read of the node that r->tail names. */
void ask_node(struct request *, const char *method, answered_fn *);
/* Replies 400 "Missing WHAT" and returns false if r->tail is empty. */
bool require_name(struct request *, const char *what);

#endif
