/*
 * The leader's part in the maintenance of another node; see
 * common/types/maintenance.h.
 */
#ifndef CATALOGD_SERVER_RPC_MAINTENANCE_H
#define CATALOGD_SERVER_RPC_MAINTENANCE_H

#include <stdbool.h>

struct deregister_request;
struct register_request;
struct server;

/* Proposes to remove the request of an instance that is being deregistered. */
void maintenance_forget_instance(struct server *,
    const struct deregister_request *);

/*
 * An agent that has not read a request may report the end of an earlier
 * maintenance.  These two keep the requested one in effect.  The first returns
 * true for a deregistration that the leader must ignore.
 */
bool maintenance_keeps_check(const struct server *,
    const struct deregister_request *);
void maintenance_fail_aliases(const struct server *, struct register_request *);

#endif
