/*
 * A pool's streams, each of which carries one request and one answer (gossip.md
 * section 6).
 *
 *	we ask		connect, request ->, <- answer, merged; done() is called
 *	    once, with the reason in Go's words if it went wrong
 *	others ask	request read in full, answered, then merged; what cannot
 *	    be read is answered with an error; 10 s for all of it (WAN: 30)
 *	too many, too large, too slow: closed without a word; one address has
 *	    part of the places and bytes, not all
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/log_retry.h"
#include "common/net/acceptor.h"
#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/sockaddr/special.h"
#include "gossipd/founding.h"
#include "gossipd/gossipd.h"
#include "gossipd/outsiders.h"
#include "gossipd/swim/path.h"

#define STREAMS_MAX	127		/* incoming, as for peers */
#define SOURCE_STREAMS_MAX 32		/* from one address */
/* These two grow with the limit of members; see pool_scale(). */
#define STREAM_BYTES_MAX (64u << 20)	/* buffered, of all incoming */
#define SOURCE_BYTES_MAX (24u << 20)	/* from one address */
#define OUT_KEEP	(64u << 10)	/* enough for packets */
#define STATE_LARGE	(1u << 20)	/* about 3,000 members */
#define RAISE_LIMIT	"; raise limits.gossip_max_members on every agent"

enum session_kind { SESS_IN, SESS_EXCHANGE, SESS_PING };

struct session {
	TAILQ_ENTRY(session)	 link;
	struct pool		*p;
	struct stream		*stream;
	enum session_kind	 kind;
	struct frame		 frame;
	size_t			 buffered;	/* bytes, in and out */
	bool			 connected;
	bool			 outside;	/* see outsiders.h */
	bool			 answered;	/* ends when that is sent */
	char			 peer[ADDR_TEXT_MAX];
	struct sockaddr_storage	 addr;
	/* ours */
	uint64_t		 start_ns;	/* of an exchange */
	uint64_t		 end_ms;	/* of the whole exchange */
	enum net_exchange	 what;
	enum condition_kind	 fault;		/* if it fails */
	uint32_t		 seq;
	struct ident		*target;	/* of a ping; a reference */
	net_done_fn		*done;
	void			*arg;
};

struct net {
	struct acceptor		*acceptor;
	TAILQ_HEAD(, session)	 sessions;
	unsigned		 nin;
	size_t			 buffered;
	struct wbuf		 out, msg;
};

static void
session_buffered(struct session *s, size_t n)
{
	s->p->net->buffered += n;
	s->p->net->buffered -= s->buffered;
	s->buffered = n;
}

/* Frees a session without calling done().  The caller ends the stream. */
static void
session_free(struct session *s)
{
	struct net	*x = s->p->net;

	session_buffered(s, 0);
	TAILQ_REMOVE(&x->sessions, s, link);
	x->nin -= s->kind == SESS_IN;
	ident_unref(s->p->idents, s->target);
	free(s);
}

/* Closes the stream and calls done().  why: as in net_done_fn. */
static void
session_end(struct session *s, const char *why)
{
	net_done_fn	*done = s->done;
	void		*arg = s->arg;

	if (s->kind == SESS_EXCHANGE)
		metric_time(METRIC_PUSH_PULL, s->p->wan, s->start_ns);
	if (done != NULL)
		s->p->seen.fault = s->fault;
	stream_free(s->stream);
	session_free(s);
	if (done != NULL)
		done(arg, why);
}

/*
 * Strangers can cause this at will: logged once a minute for each address, else
 * for debugging.
 */
static void
complain(struct session *s, const char *why)
{
	struct pool	*p = s->p;
	struct gaddr	 from = gaddr_from_sockaddr(&s->addr);

	if (s->kind != SESS_IN || pool_take_line(p, SAY_STREAM, &from))
		log_retry(LOG_L_WARN, "%sstream %s %s: %s", p->prefix,
		    s->kind == SESS_IN ? "from" : "to", s->peer, why);
	else
		log_debug("%sstream from %s: %s", p->prefix, s->peer, why);
}

/*
 * Frees a buffer that held the whole table of members: the next exchange that
 * needs as much is a while away.
 */
static void
give_back(struct wbuf *w)
{
	if (w->cap > OUT_KEEP)
		wb_free(w);
}

/* An exchange of that size is over: gives back the memory that it needed. */
static void
exchanged(struct pool *p, size_t n)
{
	layers_give_back(&p->layers);
	/* Tests have no process around the pool. */
	if (n > OUT_KEEP && p->g->child != NULL)
		child_give_back(p->g->child);
}

