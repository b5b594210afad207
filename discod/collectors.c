/*
 * Connections to the collectors of metrics.  See collectors.h.
 */
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <bsd/string.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "discod/collectors.h"

#define DEFAULT_PORT	8125
#define UNIX_SCHEME	"unix://"
#define HOST_MAX	256
#define ADDRESSES_MAX	16
#define SILENCE_MS	10000	/* then a TCP connection fails */

static const char *
address_of(const struct parent *p, enum collector which)
{
	return conf_collector(&p->cfg.http.metrics, which);
}

static void
fail(struct parent *p, enum collector which, const char *why)
{
	if (p->kids[PROC_APID].ipc != NULL)
		ipc_send(p->kids[PROC_APID].ipc, IMSG_COLLECTOR_ERR, which, why,
		    strnlen(why, HOST_MAX), -1);
}

/* Passes apid a socket that may still be connecting.  Returns 0 or an errno. */
static int
dial(struct parent *p, enum collector which, int type, const void *to,
    socklen_t len)
{
	int		family = ((const struct sockaddr *)to)->sa_family;
	int		fd, error;
	unsigned	silence_ms = SILENCE_MS;

	if ((fd = socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)) == -1)
		return errno;
	if (type == SOCK_STREAM)
		(void)setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &silence_ms,
		    sizeof(silence_ms));
	if (connect(fd, to, len) == -1 && errno != EINPROGRESS) {
		error = errno;
		close(fd);
		return error;
	}
	p->collector[which].failed = false;
	ipc_send(p->kids[PROC_APID].ipc, IMSG_COLLECTOR, which, NULL, 0, fd);
	return 0;
}

static void
dial_path(struct parent *p, enum collector which, const char *path)
{
	struct sockaddr_un	to = { .sun_family = AF_UNIX };
	int			error = ENAMETOOLONG;

	if (!p->collector[which].failed)
		return;
	if (strlcpy(to.sun_path, path, sizeof(to.sun_path)) <
	    sizeof(to.sun_path))
		error = dial(p, which, SOCK_DGRAM, &to, sizeof(to));
	if (error != 0)
		fail(p, which, strerror(error));
}

/*
 * Keeps an address that works.  After a failure, the next one has its turn.
 * statsite then also gets a UDP socket, because some collectors accept no TCP.
 */
static void
dial_one_of(struct parent *p, enum collector which,
    const struct sockaddr_storage *to, size_t n)
{
	struct collector_state	*c = &p->collector[which];
	size_t			 next = 0;
	int			 error = EADDRNOTAVAIL;
	bool			 tcp = which == COLLECTOR_STATSITE;

	for (size_t i = 0; i < n; i++) {
		if (!addr_equal_ip(&to[i], &c->at))
			continue;
		if (!c->failed)
			return;
		next = i + 1;
	}
	for (size_t i = 0; i < n; i++) {
		c->at = to[(next + i) % n];
		if (tcp && next > 0)
			(void)dial(p, which, SOCK_DGRAM, &c->at,
			    addr_len(&c->at));
		if ((error = dial(p, which, tcp ? SOCK_STREAM : SOCK_DGRAM,
		    &c->at, addr_len(&c->at))) == 0)
			return;
	}
	c->failed = true;
	fail(p, which, strerror(error));
}

void
collectors_ask(struct parent *p, const struct imsg *m)
{
	const struct kid	*dnsd = &p->kids[PROC_DNSD];
	enum collector		 which = (enum collector)m->id;
	struct sockaddr_storage	 to;
	const char		*address;
	char			 host[HOST_MAX];
	int			 port;

	if (m->id >= COLLECTORS || (address = address_of(p, which)) == NULL)
		return;
	p->collector[which].failed = m->body[0] != 0;
	if (which == COLLECTOR_DOGSTATSD &&
	    strncmp(address, UNIX_SCHEME, strlen(UNIX_SCHEME)) == 0)
		dial_path(p, which, address + strlen(UNIX_SCHEME));
	else if (addr_parse(address, DEFAULT_PORT, &to) == 0)
		dial_one_of(p, which, &to, 1);
	else if (hostport_split(address, host, sizeof(host), &port) == -1)
		fail(p, which, "the address must have the form HOST:PORT");
	else if (dnsd->state == KID_RUNNING && dnsd->ipc != NULL) {
		/* As in Consul, ":8125" means this host. */
		if (host[0] == '\0')
			(void)strlcpy(host, "127.0.0.1", sizeof(host));
		ipc_send(dnsd->ipc, IMSG_RESOLVE, which, host, strlen(host), -1);
	}
}

void
collectors_resolved(struct parent *p, const struct imsg *m)
{
	enum collector		 which = (enum collector)m->id;
	struct sockaddr_storage	 to[ADDRESSES_MAX];
	struct msg_resolved	 r;
	const char		*address;
	char			 host[HOST_MAX];
	size_t			 n = 0;
	int			 port;

	if (m->id >= COLLECTORS || (address = address_of(p, which)) == NULL ||
	    hostport_split(address, host, sizeof(host), &port) == -1 ||
	    p->kids[PROC_APID].ipc == NULL ||
	    !imsg_read(m, &msg_resolved_schema, &r))
		return;
	for (size_t i = 0; i < r.addrs.n && n < NELEM(to); i++)
		if (addr_parse(r.addrs.item[i], DEFAULT_PORT, &to[n]) == 0)
			addr_set_port(&to[n++], port > 0 ? (uint16_t)port :
			    DEFAULT_PORT);
	if (n > 0)
		dial_one_of(p, which, to, n);
	else
		fail(p, which, str_empty(r.error) ? "the name has no address" :
		    r.error);
	schema_clear(&msg_resolved_schema, &r);
}
