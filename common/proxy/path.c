/*
 * The paths of the proxy engine: whether the connections that a listener accepts
 * reach the other end, which is an upstream or the local application.
 *
 * A path is failing from a failed attempt until its cause is gone.  That must
 * not depend on further traffic, so the engine keeps trying an address that it
 * could not connect to.  It sends nothing there, like a TCP check.  Other faults
 * would need a real connection, and lapse unless they occur again.
 */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/engine_int.h"
#include "common/proxy/traffic.h"

#define REVIEW_MS	2000
#define RETRY_MS	3000	/* the timeout of the engine's own attempt */
#define LAPSE_MS	60000

static struct engine *
engine_of(const struct engine_listener *listener)
{
	return listener->sidecar->engine;
}

static void
stop_retry(struct engine_listener *listener)
{
	if (listener->path.retry == NULL)
		return;
	limit_subtract(engine_of(listener)->retries,
	    listener->sidecar->state.service, NULL, 1);
	stream_free(listener->path.retry);
	listener->path.retry = NULL;
}

static void
recover(struct engine_listener *listener)
{
	stop_retry(listener);
	listener->path.status.failing = listener->path.status.broken = false;
	engine_of(listener)->status_version++;
}

void
engine_path_clear(struct engine_listener *listener)
{
	struct engine_path *path = &listener->path;

	stop_retry(listener);
	schema_clear(&sidecar_path_schema, &path->status);
	traffic_cluster_unref(path->cluster);
	free(path->address);
	memset(path, 0, sizeof(*path));
}

void
engine_path_assign(struct engine_listener *listener)
{
	static const struct sidecar_upstream	 application;
	const struct sidecar_upstream		*to = listener->upstream;
	struct sidecar_path			*status = &listener->path.status;

	if (to == NULL)
		to = &application;
	if (listener->path.cluster != NULL &&
	    strcmp(str_or(status->upstream, ""), str_or(to->name, "")) == 0 &&
	    strcmp(str_or(status->datacenter, ""),
	    str_or(to->datacenter, "")) == 0)
		return;
	engine_path_clear(listener);
	str_set(&status->upstream, to->name);
	str_set(&status->datacenter, to->datacenter);
	listener->path.cluster = traffic_cluster_ref(listener->sidecar,
	    to->name, to->datacenter);
}

void
engine_path_failed(struct engine_listener *listener, enum path_stage stage,
    const char *address, const char *fmt, ...)
{
	struct engine_path	*path;
	struct engine		*engine;
	va_list			 ap;

	if (listener == NULL)
		return;
	path = &listener->path;
	engine = engine_of(listener);
	if (stage != path->stage ||
	    strcmp(str_or(path->address, ""), address) != 0)
		stop_retry(listener);
	path->stage = stage;
	str_set(&path->address, address);
	path->failed_ms = ev_now(engine->ev);
	path->status.failures++;
	path->status.failing = path->status.broken = true;
	if (stage == PATH_CHOICE)
		path->cluster->none_healthy++;
	else if (stage != PATH_RESPONSE) {
		path->cluster->attempts++;
		path->cluster->failures++;
	}
	path->status.last_error_at = gotime_of(ev_wall_ns());
	str_set(&path->status.error_service, NULL);
	str_set(&path->status.error_node, NULL);
	free(path->status.last_error);
	va_start(ap, fmt);
	xvasprintf(&path->status.last_error, fmt, ap);
	va_end(ap);
	engine->status_version++;
	if (!ev_timer_pending(engine->path_timer))
		ev_timer_set(engine->path_timer, REVIEW_MS);
}

void
engine_path_passed(struct engine_listener *listener, enum path_stage stage,
    const char *address)
{
	const struct engine_path *path;

	if (listener == NULL || !listener->path.status.failing)
		return;
	path = &listener->path;
	if (stage >= path->stage) {
		listener->path.status.broken = false;
		engine_of(listener)->status_version++;
	}
	if (path->stage == PATH_CHOICE ||
	    (stage >= path->stage && strcmp(path->address, address) == 0))
		recover(listener);
}

