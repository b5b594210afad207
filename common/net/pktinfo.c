/*
 * The destination address of a datagram.  See pktinfo.h.
 */
#include <string.h>

#include "common/net/pktinfo.h"

void
pktinfo_enable(int fd)
{
	int	on = 1;

	/* One fits the socket's family; an IPv6 socket may need both. */
	(void)setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof(on));
}

void
pktinfo_read(struct pktinfo *to, struct msghdr *h)
{
	struct in6_pktinfo	 i6;
	struct in_pktinfo	 i4;
	struct cmsghdr		*c;

	memset(to, 0, sizeof(*to));
	for (c = CMSG_FIRSTHDR(h); c != NULL; c = CMSG_NXTHDR(h, c)) {
		if (c->cmsg_level == IPPROTO_IP && c->cmsg_type == IP_PKTINFO) {
			memcpy(&i4, CMSG_DATA(c), sizeof(i4));
			memcpy(to->ip, &i4.ipi_addr, 4);
			to->len = 4;
			to->ifindex = (uint32_t)i4.ipi_ifindex;
		} else if (c->cmsg_level == IPPROTO_IPV6 &&
		    c->cmsg_type == IPV6_PKTINFO) {
			memcpy(&i6, CMSG_DATA(c), sizeof(i6));
			memcpy(to->ip, &i6.ipi6_addr, 16);
			to->len = 16;
			to->ifindex = i6.ipi6_ifindex;
		}
	}
}
