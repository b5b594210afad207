/*
 * Inbound connections of the proxy engine.  The caller is authorized during the
 * handshake, and the application is dialled only after the handshake.
 */
#include <strings.h>

#include "common/base/util.h"
#include "common/net/handshakes.h"
#include "common/proxy/engine_int.h"
#include "common/proxy/mtls.h"
#include "common/proxy/traffic.h"

#define LAST_HANDSHAKE_MS	1000

/* Returns true if the caller is allowed.  A denial is logged and counted. */
static bool
authorize(struct engine_conn *conn)
{
	struct engine_sidecar	*sidecar = conn->sidecar;
	const struct sidecar	*state = &sidecar->state;
	const struct intention	*match = NULL;

	if (sidecar->intentions != NULL &&
	    instance_table_allows(sidecar->intentions, conn->caller, &match))
		return true;
	conn->denied = true;
	sidecar->status.denied++;
	traffic_count_caller(conn, CALLER_DENIED, match != NULL ?
	    "an intention denied it" : sidecar->intentions != NULL ?
	    "the default policy denied it" :
	    "the sidecar's token cannot read the intentions");
	if (match != NULL)
		engine_report(sidecar, "denied %s at %s access to %s by the "
		    "intention %s => %s", conn->caller, conn->peer,
		    state->service, match->source_name,
		    str_or(match->destination_name, ""));
	else
		engine_report(sidecar, "denied %s at %s access to %s %s",
		    conn->caller, conn->peer, state->service,
		    sidecar->intentions != NULL ? "by the default policy" :
		    "because the sidecar's token cannot read its intentions");
	return false;
}

void
engine_reauthorize(struct engine_sidecar *sidecar)
{
	struct engine_conn *conn, *next;

	TAILQ_FOREACH_SAFE(conn, &sidecar->conns, entry, next)
		if (conn->caller != NULL && !conn->denied &&
		    (str_empty(sidecar->state.target) || !authorize(conn)))
			engine_conn_free(conn);
}

/*
 * Such a caller may have sent its request already.  But it must not be able to
 * wait until another service has the application's port.
 */
void
engine_hurry_handshakes(struct engine_sidecar *sidecar)
{
	struct engine_conn *conn;

	TAILQ_FOREACH(conn, &sidecar->conns, entry)
		if (conn->net != NULL && conn->local == NULL &&
		    conn->exposed_at == NULL)
			stream_deadline(conn->net, LAST_HANDSHAKE_MS);
}

static bool
on_caller(const struct identity *id, void *arg)
{
	struct engine_conn *conn = arg;

	str_set(&conn->caller, id->name);
	return authorize(conn);
}

/* Returns the listener for callers, or NULL if it has been closed. */
static struct engine_listener *
listener_of(const struct engine_conn *conn)
{
	struct engine_listener *first = TAILQ_FIRST(&conn->sidecar->listeners);

	return first != NULL &&
	    str_equal(first->address, conn->sidecar->state.listen) ? first : NULL;
}

static void
on_target_connected(struct stream *stream, void *arg)
{
	struct engine_conn *conn = arg;

	(void)stream;
	conn->sidecar->status.inbound++;
	engine_path_passed(listener_of(conn), PATH_CONNECT,
	    str_or(conn->sidecar->state.target, ""));
	if (mtls_confirms(conn->net))
		stream_write(conn->net, &(uint8_t){ MTLS_CONFIRMATION }, 1);
	engine_conn_relay(conn);
	traffic_begin(conn, listener_of(conn));
	traffic_count_caller(conn, CALLER_CONNECTED, NULL);
}

static void
on_target_closed(struct stream *stream, const char *why, void *arg)
{
	struct engine_conn	*conn = arg;
	struct engine_sidecar	*sidecar = conn->sidecar;

	(void)stream;
	sidecar->status.failures++;
	engine_report(sidecar, "cannot connect to %s at %s: %s",
	    sidecar->state.service, sidecar->state.target,
	    str_or(why, "closed"));
	engine_path_failed(listener_of(conn), PATH_CONNECT,
	    str_or(sidecar->state.target, ""), "%s",
	    sidecar->status.last_error);
	traffic_count_caller(conn, CALLER_FAILED, sidecar->status.last_error);
	engine_conn_free(conn);
}

static void
on_secured(struct stream *stream, void *arg)
{
	static const struct stream_ops	 ops = {
		.connected = on_target_connected, .data = engine_conn_hold,
		.closed = on_target_closed
	};
	struct engine_conn		*conn = arg;
	const struct sidecar		*state = &conn->sidecar->state;
	struct sockaddr_storage		 to;

	stream_reset_on_close(stream, true);
	if (conn->caller == NULL) {
		engine_conn_free(conn);
		return;
	}
	if (!engine_conn_admit(conn, state->service) ||
	    !engine_conn_enter(conn, listener_of(conn)))
		return;
	if (listener_of(conn) != NULL)
		listener_of(conn)->path.status.attempts++;
	if (addr_parse(str_or(state->target, ""), 0, &to) == -1) {
		engine_report(conn->sidecar, "closed a connection from %s: the "
		    "service %s has no port", conn->caller, state->service);
		engine_path_failed(listener_of(conn), PATH_CONNECT, "",
		    "the service %s has no port", state->service);
		traffic_count_caller(conn, CALLER_FAILED,
		    "the service has no port");
		engine_conn_free(conn);
		return;
	}
	if (engine_is_upstream(conn->sidecar->engine, &to, state->service)) {
		on_target_closed(NULL,
		    "the address is a mesh listener of another service", conn);
		return;
	}
	stream_pause(stream);
	stream_deadline(stream, 0);
	conn->local = stream_connect(conn->sidecar->engine->ev,
	    (struct sockaddr *)&to, addr_len(&to), NULL, 0,
	    (unsigned)state->target_ms, &ops, conn);
	stream_reset_on_close(conn->local, true);
}

static void
on_caller_closed(struct stream *stream, const char *why, void *arg)
{
	struct engine_conn *conn = arg;

	if (!conn->denied && !mtls_was_probe(stream)) {
		conn->sidecar->status.failures++;
		engine_report(conn->sidecar, "the TLS handshake with the "
		    "caller %s failed: %s", conn->peer, str_or(why, "closed"));
	}
	engine_conn_free(conn);
}

void
engine_inbound(struct engine_sidecar *sidecar, int fd,
    const struct sockaddr_storage *from)
{
	static const struct stream_ops	 ops = {
		.data = engine_conn_hold, .closed = on_caller_closed
	};
	struct engine			*engine = sidecar->engine;
	const char			*protocol;
	struct engine_conn		*conn;

	protocol = str_or(sidecar->state.protocol, "");
	if ((conn = engine_conn_new(sidecar, fd)) == NULL)
		return;
	addr_text(from, conn->peer, sizeof(conn->peer));
	engine_conn_begin_handshake(conn, from);
	conn->net = stream_new(engine->ev, fd, &ops, conn);
	stream_deadline(conn->net, sidecar->state.handshake_ms);
	mtls_accept(conn->net, sidecar->keys, on_caller, conn, on_secured);
	mtls_offer_confirmation(conn->net);
	if (strcasecmp(protocol, "grpc") == 0 ||
	    strcasecmp(protocol, "http2") == 0)
		mtls_select_http2(conn->net);
	stream_queue_handshake_for(conn->net, engine->queue, conn->share.owner);
}
