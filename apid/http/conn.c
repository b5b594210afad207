/*
 * Connections that wait for a request, and requests that wait for an answer.
 *
 * An address may have limits.http_max_conns_per_client connections.  All local
 * clients share one address, so with ACLs a token can still have that many when
 * others have filled it.  A connection beyond the limit is a candidate until
 * catalogd has confirmed its token, because a token can be made up.  Only
 * candidates are closed to make room.
 *
 * Unless that key is set, TLS connections have a separate and higher limit.  A
 * client that shares one HTTP/2 connection to Consul needs one per watch here.
 *
 * A client has REQUEST_MAX_MS to send a whole request.  A request that is not
 * answered at once is pending: the library looks for its answer each time it
 * runs.  After PENDING_ROUNDS of that it is suspended, until request_answered()
 * resumes it.
 *
 * The library does not notice a client that goes away while its request is
 * suspended; nor one whose end came with its last bytes, for it reads again
 * only when epoll has news.  So a connection on which nothing happens is
 * watched for the hang-up, though not before WATCH_AFTER_MS: most requests are
 * answered sooner, and to watch all would cost as much as the rest of serving
 * them.
 */
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "apid/http/conn_int.h"
#include "apid/http/handshake.h"
#include "apid/http/peer.h"
#include "apid/http/request.h"
#include "apid/http/server.h"
#include "apid/http/tls.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/model/owner.h"

#define ABANDONED_MS	1000	/* Some clients half-close at once. */
#define WATCH_AFTER_MS	1000
#define PENDING_ROUNDS	16
#define PENDING_MAX	256	/* requests of a listener */
#define REQUEST_MAX_MS	180000	/* from the end of one to that of the next */
#define CANDIDATES_MIN	32	/* that an address can always have */
#define CANDIDATES_PART	32	/* of all connections can be candidates */
#define CANDIDATE_MS	5000	/* for a candidate to send a request */
#define USER_CONNS_MIN	32	/* that a user of the Unix socket always gets */
#define TLS_CONNS_MAX	1000	/* for an address, by default */
#define TLS_CONNS_PART	3	/* of all connections, if that is less */
#define CANDIDATES	"connections beyond the limit"
#define NO_TOKEN	"clients without a token"
#define ALIASES		"the group of loopback addresses other than 127.0.0.1"
#define NO_ALIASES	"the group of ordinary addresses"

/* ---- who left ---- */

static void on_quiet_timer(void *);

static void
conn_watch_stop(struct conn *c)
{
	if (c->quiet)
		TAILQ_REMOVE(&c->apid->server->quiet, c, quiet_entry);
	c->quiet = false;
	ev_io_free(c->watch);
	c->watch = NULL;
}

/* From now on the connection waits: for a request, or for a late answer. */
static void
conn_watch_start(struct conn *c)
{
	struct apid	*a = c->apid;

	conn_watch_stop(c);
	c->quiet_ms = ev_now(a->ev);
	c->quiet = true;
	TAILQ_INSERT_TAIL(&a->server->quiet, c, quiet_entry);
	if (a->server->quiet_timer == NULL)
		a->server->quiet_timer = ev_timer_new(a->ev, on_quiet_timer, a);
	if (!ev_timer_pending(a->server->quiet_timer))
		ev_timer_set(a->server->quiet_timer, WATCH_AFTER_MS);
}

/* The client has closed: makes the library notice it. */
static void
on_hangup(struct ev_io *io, int fd, int events, void *arg)
{
	struct conn	*c = arg;
	struct request	*r = c->r;

	(void)io;
	(void)events;
	if (c->waiting) {
		/* Changes nothing, for nothing more will come, but makes
		 * epoll report the end to the library. */
		(void)shutdown(fd, SHUT_RD);
		conn_watch_start(c);
		return;
	}
	request_cancel(r);
	request_answered(r, 499);	/* nobody will read it */
}

static void
on_quiet_timer(void *arg)
{
	struct apid	*a = arg;
	struct conn	*c;
	uint64_t	 age;

	while ((c = TAILQ_FIRST(&a->server->quiet)) != NULL) {
		age = ev_now(a->ev) - c->quiet_ms;
		if (age < WATCH_AFTER_MS) {
			ev_timer_set(a->server->quiet_timer,
			    WATCH_AFTER_MS - age);
			break;
		}
		conn_watch_stop(c);
		c->watch = ev_io_new(a->ev, c->fd, on_hangup, c);
		ev_io_set(c->watch, EV_HANGUP);
	}
}

