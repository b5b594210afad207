/*
 * One outgoing connection: type byte, session, a stream for each call.
 *
 * Happy path: dial (outgoing.c), type byte 4, take an idle stream or open one,
 * write the request at once (a stream opened and left silent blocks those
 * after it), read one answer, keep the stream for the next call.
 *
 * Failures: no connection (POOL_DIAL for all calls that wait), or none with our
 * certificate, which TLS 1.3 says when calls are written that nobody will read
 * (POOL_REFUSED); an answer with an error, after which the stream is closed, since a
 * server may close it too; a stream or connection that ends (POOL_LOST for its
 * calls).
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/log_retry.h"
#include "common/base/util.h"
#include "common/privsep/call.h"
#include "common/types/errors.h"
#include "rpcd/conn.h"
#include "rpcd/incoming.h"

#define IDLE_MS		127000
#define IDLE_STREAMS	32

/* ---- calls ---- */

static void
call_free(struct pool_call *c)
{
	free(c->method);
	free(c->body);
	free(c);
}

static void
call_unlink(struct pool_call *c)
{
	struct conn	*conn = c->conn;

	if (c->stream != NULL) {
		TAILQ_REMOVE(&conn->calls, c, entry);
		c->stream->call = NULL;
		c->stream = NULL;
	} else
		TAILQ_REMOVE(&conn->waiting, c, entry);
	if (TAILQ_EMPTY(&conn->calls) && TAILQ_EMPTY(&conn->waiting))
		ev_timer_set(conn->idle_timer, IDLE_MS);
}

static void
call_end(struct pool_call *c, enum pool_result res, const char *error,
    const uint8_t *body, size_t len)
{
	pool_fn	*fn = c->fn;
	void	*arg = c->arg;

	call_unlink(c);
	call_free(c);
	fn(res, error, body, len, arg);
}

/* ---- streams ---- */

static void
pool_stream_free(struct pool_stream *ps)
{
	rpc_reader_clear(&ps->reader);
	free(ps);
}

static void
pool_stream_take(struct pool_stream *ps)
{
	TAILQ_REMOVE(&ps->conn->idle, ps, entry);
	ps->conn->nidle--;
}

static struct pool_stream *
pool_stream_get(struct conn *conn)
{
	struct pool_stream	*ps;

	if ((ps = TAILQ_FIRST(&conn->idle)) != NULL) {
		pool_stream_take(ps);
		return ps;
	}
	ps = xcalloc(1, sizeof(*ps));
	ps->conn = conn;
	rpc_reader_init(&ps->reader);
	ps->stream = yamux_open(mux_yamux(conn->mux), ps);
	if (ps->stream == NULL) {
		pool_stream_free(ps);
		return NULL;
	}
	return ps;
}

/* After an answer: keeps the stream for the next call, or closes it. */
static void
pool_stream_put(struct pool_stream *ps, bool keep)
{
	struct conn	*conn = ps->conn;

	rpc_reader_clear(&ps->reader);
	if (keep && conn->nidle < IDLE_STREAMS) {
		TAILQ_INSERT_HEAD(&conn->idle, ps, entry);
		conn->nidle++;
		return;
	}
	yamux_close(ps->stream);
	pool_stream_free(ps);
}

