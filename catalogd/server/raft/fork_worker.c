/*
 * See fork_worker.h.
 */
#include "catalogd/server/raft/fork_worker.h"

#include <sys/wait.h>

#include <errno.h>
#include <limits.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/progress.h"
#include "common/base/util.h"
#include "common/net/ev.h"

#define POLL_MAX_MS	64

struct worker {
	pid_t		 pid;
	struct ev_timer	*timer;
	unsigned	 poll_ms;
	worker_fn	*fn;
	void		*arg;
};

static unsigned	watched;

static void
close_from_to(int from, int to)
{
	long	max;

	/* Standard error stays open for a crash report. */
	if (from <= STDERR_FILENO && to >= STDERR_FILENO) {
		for (; from < STDERR_FILENO; from++)
			close(from);
		from++;
	}
	if (from > to ||
	    fd_close_range((unsigned)from, (unsigned)to, false) == 0)
		return;
	max = sysconf(_SC_OPEN_MAX);
	for (; from <= to && from < max; from++)
		close(from);
}

/* Connections and links that it kept open would outlive the daemon. */
static void
close_others(const int *keep, size_t n)
{
	int	from = 0;
	size_t	i;

	for (i = 0; i < n; i++) {
		close_from_to(from, keep[i] - 1);
		from = keep[i] + 1;
	}
	close_from_to(from, INT_MAX);
}

/* The signal handlers belong to the loop, which this process does not run. */
static void
reset_handlers(void)
{
	static const int sigs[] = { SIGHUP, SIGINT, SIGUSR1, SIGUSR2, SIGPIPE };
	sigset_t	 none;
	size_t		 i;

	for (i = 0; i < NELEM(sigs); i++)
		(void)signal(sigs[i], SIG_IGN);
	(void)signal(SIGTERM, SIG_DFL);
	(void)signal(SIGCHLD, SIG_DFL);
	sigemptyset(&none);
	(void)sigprocmask(SIG_SETMASK, &none, NULL);
}

pid_t
fork_alone(const int *keep, size_t n)
{
	sigset_t	all, old;
	pid_t		pid;

	/* Blocked until the new process has reset the loop's handlers. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	if ((pid = fork()) == 0) {
		close_others(keep, n);
		reset_handlers();
		progress_watch(NULL, NULL);
		return 0;
	}
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return pid;
}

int
wait_alone(pid_t pid)
{
	int	status = -1;

	while (waitpid(pid, &status, 0) == -1 && errno == EINTR)
		;
	return status;
}

static void
on_poll(void *arg)
{
	struct worker	*w = arg, copy = *w;
	int		 status = -1;

	if (waitpid(w->pid, &status, WNOHANG) == 0) {
		if (w->poll_ms < POLL_MAX_MS)
			w->poll_ms *= 2;
		ev_timer_set(w->timer, w->poll_ms);
		return;
	}
	worker_forget(w);
	copy.fn(status, copy.arg);
}

struct worker *
worker_watch(struct ev *ev, pid_t pid, worker_fn *fn, void *arg)
{
	struct worker	*w = xcalloc(1, sizeof(*w));

	watched++;
	w->pid = pid;
	w->fn = fn;
	w->arg = arg;
	w->poll_ms = 1;
	w->timer = ev_timer_new(ev, on_poll, w);
	ev_timer_set(w->timer, w->poll_ms);
	return w;
}

void
worker_forget(struct worker *w)
{
	if (w == NULL)
		return;
	ev_timer_free(w->timer);
	free(w);
	watched--;
}

unsigned
worker_count(void)
{
	return watched;
}
