/*
 * The proxy's cache of the host names that instances have as their address.
 *
 * A name is looked up when a connection needs it, at most once a second.  If the
 * lookup fails or is slow, connections use the last addresses.  That is safe,
 * because the handshake verifies the instance.
 */
#ifndef COMMON_PROXY_HOST_CACHE_H
#define COMMON_PROXY_HOST_CACHE_H

#include <bsd/sys/queue.h>

#include "common/net/ev.h"
#include "common/types/msg.h"

#define HOST_CACHE_LOOKUPS_MAX	16	/* that run at once */

struct host_cache;

/* Starts a lookup, which must end with host_cache_resolved(). */
typedef void host_lookup_fn(uint32_t id, const char *name, void *arg);
/* The result is borrowed, and lists IPv4 first.  It has addresses or an error. */
typedef void host_wait_fn(const struct msg_resolved *, void *arg);

/* A caller that waits for a name.  Embed it, and zero it. */
struct host_wait {
	LIST_ENTRY(host_wait)	 entry;
	struct host_entry	*host;		/* NULL unless it waits */
	struct ev_timer		*timer;
	host_wait_fn		*fn;
	void			*arg;
};

struct host_cache *host_cache_new(struct ev *, host_lookup_fn *, void *arg);
/* No caller may be waiting.  Accepts NULL. */
void host_cache_free(struct host_cache *);

/*
 * Calls the wait's fn once, in a later turn of the loop.  The owner is the service
 * that has chosen the name.  A timeout of 0 means none.
 */
void host_cache_wait(struct host_cache *, struct host_wait *, const char *name,
    const char *owner, uint64_t timeout_ms);
/* Does nothing unless it waits. */
void host_wait_cancel(struct host_wait *);

/* Ends a lookup.  An unknown ID is ignored. */
void host_cache_resolved(struct host_cache *, uint32_t id,
    const struct msg_resolved *);
/* Ends all lookups that have been started, with this error. */
void host_cache_abort(struct host_cache *, const char *error);

#endif