static void
on_message(struct pool_stream *ps)
{
	struct pool_call	*c = ps->call;
	struct rpc_header	 h;
	struct rpc_reader	 answer;
	struct shared		**lent = ps->conn->owner->lent;
	const uint8_t		*body;
	size_t			 len;
	bool			 failed;

	if (rpc_reader_header(&ps->reader, &h) == -1) {
		log_retry(LOG_L_WARN, "server %s: invalid response to %s",
		    ps->conn->id.name, c->method);
		yamux_reset(ps->stream);
		ps->stream = NULL;
		call_end(c, POOL_LOST, "EOF", NULL, 0);
		pool_stream_free(ps);
		return;
	}
	/* Put the stream back first: the callback may use it for a call. */
	answer = ps->reader;
	rpc_reader_init(&ps->reader);
	failed = *h.error != '\0';
	body = rpc_reader_body(&answer, &len);
	if (len > IPC_BULK_BYTES) {
		*lent = shared_new(&answer.buf);
		body = (*lent)->p + answer.header_len;
	}
	limit_peak_note(ps->conn->owner->responses, len,
	    ev_now(ps->conn->from->ev));
	call_unlink(c);
	pool_stream_put(ps, !failed);
	if (failed)
		c->fn(POOL_ERROR, h.error, NULL, 0, c->arg);
	else
		c->fn(POOL_OK, NULL, body, len, c->arg);
	shared_drop(*lent);
	*lent = NULL;
	call_free(c);
	rpc_reader_clear(&answer);
	rpc_header_clear(&h);
}

/* Every server would send the same, so this is not a lost call to retry. */
static void
refuse_response(struct pool_stream *ps)
{
	char	*text;

	xasprintf(&text, ERR_RESPONSE_TOO_LARGE " (limit: %zu bytes); request "
	    "less data, or raise limits.response_max_size on this agent",
	    ps->reader.body_max);
	ps->conn->owner->responses->exceeded++;
	yamux_reset(ps->stream);
	call_end(ps->call, POOL_ERROR, text, NULL, 0);
	pool_stream_free(ps);
	free(text);
}

static void
on_data(struct yamux_stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct pool_stream	*ps = yamux_ctx(s);
	struct conn	*conn = arg;
	enum rpc_result	 res = RPC_BAD;
	size_t		 used = 0;

	conn->heard_ms = ev_now(conn->from->ev);
	if (conn->owner->heard != NULL)
		conn->owner->heard(conn->owner->heard_arg);
	if (ps->call != NULL) {
		res = rpc_reader_feed(&ps->reader, p, n, &used);
		/* The server gets credit while the message is still coming. */
		yamux_consumed(s, used);
	}
	if (res == RPC_MORE)
		return;
	if (res == RPC_MESSAGE && used == n) {
		on_message(ps);
		return;
	}
	if (ps->call != NULL && ps->reader.header_len > 0 &&
	    ps->reader.scan.too_large) {
		refuse_response(ps);
		return;
	}
	log_warnx("server %s: %s on a stream", conn->id.name,
	    ps->call == NULL || res == RPC_MESSAGE ? "unexpected data" :
	    "malformed response");
	if (ps->call == NULL)
		pool_stream_take(ps);
	yamux_reset(s);
	if (ps->call != NULL)
		call_end(ps->call, POOL_LOST, "EOF", NULL, 0);
	pool_stream_free(ps);
}

static void
pool_stream_lost(struct pool_stream *ps)
{
	if (ps->call == NULL)
		pool_stream_take(ps);
	else
		call_end(ps->call, POOL_LOST, "EOF", NULL, 0);
	pool_stream_free(ps);
}

static void
on_fin(struct yamux_stream *s, void *arg)
{
	struct pool_stream	*ps = yamux_ctx(s);

	(void)arg;
	yamux_close(s);
	pool_stream_lost(ps);
}

static void
on_reset(struct yamux_stream *s, void *arg)
{
	(void)arg;
	pool_stream_lost(yamux_ctx(s));
}

/* ---- sending ---- */

static void
send_call(struct conn *conn, struct pool_call *c, struct pool_stream *ps,
    const void *body, size_t len)
{
	struct wbuf	 w;

	c->stream = ps;
	ps->call = c;
	ps->reader.body_max = conn->owner->response_max;
	TAILQ_INSERT_TAIL(&conn->calls, c, entry);
	wb_init(&w, 0);
	rpc_put_request(&w, c->seq, c->method, &c->via);
	wb_bytes(&w, body, len);
	yamux_send(ps->stream, w.p, w.len);
	wb_free(&w);
}

/*
 * Returns a stream for the call, or NULL if the call has to wait.
 *
 * The kernel accepts connections for a server that is frozen or still starting.
 * A call for the leader waits until the server has shown that it is running.
 * Until then it can be given to another leader, even if it is a write.
 */
