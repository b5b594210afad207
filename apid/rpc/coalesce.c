/*
 * Request coalescing: identical queries share one call.
 *
 *	BATCHED -> (end of the turn) -> QUEUED in the throttle -> SENT
 *
 * A call skips the states that do not apply to it.  While it is BATCHED or
 * QUEUED it can become the follower of an identical call, its leader, and then
 * receives the leader's result.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>

#include "apid/rpc/coalesce.h"
#include "apid/rpc/message.h"
#include "apid/rpc/response_cache.h"
#include "apid/rpc/retry.h"
#include "apid/rpc/throttle.h"
#include "common/base/util.h"
#include "common/types/errors.h"

#define BATCH_SLOTS 256		/* a collision only costs an extra call */

struct rpc_call {
	TAILQ_ENTRY(rpc_call)	 entry;		/* in the batch or followers */
	struct apid		*apid;
	struct rpc_message	 msg;
	uint64_t		 timeout_ms;
	bool			 batched;
	bool			 delivering;	/* its callbacks are running */
	struct throttle_slot	 slot;
	struct retry_call	*sent;		/* or NULL */
	struct rpc_call		*leader;	/* or NULL */
	TAILQ_HEAD(, rpc_call)	 followers;
	coalesce_fn		*can_share;
	call_fn			*fn;		/* NULL: cancelled */
	void			*arg;
};

struct coalescer {
	TAILQ_HEAD(, rpc_call)	 batch;		/* the queries of this turn */
	struct rpc_call		*by_key[BATCH_SLOTS];
	struct ev_job		*job;
};

/* Frees a call, and gives its place in the throttle to the next one. */
static void
finish(struct rpc_call *c, size_t result_len)
{
	throttle_finish(c->apid->throttle, &c->slot, result_len);
	rpc_message_clear(&c->msg);
	free(c);
}

/* A callback may cancel followers, so always take the first one. */
static void
deliver(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct rpc_call	*c = arg, *f;

	c->delivering = true;
	same_set_coalesced(c->apid, !TAILQ_EMPTY(&c->followers));
	if (c->fn != NULL)
		c->fn(status, error, body, len, c->arg);
	while ((f = TAILQ_FIRST(&c->followers)) != NULL) {
		TAILQ_REMOVE(&c->followers, f, entry);
		f->fn(status, error, body, len, f->arg);
		rpc_message_clear(&f->msg);
		free(f);
	}
	same_set_coalesced(c->apid, false);
	finish(c, len);
}

static void
send_call(struct rpc_call *c)
{
	c->sent = retry_start(c->apid->retry, &c->msg, c->timeout_ms, deliver,
	    c);
}

/* A cancelled call cannot be merged, because its arg may have been freed. */
static bool
can_merge(const struct rpc_call *a, const struct rpc_call *b)
{
	return a->can_share == b->can_share && a->fn != NULL && b->fn != NULL &&
	    rpc_message_equal(&a->msg, &b->msg) && a->can_share(a->arg, b->arg);
}

/* Makes c and its followers receive the leader's result. */
static void
follow(struct rpc_call *c, struct rpc_call *leader)
{
	struct rpc_call	*f;

	TAILQ_FOREACH(f, &c->followers, entry)
		f->leader = leader;
	TAILQ_CONCAT(&leader->followers, &c->followers, entry);
	c->leader = leader;
	TAILQ_INSERT_TAIL(&leader->followers, c, entry);
}

/* The call leaves the throttle's queue, and takes identical ones with it. */
static void
on_admit(void *arg)
{
	struct rpc_call		*c = arg;
	struct throttle		*t = c->apid->throttle;
	struct throttle_slot	*s, *next;

	s = c->can_share != NULL && c->msg.is_query ?
	    throttle_next(t, NULL) : NULL;
	for (; s != NULL; s = next) {
		next = throttle_next(t, s);
		if (can_merge(s->arg, c)) {
			throttle_leave(s);
			follow(s->arg, c);
		}
	}
	send_call(c);
}

static void
on_refuse(void *arg)
{
	deliver(CALL_ERROR, ERR_RATE_LIMITED ": too many requests with this "
	    "token are waiting for the servers; try again later", NULL, 0, arg);
}

static void
submit(struct rpc_call *c)
{
	if (throttle_enter(c->apid->throttle, &c->slot))
		send_call(c);
}

static struct rpc_call **
batch_slot(struct coalescer *co, const struct rpc_call *c)
{
	return &co->by_key[asker_hash(&c->msg.asker, c->msg.key) % BATCH_SLOTS];
}

static void
batch_add(struct coalescer *co, struct rpc_call *c)
{
	struct rpc_call	**slot = batch_slot(co, c);

	if (*slot != NULL && can_merge(c, *slot)) {
		follow(c, *slot);
		return;
	}
	c->batched = true;
	TAILQ_INSERT_TAIL(&co->batch, c, entry);
	*slot = c;
	ev_job_set(co->job);
}

static void
batch_remove(struct coalescer *co, struct rpc_call *c)
{
	struct rpc_call	**slot = batch_slot(co, c);

	c->batched = false;
	TAILQ_REMOVE(&co->batch, c, entry);
	if (*slot == c)
		*slot = NULL;
}

void
coalescer_flush(struct coalescer *co)
{
	struct rpc_call	*c;

	while ((c = TAILQ_FIRST(&co->batch)) != NULL) {
		batch_remove(co, c);
		submit(c);
	}
}

static void
on_turn_end(void *arg)
{
	coalescer_flush(arg);
}

struct coalescer *
coalescer_new(struct apid *a)
{
	struct coalescer	*co = xcalloc(1, sizeof(*co));

	TAILQ_INIT(&co->batch);
	co->job = ev_job_new(a->ev, on_turn_end, co);
	return co;
}

struct rpc_call *
rpc_call_start(struct apid *a, const struct asker *asker, enum proc peer,
    const char *method, struct schema *schema, const void *obj,
    uint64_t timeout_ms, call_fn *fn, void *arg, coalesce_fn *can_share)
{
	struct rpc_call	*c = xcalloc(1, sizeof(*c));

	c->apid = a;
	rpc_message_init(&c->msg, asker, peer, method, schema, obj);
	c->timeout_ms = timeout_ms;
	c->slot.msg = &c->msg;
	c->slot.admit = on_admit;
	c->slot.refuse = on_refuse;
	c->slot.arg = c;
	TAILQ_INIT(&c->followers);
	c->can_share = can_share;
	c->fn = fn;
	c->arg = arg;
	if (can_share != NULL && c->msg.is_query)
		batch_add(a->coalescer, c);
	else
		submit(c);
	return c;
}

/* Withdraws and frees a call that has no followers. */
static void
withdraw(struct rpc_call *c)
{
	if (c->leader != NULL)
		TAILQ_REMOVE(&c->leader->followers, c, entry);
	else if (c->batched)
		batch_remove(c->apid->coalescer, c);
	else if (c->sent != NULL)
		retry_cancel(c->sent);
	finish(c, 0);
}

void
rpc_call_cancel(struct rpc_call *c)
{
	struct rpc_call	*leader = c->leader;

	/* Followers still need the result. */
	if (!TAILQ_EMPTY(&c->followers) || throttle_outlasts_client(&c->slot)) {
		c->fn = NULL;
		return;
	}
	withdraw(c);
	if (leader != NULL && leader->fn == NULL && !leader->delivering &&
	    TAILQ_EMPTY(&leader->followers))
		withdraw(leader);
}

uint64_t
rpc_call_failed_ms(const struct rpc_call *c)
{
	return c->sent == NULL ? 0 : retry_failed_ms(c->sent);
}
