/*
 * ?cached: answers that are kept and followed.  The first request for something
 * waits for the servers (X-Cache: MISS).  From then on a blocking query of our
 * own keeps the entry fresh, and further requests get it at once (HIT).  Their
 * Age is the time since the entry was known to be true: 0 while it is followed,
 * growing while no server answers.
 *
 * Each token has entries of its own.  When the servers refuse it what it had
 * before, the entry goes at once, and all who wait for it are refused.  The same
 * happens when the token expires, which needs no server.
 *
 * An entry goes when nobody has asked for it in IDLE_MS.  When there are too
 * many entries or bytes, the one that was used longest ago goes.  Requests that
 * wait for news of an entry that goes for its bytes get its present state, as
 * from a server that wakes them without need.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/caller.h"
#include "apid/http/reply.h"
#include "apid/rpc/agent_cache.h"
#include "apid/rpc/call.h"
#include "apid/rpc/coalesce.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/rpc/response_cache.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/query/query_loop.h"
#include "common/types/acl.h"
#include "common/types/errors.h"
#include "common/types/rpc.h"

#define ENTRIES_MAX 128
#define BODY_KEPT_MAX (4u << 20)	/* longer ones are not kept */
#define BYTES_MAX (16u << 20)		/* of all bodies */
#define IDLE_MS (10u * 60 * 1000)
#define LASTING_IDLE_MS (72u * 3600 * 1000)
#define SWEEP_MS 5000
#define HASTE_MS 1000	/* an answer without news before this: wait as long */
#define ONCE_MS 60000	/* how long an entry that cannot be followed is used */
#define ONCE_ACL_MS 25000	/* the same with ACLs, which can be revoked */
#define FOLLOW_NS (600 * NS_PER_S)
#define FOLLOW_ACL_NS (25 * NS_PER_S)	/* see follow_ns() */
#define FOLLOW_AGED_NS (2 * NS_PER_S)
#define FETCH_MS 30000
#define WAIT_DEFAULT_MS (300u * 1000)
#define DOUBT_MS 30000		/* see end_outage() */
#define DOUBT_WAIT_NS NS_PER_S

/* The member of QUERY_OPTIONS with that wire name, in the request q. */
#define OPTION(type, schema, q, name)					\
	(*(type *)(void *)((char *)(q) + schema_offset((schema), (name))))

static const struct query_pace stale_pace = { 0, 250, 5000, true };
static const struct query_pace leader_pace = { 0, 250, 5000, false };

struct waiter {
	TAILQ_ENTRY(waiter)	 entry;
	struct cached		*of;
	struct request		*r;
	answered_fn		*fn;
	uint64_t		 index;		/* it knows; 0: none */
	struct ev_timer		*timer;		/* the end of its ?wait */
};

struct cached {
	TAILQ_ENTRY(cached)	 entry;		/* the last used first */
	struct cache		*cache;
	struct asker		 asker;		/* whose answers these are */
	const char		*method;
	struct schema		*schema;
	void			*q;		/* the struct to ask with */
	struct query_loop	 loop;
	struct wbuf		 key, body;
	bool			 have;		/* a body */
	bool			 once;		/* cannot be followed */
	bool			 degraded;	/* The agent has made the body. */
	uint64_t		 index;		/* of the body */
	uint64_t		 doubted_index, doubt_end_ms;
	uint64_t		 true_ms;	/* last known as true; 0: now,
						   for it is followed */
	uint64_t		 used_ms, asked_ms, retry_ms;
	uint64_t		 idle_max_ms;
	struct rpc_call		*call;
	struct rpc_call		*token_call;	/* reads the token's expiry */
	bool			 token_known;
	int64_t			 expires_ns;	/* of the token, or 0 */
	TAILQ_HEAD(, waiter)	 waiters;
};

struct cache {
	struct apid		*apid;
	TAILQ_HEAD(cached_list, cached) entries;
	size_t			 n, bytes;
	struct ev_timer		*sweep;
	struct rng		 rng;
};

static void fetch(struct cached *);
static void expire(struct cached *);

/* ---- entries ---- */

