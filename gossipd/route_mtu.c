/*
 * The MTU of a route; see route_mtu.h.
 */
#include <sys/socket.h>

#include <netinet/in.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "gossipd/route_mtu.h"
#include "gossipd/swim/swim.h"

#define MTU_MAX		1500
#define HEADERS_V4	28	/* of IP and UDP */
#define HEADERS_V6	48

/* Connecting a UDP socket only looks the route up. */
size_t
route_payload_max(const struct gaddr *to)
{
	struct sockaddr_storage	ss;
	int			fd, mtu = 0, payload;
	socklen_t		len = sizeof(mtu);
	bool			v6;

	if (gaddr_to_sockaddr(to, &ss) == -1 ||
	    (fd = socket(ss.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return 0;
	v6 = ss.ss_family == AF_INET6;
	if (connect(fd, (struct sockaddr *)&ss, addr_len(&ss)) == 0)
		(void)getsockopt(fd, v6 ? IPPROTO_IPV6 : IPPROTO_IP,
		    v6 ? IPV6_MTU : IP_MTU, &mtu, &len);
	close(fd);
	payload = (mtu < MTU_MAX ? mtu : MTU_MAX) -
	    (v6 ? HEADERS_V6 : HEADERS_V4);
	return payload > 0 ? (size_t)payload : 0;
}
