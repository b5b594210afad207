/*
 * A feed is a client's subscription to one service with one token, and the
 * mirror that it keeps current.  All queries for that pair share it.
 */
#ifndef CATALOGD_MIRROR_FEED_H
#define CATALOGD_MIRROR_FEED_H

#include <bsd/sys/queue.h>

#include "catalogd/mirror/channel.h"
#include "catalogd/mirror/mirror.h"

#define FEEDS_MAX	4096	/* half of what a server allows one host */

struct feed;
struct feeds;

enum feed_news {
	FEED_CHANGED,	/* the mirror is live, and may have a new index */
	FEED_RESET,	/* the result may differ, though the index does not */
	FEED_FAILED	/* the mirror cannot serve this reader any more */
};

struct feed_reader {
	TAILQ_ENTRY(feed_reader) entry;
	struct feed		*feed;		/* NULL: not attached */
	/* May detach this reader, and must do nothing else to the feeds. */
	void			(*notify)(struct feed_reader *, enum feed_news);
};

/* Whether responses are marked as filtered by ACLs.  A query reports it. */
enum feed_mark { MARK_UNKNOWN, MARK_NONE, MARK_FILTERED };

struct feed_usage {
	size_t		nfeeds, nlive;
	size_t		memory, memory_max;	/* bytes in mirrors */
	uint64_t	refused;	/* feeds, because of FEEDS_MAX */
	uint64_t	overflows;	/* streams that memory_max has ended */
	uint64_t	failures;	/* streams that could not start */
};

/* The channel is borrowed. */
struct feeds *feeds_new(struct ev *, struct channel *, size_t memory_max,
    uint64_t seed);
/* No reader may be attached. */
void feeds_free(struct feeds *);
/* Removes all feeds.  Their readers get FEED_FAILED. */
void feeds_clear(struct feeds *);
struct feed_usage feeds_usage(const struct feeds *);
/*
 * Adds a feed, unless it exists or there are too many.  It subscribes when a
 * reader attaches, and is removed after a minute without one.
 */
void feeds_add(struct feeds *, const char *service, const char *token);

/* Returns false if there is no such feed, or if it cannot be used for now. */
bool feed_attach(struct feeds *, struct feed_reader *, const char *service,
    const char *token);
/* Does nothing if the reader is not attached. */
void feed_detach(struct feed_reader *);
/* Returns the reader's mirror, or NULL if it is not live. */
const struct mirror *feed_mirror(const struct feed_reader *);
/* Returns where readers keep the mark.  It is reset when the stream ends. */
enum feed_mark *feed_mark(const struct feed_reader *);
/* Subscribes again, because the stream of a live mirror is in doubt. */
void feed_restart(const struct feed_reader *);
/*
 * Reports that a live mirror lags behind this index.  All readers get
 * FEED_FAILED, and none can attach until it has caught up or its stream ends.
 */
void feed_suspend(const struct feed_reader *, uint64_t index);

#endif
