/*
 * The server's side of RPC: connections.
 *
 * Happy path: TCP connect, TLS maybe, one type byte (0 plain, 4 yamux) within
 * the handshake time (incoming.c); then requests (serve_call.c).
 *
 * Failures: another type byte, too many connections, a protocol error or too
 * much memory close the connection, and with it its calls.  Lines about one
 * address that comes again and again are limited.
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/net/capacity.h"
#include "common/privsep/loop_report.h"
#include "common/sockaddr/special.h"
#include "rpcd/serve_i.h"

#define SERVERS_FRACTION 16		/* more connections, for servers */
#define CALLS_FRACTION	8		/* of the connections, not for gRPC */
#define CONNS_PER_IP	100
#define HANDSHAKE_MS	5000
#define PLAIN_WAIT_MS	600000		/* for a whole request */
#define LEFT_MS		10000		/* longer than an election */
#define WATCH_MEMORY	(1u << 30)
#define MEMORY_MAX	(512u << 20)	/* buffered for all connections */
#define SHORT_RESPONSE	1024		/* bytes; it is never refused */
#define ANYBODY_MAX	(128u << 10)	/* from who has no certificate */
#define STREAM_COST	1024		/* of one without an admitted call */
#define FINISH_MS	5000
/*
 * catalogd limits connections, too, but sees them later: so no address can have
 * more than its share on the way there.
 */
#define HANDED_MS	5000
#define WARN_MS		60000		/* between lines of one kind */
#define GRPC_CROWDED	"there are too many connections to allow change streams"
#define UNVERIFIED	"it connected before verify_incoming was set"

/* Closes it after this turn of the loop, for callers still hold it. */
static void
end_soon(struct client *c, const char *why)
{
	if (c->mux != NULL)
		mux_fail(c->mux, why);
	else if (!c->doomed)
		stream_deadline(c->stream, 1);
	c->doomed = true;
}

/* ---- memory ---- */

/*
 * Memory is full: closes the client that has most of it.  If it were the last
 * that asked for more, one that keeps much and is silent would have all others
 * closed.
 */
static void
drop_largest(struct serve *s)
{
	struct client	*c, *most = NULL;

	TAILQ_FOREACH(c, &s->clients, link)
		if (most == NULL || c->accounted > most->accounted)
			most = c;
	if (most == NULL || most->stream == NULL || most->doomed)
		return;
	s->memory_exceeded++;
	end_soon(most,
	    "the memory limit for requests and responses is reached");
}

static size_t
unsent(const struct client *c)
{
	return c->mux != NULL ? mux_queued(c->mux) : stream_queued(c->stream);
}

/*
 * Closing a connection would leave the outcome of its writes unknown, so reads
 * give way first.  A client with nothing unsent is served, because otherwise a
 * peer that stays just below the limit could deny all long reads.  That does
 * not hold for a response that is too long for the last quarter of the budget.
 *
 * Such a response also widens the budget, until most of it has been sent.
 *
 * If a client's unsent data is all for its other tokens, it is served until
 * 15/16 of the budget are in use.
 */
bool
client_refuse_response(struct client *c, uint64_t token, size_t len)
{
	struct serve	*s = c->serve;
	size_t		 max = capacity_buffers(s->memory_max, len);
	bool		 fits;

	if (len <= SHORT_RESPONSE)
		return false;
	if (len > max / 4)
		fits = s->memory + len <= max / 4 * 3;
	else
		fits = s->memory <= max / 4 * 3 || unsent(c) == 0 ||
		    (s->memory + len <= max / 16 * 15 && c->mux != NULL &&
		    yamux_overtakes(mux_yamux(c->mux), token));
	if (fits) {
		s->memory_max = max;
		return false;
	}
	s->memory_exceeded++;
	client_log(c, "refused: the memory for responses is nearly full");
	return true;
}

void
client_account(struct client *c)
{
	struct serve	*s = c->serve;
	size_t		 now = c->buffered;

	now += (c->ncalls - c->nadmitted) * STREAM_COST;
	now += unsent(c);
	s->memory = s->memory - c->accounted + now;
	c->accounted = now;
	if (s->memory <= s->limits.memory / 2)
		s->memory_max = s->limits.memory;
	if (s->memory > s->memory_max)
		drop_largest(s);
}

/* ---- the log ---- */

