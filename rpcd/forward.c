/*
 * Calls on their way from catalogd to a server.
 *
 * Happy path: the first server of the list answers, which is our datacenter's
 * list or that of the datacenter that the call names.  Failures: no server is
 * known; no connection (nothing was sent, so each other server is tried once);
 * the call failed in a way that allows another try within the hold time; the
 * call's time is up; catalogd cancels it, or goes away.  After an overloaded
 * server has refused a call, the delay before each further try doubles.
 *
 * A server that is frozen, unplugged or cut off from its leader causes none of
 * these failures for a long time.  Its calls therefore move to another server as
 * soon as gossip suspects it, or it is left after failed probes.  A write that
 * was sent never moves, because it may be in the log.
 *
 * After any change of server, a watcher's stale query can end at a server that
 * is behind the previous one.  The leader is then asked for the response.
 *
 * A follower relays the calls of other agents in the same way.  It repeats only
 * a read whose connection was lost, and leaves other retries to the caller.  A
 * write that it held would be lost when the takeover restarts this process.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/query/query_wait.h"
#include "common/types/errors.h"
#include "rpcd/admission.h"
#include "rpcd/forward.h"
#include "rpcd/rpc_stream.h"
#include "rpcd/serve.h"

#define HOLD_MS		7000
#define HOLD_FRACTION	16	/* a retry waits up to hold / 16 */
/*
 * A write for the leader that is still unsent after this time is returned to
 * catalogd, which may know another leader by now.  catalogd waits at least twice
 * as long for a former leader before it reports an unknown outcome.
 */
#define UNSENT_MS	500

struct link_call {
	RB_ENTRY(link_call)	 entry;
	struct forward	*f;
	uint64_t	 id;		/* catalogd's, or above UINT32_MAX */
	call_fn		*relayed;	/* NULL: the call is catalogd's */
	void		*relayed_arg;
	bool		 consul_only;
	char		*method;
	char		*fixed;		/* the server asked for, or NULL */
	struct server_id direct;	/* the target of CALL_ADDRESS */
	char		*dc;		/* another datacenter, or NULL */
	char		*server;	/* tried now */
	uint8_t		*body;
	size_t		 len;
	struct wbuf	 older;		/* a response that went backwards */
	struct rpc_via	 via;
	bool		 write;
	size_t		 nservers;	/* that may answer */
	size_t		 ndials;	/* servers that could not be dialled */
	unsigned	 nrefusals;	/* by overloaded servers */
	uint64_t	 first_ms;	/* the hold time starts here */
	uint64_t	 sent_ms;	/* of the last try */
	struct pool_call *call;		/* NULL: waits for retry */
	/* During an attempt, this timer runs on_overdue() instead. */
	struct ev_timer	*retry;
	struct ev_timer	*deadline;	/* NULL: none */
	char		*payer;		/* an address, or NULL */
	struct admission_call admission;
};
RB_HEAD(link_calls, link_call);

struct forward {
	struct ev		*ev;
	struct pool		*pool;
	struct servers		*servers;
	struct probes		*probes;	/* or NULL */
	struct silence		*silence;	/* or NULL */
	struct serve		*serve;		/* or NULL */
	struct link_calls	 calls;
	struct rng		 rng;
	uint64_t		 hold_ms;
	uint64_t		 last_relayed;	/* its id */
	char			*barrier;	/* why no call can be made */
	forward_answer_fn	*fn;
	void			*arg;
};

static int
link_call_cmp(const struct link_call *a, const struct link_call *b)
{
	return a->id < b->id ? -1 : a->id > b->id;
}
RB_GENERATE_INTERNAL(link_calls, link_call, entry, link_call_cmp,
    __attribute__((unused)) static)

struct forward *
forward_new(struct ev *ev, struct pool *pool, struct servers *servers,
    forward_answer_fn *fn, void *arg)
{
	struct forward	*f = xcalloc(1, sizeof(*f));

	f->ev = ev;
	f->pool = pool;
	f->servers = servers;
	f->fn = fn;
	f->arg = arg;
	f->hold_ms = HOLD_MS;
	f->last_relayed = UINT32_MAX;
	RB_INIT(&f->calls);
	rng_seed_os(&f->rng);
	return f;
}

static void
link_call_free(struct link_call *c)
{
	RB_REMOVE(link_calls, &c->f->calls, c);
	if (c->call != NULL)
		pool_cancel(c->call);
	ev_timer_free(c->retry);
	ev_timer_free(c->deadline);
	if (c->admission.pool != NULL)
		admission_end(&c->admission);
	free(c->payer);
	free(c->method);
	free(c->fixed);
	free(c->dc);
	free(c->server);
	free(c->body);
	wb_free(&c->older);
	free(c);
}

