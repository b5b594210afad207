/*
 * A pool's datagrams, in and out through its one UDP socket.
 *
 * A flood of garbage must not silence this node: a turn of the loop reads for a
 * few milliseconds at most, so that probes and their answers keep their times,
 * and datagrams that cannot be opened are counted, and logged once a minute for
 * each address.
 */
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <bsd/stdlib.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/pktinfo.h"
#include "common/sockaddr/special.h"
#include "gossipd/gossipd.h"
#include "gossipd/outsiders.h"
#include "gossipd/swim/hub.h"

#define UDP_BATCH	8
#define TURN_NS		(4 * NS_PER_MS)	/* then other events run */
/* A spoke may have no route to the other spokes, so it warns less often. */
#define SPOKE_SAY_NS	(3600 * NS_PER_S)

struct udp {
	struct ev_io		*io;
	bool			 v6;
	struct wbuf		 out;
	struct mmsghdr		 hdr[UDP_BATCH];
	struct iovec		 iov[UDP_BATCH];
	struct sockaddr_storage	 from[UDP_BATCH];
	union pktinfo_buffer	 control[UDP_BATCH];
	uint8_t			*buf;		/* unused pages are free */
	uint64_t		 send_errors;
	uint64_t		 quiet_ns;	/* no warning about them before */
};

struct arrival {
	struct pool	*p;
	struct gaddr	 from;
	uint64_t	 now;
	bool		 outside;	/* see outsiders.h */
	bool		 refused;	/* All its messages so far were. */
};

static void
on_message(const uint8_t *m, size_t n, void *arg)
{
	struct arrival	*a = arg;

	if (a->outside && outsiders_judge(&a->from, m, n) != OUTSIDER_ACCEPTED)
		return;
	a->refused = false;
	serf_input(a->p->serf, a->now, &a->from, m, n);
}

static bool
is_outside(const struct pool *p, const struct gaddr *from, struct msghdr *h)
{
	struct pktinfo		local;
	struct sockaddr_storage	source, to;

	if (!outsiders_restricted(p, from))
		return false;
	pktinfo_read(&local, h);
	return gaddr_to_sockaddr(from, &source) == 0 &&
	    addr_from_bytes(local.ip, local.len, 0, &to) == 0 &&
	    addr_path_is_public(&source, &to);
}

static void
on_datagram(struct pool *p, struct msghdr *h, size_t n, uint64_t now)
{
	const struct sockaddr_storage	*ss = h->msg_name;
	struct arrival	 a = { .p = p, .from = gaddr_from_sockaddr(ss),
			    .now = now };
	char		 text[ADDR_TEXT_MAX];
	const char	*why;

	a.refused = a.outside = is_outside(p, &a.from, h);
	pool_observe(p, METRIC_UDP_RECEIVED, n);
	p->source_allowed = pool_allowed(p, &a.from);
	p->from = a.from;
	why = packet_open(&p->layers, h->msg_iov->iov_base, n, on_message, &a);
	p->source_allowed = true;
	p->from.len = 0;
	if (why == NULL && a.refused)
		why = OUTSIDER_REFUSAL;
	if (why == NULL)
		return;
	p->bad_packets++;
	if (pool_take_line(p, SAY_DROP, &a.from))
		log_warnx("%spacket from %s dropped: %s (%llu so far)",
		    p->prefix, addr_text(ss, text, sizeof(text)), why,
		    (unsigned long long)p->bad_packets);
	else if (log_enabled(LOG_L_DEBUG))
		log_debug("%spacket from %s dropped: %s", p->prefix,
		    addr_text(ss, text, sizeof(text)), why);
}

static void
on_readable(struct ev_io *io, int fd, int events, void *arg)
{
	struct pool	*p = arg;
	struct udp	*u = p->udp;
	uint64_t	 now = gossipd_now(), end = now + TURN_NS;
	int		 i, n;

	(void)io;
	(void)events;
	do {
		for (i = 0; i < UDP_BATCH; i++) {
			u->hdr[i].msg_hdr.msg_namelen = sizeof(u->from[i]);
			u->hdr[i].msg_hdr.msg_controllen =
			    sizeof(u->control[i]);
		}
		n = recvmmsg(fd, u->hdr, UDP_BATCH, MSG_DONTWAIT, NULL);
		if (n == -1 && errno != EAGAIN && errno != EINTR &&
		    errno != ECONNREFUSED)
			log_warn("%scannot receive on the UDP socket",
			    p->prefix);
		for (i = 0; i < n; i++) {
			on_datagram(p, &u->hdr[i].msg_hdr, u->hdr[i].msg_len,
			    now);
			now = gossipd_now();
		}
	} while (n == UDP_BATCH && now < end);
}

