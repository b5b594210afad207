/*
 * A feed keeps one mirror current: with a change stream if it may use one, and
 * otherwise with a blocking query.
 */
#ifndef CATALOGD_MIRROR_FEED_H
#define CATALOGD_MIRROR_FEED_H

#include "catalogd/mirror/channel.h"
#include "catalogd/mirror/mirror.h"
#include "common/base/rng.h"

struct feed;

/* Starts a call to a server.  The callback never runs from within. */
typedef void *feed_call_fn(const char *method, const uint8_t *body, size_t len,
    uint64_t timeout_ms, call_fn *, void *fn_arg, void *arg);

struct feed_usage {
	size_t		memory, memory_max;	/* bytes in streamed mirrors */
	uint64_t	overflows;	/* streams that memory_max has ended */
	uint64_t	failures;	/* streams that could not start */
};

/* What all feeds share.  Their owner fills it in. */
struct feeds {
	struct ev		*ev;
	struct channel		*channel;
	feed_call_fn		*call;
	void			 (*cancel)(void *call, void *arg);
	void			*arg;
	struct rng		 rng;
	struct feed_usage	 usage;
};

enum feed_news {
	FEED_CHANGED,	/* the mirror is live, and may have a new index */
	FEED_RESET,	/* the result may differ, though the index does not */
	FEED_LEADERLESS, /* the stream waits for an election */
	FEED_FAILED	/* the mirror will not be live soon */
};

/* None of these may free the feed, and row() must not call it at all. */
struct feed_ops {
	/* Returns the token for the next request (borrowed). */
	const char	*(*token)(void *arg);
	/* Returns false if a subscription has to wait for feed_proceed(). */
	bool		 (*prepare)(void *arg);
	/* Returns false if the rows of a response must not be used. */
	bool		 (*accept)(const struct query_meta *, size_t len,
			    void *arg);
	list_row_fn	*row;
	void		 (*current)(const struct query_meta *, void *arg);
	void		 (*failed)(enum call_status, const char *, void *arg);
	/* Reports on the stream.  It comes before current(). */
	void		 (*news)(enum feed_news, void *arg);
};

struct feed_mode {
	bool	 query;		/* without a stream, use blocking queries */
	bool	 stream;	/* it may subscribe */
	bool	 shared;	/* its token must be able to read all rows */
};

/*
 * The query, whose token is not used, and the ops are borrowed.  The feed
 * starts with the rows of the mirror, unless that is NULL.  It stays idle until
 * it has a mode.  Only feed_empty() and feed_interrupt() report from within.
 */
struct feed *feed_new(struct feeds *, const struct list_query *,
    const struct mirror *, const struct feed_ops *, void *arg);
void feed_free(struct feed *);
void feed_set_mode(struct feed *, struct feed_mode);
struct mirror *feed_mirror(struct feed *);
/* Removes all rows, and reports them to row(). */
void feed_empty(struct feed *);

/* Starts no request for that long.  0 ends an earlier pause. */
void feed_delay(struct feed *, uint64_t ms);
/* Ends the stream or the query, and continues with a query without an index. */
void feed_refresh(struct feed *);
/* Ends the backoffs. */
void feed_retry(struct feed *);
/* Has it subscribe after its backoff, even if it makes no queries. */
void feed_pull(struct feed *);
/* Returns true if it has a stream, or will subscribe soon if it is pulled. */
bool feed_is_usable(const struct feed *);
/* Has it subscribe after that time, and make no query before. */
void feed_subscribe_in(struct feed *, uint64_t ms);
/* Sends the subscription that prepare() has held back, if there is one. */
void feed_proceed(struct feed *);
/* Acts as if the server had ended the stream, if any.  It may run news(). */
void feed_interrupt(struct feed *, enum grpc_status, const char *why);

#endif
