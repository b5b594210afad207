/*
 * The HTTP library on our loop.  Each listening socket has a daemon of the
 * library, with an epoll descriptor of its own that the loop watches.  This
 * file owns the listeners and reads requests; conn.c has them wait for their
 * answers; what a request means is in routes.c and v1/.
 *
 * The library calls on_access() several times for each request:
 *
 *	with the headers	request_new()
 *	with parts of the body	take_body()
 *	at its end		dispatch(): the request is answered, or waits
 *				until a daemon of the suite answers
 *	again			the answer is given to the library, or the
 *				request goes on waiting
 */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "apid/http/body_limit.h"
#include "apid/http/caller.h"
#include "apid/http/conn_int.h"
#include "apid/http/handshake.h"
#include "apid/http/header_check.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/http/request.h"
#include "apid/http/request_log.h"
#include "apid/http/response.h"
#include "apid/http/route.h"
#include "apid/http/server.h"
#include "apid/http/tls.h"
#include "common/base/addr.h"
#include "common/base/fd_pass.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/net/capacity.h"
#include "common/net/handshakes.h"
#include "common/privsep/condition.h"
#include "common/privsep/loop_report.h"

#define PENDING_MS	1	/* between two looks for a pending answer */
#define RUNS_PER_TURN	8	/* so that clients do not hold up answers */
#define BODIES_MAX	(128u << 20)	/* bytes of all requests' bodies */
#define DROPPED_MAX	(256u << 20)	/* of one that is refused */
#define CHUNKS_MAX	(64u << 20)	/* the same if its length is unknown */
#define HEAD_FULL_GAP	512	/* A buffer with less room counts as full. */

static void
listener_free(struct listener *l)
{
	ev_io_free(l->io);
	ev_io_free(l->arrivals);
	ev_timer_free(l->timer);
	free(l);
}

static struct listener *
listener_find(struct apid *a, enum socket_kind kind)
{
	struct listener	*l;

	SLIST_FOREACH(l, &a->server->listeners, entry)
		if (l->kind == kind)
			break;
	return l;
}

/* Has the last client of a listener that was replaced gone? */
static bool
is_done(const struct listener *l)
{
	const union MHD_DaemonInfo	*info;

	info = MHD_get_daemon_info(l->mhd, MHD_DAEMON_INFO_CURRENT_CONNECTIONS);
	return l->closing && info != NULL && info->num_connections == 0;
}

/*
 * To the library a pending request is something to do at once, so it would be
 * run again and again here: instead it runs when an answer is there, or soon.
 */
void
listener_run(struct listener *l)
{
	MHD_UNSIGNED_LONG_LONG	ms;
	int			i = 0;

	l->kick = false;
	do
		MHD_run(l->mhd);
	while (l->npending == 0 && ++i < RUNS_PER_TURN &&
	    MHD_get_timeout(l->mhd, &ms) == MHD_YES && ms == 0);
	if (l->npending > 0)
		ev_timer_set(l->timer, PENDING_MS);
	else if (MHD_get_timeout(l->mhd, &ms) == MHD_YES)
		ev_timer_set(l->timer, ms);
	else
		ev_timer_stop(l->timer);
}

static void
on_epoll(struct ev_io *io, int fd, int events, void *arg)
{
	(void)io;
	(void)fd;
	(void)events;
	listener_run(arg);
}

/*
 * The listener runs at the end of the turn and not here: it may set its timer
 * to now, and libuv runs timers that are due before anything else, so for ever.
 */
static void
on_timer(void *arg)
{
	struct listener	*l = arg;

	l->kick = true;
}

/* Runs, after a turn of the loop, the listeners with news for clients. */
static void
run_kicked(void *arg)
{
	struct apid	*a = arg;
	struct listener	*l, *next;

	SLIST_FOREACH_SAFE(l, &a->server->listeners, entry, next) {
		if (l->kick)
			listener_run(l);
		if (is_done(l)) {
			SLIST_REMOVE(&a->server->listeners, l, listener, entry);
			MHD_stop_daemon(l->mhd);
			listener_free(l);
		}
	}
}

