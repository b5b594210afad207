/*
 * The server's side of RPC: requests and answers.
 *
 * Happy path: a stream carries one request after the other, catalogd answers
 * each, and the next one is read when the answer is out.
 *
 * Failures: a malformed message resets its stream; an unknown method is
 * answered, then the stream closed; a call is refused if its memory budget has
 * no room for it (admission.h).  While catalogd is away requests wait HOLD_MS,
 * then are answered "No cluster leader", which makes agents try again.
 * The outcome of a call that catalogd had when it died is
 * unknown, so its stream ends without an answer.  RST or the end of a
 * connection cancels its calls; FIN does not, for a half-closed peer still
 * reads.  On a plain connection both look alike, so there the call has a little
 * time left.
 *
 * A follower has no store, and relays its requests to another server.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/metric.h"
#include "common/query/query_wait.h"
#include "common/types/errors.h"
#include "rpcd/forward.h"
#include "rpcd/serve_i.h"

#define HOLD_MS		2000
#define FINISH_MS	5000

/* ---- calls ---- */

static void
serve_call_unhold(struct serve_call *sc)
{
	if (!sc->is_held)
		return;
	TAILQ_REMOVE(&sc->client->serve->held, sc, held);
	sc->is_held = false;
}

bool
serve_admit(struct serve *s, struct admission_call *call,
    const struct method *m, const uint8_t *body, size_t len)
{
	struct admission	*a = &s->admission;

	call->token = admission_token(a, m, body, len);
	call->cost = admission_cost(len);
	return admission_begin(a, call);
}

static bool
admit(struct serve_call *sc, const uint8_t *body, size_t len)
{
	struct client		*c = sc->client;
	struct admission_call	*call = &sc->admission;
	bool			 blocking = query_is_blocking(body, len);

	call->address = c->ip;
	if (sc->method != NULL)
		call->class = method_class(sc->method, blocking);
	else
		call->class = blocking ? METHOD_CLASS_WATCH :
		    METHOD_CLASS_WRITE;
	if (!serve_admit(c->serve, call, sc->method, body, len))
		return false;
	c->nadmitted++;
	return true;
}

static void
release(struct serve_call *sc)
{
	if (sc->admission.pool == NULL)
		return;
	admission_end(&sc->admission);
	sc->client->nadmitted--;
}

struct serve_call *
serve_call_new(struct client *c, struct yamux_stream *stream)
{
	struct serve_call	*sc = xcalloc(1, sizeof(*sc));

	sc->client = c;
	sc->stream = stream;
	rpc_reader_init(&sc->reader);
	wb_init(&sc->ahead, 0);
	TAILQ_INSERT_TAIL(&c->calls, sc, entry);
	c->ncalls++;
	return sc;
}

void
serve_call_free(struct serve_call *sc)
{
	struct client	*c = sc->client;

	serve_call_unhold(sc);
	if (sc->call != NULL)
		call_cancel(sc->call);
	if (sc->relayed != NULL)
		forward_relay_cancel(sc->relayed);
	release(sc);
	c->buffered -= sc->reader.buf.len + sc->ahead.len - sc->ahead_off;
	rpc_reader_clear(&sc->reader);
	wb_free(&sc->ahead);
	rpc_header_clear(&sc->header);
	TAILQ_REMOVE(&c->calls, sc, entry);
	c->ncalls--;
	if (c->plain == sc)
		c->plain = NULL;
	free(sc);
}

static bool
may_pass(void *arg)
{
	const struct serve_call	*sc = arg;
	uint64_t		 now = ev_now(sc->client->serve->ev);

	return read_order_may_pass(&sc->client->read_order, now - sc->start_ms,
	    now);
}

static bool
is_ordinary_read(const struct serve_call *sc)
{
	return sc->admission.class == METHOD_CLASS_READ && sc->method != NULL &&
	    !read_order_exempts(sc->method);
}

