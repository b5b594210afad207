/*
 * The gRPC listeners and their connections; see ports.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "apid/grpc/methods.h"
#include "apid/grpc/ports.h"
#include "apid/http/server.h"
#include "apid/http/tls.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/grpc/grpc_socket.h"
#include "common/net/acceptor.h"
#include "common/net/capacity.h"
#include "common/net/conn_limit.h"
#include "common/net/handshakes.h"
#include "common/privsep/loop_report.h"
#include "common/proxy/mtls.h"

#define CONNS_MAX	1024
#define CONNS_PART	16	/* of HTTP's limit, which leaves an eighth */
#define CONNS_PER_HOST	32
#define CALLS_PER_CONN	8
#define REQUEST_MAX	(16u << 10)	/* bytes; a login carries a JWT */
#define FIRST_BYTES_MS	5000	/* after which a shared port assumes HTTP/1 */
#define HANDSHAKE_MS	30000
#define IDLE_MS		300000	/* without a call; clients poll each minute */
#define PREFACE		"PRI "	/* of HTTP/2; a PUT has the same first byte */
#define PREFACE_LEN	4

struct port {
	struct grpc_ports	*all;
	struct acceptor		*acceptor;
	enum socket_kind	 kind;
};

struct conn {
	LIST_ENTRY(conn)	 entry;
	struct grpc_ports	*all;
	struct peer		*peer;
	struct sockaddr_storage	 addr;
	char			 ip[ADDR_TEXT_MAX];
	/* These three are used until the protocol of a shared port is known. */
	int			 fd;
	struct ev_io		*first_bytes;
	struct ev_timer		*silence;
	struct grpc_socket	 socket;
	size_t			 ncalls;
	bool			 unverified;	/* TLS without a certificate */
};

struct grpc_ports {
	struct apid		*apid;
	struct port		 port[LISTENERS_MAX];
	size_t			 nports;
	LIST_HEAD(, conn)	 conns;
	size_t			 nconns, conns_max;
	uint64_t		 refused;
	struct peers		*peers;
	struct handshakes	*handshakes;
	struct mtls_keys	*keys;		/* NULL without TLS */
};

/* ---- calls ---- */

static bool
on_admit(void *arg)
{
	struct conn	*c = arg;

	if (c->ncalls == CALLS_PER_CONN)
		return false;
	c->ncalls++;
	return true;
}

static void
on_release(void *arg)
{
	struct conn	*c = arg;

	c->ncalls--;
}

static enum grpc_status
on_route(const char *path, const char **message, void *arg)
{
	struct conn	*c = arg;

	return grpc_method_route(c->all->apid->http.grpc ||
	    stream_is_secure(c->socket.stream), c->ip, path, message);
}

static void *
on_open(struct grpc_call *call, const uint8_t *p, size_t n, void *arg)
{
	struct conn	*c = arg;

	stream_deadline(c->socket.stream, IDLE_MS);
	return grpc_method_open(c->all->apid, c->ip, call, p, n);
}

static void
on_wake(void *arg)
{
	struct conn	*c = arg;

	grpc_socket_wake(&c->socket);
}

static const struct grpc_ops grpc_ops = {
	.admit = on_admit, .release = on_release, .route = on_route,
	.open = on_open, .read = grpc_method_read, .close = grpc_method_close,
	.wake = on_wake, .request_max = REQUEST_MAX,
	.streams_max = CALLS_PER_CONN
};

/* ---- connections ---- */

static void
conn_free(struct conn *c)
{
	if (c->socket.grpc != NULL)
		grpc_socket_clear(&c->socket);
	peer_left(c->all->peers, c->peer);
	LIST_REMOVE(c, entry);
	c->all->nconns--;
	free(c);
}

static void
on_closed(const char *why, void *arg)
{
	struct conn	*c = arg;
	struct stream	*s = c->socket.stream;
	uint64_t	 hidden;

	if (why != NULL && stream_layer(s) != NULL && !stream_is_secure(s) &&
	    !mtls_was_probe(s) &&
	    peer_take_line(c->peer, ev_now(c->all->apid->ev), &hidden))
		log_warnx("gRPC: the TLS handshake with %s failed: %s", c->ip,
		    why);
	conn_free(c);
}

static void
on_ready(struct stream *s, void *arg)
{
	stream_deadline(s, IDLE_MS);
	grpc_socket_wake(arg);
}

static void
conn_start(struct conn *c, bool tls)
{
	struct grpc_ports	*all = c->all;

	grpc_socket_init(&c->socket, all->apid->ev, c->fd, &grpc_ops, on_closed,
	    c);
	if (!tls) {
		on_ready(c->socket.stream, &c->socket);
		return;
	}
	c->unverified = !all->apid->http.grpc_tls.verify_incoming;
	stream_deadline(c->socket.stream, HANDSHAKE_MS);
	mtls_serve_h2(c->socket.stream, all->keys, on_ready);
	stream_queue_handshake_for(c->socket.stream, all->handshakes, c->ip);
}

/* ---- the port that sidecars share ---- */

/* The socket is readable only with that many bytes, or at its end. */
static void
set_low_water(int fd, int bytes)
{
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes));
}

