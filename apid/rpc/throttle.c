/*
 * The throttle for costly calls.
 *
 * Large reads and writes each have a lane, in which owners take turns.  At most
 * AT_ONCE large reads are in flight, and the next one starts only when clients
 * have read enough of the earlier responses.  Clients that do not read delay
 * each read by PATIENCE_MS at most; http/response.c disconnects them
 * eventually.  Writes share a window of bytes, which keeps the queues of the
 * other daemons short, because those work in order of arrival.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/response.h"
#include "apid/rpc/throttle.h"
#include "common/base/budget.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/privsep/method.h"

#define AT_ONCE		2
#define LARGE_LEN	(512u << 10)	/* bytes of catalogd's result */
#define UNREAD_MAX	(64u << 20)	/* bytes of unread responses */
#define PATIENCE_MS	2000
#define SIZES		1024		/* queries whose size is recorded */

#define WINDOW		(2u << 20)	/* bytes of writes in flight */
#define CALL_COST	2048		/* bytes that each write counts more */
#define LARGE_REQUEST	(32u << 10)	/* servers let no larger query block */
#define WAITING_MAX	(128u << 20)	/* bytes of writes in the queue */
#define WAIT_MAX_MS	30000		/* of a write in the queue */

#define TICK_MS		250		/* while calls wait */

struct throttle_lane {
	struct fair_queue	*queue;
	struct budget		*waiting;	/* bytes */
	struct budget		*sent;		/* see weight_of() */
};

struct throttle {
	struct apid		*apid;
	struct accounts		*accounts;
	struct throttle_lane	 reads, writes;
	uint64_t		 admitted_ms;	/* PATIENCE_MS starts here */
	struct ev_timer		*timer;
	struct fair_queue	*lists;	/* each token's first is in flight */
	/* Indexed by the low bits of the key; the tag is its high half. */
	struct { uint32_t tag; bool large; } size[SIZES];
};

/* ---- lanes ---- */

static const char *
owner_of(const struct throttle_slot *s)
{
	return account_owner(&s->account);
}

static size_t
cost_of(const struct throttle_slot *s)
{
	return CALL_COST + s->msg->body.len;
}

/* No write fills the window alone, so smaller owners always find room. */
static size_t
weight_of(const struct throttle *t, const struct throttle_slot *s)
{
	if (s->lane == &t->reads)
		return 1;
	return cost_of(s) < WINDOW / 2 ? cost_of(s) : WINDOW / 2;
}

/* Charges a queued or admitted slot to its owner. */
static void
charge(const struct throttle *t, struct throttle_slot *s)
{
	s->charged = s->queued ? cost_of(s) : weight_of(t, s);
	budget_charge(s->queued ? s->lane->waiting : s->lane->sent, owner_of(s),
	    s->charged);
	if (s->queued)
		fair_queue_add(s->lane->queue, &s->turn, owner_of(s), s);
}

static void
release(struct throttle_slot *s, const char *owner)
{
	budget_release(s->queued ? s->lane->waiting : s->lane->sent, owner,
	    s->charged);
	fair_queue_remove(&s->turn);
}

/* An owner that has all places must leave one more for the others. */
static bool
has_place(const struct throttle *t, const char *owner)
{
	const struct budget	*sent = t->reads.sent;
	const char		*largest;
	uint64_t		 places;

	if (budget_used(sent) != AT_ONCE)
		return budget_used(sent) < AT_ONCE;
	largest = budget_largest(sent, &places);
	return places == AT_ONCE && strcmp(owner, largest) != 0;
}

static bool
may_send(const struct throttle *t, const struct throttle_slot *s)
{
	const struct budget	*sent = s->lane->sent;

	if (s->lane == &t->writes)
		return budget_used_by(sent, owner_of(s)) == 0 ||
		    budget_admits(sent, owner_of(s), weight_of(t, s));
	return has_place(t, owner_of(s)) &&
	    (response_unread_for(t->apid, &s->msg->asker) < UNREAD_MAX ||
	    ev_now(t->apid->ev) - t->admitted_ms >= PATIENCE_MS);
}

