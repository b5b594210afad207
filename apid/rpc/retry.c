/*
 * Retrying of calls while a daemon restarts.
 *
 *	SENT -> answered
 *	 |  ^
 *	 v  | the daemon is back
 *	PARKED -> failed, after DOWN_MAX_MS
 *
 * A call to a daemon that is down starts as PARKED.
 *
 * While rpcd restarts, and until a new agent has joined, catalogd reports that
 * it knows no servers.  Such a call was not sent, so even a write is retried,
 * if catalogd has started or a call has succeeded recently.
 *
 * A read that crashes the daemon would do so on every retry.  It fails after
 * CRASHES_MAX crashes in quick succession.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>

#include "apid/rpc/delta.h"
#include "apid/rpc/response_cache.h"
#include "apid/rpc/retry.h"
#include "common/base/util.h"
#include "common/query/query_wait.h"
#include "common/types/errors.h"

#define DOWN_MAX_MS	5000	/* sessions of 10 s are renewed after 5 */
#define PARKED_BYTES_MAX (64u << 20)	/* of all parked requests */
#define RETRY_MS	50
#define CRASH_MS	1000	/* a call may have caused a crash this soon */
#define CRASHES_MAX	3

struct retry_call {
	TAILQ_ENTRY(retry_call)	 entry;		/* while it is parked */
	struct retry		*retry;
	struct rpc_message	*msg;
	struct call		*call;		/* NULL: parked */
	struct delta_base	 base;
	uint64_t		 timeout_ms;
	uint64_t		 began_ms, sent_ms, failed_ms;
	unsigned		 crashes;
	bool			 over_limit;	/* PARKED_BYTES_MAX */
	enum call_status	 status;	/* of the last failure */
	char			*error;
	call_fn			*fn;
	void			*arg;
};

struct retry {
	struct apid		*apid;
	struct calls		*calls[PROC_MAX];
	bool			 down[PROC_MAX];
	TAILQ_HEAD(, retry_call) parked;
	size_t			 nparked, parked_bytes;
	struct ev_timer		*timer;
	uint64_t		 served_ms;	/* last start or success */
};

static void	send_call(struct retry_call *);

static bool
peer_is_down(const struct retry_call *c)
{
	return c->retry->down[c->msg->peer];
}

static void
call_free(struct retry_call *c)
{
	delta_base_clear(&c->base);
	free(c->error);
	free(c);
}

static void
park(struct retry_call *c, enum call_status status, const char *error)
{
	struct retry	*rt = c->retry;

	c->call = NULL;
	c->status = status;
	if (error != c->error)
		str_set(&c->error, error);
	TAILQ_INSERT_TAIL(&rt->parked, c, entry);
	rt->nparked++;
	rt->parked_bytes += c->msg->body.len;
	if (rt->parked_bytes > PARKED_BYTES_MAX)
		c->over_limit = true;
	if (!ev_timer_pending(rt->timer))
		ev_timer_set(rt->timer, RETRY_MS);
}

static void
unpark(struct retry *rt, struct retry_call *c)
{
	TAILQ_REMOVE(&rt->parked, c, entry);
	rt->nparked--;
	rt->parked_bytes -= c->msg->body.len;
}

/* A callback may cancel other calls, so always take the first one. */
static void
on_timer(void *arg)
{
	struct retry		*rt = arg;
	struct retry_call	*c;
	uint64_t		 now = ev_now(rt->apid->ev);
	size_t			 n = rt->nparked;

	while (n-- > 0 && (c = TAILQ_FIRST(&rt->parked)) != NULL) {
		/* The analyzer cannot see that TAILQ_REMOVE moves the head. */
		unpark(rt, c);	/* NOLINT(clang-analyzer-unix.Malloc) */
		if (c->over_limit || now - c->failed_ms >= DOWN_MAX_MS) {
			c->fn(c->status, c->error, NULL, 0, c->arg);
			call_free(c);
		} else if (peer_is_down(c))
			park(c, c->status, c->error);
		else
			send_call(c);
	}
	if (rt->nparked > 0)
		ev_timer_set(rt->timer, RETRY_MS);
}

/*
 * Was the call certainly not executed, for a reason that should pass soon?
 * "No path to datacenter" does not count: that datacenter may not exist.
 */
static bool
is_unsent(const struct retry *rt, enum call_status status, const char *error)
{
	return status == CALL_ERROR && rt->served_ms != 0 &&
	    ev_now(rt->apid->ev) - rt->served_ms < 2 * (uint64_t)DOWN_MAX_MS &&
	    err_is_no_servers(error);
}

/* Records a failure, and returns whether to retry the call. */
static bool
note_failure(struct retry_call *c, enum call_status status, const char *error)
{
	uint64_t	 now = ev_now(c->retry->apid->ev);

	if (!is_unsent(c->retry, status, error) &&
	    (!method_find(c->msg->method)->read ||
	    (status != CALL_LOST && status != CALL_BUSY)))
		return false;
	if (c->failed_ms == 0 || now - c->sent_ms >= CRASH_MS) {
		c->failed_ms = now;
		c->crashes = 0;
	}
	if (status == CALL_LOST && peer_is_down(c) &&
	    ++c->crashes > CRASHES_MAX)
		return false;
	return now - c->failed_ms < DOWN_MAX_MS;
}

