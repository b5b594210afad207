/*
 * The sidecars of the proxy engine and their listeners; see engine.h.
 */
#include <errno.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/malloc_tune.h"
#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/net/handshakes.h"
#include "common/net/relay.h"
#include "common/privsep/log_budget.h"
#include "common/proxy/engine_int.h"
#include "common/proxy/metrics.h"
#include "common/proxy/mtls.h"

#define BIND_RETRY_MS	2000
#define RETRIES_MAX	8	/* concurrent retries of paths per service */
/* An idle connection is closed this long after the application's half-close. */
#define HALF_CLOSED_MS	(3600 * 1000ull)
/* A sidecar logs this many errors per interval; the counters have them all. */
#define LOG_LINES	20
#define LOG_INTERVAL_MS	10000

void
engine_report(struct engine_sidecar *sidecar, const char *fmt, ...)
{
	struct sidecar_status	*status = &sidecar->status;
	uint64_t		 now = ev_now(sidecar->engine->ev);
	va_list			 ap;

	sidecar->engine->status_version++;
	free(status->last_error);
	va_start(ap, fmt);
	xvasprintf(&status->last_error, fmt, ap);
	va_end(ap);
	status->last_error_at = gotime_of(ev_wall_ns());
	if (now - sidecar->log_ms >= LOG_INTERVAL_MS) {
		sidecar->log_ms = now;
		sidecar->log_lines = 0;
	}
	if (sidecar->log_lines >= LOG_LINES)
		return;
	log_owned(LOG_ACCEPTED, sidecar->state.service, now, LOG_L_WARN,
	    "%s: %s%s", sidecar->state.id, status->last_error,
	    ++sidecar->log_lines < LOG_LINES ? "" :
	    " (further errors are not logged for a few seconds)");
}

/* ---- listeners ---- */

struct engine_listener *
engine_find_listener(const struct engine_sidecar *sidecar, const char *address)
{
	struct engine_listener *listener;

	TAILQ_FOREACH(listener, &sidecar->listeners, entry)
		if (strcmp(listener->address, address) == 0)
			break;
	return listener;
}

bool
engine_is_upstream(const struct engine *engine,
    const struct sockaddr_storage *to, const char *except)
{
	const struct engine_listener *listener = NULL;

	while ((listener = listen_table_next(&engine->open, addr_port(to),
	    listener)) != NULL)
		if (listener->upstream != NULL &&
		    !str_equal(listener->sidecar->state.service, except) &&
		    listen_receives(&listener->at, to))
			return true;
	return false;
}

static bool
is_for_redirected(const struct engine_listener *listener)
{
	return listener->upstream == NULL &&
	    str_equal(listener->address, listener->sidecar->state.outbound);
}

/* The connections of a virtual upstream arrive at the outbound listener. */
static bool
needs_socket(const struct engine_listener *listener)
{
	return listener->fd == -1 &&
	    (listener->upstream == NULL || !listener->upstream->is_virtual);
}

static void
on_accept(int fd, const struct sockaddr_storage *from, void *arg)
{
	struct engine_listener *listener = arg;

	if (listener->upstream != NULL)
		engine_outbound(listener, fd);
	else if (listener->exposed != NULL)
		engine_exposed(listener, fd, from);
	else if (is_for_redirected(listener))
		engine_redirected(listener->sidecar, fd, from);
	else
		engine_inbound(listener->sidecar, fd, from);
}

static void
close_listeners(struct engine_listener_list *list)
{
	struct engine_listener *listener;

	while ((listener = TAILQ_FIRST(list)) != NULL) {
		TAILQ_REMOVE(list, listener, entry);
		if (listener->acceptor != NULL)
			listen_table_remove(&listener->at);
		acceptor_free(listener->acceptor);
		if (listener->fd != -1)
			close(listener->fd);
		balance_clear(&listener->balance);
		engine_path_clear(listener);
		free(listener->problem);
		free(listener->address);
		free(listener);
	}
}

