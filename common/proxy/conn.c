/*
 * Connections of the proxy engine: their limit, and the steps that are the same
 * in both directions.
 */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/net/relay.h"
#include "common/proxy/engine_int.h"

/* A service may hold this many times the connections that it leaves free. */
#define SHARE		7
/* Only so many get large buffers, so that the limit fits into the memory. */
#define LARGE_CONNS	256
#define SMALL_BYTES	(24u << 10)

/*
 * At the limit, the oldest unfinished handshake gives way.  Peers without a
 * certificate therefore cannot keep others out by holding connections open.
 */
static bool
make_room(struct engine *engine)
{
	if (engine->load.conns < engine->load.max_conns)
		return true;
	engine->load.refused++;
	if (TAILQ_EMPTY(&engine->handshakes))
		return false;
	engine_conn_free(TAILQ_FIRST(&engine->handshakes));
	return true;
}

struct engine_conn *
engine_conn_new(struct engine_sidecar *sidecar, int fd)
{
	struct engine		*engine = sidecar->engine;
	struct engine_conn	*conn;

	if (!make_room(engine)) {
		socket_reset_on_close(fd, true);
		close(fd);
		engine_report(sidecar, "closed a new connection: the proxy is "
		    "at its limit of %zu connections", engine->load.max_conns);
		return NULL;
	}
	conn = xcalloc(1, sizeof(*conn));
	conn->sidecar = sidecar;
	TAILQ_INSERT_TAIL(&sidecar->conns, conn, entry);
	sidecar->status.open++;
	engine->load.conns++;
	engine->status_version++;
	return conn;
}

void
engine_conn_end_handshake(struct engine_conn *conn)
{
	struct engine *engine = conn->sidecar->engine;

	if (!conn->in_handshake)
		return;
	TAILQ_REMOVE(&engine->handshakes, conn, handshake_entry);
	engine->nhandshakes--;
	conn->in_handshake = false;
}

/* The application behind a sidecar makes its outbound connections. */
static const char *
caller_of(const struct engine_conn *conn)
{
	return str_or(conn->caller, conn->sidecar->state.service);
}

static size_t
count_held(const struct engine *engine, const char *caller)
{
	const struct engine_sidecar	*sidecar;
	const struct engine_conn	*conn;
	size_t				 n = 0;

	TAILQ_FOREACH(sidecar, &engine->sidecars, entry)
		TAILQ_FOREACH(conn, &sidecar->conns, entry)
			n += !conn->in_handshake &&
			    strcmp(caller_of(conn), caller) == 0;
	return n;
}

bool
engine_conn_admit(struct engine_conn *conn)
{
	struct engine	*engine = conn->sidecar->engine;
	size_t		 used = engine->load.conns - engine->nhandshakes;
	size_t		 share = SHARE * (engine->load.max_conns - used);

	if (used <= share || count_held(engine, caller_of(conn)) <= share)
		return true;
	engine->load.refused++;
	engine_report(conn->sidecar, "closed a new connection: %s has used up "
	    "its share of the proxy's %zu connections", caller_of(conn),
	    engine->load.max_conns);
	engine_conn_free(conn);
	return false;
}

void
engine_conn_free(struct engine_conn *conn)
{
	struct engine_sidecar *sidecar = conn->sidecar;

	engine_conn_end_handshake(conn);
	TAILQ_REMOVE(&sidecar->conns, conn, entry);
	sidecar->status.open--;
	sidecar->engine->load.conns--;
	sidecar->engine->status_version++;
	if (conn->relay != NULL)
		relay_free(conn->relay);
	stream_free(conn->net);
	stream_free(conn->local);
	schema_clear(&sidecar_instance_schema, &conn->instance);
	free(conn->caller);
	free(conn->listen);
	free(conn->service);
	free(conn);
}

static void
on_relay_end(void *arg)
{
	struct engine_conn *conn = arg;

	conn->relay = NULL;
	engine_conn_free(conn);
}

void
engine_conn_relay(struct engine_conn *conn)
{
	conn->sidecar->engine->status_version++;
	stream_keep_alive(conn->net);
	conn->relay = relay_join(conn->sidecar->engine->relays, conn->net,
	    conn->local);
	conn->net = conn->local = NULL;
	relay_pass_errors(conn->relay);
	if (relays_count(conn->sidecar->engine->relays) > LARGE_CONNS)
		relay_limit(conn->relay, SMALL_BYTES);
	relay_on_end(conn->relay, on_relay_end, conn);
}

size_t
engine_conn_hold(struct stream *stream, const uint8_t *p, size_t n, void *arg)
{
	(void)stream;
	(void)p;
	(void)n;
	(void)arg;
	return 0;
}
