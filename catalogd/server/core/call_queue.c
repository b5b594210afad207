/*
 * The lists of calls, one for each state.  A call that enters the queue
 * schedules the next turn of the dispatcher.  Queued calls are also in the fair
 * queue of their class, which decides the order in which they run.
 */
#include <stddef.h>

#include "catalogd/server/core/call.h"
#include "catalogd/server/core/state.h"
#include "common/base/util.h"

/* Who is the first to want a turn of the loop sets the timer for all. */
void
calls_turn_soon(struct server *srv)
{
	if (!srv->turn_set)
		ev_timer_set(srv->turn, 0);
	srv->turn_set = true;
}

/* A blocking query counts as a lookup until its first run has decoded it. */
static struct fair_queue *
choose_queue(struct server_call *c, bool new_watch)
{
	c->queue = c->slow ? QUEUE_SLOW : method_class(c->method,
	    c->head.min_query_index > 0);
	if (c->queue == METHOD_CLASS_READ &&
	    (new_watch || read_order_exempts(c->method)))
		c->queue = QUEUE_LOOKUPS;
	return c->srv->queue[c->queue];
}

/* The token is not verified yet, so it only shares its client's turns. */
static void
append_read(struct server_call *c)
{
	struct query_head	 head = { 0 };
	struct rbuf		 rb;
	const char		*token = c->head.token;

	rb_init(&rb, c->body, c->len);
	if (c->req == NULL && c->head.min_query_index == 0 &&
	    schema_decode(&query_head_schema, &rb, &head) != -1)
		token = head.token;
	fair_queue_append_member(choose_queue(c, head.min_query_index > 0),
	    c->client, str_empty(token) ? str_or(c->token, "") : token,
	    &c->queued);
	schema_clear(&query_head_schema, &head);
}

void
call_enqueue(struct server_call *c)
{
	c->state = CALL_QUEUED;
	TAILQ_INSERT_TAIL(&c->srv->list[CALL_QUEUED], c, entry);
	if (method_class(c->method, false) == METHOD_CLASS_WRITE)
		fair_queue_append(choose_queue(c, false), c->client,
		    &c->queued);
	else if (c->slow)	/* one turn for a token, whatever its clients */
		fair_queue_append_member(choose_queue(c, false), 0,
		    str_or(c->head.token, ""), &c->queued);
	else
		append_read(c);
	calls_turn_soon(c->srv);
}

void
call_move(struct server_call *c, enum call_state to)
{
	struct server *srv = c->srv;

	TAILQ_REMOVE(&srv->list[c->state], c, entry);
	srv->nblocked -= c->state == CALL_BLOCKED;
	srv->nblocked += to == CALL_BLOCKED;
	fair_queue_remove(&c->queued);
	if (to == CALL_QUEUED) {
		call_enqueue(c);
		return;
	}
	c->state = to;
	TAILQ_INSERT_TAIL(&srv->list[to], c, entry);
}

static struct server_call *
call_of(struct fair_item *item)
{
	return (struct server_call *)((char *)item -
	    offsetof(struct server_call, queued));
}

struct server_call *
call_take_next(struct server *srv, size_t queue)
{
	struct fair_item *item = fair_queue_first(srv->queue[queue]);
	uint64_t now = ev_now(srv->ev);

	if (item == NULL)
		return NULL;
	if (queue == METHOD_CLASS_READ && read_order_may_pass(&srv->read_order,
	    now - call_of(item)->wait_ms, now))
		item = fair_queue_last_of(item);
	fair_queue_end_turn(item);
	fair_queue_remove(item);
	return call_of(item);
}

void
call_wake(struct server_call *c)
{
	if (c->state == CALL_BLOCKED)
		call_move(c, CALL_QUEUED);
}

void
call_stop_waiting(struct server_call *c)
{
	c->expired = true;
	call_wake(c);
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
		srv->nblocked -= state == CALL_BLOCKED;
		c->state = CALL_QUEUED;
		TAILQ_INSERT_HEAD(&srv->list[CALL_QUEUED], c, entry);
		fair_queue_prepend(choose_queue(c, false), c->client,
		    &c->queued);
		calls_turn_soon(srv);
	}
}