/* Delivers a result of catalogd, which may be a delta. */
static void
on_catalogd_result(struct retry_call *c, const uint8_t *body, size_t len)
{
	struct apid	*a = c->retry->apid;
	struct calls	*calls = c->retry->calls[PROC_CATALOGD];

	c->retry->served_ms = ev_now(a->ev);
	if (!delta_base_expand(&c->base, a, c->msg, calls, &body, &len)) {
		send_call(c);
		return;
	}
	same_set_origin(a, &(struct same_origin){ .body = body,
	    .message = c->base.result, .number = calls_number(calls),
	    .holder = calls_shared(calls, body), .question = c->msg->key });
	c->fn(CALL_OK, NULL, body, len, c->arg);
	same_set_origin(a, NULL);
	call_free(c);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct retry_call	*c = arg;

	if (status == CALL_OK && c->msg->peer == PROC_CATALOGD)
		on_catalogd_result(c, body, len);
	else if (status != CALL_OK &&
	    note_failure(c, status, str_or(error, "")))
		park(c, status, error);
	else {
		c->fn(status, error, body, len, c->arg);
		call_free(c);
	}
}

static void
send_call(struct retry_call *c)
{
	struct rpc_message	*m = c->msg;
	struct apid		*a = c->retry->apid;
	struct msg_call		 head = {
		.method = (char *)(uintptr_t)m->method,
		.flags = CALL_LEAN, .target = CALL_ANY_SERVER
	};
	uint64_t		 last, elapsed;

	/* Only catalogd checks ACLs, so no other daemon gets the token. */
	if (m->peer == PROC_CATALOGD) {
		head.token = m->asker.token;
		head.flags |= m->asker.admin ? CALL_ADMIN : 0;
		head.flags |= m->asker.other_host ? CALL_OTHER_HOST : 0;
		head.flags |= m->asker.vetted ? CALL_VETTED : 0;
		head.address = m->asker.other_host ? m->asker.address : NULL;
		head.by = m->asker.user;
		head.received_ms = m->asker.received_ms;
		head.abandoned = m->asker.abandoned;
		head.known = delta_base_offer(&c->base, a, m);
	}
	last = c->sent_ms == 0 ? c->began_ms : c->sent_ms;
	c->sent_ms = ev_now(a->ev);
	if (c->sent_ms > last)
		query_wait_shorten(m->body.p, &m->body.len, c->sent_ms - last);
	elapsed = c->sent_ms - c->began_ms;
	head.timeout_ms = c->timeout_ms > elapsed ? c->timeout_ms - elapsed : 1;
	c->call = call_start(c->retry->calls[m->peer], &head, m->body.p,
	    m->body.len, head.timeout_ms, on_answer, c);
}

struct retry_call *
retry_start(struct retry *rt, struct rpc_message *m, uint64_t timeout_ms,
    call_fn *fn, void *arg)
{
	struct retry_call	*c = xcalloc(1, sizeof(*c));

	c->retry = rt;
	c->msg = m;
	c->timeout_ms = timeout_ms;
	c->began_ms = ev_now(rt->apid->ev);
	c->fn = fn;
	c->arg = arg;
	if (peer_is_down(c)) {
		c->failed_ms = c->began_ms;
		park(c, CALL_LOST, NULL);
	} else
		send_call(c);
	return c;
}

void
retry_cancel(struct retry_call *c)
{
	if (c->call != NULL)
		call_cancel(c->call);
	else
		unpark(c->retry, c);
	call_free(c);
}

uint64_t
retry_failed_ms(const struct retry_call *c)
{
	return c->call == NULL ? c->failed_ms : 0;
}

struct retry *
retry_new(struct apid *a)
{
	struct retry	*rt = xcalloc(1, sizeof(*rt));

	rt->apid = a;
	rt->calls[PROC_CATALOGD] = calls_new(a->ev);
	rt->calls[PROC_GOSSIPD] = calls_new(a->ev);
	rt->calls[PROC_DISCOD] = calls_new(a->ev);
	/* The link to discod exists from the start. */
	rt->down[PROC_CATALOGD] = rt->down[PROC_GOSSIPD] = true;
	TAILQ_INIT(&rt->parked);
	rt->timer = ev_timer_new(a->ev, on_timer, rt);
	return rt;
}

struct calls *
retry_calls(const struct retry *rt, enum proc peer)
{
	return (unsigned)peer < PROC_MAX ? rt->calls[peer] : NULL;
}

void
retry_link(struct retry *rt, enum proc peer, bool up)
{
	rt->down[peer] = !up;
	if (up && peer == PROC_CATALOGD)
		rt->served_ms = ev_now(rt->apid->ev);
	if (up && rt->nparked > 0)
		ev_timer_set(rt->timer, 0);
}