/* ---- requests ---- */

static struct request *
request_new(struct listener *l, struct MHD_Connection *conn, const char *url,
    const char *method)
{
	struct request	*r = xcalloc(1, sizeof(*r));
	struct conn	*c = conn_of(conn);

	r->apid = l->apid;
	r->listener = l;
	r->conn = conn;
	r->method_text = xstrdup(method);
	r->method = strcmp(method, "GET") == 0 ? M_GET :
	    strcmp(method, "PUT") == 0 ? M_PUT :
	    strcmp(method, "DELETE") == 0 ? M_DELETE :
	    strcmp(method, "POST") == 0 ? M_POST : M_OTHER;
	r->path = path_settle(head_path(url), (r->method & M_WRITES) != 0);
	wb_init(&r->body, body_limit_kept(r));
	wb_init(&r->answer, 0);
	wb_init(&r->headers, 0);
	if (c == NULL)
		return r;
	c->r = r;
	if (c->query != NULL)
		c->query[0] = c->query_first;
	r->params_cut = !params_parse(&r->params, c->query);
	return r;
}

static void
forget_body(struct request *r)
{
	limit_release(&r->kept);
	wb_free(&r->body);
}

static void
request_free(struct request *r)
{
	client_log_end(r);
	request_log(r);
	request_wait_end(r);
	request_cancel(r);
	if (r->state_free != NULL)
		r->state_free(r->state);
	if (r->give_free != NULL)
		r->give_free(r->give_state);
	response_given(r);
	response_unref(r->apid, r->response);
	response_unref(r->apid, r->source);
	params_clear(&r->params);
	asker_clear(&r->asker);
	free(r->body_name);
	free(r->error);
	if (r->answer.len >= RESPONSE_LARGE)
		child_give_back(r->apid->child);
	forget_body(r);
	wb_free(&r->answer);
	wb_free(&r->headers);
	wb_free(&r->plain);
	free(r->rows.item);
	free(r->path);
	free(r->method_text);
	free(r);
}

/* How long its header says that the body will be; 0: it does not say. */
static unsigned long long
length_said(const struct request *r)
{
	const char	*text = MHD_lookup_connection_value(r->conn,
			    MHD_HEADER_KIND, MHD_HTTP_HEADER_CONTENT_LENGTH);

	return text == NULL ? 0 : strtoull(text, NULL, 10);
}

/*
 * Is the body not worth reading?  Who gets an answer while he is sending loses it
 * as a rule: what is left unread resets the connection.  So all of a body is read
 * that is too large but not absurd, unless the client waits for leave to send it.
 */
static bool
may_cut(const struct request *r, unsigned long long length)
{
	const char	*text = MHD_lookup_connection_value(r->conn,
			    MHD_HEADER_KIND, MHD_HTTP_HEADER_EXPECT);

	return length > DROPPED_MAX ||
	    (text != NULL && strcasecmp(text, "100-continue") == 0);
}

/* Charges the body so far. Over the limit, it drops other incomplete bodies. */
static void
charge_body(struct request *r)
{
	struct limit	*bodies = r->apid->server->bodies;
	struct request	*victim;
	char		 buf[CLIENT_OWNER_MAX];

	if (!limit_is_held(&r->kept)) {
		client_read_token(r);
		r->kept.arg = r;
		limit_hold(bodies, &r->kept,
		    client_owner(r, r->asker.token, buf), NULL, 0);
	}
	limit_adjust(&r->kept, r->body.len);
	r->kept.pinned = true;
	while (limit_used(bodies) > BODIES_MAX &&
	    (victim = limit_victim(bodies)) != NULL) {
		client_log(victim, "closed the connection because incomplete "
		    "request bodies use too much memory (%zu bytes received)",
		    victim->body.len);
		limit_release(&victim->kept);
		conn_cut(conn_of(victim->conn));
	}
	r->kept.pinned = conn_of(r->conn) == NULL;
}

