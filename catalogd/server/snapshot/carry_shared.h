/*
 * Copies the running cluster's shared instances into a backup that is about to
 * be restored.  They have no agent that would register them again.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_CARRY_SHARED_H
#define CATALOGD_SERVER_SNAPSHOT_CARRY_SHARED_H

#include <stdint.h>

struct server;
struct store;

/*
 * The instances keep their status and maintenance.  Those that only the backup
 * has remain in it.  *index is as for backup_amend().
 */
void backup_carry_shared(const struct server *, struct store *backup,
    uint64_t *index);

#endif