/*
 * Gives the sidecar a listener, from the old ones if the address is there.  At
 * most one of upstream and exposed is set.
 */
static void
add_listener(struct engine_sidecar *sidecar, struct engine_listener_list *old,
    const char *address, const struct sidecar_upstream *upstream,
    const struct sidecar_exposed *exposed)
{
	const uint64_t		 mode = upstream != NULL ? upstream->mode : 0;
	struct engine_listener	*listener;

	if (str_empty(address) ||
	    engine_find_listener(sidecar, address) != NULL)
		return;
	TAILQ_FOREACH(listener, old, entry)
		if (strcmp(listener->address, address) == 0 &&
		    listener->mode == mode)
			break;
	if (listener != NULL)
		TAILQ_REMOVE(old, listener, entry);
	else {
		listener = xcalloc(1, sizeof(*listener));
		listener->sidecar = sidecar;
		listener->address = xstrdup(address);
		listener->mode = mode;
		listener->fd = -1;
		ev_timer_set(sidecar->engine->bind_timer, 0);
	}
	listener->upstream = upstream;
	listener->exposed = exposed;
	listener->tables = upstream == NULL ? NULL :
	    &sidecar->tables[upstream - sidecar->state.upstreams.item];
	engine_path_assign(listener);
	TAILQ_INSERT_TAIL(&sidecar->listeners, listener, entry);
}

/*
 * A sidecar listens only where it can serve, so that its TCP check fails and
 * callers avoid it while something is missing.
 */
static void
update_listeners(struct engine_sidecar *sidecar)
{
	struct engine_listener_list	 old = TAILQ_HEAD_INITIALIZER(old);
	const struct sidecar		*state = &sidecar->state;
	const struct sidecar_upstream	*upstream;
	const bool			 serves = state->phase == SIDECAR_SERVING;
	size_t				 i;

	if (state->phase == SIDECAR_DRAINING) {
		close_listeners(&sidecar->listeners);
		return;
	}
	TAILQ_CONCAT(&old, &sidecar->listeners, entry);
	if (serves && sidecar->keys != NULL && sidecar->intentions != NULL)
		add_listener(sidecar, &old, state->listen, NULL, NULL);
	if (sidecar->keys != NULL)
		add_listener(sidecar, &old, state->outbound, NULL, NULL);
	for (i = 0; sidecar->keys != NULL && i < state->upstreams.n; i++) {
		upstream = &state->upstreams.item[i];
		if (sidecar->tables[i].n > 0)
			add_listener(sidecar, &old, upstream->listen, upstream,
			    NULL);
	}
	/* An exposed path needs no certificate, and so no server. */
	for (i = 0; serves && !state->revoked && i < state->exposed.n; i++)
		add_listener(sidecar, &old, state->exposed.item[i].listen, NULL,
		    &state->exposed.item[i]);
	close_listeners(&old);
}

static void
on_bind_timer(void *arg)
{
	struct engine		*engine = arg;
	struct engine_sidecar	*sidecar;
	struct engine_listener	*listener;

	TAILQ_FOREACH(sidecar, &engine->sidecars, entry)
		TAILQ_FOREACH(listener, &sidecar->listeners, entry) {
			if (!needs_socket(listener))
				continue;
			ev_timer_set(engine->bind_timer, BIND_RETRY_MS);
			if (listener->requested)
				continue;
			listener->requested = true;
			engine->bind(&(struct sidecar_socket){
				.id = sidecar->state.id,
				.address = listener->address,
				.service = sidecar->state.service,
				.trusted = sidecar->state.trusted,
				.mode = listener->mode
			}, engine->arg);
		}
}

/* ---- sidecars ---- */

static int
compare_ids(const struct engine_sidecar *a, const struct engine_sidecar *b)
{
	return strcmp(a->state.id, b->state.id);
}

RB_GENERATE_INTERNAL(engine_ids, engine_sidecar, by_id, compare_ids,
    static __attribute__((unused)))

