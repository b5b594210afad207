/*
 * See relay.h.  Each side is read while the other keeps up; the end of one side is
 * passed on as the end of the other's, so that half-closing works through it,
 * and an error on one ends both, by default at once.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/relay.h"

#define HIGH	(256u << 10)	/* queued on a side: its source is paused */
/* A side that has sent this much waits behind the others that have. */
#define BURST	(256u << 10)
#define TRANSIT_POLL_MAX_MS	1000

struct side {
	TAILQ_ENTRY(side) entry;	/* while it waits */
	struct relay	*relay;
	struct side	*other;
	struct stream	*stream;	/* NULL: over */
	uint64_t	*bytes;		/* counts its data, or NULL */
	size_t		 burst;		/* bytes since it last waited */
	bool		 waits;
	bool		 eof;		/* nothing more is relayed from it */
	bool		 failed;	/* its queue will never be sent */
};

struct relay {
	TAILQ_ENTRY(relay)	 entry;
	struct relays		*all;
	struct side		 net, local;
	struct ev_timer		*timer;
	bool			 moved;		/* since the timer was set */
	size_t			 queued;	/* when it was set */
	size_t			 high;		/* HIGH, or relay_limit() */
	uint64_t		 transit_ms;	/* waited in relay_close() */
	bool			 passes_errors;
	relay_fn		*ended;		/* or NULL */
	relay_response_fn	*responded;	/* NULL once it is called */
	void			*arg;
};
TAILQ_HEAD(relay_list, relay);

struct relays {
	struct ev		*ev;
	struct relay_list	 list;
	TAILQ_HEAD(, side)	 waiting;
	struct ev_timer		*next_turn;	/* NULL without relays_pace() */
	struct ev_job		*job;
	size_t			 n;
	uint64_t		 still_ms;
	bool			 owned;
};

static void
side_end_wait(struct side *side)
{
	if (side->waits)
		TAILQ_REMOVE(&side->relay->all->waiting, side, entry);
	side->waits = false;
	side->burst = 0;
}

void
relay_free(struct relay *r)
{
	side_end_wait(&r->net);
	side_end_wait(&r->local);
	ev_timer_free(r->timer);
	stream_free(r->net.stream);
	stream_free(r->local.stream);
	TAILQ_REMOVE(&r->all->list, r, entry);
	r->all->n--;
	free(r);
}

/* It has ended by itself. */
static void
relay_drop(struct relay *r)
{
	relay_fn	*ended = r->ended;
	void		*arg = r->arg;

	relay_free(r);
	if (ended != NULL)
		ended(arg);
}

static size_t
side_queued(const struct side *side)
{
	return side->failed ? 0 : stream_queued(side->stream);
}

static size_t
relay_queued(const struct relay *r)
{
	return side_queued(&r->net) + side_queued(&r->local);
}

static void
relay_watch(struct relay *r)
{
	if (r->all->owned && !r->local.eof)
		return;
	r->moved = false;
	r->queued = relay_queued(r);
	ev_timer_set(r->timer, r->all->still_ms);
}

static bool
side_done(const struct side *side)
{
	return side->eof && (side->failed || stream_flushed(side->stream));
}

/* Both directions have ended, and all of it is out? */
static bool
relay_done(const struct relay *r)
{
	return side_done(&r->net) && side_done(&r->local);
}

/*
 * Ends a relay that is done.  A reset would discard what is still in transit,
 * and no event reports its arrival, so the timer polls for that.
 */
static void
relay_close(struct relay *r)
{
	const struct side	*alive = r->net.failed ? &r->local : &r->net;
	uint64_t		 wait_ms = r->transit_ms / 2 + 1;

	if (!r->net.failed && !r->local.failed) {
		stream_reset_on_close(r->net.stream, false);
		stream_reset_on_close(r->local.stream, false);
	} else if (r->transit_ms < r->all->still_ms &&
	    stream_in_transit(alive->stream)) {
		if (wait_ms > TRANSIT_POLL_MAX_MS)
			wait_ms = TRANSIT_POLL_MAX_MS;
		r->transit_ms += wait_ms;
		ev_timer_set(r->timer, wait_ms);
		return;
	}
	relay_drop(r);
}

/* A slow reader moves something, too: less is queued for it. */
static void
on_still(void *arg)
{
	struct relay	*r = arg;

	if (relay_done(r)) {
		relay_close(r);
		return;
	}
	if (r->moved || relay_queued(r) < r->queued) {
		relay_watch(r);
		return;
	}
	log_debug("relay: closed after the idle timeout");
	relay_drop(r);
}

/* Call this when a direction has ended. */
static void
relay_review(struct relay *r)
{
	if (relay_done(r))
		relay_close(r);
	else
		relay_watch(r);
}

static void
note_response(struct side *from, const char *error)
{
	struct relay		*r = from->relay;
	relay_response_fn	*responded = r->responded;

	if (responded == NULL || from != &r->net)
		return;
	r->responded = NULL;
	responded(error, r->arg);
}

static void
side_resume(struct side *side)
{
	if (!side->waits && side_queued(side->other) <= side->relay->high)
		stream_resume(side->stream);
}

