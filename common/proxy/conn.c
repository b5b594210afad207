/*
 * Connections of the proxy engine: their limit, and the steps that are the same
 * in both directions.
 */
#include <stdlib.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/entries/routing.h"
#include "common/net/relay.h"
#include "common/proxy/engine_int.h"
#include "common/proxy/gate.h"
#include "common/proxy/traffic.h"

/* Only so many get large buffers, so that the limit fits into the memory. */
#define LARGE_CONNS	256
#define SMALL_BYTES	(24u << 10)

/*
 * At the limit, the address with the most unfinished handshakes loses its
 * oldest.  Peers without a certificate therefore cannot keep others out.  All
 * services of a node have its address, so the most called service loses first.
 */
static bool
make_room(struct engine *engine)
{
	struct engine_conn *victim;

	if (engine->load.conns < engine->load.max_conns)
		return true;
	engine->load.refused++;
	if ((victim = limit_victim(engine->handshakes)) == NULL)
		return false;
	engine_conn_free(victim);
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
	conn->share.arg = conn->dial.arg = conn;
	TAILQ_INSERT_TAIL(&sidecar->conns, conn, entry);
	sidecar->status.open++;
	engine->load.conns++;
	engine->status_version++;
	return conn;
}

void
engine_conn_begin_handshake(struct engine_conn *conn,
    const struct sockaddr_storage *peer)
{
	struct engine	*engine = conn->sidecar->engine;
	char		 ip[ADDR_TEXT_MAX];

	limit_hold(engine->handshakes, &conn->share,
	    addr_is_loopback_alias(peer) ? "loopback" :
	    addr_ip(peer, ip, sizeof(ip)), conn->sidecar->state.service, 1);
}

bool
engine_conn_admit(struct engine_conn *conn, const char *destination)
{
	struct engine	*engine = conn->sidecar->engine;
	const char	*caller;

	/* The application behind a sidecar makes its outbound connections. */
	caller = str_or(conn->caller, conn->sidecar->state.service);
	if (limit_take(engine->conns, &conn->share, caller,
	    str_or(destination, ""), 1))
		return true;
	engine->load.refused++;
	engine_report(conn->sidecar, "closed a new connection: %s has used up "
	    "its share of the proxy's %zu connections", caller,
	    engine->load.max_conns);
	engine_conn_free(conn);
	return false;
}

/* For HTTP, Envoy counts pooled connections, but ours include idle ones. */
uint64_t
engine_listener_limit(const struct engine_listener *listener, bool *applies)
{
	const struct sidecar *state = &listener->sidecar->state;

	if (listener->upstream != NULL) {
		*applies = !listener->upstream->is_http;
		return listener->upstream->max_conns;
	}
	*applies = !config_is_http(str_or(state->protocol, ""));
	return state->max_inbound;
}

/* As in Envoy, the listeners for one destination share their count. */
bool
engine_conn_enter(struct engine_conn *conn, struct engine_listener *listener)
{
	struct traffic_cluster	*cluster;
	uint64_t		 max;
	bool			 applies;

	if (listener == NULL)
		return true;
	cluster = listener->path.cluster;
	max = engine_listener_limit(listener, &applies);
	if (!applies || max == 0 || cluster->admitted < max) {
		conn->admitter = cluster;
		cluster->admitted++;
		cluster->refs++;
		return true;
	}
	conn->sidecar->status.failures++;
	engine_report(conn->sidecar, "closed a new connection to %s, which is "
	    "at its configured limit of %llu", str_or(cluster->name,
	    conn->sidecar->state.service), (unsigned long long)max);
	if (conn->caller != NULL)
		traffic_count_caller(conn, CALLER_FAILED,
		    conn->sidecar->status.last_error);
	engine_conn_free(conn);
	return false;
}

void
engine_conn_free(struct engine_conn *conn)
{
	struct engine_sidecar *sidecar = conn->sidecar;

	handshake_cancel(&conn->attempt);
	ev_timer_free(conn->wait_timer);
	host_wait_cancel(&conn->lookup);
	strs_clear(&conn->addresses);
	engine_end_dial(conn);
	limit_release(&conn->share);
	TAILQ_REMOVE(&sidecar->conns, conn, entry);
	sidecar->status.open--;
	sidecar->engine->load.conns--;
	sidecar->engine->status_version++;
	if (conn->relay != NULL)
		relay_free(conn->relay);
	traffic_end(conn);
	stream_free(conn->net);
	stream_free(conn->local);
	schema_clear(&sidecar_instance_schema, &conn->instance);
	gate_free(conn->gate);
	free(conn->exposed_at);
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
	struct engine *engine = conn->sidecar->engine;

	engine->status_version++;
	stream_keep_alive(conn->net);
	conn->relay = relay_join(engine->relays, conn->net, conn->local);
	conn->net = conn->local = NULL;
	relay_pass_errors(conn->relay);
	if (relays_count(engine->relays) > LARGE_CONNS)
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
