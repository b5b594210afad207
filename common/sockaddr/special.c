/*
 * Special and public IP addresses.  See special.h.
 */
#include <arpa/inet.h>
#include <string.h>

#include "common/base/addr.h"
#include "common/model/cidr.h"
#include "common/sockaddr/special.h"

const struct special_net special_nets[] = {
	{ "0.0.0.0/8", false, 1122 },
	{ "10.0.0.0/8", true, 1918 },
	{ "100.64.0.0/10", true, 6598 },
	{ "127.0.0.0/8", false, 1122 },
	{ "169.254.0.0/16", false, 3927 },
	{ "172.16.0.0/12", true, 1918 },
	{ "192.0.0.0/24", false, 5736 },
	{ "192.0.2.0/24", false, 5737 },
	{ "192.88.99.0/24", true, 3068 },
	{ "192.168.0.0/16", true, 1918 },
	{ "198.18.0.0/15", true, 2544 },
	{ "198.51.100.0/24", false, 5737 },
	{ "203.0.113.0/24", false, 5737 },
	{ "240.0.0.0/4", false, 1112 },
	{ "::1/128", false, 4291 },
	{ "::/128", false, 4291 },
	{ "64:ff9b::/96", true, 6052 },
	{ "::ffff:0:0/96", false, 4291 },
	{ "100::/64", true, 6666 },
	{ "2001:2::/48", true, 5180 },
	{ "2001:db8::/32", false, 3849 },
	{ "2001::/23", false, 2928 },
	{ "2002::/16", true, 3056 },
	{ "fc00::/7", true, 4193 },
	{ "fe80::/10", false, 4291 },
	{ NULL, false, 0 }
};

/* gossipd calls this for each datagram, so the table is parsed only once. */
static bool
bytes_are_public(const uint8_t *ip, size_t len)
{
	static struct nets	nets;

	if (nets.n == 0)
		for (size_t i = 0; special_nets[i].net != NULL; i++)
			(void)nets_add(&nets, special_nets[i].net);
	return !nets_have(&nets, ip, len);
}

bool
ip_is_public(const char *ip)
{
	bool	v6 = strchr(ip, ':') != NULL;
	uint8_t	bytes[16];

	return inet_pton(v6 ? AF_INET6 : AF_INET, ip, bytes) == 1 &&
	    bytes_are_public(bytes, v6 ? 16 : 4);
}

bool
addr_is_public(const struct sockaddr_storage *ss)
{
	uint8_t	ip[16];
	size_t	len = addr_to_bytes(ss, ip);

	return len > 0 && bytes_are_public(ip, len);
}

bool
addr_path_is_public(const struct sockaddr_storage *from,
    const struct sockaddr_storage *to)
{
	return addr_is_public(to) && addr_is_public(from) &&
	    !addr_equal_ip(from, to);
}

bool
socket_path_is_public(int fd)
{
	struct sockaddr_storage	from, to;
	socklen_t		from_len = sizeof(from), to_len = sizeof(to);

	if (getsockname(fd, (struct sockaddr *)&to, &to_len) == -1 ||
	    !addr_is_public(&to))
		return false;
	/* After a reset the peer is unknown, but its data is readable. */
	return getpeername(fd, (struct sockaddr *)&from, &from_len) == -1 ||
	    addr_path_is_public(&from, &to);
}