static struct pool_stream *
stream_for(struct conn *conn, const struct pool_call *c)
{
	if (conn->heard || (c->via.flags & CALL_VIA_SERVER) == 0)
		return pool_stream_get(conn);
	mux_ping(conn->mux);
	return NULL;
}

/* Sends the calls that wait, for as many as there are streams. */
static void
send_waiting(void *arg)
{
	struct conn		*conn = arg;
	struct pool_call	*c;
	struct pool_stream		*ps;

	while ((c = TAILQ_FIRST(&conn->waiting)) != NULL) {
		if ((ps = stream_for(conn, c)) == NULL)
			break;
		TAILQ_REMOVE(&conn->waiting, c, entry);
		send_call(conn, c, ps, c->body, c->len);
		free(c->body);
		c->body = NULL;
	}
	mux_flush(conn->mux);
}

bool
conn_usable(const struct conn *conn)
{
	return conn->mux == NULL || !yamux_ending(mux_yamux(conn->mux));
}

void
conn_call(struct conn *conn, struct pool_call *c, const void *body, size_t len)
{
	struct pool_stream	*ps = NULL;

	c->conn = conn;
	ev_timer_stop(conn->idle_timer);
	if (conn->mux != NULL && TAILQ_EMPTY(&conn->waiting))
		ps = stream_for(conn, c);
	if (ps != NULL) {
		send_call(conn, c, ps, body, len);
		mux_flush(conn->mux);
		return;
	}
	c->body = xmalloc(len > 0 ? len : 1);
	memcpy(c->body, body, len);
	c->len = len;
	TAILQ_INSERT_TAIL(&conn->waiting, c, entry);
}

void
conn_cancel(struct pool_call *c)
{
	struct conn	*conn = c->conn;
	struct pool_stream	*ps = c->stream;

	call_unlink(c);
	call_free(c);
	if (ps == NULL || conn->closing)
		return;
	/*
	 * A reset makes a server of disco give up the call.  Consul's would
	 * carry it out and log the reset as an error, so there the stream is
	 * closed, and the answer dropped when it comes.
	 */
	if (conn->id.disco)
		yamux_reset(ps->stream);
	else
		yamux_close(ps->stream);
	pool_stream_free(ps);
	mux_flush(conn->mux);
}

/* ---- the connection ---- */

static void
streams_free(struct conn *conn)
{
	struct pool_call	*c;
	struct pool_stream		*ps;

	while ((ps = TAILQ_FIRST(&conn->idle)) != NULL) {
		pool_stream_take(ps);
		pool_stream_free(ps);
	}
	while ((c = TAILQ_FIRST(&conn->calls)) != NULL) {
		ps = c->stream;
		TAILQ_REMOVE(&conn->calls, c, entry);
		TAILQ_INSERT_TAIL(&conn->waiting, c, entry);
		c->stream = NULL;
		pool_stream_free(ps);
	}
}

void
conn_free(struct conn *conn)
{
	struct pool_call	*c;

	if (conn == NULL)
		return;
	streams_free(conn);
	while ((c = TAILQ_FIRST(&conn->waiting)) != NULL) {
		TAILQ_REMOVE(&conn->waiting, c, entry);
		call_free(c);
	}
	ev_timer_free(conn->idle_timer);
	mux_free(conn->mux);
	outgoing_free(conn->dial);
	stream_free(conn->stream);
	free(conn->id.name);
	free(conn->id.dc);
	free(conn);
}

/* Ends all calls of the connection with this result, then frees it. */
static void
conn_end(struct conn *conn, enum pool_result res, const char *error)
{
	struct pool_call	*c;

	if (conn->closing)
		return;
	conn->closing = true;
	conn->owner->gone(conn, conn->owner->arg);
	streams_free(conn);
	/* A callback may cancel others in the list; if it calls again, that
	 * goes over another connection. */
	while ((c = TAILQ_FIRST(&conn->waiting)) != NULL)
		call_end(c, res, error, NULL, 0);
	conn_free(conn);
}

