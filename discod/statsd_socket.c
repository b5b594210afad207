/*
 * Whom apid sends its numbers to.  It may connect to nothing, so it gets a
 * connected socket for each address.  A name is one of /etc/hosts: discod asks no
 * name server.
 */
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/hosts.h"
#include "common/base/log.h"
#include "discod/statsd_socket.h"

#define PORT 8125	/* statsd's */

static int
resolve(const char *text, struct sockaddr_storage *ss)
{
	struct hosts	*hosts;
	char		 host[256];
	int		 port;
	size_t		 n;

	if (addr_parse(text, PORT, ss) == 0)
		return 0;
	if (hostport_split(text, host, sizeof(host), &port) == -1)
		return -1;
	hosts = hosts_load(NULL);
	n = hosts_lookup(hosts, host, ss, 1);
	hosts_free(hosts);
	addr_set_port(ss, port > 0 ? (uint16_t)port : PORT);
	return n > 0 ? 0 : -1;
}

static void
send_one(struct kid *k, enum socket_kind kind, const char *text)
{
	struct msg_socket	 m = { .kind = kind,
				     .text = (char *)(uintptr_t)text };
	struct sockaddr_storage	 ss;
	struct wbuf		 w;
	int			 fd;

	if (resolve(text, &ss) == -1) {
		log_warnx("telemetry: cannot resolve %s, so no metrics are "
		    "sent to it; use an IP address, or add the name to "
		    "/etc/hosts", text);
		return;
	}
	fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1 || connect(fd, (struct sockaddr *)&ss, addr_len(&ss)) ==
	    -1) {
		log_warn("telemetry: cannot send metrics to %s", text);
		if (fd != -1)
			close(fd);
		return;
	}
	wb_init(&w, 0);
	schema_encode(&msg_socket_schema, &m, &w);
	ipc_send(k->ipc, IMSG_SOCKET, 0, w.p, w.len, fd);
	wb_free(&w);
}

void
sinks_send(struct parent *p, struct kid *k)
{
	const struct conf_metrics	*m = &p->cfg.http.metrics;
	size_t				 i;

	for (i = 0; i < m->statsd.n; i++)
		send_one(k, SOCK_STATSD, m->statsd.item[i]);
	for (i = 0; i < m->dogstatsd.n; i++)
		send_one(k, SOCK_DOGSTATSD, m->dogstatsd.item[i]);
}
