/*
 * Checks that send a datagram: UDP and ping.
 *
 * A UDP datagram that nobody refuses passes.  Most services of this kind do not
 * answer what they do not understand, so silence until the timeout passes, as
 * with later versions of Consul; an ICMP error is critical.
 *
 * A ping needs a reply.  It uses the kernel's unprivileged ICMP sockets, which
 * fill in the identifier and the checksum, and deliver only matching replies.
 */
#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/net/ip_zone.h"
#include "common/privsep/condition.h"
#include "checkd/outcome.h"
#include "checkd/probe.h"
#include "checkd/target.h"

#define DATAGRAM_MAX	1200	/* of a datagram */
#define ECHO_EVERY_MS	1000	/* one lost packet does not fail a ping */
#define ECHO_REQUEST_4	8	/* RFC 792 */
#define ECHO_REQUEST_6	128	/* RFC 4443 */

struct udp_probe {
	struct net		*net;
	const struct msg_check	*check;
	struct target		 target;
	struct lookup		*lookup;
	int			 fd;
	uint8_t			 echo_type;
	bool			 denied;	/* no ICMP socket: no result */
	struct ev_timer		*echo;		/* NULL: it is no ping */
	struct ev_io		*io;
	struct ev_timer		*deadline;	/* or the end of a bad one */
	char			*bad;
	probe_fn		*fn;
	void			*arg;
};

static void
udp_cancel(void *arg)
{
	struct udp_probe	*p = arg;

	if (p->lookup != NULL)
		resolver_cancel(p->lookup);
	ev_io_free(p->io);
	if (p->fd != -1)
		close(p->fd);
	ev_timer_free(p->deadline);
	ev_timer_free(p->echo);
	target_clear(&p->target);
	free(p->bad);
	free(p);
}

static void
udp_end(struct udp_probe *p, const char *status, char *output)
{
	probe_fn	*fn = p->fn;
	void		*arg = p->arg;

	udp_cancel(p);
	fn(status, output, arg);
	free(output);
}

static const char *
protocol(const struct udp_probe *p)
{
	return p->echo != NULL ? "icmp" : "udp";
}

static void
udp_success(struct udp_probe *p)
{
	char	*text;

	xasprintf(&text, "%s %s: Success",
	    p->echo != NULL ? "Ping" : "UDP connect", p->check->target);
	udp_end(p, passing, text);
}

static void
on_deadline(void *arg)
{
	struct udp_probe	*p = arg;
	char			*bad = p->bad;

	p->bad = NULL;
	if (bad == NULL && p->lookup != NULL)
		xasprintf(&bad, "dial %s: lookup %s: i/o timeout", protocol(p),
		    p->target.host);
	if (bad == NULL && p->echo != NULL)
		xasprintf(&bad, "Ping %s: no reply", p->check->target);
	if (bad != NULL)
		udp_end(p, p->denied ? NULL : critical, bad);
	else
		udp_success(p);
}

/* The end, but not from within the caller; takes text. */
static void
fail_later(struct udp_probe *p, char *text)
{
	p->bad = text;
	ev_timer_set(p->deadline, 0);
}

static char *
failed(const struct udp_probe *p, const struct sockaddr_storage *ss,
    const char *what, int error)
{
	char	*text, addr[ADDR_TEXT_MAX], why[128];

	xasprintf(&text, "%s %s %s: %s", what, protocol(p), p->echo != NULL ?
	    addr_ip(ss, addr, sizeof(addr)) : addr_text(ss, addr, sizeof(addr)),
	    error_text(error, why, sizeof(why)));
	return text;
}

static void
on_readable(struct ev_io *io, int fd, int events, void *arg)
{
	struct udp_probe	*p = arg;
	struct sockaddr_storage	 ss;
	socklen_t		 len = sizeof(ss);
	uint8_t			 byte;

	(void)io;
	(void)events;
	if (recv(fd, &byte, 1, MSG_TRUNC) != -1)
		udp_success(p);
	else if (errno != EAGAIN && errno != EINTR) {
		int	 error = errno;

		memset(&ss, 0, sizeof(ss));
		(void)getpeername(fd, (struct sockaddr *)&ss, &len);
		udp_end(p, critical, failed(p, &ss, "read", error));
	}
}

/* Takes the socket, which may be -1.  Returns false if the probe has failed. */
static bool
connect_socket(struct udp_probe *p, int fd, const struct sockaddr_storage *ss)
{
	p->fd = fd;
	if (fd == -1 ||
	    connect(fd, (const struct sockaddr *)ss, addr_len(ss)) == -1) {
		fail_later(p, failed(p, ss, "dial", errno));
		return false;
	}
	p->io = ev_io_new(p->net->ev, fd, on_readable, p);
	ev_io_set(p->io, EV_READ);
	return true;
}

static void
on_echo(void *arg)
{
	struct udp_probe	*p = arg;
	const uint8_t		 request[8] = { p->echo_type };

	(void)send(p->fd, request, sizeof(request), 0);
	ev_timer_set(p->echo, ECHO_EVERY_MS);
}