static bool
write_frame(struct session *s, bool answer, const struct wbuf *msg)
{
	struct net	*x = s->p->net;
	uint8_t		 nonce[CRYPT_NONCE];
	int		 rc;

	udp_nonce(s->p, nonce);
	wb_reset(&x->out);
	rc = frame_seal(&s->p->layers, nonce, answer, msg->p, msg->len,
	    &x->out);
	if (msg->p[0] == ML_PUSHPULL && s->what != NET_LOOK) {
		s->p->state_bytes = msg->len;
		s->p->state_wire_bytes = rc == 0 ? x->out.len :
		    s->p->layers.frame_max;
	}
	if (rc == -1)
		return false;
	pool_observe(s->p, METRIC_TCP_SENT, x->out.len);
	stream_write(s->stream, x->out.p, x->out.len);
	give_back(&x->out);
	return true;
}

/*
 * Sends the last message of a stream, which closes when that is sent.  Until
 * then it counts: a peer that asks and does not read has a few places, not any
 * number.
 */
static void
session_finish(struct session *s, const struct wbuf *msg)
{
	if (msg != NULL && !write_frame(s, true, msg))
		complain(s, "the response is too large");
	if (stream_queued(s->stream) == 0) {
		session_end(s, NULL);
		return;
	}
	s->answered = true;
	session_buffered(s, stream_queued(s->stream));
	stream_pause(s->stream);
	stream_shutdown(s->stream);
}

static struct wbuf *
new_message(struct pool *p, enum ml_type type)
{
	wb_reset(&p->net->msg);
	wb_u8(&p->net->msg, (uint8_t)type);
	return &p->net->msg;
}

static void
answer_error(struct session *s, const char *why)
{
	struct ml_error	 e = { .error = span_str(why) };
	struct wbuf	*w = new_message(s->p, ML_ERROR);

	body_encode(&ml_error_body, &e, w);
	session_finish(s, w);
}

static void
answer_ping(struct session *s)
{
	struct ml_ping	 ping;
	struct ml_ack	 ack = { 0 };
	struct rbuf	 r;
	struct wbuf	*w;

	rb_init(&r, s->frame.msg + 1, s->frame.len - 1);
	body_decode(&ml_ping_body, &r, &ping);
	if (!rb_ok(&r) || (ping.node.n > 0 && !span_is(ping.node,
	    s->p->name))) {
		session_end(s, NULL);
		return;
	}
	swim_count_ping(serf_swim(s->p->serf));
	ack.seq = ping.seq;
	w = new_message(s->p, ML_ACK);
	body_encode(&ml_ack_body, &ack, w);
	session_finish(s, w);
}

static void
answer_exchange(struct session *s)
{
	struct pool	*p = s->p;
	const uint8_t	*m = s->frame.msg;
	size_t		 n = s->frame.len;
	struct ml_header h;
	struct rbuf	 r;
	struct wbuf	*w;
	const char	*why;
	char		*clash, text[320];

	if ((clash = clash_in(p, &s->addr, m, n)) != NULL) {
		answer_error(s, clash);
		free(clash);
		return;
	}
	rb_init(&r, m + 1, n - 1);
	body_decode(&ml_header_body, &r, &h);
	w = &p->net->msg;
	wb_reset(w);
	swim_state_write(serf_swim(p->serf), h.join, false, w);
	if (!write_frame(s, true, w))
		complain(s, "the response is too large" RAISE_LIMIT);
	give_back(w);
	if (h.nodes > 0)
		rejections_forget(p, &p->from);
	why = serf_merge(p->serf, gossipd_now(), false, m, n);
	if (why != NULL) {
		(void)snprintf(text, sizeof(text), "state discarded: %s", why);
		complain(s, text);
	}
	session_finish(s, NULL);
}

static void
answer_user(struct session *s)
{
	struct gaddr	 from = gaddr_from_sockaddr(&s->addr);
	struct ml_user	 h;
	struct rbuf	 r;
	struct wbuf	*w = new_message(s->p, ML_USER);

	rb_init(&r, s->frame.msg + 1, s->frame.len - 1);
	body_decode(&ml_user_body, &r, &h);
	wb_bytes(w, r.p, r.n);
	serf_input(s->p->serf, gossipd_now(), &from, w->p, w->len);
	session_end(s, NULL);
}

