/*
 * Defers SIGHUP and SIGUSR1 while an agent starts.  They ask for a reload and
 * for new log files, but would end a process that has no handlers yet.  The
 * signals are blocked, so they also stay pending across an exec.
 */
#ifndef COMMON_BASE_EARLY_SIGNALS_H
#define COMMON_BASE_EARLY_SIGNALS_H

#include <stdbool.h>

void early_signals_hold(void);
/* Delivers what is pending.  Install the handlers first. */
void early_signals_release(void);
/* Returns true if a SIGHUP is pending. */
bool early_signals_want_reload(void);

#endif
