/*
 * The TLS sessions that one sidecar can resume, by the address and the name of
 * the peer.  The data is opaque and secret, and is wiped when it is dropped.
 */
#ifndef COMMON_PROXY_SESSION_CACHE_H
#define COMMON_PROXY_SESSION_CACHE_H

#include <stddef.h>
#include <stdint.h>

/* Together these bound a sidecar's cache to 1 MiB. */
#define SESSION_CACHE_ENTRIES	128
#define SESSION_CACHE_BYTES	8192	/* of one session */

struct cached_session {
	uint64_t	 peer;		/* a hash */
	void		*data;
	size_t		 len;
};

/* A zeroed cache is empty. */
struct session_cache {
	struct cached_session	*item;
	size_t			 n;
};

/* Returns NULL, or an entry that is valid until the cache changes. */
const struct cached_session *session_cache_get(const struct session_cache *,
    uint64_t peer);
/*
 * Replaces the peer's session with a copy of the data, unless that is too
 * large.  A full cache evicts an arbitrary entry.
 */
void session_cache_put(struct session_cache *, uint64_t peer, const void *,
    size_t);
void session_cache_drop(struct session_cache *, uint64_t peer);
void session_cache_clear(struct session_cache *);

#endif
