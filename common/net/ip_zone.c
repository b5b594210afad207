/*
 * The zone of an IPv6 address; see ip_zone.h.
 */
#include "common/net/ip_zone.h"

#include <netinet/in.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The sandbox forbids the ioctl of if_nametoindex(3).  Returns 0 on failure. */
static uint32_t
interface_index(const char *name)
{
	uint32_t	 index = 0;
	socklen_t	 len = sizeof(index);
	int		 fd;

	if ((fd = socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0)) == -1)
		return 0;
	if (setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, name,
	    (socklen_t)strlen(name)) == 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_BINDTOIFINDEX, &index,
		    &len);
	close(fd);
	return index;
}

void
ip_zone_set(struct sockaddr_storage *ss, const char *zone)
{
	struct sockaddr_in6	*in6 = (struct sockaddr_in6 *)ss;

	if (ss->ss_family == AF_INET6 && *zone != '\0' &&
	    (in6->sin6_scope_id = interface_index(zone)) == 0)
		in6->sin6_scope_id = (uint32_t)strtoul(zone, NULL, 10);
}
