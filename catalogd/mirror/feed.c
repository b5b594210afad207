/*
 * Feeds: when a client subscribes, and what happens when a stream ends.
 *
 *	idle --reader--> waiting --timer--> loading --snapshot--> live
 *	  ^                 ^                  |                    |
 *	  |                 +------------------|-- stream is lost --+
 *	  +------ failure ---------------------+-- reset by server -+
 *
 * Readers stay attached while a lost stream is resumed.  After a failure they
 * go to the servers, and only a later reader starts the next attempt.
 */
#include <bsd/sys/tree.h>

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/mirror/feed.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"

#define UNUSED_MS	60000
#define SILENCE_MS	10000	/* allowed between the events of a snapshot */
/* The backoff doubles.  Readers wait only for the first. */
#define BACKOFF_MIN_MS	500
#define BACKOFF_MAX_MS	60000

struct feed {
	RB_ENTRY(feed)		 entry;
	struct feeds		*feeds;
	char			*service, *token;
	struct mirror		 mirror;
	enum feed_mark		 mark;
	size_t			 charged;	/* bytes in feeds->usage */
	struct channel_call	*call;		/* NULL: idle or waiting */
	TAILQ_HEAD(, feed_reader) readers;
	uint64_t		 old_index, old_digest;	/* before this stream */
	uint64_t		 min_index;	/* for taking readers */
	uint64_t		 backoff_ms;	/* 0 after a success */
	uint64_t		 retry_ms;	/* earliest next attempt */
	struct ev_timer		*timer;		/* ends waiting or loading */
	struct ev_timer		*unused;
};

struct feeds {
	struct ev		*ev;
	struct channel		*channel;
	struct rng		 rng;
	RB_HEAD(feed_tree, feed) tree;
	struct feed_usage	 usage;		/* without nlive */
};

static int
feed_cmp(const struct feed *a, const struct feed *b)
{
	int	c = strcasecmp(a->service, b->service);

	return c != 0 ? c : strcmp(a->token, b->token);
}

RB_GENERATE_INTERNAL(feed_tree, feed, entry, feed_cmp,
    __attribute__((unused)) static)

static struct feed *
feed_find(struct feeds *all, const char *service, const char *token)
{
	struct feed	key;

	key.service = (char *)(uintptr_t)str_or(service, "");
	key.token = (char *)(uintptr_t)str_or(token, "");
	return RB_FIND(feed_tree, &all->tree, &key);
}

static void
notify(struct feed *f, enum feed_news news)
{
	struct feed_reader	*r, *next;

	TAILQ_FOREACH_SAFE(r, &f->readers, entry, next)
		r->notify(r, news);
}

/* Brings the total up to date after the mirror has changed. */
static void
charge(struct feed *f)
{
	f->feeds->usage.memory += f->mirror.bytes - f->charged;
	f->charged = f->mirror.bytes;
}

/* ---- the end of a stream ---- */

static void
unsubscribe(struct feed *f)
{
	if (f->call != NULL)
		channel_cancel(f->call);
	f->call = NULL;
	ev_timer_stop(f->timer);
	mirror_pause(&f->mirror);
	f->mark = MARK_UNKNOWN;
	f->min_index = 0;
	charge(f);
}

/* Ends the stream, and returns the random delay before the next attempt. */
static uint64_t
back_off(struct feed *f, const char *why)
{
	uint64_t	ms = f->backoff_ms * 2;

	log_debug("change stream of service %s: ended: %s", f->service, why);
	unsubscribe(f);
	f->backoff_ms = ms < BACKOFF_MIN_MS ? BACKOFF_MIN_MS :
	    ms > BACKOFF_MAX_MS ? BACKOFF_MAX_MS : ms;
	ms = f->backoff_ms / 2 +
	    rng_below(&f->feeds->rng, (uint32_t)f->backoff_ms / 2 + 1);
	f->retry_ms = ev_now(f->feeds->ev) + ms;
	return ms;
}

static void
fail(struct feed *f, const char *why)
{
	f->feeds->usage.failures++;
	(void)back_off(f, why);
	notify(f, FEED_FAILED);
}

/* The next attempt would end in the same way, so it comes late. */
static void
fail_for_long(struct feed *f, const char *why)
{
	log_warnx("change stream of service %s: %s; using blocking queries",
	    f->service, why);
	mirror_clear(&f->mirror);
	f->backoff_ms = BACKOFF_MAX_MS;
	fail(f, why);
}

static void
resume_soon(struct feed *f, const char *why)
{
	uint64_t	ms = back_off(f, why);

	if (!TAILQ_EMPTY(&f->readers))
		ev_timer_set(f->timer, ms);
}

static void
on_end(enum grpc_status status, const char *why, void *arg)
{
	struct feed	*f = arg;

	f->call = NULL;
	if (!f->mirror.live)
		fail(f, why);
	else if (status == GRPC_ABORTED) {
		(void)back_off(f, why);
		notify(f, FEED_RESET);
	} else
		resume_soon(f, why);
}

/* ---- events ---- */

/*
 * A lower index is from a server that is behind or was restored.  Other rows at
 * the same index mean that the permissions have changed.
 */
static enum feed_news
snapshot_news(const struct feed *f)
{
	if (f->mirror.index < f->old_index)
		return FEED_FAILED;
	return f->mirror.index == f->old_index &&
	    f->mirror.digest != f->old_digest ? FEED_RESET : FEED_CHANGED;
}

