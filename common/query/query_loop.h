/*
 * The rules for repeating a blocking query: the backoff, the index, the history
 * ID and the version of the token's permissions.  This module does no I/O.  Its
 * user owns the request and a timer:
 *
 *	to send:	QUERY_LOOP_FILL(&loop, &request);
 *	on a response:	if (QUERY_LOOP_ACCEPT(&loop, &response) >= QUERY_USE)
 *				replace the copy;
 *	on an error:	query_loop_failed(&loop);
 *	after either:	ev_timer_set(timer, query_loop_delay_ms(&loop, rng));
 *
 * A stale read with a lower index or another history ID can come from a server
 * that lags, or from a restored cluster.  Only the leader knows which, so
 * the next request is a consistent read.  While there is no leader, the loop
 * continues with stale reads and the copy stays.
 */
#ifndef COMMON_QUERY_QUERY_LOOP_H
#define COMMON_QUERY_QUERY_LOOP_H

#include <stdbool.h>
#include <stdint.h>

struct rng;

struct query_pace {
	uint32_t	 gap_ms;	/* after each response */
	/* The backoff doubles between these.  Jitter takes off up to half. */
	uint32_t	 retry_min_ms, retry_max_ms;
	/*
	 * If true, any server may respond.  Otherwise every result is used,
	 * because it comes from the leader or from a source that has no other.
	 */
	bool		 stale;
};

/* Users may read the fields.  It owns no memory. */
struct query_loop {
	const struct query_pace *pace;
	uint64_t	 index;		/* for the next request; 0: no wait */
	uint64_t	 newest;	/* the index of the copy; 0: no copy */
	uint64_t	 history_id;	/* of the copy, or HISTORY_ID_UNKNOWN */
	uint64_t	 acl_version;	/* of the last response; 0: none */
	unsigned	 failures;	/* errors in a row */
	unsigned	 doubts;	/* stale results in a row not used */
	bool		 consistent;	/* the next request is for the leader */
	bool		 outdated;	/* see query_loop_invalidate() */
};

enum query_verdict {
	QUERY_DROP,	/* Ignore the result.  The next one will decide. */
	QUERY_KEEP,	/* The same, but there is no leader: serve the copy. */
	QUERY_USE,	/* Replace the copy, even if the index is the same. */
	QUERY_RESTART	/* The same, and forget all about the old history. */
};

/* The pace is borrowed. */
void query_loop_init(struct query_loop *, const struct query_pace *);

/* Call this for each request, unless QUERY_LOOP_FILL() does. */
void query_loop_begin(struct query_loop *);
/* Returns true if the next request is a stale read. */
bool query_loop_stale(const struct query_loop *);
/* Begins a request, and sets the QUERY_OPTIONS that the loop decides. */
#define QUERY_LOOP_FILL(loop, request) do {				\
	query_loop_begin(loop);						\
	(request)->min_query_index = (loop)->index;			\
	(request)->history_id = (loop)->history_id;			\
	(request)->acl_version = (loop)->acl_version;			\
	(request)->allow_stale = query_loop_stale(loop);		\
	(request)->require_consistent = (loop)->consistent;		\
} while (0)

/* Ends a request that succeeded.  history_id is 0 if the response has none. */
enum query_verdict query_loop_accept(struct query_loop *, uint64_t index,
    uint64_t history_id, bool known_leader);
/*
 * The same for a struct with QUERY_META.  The next request then also returns at
 * once if the token's permissions have changed since this response.
 */
#define QUERY_LOOP_ACCEPT(loop, response)				\
	((loop)->acl_version = (response)->acl_version,			\
	    query_loop_accept((loop), (response)->index,		\
	    (response)->history_id, (response)->known_leader))
/*
 * Ends a request with a result that the agent has made in degraded mode.  Use
 * it: its index cannot be compared with that of a server.
 */
void query_loop_adopt(struct query_loop *, uint64_t index);
/*
 * Ends a request that failed.  The next one does not block, because a server
 * without a history ID may have been restored meanwhile.
 */
void query_loop_failed(struct query_loop *);
/*
 * Call this when something else that the copy depends on has changed, such as
 * the token or the user's own store.  The result of a running request is then
 * dropped.  The next request does not block, and the backoff starts over.
 */
void query_loop_invalidate(struct query_loop *);

/*
 * Returns a wait time for a small copy that must notice a restore soon.
 * It is short if the servers send no history ID.
 */
uint64_t query_loop_wait_ms(const struct query_loop *);
/* Returns the delay before the next request. */
uint64_t query_loop_delay_ms(const struct query_loop *, struct rng *);
/*
 * Returns the delay after that many failures in a row, for other retries.  It
 * has no jitter if the generator is NULL.
 */
uint64_t query_backoff_ms(const struct query_pace *, unsigned failures,
    struct rng *);

#endif
