/*
 * The links to the other daemons, and calls that survive a daemon's restart.
 *
 * Clients treat every error as a failure of the cluster: they give up a lock or
 * end a watch.  A call therefore waits up to five seconds for a daemon that is
 * down.  A read that was in flight when the daemon died is sent again.  A write
 * fails in that case, because it may have been applied.
 */
#ifndef APID_RPC_RETRY_H
#define APID_RPC_RETRY_H

#include <stdint.h>

#include "apid/http/context.h"
#include "apid/rpc/message.h"
#include "common/privsep/call.h"

struct retry_call;

/* Returns the state for apid->retry.  Links may be added later. */
struct retry *retry_new(struct apid *);
/* Returns the open calls on the link to a daemon, or NULL if apid has none. */
struct calls *retry_calls(const struct retry *, enum proc peer);
/* Reports that the link to a daemon is up or down. */
void retry_link(struct retry *, enum proc peer, bool up);

/*
 * Starts a call.  The callback runs exactly once, from the event loop, and the
 * handle is invalid from then on.  The message is borrowed until the callback
 * starts, and its wait time is shortened when it is resent.  The timeout covers
 * all attempts.
 */
struct retry_call *retry_start(struct retry *, struct rpc_message *,
    uint64_t timeout_ms, call_fn *, void *arg);
/* Frees the call without running its callback. */
void retry_cancel(struct retry_call *);
/* Returns the ev_now() since which the call awaits a retry, or 0. */
uint64_t retry_failed_ms(const struct retry_call *);

#endif