static void
ping_send(struct udp_probe *p, const struct sockaddr_storage *ss)
{
	bool	 ipv6 = ss->ss_family == AF_INET6;
	int	 fd = socket(ss->ss_family, SOCK_DGRAM | SOCK_NONBLOCK |
		    SOCK_CLOEXEC, ipv6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP);

	/* That says nothing about the target. */
	p->denied = fd == -1 && (errno == EACCES || errno == EPERM ||
	    errno == EPROTONOSUPPORT);
	p->echo_type = ipv6 ? ECHO_REQUEST_6 : ECHO_REQUEST_4;
	if (connect_socket(p, fd, ss))
		on_echo(p);
	if (p->denied)
		condition_set(CONDITION_PING_DENIED, "", "The kernel refused "
		    "an ICMP socket to checkd, which runs with group ID %u.",
		    (unsigned)getegid());
	else
		condition_clear(CONDITION_PING_DENIED, "");
}

static void
udp_send(struct udp_probe *p, const struct sockaddr_storage *ss)
{
	const char	*body = str_empty(p->check->body) ? "\n" :
			    p->check->body;
	size_t		 n = strnlen(body, DATAGRAM_MAX);
	const char	*refusal;
	char		*text, addr[ADDR_TEXT_MAX];

	if (!p->net->external && (refusal = mesh_guard_refusal(p->net->guard,
	    p->check, ss)) != NULL) {
		xasprintf(&text, "dial udp %s: %s",
		    addr_text(ss, addr, sizeof(addr)), refusal);
		fail_later(p, text);
		return;
	}
	if (connect_socket(p, socket(ss->ss_family, SOCK_DGRAM |
	    SOCK_NONBLOCK | SOCK_CLOEXEC, 0), ss) &&
	    send(p->fd, body, n, 0) == -1)
		fail_later(p, failed(p, ss, "write", errno));
}

/* Returns false if this host lacks the address's family or a route to it. */
static bool
is_routable(const struct sockaddr_storage *ss)
{
	int	 fd = socket(ss->ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	bool	 routable;

	if (fd == -1)
		return false;
	routable = connect(fd, (const struct sockaddr *)ss, addr_len(ss)) == 0;
	close(fd);
	return routable;
}

/*
 * Uses the first address that is allowed and routable.  Silence does not show
 * that a target is missing, so there is no second try.
 */
static void
on_lookup(const struct sockaddr_storage *addrs, size_t n, const char *error,
    void *arg)
{
	struct udp_probe	*p = arg;
	const struct net	*net = p->net;
	struct sockaddr_storage	 ss;
	char			*text, addr[ADDR_TEXT_MAX];
	size_t			 i = n;

	p->lookup = NULL;
	if (n == 0) {
		xasprintf(&text, "dial %s: lookup %s: %.200s", protocol(p),
		    p->target.host, error);
		fail_later(p, text);
		return;
	}
	for (size_t k = 0; k < n && (i == n || !is_routable(&addrs[i])); k++)
		if (dial_refusal(&net->allow, net->external, &addrs[k]) == NULL)
			i = k;
	if (i == n) {
		xasprintf(&text, "dial %s %s: %s", protocol(p),
		    addr_ip(&addrs[0], addr, sizeof(addr)),
		    dial_refusal(&net->allow, net->external, &addrs[0]));
		fail_later(p, text);
		return;
	}
	ss = addrs[i];
	ip_zone_set(&ss, p->target.zone);
	addr_set_port(&ss, p->target.port);
	if (p->echo != NULL)
		ping_send(p, &ss);
	else
		udp_send(p, &ss);
}

static void *
udp_start(struct prober *pr, const struct msg_check *c, size_t output_max,
    probe_fn *fn, void *arg)
{
	struct udp_probe	*p = xcalloc(1, sizeof(*p));
	struct sockaddr_storage	 addrs[RESOLVER_ADDRS_MAX];
	struct resolver		*r = pr->net.resolver;
	size_t			 n;

	(void)output_max;
	p->net = &pr->net;
	p->check = c;
	p->fd = -1;
	p->fn = fn;
	p->arg = arg;
	p->deadline = ev_timer_new(pr->net.ev, on_deadline, p);
	if (c->kind == CHECK_PING) {
		p->echo = ev_timer_new(pr->net.ev, on_echo, p);
		if (target_host(&p->target, str_or(c->target, "")) == -1)
			p->bad = xstrdup("Ping: the node's address is invalid");
	} else
		(void)target_hostport(c->target, "udp", &p->target, &p->bad);
	if (p->bad != NULL) {
		ev_timer_set(p->deadline, 0);
		return p;
	}
	ev_timer_set(p->deadline, probe_timeout_ms(c));
	n = resolver_now(r, p->target.host, addrs, NELEM(addrs));
	if (n == 0)
		p->lookup = resolver_ask(r, p->target.host, c->owner, on_lookup,
		    p);
	if (p->lookup == NULL)
		on_lookup(addrs, n, "dnsd is being restarted", p);
	return p;
}

const struct probe_kind udp_kind = { udp_start, udp_cancel };
const struct probe_kind ping_kind = { udp_start, udp_cancel };