bool
conn_is_abandoned(const struct conn *c, uint64_t *received_ms)
{
	struct tcp_info	info;
	socklen_t	len = sizeof(info);

	*received_ms = ev_hrtime() / NS_PER_MS;
	if (getsockopt(c->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == -1)
		return false;
	if (info.tcpi_last_data_recv < *received_ms)
		*received_ms -= info.tcpi_last_data_recv;
	return info.tcpi_state != TCP_ESTABLISHED &&
	    info.tcpi_last_data_recv >= ABANDONED_MS;
}

/* ---- who is too slow ---- */

void
conn_request_came(struct conn *c)
{
	if (c->waiting)
		TAILQ_REMOVE(&c->apid->server->waiting, c, entry);
	c->waiting = false;
	conn_watch_stop(c);
}

void
conn_send_last(struct MHD_Connection *conn, const char *text)
{
	const struct conn	*c = conn_of(conn);

	if (c == NULL)
		return;
	if (c->listener->kind == SOCK_HTTPS_TCP)
		https_send(conn, text);
	else
		(void)send(c->fd, text, strlen(text), MSG_NOSIGNAL);
}

void
conn_cut(struct conn *c)
{
	c->gone = true;
	conn_request_came(c);
	(void)shutdown(c->fd, SHUT_RDWR);
}

/*
 * Cuts off who takes too long for a request.  The library's own limit does not
 * do that: it begins anew with each byte that comes.
 */
static void
on_waiting_timer(void *arg)
{
	struct apid	*a = arg;
	struct conn	*c;
	uint64_t	 age;

	while ((c = TAILQ_FIRST(&a->server->waiting)) != NULL) {
		age = ev_now(a->ev) - c->since_ms;
		if (age < REQUEST_MAX_MS) {
			ev_timer_set(a->server->waiting_timer,
			    REQUEST_MAX_MS - age);
			break;
		}
		conn_cut(c);
	}
}

void
conn_await_request(struct conn *c)
{
	struct apid	*a = c->apid;

	conn_request_came(c);
	c->since_ms = ev_now(a->ev);
	c->waiting = true;
	TAILQ_INSERT_TAIL(&a->server->waiting, c, entry);
	if (a->server->waiting_timer == NULL)
		a->server->waiting_timer = ev_timer_new(a->ev,
		    on_waiting_timer, a);
	if (!ev_timer_pending(a->server->waiting_timer))
		ev_timer_set(a->server->waiting_timer, REQUEST_MAX_MS);
	/* A handshake watches the socket itself. */
	if (!https_handshake_running(c->handshake))
		conn_watch_start(c);
}

static void
on_phase_timeout(void *arg)
{
	const struct conn	*c = arg;

	(void)shutdown(c->fd, SHUT_RDWR);
}

/* Returns the timeout of a phase in nanoseconds, which is positive if set. */
static int64_t
phase_timeout(const struct conf_http *h, enum conn_phase phase)
{
	if (phase == PHASE_HEAD && h->header_timeout > 0 &&
	    (h->read_timeout <= 0 || h->header_timeout < h->read_timeout))
		return h->header_timeout;
	if (phase == PHASE_HEAD || phase == PHASE_BODY)
		return h->read_timeout;
	return phase == PHASE_IDLE ? h->idle_timeout :
	    phase == PHASE_RESPONSE ? h->write_timeout : 0;
}

/* A handler has no timeout, so a blocking query lasts as long as it asks. */
void
conn_enter(struct conn *c, enum conn_phase phase)
{
	uint64_t	now, end;
	int64_t		ns;

	if (c == NULL || c->listener->kind == SOCK_WATCHES)
		return;
	now = ev_now(c->apid->ev);
	if ((c->phase = phase) == PHASE_HEAD)
		c->head_ms = now;
	if (c->timeout != NULL)
		ev_timer_stop(c->timeout);
	if ((ns = phase_timeout(&c->apid->http, phase)) <= 0)
		return;
	if (c->timeout == NULL)
		c->timeout = ev_timer_new(c->apid->ev, on_phase_timeout, c);
	end = (phase == PHASE_BODY ? c->head_ms : now) +
	    (uint64_t)(ns / NS_PER_MS);
	ev_timer_set(c->timeout, end > now ? end - now : 0);
}

/* ---- who has too many ---- */

size_t
conn_address_limit(const struct conn *c)
{
	size_t	plain = c->apid->http.max_conns_per_client;
	size_t	part = c->apid->server->conns_max / TLS_CONNS_PART;

	if (!c->apart || !c->apid->http.tls_conns_apart || part < plain)
		return plain;
	return part < TLS_CONNS_MAX ? part : TLS_CONNS_MAX;
}

static struct peers *
peers_of(const struct conn *c)
{
	return c->apart ? c->apid->server->tls_peers : c->apid->server->peers;
}

/* Returns the limit that the connections from this address share. */
static struct limit **
limit_of(const struct conn *c)
{
	return (struct limit **)peer_data(c->peer);
}

static void
charge_to(struct conn *c, const char *owner)
{
	limit_hold(*limit_of(c), &c->share, owner, NULL, 1);
}

static void
set_origin(struct conn *c, const char *origin)
{
	limit_hold(c->apid->server->origins, &c->origin, origin, NULL, 1);
}

static uint64_t
token_hash_of(const struct request *r)
{
	const char	*token = r->asker.token;

	return token == NULL ? 0 :
	    hash_bytes(token, strlen(token), r->apid->server->salt);
}

/* Names the token that a request claims to have. */
static const char *
claimed_owner(const struct request *r, char buf[CLIENT_OWNER_MAX])
{
	return r->asker.token == NULL ? NO_TOKEN :
	    client_owner(r, r->asker.token, buf);
}

void
conn_own(struct conn *c)
{
	char		 buf[CLIENT_OWNER_MAX];
	uint64_t	 hash;

	if (c->peer == NULL || c->excess != NULL || !c->apid->http.acl)
		return;
	if ((hash = token_hash_of(c->r)) != c->token_hash)
		charge_to(c, claimed_owner(c->r, buf));
	c->token_hash = hash;
}

static void
candidate_end(struct conn *c)
{
	if (!c->candidate)
		return;
	c->candidate = false;
	TAILQ_REMOVE(&c->apid->server->candidates, c, candidate_entry);
	c->apid->server->ncandidates--;
	ev_timer_stop(c->excess);
}

static void
candidate_cut(void *arg)
{
	struct conn	*c = arg;

	if (c->r != NULL && !c->waiting && !c->r->answered) {
		request_cancel(c->r);	/* the lookup of its token */
		request_answered(c->r, 499);
	}
	candidate_end(c);
	limit_release(&c->share);
	conn_cut(c);
}

/*
 * A candidate stays for a moment, so that its request is served or answered
 * with 429.  When there are too many, the oldest of its address goes.  With
 * ACLs there is room for more, so that a flood leaves a client time to send.
 */
static void
candidate_begin(struct conn *c)
{
	struct http_server	*s = c->apid->server;
	struct conn		*old;

	if (limit_used_by(*limit_of(c), CANDIDATES, NULL) >= CANDIDATES_MIN &&
	    (!c->apid->http.acl ||
	    s->ncandidates >= s->conns_max / CANDIDATES_PART))
		TAILQ_FOREACH(old, &s->candidates, candidate_entry)
			if (old->peer == c->peer) {
				candidate_cut(old);
				break;
			}
	charge_to(c, CANDIDATES);
	c->candidate = true;
	TAILQ_INSERT_TAIL(&s->candidates, c, candidate_entry);
	s->ncandidates++;
	ev_timer_set(c->excess, CANDIDATE_MS);
}

bool
conn_is_admitted(struct conn *c)
{
	if (c->excess == NULL)
		return true;
	client_read_token(c->r);
	if (!c->candidate && token_hash_of(c->r) == c->token_hash)
		return true;
	if (!c->candidate)
		candidate_begin(c);
	ev_timer_stop(c->excess);
	return false;
}

/*
 * Connections within the limit count for the token that they claim.  A caller
 * that lies about it gains no more than those.
 */
bool
conn_admit(struct conn *c, const char *accessor)
{
	struct limit		*own = *limit_of(c);
	uint64_t		 max = conn_address_limit(c);
	struct owner_name	 o;
	char			 buf[CLIENT_OWNER_MAX];
	const char		*owner = owner_of_token(&o, accessor);

	limit_resize(own, max);
	if ((max > 0 && !limit_admits(own, claimed_owner(c->r, buf), NULL,
	    limit_used_by(own, owner, NULL) + 1)) ||
	    !limit_admits(c->apid->server->origins, owner, NULL, 1))
		return false;
	if (strcmp(c->origin.owner, ALIASES) != 0)
		set_origin(c, owner);
	candidate_end(c);
	charge_to(c, owner);
	c->token_hash = token_hash_of(c->r);
	return true;
}

void
conn_request_ended(struct conn *c)
{
	c->r = NULL;
	conn_enter(c, PHASE_IDLE);
	conn_await_request(c);
}

/* The connection is one more than its address may have. */
static void
excess_begin(struct conn *c, const struct sockaddr_storage *addr)
{
	struct apid	*a = c->apid;
	char		 ip[ADDR_TEXT_MAX];
	uint64_t	 hidden;

	if (peer_take_refusal(c->peer, ev_now(a->ev), &hidden))
		log_warnx("%s has more than %zu connections; rejecting new "
		    "ones (see limits.http_max_conns_per_client)",
		    addr_ip(addr, ip, sizeof(ip)), conn_address_limit(c));
	c->excess = ev_timer_new(a->ev, candidate_cut, c);
	candidate_begin(c);
}

/* ---- the library's connections ---- */

/* Returns false if it is not an IP address. */
static bool
copy_address(const struct sockaddr *sa, struct sockaddr_storage *ss)
{
	if (sa == NULL || (sa->sa_family != AF_INET &&
	    sa->sa_family != AF_INET6))
		return false;
	memset(ss, 0, sizeof(*ss));
	memcpy(ss, sa, sa->sa_family == AF_INET ? sizeof(struct sockaddr_in) :
	    sizeof(struct sockaddr_in6));
	return true;
}

bool
conn_has_room(struct apid *a, const struct sockaddr *sa)
{
	struct http_server	*s = a->server;
	struct sockaddr_storage	 ss;

	if (s->nconns >= s->conns_max)
		return false;
	return a->http.max_conns_per_client == 0 || !copy_address(sa, &ss) ||
	    !addr_is_loopback_alias(&ss) ||
	    limit_admits(s->origins, ALIASES, NULL, 1);
}

/* Keeps one user of the Unix socket from taking the connections of TCP. */
static void
count_user(struct conn *c)
{
	struct limit	*all = c->apid->server->origins;
	struct ucred	 cred;
	socklen_t	 len = sizeof(cred);
	char		 user[CLIENT_OWNER_MAX];

	if (getsockopt(c->fd, SOL_SOCKET, SO_PEERCRED, &cred, &len) == -1)
		return;
	(void)snprintf(user, sizeof(user), "user %u", (unsigned)cred.uid);
	if (cred.uid != 0 && c->apid->http.max_conns_per_client > 0 &&
	    limit_used_by(all, user, NULL) >= USER_CONNS_MIN &&
	    !limit_admits(all, user, NULL, 1))
		conn_cut(c);
	else
		set_origin(c, user);
}

/* Counts the connection for its address. */
static void
count(struct conn *c, const struct sockaddr *sa)
{
	struct apid		*a = c->apid;
	struct sockaddr_storage	 ss;
	size_t			 n, max;

	if (c->listener->kind == SOCK_WATCHES) {
		set_origin(c, "the agent's watches");
		return;
	}
	if (!copy_address(sa, &ss)) {
		count_user(c);
		return;
	}
	set_origin(c, addr_is_loopback_alias(&ss) ? ALIASES : NO_ALIASES);
	c->apart = a->http.tls_conns_apart &&
	    c->listener->kind == SOCK_HTTPS_TCP;
	c->peer = peer_came(peers_of(c), &ss);
	max = conn_address_limit(c);
	n = peer_conns(c->peer);
	/* These are from before a reload that has set the limit. */
	if (!a->http.tls_conns_apart)
		n += peers_conns(a->server->tls_peers, &ss);
	if (*limit_of(c) == NULL)
		*limit_of(c) = limit_new(LIMIT_http_connections_per_address, 0);
	if (max > 0 && n > max)
		excess_begin(c, &ss);
	else
		charge_to(c, NO_TOKEN);
}

static void
uncount(struct conn *c)
{
	limit_release(&c->share);
	if (peer_conns(c->peer) == 1) {
		limit_free(*limit_of(c));
		*limit_of(c) = NULL;
	}
	peer_left(peers_of(c), c->peer);
}

static void
on_handshake_turn(void *arg)
{
	struct conn	*c = arg;

	/* The listeners are freed when the process is about to exit. */
	if (!SLIST_EMPTY(&c->apid->server->listeners))
		listener_run(c->listener);
}

static void
on_handshake_done(void *arg)
{
	struct conn	*c = arg;

	if (c->waiting)
		conn_watch_start(c);
}

static const struct https_handshake_ops handshake_ops = {
	.run = on_handshake_turn, .done = on_handshake_done
};

void
conn_notify(void *arg, struct MHD_Connection *conn, void **ctx,
    enum MHD_ConnectionNotificationCode code)
{
	const union MHD_ConnectionInfo	*info;
	struct listener			*l = arg;
	struct conn			*c = *ctx;

	if (code == MHD_CONNECTION_NOTIFY_STARTED) {
		info = MHD_get_connection_info(conn,
		    MHD_CONNECTION_INFO_CONNECTION_FD);
		if (info == NULL)
			return;
		*ctx = c = xcalloc(1, sizeof(*c));
		c->apid = l->apid;
		c->apid->server->nconns++;
		c->fd = info->connect_fd;
		c->listener = l;
		if (l->kind == SOCK_HTTPS_TCP)
			c->handshake = https_handshake_new(c->apid->ev,
			    c->apid->server->handshakes, conn, &handshake_ops,
			    c);
		conn_enter(c, PHASE_HEAD);
		conn_await_request(c);
		info = MHD_get_connection_info(conn,
		    MHD_CONNECTION_INFO_CLIENT_ADDRESS);
		count(c, info == NULL ? NULL : info->client_addr);
	} else if (c != NULL) {
		https_handshake_free(c->handshake);
		conn_request_came(c);
		candidate_end(c);
		ev_timer_free(c->excess);
		ev_timer_free(c->timeout);
		limit_release(&c->origin);
		if (c->peer != NULL)
			uncount(c);
		c->apid->server->nconns--;
		free(c);
		*ctx = NULL;
	}
}

struct conn *
conn_of(struct MHD_Connection *conn)
{
	const union MHD_ConnectionInfo	*info;

	if (conn == NULL)
		return NULL;
	info = MHD_get_connection_info(conn,
	    MHD_CONNECTION_INFO_SOCKET_CONTEXT);
	return info == NULL ? NULL : info->socket_context;
}

/* ---- requests that wait ---- */

void
request_on_cancel(struct request *r, void (*fn)(void *), void *arg)
{
	r->cancel = fn;
	r->cancel_arg = arg;
}

void
request_cancel(struct request *r)
{
	void	(*fn)(void *) = r->cancel;

	r->cancel = NULL;
	if (fn != NULL)
		fn(r->cancel_arg);
}

void
request_wait_end(struct request *r)
{
	if (r->pending)
		r->listener->npending--;
	r->pending = false;
}

static void
suspend(struct request *r)
{
	struct conn	*c = conn_of(r->conn);

	r->suspended = true;
	MHD_suspend_connection(r->conn);
	if (c != NULL)
		conn_watch_start(c);
}

/* Blocking reads and streams are answered late by their nature. */
static bool
will_block(const struct request *r)
{
	return params_get(&r->params, "index") != NULL ||
	    params_get(&r->params, "hash") != NULL ||
	    (r->route != NULL && (r->route->flags & R_STREAMED) != 0);
}

/*
 * Most answers come within a turn or two.  To suspend takes the connection out
 * of the library's epoll set, to resume puts it back and has it read in vain:
 * most of what a small answer costs.  So the request is pending first.
 */
void
request_wait(struct request *r)
{
	struct listener	*l = r->listener;

	if (!r->pending && !will_block(r) && l->npending < PENDING_MAX) {
		r->pending = true;
		l->npending++;
	}
	if (!r->pending || ++r->rounds > PENDING_ROUNDS) {
		request_wait_end(r);
		suspend(r);
	}
}

void
request_answered(struct request *r, unsigned status)
{
	struct conn	*c;

	r->status = status;
	r->apid->hooks->answered(r);
	r->answered = true;
	if (r->suspended) {
		r->suspended = false;
		if ((c = conn_of(r->conn)) != NULL)
			conn_watch_stop(c);
		MHD_resume_connection(r->conn);
	} else if (!r->pending)
		return;		/* on_access() goes on, and sees the answer */
	request_wait_end(r);
	r->listener->kick = true;
}

void
request_hold(struct request *r)
{
	if (r->held)
		return;
	r->held = true;
	MHD_suspend_connection(r->conn);
}

void
request_more(struct request *r)
{
	if (!r->held)
		return;
	r->held = false;
	MHD_resume_connection(r->conn);
	/* A kick could be lost: run_kicked() may have led here, and comes once
	 * in a turn. */
	ev_timer_set(r->listener->timer, 0);
}
