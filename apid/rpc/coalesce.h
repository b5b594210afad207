/*
 * Request coalescing, and the entry point for every call to another daemon.
 *
 * When a service changes, all of its watchers send the same query at once.
 * Queries are therefore collected until the end of the event loop's turn, and
 * identical ones share one call.  A query never joins a call that has already
 * been sent, so its result is never older than the query itself.
 *
 * Calls then pass through throttle.h and retry.h.  Handlers use call.h instead.
 */
#ifndef APID_RPC_COALESCE_H
#define APID_RPC_COALESCE_H

#include <stdbool.h>
#include <stdint.h>

#include "apid/http/caller.h"
#include "apid/http/context.h"
#include "common/privsep/call.h"
#include "common/privsep/proc.h"
#include "common/schema/schema.h"

struct rpc_call;

/* May the owners of two identical queries share a result?  Gets their args. */
typedef bool coalesce_fn(const void *, const void *);

/* Returns the state for apid->coalescer. */
struct coalescer *coalescer_new(struct apid *);
/* Sends the collected queries.  The event loop does this after each turn. */
void coalescer_flush(struct coalescer *);

/*
 * Starts a call.  The callback runs exactly once, from the event loop, and the
 * handle is invalid from then on.  The asker and obj are copied; the method and
 * the schema must be static.  The timeout does not include time in the
 * throttle's queue.  If can_share is NULL, the call is never coalesced.
 */
struct rpc_call *rpc_call_start(struct apid *, const struct asker *,
    enum proc peer, const char *method, struct schema *, const void *obj,
    uint64_t timeout_ms, call_fn *, void *arg, coalesce_fn *can_share);
/* Ends the call without its callback.  Calls that share it are not affected. */
void rpc_call_cancel(struct rpc_call *);
/* Returns the ev_now() since which the call awaits a retry, or 0. */
uint64_t rpc_call_failed_ms(const struct rpc_call *);

#endif
