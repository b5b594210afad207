/*
 * The gRPC connections of a server: moves bytes between their sockets and
 * grpc.c, and limits connections and streams.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "catalogd/server/core/state.h"
#include "catalogd/server/stream/grpc.h"
#include "catalogd/server/stream/listener.h"
#include "catalogd/server/stream/subscription.h"
#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/net/stream.h"
#include "common/privsep/loop_report.h"

#define MEMORY_PER_STREAM	1024	/* of limits.stream_memory */
#define STREAMS_PER_HOST	8192
/* A connection stops taking events while this much waits for its socket. */
#define OUTPUT_MAX		((size_t)32 << 10)
/* Each read can queue responses, so a peer that does not read gets few. */
#define INPUT_MAX		((size_t)16 << 10)
#define CONNS_DEFAULT		512	/* if the descriptor limit is unknown */
#define WARN_MS			60000

/* The connections from one IP address. */
struct host {
	RB_ENTRY(host)	 entry;
	char		 ip[ADDR_TEXT_MAX];
	size_t		 nconns, nstreams;
};

struct conn {
	LIST_ENTRY(conn) entry;
	struct server	*srv;
	struct host	*host;
	struct stream	*socket;
	struct grpc	*grpc;
	struct ev_job	*flush;
	struct ev_timer	*more;		/* flushes again in the next turn */
	bool		 full;		/* the last flush left some output */
};

struct listener {
	LIST_HEAD(, conn) conns;
	RB_HEAD(host_tree, host) hosts;
	size_t		 nconns, conns_max, nstreams;
	uint64_t	 refused;	/* connections and streams */
	uint64_t	 warn_ms;	/* when the next warning is allowed */
};

static int
host_cmp(const struct host *a, const struct host *b)
{
	return strcmp(a->ip, b->ip);
}

RB_GENERATE_INTERNAL(host_tree, host, entry, host_cmp, TREE_STATIC)

static void
count_refusal(struct server *srv, const char *peer, const char *what)
{
	struct listener	*l = srv->listener;

	l->refused++;
	if (ev_now(srv->ev) < l->warn_ms)
		return;
	l->warn_ms = ev_now(srv->ev) + WARN_MS;
	log_warnx("change streams: client %s was refused: too many %s", peer,
	    what);
}

/* ---- calls ---- */

static size_t
streams_max(const struct server *srv)
{
	return subscriptions_topics(srv)->memory_max / MEMORY_PER_STREAM;
}

static bool
on_admit(void *arg)
{
	struct conn	*c = arg;
	struct listener	*l = c->srv->listener;

	if (c->host->nstreams >= STREAMS_PER_HOST ||
	    l->nstreams >= streams_max(c->srv)) {
		count_refusal(c->srv, c->host->ip, "streams");
		return false;
	}
	c->host->nstreams++;
	l->nstreams++;
	return true;
}

static void
on_release(void *arg)
{
	struct conn	*c = arg;

	c->host->nstreams--;
	c->srv->listener->nstreams--;
}

static void *
on_open(struct grpc_call *call, const uint8_t *p, size_t n, void *arg)
{
	struct conn		*c = arg;
	struct subscriber	*s;

	s = subscription_new(c->srv, p, n, grpc_resume, call);
	s->revoke = grpc_end_now;
	s->address = c->host->ip;
	return s;
}

static size_t
on_read(void *handle, uint8_t *buf, size_t len, enum grpc_status *status,
    const char **message)
{
	struct subscriber	*s = handle;

	*status = s->status;
	*message = s->message;
	return subscriber_read(s, buf, len);
}

static void
on_close(void *handle)
{
	subscription_free(handle);
}

static void
on_wake(void *arg)
{
	struct conn	*c = arg;

	if (!c->full)
		ev_job_set(c->flush);
}

static const struct grpc_ops grpc_ops = {
	.admit = on_admit, .release = on_release, .open = on_open,
	.read = on_read, .close = on_close, .wake = on_wake
};

/* ---- connections ---- */

static void
conn_free(struct conn *c)
{
	struct listener	*l = c->srv->listener;

	grpc_free(c->grpc);
	stream_free(c->socket);
	ev_job_free(c->flush);
	ev_timer_free(c->more);
	if (--c->host->nconns == 0) {
		RB_REMOVE(host_tree, &l->hosts, c->host);
		free(c->host);
	}
	LIST_REMOVE(c, entry);
	l->nconns--;
	free(c);
}

