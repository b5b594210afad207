/*
 * Copies the running cluster's shared instances into a backup that is about to
 * be restored.  They have no agent that would register them again.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_CARRY_SHARED_H
#define CATALOGD_SERVER_SNAPSHOT_CARRY_SHARED_H

#include <stdbool.h>
#include <stdint.h>

struct server;
struct shared_carry;
struct store;

/*
 * The instances keep their status and maintenance.  Those that only the backup
 * has remain in it.  *index is the backup's highest index, and rises with every
 * change.  All arguments are borrowed, and no instance may register meanwhile.
 */
struct shared_carry *shared_carry_new(const struct server *,
    struct store *backup, uint64_t *index);
/* Copies as many as suit one turn of the loop.  Returns true if more remain. */
bool shared_carry_some(struct shared_carry *);
void shared_carry_free(struct shared_carry *);	/* NULL is fine */

#endif
