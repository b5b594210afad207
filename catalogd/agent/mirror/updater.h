/*
 * An updater keeps one row set current: with a change stream if it may use one,
 * and otherwise with a blocking query.
 */
#ifndef CATALOGD_MIRROR_UPDATER_H
#define CATALOGD_MIRROR_UPDATER_H

#include "catalogd/agent/mirror/channel.h"
#include "catalogd/agent/mirror/rowset.h"
#include "common/base/rng.h"

struct updater;

/* Starts a call to a server.  The callback never runs from within. */
typedef void *updater_call_fn(const char *method, const uint8_t *body,
    size_t len, uint64_t timeout_ms, call_fn *, void *fn_arg, void *arg);

struct updater_usage {
	size_t		memory, memory_max;	/* bytes in streamed row sets */
	uint64_t	overflows;	/* streams that memory_max has ended */
	uint64_t	failures;	/* streams that could not start */
};

/* What all updaters share.  Their owner fills it in. */
struct updaters {
	struct ev		*ev;
	struct channel		*channel;
	updater_call_fn		*call;
	void			 (*cancel)(void *call, void *arg);
	void			*arg;
	struct rng		 rng;
	struct updater_usage	 usage;
};

enum update_news {
	UPDATE_CHANGED,	/* the row set is live, and may have a new index */
	UPDATE_RESET,	/* the result may differ, though the index does not */
	UPDATE_LEADERLESS, /* the stream's server has no leader */
	UPDATE_FAILED	/* the row set will not be live soon */
};

/* None of these may free the updater, and row() must not call it at all. */
struct updater_ops {
	/* Returns the token for the next request (borrowed). */
	const char	*(*token)(void *arg);
	/* Returns false if a subscription has to wait for updater_proceed(). */
	bool		 (*prepare)(void *arg);
	/* Returns false if the rows of a response must not be used. */
	bool		 (*accept)(const struct query_meta *, size_t len,
			    void *arg);
	list_row_fn	*row;
	void		 (*current)(const struct query_meta *, void *arg);
	void		 (*failed)(enum call_status, const char *, void *arg);
	/* Reports on the stream.  It comes before current(). */
	void		 (*news)(enum update_news, void *arg);
};

struct updater_mode {
	bool	 query;		/* without a stream, use blocking queries */
	bool	 stream;	/* it may subscribe */
	bool	 shared;	/* its token must be able to read all rows */
};

/*
 * The query, whose token is not used, and the ops are borrowed.  The updater
 * starts with the rows of the row set, unless that is NULL.  It stays idle
 * until it has a mode.  Only updater_empty() and updater_interrupt() report
 * from within.
 */
struct updater *updater_new(struct updaters *, const struct list_query *,
    const struct rowset *, const struct updater_ops *, void *arg);
void updater_free(struct updater *);
void updater_set_mode(struct updater *, struct updater_mode);
struct rowset *updater_rowset(struct updater *);
/* Removes all rows, and reports them to row(). */
void updater_empty(struct updater *);

/* Starts no request for that long.  0 ends an earlier pause. */
void updater_delay(struct updater *, uint64_t ms);
/* Ends the stream or the query, and continues with a query without an index. */
void updater_refresh(struct updater *);
/* Ends the backoffs. */
void updater_retry(struct updater *);
/* Makes it subscribe after its backoff, even if it makes no queries. */
void updater_pull(struct updater *);
/* Returns true if it has a stream, or will subscribe soon if it is pulled. */
bool updater_is_usable(const struct updater *);
/* Makes it subscribe after that time, and send no query before then. */
void updater_subscribe_in(struct updater *, uint64_t ms);
/* Sends the subscription that prepare() has held back, if there is one. */
void updater_proceed(struct updater *);
/* Acts as if the server had ended the stream, if any.  It may run news(). */
void updater_interrupt(struct updater *, enum grpc_status, const char *why);

#endif
