/*
 * The table of all lists, for the code that sets it up, and the waiters through
 * which blocking calls read it.  Other readers need only list.h.
 */
#ifndef CATALOGD_MIRROR_LIST_TABLE_H
#define CATALOGD_MIRROR_LIST_TABLE_H

#include <bsd/sys/queue.h>

#include "catalogd/agent/mirror/updater.h"

struct loop_report;

/* A list is streamed once a response for it has had this many bytes. */
#define LISTS_LARGE		8192
/* An eighth of limits.stream_memory replaces this if it is more. */
#define LISTS_MEMORY_MAX	((size_t)64 << 20)
/* Streamed lists, counted once per token: half of a server's limit per host. */
#define LISTS_STREAMED_MAX	4096

struct lists_env {
	updater_call_fn	*call;
	void		 (*cancel)(void *call, void *arg);
	channel_dial_fn	*dial;
	void		*arg;
	const char	*datacenter;	/* copied */
	size_t		 large;		/* as LISTS_LARGE */
	size_t		 memory_max;
};

/* They start without streams. */
struct lists *lists_new(struct ev *, const struct lists_env *, uint64_t seed);
/* All readers and waiters must have ended.  NULL is fine. */
void lists_free(struct lists *);
void lists_set_streams(struct lists *, bool offered);
/* Returns the connection (borrowed), to which the results of dials go. */
struct channel *lists_channel(const struct lists *);
/* Returns false while the server of the streams reports an outage. */
bool lists_have_leader(const struct lists *);
/* Adds the metrics, with the number of calls that waiters have served. */
void lists_metrics(struct lists *, uint64_t responses, struct strmap *);
/* Adds the use of the limits. */
void lists_report(const struct lists *, struct loop_report *);

/* ---- waiters ---- */

/* A waiter reads a copy only while a stream keeps it current. */
struct list_waiter {
	TAILQ_ENTRY(list_waiter) entry;
	struct list_user	*user;		/* NULL: not attached */
	/* May detach this waiter, and must do nothing else to the lists. */
	void			(*notify)(struct list_waiter *,
	    enum update_news);
};

/* Returns true if the servers can stream this list. */
bool lists_can_stream(const struct lists *, const struct list_query *);
/*
 * Reports the size of a server's response.  Waiters can attach to a large list
 * from then on, until it has had none for a minute.
 */
void lists_saw_response(struct lists *, const struct list_query *, size_t len);
/* Returns false if the list is not streamed, or cannot be used for now. */
bool waiter_attach(struct lists *, struct list_waiter *,
    const struct list_query *);
/* Does nothing if the waiter is not attached. */
void waiter_detach(struct list_waiter *);
/* Returns the waiter's row set, or NULL if it is not live. */
const struct rowset *waiter_rowset(const struct list_waiter *);
/* Returns the index of that row set, even if it is not live. */
uint64_t waiter_index(const struct list_waiter *);
/* Returns the version of the permissions under which it reads that row set. */
uint64_t waiter_permissions(const struct list_waiter *);
/* Subscribes again, because the stream of a live row set is in doubt. */
void waiter_restart(const struct list_waiter *);
/*
 * Reports that a live row set lags behind this index.  All of its waiters get
 * UPDATE_FAILED, and none can attach until it has caught up or its stream ends.
 */
void waiter_suspend(const struct list_waiter *, uint64_t index);

#endif