/* Returns true if it has answered a peer that must not learn the members. */
static bool
answer_outsider(struct session *s)
{
	struct pool		*p = s->p;
	enum outsider_verdict	 verdict = outsiders_judge(&p->from,
				    s->frame.msg, s->frame.len);

	if (verdict == OUTSIDER_REFUSED) {
		complain(s, "refused: " OUTSIDER_REFUSAL);
		answer_error(s, OUTSIDER_REFUSAL);
	} else if (verdict == OUTSIDER_LOOKS) {
		wb_reset(&p->net->msg);
		swim_state_write(serf_swim(p->serf), false, true, &p->net->msg);
		session_finish(s, &p->net->msg);
	}
	return verdict != OUTSIDER_ACCEPTED;
}

static void
answer(struct session *s)
{
	if (s->outside && answer_outsider(s))
		return;
	switch (s->frame.msg[0]) {
	case ML_PING:
		answer_ping(s);
		break;
	case ML_PUSHPULL:
		answer_exchange(s);
		break;
	case ML_USER:
		answer_user(s);
		break;
	default:
		session_end(s, NULL);
	}
}

/* ---- what comes back to us ---- */

static void
got_state(struct session *s)
{
	struct pool	*p = s->p;
	const uint8_t	*m = s->frame.msg;
	size_t		 n = s->frame.len;
	const char	*why;
	char		*clash;

	/*
	 * A message for each new member would be allocated between the members,
	 * which leaves megabytes of holes in the heap.
	 */
	if (n > STATE_LARGE && s->what != NET_LOOK &&
	    serf_count_all(p->serf) == 1)
		imsg_relist(p->g);
	why = clash = clash_in(p, &s->addr, m, n);
	if (clash != NULL)
		(void)snprintf(p->clash, sizeof(p->clash), "member %s", clash);
	else if (s->what != NET_LOOK)
		why = serf_merge(p->serf, gossipd_now(), s->what == NET_JOIN,
		    m, n);
	s->fault = join_fault_of_merge(why);
	if (why == NULL && !p->wan && swim_count_alive(serf_swim(p->serf)) > 0)
		imsg_pool_seen(p->g);
	session_end(s, why);
	free(clash);
}

static void
got_error(struct session *s)
{
	struct ml_error	e;
	struct rbuf	r;
	char		text[320];

	rb_init(&r, s->frame.msg + 1, s->frame.len - 1);
	body_decode(&ml_error_body, &r, &e);
	(void)snprintf(text, sizeof(text), "remote error: %.*s",
	    (int)e.error.n, e.error.n > 0 ? (const char *)e.error.p : "");
	session_end(s, text);
}

static void
got_ack(struct session *s)
{
	struct ml_ack	ack;
	struct rbuf	r;

	rb_init(&r, s->frame.msg + 1, s->frame.len - 1);
	body_decode(&ml_ack_body, &r, &ack);
	if (rb_ok(&r) && ack.seq == s->seq) {
		swim_tcp_acked(serf_swim(s->p->serf), s->seq);
		dev_yield_acked(s->p, s->target);
	}
	session_end(s, NULL);
}

static void
got_answer(struct session *s)
{
	uint8_t	type = s->frame.msg[0];

	if (type == ML_ERROR)
		got_error(s);
	else if (s->kind == SESS_PING && type == ML_ACK)
		got_ack(s);
	else if (s->kind != SESS_PING && type == ML_PUSHPULL)
		got_state(s);
	else {
		s->fault = CONDITION_JOIN_NOT_GOSSIP;
		session_end(s, "the response has an unexpected type");
	}
}

/* ---- the stream's callbacks ---- */

struct share { unsigned streams; size_t bytes; };

/* Counts the incoming streams from one address, and their bytes. */
static struct share
share_of(const struct net *x, const struct sockaddr_storage *ss)
{
	const struct session	*s;
	struct share		 share = { 0 };

	TAILQ_FOREACH(s, &x->sessions, link)
		if (s->kind == SESS_IN && addr_equal_ip(&s->addr, ss)) {
			share.streams++;
			share.bytes += s->buffered;
		}
	return share;
}

static bool
buffers_are_full(const struct pool *p, const struct sockaddr_storage *from)
{
	return p->net->buffered > pool_scale(p, STREAM_BYTES_MAX) ||
	    share_of(p->net, from).bytes > pool_scale(p, SOURCE_BYTES_MAX);
}

/* Records why a request or a response was unreadable, for the conditions. */
static void
note_bad_frame(struct session *s)
{
	struct pool		*p = s->p;
	const struct frame	*f = &s->frame;

	if (f->unknown_key) {
		founding_note_key(p, &s->addr, s->kind == SESS_IN);
		s->fault = pool_encrypted(p) ? CONDITION_JOIN_WRONG_KEY :
		    CONDITION_JOIN_KEY_MISSING;
	} else if (f->unencrypted)
		s->fault = CONDITION_JOIN_KEY_UNEXPECTED;
	else if (!f->too_large)
		s->fault = CONDITION_JOIN_NOT_GOSSIP;
	if (s->kind == SESS_IN && f->unknown_key)
		rejection_note(&p->unknown_key, &p->from, pool_encrypted(p) ?
		    "it uses another gossip key" :
		    "it uses a gossip key, but this node has none");
	if (s->kind == SESS_IN && f->unencrypted)
		rejection_note(&p->rejected, &p->from, "it has no gossip key");
}

