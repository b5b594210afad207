/*
 * The switch with which a transparent sidecar blocks outbound TCP over IPv6.
 *
 * Only the sidecar knows whether MeshDestinationsOnly is set, but it has no
 * permission to change the packet filter.  So the rules in redirect_rules.c keep
 * a flag in the kernel, which a datagram from the sidecar's user to one of two
 * ports on ::1 sets or clears.  While it is clear, IPv6 is left alone.
 */
#ifndef DISCOCTL_PROXY_IPV6_SWITCH_H
#define DISCOCTL_PROXY_IPV6_SWITCH_H

#include <stdbool.h>

#include "common/net/ev.h"

/* IANA has assigned neither port. */
#define IPV6_SWITCH_BLOCK_PORT	4
#define IPV6_SWITCH_ALLOW_PORT	6

struct ipv6_switch;

/* It lasts as long as the process, and sends nothing until it is set. */
struct ipv6_switch *ipv6_switch_new(struct ev *);
void ipv6_switch_set(struct ipv6_switch *, bool blocked);

#endif