/*
 * Discards a chunk of a body that is too large, so that the client can finish
 * and read the error.  The library takes no response in the middle of a body,
 * so a client that keeps sending gets the error directly, and is cut off.
 */
static enum MHD_Result
drop_chunk(struct request *r, size_t n)
{
	char	*error;

	if (r->dropped == 0) {
		r->dropped = r->body.len;
		forget_body(r);
	}
	if ((r->dropped += n) <= CHUNKS_MAX)
		return MHD_YES;
	error = body_limit_error(r, r->dropped);
	response_send_last(r->conn, 413, error);
	free(error);
	return MHD_NO;
}

/* Collects the body, or hands it to a handler that takes it as it comes. */
static enum MHD_Result
take_body(struct request *r, const char *data, size_t n)
{
	if (r->begun) {
		if (r->take != NULL && !r->answered)
			r->take(r, data, n);
		return MHD_YES;
	}
	if (r->answered)
		return MHD_YES;		/* refused: the answer follows it */
	if (r->dropped > 0 || n > r->body.max - r->body.len)
		return drop_chunk(r, n);
	wb_bytes(&r->body, data, n);
	charge_body(r);
	return MHD_YES;
}

/*
 * on_uri() returns the address of one of these for a request that is refused;
 * the library gives it to on_access(), where the struct request will stand
 * later.
 */
static char	 cut_uri, bad_uri;

/*
 * Makes the query look empty to the library, until request_new() parses it.
 * Version 0.9 never answers if the parameters fill its buffer.  Version 1.0.1
 * garbles a stray "%", and crashes on a long request whose last parameter has
 * no value and which has no header fields.
 */
static void
hide_query(struct conn *c, const char *uri)
{
	c->query = strchr((char *)(uintptr_t)uri, '?');
	if (c->query == NULL)
		return;
	c->query_first = *++c->query;
	c->query[0] = '\0';
}

/*
 * The library parses the first Cookie field in a copy, which would halve the
 * limit for cookies.  We use none, so an empty field goes first.  Version 1.0.1
 * reuses the buffer behind the last field's value, so this value must be the
 * NUL that ends the request line.  tests/net/http/long-requests covers this.
 */
static void
hide_cookies(struct MHD_Connection *conn, const char *version)
{
	(void)MHD_set_connection_value(conn, MHD_HEADER_KIND,
	    MHD_HTTP_HEADER_COOKIE, version + strlen(version));
}

static void *
on_uri(void *arg, const char *uri, struct MHD_Connection *conn)
{
	struct conn	*c = conn_of(conn);
	size_t		 len;
	enum head_uri	 found = head_uri(uri, &len);

	(void)arg;
	if (c == NULL)
		return &bad_uri;
	if (c->phase == PHASE_IDLE)
		conn_enter(c, PHASE_HEAD);
	c->uri = uri;
	c->uri_len = len;
	hide_query(c, uri);
	hide_cookies(conn, uri + len + 1);
	return found == URI_CUT ? &cut_uri : found == URI_BAD ? &bad_uri : NULL;
}

static bool
is_mark(const void *p)
{
	return p == NULL || p == &cut_uri || p == &bad_uri;
}

/*
 * Replies to a request whose head is refused.  The version stands right behind
 * the target, unless a NUL has cut that short.
 */
static bool
refuse_head(struct request *r, const void *mark, const char *version)
{
	const struct conn	*c = conn_of(r->conn);
	const char		*text = "400 Bad Request";
	unsigned		 status = 400;

	if (mark == &cut_uri)
		text = "%00 in a path or query";
	else if (mark == NULL && c->uri + c->uri_len + 1 == version)
		status = head_fault(r->conn, version, &text);
	if (status == 0)
		return false;
	add_header(r, "Connection", "close");
	reply_text(r, status, "%s", text);
	return true;
}

