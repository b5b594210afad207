/*
 * The listening sockets for metrics, and their connections; see metrics.h.  A
 * gate parses each request, as it does for an exposed path.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/util.h"
#include "common/net/acceptor.h"
#include "common/privsep/log_budget.h"
#include "common/proxy/envoy_settings.h"
#include "common/proxy/gate.h"
#include "common/proxy/metrics.h"

#define METRICS_PATH	"/metrics"
#define PORTS_MAX	256	/* Each takes a descriptor. */
#define SCRAPES_MAX	16	/* A further connection evicts the oldest. */
#define SCRAPE_MS	30000
/* Anyone can send requests, so the text is written at most this often. */
#define CACHE_MS	1000
#define REBIND_MS	2000

struct metrics_port {
	LIST_ENTRY(metrics_port) entry;
	struct metrics_ports	*all;
	struct metrics_sidecars	 sidecars;
	char			*address;
	int			 fd;
	struct acceptor		*acceptor;	/* NULL: it is not open */
	bool			 requested;	/* bind() has yet to reply */
	char			*error;		/* why it is not open */
	struct wbuf		 text;
	uint64_t		 expires_ms;	/* of the text */
};

struct scrape {
	TAILQ_ENTRY(scrape)	 entry;
	struct metrics_port	*port;
	struct stream		*stream;
	struct gate		*gate;	/* NULL until the first bytes arrive */
	bool			 responded;
};

struct metrics_ports {
	struct engine		*engine;
	LIST_HEAD(, metrics_port) ports;
	TAILQ_HEAD(, scrape)	 scrapes;	/* The oldest is first. */
	size_t			 nports, nscrapes;
	struct ev_timer		*timer;		/* requests the sockets */
};

/* ---- connections ---- */

static void
scrape_free(struct scrape *scrape)
{
	struct metrics_ports *all = scrape->port->all;

	TAILQ_REMOVE(&all->scrapes, scrape, entry);
	all->nscrapes--;
	stream_free(scrape->stream);
	gate_free(scrape->gate);
	free(scrape);
}

static const struct wbuf *
text_of(struct metrics_port *port)
{
	const uint64_t now = ev_now(port->all->engine->ev);

	if (now >= port->expires_ms) {
		wb_reset(&port->text);
		metrics_write(&port->sidecars, &port->text);
		port->expires_ms = now + CACHE_MS;
	}
	return &port->text;
}

static bool
has_method(const struct wbuf *request, const char *word)
{
	return request->len > strlen(word) &&
	    memcmp(request->p, word, strlen(word)) == 0;
}

/* Appends the response to a request that the gate has passed. */
static void
respond(struct metrics_port *port, const struct wbuf *request, struct wbuf *w)
{
	const struct wbuf *text;

	if (!has_method(request, "GET ") && !has_method(request, "HEAD ")) {
		wb_str(w, "HTTP/1.1 405 Method Not Allowed\r\n"
		    "Allow: GET, HEAD\r\nContent-Length: 0\r\n"
		    "Connection: close\r\n\r\n");
		return;
	}
	text = text_of(port);
	wb_printf(w, "HTTP/1.1 200 OK\r\n"
	    "Content-Type: text/plain; version=0.0.4; charset=utf-8\r\n"
	    "Content-Length: %zu\r\nConnection: close\r\n\r\n", text->len);
	if (has_method(request, "GET "))
		wb_bytes(w, text->p, text->len);
}

/* The caller closes last, so that its unread input causes no reset. */
static size_t
on_data(struct stream *stream, const uint8_t *p, size_t n, void *arg)
{
	struct scrape	*scrape = arg;
	struct gate	*gate = scrape->gate;

	if (scrape->responded)
		return n;
	if (gate == NULL && n < GATE_FIRST_BYTES)
		return 0;
	if (gate == NULL)
		gate = scrape->gate = gate_new(METRICS_PATH, false, p);
	gate->ops->from_caller(gate, p, n);
	if (gate->to_app.len > 0)
		respond(scrape->port, &gate->to_app, &gate->to_caller);
	else if (!gate->done)
		return n;
	stream_write(stream, gate->to_caller.p, gate->to_caller.len);
	stream_shutdown(stream);
	gate_free(gate);
	scrape->gate = NULL;
	scrape->responded = true;
	return n;
}

