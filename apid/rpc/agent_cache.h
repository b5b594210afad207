/*
 * The agent cache behind ?cached.
 *
 * The first request for a result waits for the servers.  A blocking query then
 * keeps the entry current, and later requests are served without a call.  Each
 * token has its own entries.  The cache is created on first use.
 */
#ifndef APID_RPC_AGENT_CACHE_H
#define APID_RPC_AGENT_CACHE_H

#include <stdbool.h>

#include "apid/rpc/call.h"

enum cache_mode {
	CACHE_FOLLOW,	/* until the entry has been idle for ten minutes */
	CACHE_LASTING,	/* the same for three days */
	CACHE_ONCE	/* the method cannot block: the entry lasts a minute */
};

/*
 * Like ask_catalogd(), but uses the cache, and may call the callback before it
 * returns.  *q has QUERY_OPTIONS, and its index and wait time may be reset.
 * This uses r->state.
 */
void cache_ask(struct request *, const char *method, struct schema *, void *q,
    enum cache_mode, answered_fn *);

/* Uses the cache if options o have ?cached.  q points to a `struct type`. */
#define ASK_MAYBE_CACHED(r, method, type, q, o, once, fn) do {		\
	if ((o)->cached) {						\
		/* Any server will do, and all share one entry. */	\
		(q)->allow_stale = true;				\
		(q)->max_stale_duration = 0;				\
		cache_ask((r), (method), &type##_schema, (q),		\
		    (once) ? CACHE_ONCE : CACHE_FOLLOW, (fn));		\
	} else								\
		ask_catalogd((r), (method), &type##_schema, (q), (fn)); \
} while (0)

#endif
