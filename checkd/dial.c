/*
 * Dialling.  The error that is told is the first address's, unless this host
 * cannot reach its family at all, or the mesh guard has refused another.
 */
#include <errno.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/net/ip_zone.h"
#include "common/net/stream.h"
#include "checkd/dial.h"
#include "checkd/outcome.h"

#define NEXT_MS		300	/* RFC 8305's connection attempt delay, as Go */
#define ERROR_MAX	512

struct attempt {
	struct dial	*d;
	struct ev_io	*io;
	const char	*refusal;	/* by the guard, or NULL */
	int		 fd;		/* -1: failed, or not begun */
	int		 error;
};

struct dial {
	struct ev		*ev;
	struct lookup		*lookup;
	const struct nets	*allow;
	const struct mesh_guard	*guard;
	const struct msg_check	*check;
	struct limit		*slots;		/* or NULL */
	const char		*owner;
	size_t			 nslots;	/* charged by this dial */
	char			 host[256], zone[16];
	uint16_t		 port;
	bool			 external;
	enum dial_result	 result;
	struct sockaddr_storage	 addrs[RESOLVER_ADDRS_MAX];
	struct attempt		 tries[RESOLVER_ADDRS_MAX];
	size_t			 n, nbegun, nfailed;
	struct ev_timer		*timer;		/* to the next attempt */
	struct ev_job		*job;		/* tells the end */
	int			 fd;
	char			 error[ERROR_MAX];
	dial_fn			*fn;
	void			*arg;
};

static void	 next_attempt(struct dial *);

static void
attempt_close(struct attempt *a)
{
	ev_io_free(a->io);
	a->io = NULL;
	if (a->fd != -1)
		close(a->fd);
	a->fd = -1;
}

void
dial_cancel(struct dial *d)
{
	size_t	 i;

	if (d == NULL)
		return;
	if (d->lookup != NULL)
		resolver_cancel(d->lookup);
	/* A connection that is not used must not keep its source port. */
	for (i = 0; i < d->nbegun; i++) {
		socket_reset_on_close(d->tries[i].fd, true);
		attempt_close(&d->tries[i]);
	}
	socket_reset_on_close(d->fd, true);
	if (d->fd != -1)
		close(d->fd);
	if (d->slots != NULL)
		limit_subtract(d->slots, d->owner, NULL, d->nslots);
	ev_timer_free(d->timer);
	ev_job_free(d->job);
	free(d);
}

/* The end, told at the end of the turn. */
static void
on_job(void *arg)
{
	struct dial	*d = arg;
	dial_fn		*fn = d->fn;
	int		 fd = d->fd;
	enum dial_result result = d->result;
	char		 error[ERROR_MAX];

	arg = d->arg;
	memcpy(error, d->error, sizeof(error));
	d->fd = -1;
	dial_cancel(d);
	fn(fd, result, fd == -1 ? error : NULL, arg);
}

static bool
is_unreachable(int error)
{
	return error == EADDRNOTAVAIL || error == EAFNOSUPPORT ||
	    error == ENETUNREACH;
}

static void
dial_failed(struct dial *d)
{
	char	 addr[ADDR_TEXT_MAX], text[128];
	size_t	 i, told = 0;

	for (i = 0; i < d->nbegun; i++)
		if (!is_unreachable(d->tries[i].error)) {
			told = i;
			break;
		}
	for (i = 0; i < d->nbegun; i++)
		if (d->tries[i].refusal != NULL)
			told = i;
	if (d->tries[told].error == ECONNREFUSED)
		d->result = DIAL_REFUSED;
	(void)snprintf(d->error, sizeof(d->error), "dial tcp %s: connect: %s",
	    addr_text(&d->addrs[told], addr, sizeof(addr)),
	    d->tries[told].refusal != NULL ? d->tries[told].refusal :
	    error_text(d->tries[told].error, text, sizeof(text)));
	ev_job_set(d->job);
}