static void
serve_call_write(struct serve_call *sc, const void *p, size_t n)
{
	if (sc->stream != NULL) {
		yamux_set_owner(sc->stream, sc->admission.token);
		yamux_set_passable(sc->stream,
		    is_ordinary_read(sc) ? may_pass : NULL);
		yamux_send(sc->stream, p, n);
	} else
		stream_write(sc->client->stream, p, n);
}

/* Has the session's bytes sent; within its callbacks it does that itself. */
static void
serve_call_flush(struct serve_call *sc)
{
	struct client	*c = sc->client;

	if (c->mux != NULL)
		mux_flush(c->mux);
	client_account(c);
}

/*
 * Ends the stream with FIN, or closes the plain connection after what was
 * written.
 */
void
serve_call_close(struct serve_call *sc)
{
	struct client	*c = sc->client;

	if (sc->stream != NULL) {
		yamux_close(sc->stream);
		serve_call_free(sc);
		if (c->mux != NULL)
			mux_flush(c->mux);
		return;
	}
	stream_deadline(c->stream, FINISH_MS);
	stream_finish(c->stream);
	c->stream = NULL;
	client_drop(c);
}

/* ---- reading ---- */

/*
 * Keeps bytes that come while a request is being served.  They are at most a
 * window, since the peer gets no credit for them yet.  A peer that always has a
 * request ahead never lets the buffer run empty, so what was read is removed
 * here.
 */
static void
serve_call_keep(struct serve_call *sc, const uint8_t *p, size_t n)
{
	struct wbuf	*b = &sc->ahead;

	if (sc->ahead_off > b->len / 2) {
		b->len -= sc->ahead_off;
		memmove(b->p, b->p + sc->ahead_off, b->len);
		sc->ahead_off = 0;
	}
	wb_bytes(b, p, n);
	sc->client->buffered += n;
}

static enum rpc_result
serve_call_feed(struct serve_call *sc, const uint8_t *p, size_t n, size_t *used)
{
	enum rpc_result	 res;

	res = rpc_reader_feed(&sc->reader, p, n, used);
	sc->client->buffered += *used;
	/* The peer gets credit while the message is still coming. */
	yamux_consumed(sc->stream, *used);
	return res;
}

static void
serve_call_malformed(struct serve_call *sc)
{
	client_log(sc->client, "malformed request");
	yamux_reset(sc->stream);
	serve_call_free(sc);
}

void
serve_call_data(struct serve_call *sc, const uint8_t *p, size_t n)
{
	enum rpc_result	 res;
	size_t		 used;

	if (sc->busy) {
		serve_call_keep(sc, p, n);
		return;
	}
	res = serve_call_feed(sc, p, n, &used);
	if (res == RPC_BAD)
		serve_call_malformed(sc);
	else if (res == RPC_MESSAGE) {
		serve_call_keep(sc, p + used, n - used);
		serve_call_request(sc);
	}
}

/* After an answer: goes on with the bytes that came meanwhile. */
static void
serve_call_next(struct serve_call *sc)
{
	enum rpc_result	 res = RPC_MORE;
	size_t		 used = 0;

	sc->busy = false;
	rpc_header_clear(&sc->header);
	if (sc->stream == NULL) {
		stream_resume(sc->client->stream);
		client_wait(sc->client);
		return;
	}
	if (sc->ahead.len > 0) {
		res = serve_call_feed(sc, sc->ahead.p + sc->ahead_off,
		    sc->ahead.len - sc->ahead_off, &used);
		sc->ahead_off += used;
		sc->client->buffered -= used;
		if (sc->ahead_off == sc->ahead.len) {
			wb_free(&sc->ahead);
			wb_init(&sc->ahead, 0);
			sc->ahead_off = 0;
		}
	}
	if (res == RPC_BAD)
		serve_call_malformed(sc);
	else if (res == RPC_MESSAGE)
		serve_call_request(sc);
	else if (sc->fin)
		serve_call_close(sc);
	else
		serve_call_flush(sc);	/* the credit that it was given */
}

/* ---- answers ---- */

