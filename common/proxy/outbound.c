/*
 * Outbound connections of the proxy engine.  Nothing is read from the
 * application until an instance has proved its identity, so another instance
 * can be tried after any failure before that.  If there is another, the
 * instance is also asked to confirm that it has reached its application, which
 * costs a round trip.  Envoy, Consul and disco before 1.2 do not confirm.
 *
 * The choice of an instance reads the whole list, and a service decides how long
 * its lists are.  Each attempt therefore waits for its service's turn in the
 * queue of handshakes.
 */
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "common/base/util.h"
#include "common/net/relay.h"
#include "common/proxy/engine_int.h"
#include "common/proxy/mtls.h"
#include "common/proxy/traffic.h"

#define ATTEMPTS_MAX	5
/* A later reset ends a connection that was idle, and is no refusal. */
#define REFUSAL_MS	10000

static void fail_attempt(struct engine_conn *, enum path_stage, const char *);
static size_t count_instances(const struct engine_listener *);
static void dial_next_address(struct engine_conn *);

/* Returns NULL if the upstream was removed after the connection began. */
static struct engine_listener *
listener_of(const struct engine_conn *conn)
{
	struct engine_listener *listener;

	listener = engine_find_listener(conn->sidecar, conn->listen);
	return listener != NULL && listener->upstream != NULL ? listener : NULL;
}

static bool
on_identity(const struct identity *id, void *arg)
{
	const struct engine_conn *conn = arg;

	return strcasecmp(id->name, conn->service) == 0 &&
	    strcasecmp(id->datacenter,
	    str_or(conn->instance.datacenter, id->datacenter)) == 0;
}

/* Records which instance the path's error names, so that ACLs can hide it. */
static void
record_failed_instance(struct engine_conn *conn)
{
	struct engine_listener *listener = listener_of(conn);

	if (listener == NULL)
		return;
	str_set(&listener->path.status.error_service, conn->service);
	str_set(&listener->path.status.error_node, conn->instance.node);
}

static void
record_refusal(struct engine_conn *conn, const char *error)
{
	engine_path_failed(listener_of(conn), PATH_RESPONSE,
	    conn->instance.address, "%s at %s on %s ended the connection "
	    "without a response: %s", conn->service, conn->peer,
	    str_or(conn->instance.node, "?"), error);
	record_failed_instance(conn);
}

/*
 * A denial and a failure to reach the application come after the handshake.  A
 * peer that does not confirm reports the latter with a reset.  An orderly end
 * is no sign of it, because some protocols have no response.  A denial is no
 * failure of the instance, and so must not start a failover.
 */
static void
on_response(const char *error, void *arg)
{
	struct engine_conn	*conn = arg;
	struct engine_listener	*listener = listener_of(conn);
	uint64_t		 now = ev_now(conn->sidecar->engine->ev);

	if (error == NULL) {
		engine_path_passed(listener, PATH_RESPONSE,
		    conn->instance.address);
		return;
	}
	if (now - conn->secured_ms >= REFUSAL_MS)
		return;
	if (listener != NULL && conn->unconfirmed != NULL &&
	    !mtls_was_denied(conn->unconfirmed))
		balance_avoid(&listener->balance, conn->instance.address, now);
	record_refusal(conn, error);
}

static void
begin_relay(struct engine_conn *conn)
{
	conn->sidecar->status.outbound++;
	conn->secured_ms = ev_now(conn->sidecar->engine->ev);
	engine_conn_relay(conn);
	traffic_begin(conn, listener_of(conn));
	relay_on_response(conn->relay, on_response);
}

/* The relay gets the bytes that follow the confirmation. */
static size_t
on_confirmation(struct stream *stream, const uint8_t *p, size_t n, void *arg)
{
	struct engine_conn *conn = arg;

	(void)stream;
	(void)n;
	if (*p == MTLS_CONFIRMATION)
		begin_relay(conn);
	else
		fail_attempt(conn, PATH_RESPONSE, "invalid confirmation");
	return 1;
}

static void
on_no_confirmation(struct stream *stream, const char *why, void *arg)
{
	struct engine_conn *conn = arg;

	if (!mtls_was_denied(stream)) {
		fail_attempt(conn, PATH_RESPONSE, "its sidecar did not reach "
		    "the application, or is at its limit");
		return;
	}
	record_refusal(conn, str_or(why, "closed"));
	engine_conn_free(conn);
}

