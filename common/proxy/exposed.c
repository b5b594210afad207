/*
 * The connections to exposed paths, which a gate filters. Their callers are
 * unauthenticated, so each connection counts as an unfinished handshake until
 * it ends, and is closed in favour of the mesh when the proxy is full.
 */
#include <netinet/in.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/proxy/engine_int.h"
#include "common/proxy/gate.h"

/* The application has this long to respond, and the caller to read it all. */
#define RESPONSE_MS	60000
/* Neither side is read while more than this waits to be sent. */
#define QUEUED_MAX	(128U << 10)

static void	pump(struct engine_conn *);

/* Returns NULL if the sidecar no longer exposes a path at that address. */
static const struct sidecar_exposed *
find_exposed(const struct engine_conn *conn)
{
	const struct engine_listener *listener;

	listener = engine_find_listener(conn->sidecar, conn->exposed_at);
	return listener != NULL ? listener->exposed : NULL;
}

static void
on_drained(struct stream *stream, void *arg)
{
	struct engine_conn *conn = arg;

	(void)stream;
	pump(conn);
}

static size_t
on_app_data(struct stream *stream, const uint8_t *p, size_t n, void *arg)
{
	struct engine_conn *conn = arg;

	(void)stream;
	conn->gate->ops->from_app(conn->gate, p, n);
	pump(conn);
	return n;
}

static void
on_app_closed(struct stream *stream, const char *why, void *arg)
{
	struct engine_conn *conn = arg;

	if (why != NULL) {
		conn->sidecar->status.failures++;
		engine_report(conn->sidecar, "the request for the exposed path "
		    "%s failed: %s", conn->gate->path, why);
	}
	stream_free(stream);
	conn->local = NULL;
	conn->gate->ops->app_closed(conn->gate);
	pump(conn);
}

static void
dial(struct engine_conn *conn)
{
	static const struct stream_ops	 ops = {
		.data = on_app_data, .drained = on_drained,
		.closed = on_app_closed
	};
	const struct sidecar_exposed	*exposed = find_exposed(conn);
	struct engine_sidecar		*sidecar = conn->sidecar;
	struct sockaddr_storage		 to;

	conn->attempts++;
	stream_deadline(conn->net, RESPONSE_MS);
	if (exposed == NULL || !str_equal(exposed->path, conn->gate->path) ||
	    addr_parse(str_or(exposed->target, ""), 0, &to) == -1 ||
	    engine_is_upstream(sidecar->engine, &to, NULL)) {
		conn->gate->ops->app_closed(conn->gate);
		return;
	}
	conn->local = stream_connect(sidecar->engine->ev,
	    (struct sockaddr *)&to, addr_len(&to), NULL, 0,
	    (unsigned)sidecar->state.target_ms, &ops, conn);
}

/* Sends what the gate has written.  The caller closes the connection last. */
static void
pump(struct engine_conn *conn)
{
	struct gate	*gate = conn->gate;
	void		(*flow)(struct stream *) = stream_resume;

	if (gate->to_app.len > 0 && conn->attempts == 0 && !gate->done)
		dial(conn);
	if (gate->to_app.len > 0 && conn->local != NULL)
		stream_write(conn->local, gate->to_app.p, gate->to_app.len);
	if (gate->to_caller.len > 0)
		stream_write(conn->net, gate->to_caller.p, gate->to_caller.len);
	wb_reset(&gate->to_app);
	wb_reset(&gate->to_caller);
	if (gate->done) {
		stream_free(conn->local);
		conn->local = NULL;
		stream_shutdown(conn->net);
	}
	if (stream_queued(conn->net) > QUEUED_MAX ||
	    (conn->local != NULL && stream_queued(conn->local) > QUEUED_MAX))
		flow = stream_pause;
	flow(conn->net);
	if (conn->local != NULL)
		flow(conn->local);
}

static size_t
on_caller_data(struct stream *stream, const uint8_t *p, size_t n, void *arg)
{
	struct engine_conn		*conn = arg;
	const struct sidecar_exposed	*exposed;

	(void)stream;
	if (conn->gate == NULL) {
		if (n < GATE_FIRST_BYTES)
			return 0;
		if ((exposed = find_exposed(conn)) == NULL) {
			engine_conn_free(conn);
			return n;
		}
		conn->gate = gate_new(exposed->path, exposed->http2, p);
		strs_copy(&conn->gate->listed, &exposed->headers);
	}
	conn->gate->ops->from_caller(conn->gate, p, n);
	pump(conn);
	return n;
}

static void
on_caller_closed(struct stream *stream, const char *why, void *arg)
{
	(void)stream;
	(void)why;
	engine_conn_free(arg);
}

static bool
may_call(const struct sidecar_exposed *exposed,
    const struct sockaddr_storage *from)
{
	struct sockaddr_storage	 plain;
	uint8_t			 bytes[sizeof(struct in6_addr)];
	char			 ip[ADDR_TEXT_MAX];

	/* This turns an IPv4-mapped address into an IPv4 one. */
	if (addr_from_bytes(bytes, addr_to_bytes(from, bytes), 0, &plain) == -1)
		return false;
	(void)addr_ip(&plain, ip, sizeof(ip));
	return exposed->callers.n == 0 || addr_names_loopback(ip) ||
	    strs_has(&exposed->callers, ip);
}

void
engine_exposed(struct engine_listener *listener, int fd,
    const struct sockaddr_storage *from)
{
	static const struct stream_ops	 ops = {
		.data = on_caller_data, .drained = on_drained,
		.closed = on_caller_closed
	};
	struct engine_sidecar		*sidecar = listener->sidecar;
	struct engine_conn		*conn;

	if (!may_call(listener->exposed, from)) {
		close(fd);
		return;
	}
	if ((conn = engine_conn_new(sidecar, fd)) == NULL)
		return;
	conn->exposed_at = xstrdup(listener->address);
	engine_conn_begin_handshake(conn, from);
	conn->net = stream_new(sidecar->engine->ev, fd, &ops, conn);
	stream_deadline(conn->net, sidecar->state.handshake_ms);
}
