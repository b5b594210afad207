/*
 * The queue of handshakes.  See handshakes.h.
 */
#include <stdlib.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/handshakes.h"

#define SHARE_MIN_NS	((uint64_t)NS_PER_MS)
#define SHARE_MAX_NS	((uint64_t)NS_PER_MS * 20)
/* On a slow host, a full queue would outlast the timeouts of its peers. */
#define BEHIND_MS	1000
/* A shorter queue that is behind means only that the process was paused. */
#define LONG_QUEUE	128

struct handshakes {
	TAILQ_HEAD(, handshake)	 ranks[HANDSHAKE_RANKS];
	struct ev		*ev;
	struct ev_timer		*next_turn;
	struct ev_job		*job;
	uint64_t		 yielded_ns;	/* when the timer was set */
	uint64_t		 refused;
	size_t			 waiting;
};

static struct handshake *
first_waiting(const struct handshakes *q)
{
	for (int rank = 0; rank < HANDSHAKE_RANKS; rank++)
		if (!TAILQ_EMPTY(&q->ranks[rank]))
			return TAILQ_FIRST(&q->ranks[rank]);
	return NULL;
}

/* The timer lets the loop poll without sleeping. */
static void
yield(struct handshakes *q)
{
	q->yielded_ns = ev_hrtime();
	ev_timer_set(q->next_turn, 0);
}

/* This job follows those that send the output of the turn. */
static void
on_next_turn(void *arg)
{
	struct handshakes	*q = arg;

	ev_job_set(q->job);
}

static void
run_share(void *arg)
{
	struct handshakes	*q = arg;
	struct handshake	*h;
	uint64_t		 began_ns = ev_hrtime();
	uint64_t		 share_ns = began_ns - q->yielded_ns;

	if (share_ns < SHARE_MIN_NS)
		share_ns = SHARE_MIN_NS;
	if (share_ns > SHARE_MAX_NS)
		share_ns = SHARE_MAX_NS;
	while ((h = first_waiting(q)) != NULL) {
		handshake_cancel(h);
		if (h->rank == HANDSHAKE_NEW)
			h->rank = HANDSHAKE_BEGUN;
		h->step(h->arg);
		if (ev_hrtime() - began_ns >= share_ns)
			break;
	}
	if (q->waiting > 0)
		yield(q);
}

struct handshakes *
handshakes_new(struct ev *ev)
{
	struct handshakes	*q = xcalloc(1, sizeof(*q));

	for (int rank = 0; rank < HANDSHAKE_RANKS; rank++)
		TAILQ_INIT(&q->ranks[rank]);
	q->ev = ev;
	q->next_turn = ev_timer_new(ev, on_next_turn, q);
	q->job = ev_job_new(ev, run_share, q);
	return q;
}

void
handshakes_free(struct handshakes *q)
{
	if (q == NULL)
		return;
	ev_timer_free(q->next_turn);
	ev_job_free(q->job);
	free(q);
}

bool
handshakes_admit(struct handshakes *q)
{
	const struct handshake	*oldest = TAILQ_FIRST(&q->ranks[HANDSHAKE_NEW]);
	bool			 behind;

	behind = oldest != NULL &&
	    ev_now(q->ev) - oldest->since_ms >= BEHIND_MS;
	if (q->waiting < (behind ? LONG_QUEUE : HANDSHAKES_MAX))
		return true;
	q->refused++;
	return false;
}

size_t
handshakes_waiting(const struct handshakes *q)
{
	return q->waiting;
}

uint64_t
handshakes_refused(const struct handshakes *q)
{
	return q->refused;
}

void
handshake_wait(struct handshakes *q, struct handshake *h)
{
	if (h->queue != NULL)
		return;
	h->queue = q;
	h->since_ms = ev_now(q->ev);
	TAILQ_INSERT_TAIL(&q->ranks[h->rank], h, entry);
	if (q->waiting++ == 0)
		yield(q);
}

void
handshake_cancel(struct handshake *h)
{
	if (h->queue == NULL)
		return;
	TAILQ_REMOVE(&h->queue->ranks[h->rank], h, entry);
	h->queue->waiting--;
	h->queue = NULL;
}