/* The peer has its own deadline for connecting to its application. */
static void
on_secured(struct stream *stream, void *arg)
{
	static const struct stream_ops	 ops = {
		.data = on_confirmation, .closed = on_no_confirmation
	};
	struct engine_conn		*conn = arg;

	engine_end_dial(conn);
	engine_path_passed(listener_of(conn), PATH_HANDSHAKE,
	    conn->instance.address);
	if (!mtls_confirms(stream)) {
		begin_relay(conn);
		return;
	}
	conn->unconfirmed = NULL;
	stream_deadline(stream, 0);
	stream_keep_alive(stream);
	stream_set_ops(stream, &ops, conn);
}

static void
on_connected(struct stream *stream, void *arg)
{
	struct engine_conn	*conn = arg;
	struct engine_sidecar	*sidecar = conn->sidecar;
	struct engine_listener	*listener = listener_of(conn);
	char			*sni;

	if (listener == NULL) {
		engine_conn_free(conn);
		return;
	}
	conn->connected = true;
	/* Failed attempts must not use up the local ports for this address. */
	stream_reset_on_close(stream, true);
	/* This is the name that Envoy sends. */
	xasprintf(&sni, "%s.default.%s.internal.%s", conn->service,
	    str_or(conn->instance.datacenter, ""),
	    str_or(sidecar->state.trust_domain, ""));
	stream_deadline(stream, conn->timeout_ms);
	mtls_connect(stream, sidecar->keys, sni, on_identity, conn, on_secured);
	if (conn->attempts < ATTEMPTS_MAX && count_instances(listener) > 1) {
		mtls_offer_confirmation(stream);
		conn->unconfirmed = stream;
	}
	stream_queue_handshake_for(stream, sidecar->engine->queue,
	    conn->share.owner);
	free(sni);
}

static const struct sidecar_instance_vec *
instances_of(const struct engine_listener *listener, size_t target)
{
	static const struct sidecar_instance_vec none;
	const struct instance_table *table = listener->tables->of[target];

	return table != NULL ? instance_table_list(table) : &none;
}

static size_t
count_instances(const struct engine_listener *listener)
{
	size_t i, n = 0;

	for (i = 0; i < listener->tables->n; i++)
		n += instances_of(listener, i)->n;
	return n;
}

/* Finds the first target of a range with an instance that is not avoided. */
static bool
find_choice(struct engine_listener *listener, size_t first, size_t end,
    size_t *target)
{
	for (*target = first; *target < end && *target < listener->tables->n;
	    (*target)++)
		if (balance_has_choice(&listener->balance,
		    instances_of(listener, *target),
		    ev_now(listener->sidecar->engine->ev)))
			return true;
	return false;
}

/* Draws by share among the splits that have such a target. */
static bool
draw_target(struct engine_listener *listener, size_t *target)
{
	const struct upstream_target_vec *targets;
	struct rng	*rng = &listener->sidecar->engine->rng;
	size_t		 end, choice;
	double		 share, total = 0;

	targets = &listener->upstream->targets;
	for (size_t first = 0; first < listener->tables->n; first = end) {
		end = upstream_split_end(targets, first);
		if (!find_choice(listener, first, end, &choice))
			continue;
		share = (double)targets->item[first].share;
		if (total == 0 || rng_double(rng) * (total + share) < share)
			*target = choice;
		total += share > 0 ? share : 1;
	}
	return total > 0;
}

/*
 * If all instances are avoided, the attempts of a connection go through the
 * targets in order.  The upstream must have an instance.
 */
static size_t
pick_target(struct engine_listener *listener, unsigned attempts)
{
	size_t target = 0, skip = attempts;

	if (draw_target(listener, &target))
		return target;
	for (; skip >= instances_of(listener, target)->n;
	    target = (target + 1) % listener->tables->n)
		skip -= instances_of(listener, target)->n;
	return target;
}

/* The lists can change between attempts, so counting them is not enough. */
static bool
has_untried(const struct engine_conn *conn, struct engine_listener *listener)
{
	size_t target;

	return conn->attempts < count_instances(listener) ||
	    find_choice(listener, 0, listener->tables->n, &target);
}

static void
fail_attempt(struct engine_conn *conn, enum path_stage stage, const char *why)
{
	struct engine_listener *listener = listener_of(conn);

	engine_end_dial(conn);
	conn->sidecar->status.failures++;
	engine_report(conn->sidecar, "cannot connect to %s at %s on %s: %s",
	    conn->service, conn->peer, str_or(conn->instance.node, "?"),
	    why);
	engine_path_failed(listener, stage, conn->instance.address, "%s%s",
	    conn->sidecar->status.last_error,
	    stage == PATH_HANDSHAKE ? " (during the TLS handshake)" : "");
	record_failed_instance(conn);
	stream_free(conn->net);
	conn->net = conn->unconfirmed = NULL;
	conn->connected = false;
	if (listener != NULL)
		balance_avoid(&listener->balance, conn->instance.address,
		    ev_now(conn->sidecar->engine->ev));
	if (listener == NULL || conn->attempts >= ATTEMPTS_MAX ||
	    !has_untried(conn, listener))
		engine_conn_free(conn);
	else
		handshake_wait(conn->sidecar->engine->queue, &conn->attempt);
}