/* Returns true if the listener can use the address, or for NULL any address. */
static bool
leads_to(const struct engine_listener *listener, const char *address)
{
	struct instance_table *table;

	if (listener->upstream == NULL)
		return address == NULL || strcmp(address,
		    str_or(listener->sidecar->state.target, "")) == 0;
	for (size_t t = 0; t < listener->tables->n; t++) {
		if ((table = listener->tables->of[t]) == NULL)
			continue;
		if (address == NULL ? instance_table_list(table)->n > 0 :
		    instance_table_has(table, address))
			return true;
	}
	return false;
}

void
engine_path_status(const struct engine_listener *listener,
    struct sidecar_path *status)
{
	bool		applies;
	const uint64_t	limit = engine_listener_limit(listener, &applies);

	schema_copy(&sidecar_path_schema, status, &listener->path.status);
	status->ignored_limit = applies ? 0 : limit;
	str_set(&status->address, listener->upstream != NULL ?
	    listener->address : listener->sidecar->state.target);
	status->empty = !leads_to(listener, NULL);
}

static void
on_retry_connected(struct stream *stream, void *arg)
{
	(void)stream;
	recover(arg);
}

static void
on_retry_failed(struct stream *stream, const char *why, void *arg)
{
	struct engine_listener *listener = arg;

	(void)stream;
	(void)why;
	stop_retry(listener);
	listener->path.failed_ms = ev_now(engine_of(listener)->ev);
}

static void
retry(struct engine_listener *listener)
{
	static const struct stream_ops	 ops = {
		.connected = on_retry_connected, .data = engine_conn_hold,
		.closed = on_retry_failed
	};
	struct engine_path		*path = &listener->path;
	struct engine			*engine = engine_of(listener);
	const char			*service;
	struct sockaddr_storage		 to;

	service = listener->sidecar->state.service;
	if (!limit_admits(engine->retries, service, NULL, 1))
		return;
	path->retried_ms = ev_now(engine->ev);
	if (addr_parse(path->address, 0, &to) == -1 ||
	    engine_is_upstream(engine, &to, NULL))
		return;
	limit_add(engine->retries, service, NULL, 1);
	path->retry = stream_connect(engine->ev, (struct sockaddr *)&to,
	    addr_len(&to), NULL, 0, RETRY_MS, &ops, listener);
}

static bool
has_ended(const struct engine_listener *listener)
{
	const struct engine_path *path = &listener->path;

	if (path->stage == PATH_CHOICE)
		return leads_to(listener, NULL);
	return !leads_to(listener, path->address) ||
	    ev_now(engine_of(listener)->ev) - path->failed_ms >= LAPSE_MS;
}

/* Returns true if a path is failing.  A sidecar retries one at a time. */
static bool
review_sidecar(struct engine_sidecar *sidecar)
{
	struct engine_listener	*listener, *next = NULL;
	bool			 failing = false, retrying = false;

	TAILQ_FOREACH(listener, &sidecar->listeners, entry) {
		const struct engine_path *path = &listener->path;

		/* An upstream that is no longer used would keep its failures. */
		balance_expire(&listener->balance, ev_now(sidecar->engine->ev));
		if (path->status.failing && has_ended(listener))
			recover(listener);
		if (!path->status.failing)
			continue;
		failing = true;
		retrying |= path->retry != NULL;
		if (path->stage == PATH_CONNECT && (next == NULL ||
		    path->retried_ms < next->path.retried_ms))
			next = listener;
	}
	if (next != NULL && !retrying)
		retry(next);
	return failing;
}

/* A sidecar that has begun a retry goes last, so that all get their turn. */
void
engine_review_paths(void *arg)
{
	struct engine			*engine = arg;
	struct engine_sidecar_list	 served = TAILQ_HEAD_INITIALIZER(served);
	struct engine_sidecar		*sidecar, *next;
	uint64_t			 retries;

	TAILQ_FOREACH_SAFE(sidecar, &engine->sidecars, entry, next) {
		retries = limit_used(engine->retries);
		if (review_sidecar(sidecar))
			ev_timer_set(engine->path_timer, REVIEW_MS);
		if (limit_used(engine->retries) > retries) {
			TAILQ_REMOVE(&engine->sidecars, sidecar, entry);
			TAILQ_INSERT_TAIL(&served, sidecar, entry);
		}
	}
	TAILQ_CONCAT(&engine->sidecars, &served, entry);
}
