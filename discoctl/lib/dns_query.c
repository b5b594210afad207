/*
 * One query to the agent's DNS port; see dns_query.h.
 */
#include <arpa/nameser.h>
#include <netinet/in.h>
#include <poll.h>
#include <resolv.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/types/dns_name.h"
#include "discoctl/lib/dns_query.h"

#define PACKET_MAX	4096
#define WAIT_MS		6000	/* the agent gives up on recursors before */

struct query {
	int		fd;
	unsigned char	id[2];
};

const char *
dns_query_address(const struct json *self)
{
	const struct json *j;

	j = json_get(json_get(self, "DebugConfig"), "DNSAddrs");
	for (j = j == NULL ? NULL : j->child; j != NULL; j = j->next)
		if (strncmp(str_or(j->str, ""), "udp://", 6) == 0)
			return j->str + 6;
	return NULL;
}

/* A server that listens on all addresses is queried on this host. */
static void
to_loopback(struct sockaddr_storage *ss)
{
	struct sockaddr_in	*v4 = (struct sockaddr_in *)ss;
	struct sockaddr_in6	*v6 = (struct sockaddr_in6 *)ss;

	if (ss->ss_family == AF_INET && v4->sin_addr.s_addr == INADDR_ANY)
		v4->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (ss->ss_family == AF_INET6 &&
	    IN6_IS_ADDR_UNSPECIFIED(&v6->sin6_addr))
		v6->sin6_addr = in6addr_loopback;
}

static void
add_addresses(const unsigned char *packet, int len, struct strs *out)
{
	struct sockaddr_storage	ip;
	char			text[ADDR_TEXT_MAX];
	ns_msg			msg;
	ns_rr			rr;

	if (out == NULL || ns_initparse(packet, len, &msg) == -1)
		return;
	for (int i = 0; ns_parserr(&msg, ns_s_an, i, &rr) == 0; i++)
		if ((ns_rr_type(rr) == ns_t_a || ns_rr_type(rr) == ns_t_aaaa) &&
		    addr_from_bytes(ns_rr_rdata(rr), ns_rr_rdlen(rr), 0,
		    &ip) == 0)
			strs_add(out, addr_ip(&ip, text, sizeof(text)));
}

/* Without EDNS, an answer has only a few addresses.  Returns the new length. */
static ssize_t
add_edns(unsigned char *query, ssize_t len)
{
	static const unsigned char opt[1 + NS_RRFIXEDSZ] = { 0, 0, ns_t_opt,
	    PACKET_MAX >> 8, PACKET_MAX & 0xff };

	query[NS_HFIXEDSZ - 1] = 1;	/* ARCOUNT */
	memcpy(query + len, opt, sizeof(opt));
	return len + (ssize_t)sizeof(opt);
}

/* Returns 0, or else the query's result.  Only 0 leaves a socket open. */
static int
query_send(struct query *q, const char *server, const char *name, int type,
    bool edns)
{
	struct sockaddr_storage	 ss;
	unsigned char		 packet[PACKET_MAX];
	ssize_t			 n;

	if (addr_parse(server, 53, &ss) == -1 || (n = res_mkquery(ns_o_query,
	    name, ns_c_in, type, NULL, 0, NULL, packet, NS_PACKETSZ)) <
	    NS_HFIXEDSZ)
		return WHY_DNS_UNASKED;
	if (edns)
		n = add_edns(packet, n);
	to_loopback(&ss);
	memcpy(q->id, packet, sizeof(q->id));
	q->fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (q->fd == -1)
		return WHY_DNS_UNASKED;
	if (connect(q->fd, (struct sockaddr *)&ss, ss.ss_family == AF_INET ?
	    sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6)) == 0 &&
	    send(q->fd, packet, (size_t)n, 0) == n)
		return 0;
	close(q->fd);
	return WHY_DNS_SILENT;
}

/* Returns the result from the response that has arrived, if any. */
static int
query_receive(const struct query *q, struct strs *out)
{
	unsigned char	packet[PACKET_MAX];
	ssize_t		n = recv(q->fd, packet, sizeof(packet), MSG_DONTWAIT);
	int		code;

	if (n < NS_HFIXEDSZ || memcmp(q->id, packet, sizeof(q->id)) != 0)
		return WHY_DNS_SILENT;
	add_addresses(packet, (int)n, out);
	code = packet[3] & 0x0f;
	/* No record in the answer. */
	if (code == ns_r_noerror && packet[6] == 0 && packet[7] == 0)
		return WHY_DNS_EMPTY;
	return code;
}

/*
 * Queries the servers at once, and returns the first result other than
 * WHY_DNS_SILENT, if there is one.
 */
static int
query_servers(const char *const *servers, size_t count, const char *name,
    int type, struct strs *out)
{
	struct query	queries[DNS_QUERY_SERVERS_MAX];
	struct pollfd	fds[DNS_QUERY_SERVERS_MAX];
	uint64_t	now_ms = ev_hrtime() / NS_PER_MS;
	const uint64_t	end_ms = now_ms + WAIT_MS;
	size_t		sent = 0, waiting;
	int		code = WHY_DNS_SILENT, rc;

	for (size_t i = 0; i < count && i < NELEM(queries); i++) {
		rc = query_send(&queries[sent], servers[i], name, type,
		    out != NULL);
		if (rc == WHY_DNS_UNASKED)
			code = rc;
		if (rc != 0)
			continue;
		fds[sent] = (struct pollfd){ queries[sent].fd, POLLIN, 0 };
		sent++;
	}
	waiting = sent;
	while (code == WHY_DNS_SILENT && waiting > 0 && now_ms < end_ms &&
	    poll(fds, sent, (int)(end_ms - now_ms)) > 0) {
		for (size_t i = 0; code == WHY_DNS_SILENT && i < sent; i++) {
			if (fds[i].revents == 0)
				continue;
			code = query_receive(&queries[i], out);
			fds[i].fd = -1;
			waiting--;
		}
		now_ms = ev_hrtime() / NS_PER_MS;
	}
	for (size_t i = 0; i < sent; i++)
		close(queries[i].fd);
	return code;
}

int
dns_query(const char *server, const char *name)
{
	return query_servers(&server, 1, name, ns_t_a, NULL);
}

int
dns_query_addresses(const char *server, const char *name, int type,
    struct strs *out)
{
	return query_servers(&server, 1, name, type, out);
}

int
dns_query_any(const struct strs *servers, const char *name)
{
	return query_servers((const char *const *)servers->item, servers->n,
	    name, ns_t_a, NULL);
}

const char *
dns_query_result(int code)
{
	switch (code) {
	case ns_r_noerror:
		return DNS_RESULT_ANSWERED;
	case ns_r_nxdomain:
		return DNS_RESULT_EMPTY;
	case ns_r_servfail:
		return DNS_RESULT_FAILED;
	default:
		/* A name without an A record may have other records. */
		return NULL;
	}
}
