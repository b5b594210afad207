/*
 * The conditions of leases, which the leader reports: expiries, requests that
 * have failed, reused IDs, and addresses that other hosts cannot reach.
 */
#ifndef CATALOGD_SERVER_RPC_LEASE_CHECK_H
#define CATALOGD_SERVER_RPC_LEASE_CHECK_H

#include <stdbool.h>

struct health_check;
struct lease;
struct node_service;
struct server;

void lease_check_init(struct server *);
void lease_check_free(struct server *);

/* Records a failed request.  exists says whether the store has that lease. */
void lease_check_failed(struct server *, const struct lease *, bool exists,
    const char *error);
/* Records that the lease with this check was not renewed in time. */
void lease_check_expired(struct server *, const struct health_check *);
/* These record a request that has succeeded. */
void lease_check_succeeded(struct server *, const struct lease *);
void lease_check_registered(struct server *, const struct lease *);
/* Records that a shared instance replaces old, which the store has lent. */
void lease_check_replaced(const struct node_service *old,
    const struct node_service *);
/* Has all leases examined, because they were not registered here. */
void lease_check_all(struct server *);
/* Sets the polled conditions. */
void lease_check_report(const struct server *);

#endif
