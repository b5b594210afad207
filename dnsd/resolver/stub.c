/*
 * The stub resolver.  Each query has a socket of its own, so that its source
 * port is as hard to guess as its ID.  A truncated response is fetched again
 * over TCP.
 */
#include <bsd/stdlib.h>
#include <bsd/sys/queue.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/codec/dns_packet.h"
#include "common/net/ip_zone.h"
#include "dnsd/resolver/stub.h"

#define LENGTH_BYTES	2	/* before a message on TCP */
#define QUESTION_MAX	(DNS_NAME_MAX + 4)	/* with its type and class */
#define DATAGRAM_MAX	4096	/* more than a server may send without EDNS */
#define CACHE_SLOTS	1024	/* a response replaces the one in its slot */

struct cached {
	uint64_t	expires_ms;
	size_t		len;
	uint8_t		packet[];
};

struct query {
	LIST_ENTRY(query)	 entry;
	struct stub		*stub;
	stub_fn			*fn;
	void			*arg;
	struct ev_io		*io;
	struct ev_timer		*resend, *deadline;
	uint8_t			*in;		/* on TCP, what has arrived */
	size_t			 in_len;
	size_t			 len;		/* without LENGTH_BYTES */
	int			 fd;
	unsigned		 sent;
	uint8_t			 out[LENGTH_BYTES + DNS_HEADER + QUESTION_MAX];
};

struct stub {
	struct ev		*ev;
	struct sockaddr_storage	 server;
	char			*zone;
	struct stub_conf	 conf;
	LIST_HEAD(, query)	 queries;
	struct cached		*cache[CACHE_SLOTS];
};

static const uint8_t *
message_of(const struct query *q)
{
	return q->out + LENGTH_BYTES;
}

/* Does the packet repeat the query's name, type and class? */
static bool
has_question(const struct query *q, const uint8_t *p, size_t n)
{
	const uint8_t	*own = message_of(q);
	size_t		 name_len = q->len - DNS_HEADER - 4;

	return n >= q->len && dns_get16(p + 4) == 1 &&
	    dns_name_equal(p + DNS_HEADER, name_len, own + DNS_HEADER,
	    name_len) && memcmp(p + q->len - 4, own + q->len - 4, 4) == 0;
}

/* ---- the cache ---- */

static struct cached **
cache_slot(const struct query *q)
{
	return &q->stub->cache[hash_bytes(message_of(q) + DNS_HEADER,
	    q->len - DNS_HEADER, 0) % CACHE_SLOTS];
}

/* Returns for how many seconds a response may be cached. */
static uint32_t
cache_ttl(const uint8_t *p, size_t n)
{
	struct dns_walk	w;
	struct dns_rr	rr;
	uint32_t	ttl = STUB_TTL_MAX_S;
	bool		any = false;

	if (n > DATAGRAM_MAX || dns_walk_start(&w, p, n) == -1)
		return 0;
	while (dns_walk_next(&w, &rr) && rr.section < 2) {
		any = true;
		if (rr.ttl < ttl)
			ttl = rr.ttl;
	}
	return any && !w.bad ? ttl : 0;
}

static void
cache_put(const struct query *q, const uint8_t *p, size_t n)
{
	struct cached	**slot = cache_slot(q);
	uint64_t	  ttl = cache_ttl(p, n);

	if (ttl == 0)
		return;
	free(*slot);
	*slot = xmalloc(sizeof(**slot) + n);
	(*slot)->expires_ms = ev_now(q->stub->ev) + ttl * 1000;
	(*slot)->len = n;
	memcpy((*slot)->packet, p, n);
}

static const struct cached *
cache_get(const struct query *q)
{
	const struct cached	*c = *cache_slot(q);

	return c != NULL && ev_now(q->stub->ev) < c->expires_ms &&
	    has_question(q, c->packet, c->len) ? c : NULL;
}

/* ---- queries ---- */

static void
query_disconnect(struct query *q)
{
	ev_timer_stop(q->resend);
	ev_io_free(q->io);
	q->io = NULL;
	if (q->fd != -1)
		close(q->fd);
	q->fd = -1;
}

static void
query_free(struct query *q)
{
	query_disconnect(q);
	LIST_REMOVE(q, entry);
	ev_timer_free(q->resend);
	ev_timer_free(q->deadline);
	free(q->in);
	free(q);
}

static void
query_end(struct query *q, enum stub_result result, const uint8_t *p, size_t n)
{
	q->fn(result, p, n, q->arg);
	query_free(q);
}

/* Ends a query after a system call has failed, unless that can be repeated. */
static void
query_check_errno(struct query *q)
{
	if (errno != EAGAIN && errno != EINTR)
		query_end(q, STUB_UNREACHABLE, NULL, 0);
}

static void
on_deadline(void *arg)
{
	query_end(arg, STUB_TIMED_OUT, NULL, 0);
}

static bool
is_response(const struct query *q, const uint8_t *p, size_t n)
{
	return has_question(q, p, n) && memcmp(p, message_of(q), 2) == 0 &&
	    (dns_get16(p + 2) & DNS_QR) != 0;
}

static void
query_respond(struct query *q, const uint8_t *p, size_t n)
{
	unsigned	flags = dns_get16(p + 2), rcode = flags & DNS_RCODE;
	bool		referral = rcode == DNS_NOERROR &&
			    dns_get16(p + 6) == 0 &&
			    (flags & (DNS_AA | DNS_RA)) == 0;

	if (referral || (rcode != DNS_NOERROR && rcode != DNS_NXDOMAIN)) {
		query_end(q, STUB_FAILED, NULL, 0);
		return;
	}
	cache_put(q, p, n);
	query_end(q, STUB_ANSWERED, p, n);
}