static void
on_frame(struct session *s, enum frame_result result)
{
	char	why[256];

	if (result == FRAME_BAD) {
		s->p->bad_streams += s->kind == SESS_IN;
		s->p->stream_overflows += s->frame.too_large;
		(void)snprintf(why, sizeof(why), "%s%s", s->frame.why,
		    s->frame.too_large ? RAISE_LIMIT : "");
		complain(s, why);
		note_bad_frame(s);
		if (s->kind == SESS_IN)
			answer_error(s, s->frame.why);
		else
			session_end(s, why);
	} else if (s->kind == SESS_IN)
		answer(s);
	else
		got_answer(s);
}

static size_t
on_data(struct stream *st, const uint8_t *m, size_t n, void *arg)
{
	struct session		*s = arg;
	struct pool		*p = s->p;
	enum frame_result	 result;
	size_t			 len;

	(void)st;
	session_buffered(s, n);
	if (s->kind == SESS_IN && buffers_are_full(p, &s->addr)) {
		p->stream_overflows++;
		complain(s, "closed: too much incoming data is buffered");
		session_end(s, NULL);
		return 0;
	}
	result = frame_read(&s->frame, &p->layers, m, n);
	if (result != FRAME_MORE) {
		len = s->frame.len > n ? s->frame.len : n;
		p->from = gaddr_from_sockaddr(&s->addr);
		on_frame(s, result);
		p->from.len = 0;
		exchanged(p, len);
	}
	return 0;
}

static void
on_connected(struct stream *st, void *arg)
{
	struct session	*s = arg;
	struct pool	*p = s->p;
	struct swim	*swim = serf_swim(p->serf);
	struct ml_ping	 ping = { 0 };
	struct wbuf	*w = &p->net->msg;
	uint64_t	 now = ev_now(p->g->ev);

	s->connected = true;
	/* The deadline so far was that for connecting. */
	stream_deadline(st, s->end_ms > now ? s->end_ms - now : 1);
	if (s->kind == SESS_PING) {
		ping.node = ident_name_span(s->target);
		ping.seq = s->seq;
		ping.src_addr = gaddr_ip(&swim_self(swim)->addr);
		ping.src_port = swim_self(swim)->addr.port;
		ping.src_node = span_str(p->name);
		w = new_message(p, ML_PING);
		body_encode(&ml_ping_body, &ping, w);
	} else {
		pool_observe(p, METRIC_TCP_CONNECT, 1);
		wb_reset(w);
		swim_state_write(swim, s->what != NET_SYNC,
		    s->what == NET_LOOK, w);
	}
	if (!write_frame(s, false, w))
		session_end(s, "the local state is too large" RAISE_LIMIT);
	give_back(&p->net->msg);
}

static void
on_drained(struct stream *st, void *arg)
{
	struct session	*s = arg;

	(void)st;
	if (s->answered)
		session_end(s, NULL);
}

/* Words the reason as Go's net package does, which scripts and people know. */
static void
on_closed(struct stream *st, const char *why, void *arg)
{
	struct session	*s = arg;
	char		 text[256], lower[128];

	if (stream_cause(st) == STREAM_TIMED_OUT)
		s->fault = s->connected ? CONDITION_JOIN_NO_RESPONSE :
		    CONDITION_JOIN_TIMEOUT;
	else
		s->fault = s->connected ? CONDITION_JOIN_NOT_GOSSIP :
		    CONDITION_JOIN_UNREACHABLE;
	if (why == NULL)
		(void)snprintf(text, sizeof(text), "EOF");
	else if (stream_cause(st) == STREAM_TIMED_OUT)
		(void)snprintf(text, sizeof(text), "%s tcp %s: i/o timeout",
		    s->connected ? "read" : "dial", s->peer);
	else {
		(void)snprintf(lower, sizeof(lower), "%s", why);
		if (lower[0] >= 'A' && lower[0] <= 'Z')
			lower[0] += 'a' - 'A';
		(void)snprintf(text, sizeof(text), "%s tcp %s: %s: %s",
		    s->connected ? "read" : "dial", s->peer,
		    s->connected ? "read" : "connect", lower);
	}
	session_end(s, text);
}

