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

/*
 * Makes orphaned descendants the children of this process.  waitpid() then
 * fails with ECHILD only if no descendant is left.  Returns -1 on failure.
 */
int descendants_adopt(void);
/*
 * Sends the signal to every descendant, parents first.  A process that is
 * created meanwhile can be missed.  Returns false, and sends nothing, if /proc
 * does not show this process.
 */
bool descendants_signal(int sig);

#endif