static void __attribute__((format(printf, 3, 0)))
client_say(const struct client *c, uint64_t hidden, const char *fmt, va_list ap)
{
	char	*text;

	xvasprintf(&text, fmt, ap);
	if (hidden > 0)
		log_info("client %s: %s (%llu earlier lines about it were "
		    "suppressed)", c->text, text, (unsigned long long)hidden);
	else
		log_info("client %s: %s", c->text, text);
	free(text);
}

void
client_log(struct client *c, const char *fmt, ...)
{
	uint64_t	 hidden;
	va_list		 ap;

	if (!peer_take_line(c->peer, ev_now(c->serve->ev), &hidden))
		return;
	va_start(ap, fmt);
	client_say(c, hidden, fmt, ap);
	va_end(ap);
}

void
client_log_refusal(struct client *c, const char *fmt, ...)
{
	uint64_t	 hidden;
	va_list		 ap;

	if (!peer_take_refusal(c->peer, ev_now(c->serve->ev), &hidden))
		return;
	va_start(ap, fmt);
	client_say(c, hidden, fmt, ap);
	va_end(ap);
}

/* ---- streams ---- */

static void
on_opened(struct yamux_stream *ys, void *arg)
{
	yamux_accept(ys, serve_call_new(arg, ys));
}

static void
on_data(struct yamux_stream *ys, const uint8_t *p, size_t n, void *arg)
{
	(void)arg;
	serve_call_data(yamux_ctx(ys), p, n);
}

static void
on_fin(struct yamux_stream *ys, void *arg)
{
	struct serve_call	*sc = yamux_ctx(ys);

	(void)arg;
	sc->fin = true;
	if (!sc->busy)
		serve_call_close(sc);
}

static void
on_reset(struct yamux_stream *ys, void *arg)
{
	struct serve_call	*sc = yamux_ctx(ys);
	struct client		*c = arg;
	uint64_t		 now = ev_now(c->serve->ev);

	if (yamux_waits_passable(ys))
		read_order_cancelled(&c->read_order, now - sc->start_ms, now);
	serve_call_free(sc);
}

/* ---- clients ---- */

void
client_drop(struct client *c)
{
	struct serve	*s = c->serve;
	struct serve_call	*sc;

	while ((sc = TAILQ_FIRST(&c->calls)) != NULL)
		serve_call_free(sc);
	TAILQ_REMOVE(&s->clients, c, link);
	if (c->grpc)
		TAILQ_REMOVE(&s->grpc_clients, c, grpc_link);
	s->nclients--;
	s->nrelayed -= c->relayed;
	s->memory -= c->accounted;
	peer_left(s->peers, c->peer);
	mux_free(c->mux);
	incoming_free(c->incoming);
	stream_free(c->stream);
	if (c->relay != NULL)
		relay_free(c->relay);
	ev_timer_free(c->handed);
	free(c);
}

static void
on_dead(const char *why, void *arg)
{
	struct client	*c = arg;

	client_log(c, "closed: %s", why);
	/* Gives our go-away time to be sent. */
	stream_deadline(c->stream, FINISH_MS);
	stream_finish(c->stream);
	c->stream = NULL;
	client_drop(c);
}

/* ---- plain connections ---- */

void
client_wait(struct client *c)
{
	if (!c->doomed)
		stream_deadline(c->stream, PLAIN_WAIT_MS);
}

/* The client may only have closed its half: its answer goes out, if it comes. */
static void
on_left(struct stream *s, void *arg)
{
	struct client	*c = arg;

	if (!c->doomed)
		stream_deadline(s, c->serve->limits.left_ms);
}

static void
on_plain_eof(struct stream *s, void *arg)
{
	struct client	*c = arg;

	stream_deadline(s, FINISH_MS);
	stream_finish(s);
	c->stream = NULL;
	client_drop(c);
}

static void
plain_new(struct client *c)
{
	c->plain = serve_call_new(c, NULL);
	stream_on_eof(c->stream, on_plain_eof);
	client_wait(c);
}

static const struct yamux_ops yamux_ops = {
	on_opened, on_data, on_fin, on_reset, NULL
};

