/*
 * The proxy's cache of host names; see host_cache.h.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/base/addr.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/proxy/host_cache.h"

#define FRESH_MS	1000	/* A recreated container has another address. */
#define PATIENCE_MS	500	/* for a lookup, if there are older addresses */
#define ADDRESSES_MAX	4	/* of one family */
#define ENTRIES_MAX	4096	/* Entries that are in use can exceed it. */

struct host_entry {
	RB_ENTRY(host_entry)	 by_name;
	TAILQ_ENTRY(host_entry)	 by_use;
	LIST_ENTRY(host_entry)	 running;	/* while the share is held */
	LIST_HEAD(, host_wait)	 waits;
	char			*name;
	struct msg_resolved	 result;
	struct limit_share	 share;		/* of its lookup */
	uint32_t		 id;
	uint64_t		 asked_ms, fresh_until_ms;
};

struct host_cache {
	struct ev			*ev;
	RB_HEAD(host_tree, host_entry)	 by_name;
	TAILQ_HEAD(, host_entry)	 by_use;	/* the oldest first */
	LIST_HEAD(, host_entry)		 running;
	size_t				 n;
	struct limit			*lookups;
	struct ev_timer			*start_timer;
	uint32_t			 last_id;
	host_lookup_fn			*lookup;
	void				*arg;
};

static int
entry_cmp(const struct host_entry *a, const struct host_entry *b)
{
	return strcasecmp(a->name, b->name);
}
RB_GENERATE_INTERNAL(host_tree, host_entry, by_name, entry_cmp,
    __attribute__((unused)) static)

/* ---- entries ---- */

static void
entry_free(struct host_cache *cache, struct host_entry *e)
{
	RB_REMOVE(host_tree, &cache->by_name, e);
	TAILQ_REMOVE(&cache->by_use, e, by_use);
	cache->n--;
	limit_release(&e->share);
	schema_clear(&msg_resolved_schema, &e->result);
	free(e->name);
	free(e);
}

static void
evict(struct host_cache *cache)
{
	struct host_entry	*e;

	TAILQ_FOREACH(e, &cache->by_use, by_use)
		if (LIST_EMPTY(&e->waits) && !limit_is_held(&e->share)) {
			entry_free(cache, e);
			return;
		}
}

/* Finds or adds the entry, and marks it as used. */
static struct host_entry *
entry_get(struct host_cache *cache, const char *name)
{
	struct host_entry	 key = { .name = (char *)name };
	struct host_entry	*e = RB_FIND(host_tree, &cache->by_name, &key);

	if (e != NULL)
		TAILQ_REMOVE(&cache->by_use, e, by_use);
	else {
		if (cache->n >= ENTRIES_MAX)
			evict(cache);
		e = xcalloc(1, sizeof(*e));
		e->name = xstrdup(name);
		e->share.arg = e;
		RB_INSERT(host_tree, &cache->by_name, e);
		cache->n++;
	}
	TAILQ_INSERT_TAIL(&cache->by_use, e, by_use);
	return e;
}

/* ---- lookups ---- */

static void
start_lookups(void *arg)
{
	struct host_cache	*cache = arg;
	struct host_entry	*e;

	while ((e = limit_next(cache->lookups, NULL)) != NULL) {
		e->id = ++cache->last_id;
		LIST_INSERT_HEAD(&cache->running, e, running);
		cache->lookup(e->id, e->name, cache->arg);
	}
}

static void
add_family(struct strs *to, const struct strs *from, bool ipv6)
{
	const size_t	max = to->n + ADDRESSES_MAX;

	for (size_t i = 0; i < from->n && to->n < max; i++)
		if (addr_is_ip(from->item[i]) &&
		    (strchr(from->item[i], ':') != NULL) == ipv6)
			strs_add(to, from->item[i]);
}

