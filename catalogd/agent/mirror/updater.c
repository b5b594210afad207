/*
 * Updaters: when to subscribe, when to query, and what follows if either ends.
 *
 *	query --response, and it may stream--> loading --snapshot--> live
 *	  ^                                     |   ^                  |
 *	  +------------- failure ---------------+   +-- stream is lost +
 *	  +------------------------ reset by the server ---------------+
 *
 * An updater has a stream or a query, never both.  Only queries report errors
 * to the readers, so an outage looks the same whether or not a list was
 * streamed.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mirror/updater.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/privsep/log_budget.h"
#include "common/query/query_loop.h"
#include "common/types/errors.h"

#define WAIT_MS		600000	/* of a blocking query */
#define TIMEOUT_MS	660000	/* that, the server's jitter, and a margin */
#define SILENCE_MS	10000	/* allowed between the events of a snapshot */
#define ROWS_PER_MS	100	/* a longer list is queried less often */
#define EXTERNAL_GAP_MS	1000	/* every agent may query the external lists */
/* A lost stream is worth these attempts, because a query brings every row. */
#define REDIALS		2	/* at once, if a server refuses the connection */
#define REDIAL_MS	1000	/* within this time */
#define ELECTION_TRIES	24	/* for 9 s, while there is no leader */
#define LONG_FAILURES	8	/* enough for the longest backoff */

static const struct query_pace query_pace = {
	.gap_ms = 20, .retry_min_ms = 500, .retry_max_ms = 10000, .stale = true
};
static const struct query_pace stream_pace = {
	.retry_min_ms = 500, .retry_max_ms = 60000
};

struct updater {
	struct updaters			*all;
	const struct list_query		*query;
	const struct updater_ops	*ops;
	void				*arg;
	struct rowset		 rowset;
	struct query_loop		 loop;
	void				*call;		/* the query; NULL: none */
	struct channel_call		*stream;	/* NULL: none is requested */
	struct ev_timer			*timer;
	size_t				 charged;	/* bytes in all->usage */
	uint64_t			 called_ms;	/* start of the last request */
	/* The earliest times for a query, a subscription, and either. */
	uint64_t		 query_ms, stream_ms, start_ms;
	unsigned		 failures;	/* of streams, in a row */
	unsigned		 redials, tries; /* that a lost stream has left */
	struct updater_mode	 mode;
	bool			 subscribed;	/* or waiting for prepare() */
	bool			 pulled;	/* see updater_pull() */
	bool			 urged;		/* see updater_subscribe_in() */
	bool			 afresh;	/* it must not resume */
};

static uint64_t
now_ms(const struct updater *f)
{
	return ev_now(f->all->ev);
}

/* Brings the total up to date.  A list that is queried has no limit. */
static void
charge(struct updater *f)
{
	struct updater_usage	*usage = &f->all->usage;
	size_t			 bytes = f->rowset.rows.bytes;

	/* A snapshot replaces the rows, so only the larger of them counts. */
	if (!f->rowset.input.whole)
		bytes += f->rowset.input.rows.bytes;
	else if (f->rowset.input.rows.bytes > bytes)
		bytes = f->rowset.input.rows.bytes;
	if (!f->subscribed && (f->mode.query || !f->mode.stream))
		bytes = 0;
	usage->memory += bytes - f->charged;
	f->charged = bytes;
}

/* ---- what comes next ---- */

/* After an error or a doubt, a query has to succeed first. */
static bool
wants_stream(const struct updater *f)
{
	return f->mode.stream &&
	    (f->mode.query ? f->loop.index != 0 || f->urged : f->pulled);
}

static void
schedule(struct updater *f)
{
	uint64_t	at = UINT64_MAX, now = now_ms(f);

	if (f->subscribed)
		return;
	if (f->mode.query && f->call == NULL)
		at = f->query_ms;
	if (wants_stream(f) && f->stream_ms < at)
		at = f->stream_ms;
	if (at < f->start_ms)
		at = f->start_ms;
	if (at == UINT64_MAX)
		ev_timer_stop(f->timer);
	else
		ev_timer_set(f->timer, at > now ? at - now : 0);
}

static void
cancel_query(struct updater *f)
{
	if (f->call != NULL)
		f->all->cancel(f->call, f->all->arg);
	f->call = NULL;
}

static void
unsubscribe(struct updater *f)
{
	if (f->stream != NULL)
		channel_cancel(f->stream);
	f->stream = NULL;
	f->subscribed = false;
	rowset_pause(&f->rowset);
	charge(f);
}