/* Bytes of a plain connection, which is paused while a request is answered. */
static size_t
plain_data(struct client *c, const uint8_t *p, size_t n)
{
	struct serve_call	*sc = c->plain;
	enum rpc_result	 res;
	size_t		 used;

	res = rpc_reader_feed(&sc->reader, p, n, &used);
	c->buffered += used;
	if (res == RPC_BAD || (c->anybody && c->buffered > ANYBODY_MAX)) {
		client_log(c, "closed: malformed request");
		client_drop(c);
		return n;
	}
	client_account(c);
	if (res == RPC_MESSAGE) {
		stream_pause(c->stream);
		stream_on_hangup(c->stream, on_left);
		if (!c->doomed)
			stream_deadline(c->stream, 0);
		serve_call_request(sc);
	}
	return used;
}

static size_t
on_stream_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct client	*c = arg;

	(void)s;
	if (c->plain != NULL)
		return plain_data(c, p, n);
	n = mux_data(c->mux, p, n);
	client_account(c);
	return n;
}

static void
on_drained(struct stream *s, void *arg)
{
	struct client	*c = arg;

	(void)s;
	if (c->mux != NULL)
		mux_drained(c->mux);
	client_account(c);
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	struct client	*c = arg;

	(void)s;
	log_debug("client %s: closed: %s", c->text, str_or(why, "EOF"));
	client_drop(c);
}

static const struct stream_ops stream_ops = {
	NULL, on_stream_data, on_drained, on_closed
};

static void
on_handed_end(void *arg)
{
	struct client	*c = arg;

	c->relay = NULL;
	client_drop(c);
}

/* Hands a connection for Raft, snapshots or gRPC over to catalogd. */
static void
hand_over(struct client *c, struct stream *s, uint8_t type)
{
	struct serve	*serve = c->serve;
	const char	*why;

	if (type == RPC_TYPE_SNAPSHOT && client_would_loop(c)) {
		client_log(c, "closed: this follower is not the leader");
		client_drop(c);
		return;
	}
	c->stream = NULL;
	why = serve->hand(s, type, c->text, &c->relay, serve->hand_arg);
	if (why != NULL) {
		client_log_refusal(c, "closed: %s", why);
		client_drop(c);
	} else if (c->relay != NULL) {
		c->relayed = true;
		serve->nrelayed++;
		relay_on_end(c->relay, on_handed_end, c);
	} else {
		c->handed = ev_timer_new(serve->ev, on_handed_end, c);
		ev_timer_set(c->handed, HANDED_MS);
	}
}

/* A connection that is relayed to catalogd takes a second descriptor. */
static size_t
descriptors(const struct serve *s)
{
	return s->nclients + s->nrelayed;
}

/*
 * Change streams give way to calls, because a client cannot work without those.
 * They get no connection near the limit, and lose theirs at the limit.
 */
static bool
admit_grpc(struct client *c)
{
	struct serve	*s = c->serve;
	size_t		 max = s->clients_max;

	if (descriptors(s) >= max - max / CALLS_FRACTION) {
		s->clients_refused++;
		return false;
	}
	c->grpc = true;
	TAILQ_INSERT_TAIL(&s->grpc_clients, c, grpc_link);
	return true;
}

static void
evict_grpc(struct serve *s)
{
	struct client	*c = TAILQ_LAST(&s->grpc_clients, clients);

	if (c == NULL || descriptors(s) < s->clients_max)
		return;
	s->clients_refused++;
	client_log(c, "closed: " GRPC_CROWDED);
	client_drop(c);
}

/* Returns true if the connection lacks a certificate that is now required. */
static bool
is_unverified(const struct client *c)
{
	return tls_set_requires(c->serve->tls->set) && !c->certified &&
	    !c->anybody;
}

