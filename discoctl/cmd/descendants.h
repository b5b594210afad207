/*
 * Signals for all descendants of this process.
 *
 * A process group would miss those that call setsid(), and a cgroup needs
 * privileges.  Instead, the process becomes a subreaper, so that orphans remain
 * its descendants, and finds them in /proc.
 */
#ifndef DISCOCTL_CMD_DESCENDANTS_H
#define DISCOCTL_CMD_DESCENDANTS_H

#include <stdbool.h>
#include <sys/types.h>

/*
 * Makes orphaned descendants the children of this process.  waitpid() then
 * fails with ECHILD only if no descendant is left.  Returns -1 on failure.
 */
int descendants_adopt(void);
/* Undoes that for future orphans. */
void descendants_disown(void);
/*
 * Sends the signal to every descendant, parents first.  A process that is
 * created meanwhile can be missed.  If /proc does not show this process, only
 * the given child gets the signal, unless that is 0.
 */
void descendants_signal(pid_t child, int sig);
/*
 * Reaps the children that have ended, and returns true if any are left.  If
 * *child was among them, it becomes 0, and its status is stored.
 */
bool descendants_reap(pid_t *child, int *status);

#endif
