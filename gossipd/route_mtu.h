/*
 * The MTU of the route to a member, as far as the kernel knows it.
 */
#ifndef GOSSIPD_ROUTE_MTU_H
#define GOSSIPD_ROUTE_MTU_H

#include <stddef.h>

struct gaddr;

/*
 * Returns the largest UDP payload that needs no fragments, or 0 if that is
 * unknown.  An MTU above that of Ethernet counts as 1,500 bytes.
 */
size_t route_payload_max(const struct gaddr *);

#endif