static void
on_entered(struct stream *s, uint8_t type, const char *why, void *arg)
{
	struct client	*c = arg;

	c->incoming = NULL;
	if (s == NULL) {
		if (why != NULL)
			client_log(c, "closed: %s", why);
		client_drop(c);
		return;
	}
	c->stream = s;
	stream_set_ops(s, &stream_ops, c);
	c->anybody = type == RPC_TYPE_ANYBODY;
	c->certified = stream_is_secure(s) &&
	    tls_layer_certified(stream_layer(s));
	/* Its handshake can have begun before a reload. */
	if (is_unverified(c)) {
		client_log(c, "closed: " UNVERIFIED);
		client_drop(c);
		return;
	}
	if (type == RPC_TYPE_GRPC && !admit_grpc(c)) {
		client_log_refusal(c, "closed: " GRPC_CROWDED);
		client_drop(c);
		return;
	}
	switch (type) {
	case RPC_TYPE_ANYBODY:
		/* Consul offers enrollment only on this type of connection. */
		if (c->serve->relay != NULL) {
			hand_over(c, s, type);
			break;
		}
		/* FALLTHROUGH */
	case RPC_TYPE_PLAIN:
		plain_new(c);
		break;
	case RPC_TYPE_MULTIPLEX:
		c->mux = mux_new(c->serve->ev, s, false, &yamux_ops, on_dead,
		    c);
		break;
	case RPC_TYPE_RAFT:
		if (c->serve->hand != NULL && !client_is_own_server(c)) {
			client_log_refusal(c, "closed: it opened a Raft "
			    "connection, but is not a known server of this "
			    "datacenter");
			client_drop(c);
			break;
		}
		/* FALLTHROUGH */
	case RPC_TYPE_SNAPSHOT:
	case RPC_TYPE_GRPC:
		if (c->serve->hand != NULL) {
			hand_over(c, s, type);
			break;
		}
		/* FALLTHROUGH */
	default:
		client_log(c, "closed: connection type %u is not supported",
		    type);
		client_drop(c);
		break;
	}
}

static bool
is_server_address(const struct serve *s, const struct sockaddr_storage *addr)
{
	return s->known != NULL &&
	    known_at(s->known, addr, false, ev_now(s->ev));
}

/* Others cannot keep the servers of the cluster out. */
static bool
is_full(const struct serve *s, const struct sockaddr_storage *addr)
{
	size_t	 max = s->clients_max;

	if (descriptors(s) < max)
		return false;
	return descriptors(s) >= max + max / SERVERS_FRACTION ||
	    !is_server_address(s, addr);
}

/* Only the last address is kept, because any host can reach its own limit. */
static void
note_address_limit(const struct serve *s, const struct sockaddr_storage *addr)
{
	char	ip[ADDR_TEXT_MAX];

	condition_set(CONDITION_RPC_CLIENT_LIMIT, "", "This server has closed "
	    "a connection from %s, which already had %zu.",
	    addr_ip(addr, ip, sizeof(ip)), s->limits.conns_per_ip);
}

/* Members call the advertised address, so they never take such a path. */
static bool
refuses_public(struct serve *s, int fd, const struct sockaddr_storage *addr)
{
	char	text[ADDR_TEXT_MAX];

	if (!s->limits.private_only || !socket_path_is_public(fd))
		return false;
	if (ev_now(s->ev) >= s->public_warn_ms) {
		s->public_warn_ms = ev_now(s->ev) + WARN_MS;
		log_warnx("client %s: closed: this server has no ACLs or "
		    "gossip key, so it does not serve public addresses at its "
		    "public address; to allow that, set bind_addr",
		    addr_text(addr, text, sizeof(text)));
	}
	return true;
}

static void
on_accept(int fd, const struct sockaddr_storage *addr, void *arg)
{
	struct serve	*s = arg;
	struct client	*c;
	char		 text[ADDR_TEXT_MAX];
	bool		 allowed, full;

	if (refuses_public(s, fd, addr)) {
		close(fd);
		return;
	}
	allowed = peers_conns(s->peers, addr) < s->limits.conns_per_ip;
	if (allowed)
		evict_grpc(s);
	full = is_full(s, addr);
	addr_text(addr, text, sizeof(text));
	if (full)
		s->clients_refused++;
	if (!allowed)
		note_address_limit(s, addr);
	if (full || !allowed) {
		if (ev_now(s->ev) >= s->full_warn_ms) {
			s->full_warn_ms = ev_now(s->ev) + WARN_MS;
			log_warnx("client %s: closed: too many connections",
			    text);
		}
		close(fd);
		return;
	}
	c = xcalloc(1, sizeof(*c));
	c->serve = s;
	c->peer = peer_came(s->peers, addr);
	c->addr = *addr;
	(void)addr_ip(addr, c->ip, sizeof(c->ip));
	memcpy(c->text, text, sizeof(c->text));
	TAILQ_INIT(&c->calls);
	TAILQ_INSERT_TAIL(&s->clients, c, link);
	s->nclients++;
	c->incoming = incoming_new(s->ev, fd, s->tls, s->handshakes,
	    is_server_address(s, addr), s->limits.handshake_ms, on_entered, c);
}

/* ---- the whole ---- */

