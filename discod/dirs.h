/*
 * The run, data and log directories, and the pid file.
 */
#ifndef DISCOD_DIRS_H
#define DISCOD_DIRS_H

#include "discod/parent.h"

/*
 * Creates the run and data directories, gives each child's directory to its
 * user, and locks the pid file and the data directory.  Both functions exit
 * through start_fail() on an error.
 */
void dirs_make(struct parent *);
void dirs_make_log(struct parent *);
/* Does only the part of dirs_make() that lets the rc script find the agent. */
void dirs_lock_pid(struct parent *);

/*
 * Returns the path of a child's directory, which the caller frees, or NULL if
 * the child stores nothing.  It first recreates that directory, or the empty
 * chroot directory, if it was removed while the agent ran.
 */
char *dirs_of(const struct parent *, enum proc);

/*
 * Returns the user for a child.  That is its own account, unless the file system
 * keeps another owner for its directory, as NFS and shared folders can.
 */
const char *dirs_user(const struct parent *, enum proc);
/* Logs the children that do not run under their own accounts. */
void dirs_log_owners(const struct parent *);

/*
 * If the agent cannot use files in the data directory because another user owns
 * them, returns the remedy.  The caller appends it to the error of the failed
 * start, and frees it.  Otherwise NULL.
 */
char *dirs_explain_denial(const struct parent *);

/* Call this when the agent is up.  The pid file is its own from then on. */
void dirs_commit(struct parent *);
/*
 * Removes the pid file, and the run directory if it is temporary.  Before
 * dirs_commit(), a pid file that already existed gets its text back instead.
 */
void dirs_remove(struct parent *);

#endif
