/*
 * A cache of TLS sessions.  See session_cache.h.
 */
#include <bsd/string.h>
#include <stdlib.h>

#include "common/base/util.h"
#include "common/proxy/session_cache.h"

static void
remove_at(struct session_cache *cache, size_t i)
{
	explicit_bzero(cache->item[i].data, cache->item[i].len);
	free(cache->item[i].data);
	cache->item[i] = cache->item[--cache->n];
}

const struct cached_session *
session_cache_get(const struct session_cache *cache, uint64_t peer)
{
	for (size_t i = 0; i < cache->n; i++)
		if (cache->item[i].peer == peer)
			return &cache->item[i];
	return NULL;
}

void
session_cache_drop(struct session_cache *cache, uint64_t peer)
{
	const struct cached_session *found = session_cache_get(cache, peer);

	if (found != NULL)
		remove_at(cache, (size_t)(found - cache->item));
}

/* LRU would never hit while connections rotate through more instances. */
void
session_cache_put(struct session_cache *cache, uint64_t peer, const void *data,
    size_t len)
{
	session_cache_drop(cache, peer);
	if (len > SESSION_CACHE_BYTES)
		return;
	if (cache->item == NULL)
		cache->item = xcalloc(SESSION_CACHE_ENTRIES,
		    sizeof(*cache->item));
	if (cache->n == SESSION_CACHE_ENTRIES)
		remove_at(cache, peer % SESSION_CACHE_ENTRIES);
	cache->item[cache->n++] = (struct cached_session){
		.peer = peer, .data = xmemdup_str(data, len), .len = len
	};
}

void
session_cache_clear(struct session_cache *cache)
{
	while (cache->n > 0)
		remove_at(cache, cache->n - 1);
	free(cache->item);
	cache->item = NULL;
}