struct serve *
serve_new(struct ev *ev, struct calls *calls, const struct rpc_tls *tls)
{
	struct serve	*s = xcalloc(1, sizeof(*s));
	struct rng	 rng;

	s->ev = ev;
	s->calls = calls;
	s->tls = tls;
	s->handshakes = handshakes_new(ev);
	s->peers = peers_new(0);
	rng_seed_os(&rng);
	admission_init(&s->admission, rng_next(&rng));
	s->clients_max = capacity_connections();
	TAILQ_INIT(&s->listeners);
	TAILQ_INIT(&s->clients);
	TAILQ_INIT(&s->grpc_clients);
	TAILQ_INIT(&s->held);
	serve_set_limits(s, &(struct serve_limits){ 0 });
	s->hold_timer = ev_timer_new(ev, serve_call_hold_expired, s);
	return s;
}

void
serve_end_unverified(struct serve *s)
{
	struct client	*c, *next;

	TAILQ_FOREACH_SAFE(c, &s->clients, link, next) {
		if (!is_unverified(c))
			continue;
		if (c->stream != NULL)
			end_soon(c, stream_is_secure(c->stream) ? UNVERIFIED :
			    "the client does not use TLS, but verify_incoming "
			    "is set");
		else if (c->relay != NULL) {
			client_log(c, "closed: " UNVERIFIED);
			client_drop(c);
		}
	}
}

void
serve_set_limits(struct serve *s, const struct serve_limits *l)
{
	s->limits.handshake_ms = l->handshake_ms > 0 ? l->handshake_ms :
	    HANDSHAKE_MS;
	s->limits.private_only = l->private_only;
	s->limits.left_ms = l->left_ms > 0 ? l->left_ms : LEFT_MS;
	s->limits.conns_per_ip = l->conns_per_ip > 0 ? l->conns_per_ip :
	    CONNS_PER_IP;
	s->limits.memory = l->memory > 0 ? l->memory : MEMORY_MAX;
	if (s->memory <= s->limits.memory)
		s->memory_max = s->limits.memory;
	admission_set_memory(&s->admission, l->watch_memory > 0 ?
	    l->watch_memory : WATCH_MEMORY);
}

void
serve_set_known(struct serve *s, const struct known *k)
{
	s->known = k;
}

void
serve_set_relay(struct serve *s, struct forward *f)
{
	s->relay = f;
}

void
serve_listen(struct serve *s, int fd)
{
	struct listener	*l = xcalloc(1, sizeof(*l));

	l->fd = fd;
	l->acceptor = acceptor_new(s->ev, fd, on_accept, s);
	TAILQ_INSERT_TAIL(&s->listeners, l, entry);
}

void
serve_set_hand(struct serve *s, serve_hand_fn *fn, void *arg)
{
	s->hand = fn;
	s->hand_arg = arg;
}

void
serve_stop_listening(struct serve *s)
{
	struct listener	*l;

	while ((l = TAILQ_FIRST(&s->listeners)) != NULL) {
		TAILQ_REMOVE(&s->listeners, l, entry);
		acceptor_free(l->acceptor);
		close(l->fd);
		free(l);
	}
}

void
serve_free(struct serve *s)
{
	if (s == NULL)
		return;
	serve_stop_listening(s);
	while (!TAILQ_EMPTY(&s->clients))
		client_drop(TAILQ_FIRST(&s->clients));
	ev_timer_free(s->hold_timer);
	handshakes_free(s->handshakes);
	peers_free(s->peers);
	admission_clear(&s->admission);
	free(s);
}

size_t
serve_nconns(const struct serve *s)
{
	return s->nclients;
}

void
serve_report(const struct serve *s, struct loop_report *r)
{
	struct limit *const *pool = s->admission.common;

	loop_report_limit(r, "rpc_connections", descriptors(s), s->clients_max,
	    s->clients_refused);
	loop_report_limit(r, "rpc_handshakes",
	    handshakes_waiting(s->handshakes), HANDSHAKES_MAX,
	    handshakes_refused(s->handshakes));
	for (enum method_class i = 0; i < METHOD_CLASSES; i++)
		loop_report_limit(r, limit_name(pool[i]),
		    admission_used(&s->admission, i), limit_size(pool[i]),
		    limit_refusals(pool[i]));
	loop_report_limit(r, "rpc_buffer_memory", s->memory, s->memory_max,
	    s->memory_exceeded);
}