static const struct stream_ops session_ops = {
	.connected = on_connected,
	.data = on_data,
	.drained = on_drained,
	.closed = on_closed,
};

static struct session *
session_new(struct pool *p, enum session_kind kind,
    const struct sockaddr_storage *ss)
{
	struct session	*s = xcalloc(1, sizeof(*s));

	s->p = p;
	s->kind = kind;
	s->fault = CONDITION_JOIN_FAILED;
	s->addr = *ss;
	frame_init(&s->frame, kind != SESS_IN);
	(void)addr_text(ss, s->peer, sizeof(s->peer));
	TAILQ_INSERT_TAIL(&p->net->sessions, s, link);
	p->net->nin += kind == SESS_IN;
	return s;
}

static void
on_accept(int fd, const struct sockaddr_storage *ss, void *arg)
{
	struct pool	*p = arg;
	struct session	*s;
	char		 text[ADDR_TEXT_MAX];
	struct gaddr	 from = gaddr_from_sockaddr(ss);
	bool		 full = p->net->nin >= STREAMS_MAX;
	struct sockaddr_storage unmapped;

	if (gaddr_to_sockaddr(&from, &unmapped) == 0)
		ss = &unmapped;
	pool_observe(p, METRIC_TCP_ACCEPT, 1);
	if (full || share_of(p->net, ss).streams >= SOURCE_STREAMS_MAX) {
		p->stream_overflows++;
		if (pool_take_line(p, SAY_FULL, &from))
			log_warnx("%sstream from %s: closed: the limit is %u "
			    "concurrent streams%s", p->prefix,
			    addr_text(ss, text, sizeof(text)),
			    full ? STREAMS_MAX : SOURCE_STREAMS_MAX,
			    full ? "" : " from this address");
		close(fd);
		return;
	}
	s = session_new(p, SESS_IN, ss);
	s->outside = outsiders_restricted(p, &from) &&
	    socket_path_is_public(fd);
	s->stream = stream_new(p->g->ev, fd, &session_ops, s);
	stream_limit(s->stream, s->p->layers.frame_max + FRAME_SLACK);
	stream_deadline(s->stream, pool_exchange_ms(p));
}

static void
session_connect(struct session *s, unsigned connect_ms, unsigned total_ms)
{
	struct ev	*ev = s->p->g->ev;

	s->stream = stream_connect(ev, (const struct sockaddr *)&s->addr,
	    addr_len(&s->addr), NULL, 0, connect_ms, &session_ops, s);
	stream_limit(s->stream, s->p->layers.frame_max + FRAME_SLACK);
	s->end_ms = ev_now(ev) + total_ms;
}

void
net_exchange(struct pool *p, const struct sockaddr_storage *ss,
    enum net_exchange what, net_done_fn *done, void *arg)
{
	struct session	*s = session_new(p, SESS_EXCHANGE, ss);

	s->start_ns = gossipd_now();
	s->what = what;
	s->done = done;
	s->arg = arg;
	session_connect(s, pool_connect_ms(p), pool_exchange_ms(p));
}

void
net_tcp_ping(struct pool *p, const struct ident *id, uint32_t seq,
    uint64_t until_ns)
{
	struct sockaddr_storage	 ss;
	struct session		*s;
	uint64_t		 now = gossipd_now();
	unsigned		 ms;

	if (gaddr_to_sockaddr(&id->addr, &ss) == -1 || until_ns <= now)
		return;
	s = session_new(p, SESS_PING, &ss);
	s->seq = seq;
	s->target = ident_get(p->idents, ident_name_span(id), &id->addr,
	    ident_meta(id), id->vsn);
	ms = (unsigned)((until_ns - now) / NS_PER_MS) + 1;
	session_connect(s, ms, ms);
}

/* ---- life ---- */

void
net_start(struct pool *p)
{
	struct net	*x = xcalloc(1, sizeof(*x));

	p->net = x;
	TAILQ_INIT(&x->sessions);
	wb_init(&x->out, 0);
	wb_init(&x->msg, 0);
	if (fd_nonblock(p->tcp_fd) == -1)
		fatal("%s pool: TCP socket", p->what);
	x->acceptor = acceptor_new(p->g->ev, p->tcp_fd, on_accept, p);
}

void
net_stop(struct pool *p)
{
	struct net	*x = p->net;
	struct session	*s;

	if (x == NULL)
		return;
	while ((s = TAILQ_FIRST(&x->sessions)) != NULL) {
		stream_free(s->stream);
		session_free(s);
	}
	acceptor_free(x->acceptor);
	wb_free(&x->out);
	wb_free(&x->msg);
	free(x);
	p->net = NULL;
}
