/*
 * Signal handling for the commands that run other programs.  See signals.h.
 */
#include <signal.h>
#include <stddef.h>

#include "discoctl/cmd/signals.h"

static struct {
	bool	caught;
	bool	was_ignored;
} states[NSIG];

static void	(*handler)(int);

static bool
was_ignored(int sig)
{
	struct sigaction	now;

	if (states[sig].caught)
		return states[sig].was_ignored;
	return sigaction(sig, NULL, &now) == 0 && now.sa_handler == SIG_IGN;
}

bool
signal_counts(int sig, int code)
{
	return !was_ignored(sig) || (sig == SIGINT && code != SI_KERNEL);
}

bool
signal_is_passed_on(int sig)
{
	return sig == SIGHUP || sig == SIGUSR1;
}

static void
on_signal(int sig, siginfo_t *info, void *context)
{
	(void)context;
	if (signal_counts(sig, info->si_code))
		handler(sig);
}

void
signals_catch(int sig, void (*fn)(int))
{
	struct sigaction	sa = { .sa_sigaction = on_signal,
				    .sa_flags = SA_SIGINFO };

	if (!signal_counts(sig, SI_USER))
		return;
	handler = fn;
	states[sig].was_ignored = was_ignored(sig);
	states[sig].caught = true;
	(void)sigaction(sig, &sa, NULL);
}

void
signals_restore(void)
{
	for (int sig = 1; sig < NSIG; sig++)
		if (states[sig].caught)
			(void)signal(sig,
			    states[sig].was_ignored ? SIG_IGN : SIG_DFL);
}