/* Confirms the rows, with the index that they have. */
static void
confirm(struct updater *f, struct query_meta meta)
{
	meta.index = f->rowset.index;
	meta.history_id = f->rowset.summary.history;
	meta.filtered = f->rowset.summary.filtered;
	f->ops->current(&meta, f->arg);
}

/* ---- blocking queries ---- */

static void
query_failed(struct updater *f, enum call_status status, const char *error)
{
	rowset_pause(&f->rowset);
	query_loop_failed(&f->loop);
	f->query_ms = now_ms(f) + query_loop_delay_ms(&f->loop, &f->all->rng);
	schedule(f);
	f->ops->failed(status, error, f->arg);
}

static void
pause_queries(struct updater *f)
{
	uint64_t	ms = query_loop_delay_ms(&f->loop, &f->all->rng);

	if (f->query->external && ms < EXTERNAL_GAP_MS)
		ms = EXTERNAL_GAP_MS;
	f->query_ms = f->called_ms + ms + f->rowset.input.rows.n / ROWS_PER_MS;
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct updater		*f = arg;
	struct query_meta	 meta;
	enum query_verdict	 verdict;

	f->call = NULL;
	if (status != CALL_OK) {
		query_failed(f, status, str_or(error, "no response"));
		return;
	}
	if (rowset_take_response(&f->rowset, body, len, &meta) == -1) {
		query_failed(f, CALL_ERROR, "malformed response from a server");
		return;
	}
	verdict = QUERY_LOOP_ACCEPT(&f->loop, &meta);
	if (verdict == QUERY_KEEP && f->rowset.index == 0) {
		query_failed(f, CALL_ERROR, ERR_NO_LEADER);
		return;
	}
	pause_queries(f);
	if (verdict >= QUERY_USE && !f->ops->accept(&meta, len, f->arg)) {
		query_loop_invalidate(&f->loop);
		verdict = QUERY_DROP;
	}
	if (verdict >= QUERY_USE)
		(void)rowset_apply(&f->rowset, false, f->ops->row, f->arg);
	rowset_pause(&f->rowset);
	schedule(f);
	if (verdict != QUERY_DROP)
		confirm(f, meta);
}

static void
send_query(struct updater *f)
{
	const struct kind	*kind = kind_get(f->query->kind);
	struct kind_options	 options = {
		.token = f->ops->token(f->arg),
		.max_query_time = WAIT_MS * NS_PER_MS
	};
	union kind_request	 req;
	struct wbuf		 w;

	QUERY_LOOP_FILL(&f->loop, &options);
	kind_request(f->query, &options, &req);
	wb_init(&w, 0);
	schema_encode(kind->request, &req, &w);
	f->called_ms = now_ms(f);
	f->call = f->all->call(kind->method, w.p, w.len, TIMEOUT_MS,
	    on_response, f, f->all->arg);
	wb_free(&w);
}

/* ---- the end of a stream ---- */

static void
back_off(struct updater *f, const char *why)
{
	log_debug("change stream of %s %s: ended: %s",
	    kind_get(f->query->kind)->noun, f->query->name, why);
	unsubscribe(f);
	if (f->failures < LONG_FAILURES)
		f->failures++;
	f->stream_ms = now_ms(f) +
	    query_backoff_ms(&stream_pace, f->failures, &f->all->rng);
}

static void
fail(struct updater *f, const char *why)
{
	f->all->usage.failures++;
	back_off(f, why);
	f->pulled = false;
	f->redials = f->tries = 0;
	f->query_ms = 0;
	schedule(f);
	f->ops->news(UPDATE_FAILED, f->arg);
}

/* The next attempt would end in the same way, so it comes late. */
static void
fail_for_long(struct updater *f, const char *why)
{
	log_owned(LOG_ACCEPTED, str_or(f->query->name, ""), ev_now(f->all->ev),
	    LOG_L_WARN, "change stream of %s %s: %s; using blocking queries",
	    kind_get(f->query->kind)->noun, f->query->name, why);
	if (!f->mode.query)
		rowset_clear(&f->rowset, f->ops->row, f->arg);
	f->failures = LONG_FAILURES;
	fail(f, why);
}