static void
flush(void *arg)
{
	struct conn	*c = arg;
	const uint8_t	*p;
	ssize_t		 n = 1;

	while (stream_queued(c->socket) < OUTPUT_MAX &&
	    (n = grpc_output(c->grpc, &p)) > 0)
		stream_write(c->socket, p, (size_t)n);
	c->full = n > 0;
	if (n == -1) {
		/* The peer still gets the GOAWAY frame. */
		stream_finish(c->socket);
		c->socket = NULL;
		conn_free(c);
	} else if (!c->full || grpc_control_frames(c->grpc) == 0)
		stream_resume(c->socket);
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct conn	*c = arg;
	const char	*why;

	if ((why = grpc_input(c->grpc, p, n)) != NULL) {
		log_debug("change streams: client %s: closed: %s", c->host->ip,
		    why);
		conn_free(c);
		return n;
	}
	/* Read no more until the responses to this have found room. */
	if (c->full)
		stream_pause(s);
	on_wake(c);
	return n;
}

static void
on_drained(struct stream *s, void *arg)
{
	struct conn	*c = arg;

	(void)s;
	if (c->full)
		ev_timer_set(c->more, NEXT_TURN_MS);
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	(void)why;
	conn_free(arg);
}

static const struct stream_ops socket_ops = {
	.data = on_data, .drained = on_drained, .closed = on_closed
};

static struct host *
host_get(struct listener *l, const char *from)
{
	struct sockaddr_storage	 addr;
	struct host		 key = { 0 }, *h;

	if (addr_parse(from, 0, &addr) == 0)
		(void)addr_ip(&addr, key.ip, sizeof(key.ip));
	if ((h = RB_FIND(host_tree, &l->hosts, &key)) == NULL) {
		h = xmalloc(sizeof(*h));
		*h = key;
		RB_INSERT(host_tree, &l->hosts, h);
	}
	return h;
}

void
listener_accept(struct server *srv, int fd, const char *from)
{
	struct listener	*l = srv->listener;
	struct conn	*c;

	if (l->nconns >= l->conns_max) {
		count_refusal(srv, from, "connections");
		close(fd);
		return;
	}
	c = xcalloc(1, sizeof(*c));
	c->srv = srv;
	c->host = host_get(l, from);
	c->host->nconns++;
	c->socket = stream_new(srv->ev, fd, &socket_ops, c);
	stream_limit(c->socket, INPUT_MAX);
	c->grpc = grpc_new(&grpc_ops, c);
	c->flush = ev_job_new(srv->ev, flush, c);
	c->more = ev_timer_new(srv->ev, flush, c);
	LIST_INSERT_HEAD(&l->conns, c, entry);
	l->nconns++;
	on_wake(c);
}

/* ---- the listener ---- */

void
listener_init(struct server *srv)
{
	struct listener	*l = xcalloc(1, sizeof(*l));
	struct rlimit	 files;

	LIST_INIT(&l->conns);
	RB_INIT(&l->hosts);
	/* The other half of the descriptors is for Raft and its files. */
	l->conns_max = getrlimit(RLIMIT_NOFILE, &files) == 0 ?
	    (size_t)(files.rlim_cur / 2) : CONNS_DEFAULT;
	srv->listener = l;
}

void
listener_free(struct server *srv)
{
	struct conn	*c, *next;

	LIST_FOREACH_SAFE(c, &srv->listener->conns, entry, next)
		conn_free(c);
	free(srv->listener);
	srv->listener = NULL;
}

static void
put_metric(struct strmap *m, const char *name, uint64_t value)
{
	char	text[24];

	(void)snprintf(text, sizeof(text), "%llu", (unsigned long long)value);
	strmap_put(m, name, text);
}

void
listener_metrics(const struct server *srv, struct strmap *m)
{
	const struct topics	*topics = subscriptions_topics(srv);

	put_metric(m, "stream.connections", srv->listener->nconns);
	put_metric(m, "stream.subscriptions", topics->nsubscribers);
	put_metric(m, "grpc.server.connections", srv->listener->nconns);
	put_metric(m, "grpc.server.streams", topics->nsubscribers);
	put_metric(m, "stream.memory_bytes", topics->memory);
	put_metric(m, "stream.overflows", topics->overflows);
	put_metric(m, "stream.refused", srv->listener->refused);
}

void
listener_report(const struct server *srv, struct loop_report *report)
{
	const struct topics	*topics = subscriptions_topics(srv);

	loop_report_limit(report, "stream_memory", topics->memory,
	    topics->memory_max, topics->shed);
	loop_report_limit(report, "streams", srv->listener->nstreams,
	    streams_max(srv), srv->listener->refused);
}
