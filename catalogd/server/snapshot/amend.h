/*
 * Changes to a backup before it replaces the state of a running cluster.
 *
 * The leader makes them before it puts the backup into the log, so servers of
 * every version install the same state.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_AMEND_H
#define CATALOGD_SERVER_SNAPSHOT_AMEND_H

#include <stdbool.h>
#include <stdint.h>

struct server;
struct store;

/*
 * Removes the backup's tickets, so that only those of the running cluster
 * remain.  If the cluster's ACLs were bootstrapped and the backup's were not,
 * it also adds the cluster's management tokens and closes the bootstrap.
 *
 * *index is the backup's highest index, and rises with every change.  Returns
 * false if the backup would still reopen the bootstrap.
 */
bool backup_amend(struct server *, struct store *backup, uint64_t *index);

#endif
