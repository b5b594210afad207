/*
 * Connections that the packet filter has redirected to a transparent sidecar.
 *
 * One to a virtual address belongs to the virtual upstream with that address,
 * and waits while the owner sets that up.  Any other passes through as it is.
 */
#include <netinet/in.h>

#include <linux/netfilter_ipv4.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/engine_int.h"
#include "common/types/virtual.h"

/* The search for a loop covers this many of the newest connections. */
#define LOOP_SEARCH	64
#define MESH_ONLY	"the mesh entry sets MeshDestinationsOnly"

static void
refuse(struct engine_conn *conn, const char *why)
{
	conn->sidecar->status.failures++;
	engine_report(conn->sidecar, "closed a connection to %s: %s",
	    conn->peer, why);
	engine_conn_free(conn);
}

/* ---- virtual addresses ---- */

static void
on_wait_expired(void *arg)
{
	refuse(arg, "its service and instances are still unknown");
}

/* Returns false if the upstream cannot be served yet. */
static bool
try_upstream(struct engine_conn *conn)
{
	struct engine_listener *listener;

	listener = engine_find_listener(conn->sidecar, conn->listen);
	if (listener == NULL)
		return false;
	ev_timer_free(conn->wait_timer);
	conn->wait_timer = NULL;
	engine_outbound_start(conn, listener);
	return true;
}

static void
to_virtual(struct engine_conn *conn, const struct sockaddr_storage *to)
{
	struct engine_sidecar	*sidecar = conn->sidecar;
	struct engine		*engine = sidecar->engine;
	char			 ip[ADDR_TEXT_MAX];

	conn->listen = xstrdup(addr_ip(to, ip, sizeof(ip)));
	if (engine->demand != NULL)
		engine->demand(sidecar->state.id, ip, engine->arg);
	if (try_upstream(conn))
		return;
	conn->wait_timer = ev_timer_new(engine->ev, on_wait_expired, conn);
	ev_timer_set(conn->wait_timer, sidecar->state.handshake_ms);
}

static bool
has_upstream(const struct sidecar *state, const char *address)
{
	for (size_t i = 0; i < state->upstreams.n; i++)
		if (str_equal(state->upstreams.item[i].listen, address))
			return true;
	return false;
}

/* ---- other addresses ---- */

static void
on_connected(struct stream *stream, void *arg)
{
	(void)stream;
	engine_conn_relay(arg);
}

static void
on_failed(struct stream *stream, const char *why, void *arg)
{
	(void)stream;
	refuse(arg, str_or(why, "closed"));
}

static void
pass_through(struct engine_conn *conn, const struct sockaddr_storage *to)
{
	static const struct stream_ops	 ops = {
		.connected = on_connected, .data = engine_conn_hold,
		.closed = on_failed
	};
	struct engine_sidecar		*sidecar = conn->sidecar;

	if (!engine_conn_admit(conn, "(outside the mesh)"))
		return;
	conn->passes = true;
	conn->net = stream_connect(sidecar->engine->ev,
	    (const struct sockaddr *)to, addr_len(to), NULL, 0,
	    (unsigned)sidecar->state.handshake_ms, &ops, conn);
	conn->source_port = stream_local_port(conn->net);
}

/* Returns true if the sidecar itself has made the connection. */
static bool
is_own(const struct engine_conn *conn, const struct sockaddr_storage *from)
{
	const struct engine_conn	*other;
	size_t				 n = 0;

	TAILQ_FOREACH_REVERSE(other, &conn->sidecar->conns, engine_conn_list,
	    entry) {
		if (other->source_port == addr_port(from) &&
		    strcmp(other->peer, conn->peer) == 0)
			return true;
		if (++n == LOOP_SEARCH)
			break;
	}
	return false;
}

/* ---- both ---- */

/* Returns false if the connection was made to the listener itself. */
static bool
original_destination(int fd, struct sockaddr_storage *to)
{
	struct sockaddr_storage	local;
	socklen_t		to_len = sizeof(*to), local_len = sizeof(local);

	return getsockopt(fd, IPPROTO_IP, SO_ORIGINAL_DST, to, &to_len) == 0 &&
	    getsockname(fd, (struct sockaddr *)&local, &local_len) == 0 &&
	    !(addr_equal_ip(to, &local) && addr_port(to) == addr_port(&local));
}

static bool
is_virtual(const struct sockaddr_storage *to)
{
	const struct sockaddr_in *ipv4 = (const struct sockaddr_in *)to;

	return (ntohl(ipv4->sin_addr.s_addr) & VIRTUAL_MASK) == VIRTUAL_BASE;
}

void
engine_redirected(struct engine_sidecar *sidecar, int fd,
    const struct sockaddr_storage *from)
{
	struct sockaddr_storage	 to = { 0 };
	struct engine_conn	*conn;
	bool			 redirected = original_destination(fd, &to);

	if ((conn = engine_outbound_accept(sidecar, fd)) == NULL)
		return;
	if (!redirected) {
		(void)addr_parse(sidecar->state.outbound, 0, &to);
		addr_text(&to, conn->peer, sizeof(conn->peer));
		refuse(conn, "this port takes only redirected connections");
		return;
	}
	addr_text(&to, conn->peer, sizeof(conn->peer));
	if (is_virtual(&to))
		to_virtual(conn, &to);
	else if (is_own(conn, from))
		refuse(conn, "the sidecar's own connections are redirected to "
		    "it; run it as the user that the rules exclude");
	else if (sidecar->state.mesh_only)
		refuse(conn, MESH_ONLY);
	else
		pass_through(conn, &to);
}

void
engine_review_redirected(struct engine_sidecar *sidecar)
{
	struct engine_conn *conn, *next;

	TAILQ_FOREACH_SAFE(conn, &sidecar->conns, entry, next)
		if (conn->passes && sidecar->state.mesh_only)
			refuse(conn, MESH_ONLY);
		else if (conn->wait_timer == NULL)
			continue;
		else if (has_upstream(&sidecar->state, conn->listen))
			(void)try_upstream(conn);
		else
			refuse(conn, "no service with this virtual address "
			    "was found");
}
