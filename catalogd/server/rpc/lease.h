/*
 * What other services need of the Lease service.
 */
#ifndef CATALOGD_SERVER_RPC_LEASE_H
#define CATALOGD_SERVER_RPC_LEASE_H

#include <stdbool.h>

struct register_request;
struct reply;
struct server;

/*
 * Returns true and sets the reply's error if the node belongs to leases.  Every
 * catalog write calls this, except the removal of a whole node.  That keeps an
 * agent with such a name, and its anti-entropy, away from the leases.
 */
bool lease_refuses_write(const struct server *, const char *node,
    struct reply *);
/* Returns a registration of only a service's lease node.  The caller owns it. */
struct register_request *lease_registration(const struct server *,
    const char *service);

#endif