void
forward_cancel_all(struct forward *f)
{
	struct link_call	*c, *next;

	RB_FOREACH_SAFE(c, link_calls, &f->calls, next)
		if (c->relayed == NULL)
			link_call_free(c);
}

void
forward_free(struct forward *f)
{
	if (f == NULL)
		return;
	while (!RB_EMPTY(&f->calls))
		link_call_free(RB_ROOT(&f->calls));
	free(f->barrier);
	free(f);
}

void
forward_set_barrier(struct forward *f, const char *why)
{
	str_set(&f->barrier, why);
}

void
forward_set_probes(struct forward *f, struct probes *probes)
{
	f->probes = probes;
}

void
forward_set_silence(struct forward *f, struct silence *silence)
{
	f->silence = silence;
}

void
forward_set_serve(struct forward *f, struct serve *serve)
{
	f->serve = serve;
}

void
forward_set_hold(struct forward *f, uint64_t hold_ms)
{
	f->hold_ms = hold_ms > 0 ? hold_ms : HOLD_MS;
}

void
forward_cancel(struct forward *f, uint32_t id)
{
	struct link_call	 key = { .id = id }, *c;

	if ((c = RB_FIND(link_calls, &f->calls, &key)) != NULL)
		link_call_free(c);
}

static void
answer(struct link_call *c, enum call_status status, const char *error,
    const uint8_t *body, size_t len)
{
	struct forward	*f = c->f;
	uint32_t	 id = (uint32_t)c->id;
	call_fn		*relayed = c->relayed;
	void		*relayed_arg = c->relayed_arg;
	struct wbuf	 older = c->older;

	wb_init(&c->older, 0);
	link_call_free(c);
	/* A stale query must not fail because there is no leader. */
	if (status != CALL_OK && older.len > 0 && !err_is_denial(error)) {
		status = CALL_OK;
		error = NULL;
		body = older.p;
		len = older.len;
	}
	if (relayed != NULL)
		relayed(status, error, body, len, relayed_arg);
	else
		f->fn(id, status, error, body, len, f->arg);
	wb_free(&older);
}

bool
forward_retryable(const char *error, bool is_write)
{
	return err_is_no_leader(error) || err_is_overloaded(error) ||
	    (!is_write && err_is_connection_lost(error));
}

uint64_t
forward_delay_ms(uint64_t hold_ms, unsigned nrefusals, struct rng *rng)
{
	uint64_t	 step = hold_ms / HOLD_FRACTION, least = 0;

	for (; nrefusals > 0 && least < hold_ms / 4; nrefusals--)
		least = least == 0 ? step / 2 + 1 : least * 2;
	return least + rng_below(rng, (uint32_t)(least > 0 ? least : step) + 1);
}

/* Sets the timer for another try, if the time allows one. */
static bool
try_later(struct link_call *c)
{
	struct forward	*f = c->f;

	if (ev_now(f->ev) - c->first_ms >= f->hold_ms)
		return false;
	c->ndials = 0;
	ev_timer_set(c->retry,
	    forward_delay_ms(f->hold_ms, c->nrefusals, &f->rng));
	return true;
}

/* The same, if the error allows one, too. */
static bool
retry(struct link_call *c, const char *error)
{
	c->nrefusals = err_is_overloaded(error) ? c->nrefusals + 1 : 0;
	if (c->fixed != NULL || !forward_retryable(error, c->write) ||
	    !try_later(c))
		return false;
	log_debug("call %s: retried: server %s: %s", c->method, c->server,
	    error);
	return true;
}

/* Returns true if the response is held back while the leader is asked. */
static bool
ask_leader_instead(struct link_call *c, const uint8_t *body, size_t len)
{
	if (c->write || c->fixed != NULL ||
	    !servers_have_choice(c->f->servers, c->dc) ||
	    !servers_may_have_leader(c->f->servers, c->dc) ||
	    !query_went_back(c->body, c->len, body, len))
		return false;
	wb_bytes(&c->older, body, len);
	query_ask_leader(c->body, c->len);
	c->first_ms = ev_now(c->f->ev);
	c->ndials = 0;
	ev_timer_set(c->retry, 0);
	return true;
}

/* Tries the next server, if the call has not tried to dial them all. */
static bool
dial_next(struct link_call *c)
{
	if (c->fixed != NULL || ++c->ndials >= c->nservers)
		return false;
	ev_timer_set(c->retry, 0);
	return true;
}