/* Sidecars listen on 0.0.0.0 by default, so IPv4 goes first. */
static void
end_lookup(struct host_cache *cache, struct host_entry *e,
    const struct strs *addrs, const char *error)
{
	struct strs		 sorted = { 0 };
	struct host_wait	*w;

	add_family(&sorted, addrs, false);
	add_family(&sorted, addrs, true);
	if (sorted.n > 0) {
		schema_clear(&msg_resolved_schema, &e->result);
		e->result = (struct msg_resolved){ .addrs = sorted };
	} else if (e->result.addrs.n == 0)
		str_set(&e->result.error, str_or(error, "no such host"));
	e->fresh_until_ms = ev_now(cache->ev) + FRESH_MS;
	LIST_REMOVE(e, running);
	limit_release(&e->share);
	LIST_FOREACH(w, &e->waits, entry)
		ev_timer_set(w->timer, 0);
	ev_timer_set(cache->start_timer, 0);
}

void
host_cache_resolved(struct host_cache *cache, uint32_t id,
    const struct msg_resolved *result)
{
	struct host_entry	*e;

	LIST_FOREACH(e, &cache->running, running)
		if (e->id == id) {
			end_lookup(cache, e, &result->addrs, result->error);
			return;
		}
}

void
host_cache_abort(struct host_cache *cache, const char *error)
{
	const struct strs	none = { 0 };

	while (!LIST_EMPTY(&cache->running))
		end_lookup(cache, LIST_FIRST(&cache->running), &none, error);
}

/* ---- callers ---- */

void
host_wait_cancel(struct host_wait *w)
{
	if (w->host == NULL)
		return;
	LIST_REMOVE(w, entry);
	ev_timer_free(w->timer);
	w->host = NULL;
}

static void
on_wait_over(void *arg)
{
	char				 timeout[] = "the lookup has timed out";
	const struct msg_resolved	 late = { .error = timeout };
	struct host_wait		*w = arg;
	const struct msg_resolved	*result = &w->host->result;

	host_wait_cancel(w);
	w->fn(result->addrs.n > 0 || result->error != NULL ? result : &late,
	    w->arg);
}

void
host_cache_wait(struct host_cache *cache, struct host_wait *w, const char *name,
    const char *owner, uint64_t timeout_ms)
{
	struct host_entry	*e = entry_get(cache, name);
	const uint64_t		 now = ev_now(cache->ev);

	w->host = e;
	w->timer = ev_timer_new(cache->ev, on_wait_over, w);
	LIST_INSERT_HEAD(&e->waits, w, entry);
	if (now < e->fresh_until_ms) {
		ev_timer_set(w->timer, 0);
		return;
	}
	if (e->share.limit == NULL) {
		e->asked_ms = now;
		limit_wait(cache->lookups, &e->share, owner, NULL, 1);
		ev_timer_set(cache->start_timer, 0);
	}
	if (e->result.addrs.n > 0)
		ev_timer_set(w->timer, now - e->asked_ms < PATIENCE_MS ?
		    e->asked_ms + PATIENCE_MS - now : 0);
	else if (timeout_ms != 0)
		ev_timer_set(w->timer, timeout_ms);
}

struct host_cache *
host_cache_new(struct ev *ev, host_lookup_fn *lookup, void *arg)
{
	struct host_cache	*cache = xcalloc(1, sizeof(*cache));

	cache->ev = ev;
	TAILQ_INIT(&cache->by_use);
	cache->lookups = limit_new(LIMIT_proxy_lookups, HOST_CACHE_LOOKUPS_MAX);
	cache->start_timer = ev_timer_new(ev, start_lookups, cache);
	cache->lookup = lookup;
	cache->arg = arg;
	return cache;
}

void
host_cache_free(struct host_cache *cache)
{
	struct host_entry	*e, *next;

	if (cache == NULL)
		return;
	TAILQ_FOREACH_SAFE(e, &cache->by_use, by_use, next)
		entry_free(cache, e);
	limit_free(cache->lookups);
	ev_timer_free(cache->start_timer);
	free(cache);
}