static void
cached_free(struct cached *c)
{
	TAILQ_REMOVE(&c->cache->entries, c, entry);
	c->cache->n--;
	c->cache->bytes -= c->body.len;
	if (c->call != NULL)
		rpc_call_cancel(c->call);
	if (c->token_call != NULL)
		rpc_call_cancel(c->token_call);
	asker_clear(&c->asker);
	schema_clear(c->schema, c->q);
	free(c->q);
	wb_free(&c->key);
	wb_free(&c->body);
	free(c);
}

static struct cached *
find(struct cache *cache, const struct asker *asker, const char *method,
    const struct wbuf *key)
{
	struct cached	*c;

	TAILQ_FOREACH(c, &cache->entries, entry)
		if (strcmp(c->method, method) == 0 && c->key.len == key->len &&
		    memcmp(c->key.p, key->p, key->len) == 0 &&
		    asker_same(&c->asker, asker))
			return c;
	return NULL;
}

static bool
is_expired(const struct cached *c)
{
	return c->have && c->expires_ns != 0 && ev_wall_ns() >= c->expires_ns;
}

/* Makes a place for one more entry; false: requests wait for each of them. */
static bool
make_room(struct cache *cache)
{
	struct cached	*c;

	if (cache->n < ENTRIES_MAX)
		return true;
	TAILQ_FOREACH_REVERSE(c, &cache->entries, cached_list, entry)
		if (TAILQ_EMPTY(&c->waiters)) {
			cached_free(c);
			return true;
		}
	return false;
}

static void
on_sweep(void *arg)
{
	struct cache	*cache = arg;
	struct cached	*c, *next;
	uint64_t	 now = ev_now(cache->apid->ev), soon = SWEEP_MS;

	for (c = TAILQ_FIRST(&cache->entries); c != NULL; c = next) {
		next = TAILQ_NEXT(c, entry);
		if (TAILQ_EMPTY(&c->waiters) &&
		    now - c->used_ms >= c->idle_max_ms)
			cached_free(c);
		else if (is_expired(c))
			expire(c);
		else if (c->call != NULL || c->once)
			continue;
		else if (now >= c->retry_ms)
			fetch(c);
		else if (c->retry_ms - now < soon)
			soon = c->retry_ms - now;
	}
	if (cache->n > 0)
		ev_timer_set(cache->sweep, soon);
}

static struct cache *
cache_of(struct apid *a)
{
	if (a->cache == NULL) {
		a->cache = xcalloc(1, sizeof(*a->cache));
		a->cache->apid = a;
		TAILQ_INIT(&a->cache->entries);
		rng_seed_os(&a->cache->rng);
		a->cache->sweep = ev_timer_new(a->ev, on_sweep, a->cache);
	}
	return a->cache;
}

/* ---- requests that wait ---- */

static void
waiter_free(void *arg)
{
	struct waiter	*w = arg;

	if (w->of != NULL)
		TAILQ_REMOVE(&w->of->waiters, w, entry);
	ev_timer_free(w->timer);
	free(w);
}

/* Takes the waiter from its request, and frees it. */
static void
waiter_end(struct waiter *w)
{
	w->r->state = NULL;
	w->r->state_free = NULL;
	waiter_free(w);
}

static void
serve(struct request *r, answered_fn *fn, struct cached *c, bool hit)
{
	uint64_t	now = ev_now(r->apid->ev), since = c->true_ms;

	if (since == 0 && c->call != NULL)
		since = rpc_call_failed_ms(c->call);
	if (hit)
		add_header(r, "Age", "%" PRIu64, since == 0 ? 0 :
		    (now - since) / 1000);
	add_header(r, "X-Cache", "%s", hit ? "HIT" : "MISS");
	same_answer(r, fn, c->body.p, c->body.len);
}

static void
waiter_serve(struct waiter *w)
{
	struct cached	*c = w->of;
	struct request	*r = w->r;
	answered_fn	*fn = w->fn;

	waiter_end(w);
	if (!r->answered)
		serve(r, fn, c, false);
}

/* ?wait is over without news: replies with the present state. */
static void
on_wait_over(void *arg)
{
	struct waiter	*w = arg;

	if (w->of->have)
		waiter_serve(w);
}

