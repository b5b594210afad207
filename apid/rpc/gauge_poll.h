/*
 * Collects the gauges of discod, gossipd and catalogd.
 */
#ifndef APID_RPC_GAUGE_POLL_H
#define APID_RPC_GAUGE_POLL_H

#include "apid/http/caller.h"
#include "apid/http/context.h"
#include "apid/metrics/gauges.h"

struct gauge_poll;

/* The gauges are valid only during the callback. */
typedef void gauge_poll_fn(struct gauges *, void *arg);

/*
 * Starts a poll.  The callback runs once, from the event loop, and the handle
 * is invalid from then on.  A daemon that does not respond is left out.  The
 * asker must outlive the poll, and must be known to have agent:read.
 */
struct gauge_poll *gauge_poll_start(struct apid *, const struct asker *,
    gauge_poll_fn *, void *arg);
/* Ends a poll without its callback.  NULL is ignored. */
void gauge_poll_cancel(struct gauge_poll *);

#endif
