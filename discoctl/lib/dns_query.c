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
#include "common/base/util.h"
#include "common/types/dns_name.h"
#include "discoctl/lib/dns_query.h"

#define PACKET_MAX	4096
#define WAIT_MS		6000	/* the agent gives up on recursors before */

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

int
dns_query(const char *server, const char *name)
{
	return dns_query_addresses(server, name, ns_t_a, NULL);
}

int
dns_query_addresses(const char *server, const char *name, int type,
    struct strs *out)
{
	struct sockaddr_storage	 ss;
	struct pollfd		 p = { .events = POLLIN };
	unsigned char		 packet[PACKET_MAX], id[2];
	ssize_t			 n;
	int			 code = WHY_DNS_SILENT;

	if (addr_parse(server, 53, &ss) == -1 || (n = res_mkquery(ns_o_query,
	    name, ns_c_in, type, NULL, 0, NULL, packet, NS_PACKETSZ)) <
	    NS_HFIXEDSZ)
		return WHY_DNS_UNASKED;
	if (out != NULL)
		n = add_edns(packet, n);
	to_loopback(&ss);
	memcpy(id, packet, sizeof(id));
	p.fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (p.fd == -1)
		return WHY_DNS_UNASKED;
	if (connect(p.fd, (struct sockaddr *)&ss, ss.ss_family == AF_INET ?
	    sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6)) == 0 &&
	    send(p.fd, packet, (size_t)n, 0) == n &&
	    poll(&p, 1, WAIT_MS) == 1 &&
	    (n = recv(p.fd, packet, sizeof(packet), 0)) >= NS_HFIXEDSZ &&
	    memcmp(id, packet, sizeof(id)) == 0) {
		add_addresses(packet, (int)n, out);
		code = packet[3] & 0x0f;
		/* No record in the answer. */
		if (code == ns_r_noerror && packet[6] == 0 && packet[7] == 0)
			code = WHY_DNS_EMPTY;
	}
	close(p.fd);
	return code;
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
