/*
 * Leases in the store.  They have no table: a lease is an ordinary instance
 * with one check, whose definition has the TTL.  Snapshots, backups and readers
 * therefore need to know nothing of leases.  All leases of a service are on one
 * node, which has no address and no agent, and exists only while it has leases.
 */
#ifndef CATALOGD_STORE_LEASE_H
#define CATALOGD_STORE_LEASE_H

#include "catalogd/server/store/store.h"
#include "common/types/lease.h"

#define LEASE_FORMAT		"1"

/*
 * The body of ENTRY_LEASE.  With Register, it creates or replaces the lease.
 * With Status, it sets the lease's check.  With neither, it removes the lease.
 * If Index is not 0, the entry has an effect only while the check has that
 * ModifyIndex.  The result is a lease_status.
 */
#define LEASE_CHANGE(F, T)						\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, PTR, register_request, registration, "Register", 0, NULL)	\
	F(T, STR, , status, "Status", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)				\
	F(T, UINT, , index, "Index", 0, NULL)				\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(lease_change, LEASE_CHANGE)

void store_entry_lease(struct wbuf *, const struct lease_change *);

/*
 * Returns true if the name belongs to leases, so that nothing else may be
 * registered under it.  An ordinary node that has such a name already keeps it.
 */
bool store_is_lease_node(const struct store *, const char *node);
/* Returns the check of a lease, or NULL if there is no such lease. */
const struct health_check *store_lease(const struct store *, const char *node,
    const char *id);
/* Visits the check of every lease. */
void store_each_lease(const struct store *, store_check_fn *, void *arg);

/* Returns the name of a lease in WATCH_LEASE changes; the caller frees it. */
char *store_lease_name(const char *node, const char *id);
/* Like store_lease(), with such a name. */
const struct health_check *store_lease_named(const struct store *,
    const char *name);

#endif