static void
waiter_new(struct request *r, struct cached *c, answered_fn *fn,
    uint64_t index, int64_t wait_ns)
{
	struct waiter	*w = xcalloc(1, sizeof(*w));

	w->of = c;
	w->r = r;
	w->fn = fn;
	w->index = index;
	TAILQ_INSERT_TAIL(&c->waiters, w, entry);
	if (index > 0) {
		w->timer = ev_timer_new(r->apid->ev, on_wait_over, w);
		ev_timer_set(w->timer, ev_lag_ms(r->apid->ev) + (wait_ns > 0 ?
		    (uint64_t)(wait_ns / NS_PER_MS) : WAIT_DEFAULT_MS));
	}
	r->state = w;
	r->state_free = waiter_free;
}

/* ---- fetching ---- */

static void
keep(struct cached *c, const uint8_t *body, size_t len)
{
	c->cache->bytes -= c->body.len;
	wb_free(&c->body);
	wb_init(&c->body, 0);
	wb_bytes(&c->body, body, len);
	c->cache->bytes += len;
	c->have = true;
}

static void
make_fit(struct cache *cache)
{
	struct cached	*c, *before;
	struct waiter	*w;

	for (c = TAILQ_LAST(&cache->entries, cached_list);
	    c != NULL && cache->bytes > BYTES_MAX; c = before) {
		before = TAILQ_PREV(c, cached_list, entry);
		if (!c->have)
			continue;
		while ((w = TAILQ_FIRST(&c->waiters)) != NULL)
			waiter_serve(w);
		cached_free(c);
	}
}

/* The entry is not confirmed, so its age grows until the next fetch is. */
static void
fetch_later(struct cached *c)
{
	uint64_t	now = ev_now(c->cache->apid->ev);

	if (c->have && c->true_ms == 0)
		c->true_ms = now;
	c->retry_ms = now + query_loop_delay_ms(&c->loop, &c->cache->rng);
	ev_timer_set(c->cache->sweep, 0);	/* which sees when that is */
}

static void
on_failure(struct cached *c, enum call_status status, const char *error)
{
	struct waiter	*w, *next;
	struct request	*r;

	if (err_is_denial(error))
		c->have = false;
	query_loop_failed(&c->loop);
	fetch_later(c);
	for (w = TAILQ_FIRST(&c->waiters); w != NULL; w = next) {
		next = TAILQ_NEXT(w, entry);
		/* A request that waits for news goes on waiting. */
		if (c->have && !c->once)
			continue;
		r = w->r;
		waiter_end(w);
		if (r->answered)
			continue;
		failed_read_headers(r);
		reply_failure(r, status, error);
	}
	if (!c->have)
		cached_free(c);
}

/* Denies the requests that wait, and frees the entry. */
static void
expire(struct cached *c)
{
	on_failure(c, CALL_ERROR, ERR_ACL_NOT_FOUND);
}

static void
on_token(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct cached		*c = arg;
	struct acl_authorized	 a;

	(void)error;
	c->token_call = NULL;
	if (status != CALL_OK || schema_decode_all(&acl_authorized_schema, body,
	    len, &a, NULL) == -1)
		return;
	/* There is no accessor if acl.down_policy has decided. */
	if (!str_empty(a.accessor)) {
		c->token_known = true;
		c->expires_ns = a.expires_ns;
	}
	schema_clear(&acl_authorized_schema, &a);
}

/* A token's expiry never changes, but the default token can be replaced. */
static void
read_expiry(struct cached *c)
{
	struct apid		*a = c->cache->apid;
	struct acl_authorize	 q = { .datacenter = a->agent.datacenter };

	if (a->http.acl && c->token_call == NULL &&
	    (!c->token_known || str_empty(c->asker.token)))
		c->token_call = rpc_call_start(a, &c->asker, PROC_CATALOGD,
		    "Agent.Authorize", &acl_authorize_schema, &q, FETCH_MS,
		    on_token, c, NULL);
}