void
conn_drop(struct conn *conn, const char *why)
{
	log_retry(LOG_L_INFO, "server %s: connection closed: %s",
	    conn->id.name, why);
	if (conn->mux == NULL) {
		conn_end(conn, POOL_DIAL, why);
		return;
	}
	/* The kernel would otherwise deliver failed writes after a partition. */
	if (!TAILQ_EMPTY(&conn->calls))
		stream_reset_on_close(conn->stream, true);
	conn_end(conn, POOL_LOST, "EOF");
}

static void
on_dead(const char *why, void *arg)
{
	conn_drop(arg, why);
}

static const struct yamux_ops yamux_ops = {
	NULL, on_data, on_fin, on_reset, send_waiting
};

static size_t
on_stream_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct conn		*conn = arg;
	struct pool_call	*c;
	bool			 first = !conn->heard;

	(void)s;
	conn->heard = true;
	n = mux_data(conn->mux, p, n);
	if (!yamux_ending(mux_yamux(conn->mux))) {
		if (first)
			send_waiting(conn);
		return n;
	}
	/* The server said go-away: calls that wait will get no stream. */
	while ((c = TAILQ_FIRST(&conn->waiting)) != NULL)
		call_end(c, POOL_LOST, "EOF", NULL, 0);
	return n;
}

static void
on_drained(struct stream *s, void *arg)
{
	struct conn	*conn = arg;

	(void)s;
	if (conn->mux != NULL)
		mux_drained(conn->mux);
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct conn	*conn = arg;

	log_retry(LOG_L_INFO, "server %s: connection closed: %s",
	    conn->id.name, str_or(why, "EOF"));
	if (!conn->heard)
		dialler_unanswered(conn->from, s, &conn->id, why);
	if (dialler_refused(conn->from, s, conn->id.name))
		conn_end(conn, POOL_REFUSED, why);
	else
		conn_end(conn, POOL_LOST, "EOF");
}

static const struct stream_ops stream_ops = {
	NULL, on_stream_data, on_drained, on_closed
};

static void
on_dialled(struct stream *s, const char *why, void *arg)
{
	struct conn	*conn = arg;

	conn->dial = NULL;
	if (s == NULL) {
		if (!conn->id.quiet)
			log_retry(LOG_L_WARN, "server %s: cannot connect: %s",
			    conn->id.name, why);
		conn_end(conn, POOL_DIAL, why);
		return;
	}
	conn->stream = s;
	stream_set_ops(s, &stream_ops, conn);
	conn->mux = mux_new(conn->from->ev, s, true, &yamux_ops, on_dead, conn);
	log_debug("server %s: connected%s%s", conn->id.name,
	    stream_is_secure(s) ? ", " : "", stream_is_secure(s) ?
	    tls_layer_version(stream_layer(s)) : "");
	send_waiting(conn);
}

static void
on_idle(void *arg)
{
	struct conn	*conn = arg;

	log_debug("server %s: connection closed: idle", conn->id.name);
	conn_end(conn, POOL_LOST, "EOF");
}

struct conn *
conn_dial(const struct dialler *d, const struct server_id *id,
    const struct conn_owner *owner)
{
	struct conn	*conn = xcalloc(1, sizeof(*conn));

	conn->from = d;
	conn->owner = owner;
	conn->id.name = xstrdup(id->name);
	conn->id.dc = xstrdup(id->dc);
	conn->id.addr = id->addr;
	conn->id.disco = id->disco;
	conn->id.use_tls = id->use_tls;
	conn->id.quiet = id->quiet;
	TAILQ_INIT(&conn->calls);
	TAILQ_INIT(&conn->waiting);
	TAILQ_INIT(&conn->idle);
	conn->idle_timer = ev_timer_new(d->ev, on_idle, conn);
	conn->dial = outgoing_new(d, id, RPC_TYPE_MULTIPLEX, on_dialled, conn);
	return conn;
}