static void
relay_failed(struct link_call *c, enum pool_result res, const char *error)
{
	if (res == POOL_ERROR)
		answer(c, CALL_ERROR, error, NULL, 0);
	else if (res == POOL_LOST && !retry(c, error))
		answer(c, CALL_LOST, error, NULL, 0);
	else if (res != POOL_LOST && !dial_next(c))
		answer(c, CALL_ERROR, ERR_NO_LEADER, NULL, 0);
}

static void
on_result(enum pool_result res, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct link_call	*c = arg;
	char		*text;

	c->call = NULL;
	ev_timer_stop(c->retry);
	if (res == POOL_OK) {
		if (!ask_leader_instead(c, body, len))
			answer(c, CALL_OK, NULL, body, len);
		return;
	}
	if (c->fixed == NULL)
		servers_failed(c->f->servers, c->server);
	/* The time that a blocking query has waited is not hold time. */
	if (res == POOL_LOST && ev_now(c->f->ev) - c->sent_ms >= c->f->hold_ms)
		c->first_ms = ev_now(c->f->ev);
	/* Nor is the time that a write was held by a server that is avoided. */
	if (c->fixed == NULL && err_is_no_leader(error) &&
	    servers_have_better(c->f->servers, c->dc, c->server))
		c->first_ms = ev_now(c->f->ev);
	if (c->relayed != NULL) {
		relay_failed(c, res, error);
		return;
	}
	/* There may soon be another certificate, or it may soon be known. */
	if (res == POOL_REFUSED && try_later(c))
		return;
	if (res == POOL_DIAL || res == POOL_REFUSED) {
		if (dial_next(c))
			return;
		/* The followers may be about to take over. */
		if (c->fixed == NULL &&
		    servers_have_follower(c->f->servers, c->dc) && try_later(c))
			return;
		xasprintf(&text, ERR_DIAL_PREFIX
		    "failed to get conn: %s", error);
	} else {
		if (retry(c, error))
			return;
		xasprintf(&text, ERR_CALL_PREFIX "%s", error);
	}
	answer(c, CALL_ERROR, text, NULL, 0);
	free(text);
}

static const struct server_id *
choose(struct link_call *c, const char **why)
{
	struct forward		*f = c->f;
	const struct server_id	*id;

	*why = servers_none_error(f->servers);
	if (c->direct.name != NULL)
		return &c->direct;
	if (c->dc != NULL)
		return servers_remote(f->servers, c->dc, ev_now(f->ev),
		    &f->rng, &c->nservers, why);
	c->nservers = servers_count(f->servers);
	if (c->fixed != NULL)
		return servers_find(f->servers, c->fixed);
	if (servers_have_follower(f->servers, NULL))
		*why = ERR_NO_LEADER;
	id = servers_after(f->servers, c->ndials);
	return id != NULL && id->disco && c->consul_only ? NULL : id;
}

static void
try_call(struct link_call *c)
{
	const struct server_id	*id;
	const char		*why;

	if ((id = choose(c, &why)) == NULL) {
		/* A follower's own calls wait for a leader, as a server's do. */
		if (c->relayed != NULL || !err_is_no_leader(why) ||
		    !try_later(c))
			answer(c, CALL_ERROR, why, NULL, 0);
		return;
	}
	if (c->f->barrier != NULL) {
		if (!try_later(c))
			answer(c, CALL_ERROR, c->f->barrier, NULL, 0);
		return;
	}
	if (!c->write && c->server != NULL) {
		query_wait_shorten(c->body, &c->len,
		    ev_now(c->f->ev) - c->sent_ms);
		if (query_has_history(c->body, c->len))
			query_wait_limit(c->body, &c->len, QUERY_RESYNC_NS);
	}
	c->sent_ms = ev_now(c->f->ev);
	str_set(&c->server, id->name);
	if (c->fixed == NULL)
		probes_use(c->f->probes, id, !c->write);
	c->call = pool_call(c->f->pool, id, c->method, &c->via, c->body,
	    c->len, on_result, c);
	/* A witness is for one attempt. */
	c->via.witness = (struct witness){ 0 };
	if (c->write && (c->via.flags & CALL_VIA_SERVER) != 0 &&
	    !pool_call_sent(c->call))
		ev_timer_set(c->retry, UNSENT_MS);
	else if (c->f->silence != NULL && !query_is_blocking(c->body, c->len))
		ev_timer_set(c->retry, SILENCE_OVERDUE_MS);
}

