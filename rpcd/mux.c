/*
 * yamux sessions on connections.  A session ends when its peer breaks the
 * protocol, does not answer a ping, or asks for frames faster than it reads
 * them.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "rpcd/mux.h"

#define PING_MS		30000
#define PONG_MS		10000
/* Answers to pings, resets and the like that a peer may leave unread. */
#define REPLIES_MAX	8192
/* After this much unsent payload, the owners of streams take turns. */
#define ROOM		YAMUX_WINDOW

struct mux {
	struct stream		*stream;
	struct yamux		*yamux;
	mux_dead_fn		*dead;
	void			*arg;
	struct ev_timer		*ping;		/* until the next is sent, or
						   was to be answered */
	struct ev_job		*end;
	uint32_t		 ping_value;
	bool			 waiting;	/* for the answer to a ping */
	const char		*why;
	uint64_t		 replies_seen;
	bool			 inside;	/* yamux_input() */
};

static void
on_ping_timer(void *arg)
{
	struct mux	*m = arg;

	if (m->waiting) {
		mux_fail(m, "no response to a ping");
		return;
	}
	m->waiting = true;
	yamux_ping(m->yamux, m->ping_value);
	mux_flush(m);
	ev_timer_set(m->ping, PONG_MS);
}

void
mux_ping(struct mux *m)
{
	if (!m->waiting && m->why == NULL)
		on_ping_timer(m);
}

static void
ping_answered(struct mux *m)
{
	m->waiting = false;
	m->ping_value++;
	ev_timer_set(m->ping, PING_MS);
}

static void
on_end(void *arg)
{
	struct mux	*m = arg;

	m->dead(m->why, m->arg);
}

struct mux *
mux_new(struct ev *ev, struct stream *stream, bool client,
    const struct yamux_ops *ops, mux_dead_fn *dead, void *arg)
{
	struct mux	*m = xcalloc(1, sizeof(*m));

	m->stream = stream;
	m->dead = dead;
	m->arg = arg;
	m->yamux = yamux_new(client, ops, arg);
	yamux_set_room(m->yamux, ROOM);
	m->ping = ev_timer_new(ev, on_ping_timer, m);
	m->end = ev_job_new(ev, on_end, m);
	ev_timer_set(m->ping, PING_MS);
	return m;
}

void
mux_free(struct mux *m)
{
	if (m == NULL)
		return;
	ev_timer_free(m->ping);
	ev_job_free(m->end);
	yamux_free(m->yamux);
	free(m);
}

struct yamux *
mux_yamux(struct mux *m)
{
	return m->yamux;
}

/* The session ends with the loop's turn, for callers still hold it. */
static void
end_later(struct mux *m, const char *why)
{
	if (m->why != NULL)
		return;
	m->why = why;
	ev_timer_stop(m->ping);
	ev_job_set(m->end);
}

void
mux_flush(struct mux *m)
{
	const uint8_t	*p;
	size_t		 n;

	if (m->inside)
		return;
	p = yamux_output(m->yamux, &n);
	if (n > 0) {
		stream_write(m->stream, p, n);
		yamux_written(m->yamux);
	}
	if (yamux_error(m->yamux) != NULL)
		end_later(m, yamux_error(m->yamux));
	else if (yamux_replies(m->yamux) - m->replies_seen > REPLIES_MAX &&
	    stream_queued(m->stream) > 0)
		mux_fail(m, "the peer is not reading");
}

size_t
mux_data(struct mux *m, const uint8_t *p, size_t n)
{
	if (m->why == NULL) {
		m->inside = true;
		(void)yamux_input(m->yamux, p, n);
		m->inside = false;
		if (m->waiting && yamux_ponged(m->yamux, m->ping_value))
			ping_answered(m);
		mux_flush(m);
	}
	return n;
}

void
mux_drained(struct mux *m)
{
	m->replies_seen = yamux_replies(m->yamux);
	yamux_set_room(m->yamux, ROOM);
	mux_flush(m);
}

void
mux_fail(struct mux *m, const char *why)
{
	yamux_fail(m->yamux, why);
	mux_flush(m);
}

size_t
mux_queued(struct mux *m)
{
	return yamux_pending(m->yamux) + stream_queued(m->stream);
}