static void
on_failed(struct stream *stream, const char *why, void *arg)
{
	struct engine_conn *conn = arg;

	if (conn->connected || conn->next_address >= conn->addresses.n) {
		fail_attempt(conn, conn->connected ? PATH_HANDSHAKE : PATH_CONNECT,
		    str_or(why, "closed"));
		return;
	}
	engine_end_dial(conn);
	stream_free(stream);
	conn->net = NULL;
	dial_next_address(conn);
}

/*
 * Returns the reason not to connect to an instance, or NULL.  The destination
 * has chosen the address, which could close a loop or lead to an application
 * behind another sidecar.  Agents on one host share its loopback addresses.
 */
static const char *
address_fault(const struct engine_conn *conn, const struct sockaddr_storage *to)
{
	struct sockaddr_storage	host;
	struct listen_entry	at;

	if (engine_is_upstream(conn->sidecar->engine, to, NULL))
		return "a local upstream listens there";
	if (addr_parse(str_or(conn->instance.host, ""), 0, &host) == 0 &&
	    listen_entry_parse(&at, conn->peer) &&
	    (listen_is_loopback(&at) || listen_is_wildcard(&at)) &&
	    !listen_is_local(&host))
		return "the address is valid only on that host; register the "
		    "instance without it";
	return NULL;
}

static void
connect_instance(struct engine_conn *conn, const struct sockaddr_storage *to)
{
	static const struct stream_ops	 ops = {
		.connected = on_connected, .data = engine_conn_hold,
		.closed = on_failed
	};
	struct engine			*engine = conn->sidecar->engine;
	const char			*fault = address_fault(conn, to);

	if (fault != NULL) {
		fail_attempt(conn, PATH_ADDRESS, fault);
		return;
	}
	conn->net = stream_connect(engine->ev, (const struct sockaddr *)to,
	    addr_len(to), NULL, 0, (unsigned)conn->timeout_ms, &ops, conn);
	if (!str_empty(conn->sidecar->state.outbound))
		conn->source_port = stream_local_port(conn->net);
}

/* The attempt has either been given a slot or timed out. */
static void
on_wait_over(void *arg)
{
	struct engine_conn	*conn = arg;
	struct sockaddr_storage	 to;
	uint64_t		 waited_ms;

	waited_ms = ev_now(conn->sidecar->engine->ev) - conn->dial_ms;
	if (conn->timeout_ms > waited_ms)
		conn->timeout_ms -= waited_ms;
	else if (conn->timeout_ms != 0) {
		fail_attempt(conn, PATH_CONNECT,
		    "timed out behind earlier attempts");
		return;
	}
	(void)addr_parse(conn->peer, 0, &to);
	connect_instance(conn, &to);
}

/* Returns false if the attempt has to wait for on_wait_over(). */
static bool
take_slot(struct engine_conn *conn)
{
	struct engine	*engine = conn->sidecar->engine;
	char		*pair;

	xasprintf(&pair, "%s to %s", conn->share.owner, conn->peer);
	if (!limit_take(engine->dials, &conn->dial, pair, NULL, 1))
		limit_wait(engine->dials, &conn->dial, pair, NULL, 1);
	free(pair);
	if (limit_is_held(&conn->dial))
		return true;
	conn->dial_ms = ev_now(engine->ev);
	conn->dial_timer = ev_timer_new(engine->ev, on_wait_over, conn);
	if (conn->timeout_ms != 0)
		ev_timer_set(conn->dial_timer, conn->timeout_ms);
	return false;
}

void
engine_end_dial(struct engine_conn *conn)
{
	struct limit		*dials = conn->dial.limit;
	struct engine_conn	*next;

	if (dials == NULL)
		return;
	limit_release(&conn->dial);
	ev_timer_free(conn->dial_timer);
	conn->dial_timer = NULL;
	if ((next = limit_next(dials, NULL)) != NULL)
		ev_timer_set(next->dial_timer, 0);
}

static void
dial_address(struct engine_conn *conn, const struct sockaddr_storage *to)
{
	const struct engine_listener	*listener = listener_of(conn);

	if (listener == NULL) {
		engine_conn_free(conn);
		return;
	}
	addr_text(to, conn->peer, sizeof(conn->peer));
	conn->timeout_ms = listener->upstream->connect_ms;
	if (take_slot(conn))
		connect_instance(conn, to);
}