/* The duration, or all of the time there was. */
static uint64_t
min_ms(int64_t ns, uint64_t now)
{
	uint64_t	ms = (uint64_t)(ns / NS_PER_MS);

	return ms < now ? ms : now;
}

/* Replaces the body, unless the verdict is against the response. */
static enum query_verdict
take(struct cached *c, const uint8_t *body, size_t len)
{
	struct query_meta	meta;
	struct rbuf		rb;
	enum query_verdict	verdict = QUERY_USE;
	uint64_t		now = ev_now(c->cache->apid->ev);
	bool			corrected;

	rb_init(&rb, body, len);
	(void)schema_decode(&query_meta_schema, &rb, &meta);	/* or zero */
	/* Without an index the servers could not be asked for news. */
	c->once = c->once || meta.index == 0;
	corrected = str_equal(meta.consistency_level, CONSISTENCY_AGENTS);
	if (corrected)
		query_loop_adopt(&c->loop, meta.index);
	else if (!c->once)
		verdict = QUERY_LOOP_ACCEPT(&c->loop, &meta);
	if (verdict >= QUERY_USE) {
		keep(c, body, len);
		c->index = meta.index;
		c->degraded = corrected && !meta.known_leader;
		c->true_ms = c->once ? now : 0;
		/* Without a server catalogd has the last answer. */
		if (!c->once && !meta.known_leader && meta.last_contact > 0)
			c->true_ms = now - min_ms(meta.last_contact, now);
	}
	schema_clear(&query_meta_schema, &meta);
	return verdict;
}

/*
 * A response in degraded mode can have a server's index with older rows.  A
 * caller with that index gets the new rows now, or soon if it is between two
 * requests.
 */
static void
end_outage(struct cached *c, uint64_t now)
{
	c->doubted_index = c->index;
	c->doubt_end_ms = now + DOUBT_MS;
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct cached		*c = arg;
	struct cache		*cache = c->cache;
	struct waiter		*w, *next;
	enum query_verdict	 verdict;
	uint64_t		 now = ev_now(cache->apid->ev);
	uint64_t		 before = c->loop.index;
	uint64_t		 old_acl = c->loop.acl_version;
	const uint64_t		 degraded_index = c->degraded ? c->index : 0;
	bool			 other_rows;

	c->call = NULL;
	if (status != CALL_OK) {
		on_failure(c, status, error);
		return;
	}
	if ((verdict = take(c, body, len)) < QUERY_USE) {
		fetch_later(c);
		return;
	}
	read_expiry(c);
	other_rows = verdict == QUERY_RESTART ||
	    (old_acl != 0 && c->loop.acl_version != 0 &&
	    c->loop.acl_version != old_acl);
	if (!c->degraded && degraded_index != 0 && c->index == degraded_index) {
		end_outage(c, now);
		other_rows = true;
	}
	for (w = TAILQ_FIRST(&c->waiters); w != NULL; w = next) {
		next = TAILQ_NEXT(w, entry);
		if (w->index == 0 || c->index != w->index || c->once ||
		    other_rows)
			waiter_serve(w);
	}
	if (len > BODY_KEPT_MAX && TAILQ_EMPTY(&c->waiters))
		cached_free(c);
	else if (!c->once && c->index == before &&
	    now - c->asked_ms < HASTE_MS) {
		c->retry_ms = now + HASTE_MS;
		ev_timer_set(cache->sweep, 0);
	} else if (!c->once)
		fetch(c);
	make_fit(cache);
}

/*
 * Returns the wait time of a blocking query.  It is short unless a server ends
 * it when the permissions change.  No server knows of a new default token.
 */
static int64_t
follow_ns(const struct cached *c)
{
	/* The return of a leader does not wake a query. */
	if (c->true_ms != 0)
		return FOLLOW_AGED_NS;
	if (c->cache->apid->http.acl && (str_empty(c->asker.token) ||
	    c->loop.acl_version <= ACL_VERSION_UNTRACKED))
		return FOLLOW_ACL_NS;
	return FOLLOW_NS;
}