/* Names the node's socket, which takes clients of this host all the same. */
static void
socket_header(struct request *r)
{
	const union MHD_DaemonInfo	*info;
	struct listener			*l = listener_find(r->apid,
					    SOCK_HTTP_UNIX);
	struct sockaddr_un		 sun = { 0 };
	socklen_t			 len = sizeof(sun) - 1;

	if (l != NULL && (info = MHD_get_daemon_info(l->mhd,
	    MHD_DAEMON_INFO_LISTEN_FD)) != NULL && getsockname(info->listen_fd,
	    (struct sockaddr *)&sun, &len) == 0 && sun.sun_path[0] == '/')
		add_header(r, "X-Disco-Socket", "%s", sun.sun_path);
}

/* Replies 429 and returns true if the address has too many connections. */
static bool
refuse_excess(struct request *r)
{
	const struct conn	*c = conn_of(r->conn);
	char			 owner[CLIENT_OWNER_MAX];

	if (c == NULL || c->excess == NULL)
		return false;
	condition_fail(CONDITION_CALLER_REFUSED, client_owner(r, NULL, owner),
	    "The requests got status 429, because their address has more than "
	    "%zu connections.", conn_address_limit(c));
	add_header(r, "Connection", "close");
	if (client_is_near(r) && r->listener->kind != SOCK_SIDECAR_TCP)
		socket_header(r);
	reply_text(r, 429, "Your address has too many connections to this "
	    "agent: close some, or raise limits.http_max_conns_per_client");
	return true;
}

/*
 * Returns true if verify_incoming rejects the client.  The setting also binds
 * connections from before a reload.
 */
static bool
refuse_uncertified(const struct listener *l, struct MHD_Connection *conn)
{
	const struct conn	*c = conn_of(conn);
	struct sockaddr_storage	 addr;
	socklen_t		 len = sizeof(addr);
	char			 ip[ADDR_TEXT_MAX];
	const char		*why;
	uint64_t		 hidden;

	if (l->kind != SOCK_HTTPS_TCP || !l->apid->http.tls.verify_incoming ||
	    (why = https_client_fault(conn)) == NULL)
		return false;
	if (c != NULL && c->peer != NULL &&
	    getpeername(c->fd, (struct sockaddr *)&addr, &len) == 0 &&
	    peer_take_line(c->peer, ev_now(l->apid->ev), &hidden))
		log_warnx("HTTPS: verify_incoming rejects %s: %s",
		    addr_ip(&addr, ip, sizeof(ip)), why);
	https_send_alert(conn);
	return true;
}

/* Does the handler take the body as it arrives? */
static bool
is_streamed(const struct request *r)
{
	const struct route	*t = route_find(r->apid, r->path);

	return t != NULL && (t->flags & R_STREAMED) != 0;
}

static void
on_identified(struct request *r, const char *accessor)
{
	r->keep_body = false;
	if (accessor != NULL && conn_admit(conn_of(r->conn), accessor))
		r->apid->hooks->dispatch(r);
	else
		(void)refuse_excess(r);
	if (!r->keep_body)
		forget_body(r);
}

/* Returns false for an abandoned write that could undo a later one. */
static bool
admit_write(struct request *r, const struct conn *c)
{
	const struct route	*t = route_find(r->apid, r->path);
	uint64_t		 received_ms;
	bool			 abandoned = conn_is_abandoned(c, &received_ms);

	if (t == NULL || (t->flags & R_ORDERED) == 0)
		return !abandoned;
	r->asker.received_ms = received_ms;
	r->asker.abandoned = abandoned;
	return true;
}

/*
 * Runs the handler, once the body is there or, where it is streamed, before it
 * comes.  Free the body after dispatch: the answer may take ten minutes.
 */