static void
serve_call_answer(struct serve_call *sc, const char *error, const uint8_t *body,
    size_t len)
{
	static const uint8_t	 empty = 0x80;
	struct wbuf		 w;

	wb_init(&w, 0);
	rpc_put_answer(&w, sc->header.seq, sc->header.method,
	    str_or(error, ""));
	/* A body must follow the header, even if there is nothing to say. */
	if (error != NULL || len == 0)
		wb_bytes(&w, &empty, 1);
	else if (len <= YAMUX_WINDOW)	/* a longer one is not copied twice */
		wb_bytes(&w, body, len);
	serve_call_write(sc, w.p, w.len);
	if (error == NULL && len > YAMUX_WINDOW)
		serve_call_write(sc, body, len);
	wb_free(&w);
	serve_call_flush(sc);
	if (error != NULL && err_is_bad_request(error))
		serve_call_close(sc);
	else
		serve_call_next(sc);
}

static void
on_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct serve_call	*sc = arg;

	sc->call = NULL;
	sc->relayed = NULL;
	release(sc);
	switch (status) {
	case CALL_OK:
		if (sc->admission.class != METHOD_CLASS_WRITE &&
		    client_refuse_response(sc->client, sc->admission.token,
		    len))
			serve_call_answer(sc, ERR_OVERLOADED, NULL, 0);
		else
			serve_call_answer(sc, NULL, body, len);
		break;
	case CALL_BUSY:
		/* The call has run, so only a read may be retried. */
		serve_call_answer(sc, sc->method->read ? ERR_OVERLOADED :
		    ERR_RATE_LIMITED, NULL, 0);
		break;
	case CALL_LOST:
	case CALL_TIMEOUT:
		/* The outcome is unknown; callers take EOF to mean that. */
		serve_call_close(sc);
		break;
	default:
		/* The protocol has no codes. */
		serve_call_answer(sc, str_or(error, "unknown error"), NULL, 0);
	}
}

/* ---- requests ---- */

/* Frees the message, once it is with catalogd or answered. */
static void
serve_call_taken(struct serve_call *sc)
{
	sc->client->buffered -= sc->reader.buf.len;
	rpc_reader_clear(&sc->reader);
}

/* Returns true unless this is a follower and the request is for others. */
static bool
is_for_catalogd(const struct serve_call *sc)
{
	const struct method	*m = sc->method;

	return sc->client->serve->relay == NULL || (m != NULL &&
	    (m->id == METHOD_status_ping || m->id == METHOD_status_raft_stats ||
	    m->id == METHOD_status_disco_server));
}

/* Returns false if a server never sends this method on to its leader. */
static bool
may_go_to_leader(const struct method *m)
{
	return m == NULL || (m->id != METHOD_status_leader &&
	    m->id != METHOD_status_peers &&
	    m->id != METHOD_internal_keyring_operation);
}

static void
serve_call_relay(struct serve_call *sc, const uint8_t *body, size_t len)
{
	struct serve	*s = sc->client->serve;

	if (may_go_to_leader(sc->method) && client_would_loop(sc->client))
		sc->call = call_unsent(s->calls, CALL_ERROR, ERR_NO_LEADER,
		    on_answer, sc);
	else
		sc->relayed = forward_relay(s->relay, sc->header.method,
		    sc->admission.from_server, body, len, on_answer, sc);
	serve_call_taken(sc);
}