/* Asks catalogd: for the answer, or, when there is one, for the next. */
static void
fetch(struct cached *c)
{
	struct apid	*a = c->cache->apid;
	bool		 follow = c->loop.index > 0 && !c->once;
	int64_t		 wait = follow ? follow_ns(c) : 0;
	struct query_head next = { 0 };

	if (!c->once) {
		QUERY_LOOP_FILL(&c->loop, &next);
		OPTION(bool, c->schema, c->q, "AllowStale") = next.allow_stale;
		OPTION(bool, c->schema, c->q, "RequireConsistent") =
		    next.require_consistent;
	}
	OPTION(uint64_t, c->schema, c->q, "MinQueryIndex") =
	    next.min_query_index;
	OPTION(uint64_t, c->schema, c->q, HISTORY_ID_KEY) = next.history_id;
	OPTION(uint64_t, c->schema, c->q, ACL_VERSION_KEY) = next.acl_version;
	OPTION(int64_t, c->schema, c->q, "MaxQueryTime") = wait;
	c->asked_ms = ev_now(a->ev);
	c->call = rpc_call_start(a, &c->asker, PROC_CATALOGD, c->method,
	    c->schema, c->q, FETCH_MS + (uint64_t)(wait / NS_PER_MS) * 17 / 16,
	    on_answer, c, NULL);
}

/* ---- asking ---- */

/* Can a request with this ?index be answered at once? */
static bool
usable(const struct cached *c, uint64_t index, uint64_t now)
{
	if (!c->have)
		return false;
	if (c->once)
		return now - c->true_ms <
		    (c->cache->apid->http.acl ? ONCE_ACL_MS : ONCE_MS);
	return index == 0 || c->index != index;
}

void
cache_ask(struct request *r, const char *method, struct schema *schema,
    void *q, enum cache_mode mode, answered_fn *fn)
{
	struct cache	*cache = cache_of(r->apid);
	uint64_t	*index_at = &OPTION(uint64_t, schema, q,
			    "MinQueryIndex");
	int64_t		*wait_at = &OPTION(int64_t, schema, q, "MaxQueryTime");
	uint64_t	 index = *index_at;
	int64_t		 wait = *wait_at;
	struct cached	*c;
	struct wbuf	 key;

	*index_at = 0;
	*wait_at = 0;
	wb_init(&key, 0);
	schema_encode(schema, q, &key);
	c = find(cache, &r->asker, method, &key);
	if (c != NULL && is_expired(c)) {
		expire(c);
		c = NULL;
	}
	if (c == NULL && !make_room(cache)) {
		wb_free(&key);
		*index_at = index;
		*wait_at = wait;
		ask_catalogd(r, method, schema, q, fn);
		return;
	}
	if (c == NULL) {
		c = xcalloc(1, sizeof(*c));
		c->cache = cache;
		c->method = method;
		c->schema = schema;
		c->once = mode == CACHE_ONCE;
		c->idle_max_ms = mode == CACHE_LASTING ? LASTING_IDLE_MS :
		    IDLE_MS;
		asker_copy(&c->asker, &r->asker);
		query_loop_init(&c->loop,
		    OPTION(bool, schema, q, "AllowStale") ?
		    &stale_pace : &leader_pace);
		c->q = xcalloc(1, schema->size);
		schema_copy(schema, c->q, q);
		c->key = key;
		wb_init(&c->body, 0);
		TAILQ_INIT(&c->waiters);
		cache->n++;
		if (!ev_timer_pending(cache->sweep))
			ev_timer_set(cache->sweep, SWEEP_MS);
	} else {
		wb_free(&key);
		TAILQ_REMOVE(&cache->entries, c, entry);
	}
	TAILQ_INSERT_HEAD(&cache->entries, c, entry);
	c->used_ms = ev_now(r->apid->ev);
	if (usable(c, index, c->used_ms)) {
		serve(r, fn, c, true);
		return;
	}
	if (index == c->doubted_index && c->used_ms < c->doubt_end_ms &&
	    (wait <= 0 || wait > DOUBT_WAIT_NS))
		wait = DOUBT_WAIT_NS;
	waiter_new(r, c, fn, c->have && !c->once ? index : 0, wait);
	if (c->call == NULL)
		fetch(c);
}