static void
admit(struct throttle *t, struct throttle_slot *s)
{
	size_t	 unread;

	s->queued = false;
	s->admitted = true;
	charge(t, s);
	if (s->lane != &t->reads)
		return;
	/* A read that passes a token's unread responses does not delay it. */
	unread = response_unread_for(t->apid, &s->msg->asker);
	if (unread >= UNREAD_MAX || response_unread(t->apid) < UNREAD_MAX)
		t->admitted_ms = ev_now(t->apid->ev);
}

static void
resume_lane(struct throttle *t, struct throttle_lane *lane)
{
	struct fair_item	*item = fair_queue_first(lane->queue);
	struct throttle_slot	*s;

	while (item != NULL) {
		s = item->arg;
		if (!may_send(t, s)) {
			item = fair_queue_next_client(item);
			continue;
		}
		fair_queue_end_turn(item);
		release(s, owner_of(s));
		admit(t, s);
		s->admit(s->arg);
		item = fair_queue_first(lane->queue);
	}
}

void
throttle_resume(struct throttle *t)
{
	resume_lane(t, &t->reads);
	resume_lane(t, &t->writes);
}

static bool
is_full(const struct throttle_lane *lane)
{
	return budget_used(lane->waiting) > WAITING_MAX;
}

/*
 * Returns a write that has waited too long or, if the queue is full, the oldest
 * write of the largest owner.  Its newest may be of a token that is about to be
 * confirmed.  Returns NULL if all can stay.
 */
static struct throttle_slot *
to_refuse(const struct throttle *t)
{
	const char		*largest;
	struct fair_item	*item = fair_queue_first(t->writes.queue);
	struct throttle_slot	*s;

	largest = budget_largest(t->writes.waiting, NULL);
	for (; item != NULL; item = fair_queue_next_client(item)) {
		s = item->arg;
		if (ev_now(t->apid->ev) - s->queued_ms >= WAIT_MAX_MS ||
		    (is_full(&t->writes) && strcmp(owner_of(s), largest) == 0))
			return s;
	}
	return NULL;
}

static void
on_timer(void *arg)
{
	struct throttle		*t = arg;
	struct throttle_slot	*s;

	if (is_full(&t->writes))
		condition_set_budget("http_waiting_memory", t->writes.waiting);
	while ((s = to_refuse(t)) != NULL) {
		throttle_leave(s);
		s->refuse(s->arg);
	}
	throttle_resume(t);
	if (fair_queue_length(t->reads.queue) > 0 ||
	    fair_queue_length(t->writes.queue) > 0)
		ev_timer_set(t->timer, TICK_MS);
}

static bool
enter_lane(struct throttle *t, struct throttle_slot *s,
    struct throttle_lane *lane)
{
	s->lane = lane;
	account_hold(t->accounts, &s->account, &s->msg->asker, s);
	/* PATIENCE_MS may have passed, and calls that wait come first. */
	resume_lane(t, lane);
	if (!fair_queue_has(lane->queue, owner_of(s)) && may_send(t, s)) {
		admit(t, s);
		return true;
	}
	s->queued = true;
	s->queued_ms = ev_now(t->apid->ev);
	charge(t, s);
	account_verify(&s->account, &s->msg->asker);
	if (is_full(&t->writes))
		ev_timer_set(t->timer, 0);
	else if (!ev_timer_pending(t->timer))
		ev_timer_set(t->timer, TICK_MS);
	return false;
}

struct throttle_slot *
throttle_next(const struct throttle *t, const struct throttle_slot *s)
{
	struct fair_item *next = s == NULL ? fair_queue_first(t->reads.queue) :
	    fair_queue_next(&s->turn);

	return next == NULL ? NULL : next->arg;
}

void
throttle_leave(struct throttle_slot *s)
{
	if (s->lane == NULL)
		return;
	release(s, owner_of(s));
	account_drop(&s->account);
	s->lane = NULL;
	s->queued = s->admitted = false;
}

/* ---- lists of the agent ---- */

static bool
enter_list(struct throttle *t, struct throttle_slot *s)
{
	const struct asker	*asker = &s->msg->asker;
	char			*token;

	if (!t->apid->http.acl || asker->admin)
		return true;
	/* A secret is valid in upper and lower case. */
	token = xstrdup(str_or(asker->token, ""));
	for (char *p = token; *p != '\0'; p++)
		*p = (char)tolower((unsigned char)*p);
	s->has_turn = !fair_queue_has(t->lists, token);
	fair_queue_add(t->lists, &s->turn, token, s);
	explicit_bzero(token, strlen(token));
	free(token);
	return s->has_turn;
}