/* A timer that sets itself would keep the loop from polling. */
static void
on_next_turn(void *arg)
{
	struct relays *all = arg;

	ev_job_set(all->job);
}

static void
resume_first(void *arg)
{
	struct relays	*all = arg;
	struct side	*first = TAILQ_FIRST(&all->waiting);

	if (first == NULL)
		return;
	side_end_wait(first);
	stream_rested(first->stream);
	side_resume(first);
	if (!TAILQ_EMPTY(&all->waiting))
		ev_timer_set(all->next_turn, 0);
}

static void
side_charge(struct side *side, size_t n)
{
	struct relays *all = side->relay->all;

	if (all->next_turn == NULL || (side->burst += n) < BURST)
		return;
	side->waits = true;
	TAILQ_INSERT_TAIL(&all->waiting, side, entry);
	ev_timer_set(all->next_turn, 0);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct side	*from = arg;

	note_response(from, NULL);
	from->relay->moved = true;
	if (from->bytes != NULL)
		*from->bytes += n;
	stream_write(from->other->stream, p, n);
	side_charge(from, n);
	if (from->waits || side_queued(from->other) > from->relay->high)
		stream_pause(s);
	return n;
}

static void
on_drained(struct stream *s, void *arg)
{
	struct side	*to = arg;

	(void)s;
	if (relay_done(to->relay))
		relay_close(to->relay);
	else
		side_resume(to->other);
}

static void
on_eof(struct stream *s, void *arg)
{
	struct side	*from = arg;

	(void)s;
	note_response(from, NULL);
	from->eof = true;
	stream_shutdown(from->other->stream);
	relay_review(from->relay);
}

/* The other side's input is discarded, since it may write before it reads. */
static void
on_write_error(struct stream *s, void *arg)
{
	struct side	*to = arg;

	(void)s;
	to->failed = to->other->eof = true;
	side_resume(to->other);
	relay_review(to->relay);
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct side	*side = arg;

	log_debug("relay: %s side closed: %s",
	    side == &side->relay->net ? "network" : "own", str_or(why, "EOF"));
	note_response(side, why);
	side->eof = true;
	if (side->relay->passes_errors)
		on_write_error(s, side);
	else
		relay_drop(side->relay);
}

static const struct stream_ops side_ops = {
	.data = on_data, .drained = on_drained, .closed = on_closed
};

static void
side_init(struct relay *r, struct side *side, struct side *other,
    struct stream *s)
{
	side->relay = r;
	side->other = other;
	side->stream = s;
	stream_deadline(s, 0);
	stream_limit(s, HIGH);
	stream_set_ops(s, &side_ops, side);
	stream_on_eof(s, on_eof);
	stream_resume(s);
}

struct relay *
relay_join(struct relays *all, struct stream *net, struct stream *local)
{
	struct relay	*r = xcalloc(1, sizeof(*r));

	r->all = all;
	r->high = HIGH;
	TAILQ_INSERT_TAIL(&all->list, r, entry);
	all->n++;
	side_init(r, &r->local, &r->net, local);
	side_init(r, &r->net, &r->local, net);
	r->timer = ev_timer_new(all->ev, on_still, r);
	relay_watch(r);
	return r;
}

void
relay_on_end(struct relay *r, relay_fn *fn, void *arg)
{
	r->ended = fn;
	r->arg = arg;
}

void
relay_on_response(struct relay *r, relay_response_fn *fn)
{
	r->responded = fn;
}

void
relay_pass_errors(struct relay *r)
{
	r->passes_errors = true;
	stream_reset_on_close(r->net.stream, true);
	stream_reset_on_close(r->local.stream, true);
	stream_on_write_error(r->net.stream, on_write_error);
	stream_on_write_error(r->local.stream, on_write_error);
}

void
relay_count(struct relay *r, uint64_t *from_net, uint64_t *from_local)
{
	r->net.bytes = from_net;
	r->local.bytes = from_local;
}

void
relay_limit(struct relay *r, size_t bytes)
{
	r->high = bytes;
	stream_limit(r->net.stream, bytes);
	stream_limit(r->local.stream, bytes);
}

struct relays *
relays_new(struct ev *ev, uint64_t still_ms, bool owned)
{
	struct relays	*all = xcalloc(1, sizeof(*all));

	all->ev = ev;
	all->still_ms = still_ms;
	all->owned = owned;
	TAILQ_INIT(&all->list);
	TAILQ_INIT(&all->waiting);
	return all;
}

void
relays_pace(struct relays *all)
{
	all->next_turn = ev_timer_new(all->ev, on_next_turn, all);
	all->job = ev_job_new(all->ev, resume_first, all);
}

void
relays_free(struct relays *all)
{
	if (all == NULL)
		return;
	while (!TAILQ_EMPTY(&all->list))
		relay_free(TAILQ_FIRST(&all->list));
	ev_timer_free(all->next_turn);
	ev_job_free(all->job);
	free(all);
}

size_t
relays_count(const struct relays *all)
{
	return all->n;
}

struct ev *
relays_ev(const struct relays *all)
{
	return all->ev;
}
