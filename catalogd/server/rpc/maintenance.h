/*
 * The leader's part in the maintenance of another node; see
 * common/types/maintenance.h.
 */
#ifndef CATALOGD_SERVER_RPC_MAINTENANCE_H
#define CATALOGD_SERVER_RPC_MAINTENANCE_H

struct deregister_request;
struct server;

/* Proposes to remove the request of an instance that is being deregistered. */
void maintenance_forget_instance(struct server *,
    const struct deregister_request *);

#endif