static struct engine_sidecar *
find_sidecar(struct engine *engine, const char *id)
{
	struct engine_sidecar key = { .state.id = (char *)str_or(id, "") };

	return RB_FIND(engine_ids, &engine->ids, &key);
}

static struct engine_sidecar *
sidecar_new(struct engine *engine, const char *id)
{
	struct engine_sidecar *sidecar = xcalloc(1, sizeof(*sidecar));

	sidecar->engine = engine;
	sidecar->state.id = xstrdup(id);
	RB_INSERT(engine_ids, &engine->ids, sidecar);
	TAILQ_INIT(&sidecar->listeners);
	TAILQ_INIT(&sidecar->conns);
	TAILQ_INSERT_TAIL(&engine->sidecars, sidecar, entry);
	return sidecar;
}

/* Closes all sockets of the sidecar, and drops its certificate. */
static void
sidecar_stop(struct engine_sidecar *sidecar)
{
	struct engine_conn *conn, *next;

	TAILQ_FOREACH_SAFE(conn, &sidecar->conns, entry, next)
		engine_conn_free(conn);
	close_listeners(&sidecar->listeners);
	mtls_keys_unref(sidecar->keys);
	sidecar->keys = NULL;
}

static void
sidecar_free(struct engine_sidecar *sidecar)
{
	RB_REMOVE(engine_ids, &sidecar->engine->ids, sidecar);
	TAILQ_REMOVE(&sidecar->engine->sidecars, sidecar, entry);
	sidecar->engine->status_version++;
	sidecar_stop(sidecar);
	engine_release_tables(sidecar);
	metrics_leave(sidecar);
	sidecar->engine->callers -= sidecar->status.callers.n;
	sidecar->engine->past_connections += sidecar->status.inbound +
	    sidecar->status.outbound;
	sidecar->engine->past_denied += sidecar->status.denied;
	sidecar->engine->past_failures += sidecar->status.failures;
	schema_clear(&sidecar_status_schema, &sidecar->status);
	schema_clear(&sidecar_schema, &sidecar->state);
	free(sidecar);
}

static bool
same_keys(const struct sidecar *a, const struct sidecar *b)
{
	return str_equal(a->cert, b->cert) && str_equal(a->key, b->key) &&
	    str_equal(a->roots, b->roots) &&
	    strs_equal(&a->peer_domains, &b->peer_domains);
}

/* Loading takes about a millisecond, so sidecars share equal keys. */
static struct mtls_keys *
obtain_keys(const struct engine *engine, const struct sidecar *state,
    const char **error)
{
	const struct engine_sidecar *other;

	TAILQ_FOREACH(other, &engine->sidecars, entry)
		if (other->keys != NULL && same_keys(&other->state, state))
			return mtls_keys_ref(other->keys);
	return mtls_keys_new(state->cert, state->key, state->roots,
	    &state->peer_domains, error);
}

static void
update_keys(struct engine_sidecar *sidecar, const struct sidecar *old)
{
	const struct sidecar	*state = &sidecar->state;
	const char		*error = "";

	if (str_empty(state->roots) || same_keys(state, old))
		return;
	mtls_keys_unref(sidecar->keys);
	sidecar->keys = NULL;
	if (str_empty(state->cert))
		return;
	sidecar->keys = obtain_keys(sidecar->engine, state, &error);
	if (sidecar->keys == NULL)
		engine_report(sidecar, "cannot load the certificate of %s: %s",
		    state->service, error);
}

