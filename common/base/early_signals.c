/*
 * Signals that are deferred while an agent starts.  See early_signals.h.
 */
#include "common/base/early_signals.h"

#include <signal.h>
#include <stddef.h>

static void
change_mask(int how)
{
	sigset_t	set;

	sigemptyset(&set);
	sigaddset(&set, SIGHUP);
	sigaddset(&set, SIGUSR1);
	(void)sigprocmask(how, &set, NULL);
}

void
early_signals_hold(void)
{
	change_mask(SIG_BLOCK);
}

void
early_signals_release(void)
{
	change_mask(SIG_UNBLOCK);
}

bool
early_signals_want_reload(void)
{
	sigset_t	set;

	return sigpending(&set) == 0 && sigismember(&set, SIGHUP) == 1;
}