/* Maps an IPv4 destination, for an IPv6 socket. */
static void
map_v4(struct sockaddr_storage *ss)
{
	struct sockaddr_in	 v4;
	struct sockaddr_in6	*v6 = (struct sockaddr_in6 *)ss;

	if (ss->ss_family != AF_INET)
		return;
	memcpy(&v4, ss, sizeof(v4));
	memset(ss, 0, sizeof(*ss));
	v6->sin6_family = AF_INET6;
	v6->sin6_port = v4.sin_port;
	v6->sin6_addr.s6_addr[10] = v6->sin6_addr.s6_addr[11] = 0xff;
	memcpy(&v6->sin6_addr.s6_addr[12], &v4.sin_addr, 4);
}

void
udp_nonce(const struct pool *p, uint8_t nonce[CRYPT_NONCE])
{
	if (pool_encrypted(p))
		arc4random_buf(nonce, CRYPT_NONCE);
}

/* One missing route affects many addresses, so they share one warning. */
static void
log_send_error(struct pool *p, const struct sockaddr_storage *to, int error)
{
	struct udp	*u = p->udp;
	uint64_t	 now = gossipd_now();
	char		 text[ADDR_TEXT_MAX];

	u->send_errors++;
	if (now < u->quiet_ns)
		return;
	u->quiet_ns = now +
	    (hub_is_spoke(serf_swim(p->serf)) ? SPOKE_SAY_NS : SAY_NS);
	log_warnx("%scannot send UDP to %s: %s (%llu packets to all members so "
	    "far)", p->prefix, addr_text(to, text, sizeof(text)),
	    strerror(error), (unsigned long long)u->send_errors);
}

void
udp_send(struct pool *p, const struct gaddr *to, bool crc, const uint8_t *m,
    size_t n)
{
	struct udp		*u = p->udp;
	struct sockaddr_storage	 ss;
	uint8_t			 nonce[CRYPT_NONCE];

	if (gaddr_to_sockaddr(to, &ss) == -1 || to->port == 0)
		return;
	udp_nonce(p, nonce);
	wb_reset(&u->out);
	if (packet_seal(&p->layers, nonce, crc, m, n, &u->out) == -1)
		return;
	pool_observe(p, METRIC_UDP_SENT, u->out.len);
	if (u->v6)
		map_v4(&ss);
	if (sendto(p->udp_fd, u->out.p, u->out.len, MSG_DONTWAIT,
	    (struct sockaddr *)&ss, addr_len(&ss)) != -1)
		return;
	/* With a full queue the packet is lost; other errors are logged. */
	if (errno != EAGAIN && errno != ENOBUFS)
		log_send_error(p, &ss, errno);
}

void
udp_start(struct pool *p)
{
	struct udp		*u = xcalloc(1, sizeof(*u));
	struct sockaddr_storage	 ss;
	socklen_t		 len = sizeof(ss);
	int			 i;

	p->udp = u;
	wb_init(&u->out, 0);
	u->buf = xmalloc((size_t)UDP_BATCH * PACKET_MAX);
	for (i = 0; i < UDP_BATCH; i++) {
		u->iov[i].iov_base = u->buf + (size_t)i * PACKET_MAX;
		u->iov[i].iov_len = PACKET_MAX;
		u->hdr[i].msg_hdr.msg_iov = &u->iov[i];
		u->hdr[i].msg_hdr.msg_iovlen = 1;
		u->hdr[i].msg_hdr.msg_name = &u->from[i];
		u->hdr[i].msg_hdr.msg_control = &u->control[i];
	}
	pktinfo_enable(p->udp_fd);
	if (getsockname(p->udp_fd, (struct sockaddr *)&ss, &len) == 0)
		u->v6 = ss.ss_family == AF_INET6;
	if (fd_nonblock(p->udp_fd) == -1)
		fatal("%s pool: UDP socket", p->what);
	u->io = ev_io_new(p->g->ev, p->udp_fd, on_readable, p);
	ev_io_set(u->io, EV_READ);
}

void
udp_stop(struct pool *p)
{
	struct udp	*u = p->udp;

	if (u == NULL)
		return;
	ev_io_free(u->io);
	wb_free(&u->out);
	free(u->buf);
	free(u);
	p->udp = NULL;
}