void
engine_update(struct engine *engine, const struct sidecar *state)
{
	struct engine_sidecar	*sidecar;
	struct sidecar		 old, merged;

	if (str_empty(state->id) || str_empty(state->service))
		return;
	sidecar = find_sidecar(engine, state->id);
	if (sidecar != NULL &&
	    !str_equal(sidecar->state.service, state->service)) {
		sidecar_free(sidecar);
		sidecar = NULL;
	}
	if (state->interim && sidecar == NULL && state->exposed.n == 0)
		return;
	if (state->interim && sidecar != NULL) {
		merged = sidecar->state;	/* borrowed */
		merged.exposed = state->exposed;
		merged.trusted = state->trusted;
		merged.phase = state->phase;
		merged.listen = state->listen;
		merged.target = state->target;
		merged.metrics = state->metrics;
		merged.upstreams = state->upstreams;
		state = &merged;
	}
	if (sidecar == NULL)
		sidecar = sidecar_new(engine, state->id);
	engine->status_version++;
	old = sidecar->state;
	schema_copy(&sidecar_schema, &sidecar->state, state);
	engine_assign_tables(sidecar, &old);
	/* A number from an earlier catalogd can belong to another table now. */
	if (state != &merged)
		engine_assign_intentions(sidecar);
	if (state->revoked)
		sidecar_stop(sidecar);
	else
		update_keys(sidecar, &old);
	update_listeners(sidecar);
	if (old.phase == SIDECAR_SERVING && state->phase != SIDECAR_SERVING)
		engine_hurry_handshakes(sidecar);
	engine_reauthorize(sidecar);
	engine_review_redirected(sidecar);
	metrics_assign(sidecar, &old);
	schema_clear(&sidecar_schema, &old);
}

void
engine_retain(struct engine *engine, const struct strs *ids)
{
	struct engine_sidecar *sidecar, *next;

	for (size_t i = 0; i < ids->n; i++)
		if ((sidecar = find_sidecar(engine, ids->item[i])) != NULL)
			sidecar->listed = true;
	TAILQ_FOREACH_SAFE(sidecar, &engine->sidecars, entry, next)
		if (sidecar->listed)
			sidecar->listed = false;
		else
			sidecar_free(sidecar);
}

/* ---- sockets ---- */

/* Returns the listener that waits for this socket, or NULL. */
static struct engine_listener *
find_unbound(struct engine *engine, const char *id, const char *address)
{
	struct engine_sidecar	*sidecar = find_sidecar(engine, id);
	struct engine_listener	*listener;

	if (sidecar == NULL)
		return NULL;
	listener = engine_find_listener(sidecar, address);
	return listener != NULL && listener->fd == -1 ? listener : NULL;
}

static void
set_problem(struct engine_listener *listener, const char *error)
{
	listener->requested = false;
	if (listener->problem != NULL)
		return;
	xasprintf(&listener->problem, "cannot listen on %s: %s",
	    listener->address, error);
	engine_report(listener->sidecar, "%s; will retry", listener->problem);
}

/* Another program can have begun to listen since the socket was bound. */
static void
open_listener(struct engine_listener *listener)
{
	struct engine		*engine = listener->sidecar->engine;
	const struct sidecar	*state = &listener->sidecar->state;

	if (listen(listener->fd, SOMAXCONN) == -1) {
		set_problem(listener, strerror(errno));
		close(listener->fd);
		listener->fd = -1;
		ev_timer_set(engine->bind_timer, BIND_RETRY_MS);
		return;
	}
	engine->status_version++;
	(void)listen_entry_parse(&listener->at, listener->address);
	listen_table_add(&engine->open, &listener->at);
	listener->acceptor = acceptor_new(engine->ev, listener->fd, on_accept,
	    listener);
	log_owned(LOG_ACCEPTED, state->service, ev_now(engine->ev), LOG_L_INFO,
	    "%s: listening on %s for %s %s", state->id, listener->address,
	    listener->upstream != NULL ? "the upstream" :
	    listener->exposed != NULL ? "an exposed path of" :
	    is_for_redirected(listener) ? "redirected connections of" :
	    "callers of",
	    listener->upstream != NULL ? listener->upstream->name :
	    state->service);
}

