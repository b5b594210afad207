/*
 * The throttle for large responses and for the lists of the agent.
 *
 * At most AT_ONCE large queries are in flight, and the next one starts only
 * when clients have read enough of the earlier responses.  Clients that do not
 * read delay each query by PATIENCE_MS at most; http/response.c disconnects
 * them eventually.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/response.h"
#include "apid/rpc/throttle.h"
#include "common/base/util.h"

#define AT_ONCE		2
#define LARGE_LEN	(512u << 10)	/* bytes of catalogd's result */
#define UNREAD_MAX	(64u << 20)	/* bytes of unread responses */
#define PATIENCE_MS	2000
#define SIZES		1024		/* queries whose size is recorded */

struct throttle {
	struct apid		*apid;
	TAILQ_HEAD(, throttle_slot) queue;	/* oldest first */
	size_t			 nadmitted;
	uint64_t		 admitted_ms;	/* the last admission */
	struct ev_timer		*timer;
	struct fair_queue	*lists;	/* each token's first is in flight */
	/* Indexed by the low bits of the key; the tag is its high half. */
	struct { uint32_t tag; bool large; } size[SIZES];
};

static void
on_timer(void *arg)
{
	throttle_resume(arg);
}

struct throttle *
throttle_new(struct apid *a)
{
	struct throttle	*t = xcalloc(1, sizeof(*t));

	t->apid = a;
	TAILQ_INIT(&t->queue);
	t->timer = ev_timer_new(a->ev, on_timer, t);
	t->lists = fair_queue_new();
	return t;
}

void
throttle_free(struct throttle *t)
{
	fair_queue_free(t->lists);
	ev_timer_free(t->timer);
	free(t);
}

/* Without a recorded size, only KV listings are assumed to be large. */
static bool
expects_large(const struct throttle *t, uint64_t key, const char *method)
{
	if (t->size[key % SIZES].tag == (uint32_t)(key >> 32))
		return t->size[key % SIZES].large;
	return strcmp(method, "KVS.List") == 0 ||
	    strcmp(method, "KVS.ListKeys") == 0;
}

static bool
has_capacity(const struct throttle *t)
{
	return t->nadmitted < AT_ONCE &&
	    (response_unread(t->apid) < UNREAD_MAX ||
	    ev_now(t->apid->ev) - t->admitted_ms >= PATIENCE_MS);
}

static void
admit(struct throttle *t, struct throttle_slot *s)
{
	s->admitted = true;
	t->nadmitted++;
	t->admitted_ms = ev_now(t->apid->ev);
}

bool
throttle_enter(struct throttle *t, struct throttle_slot *s, const char *method)
{
	if (!expects_large(t, s->key, method))
		return true;
	if (TAILQ_EMPTY(&t->queue) && has_capacity(t)) {
		admit(t, s);
		return true;
	}
	s->queued = true;
	TAILQ_INSERT_TAIL(&t->queue, s, entry);
	if (!ev_timer_pending(t->timer))
		ev_timer_set(t->timer, PATIENCE_MS);
	return false;
}

bool
throttle_enter_list(struct throttle *t, struct throttle_slot *s,
    const struct asker *asker)
{
	char	*token;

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

void
throttle_resume(struct throttle *t)
{
	struct throttle_slot	*s;

	while ((s = TAILQ_FIRST(&t->queue)) != NULL && has_capacity(t)) {
		throttle_leave(t, s);
		admit(t, s);
		s->admit(s->arg);
	}
	if (s != NULL && !ev_timer_pending(t->timer))
		ev_timer_set(t->timer, PATIENCE_MS);
}

struct throttle_slot *
throttle_next(const struct throttle *t, const struct throttle_slot *s)
{
	return s == NULL ? TAILQ_FIRST(&t->queue) : TAILQ_NEXT(s, entry);
}

void
throttle_leave(struct throttle *t, struct throttle_slot *s)
{
	if (s->queued)
		TAILQ_REMOVE(&t->queue, s, entry);
	if (s->admitted)
		t->nadmitted--;
	s->queued = s->admitted = false;
}

void
throttle_finish(struct throttle *t, struct throttle_slot *s, size_t len)
{
	if (len > 0 && s->key != 0) {
		t->size[s->key % SIZES].tag = (uint32_t)(s->key >> 32);
		t->size[s->key % SIZES].large = len >= LARGE_LEN;
	}
	pass_turn(s);
	throttle_leave(t, s);
	throttle_resume(t);
}