static void
begin(struct request *r)
{
	struct conn	*c = conn_of(r->conn);

	r->kept.pinned = true;
	if (c != NULL)
		conn_request_came(c);
	if (c != NULL && (r->method & M_WRITES) != 0 && !admit_write(r, c)) {
		log_info("http: dropped a write, because its client closed the "
		    "connection while it waited");
		reply_text(r, 408, "The request was not executed, because its "
		    "connection was closed while it waited");
	} else if (c == NULL || conn_is_admitted(c))
		r->apid->hooks->dispatch(r);
	else {
		r->keep_body = true;
		r->apid->hooks->identify(r, on_identified);
	}
	if (c != NULL)
		conn_own(c);
	if (!r->keep_body)
		forget_body(r);
}

static enum MHD_Result
on_access(void *arg, struct MHD_Connection *conn, const char *url,
    const char *method, const char *version, const char *data, size_t *size,
    void **con_cls)
{
	struct listener	*l = arg;
	struct request	*r = *con_cls;
	void		*mark = *con_cls;
	struct conn	*c = conn_of(conn);
	size_t		 n;
	unsigned long long length;

	if (c != NULL && c->gone)
		return MHD_NO;
	if (c != NULL)
		https_handshake_saw_data(c->handshake);
	if (is_mark(mark)) {
		if (refuse_uncertified(l, conn))
			return MHD_NO;
		*con_cls = r = request_new(l, conn, url, method);
		conn_enter(c, PHASE_BODY);
		if (!response_has_room(r))
			return response_refuse_long_head(r);
		/* With ACLs, begin() decides by the token. */
		if (((!l->apid->http.acl || is_streamed(r)) &&
		    refuse_excess(r)) || refuse_head(r, mark, version))
			return response_queue(r);
		r->begun = is_streamed(r);
		length = length_said(r);
		if (r->begun)
			begin(r);
		else if (length > body_limit_kept(r)) {
			body_limit_reply(r, length);
			if (may_cut(r, length))
				return response_queue(r);
		}
		return MHD_YES;
	}
	if (*size > 0) {
		n = *size;
		*size = 0;
		return take_body(r, data, n);
	}
	if (r->queued)
		return MHD_YES;
	if (r->dropped > 0 && !r->answered)
		body_limit_reply(r, r->dropped);
	conn_enter(c, PHASE_HANDLER);
	if (r->answered) {
		forget_body(r);		/* the client may never read */
		return response_queue(r);
	}
	if (r->pending)
		;		/* dispatched before, and not answered yet */
	else if (!r->begun) {
		/* A trailer may have come with the body. */
		if (!response_has_room(r))
			return response_refuse_long_head(r);
		begin(r);
	} else if (r->took != NULL)
		r->took(r);
	if (r->answered)
		return response_queue(r);
	request_wait(r);
	return MHD_YES;
}

/*
 * If a head leaves no room to parse cookies, version 0.9 ends the request
 * before on_access(), and its own refusal may not fit either.
 */
static void
on_completed(void *arg, struct MHD_Connection *conn, void **con_cls,
    enum MHD_RequestTerminationCode code)
{
	struct conn	*c = conn_of(conn);

	(void)arg;
	(void)code;
	if (!is_mark(*con_cls))
		request_free(*con_cls);
	else if (c != NULL &&
	    head_size(conn, c->uri, c->uri_len) > HEAD_MEMORY - HEAD_FULL_GAP)
		response_send_long_head(conn, 431);
	*con_cls = NULL;
	if (c != NULL)
		conn_request_ended(c);
}

static void __attribute__((format(printf, 2, 0)))
on_library_log(void *arg, const char *fmt, va_list ap)
{
	char	line[512];

	(void)arg;
	if (vsnprintf(line, sizeof(line), fmt, ap) < 0)
		return;
	line[strcspn(line, "\n")] = '\0';
	log_debug("http: %s", line);
}