static void
choose_protocol(struct conn *c, bool grpc)
{
	set_low_water(c->fd, 1);
	ev_io_free(c->first_bytes);
	ev_timer_free(c->silence);
	if (grpc) {
		conn_start(c, false);
		return;
	}
	listener_adopt_sidecar(c->all->apid, c->fd, &c->addr);
	conn_free(c);
}

static void
on_first_bytes(struct ev_io *io, int fd, int events, void *arg)
{
	char	start[PREFACE_LEN];
	ssize_t	n = recv(fd, start, sizeof(start), MSG_PEEK);

	(void)io;
	(void)events;
	if (n != -1 || (errno != EAGAIN && errno != EINTR))
		choose_protocol(arg, n == PREFACE_LEN &&
		    memcmp(start, PREFACE, PREFACE_LEN) == 0);
}

static void
on_silence(void *arg)
{
	choose_protocol(arg, false);
}

static void
await_first_bytes(struct conn *c)
{
	struct ev	*ev = c->all->apid->ev;

	set_low_water(c->fd, PREFACE_LEN);
	c->first_bytes = ev_io_new(ev, c->fd, on_first_bytes, c);
	ev_io_set(c->first_bytes, EV_READ);
	c->silence = ev_timer_new(ev, on_silence, c);
	ev_timer_set(c->silence, FIRST_BYTES_MS);
}

/* ---- listeners ---- */

static bool
has_room(const struct port *port, const struct sockaddr_storage *addr)
{
	struct grpc_ports	*all = port->all;

	return all->nconns < all->conns_max &&
	    peers_conns(all->peers, addr) < CONNS_PER_HOST &&
	    (port->kind != SOCK_GRPC_TLS ||
	    (all->keys != NULL && handshakes_admit(all->handshakes)));
}

static void
on_accept(int fd, const struct sockaddr_storage *addr, void *arg)
{
	struct port		*port = arg;
	struct grpc_ports	*all = port->all;
	struct conn		*c;

	if (!has_room(port, addr)) {
		/* These limits must never lock out a sidecar. */
		if (port->kind == SOCK_SIDECAR_TCP)
			listener_adopt_sidecar(all->apid, fd, addr);
		else {
			all->refused++;
			close(fd);
		}
		return;
	}
	c = xcalloc(1, sizeof(*c));
	c->all = all;
	c->fd = fd;
	c->addr = *addr;
	c->peer = peer_came(all->peers, addr);
	(void)addr_ip(addr, c->ip, sizeof(c->ip));
	LIST_INSERT_HEAD(&all->conns, c, entry);
	all->nconns++;
	if (port->kind == SOCK_SIDECAR_TCP)
		await_first_bytes(c);
	else
		conn_start(c, port->kind == SOCK_GRPC_TLS);
}

struct grpc_ports *
grpc_ports_new(struct apid *a)
{
	struct grpc_ports	*all = xcalloc(1, sizeof(*all));

	all->apid = a;
	LIST_INIT(&all->conns);
	return all;
}

bool
grpc_ports_open(struct grpc_ports *all, int fd, enum socket_kind kind)
{
	struct port	*port;

	if (kind != SOCK_GRPC_TCP && kind != SOCK_GRPC_TLS &&
	    kind != SOCK_SIDECAR_TCP)
		return false;
	if (all->nports == 0) {
		all->peers = peers_new(0);
		all->handshakes = handshakes_new(all->apid->ev);
		all->conns_max = capacity_connections() / CONNS_PART;
		if (all->conns_max > CONNS_MAX)
			all->conns_max = CONNS_MAX;
	}
	if (kind == SOCK_SIDECAR_TCP && listener_open_sidecars(all->apid) == -1)
		fatalx("cannot start the HTTP server");
	port = &all->port[all->nports++];
	port->all = all;
	port->kind = kind;
	port->acceptor = acceptor_new(all->apid->ev, fd, on_accept, port);
	return true;
}

void
grpc_ports_configure(struct grpc_ports *all, struct conf_tls *t)
{
	struct conn	*c, *next;
	const char	*error;
	char		*priorities;

	mtls_keys_unref(all->keys);
	all->keys = NULL;
	if (str_empty(t->key))
		return;
	priorities = https_priorities(t);
	all->keys = mtls_keys_for_server(t->cert, t->key,
	    t->verify_incoming ? str_or(t->ca, "") : NULL, priorities, &error);
	free(priorities);
	if (all->keys == NULL)
		log_warnx("ports.grpc_tls: cannot load the certificates: %s",
		    error);
	explicit_bzero(t->key, strlen(t->key));
	/* verify_incoming also binds the connections from before a reload. */
	LIST_FOREACH_SAFE(c, &all->conns, entry, next)
		if (c->unverified && t->verify_incoming)
			conn_free(c);
}

void
grpc_ports_report(const struct grpc_ports *all, struct loop_report *report)
{
	if (all->nports > 0 && (all->apid->http.grpc || all->keys != NULL))
		loop_report_limit(report, "grpc_connections", all->nconns,
		    all->conns_max, all->refused);
}

void
grpc_ports_close(struct grpc_ports *all)
{
	while (all->nports > 0)
		acceptor_free(all->port[--all->nports].acceptor);
}