/* Returns false if a subscription that has failed is not worth another. */
static bool
try_again(struct updater *f, const char *why)
{
	bool	election = err_is_no_leader(why);

	if (election ? f->tries == 0 :
	    f->redials == 0 || now_ms(f) > f->called_ms + REDIAL_MS)
		return false;
	unsubscribe(f);
	if (!election) {
		f->redials--;
		updater_subscribe_in(f, 0);
		return true;
	}
	f->tries--;
	updater_subscribe_in(f, query_backoff_ms(&stream_pace, 1,
	    &f->all->rng));
	f->ops->news(UPDATE_LEADERLESS, f->arg);
	return true;
}

/*
 * A reset follows a restore or a change of permissions.  A query finds out
 * which.  The rows of a shared updater depend on no token, so it just
 * subscribes again, and a reset concerns only the users whose grants have ended
 * with it.
 */
void
updater_interrupt(struct updater *f, enum grpc_status status, const char *why)
{
	bool	reset = status == GRPC_ABORTED && !f->mode.shared;

	if (!f->subscribed)
		return;
	if (!f->rowset.live) {
		if (status != GRPC_UNAVAILABLE || !try_again(f, why))
			fail(f, why);
		return;
	}
	back_off(f, why);
	if (reset) {
		query_loop_invalidate(&f->loop);
		f->query_ms = 0;
	} else
		f->query_ms = f->stream_ms;
	schedule(f);
	if (reset)
		f->ops->news(UPDATE_RESET, f->arg);
}

static void
on_end(enum grpc_status status, const char *why, void *arg)
{
	struct updater	*f = arg;

	f->stream = NULL;
	updater_interrupt(f, status, why);
}

/* ---- events ---- */

static void
on_leaderless(void *arg)
{
	struct updater	*f = arg;

	f->ops->news(UPDATE_LEADERLESS, f->arg);
}

/* Returns false if the input is older than the rows, or of another history. */
static bool
continues_history(struct updater *f)
{
	const struct rowset	*m = &f->rowset;

	f->loop.consistent = false;
	f->loop.acl_version = m->input.summary.permissions;
	query_loop_begin(&f->loop);
	return query_loop_accept(&f->loop, m->input.index,
	    m->input.summary.history,
	    channel_freshness(f->all->channel).known_leader) >= QUERY_USE;
}

static void
apply_input(struct updater *f)
{
	struct rowset		*m = &f->rowset;
	uint64_t		 old_index = m->index;
	enum update_news	 news = UPDATE_CHANGED;

	if (!m->live && f->mode.shared && !m->input.summary.granted) {
		fail(f, "its token has lost permissions");
		return;
	}
	if (!continues_history(f)) {
		if (f->mode.query) {
			fail(f, "the server is behind, or was restored");
			return;
		}
		/* Each waiting call has its own index, and asks a server. */
		query_loop_init(&f->loop, &query_pace);
		(void)continues_history(f);
		news = UPDATE_RESET;
	}
	if (rowset_apply(m, true, f->ops->row, f->arg) && m->index == old_index)
		news = UPDATE_RESET;
	charge(f);
	f->failures = 0;
	f->redials = REDIALS;
	f->tries = ELECTION_TRIES;
	f->afresh = false;
	ev_timer_set(f->timer, WAIT_MS);
	f->ops->news(news, f->arg);
	if (m->live)
		confirm(f, channel_freshness(f->all->channel));
}

static void
on_message(const uint8_t *p, size_t n, void *arg)
{
	struct updater		*f = arg;
	struct updater_usage	*usage = &f->all->usage;
	enum rowset_step	 step = rowset_take_event(&f->rowset, p, n);

	charge(f);
	if (step == ROWSET_INVALID)
		fail_for_long(f, "the server sent an invalid event");
	else if (usage->memory > usage->memory_max) {
		usage->overflows++;
		fail_for_long(f, "the memory limit for mirrors is reached");
	} else if (step == ROWSET_DIFFERENT) {
		unsubscribe(f);
		f->afresh = true;
		updater_subscribe_in(f, 0);
	} else if (step == ROWSET_COMPLETE)
		apply_input(f);
	else
		ev_timer_set(f->timer, SILENCE_MS);
}

void
updater_proceed(struct updater *f)
{
	static const struct channel_call_ops ops = {
		.message = on_message, .end = on_end,
		.leaderless = on_leaderless
	};
	struct subscribe_request	req = {
		.topic = kind_get(f->query->kind)->topic,
		.key = (char *)(uintptr_t)kind_topic_key(f->query)
	};

	if (!f->subscribed || f->stream != NULL)
		return;
	req.token = (char *)(uintptr_t)f->ops->token(f->arg);
	rowset_subscribe(&f->rowset, !f->afresh, &req);
	f->stream = channel_subscribe(f->all->channel, &req, &ops, f);
	ev_timer_set(f->timer, SILENCE_MS);
}