static void
on_overdue(struct link_call *c)
{
	if (c->f->silence != NULL)
		silence_suspect(c->f->silence);
	else if (!pool_call_sent(c->call))
		answer(c, CALL_ERROR, ERR_DIAL_PREFIX "failed to get conn: "
		    "the leader does not respond", NULL, 0);
}

static void
on_retry(void *arg)
{
	struct link_call	*c = arg;

	if (c->call == NULL)
		try_call(c);
	else
		on_overdue(c);
}

static bool
should_move(const struct link_call *c)
{
	return c->call != NULL && c->fixed == NULL &&
	    (!c->write || !pool_call_sent(c->call)) &&
	    servers_have_better(c->f->servers, c->dc, c->server);
}

void
forward_fail_over(struct forward *f)
{
	struct link_call	*c;

	RB_FOREACH(c, link_calls, &f->calls) {
		if (!should_move(c))
			continue;
		log_debug("call %s: moving away from server %s", c->method,
		    c->server);
		pool_cancel(c->call);
		c->call = NULL;
		c->first_ms = ev_now(f->ev);
		c->ndials = 0;
		ev_timer_set(c->retry, 0);
	}
}

static void
on_deadline(void *arg)
{
	struct link_call	*c = arg;

	answer(c, CALL_TIMEOUT, ERR_DEADLINE,
	    NULL, 0);
}

/* Returns false if the call has a payer whose budget refuses it. */
static bool
admit(struct link_call *c, const char *payer)
{
	if (str_empty(payer) || c->f->serve == NULL)
		return true;
	c->admission.address = c->payer = xstrdup(payer);
	c->admission.class = METHOD_CLASS_WATCH;
	return serve_admit(c->f->serve, &c->admission, NULL, c->body, c->len);
}

/* Returns NULL if the id is in use. */
static struct link_call *
link_call_new(struct forward *f, uint64_t id, const char *method,
    const uint8_t *body, size_t len)
{
	const struct method	*what = method_find(method);
	struct link_call	*c;

	c = xcalloc(1, sizeof(*c));
	c->f = f;
	c->id = id;
	if (RB_INSERT(link_calls, &f->calls, c) != NULL) {
		free(c);
		return NULL;
	}
	c->method = xstrdup(method);
	c->write = what == NULL || !what->read;
	c->body = xmalloc(len > 0 ? len : 1);
	memcpy(c->body, body, len);
	c->len = len;
	c->first_ms = ev_now(f->ev);
	c->retry = ev_timer_new(f->ev, on_retry, c);
	return c;
}

struct link_call *
forward_relay(struct forward *f, const char *method, bool from_server,
    const uint8_t *body, size_t len, call_fn *fn, void *arg)
{
	const struct method	*what = method_find(method);
	struct link_call	*c;

	c = link_call_new(f, ++f->last_relayed, method, body, len);
	c->relayed = fn;
	c->relayed_arg = arg;
	/*
	 * The call will seem to come from a server.  Consul grants nothing for
	 * that, but disco does for the gossip keys, and may for a new method.
	 */
	c->consul_only = !from_server &&
	    (what == NULL || what->id == METHOD_internal_keyring_operation);
	ev_timer_set(c->retry, 0);
	return c;
}

void
forward_relay_cancel(struct link_call *c)
{
	link_call_free(c);
}

bool
forward_call(struct forward *f, uint32_t id, const struct msg_call *m,
    const uint8_t *body, size_t len)
{
	struct link_call	*c;

	if ((c = link_call_new(f, id, str_or(m->method, ""), body, len)) ==
	    NULL)
		return false;
	if (m->target == CALL_SERVER || m->target == CALL_ADDRESS)
		c->fixed = xstrdup(str_or(m->server, ""));
	if (m->target == CALL_ADDRESS &&
	    addr_parse(c->fixed, 0, &c->direct.addr) == 0) {
		c->direct.name = c->fixed;
		c->direct.quiet = true;
		c->direct.use_tls = (m->flags & CALL_TLS) != 0;
	}
	if (m->target == CALL_DC)
		c->dc = xstrdup(str_or(m->datacenter, ""));
	c->via.flags = m->flags & (CALL_VIA_SERVER | CALL_VIA_DC);
	c->via.witness = m->witness;
	if (m->timeout_ms > 0) {
		c->deadline = ev_timer_new(f->ev, on_deadline, c);
		ev_timer_set(c->deadline, m->timeout_ms);
	}
	if (admit(c, m->payer))
		try_call(c);
	else
		answer(c, CALL_ERROR, ERR_OVERLOADED, NULL, 0);
	return true;
}
