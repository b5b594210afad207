/*
 * Memory of the answers that are being sent: each is held until the last caller
 * has it, and many callers may ask for much and take it slowly.
 *
 *	room	-> an answer may be as long as limits.response_max_size
 *	no room	-> it may be short; a longer one is given up, and its call waits
 *		   until enough of the others were sent, then runs again
 *
 * So what all answers take together is bounded, and who asks for little is not
 * kept waiting by those who ask for much.
 */
#include <stdlib.h>

#include "catalogd/server/core/backpressure.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/state.h"
#include "common/net/capacity.h"
#include "common/privsep/loop_report.h"

#define ROOM_BYTES	(128u << 20)
#define SHORT_BYTES	(256u << 10)
#define COUNTED_BYTES	8192	/* a shorter one is copied into its message */
#define WAIT_MS		2	/* between looks while calls wait, */
#define SENDING_MS	50	/* and while answers are only sent */

struct room {
	struct server	*srv;
	struct shared	**lent;
	size_t		 n, cap, bytes;
	struct ev_timer	*timer;		/* while there are any */
	struct limit_peak size;		/* of one result */
};

static size_t
bytes_of(const struct shared *s)
{
	return s->cap + s->delta.cap;
}

/* Forgets those that have been sent. */
static void
look(struct room *m)
{
	size_t i, n = 0;

	for (i = 0; i < m->n; i++) {
		if (shared_needed(m->lent[i])) {
			m->lent[n++] = m->lent[i];
			continue;
		}
		m->bytes -= bytes_of(m->lent[i]);
		m->lent[i]->counted = false;
		shared_forget(m->lent[i]);
	}
	m->n = n;
}

static void
on_timer(void *arg)
{
	struct room *m = arg;
	struct server_call *c = TAILQ_FIRST(&m->srv->list[CALL_CROWDED]);

	look(m);
	if (c != NULL && m->bytes < ROOM_BYTES)
		call_move(c, CALL_QUEUED);
	if (!TAILQ_EMPTY(&m->srv->list[CALL_CROWDED]))
		ev_timer_set(m->timer, WAIT_MS);
	else if (m->n > 0)
		ev_timer_set(m->timer, SENDING_MS);
}

void
room_init(struct server *srv)
{
	struct room *m = xcalloc(1, sizeof(*m));

	m->srv = srv;
	m->timer = ev_timer_new(srv->ev, on_timer, m);
	srv->room = m;
}

void
room_free(struct server *srv)
{
	struct room *m = srv->room;

	while (m->n > 0)
		shared_forget(m->lent[--m->n]);
	ev_timer_free(m->timer);
	free(m->lent);
	free(m);
}

void
room_lend(struct server *srv, struct shared *s)
{
	struct room *m = srv->room;

	limit_peak_note(&m->size, s->len, ev_now(srv->ev));
	/* Only its keepers and the caller have it: it was not sent whole. */
	if (s->len < COUNTED_BYTES || s->counted ||
	    s->holders <= s->keepers + 1)
		return;
	if (m->n == m->cap) {
		look(m);
		if (m->n > m->cap / 2 || m->cap == 0) {
			m->cap = m->cap == 0 ? 64 : m->cap * 2;
			m->lent = xreallocarray(m->lent, m->cap,
			    sizeof(*m->lent));
		}
	}
	s->counted = true;
	m->bytes += bytes_of(s);
	m->lent[m->n++] = shared_keep(s);
	if (!ev_timer_pending(m->timer))
		ev_timer_set(m->timer, SENDING_MS);
}

size_t
room_result_max(const struct server *srv)
{
	return srv->conf.response_max > 0 ? (size_t)srv->conf.response_max :
	    CAPACITY_RESPONSE_MIN;
}

size_t
room_left(struct server *srv)
{
	struct room *m = srv->room;
	size_t max = room_result_max(srv);

	if (m->bytes >= ROOM_BYTES)
		look(m);
	return m->bytes < ROOM_BYTES || max < SHORT_BYTES ? max : SHORT_BYTES;
}

bool
room_wait(struct server_call *c, size_t had)
{
	struct room *m = c->srv->room;

	if (had >= room_result_max(c->srv)) {
		m->size.exceeded++;
		return false;
	}
	call_move(c, CALL_CROWDED);
	if (TAILQ_FIRST(&c->srv->list[CALL_CROWDED]) == c)
		ev_timer_set(m->timer, WAIT_MS);
	return true;
}

void
room_report(const struct server *srv, struct loop_report *report)
{
	loop_report_peak(report, "response_size", &srv->room->size,
	    room_result_max(srv), ev_now(srv->ev));
}