/* Returns the slot that gets the turn from this one, or NULL. */
static struct throttle_slot *
successor(const struct throttle_slot *s)
{
	struct fair_item *next = s->has_turn ? fair_queue_next(&s->turn) : NULL;

	if (next == NULL || next->client != s->turn.client)
		return NULL;
	return next->arg;
}

static void
pass_turn(struct throttle_slot *s)
{
	struct throttle_slot	*next = successor(s);

	fair_queue_remove(&s->turn);
	s->has_turn = false;
	if (next != NULL) {
		next->has_turn = true;
		next->admit(next->arg);
	}
}

void
throttle_release_lists(const struct throttle_slot *s)
{
	struct throttle_slot	*next;

	while ((next = successor(s)) != NULL) {
		fair_queue_remove(&next->turn);
		next->admit(next->arg);
	}
}

/* ---- all calls ---- */

/* Without a recorded size, only KV listings are assumed to be large. */
static bool
is_large_read(const struct throttle *t, const struct rpc_message *m)
{
	if (!m->is_query || m->blocks)
		return false;
	if (t->size[m->key % SIZES].tag == (uint32_t)(m->key >> 32))
		return t->size[m->key % SIZES].large;
	return strcmp(m->method, "KVS.List") == 0 ||
	    strcmp(m->method, "KVS.ListKeys") == 0;
}

/* Any large request counts as a write, even one that the agent handles. */
static bool
is_write(const struct rpc_message *m)
{
	const struct method	*method;

	if (m->peer != PROC_CATALOGD)
		return false;
	if (m->body.len > LARGE_REQUEST)
		return true;
	if (m->is_query)
		return false;
	method = method_find(m->method);
	return !method->read && method->by != METHOD_BY_AGENT;
}

bool
throttle_enter(struct throttle *t, struct throttle_slot *s)
{
	if (s->msg->is_agent_list)
		return enter_list(t, s);
	if (t->apid->http.acl && is_write(s->msg))
		return enter_lane(t, s, &t->writes);
	if (is_large_read(t, s->msg))
		return enter_lane(t, s, &t->reads);
	return true;
}

bool
throttle_outlasts_client(const struct throttle_slot *s)
{
	return s->has_turn || (s->admitted && s->charged > LARGE_REQUEST);
}

void
throttle_finish(struct throttle *t, struct throttle_slot *s, size_t len)
{
	uint64_t	 key = s->msg->key;

	if (len > 0 && key != 0) {
		t->size[key % SIZES].tag = (uint32_t)(key >> 32);
		t->size[key % SIZES].large = len >= LARGE_LEN;
	}
	throttle_leave(s);
	pass_turn(s);
	throttle_resume(t);
}

static void
on_moved(struct apid *a, void *arg, const char *from)
{
	release(arg, from);
	charge(a->throttle, arg);
}

static void
on_confirmed(struct apid *a)
{
	throttle_resume(a->throttle);
}

static const struct accounts_ops accounts_ops = {
	.moved = on_moved, .done = on_confirmed
};

static void
lane_init(struct throttle_lane *lane, uint64_t sent_max)
{
	lane->queue = fair_queue_new();
	lane->waiting = budget_new(WAITING_MAX);
	lane->sent = budget_new(sent_max);
}

static void
lane_clear(struct throttle_lane *lane)
{
	fair_queue_free(lane->queue);
	budget_free(lane->waiting);
	budget_free(lane->sent);
}

struct throttle *
throttle_new(struct apid *a)
{
	struct throttle	*t = xcalloc(1, sizeof(*t));

	t->apid = a;
	t->accounts = accounts_new(a, &accounts_ops);
	lane_init(&t->reads, AT_ONCE);
	lane_init(&t->writes, WINDOW);
	t->timer = ev_timer_new(a->ev, on_timer, t);
	t->lists = fair_queue_new();
	return t;
}

void
throttle_free(struct throttle *t)
{
	fair_queue_free(t->lists);
	ev_timer_free(t->timer);
	lane_clear(&t->writes);
	lane_clear(&t->reads);
	accounts_free(t->accounts);
	free(t);
}