static void
attempt_failed(struct attempt *a, int error)
{
	struct dial	*d = a->d;

	attempt_close(a);
	a->error = error;
	if (++d->nfailed == d->n)
		dial_failed(d);
	else
		next_attempt(d);
}

/*
 * Where nobody listens on a port of those that the kernel gives to clients, it
 * may give that very one, and the connection is to itself (RFC 9293, 3.5).
 */
static bool
is_to_itself(int fd, uint16_t port)
{
	struct sockaddr_storage	 here, there;
	socklen_t		 len = sizeof(here);

	if (getsockname(fd, (struct sockaddr *)&here, &len) == -1 ||
	    addr_port(&here) != port)
		return false;
	len = sizeof(there);
	return getpeername(fd, (struct sockaddr *)&there, &len) == 0 &&
	    addr_port(&there) == port && addr_equal_ip(&here, &there);
}

static void
attempt_done(struct attempt *a)
{
	struct dial	*d = a->d;

	if (d->fd != -1)
		return;
	if (is_to_itself(a->fd, d->port)) {
		attempt_failed(a, ECONNREFUSED);
		return;
	}
	d->result = a->io == NULL ? DIAL_AT_ONCE : DIAL_CONNECTED;
	ev_io_free(a->io);
	a->io = NULL;
	d->fd = a->fd;
	a->fd = -1;
	ev_job_set(d->job);
}

static void
attempt_ended(struct attempt *a, int fd)
{
	socklen_t	 len = sizeof(int);
	int		 error = 0;

	if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len) == -1)
		error = errno;
	if (error != 0)
		attempt_failed(a, error);
	else
		attempt_done(a);
}

static void
on_writable(struct ev_io *io, int fd, int events, void *arg)
{
	(void)io;
	(void)events;
	attempt_ended(arg, fd);
}

static void
attempt_begin(struct attempt *a, const struct sockaddr_storage *addr)
{
	struct pollfd	 p = { .events = POLLOUT };

	a->refusal = mesh_guard_refusal(a->d->guard, a->d->check, addr);
	if (a->refusal != NULL) {
		attempt_failed(a, EACCES);
		return;
	}
	a->fd = socket(addr->ss_family, SOCK_STREAM | SOCK_NONBLOCK |
	    SOCK_CLOEXEC, 0);
	if (a->fd == -1) {
		attempt_failed(a, errno);
		return;
	}
	if (connect(a->fd, (const struct sockaddr *)addr, addr_len(addr)) ==
	    -1 && errno != EINPROGRESS) {
		attempt_failed(a, errno);
		return;
	}
	/* On this host it is there by now: no need for the loop. */
	p.fd = a->fd;
	if (poll(&p, 1, 0) == 1) {
		if (p.revents == POLLOUT)
			attempt_done(a);
		else
			attempt_ended(a, a->fd);
		return;
	}
	a->io = ev_io_new(a->d->ev, a->fd, on_writable, a);
	ev_io_set(a->io, EV_WRITE);
}

static void
next_attempt(struct dial *d)
{
	struct attempt	*a;

	if (d->nbegun == d->n || d->fd != -1)
		return;
	a = &d->tries[d->nbegun++];
	a->d = d;
	a->fd = -1;
	if (d->nbegun < d->n)
		ev_timer_set(d->timer, NEXT_MS);
	else
		ev_timer_stop(d->timer);
	attempt_begin(a, &d->addrs[d->nbegun - 1]);
}

/* Returns true if the dial may have one more socket open. */
static bool
take_slot(struct dial *d)
{
	if (d->slots == NULL)
		return true;
	if (!limit_allows(d->slots, d->owner, NULL, 1))
		return false;
	limit_add(d->slots, d->owner, NULL, 1);
	d->nslots++;
	return true;
}

/* Without another slot, the next attempt replaces the oldest. */
static void
on_timer(void *arg)
{
	struct dial	*d = arg;

	if (d->fd != -1)
		return;
	if (take_slot(d)) {
		next_attempt(d);
		return;
	}
	for (size_t i = 0; i < d->nbegun; i++)
		if (d->tries[i].fd != -1) {
			attempt_failed(&d->tries[i], ETIMEDOUT);
			return;
		}
}