/* Returns false after it has ended the query. */
static bool
query_connect(struct query *q, int type, ev_io_fn *fn, int events)
{
	struct sockaddr_storage	*to = &q->stub->server;

	/* An interface that is created again gets another index. */
	ip_zone_set(to, q->stub->zone);
	query_disconnect(q);
	q->fd = socket(to->ss_family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (q->fd == -1 || (connect(q->fd, (const struct sockaddr *)to,
	    addr_len(to)) == -1 && errno != EINPROGRESS)) {
		query_end(q, q->fd == -1 ? STUB_FAILED : STUB_UNREACHABLE, NULL,
		    0);
		return false;
	}
	q->io = ev_io_new(q->stub->ev, q->fd, fn, q);
	ev_io_set(q->io, events);
	return true;
}

/* ---- TCP ---- */

static void
tcp_read(struct query *q)
{
	ssize_t	n = recv(q->fd, q->in + q->in_len,
		    LENGTH_BYTES + DNS_TCP_MAX - q->in_len, 0);
	size_t	len;

	if (n == -1) {
		query_check_errno(q);
		return;
	}
	q->in_len += (size_t)n;
	len = q->in_len < LENGTH_BYTES ? DNS_TCP_MAX : dns_get16(q->in);
	if (q->in_len >= LENGTH_BYTES + len &&
	    is_response(q, q->in + LENGTH_BYTES, len))
		query_respond(q, q->in + LENGTH_BYTES, len);
	else if (n == 0 || q->in_len >= LENGTH_BYTES + len)
		query_end(q, STUB_FAILED, NULL, 0);
}

static void
on_tcp(struct ev_io *io, int fd, int events, void *arg)
{
	struct query	*q = arg;
	size_t		 len = LENGTH_BYTES + q->len;

	(void)events;
	if (q->in != NULL)
		tcp_read(q);
	else if (send(fd, q->out, len, MSG_NOSIGNAL) != (ssize_t)len) {
		/* A server that has answered over UDP is not unreachable. */
		query_end(q, q->sent > 0 ? STUB_FAILED : STUB_UNREACHABLE, NULL,
		    0);
	} else {
		q->in = xmalloc(LENGTH_BYTES + DNS_TCP_MAX);
		ev_io_set(io, EV_READ);
	}
}

/* ---- UDP ---- */

static void
udp_send(void *arg)
{
	struct query	*q = arg;

	if (++q->sent < q->stub->conf.sends)
		ev_timer_set(q->resend, q->stub->conf.resend_ms);
	if (send(q->fd, message_of(q), q->len, 0) == -1)
		query_check_errno(q);
}

static void
on_udp(struct ev_io *io, int fd, int events, void *arg)
{
	struct query	*q = arg;
	uint8_t		 p[DATAGRAM_MAX];
	ssize_t		 n = recv(fd, p, sizeof(p), 0);

	(void)io;
	(void)events;
	if (n == -1)
		query_check_errno(q);
	else if (!is_response(q, p, (size_t)n))
		return;
	else if ((dns_get16(p + 2) & DNS_TC) != 0 || n == sizeof(p))
		(void)query_connect(q, SOCK_STREAM, on_tcp, EV_WRITE);
	else
		query_respond(q, p, (size_t)n);
}

/* Returns false if the name is not valid. */
static bool
query_encode(struct query *q, const char *name, uint16_t type)
{
	uint8_t	*p = q->out + LENGTH_BYTES;
	size_t	 n = dns_name_from_text(name, p + DNS_HEADER);

	q->len = DNS_HEADER + n + 4;
	dns_put16(q->out, (uint16_t)q->len);
	dns_put16(p, (uint16_t)arc4random());
	dns_put16(p + 2, DNS_RD);
	dns_put16(p + 4, 1);
	dns_put16(p + DNS_HEADER + n, type);
	dns_put16(p + DNS_HEADER + n + 2, DNS_C_IN);
	return n > 0;
}

void
stub_query(struct stub *s, const char *name, uint16_t type, stub_fn *fn,
    void *arg)
{
	struct query		*q = xcalloc(1, sizeof(*q));
	const struct cached	*c;

	q->stub = s;
	q->fn = fn;
	q->arg = arg;
	q->fd = -1;
	q->resend = ev_timer_new(s->ev, udp_send, q);
	q->deadline = ev_timer_new(s->ev, on_deadline, q);
	ev_timer_set(q->deadline, s->conf.timeout_ms);
	LIST_INSERT_HEAD(&s->queries, q, entry);
	if (!query_encode(q, name, type))
		query_end(q, STUB_FAILED, NULL, 0);
	else if ((c = cache_get(q)) != NULL)
		query_end(q, STUB_ANSWERED, c->packet, c->len);
	else if (s->conf.tcp)
		(void)query_connect(q, SOCK_STREAM, on_tcp, EV_WRITE);
	else if (query_connect(q, SOCK_DGRAM, on_udp, EV_READ))
		udp_send(q);
}

struct stub *
stub_new(struct ev *ev, const struct sockaddr_storage *server,
    const char *zone, const struct stub_conf *conf)
{
	struct stub	*s = xcalloc(1, sizeof(*s));

	s->ev = ev;
	s->server = *server;
	s->zone = xstrdup(zone);
	s->conf = *conf;
	LIST_INIT(&s->queries);
	return s;
}

void
stub_free(struct stub *s)
{
	struct query	*q, *next;

	if (s == NULL)
		return;
	LIST_FOREACH_SAFE(q, &s->queries, entry, next)
		query_free(q);
	for (size_t i = 0; i < CACHE_SLOTS; i++)
		free(s->cache[i]);
	free(s->zone);
	free(s);
}