struct http_server *
http_server_new(void)
{
	struct http_server	*s = xcalloc(1, sizeof(*s));
	struct rng		 rng;

	SLIST_INIT(&s->listeners);
	s->peers = peers_new(sizeof(struct limit *));
	s->tls_peers = peers_new(sizeof(struct limit *));
	s->origins = limit_new(LIMIT_http_connections, 0);
	s->bodies = limit_new(LIMIT_http_request_memory, BODIES_MAX);
	rng_seed_os(&rng);
	s->salt = rng_next(&rng);
	TAILQ_INIT(&s->waiting);
	TAILQ_INIT(&s->candidates);
	TAILQ_INIT(&s->quiet);
	return s;
}

void
http_server_report(const struct http_server *s, struct loop_report *report)
{
	if (s->conns_max > 0)
		loop_report_limit(report, "http_connections", s->nconns,
		    s->conns_max, 0);
	if (s->handshakes != NULL)
		loop_report_limit(report, "https_handshakes",
		    handshakes_waiting(s->handshakes), HANDSHAKES_MAX,
		    handshakes_refused(s->handshakes));
}

/*
 * The listeners share one limit.  The Unix sockets are held only to their own
 * counts, so that the network cannot lock out discoctl or the watches.
 */
static enum MHD_Result
on_accept(void *arg, const struct sockaddr *addr, socklen_t len)
{
	const struct listener	*l = arg;

	(void)len;
	if (l->kind == SOCK_HTTPS_TCP &&
	    !handshakes_admit(l->apid->server->handshakes))
		return MHD_NO;
	return l->kind == SOCK_HTTP_UNIX || l->kind == SOCK_WATCHES ||
	    conn_has_room(l->apid, addr) ? MHD_YES : MHD_NO;
}

/* Takes the connection that a watch has sent. */
static void
on_arrival(struct ev_io *io, int fd, int events, void *arg)
{
	struct listener		*l = arg;
	struct sockaddr_un	 sun = { .sun_family = AF_UNIX };
	char			 byte;
	int			 conn = -1;

	(void)io;
	(void)events;
	(void)fd_receive(fd, &byte, 1, &conn);
	/* The library closes a connection that it cannot take. */
	if (conn != -1)
		(void)MHD_add_connection(l->mhd, conn, (struct sockaddr *)&sun,
		    sizeof(sun));
	l->kick = true;
}

static int
listener_start(struct apid *a, int fd, enum socket_kind kind)
{
	const union MHD_DaemonInfo	*info;
	struct MHD_OptionItem		 tls[HTTPS_OPTIONS_MAX] = {
		{ .option = MHD_OPTION_END }
	};
	struct MHD_OptionItem		 source[] = {
		{ .option = MHD_OPTION_LISTEN_SOCKET, .value = fd },
		{ .option = MHD_OPTION_END }
	};
	struct listener			*l = xcalloc(1, sizeof(*l));
	char				*priorities = NULL;
	unsigned			 flags = MHD_USE_EPOLL | MHD_USE_TURBO |
	    MHD_ALLOW_SUSPEND_RESUME | MHD_USE_ERROR_LOG;

	/* Listeners that a reload replaces keep the limit of the first. */
	if (a->server->conns_max == 0)
		a->server->conns_max = capacity_connections();
	limit_resize(a->server->origins, a->server->conns_max);
	l->apid = a;
	l->kind = kind;
	if (kind == SOCK_HTTPS_TCP) {
		if (a->server->handshakes == NULL)
			a->server->handshakes = handshakes_new(a->ev);
		flags |= MHD_USE_TLS;
		priorities = https_priorities(&a->http.tls);
		https_options(&a->http.tls, priorities, tls);
	} else if (kind == SOCK_WATCHES || kind == SOCK_SIDECAR_TCP) {
		flags |= MHD_USE_NO_LISTEN_SOCKET;
		source[0].option = MHD_OPTION_END;
	}
	l->mhd = MHD_start_daemon(flags, 0, on_accept, l, on_access, l,
	    MHD_OPTION_EXTERNAL_LOGGER, on_library_log, NULL,
	    MHD_OPTION_ARRAY, source,
	    MHD_OPTION_URI_LOG_CALLBACK, on_uri, NULL,
	    MHD_OPTION_NOTIFY_COMPLETED, on_completed, NULL,
	    MHD_OPTION_NOTIFY_CONNECTION, conn_notify, l,
	    MHD_OPTION_CONNECTION_TIMEOUT, (unsigned)HTTP_IDLE_MAX_S,
	    MHD_OPTION_CONNECTION_LIMIT, (unsigned)a->server->conns_max,
	    MHD_OPTION_CONNECTION_MEMORY_LIMIT, (size_t)HEAD_MEMORY,
	    MHD_OPTION_ARRAY, tls,
	    MHD_OPTION_END);
	free(priorities);
	if (l->mhd == NULL || (info = MHD_get_daemon_info(l->mhd,
	    MHD_DAEMON_INFO_EPOLL_FD)) == NULL) {
		log_warnx("libmicrohttpd cannot listen on descriptor %d",
		    fd);
		if (l->mhd != NULL)
			MHD_stop_daemon(l->mhd);
		free(l);
		return -1;
	}
	l->timer = ev_timer_new(a->ev, on_timer, l);
	l->io = ev_io_new(a->ev, info->epoll_fd, on_epoll, l);
	ev_io_set(l->io, EV_READ);
	if (kind == SOCK_WATCHES) {
		l->arrivals = ev_io_new(a->ev, fd, on_arrival, l);
		ev_io_set(l->arrivals, EV_READ);
	}
	if (SLIST_EMPTY(&a->server->listeners))
		ev_after(a->ev, run_kicked, a);
	SLIST_INSERT_HEAD(&a->server->listeners, l, entry);
	return 0;
}