static void
on_message(const uint8_t *p, size_t n, void *arg)
{
	struct feed		*f = arg;
	struct feed_usage	*usage = &f->feeds->usage;
	bool			 was_live = f->mirror.live;
	int			 rc = mirror_apply(&f->mirror, p, n);

	charge(f);
	if (rc == -1)
		fail_for_long(f, "the server sent an invalid event");
	else if (usage->memory > usage->memory_max) {
		usage->overflows++;
		fail_for_long(f, "the memory limit for mirrors is reached");
	} else if (was_live)
		notify(f, FEED_CHANGED);
	else if (f->mirror.live) {
		ev_timer_stop(f->timer);
		f->backoff_ms = 0;
		notify(f, snapshot_news(f));
	} else
		ev_timer_set(f->timer, SILENCE_MS);
}

static const struct channel_call_ops call_ops = {
	.message = on_message, .end = on_end
};

static void
on_timer(void *arg)
{
	struct feed			*f = arg;
	struct subscribe_request	 req = {
		.topic = TOPIC_ROWS, .key = f->service, .token = f->token,
		.index = f->mirror.index, .digest = f->mirror.digest
	};

	if (f->call != NULL) {
		fail(f, "the server sends no snapshot");
		return;
	}
	f->old_index = req.index;
	f->old_digest = req.digest;
	f->call = channel_subscribe(f->feeds->channel, &req, &call_ops, f);
	ev_timer_set(f->timer, SILENCE_MS);
}

/* ---- readers ---- */

/*
 * The index of a service without instances rises without an event, whenever
 * another service disappears.  An empty mirror therefore takes no readers.
 */
bool
feed_attach(struct feeds *all, struct feed_reader *r, const char *service,
    const char *token)
{
	struct feed	*f = feed_find(all, service, token);
	uint64_t	 now = ev_now(all->ev);

	if (f == NULL || f->retry_ms > now + BACKOFF_MIN_MS ||
	    f->mirror.index < f->min_index ||
	    (f->mirror.live && f->mirror.nrows == 0))
		return false;
	if (f->call == NULL && !ev_timer_pending(f->timer))
		ev_timer_set(f->timer, f->retry_ms > now ?
		    f->retry_ms - now : 0);
	ev_timer_stop(f->unused);
	r->feed = f;
	TAILQ_INSERT_TAIL(&f->readers, r, entry);
	return true;
}

void
feed_detach(struct feed_reader *r)
{
	struct feed	*f = r->feed;

	if (f == NULL)
		return;
	r->feed = NULL;
	TAILQ_REMOVE(&f->readers, r, entry);
	if (TAILQ_EMPTY(&f->readers))
		ev_timer_set(f->unused, UNUSED_MS);
}

const struct mirror *
feed_mirror(const struct feed_reader *r)
{
	return r->feed->mirror.live ? &r->feed->mirror : NULL;
}

enum feed_mark *
feed_mark(const struct feed_reader *r)
{
	return &r->feed->mark;
}

void
feed_restart(const struct feed_reader *r)
{
	if (r->feed->mirror.live)
		resume_soon(r->feed, "it disagrees with a query");
}

void
feed_suspend(const struct feed_reader *r, uint64_t index)
{
	struct feed	*f = r->feed;

	f->min_index = index;
	notify(f, FEED_FAILED);
}

/* ---- the table ---- */

static void
feed_free(void *arg)
{
	struct feed	*f = arg;

	mirror_clear(&f->mirror);
	unsubscribe(f);
	RB_REMOVE(feed_tree, &f->feeds->tree, f);
	f->feeds->usage.nfeeds--;
	ev_timer_free(f->timer);
	ev_timer_free(f->unused);
	explicit_bzero(f->token, strlen(f->token));
	free(f->token);
	free(f->service);
	free(f);
}

void
feeds_add(struct feeds *all, const char *service, const char *token)
{
	struct feed	*f;

	if (feed_find(all, service, token) != NULL)
		return;
	if (all->usage.nfeeds == FEEDS_MAX) {
		all->usage.refused++;
		return;
	}
	f = xcalloc(1, sizeof(*f));
	f->feeds = all;
	f->service = xstrdup(str_or(service, ""));
	f->token = xstrdup(str_or(token, ""));
	TAILQ_INIT(&f->readers);
	f->timer = ev_timer_new(all->ev, on_timer, f);
	f->unused = ev_timer_new(all->ev, feed_free, f);
	ev_timer_set(f->unused, UNUSED_MS);
	RB_INSERT(feed_tree, &all->tree, f);
	all->usage.nfeeds++;
}

void
feeds_clear(struct feeds *all)
{
	struct feed	*f, *next;

	RB_FOREACH_SAFE(f, feed_tree, &all->tree, next) {
		notify(f, FEED_FAILED);
		feed_free(f);
	}
}

struct feed_usage
feeds_usage(const struct feeds *all)
{
	struct feed_usage	 usage = all->usage;
	struct feed_tree	 tree = all->tree;
	struct feed		*f;

	RB_FOREACH(f, feed_tree, &tree)
		usage.nlive += f->mirror.live;
	return usage;
}

struct feeds *
feeds_new(struct ev *ev, struct channel *channel, size_t memory_max,
    uint64_t seed)
{
	struct feeds	*all = xcalloc(1, sizeof(*all));

	all->ev = ev;
	all->channel = channel;
	rng_seed(&all->rng, seed);
	RB_INIT(&all->tree);
	all->usage.memory_max = memory_max;
	return all;
}

void
feeds_free(struct feeds *all)
{
	feeds_clear(all);
	free(all);
}