static void
on_lookup(const struct sockaddr_storage *addrs, size_t n, const char *error,
    void *arg)
{
	struct dial	*d = arg;
	char		 addr[ADDR_TEXT_MAX];
	size_t		 i;

	d->lookup = NULL;
	if (n == 0) {
		(void)snprintf(d->error, sizeof(d->error),
		    "dial tcp: lookup %s: %.200s", d->host, error);
		ev_job_set(d->job);
		return;
	}
	for (i = 0; i < n && d->n < NELEM(d->addrs); i++) {
		if (dial_refusal(d->allow, d->external, &addrs[i]) != NULL)
			continue;
		d->addrs[d->n] = addrs[i];
		ip_zone_set(&d->addrs[d->n], d->zone);
		addr_set_port(&d->addrs[d->n++], d->port);
	}
	if (d->n == 0) {
		(void)snprintf(d->error, sizeof(d->error), "dial tcp %s: %s",
		    addr_ip(&addrs[0], addr, sizeof(addr)),
		    dial_refusal(d->allow, d->external, &addrs[0]));
		ev_job_set(d->job);
		return;
	}
	next_attempt(d);
}

bool
may_dial(const struct nets *allow, const struct sockaddr_storage *ss)
{
	return allow->n == 0 || nets_have_addr(allow, ss);
}

const char *
dial_refusal(const struct nets *allow, bool external,
    const struct sockaddr_storage *ss)
{
	/* A connection to the unspecified address reaches this host, too. */
	static struct prefix		 local[] = {
		{ { 0 }, 4, 8 }, { { 127 }, 4, 8 }, { { 169, 254 }, 4, 16 },
		{ { 0 }, 16, 127 }, { { 0xfe, 0x80 }, 16, 10 }
	};
	static const struct nets	 deny = { local, NELEM(local) };

	if (external && nets_have_addr(&deny, ss))
		return "external checks cannot use loopback or link-local "
		    "addresses";
	return may_dial(allow, ss) ? NULL : "not in check_allow_targets";
}

struct dial *
dial_start(struct ev *ev, struct resolver *r, const struct nets *allow,
    bool external, const struct mesh_guard *guard, struct limit *slots,
    const struct msg_check *check, const struct target *t, dial_fn *fn,
    void *arg)
{
	const char		*host = t->host;
	struct dial		*d = xcalloc(1, sizeof(*d));
	struct sockaddr_storage	 addrs[RESOLVER_ADDRS_MAX];
	size_t			 n;

	d->ev = ev;
	d->fd = -1;
	d->fn = fn;
	d->arg = arg;
	d->port = t->port;
	(void)snprintf(d->zone, sizeof(d->zone), "%s", t->zone);
	d->allow = allow;
	d->guard = guard;
	d->check = check;
	d->slots = slots;
	d->owner = str_or(t->owner, DIAL_NO_OWNER);
	d->external = external;
	(void)snprintf(d->host, sizeof(d->host), "%s", host);
	d->timer = ev_timer_new(ev, on_timer, d);
	d->job = ev_job_new(ev, on_job, d);
	n = resolver_now(r, host, addrs, NELEM(addrs));
	if (n == 0) {
		d->lookup = resolver_ask(r, host, t->owner, on_lookup, d);
		if (d->lookup != NULL)
			return d;
	}
	on_lookup(addrs, n, "dnsd is being restarted", d);
	return d;
}

const char *
dial_timeout(const struct dial *d, char *buf, size_t len)
{
	char	 addr[ADDR_TEXT_MAX];

	if (d->n == 0)
		(void)snprintf(buf, len, "dial tcp: lookup %s: i/o timeout",
		    d->host);
	else
		(void)snprintf(buf, len, "dial tcp %s: i/o timeout",
		    addr_text(&d->addrs[0], addr, sizeof(addr)));
	return buf;
}