/* ---- instances with a host name ---- */

static void
dial_next_address(struct engine_conn *conn)
{
	struct sockaddr_storage	to;

	(void)addr_parse(conn->addresses.item[conn->next_address++],
	    conn->named_port, &to);
	dial_address(conn, &to);
}

static void
on_resolved(const struct msg_resolved *result, void *arg)
{
	struct engine_conn	*conn = arg;

	if (result->addrs.n == 0) {
		fail_attempt(conn, PATH_ADDRESS, result->error);
		return;
	}
	strs_copy(&conn->addresses, &result->addrs);
	dial_next_address(conn);
}

static void
dial_name(struct engine_conn *conn, uint64_t timeout_ms)
{
	struct host_cache	*hosts = conn->sidecar->engine->hosts;
	const char		*address = str_or(conn->instance.address, "");
	struct listen_target	 target;

	if (hosts == NULL || !listen_target_parse(&target, address)) {
		engine_conn_free(conn);
		return;
	}
	(void)snprintf(conn->peer, sizeof(conn->peer), "%s", address);
	conn->named_port = target.at.port;
	conn->lookup = (struct host_wait){ .fn = on_resolved, .arg = conn };
	host_cache_wait(hosts, &conn->lookup, target.host, conn->service,
	    timeout_ms);
}

/* ---- attempts ---- */

/* The upstream must have an instance. */
static void
dial(struct engine_conn *conn, struct engine_listener *listener)
{
	struct engine			*engine = conn->sidecar->engine;
	const struct sidecar_upstream	*upstream = listener->upstream;
	const struct sidecar_instance_vec *instances;
	struct sockaddr_storage		 to;
	size_t				 target, i;

	target = pick_target(listener, conn->attempts++);
	instances = instances_of(listener, target);
	i = balance_pick(&listener->balance, instances, upstream->prefer_local,
	    ev_now(engine->ev), &engine->rng);
	str_set(&conn->service,
	    str_or(upstream->targets.item[target].service, ""));
	schema_clear(&sidecar_instance_schema, &conn->instance);
	schema_copy(&sidecar_instance_schema, &conn->instance,
	    &instances->item[i]);
	strs_clear(&conn->addresses);
	conn->next_address = 0;
	if (addr_parse(str_or(conn->instance.address, ""), 0, &to) == 0)
		dial_address(conn, &to);
	else
		dial_name(conn, upstream->connect_ms);
}

static void
on_turn(void *arg)
{
	struct engine_conn	*conn = arg;
	struct engine_sidecar	*sidecar = conn->sidecar;
	struct engine_listener	*listener = listener_of(conn);

	if (listener == NULL) {
		engine_conn_free(conn);
		return;
	}
	listener->path.status.attempts++;
	if (count_instances(listener) > 0) {
		dial(conn, listener);
		return;
	}
	sidecar->status.failures++;
	engine_report(sidecar, "the upstream %s has no healthy instance",
	    listener->upstream->name);
	engine_path_failed(listener, PATH_CHOICE, "", "%s",
	    sidecar->status.last_error);
	engine_conn_free(conn);
}

static void
on_application_closed(struct stream *stream, const char *why, void *arg)
{
	(void)stream;
	(void)why;
	engine_conn_free(arg);
}

struct engine_conn *
engine_outbound_accept(struct engine_sidecar *sidecar, int fd)
{
	static const struct stream_ops	 ops = {
		.data = engine_conn_hold, .closed = on_application_closed
	};
	struct engine_conn		*conn;

	if ((conn = engine_conn_new(sidecar, fd)) == NULL)
		return NULL;
	conn->local = stream_new(sidecar->engine->ev, fd, &ops, conn);
	stream_reset_on_close(conn->local, true);
	stream_pause(conn->local);
	return conn;
}

void
engine_outbound_start(struct engine_conn *conn,
    struct engine_listener *listener)
{
	str_set(&conn->listen, listener->address);
	if (!engine_conn_admit(conn, listener->upstream->name) ||
	    !engine_conn_enter(conn, listener))
		return;
	conn->attempt = (struct handshake){
		.owner = fair_queue_id(conn->share.owner),
		.rank = HANDSHAKE_NEW, .step = on_turn, .arg = conn
	};
	handshake_wait(conn->sidecar->engine->queue, &conn->attempt);
}

void
engine_outbound(struct engine_listener *listener, int fd)
{
	struct engine_conn *conn;

	if ((conn = engine_outbound_accept(listener->sidecar, fd)) != NULL)
		engine_outbound_start(conn, listener);
}
