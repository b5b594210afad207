/*
 * The lists of calls, one for each state.  A call that enters the queue
 * schedules the next turn of the dispatcher.
 */
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/state.h"

/* Who is the first to want a turn of the loop sets the timer for all. */
static void
turn_soon(struct server *srv)
{
	if (!srv->turn_set)
		ev_timer_set(srv->turn, 0);
	srv->turn_set = true;
}

void
call_enqueue(struct server_call *c)
{
	c->state = CALL_QUEUED;
	TAILQ_INSERT_TAIL(&c->srv->list[CALL_QUEUED], c, entry);
	turn_soon(c->srv);
}

void
call_move(struct server_call *c, enum call_state to)
{
	struct server *srv = c->srv;

	TAILQ_REMOVE(&srv->list[c->state], c, entry);
	c->state = to;
	TAILQ_INSERT_TAIL(&srv->list[to], c, entry);
	if (to == CALL_QUEUED)
		turn_soon(srv);
}

void
call_wake(struct server_call *c)
{
	if (c->state == CALL_BLOCKED)
		call_move(c, CALL_QUEUED);
}

void
calls_requeue(struct server *srv, enum call_state state)
{
	struct server_call *c;

	while ((c = TAILQ_FIRST(&srv->list[state])) != NULL)
		call_move(c, CALL_QUEUED);
}

void
calls_requeue_first(struct server *srv, enum call_state state)
{
	struct server_call *c;

	while ((c = TAILQ_LAST(&srv->list[state], server_calls)) != NULL) {
		TAILQ_REMOVE(&srv->list[state], c, entry);
		c->state = CALL_QUEUED;
		TAILQ_INSERT_HEAD(&srv->list[CALL_QUEUED], c, entry);
		turn_soon(srv);
	}
}