static void
on_closed(struct stream *stream, const char *why, void *arg)
{
	(void)stream;
	(void)why;
	scrape_free(arg);
}

static void
on_accept(int fd, const struct sockaddr_storage *from, void *arg)
{
	static const struct stream_ops	 ops = {
		.data = on_data, .closed = on_closed
	};
	struct metrics_port		*port = arg;
	struct metrics_ports		*all = port->all;
	struct scrape			*scrape = xcalloc(1, sizeof(*scrape));

	(void)from;
	if (all->nscrapes == SCRAPES_MAX)
		scrape_free(TAILQ_FIRST(&all->scrapes));
	TAILQ_INSERT_TAIL(&all->scrapes, scrape, entry);
	all->nscrapes++;
	scrape->port = port;
	scrape->stream = stream_new(all->engine->ev, fd, &ops, scrape);
	stream_deadline(scrape->stream, SCRAPE_MS);
}

/* ---- ports ---- */

static struct metrics_port *
port_find(const struct metrics_ports *all, const char *address)
{
	struct metrics_port *port;

	LIST_FOREACH(port, &all->ports, entry)
		if (strcmp(port->address, address) == 0)
			break;
	return port;
}

static struct metrics_port *
port_new(struct metrics_ports *all, const char *address)
{
	struct metrics_port *port = xcalloc(1, sizeof(*port));

	port->all = all;
	port->address = xstrdup(address);
	wb_init(&port->text, 0);
	LIST_INSERT_HEAD(&all->ports, port, entry);
	all->nports++;
	ev_timer_set(all->timer, 0);
	return port;
}

static void
port_free(struct metrics_port *port)
{
	struct scrape *scrape, *next;

	TAILQ_FOREACH_SAFE(scrape, &port->all->scrapes, entry, next)
		if (scrape->port == port)
			scrape_free(scrape);
	if (port->acceptor != NULL) {
		acceptor_free(port->acceptor);
		close(port->fd);
	}
	LIST_REMOVE(port, entry);
	port->all->nports--;
	wb_free(&port->text);
	free(port->address);
	free(port->error);
	free(port);
}

static void
on_timer(void *arg)
{
	struct metrics_ports	*all = arg;
	struct metrics_port	*port;

	LIST_FOREACH(port, &all->ports, entry) {
		if (port->acceptor != NULL || port->requested)
			continue;
		port->requested = true;
		all->engine->bind(&(struct sidecar_socket){
			.address = port->address
		}, all->engine->arg);
	}
}

static void
log_notice(const struct engine_sidecar *sidecar, enum log_level level,
    const char *text)
{
	log_owned(LOG_ACCEPTED, sidecar->state.service,
	    ev_now(sidecar->engine->ev), level, "%s: %s", sidecar->state.id,
	    text);
}

void
metrics_bound(struct metrics_ports *all, const char *address, int fd,
    const char *error)
{
	struct metrics_port	*port = port_find(all, address);
	char			*text;

	if (port == NULL || port->acceptor != NULL) {
		if (fd != -1)
			close(fd);
		return;
	}
	port->requested = false;
	if (fd != -1 && listen(fd, SOMAXCONN) == -1) {
		error = strerror(errno);
		close(fd);
		fd = -1;
	}
	if (fd == -1) {
		ev_timer_set(all->timer, REBIND_MS);
		if (port->error != NULL)
			return;
		port->error = xstrdup(error);
		xasprintf(&text, SIDECAR_NO_METRICS "; will retry", address,
		    error);
	} else {
		str_set(&port->error, NULL);
		port->fd = fd;
		port->acceptor = acceptor_new(all->engine->ev, fd, on_accept,
		    port);
		xasprintf(&text, "listening on %s for metrics", address);
	}
	all->engine->status_version++;
	log_notice(LIST_FIRST(&port->sidecars),
	    fd == -1 ? LOG_L_WARN : LOG_L_INFO, text);
	free(text);
}