int
listener_open(struct apid *a, int fd, enum socket_kind kind)
{
	if (kind != SOCK_HTTPS_TCP || !str_empty(a->http.tls.cert))
		return listener_start(a, fd, kind);
	log_info("HTTPS waits until the servers have issued a certificate");
	a->server->parked[a->server->nparked++] = fd;
	return 0;
}

int
listener_open_sidecars(struct apid *a)
{
	return listener_find(a, SOCK_SIDECAR_TCP) != NULL ? 0 :
	    listener_start(a, -1, SOCK_SIDECAR_TCP);
}

void
listener_adopt_sidecar(struct apid *a, int fd,
    const struct sockaddr_storage *addr)
{
	struct listener	*l = listener_find(a, SOCK_SIDECAR_TCP);

	if (l == NULL) {
		close(fd);	/* the process is about to exit */
		return;
	}
	/* The library closes a connection that it cannot take. */
	(void)MHD_add_connection(l->mhd, fd, (const struct sockaddr *)addr,
	    addr_len(addr));
	l->kick = true;
}

bool
listeners_renew(struct apid *a)
{
	struct http_server	*s = a->server;
	struct listener		*l;
	size_t			 i, n;

	SLIST_FOREACH(l, &s->listeners, entry) {
		if (l->closing || l->kind != SOCK_HTTPS_TCP)
			continue;
		l->closing = true;
		s->parked[s->nparked++] = MHD_quiesce_daemon(l->mhd);
	}
	n = s->nparked;
	s->nparked = 0;
	for (i = 0; i < n; i++)
		if (s->parked[i] == -1 ||
		    listener_open(a, s->parked[i], SOCK_HTTPS_TCP) == -1)
			fatalx("cannot restart HTTPS with new certificates");
	return !SLIST_EMPTY(&s->listeners);
}

void
listeners_close(struct apid *a)
{
	struct listener	*l;

	while ((l = SLIST_FIRST(&a->server->listeners)) != NULL) {
		SLIST_REMOVE_HEAD(&a->server->listeners, entry);
		if (l->kick)
			listener_run(l);	/* last answers */
		/* The library must not be stopped while connections are
		 * suspended: the process ends, and the kernel closes them. */
		listener_free(l);
	}
}