/* Grants wait for a leader, so they delay the queries only once per outage. */
static void
subscribe(struct updater *f)
{
	cancel_query(f);
	f->subscribed = true;
	f->urged = false;
	f->called_ms = now_ms(f);
	ev_timer_set(f->timer, SILENCE_MS);
	if (f->ops->prepare(f->arg))
		updater_proceed(f);
	else if (f->tries == 0 &&
	    !channel_freshness(f->all->channel).known_leader)
		fail(f, ERR_NO_LEADER);
}

/* A quiet stream confirms its rows as often as a blocking query would. */
static void
on_timer(void *arg)
{
	struct updater	*f = arg;
	uint64_t	 now = now_ms(f);

	if (f->rowset.live) {
		ev_timer_set(f->timer, WAIT_MS);
		confirm(f, channel_freshness(f->all->channel));
	} else if (f->subscribed)
		fail(f, "the server sends no snapshot");
	else if (wants_stream(f) && f->stream_ms <= now)
		subscribe(f);
	else {
		if (f->mode.query && f->call == NULL && f->query_ms <= now)
			send_query(f);
		schedule(f);
	}
}

/* ---- the owner's side ---- */

struct updater *
updater_new(struct updaters *all, const struct list_query *query,
    const struct rowset *from, const struct updater_ops *ops, void *arg)
{
	struct updater	*f = xcalloc(1, sizeof(*f));

	f->all = all;
	f->query = query;
	f->ops = ops;
	f->arg = arg;
	f->rowset.kind = query->kind;
	f->timer = ev_timer_new(all->ev, on_timer, f);
	query_loop_init(&f->loop, &query_pace);
	if (from != NULL && from->index != 0) {
		rowset_copy(&f->rowset, from);
		(void)query_loop_accept(&f->loop, from->index,
		    from->summary.history, true);
		query_loop_invalidate(&f->loop);
	}
	return f;
}

void
updater_free(struct updater *f)
{
	cancel_query(f);
	rowset_clear(&f->rowset, NULL, NULL);
	unsubscribe(f);
	ev_timer_free(f->timer);
	free(f);
}

void
updater_set_mode(struct updater *f, struct updater_mode mode)
{
	bool	was_idle = !f->mode.query && !f->rowset.live;
	bool	stream_ends = f->mode.stream && !mode.stream;

	f->mode = mode;
	/* The readers may need a confirmation, so the query must not wait. */
	if (was_idle || stream_ends)
		query_loop_invalidate(&f->loop);
	if (!mode.query || stream_ends)
		cancel_query(f);
	if (!mode.stream && f->subscribed)
		unsubscribe(f);
	charge(f);
	schedule(f);
}

struct rowset *
updater_rowset(struct updater *f)
{
	return &f->rowset;
}

void
updater_empty(struct updater *f)
{
	rowset_clear(&f->rowset, f->ops->row, f->arg);
	charge(f);
}

void
updater_delay(struct updater *f, uint64_t ms)
{
	f->start_ms = now_ms(f) + ms;
	schedule(f);
}

void
updater_refresh(struct updater *f)
{
	cancel_query(f);
	unsubscribe(f);
	query_loop_invalidate(&f->loop);
	f->urged = false;
	f->redials = f->tries = 0;
	f->query_ms = f->start_ms = 0;
	schedule(f);
}

static bool
backoff_ends_soon(const struct updater *f)
{
	return f->stream_ms <= now_ms(f) + stream_pace.retry_min_ms;
}

void
updater_retry(struct updater *f)
{
	if (f->loop.failures > 0)
		f->query_ms = 0;
	/* Streams come back one by one, because each may cost a snapshot. */
	if (!f->subscribed && !backoff_ends_soon(f)) {
		f->failures = 1;
		f->stream_ms = now_ms(f) +
		    query_backoff_ms(&stream_pace, 2, &f->all->rng);
	}
	schedule(f);
}

void
updater_pull(struct updater *f)
{
	f->pulled = true;
	schedule(f);
}

bool
updater_is_usable(const struct updater *f)
{
	return f->subscribed || (backoff_ends_soon(f) &&
	    (!f->mode.query || wants_stream(f)));
}

void
updater_subscribe_in(struct updater *f, uint64_t ms)
{
	f->urged = f->pulled = true;
	f->query_ms = f->stream_ms = now_ms(f) + ms;
	schedule(f);
}
