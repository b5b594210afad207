/*
 * The queue of handshakes.  See handshakes.h.
 */
#include <stdlib.h>

#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/net/handshakes.h"

#define SHARE_MIN_NS	((uint64_t)NS_PER_MS)
#define SHARE_MAX_NS	((uint64_t)NS_PER_MS * 20)
/* On a slow host, a full queue would outlast the timeouts of its peers. */
#define BEHIND_MS	1000
/* A shorter queue that is behind means only that the process was paused. */
#define LONG_QUEUE	128

struct handshakes {
	TAILQ_HEAD(, handshake)	 fresh;		/* the new ones, oldest first */
	struct fair_queue	*urgent, *others;
	struct ev		*ev;
	struct ev_timer		*next_turn;
	struct ev_job		*job;
	uint64_t		 yielded_ns;	/* when the timer was set */
	uint64_t		 refused;
	size_t			 waiting;
};

static struct handshake *
take_next(struct handshakes *q)
{
	struct fair_item	*turn = fair_queue_take(q->urgent);

	if (turn == NULL)
		turn = fair_queue_take(q->others);
	if (turn == NULL)
		return NULL;
	handshake_cancel(turn->arg);
	return turn->arg;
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
	while ((h = take_next(q)) != NULL) {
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

	TAILQ_INIT(&q->fresh);
	q->urgent = limit_turns_new(LIMIT_handshakes);
	q->others = limit_turns_new(LIMIT_handshakes);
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
	fair_queue_free(q->urgent);
	fair_queue_free(q->others);
	free(q);
}

bool
handshakes_admit(struct handshakes *q)
{
	const struct handshake	*oldest = TAILQ_FIRST(&q->fresh);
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
	h->turn.arg = h;
	if (h->rank == HANDSHAKE_NEW) {
		TAILQ_INSERT_TAIL(&q->fresh, h, entry);
		fair_queue_append_member(q->others, h->owner, "new", &h->turn);
	} else
		fair_queue_append(h->rank == HANDSHAKE_URGENT ? q->urgent :
		    q->others, h->owner, &h->turn);
	if (q->waiting++ == 0)
		yield(q);
}

void
handshake_cancel(struct handshake *h)
{
	if (h->queue == NULL)
		return;
	fair_queue_remove(&h->turn);
	if (h->rank == HANDSHAKE_NEW)
		TAILQ_REMOVE(&h->queue->fresh, h, entry);
	h->queue->waiting--;
	h->queue = NULL;
}