/* ---- sidecars ---- */

static bool
has_port(const char *address, uint16_t port)
{
	struct listen_entry at;

	return listen_entry_parse(&at, address) && at.port == port;
}

/* The metrics could take such a port before its listener is ready. */
static bool
is_for_traffic(const struct sidecar *state, const char *address)
{
	struct listen_entry at;

	if (!listen_entry_parse(&at, address))
		return false;
	for (size_t i = 0; i < state->upstreams.n; i++)
		if (has_port(state->upstreams.item[i].listen, at.port))
			return true;
	for (size_t i = 0; i < state->exposed.n; i++)
		if (has_port(state->exposed.item[i].listen, at.port) ||
		    has_port(state->exposed.item[i].target, at.port))
			return true;
	return has_port(state->listen, at.port) ||
	    has_port(state->target, at.port) ||
	    has_port(state->outbound, at.port);
}

void
metrics_leave(struct engine_sidecar *sidecar)
{
	struct metrics_port *port = sidecar->metrics;

	if (port == NULL)
		return;
	LIST_REMOVE(sidecar, metrics_entry);
	sidecar->metrics = NULL;
	if (LIST_EMPTY(&port->sidecars))
		port_free(port);
}

/* Returns NULL, or a static reason why the sidecar has no port. */
static const char *
join_port(struct engine_sidecar *sidecar, const char *address)
{
	struct metrics_ports	*all = sidecar->engine->metrics;
	struct metrics_port	*port = port_find(all, address);

	if (is_for_traffic(&sidecar->state, address)) {
		metrics_leave(sidecar);
		return "the sidecar or its application has that port";
	}
	if (port != NULL && port == sidecar->metrics)
		return NULL;
	metrics_leave(sidecar);
	if (port == NULL && all->nports == PORTS_MAX)
		return "the proxy has too many ports for metrics";
	sidecar->metrics = port != NULL ? port : port_new(all, address);
	LIST_INSERT_HEAD(&sidecar->metrics->sidecars, sidecar, metrics_entry);
	return NULL;
}

void
metrics_assign(struct engine_sidecar *sidecar, const struct sidecar *old)
{
	const struct sidecar	*state = &sidecar->state;
	const char		*fault = NULL;
	char			*text;

	for (size_t i = 0; i < state->notices.n; i++)
		if (!strs_has(&old->notices, state->notices.item[i]))
			log_notice(sidecar, LOG_L_WARN, state->notices.item[i]);
	if (state->revoked || state->phase == SIDECAR_DRAINING ||
	    str_empty(state->metrics))
		metrics_leave(sidecar);
	else
		fault = join_port(sidecar, state->metrics);
	if (fault != NULL && fault != sidecar->metrics_fault) {
		xasprintf(&text, SIDECAR_NO_METRICS, state->metrics, fault);
		log_notice(sidecar, LOG_L_WARN, text);
		free(text);
	}
	sidecar->metrics_fault = fault;
}

void
metrics_notices(const struct engine_sidecar *sidecar, struct strs *notices)
{
	const struct sidecar	*state = &sidecar->state;
	const char		*fault = sidecar->metrics != NULL ?
				    sidecar->metrics->error :
				    sidecar->metrics_fault;

	for (size_t i = 0; i < state->notices.n; i++)
		strs_add(notices, state->notices.item[i]);
	if (fault != NULL)
		xasprintf(VEC_ADD(notices), SIDECAR_NO_METRICS, state->metrics,
		    fault);
}

struct metrics_ports *
metrics_ports_new(struct engine *engine)
{
	struct metrics_ports *all = xcalloc(1, sizeof(*all));

	all->engine = engine;
	TAILQ_INIT(&all->scrapes);
	all->timer = ev_timer_new(engine->ev, on_timer, all);
	return all;
}

void
metrics_ports_free(struct metrics_ports *all)
{
	ev_timer_free(all->timer);
	free(all);
}