static void
serve_call_start(struct serve_call *sc)
{
	struct serve	*s = sc->client->serve;
	struct msg_call	 m;
	const uint8_t	*body;
	size_t		 len;

	body = rpc_reader_body(&sc->reader, &len);
	if (!admit(sc, body, len)) {
		client_log(sc->client, "refused: too many calls are in "
		    "progress; see limits.rpc_watch_memory");
		serve_call_taken(sc);
		/* Refuse later, not from here: the next request would be read
		 * and refused within this call, and thousands may follow. */
		sc->call = call_unsent(s->calls, CALL_ERROR, ERR_OVERLOADED,
		    on_answer, sc);
		return;
	}
	if (!is_for_catalogd(sc)) {
		serve_call_relay(sc, body, len);
		return;
	}
	memset(&m, 0, sizeof(m));
	m.method = sc->header.method;
	m.target = CALL_HERE;
	m.flags = sc->header.via.flags |
	    (sc->admission.from_server ? 0 : CALL_NOT_SERVER);
	/* It counts as a Raft message, so the same peers may send it. */
	if (sc->header.via.witness.server != 0 &&
	    client_is_own_server(sc->client))
		m.witness = sc->header.via.witness;
	m.server = sc->client->anybody ? sc->client->text : NULL;
	m.client = peer_id(sc->client->peer);
	m.address = sc->client->ip;
	sc->call = call_start(s->calls, &m, body, len, 0, on_answer, sc);
	serve_call_taken(sc);
}

void
serve_call_hold_expired(void *arg)
{
	struct serve	*s = arg;
	struct serve_call	*sc;
	uint64_t	 age;

	while ((sc = TAILQ_FIRST(&s->held)) != NULL) {
		age = ev_now(s->ev) - sc->held_ms;
		if (age < HOLD_MS) {
			ev_timer_set(s->hold_timer, HOLD_MS - age);
			return;
		}
		serve_call_unhold(sc);
		serve_call_taken(sc);
		serve_call_answer(sc, ERR_NO_LEADER, NULL, 0);
	}
}

static void
serve_call_hold(struct serve_call *sc)
{
	struct serve	*s = sc->client->serve;

	sc->is_held = true;
	sc->held_ms = ev_now(s->ev);
	TAILQ_INSERT_TAIL(&s->held, sc, held);
	if (!ev_timer_pending(s->hold_timer))
		ev_timer_set(s->hold_timer, HOLD_MS);
}

void
serve_catalog_up(struct serve *s, bool up)
{
	struct serve_call	*sc;

	s->up = up;
	if (!up)
		return;
	while ((sc = TAILQ_FIRST(&s->held)) != NULL) {
		serve_call_unhold(sc);
		serve_call_start(sc);
	}
}

/* What the caller is, as bits.  Without a certificate he may get one. */
static unsigned
callers(const struct client *c)
{
	if (c->anybody)
		return METHOD_FROM_STRANGER;
	return METHOD_FROM_WIRE | (client_is_server(c) ? METHOD_FROM_SERVER :
	    0);
}

/* A follower also relays the methods that only Consul knows. */
static bool
relays_unknown(const struct serve_call *sc)
{
	return sc->client->serve->relay != NULL &&
	    method_find(sc->header.method) == NULL;
}

void
serve_call_request(struct serve_call *sc)
{
	struct client	*c = sc->client;
	unsigned	 from = callers(c);
	char		 refusal[METHOD_ERR_MAX];
	const uint8_t	*body;
	size_t		 len;

	if (rpc_reader_header(&sc->reader, &sc->header) == -1) {
		client_log(c, "bad request header");
		serve_call_close(sc);
		return;
	}
	/* A request has no use for this text, and no budget counts it. */
	str_set(&sc->header.error, NULL);
	sc->busy = true;
	sc->start_ms = ev_now(c->serve->ev);
	body = rpc_reader_body(&sc->reader, &len);
	sc->admission.from_server = (from & METHOD_FROM_SERVER) != 0;
	sc->method = method_admit(sc->header.method, body, len, from, refusal,
	    sizeof(refusal));
	metric_count(sc->method != NULL ? METRIC_RPC_REQUEST :
	    METRIC_RPC_REQUEST_ERROR);
	if (sc->method == NULL && !relays_unknown(sc)) {
		client_log(c, "refused: %s", refusal);
		serve_call_taken(sc);
		/* Answer later, not from here: as in serve_call_start(). */
		sc->call = call_unsent(c->serve->calls, CALL_ERROR, refusal,
		    on_answer, sc);
	} else if (!c->serve->up && is_for_catalogd(sc))
		serve_call_hold(sc);
	else
		serve_call_start(sc);
}