void
engine_listen(struct engine *engine, const char *id, const char *address,
    int fd)
{
	struct engine_listener *listener = find_unbound(engine, id, address);

	if (str_empty(id))
		metrics_bound(engine->metrics, address, fd, NULL);
	else if (listener == NULL)
		close(fd);
	else {
		listener->fd = fd;
		open_listener(listener);
	}
}

void
engine_bind_failed(struct engine *engine, const char *id, const char *address,
    const char *error)
{
	struct engine_listener *listener = find_unbound(engine, id, address);

	if (str_empty(id))
		metrics_bound(engine->metrics, address, -1, error);
	else if (listener != NULL)
		set_problem(listener, error);
}

/* ---- the engine ---- */

void
engine_status(const struct engine *engine, struct proxy_status *all)
{
	struct engine_ids		 ids = engine->ids;
	struct engine_sidecar		*sidecar;
	const struct engine_listener	*listener;
	struct sidecar_status		*status;

	*all = (struct proxy_status){
		.connections = engine->past_connections,
		.denied = engine->past_denied, .failures = engine->past_failures
	};
	RB_FOREACH(sidecar, engine_ids, &ids) {
		status = VEC_ADD(&all->sidecars);
		schema_copy(&sidecar_status_schema, status, &sidecar->status);
		str_set(&status->id, sidecar->state.id);
		metrics_notices(sidecar, &status->notices);
		all->connections += status->inbound + status->outbound;
		all->denied += status->denied;
		all->failures += status->failures;
		TAILQ_FOREACH(listener, &sidecar->listeners, entry) {
			if (listener->exposed == NULL &&
			    !is_for_redirected(listener))
				engine_path_status(listener,
				    VEC_ADD(&status->paths));
			if (listener->acceptor != NULL)
				strs_add(&status->listening, listener->address);
			else if (listener->problem != NULL)
				strs_add(&status->problems, listener->problem);
		}
	}
}

uint64_t
engine_status_version(const struct engine *engine)
{
	return engine->status_version;
}

struct engine_load
engine_load(const struct engine *engine)
{
	return engine->load;
}

struct engine *
engine_new(struct ev *ev, size_t max_conns, engine_bind_fn *bind, void *arg)
{
	struct engine *engine = xcalloc(1, sizeof(*engine));

	memory_reuse_buffers();
	engine->ev = ev;
	TAILQ_INIT(&engine->sidecars);
	engine->queue = handshakes_new(ev);
	engine->relays = relays_new(ev, HALF_CLOSED_MS, true);
	relays_pace(engine->relays);
	engine->load.max_conns = max_conns;
	engine->conns = limit_new(LIMIT_proxy_connections, max_conns);
	engine->handshakes = limit_new(LIMIT_proxy_handshakes, max_conns);
	engine->dials = limit_new(LIMIT_proxy_attempts, ENGINE_DIALS_MAX);
	engine->retries = limit_new(LIMIT_proxy_retries, RETRIES_MAX);
	rng_seed_os(&engine->rng);
	engine->bind_timer = ev_timer_new(ev, on_bind_timer, engine);
	engine->path_timer = ev_timer_new(ev, engine_review_paths, engine);
	engine->metrics = metrics_ports_new(engine);
	engine->bind = bind;
	engine->arg = arg;
	return engine;
}

void
engine_on_demand(struct engine *engine, engine_demand_fn *demand)
{
	engine->demand = demand;
}

void
engine_use_hosts(struct engine *engine, struct host_cache *hosts)
{
	engine->hosts = hosts;
}

void
engine_free(struct engine *engine)
{
	const struct strs none = { 0 };

	if (engine == NULL)
		return;
	engine_retain(engine, &none);
	engine_end_tables(engine);
	metrics_ports_free(engine->metrics);
	relays_free(engine->relays);
	handshakes_free(engine->queue);
	limit_free(engine->conns);
	limit_free(engine->handshakes);
	limit_free(engine->dials);
	limit_free(engine->retries);
	ev_timer_free(engine->bind_timer);
	ev_timer_free(engine->path_timer);
	free(engine);
}
