/*
 * The zone of an IPv6 address, such as "eth0" in "fe80::1%eth0".  It can be
 * looked up in a sandbox.
 */
#ifndef COMMON_NET_IP_ZONE_H
#define COMMON_NET_IP_ZONE_H

#include <sys/socket.h>

/*
 * Gives an IPv6 address a zone, which is the name or the index of an interface.
 * Without a known zone, a connection to a link-local address fails.
 */
void ip_zone_set(struct sockaddr_storage *, const char *zone);

#endif
