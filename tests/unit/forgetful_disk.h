/*
 * A simulated disk that forgets what was not synced, for tests of durability.
 * The Makefile links it into the unit tests named *_durable_test.c.
 *
 * It replaces fsync() and fdatasync(), and watches one directory tree.  A
 * file's data is durable once the file is synced, and a name once its directory
 * is synced.  A power cut keeps any subset of the other changes to names, and
 * either all or none of the other data.  A rename is atomic.
 *
 * Threads may sync.  The disk does not see the syncs of a forked process, nor
 * O_SYNC, and it does not support renaming a directory.
 */
#ifndef TESTS_UNIT_FORGETFUL_DISK_H
#define TESTS_UNIT_FORGETFUL_DISK_H

#include <stdbool.h>

/* Starts to watch a directory.  What it contains now is durable. */
void forgetful_start(const char *dir);
void forgetful_stop(void);

/*
 * Calls fn for every state that a power cut could have left since the previous
 * call.  dir is a copy of the tree in that state, which fn may change.  With
 * `now`, the power fails at this moment, so everything that was acknowledged
 * must be there.  Otherwise it failed just before one of the syncs.  If fn is
 * NULL, the states are discarded.
 */
typedef void forgetful_fn(const char *dir, bool now, void *arg);
void forgetful_power_cuts(forgetful_fn *fn, void *arg);

/* Lets this many syncs succeed.  All later ones fail with EIO. */
void forgetful_fail_after(unsigned syncs);
/* Lets all syncs succeed again, and returns true if one has failed. */
bool forgetful_repair(void);

#endif
