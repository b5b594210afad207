/*
 * The guard, which supervises a command.  See guard.h.
 */
#include <err.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discoctl/cmd/descendants.h"
#include "discoctl/cmd/guard.h"
#include "discoctl/cmd/signals.h"

#define KILL_AGAIN_MS	50	/* for processes that were created meanwhile */

struct guard {
	int		 confirmations, signals, timer;
	guard_exec_fn	*exec;
	void		*arg;
	bool		 started;
	pid_t		 command;	/* 0 before it starts and once reaped */
	int		 status;
	uint64_t	 confirmed_ms, delay_ms;
};

/* Reaps the children that have ended.  Returns true if any are left. */
static bool
reap(struct guard *g)
{
	return descendants_reap(&g->command, &g->status);
}

static void
kill_all(struct guard *g)
{
	while (reap(g)) {
		descendants_signal(g->command, SIGKILL);
		(void)poll(NULL, 0, KILL_AGAIN_MS);
	}
}

/*
 * Waits for a signal, for input on fd unless that is -1, or until the time
 * unless that is 0.  Returns true if there is input.  A timeout of poll() would
 * not count the time for which the machine is suspended.
 */
static bool
await(const struct guard *g, int fd, uint64_t until_ms)
{
	struct itimerspec	at = { .it_value = {
		.tv_sec = (time_t)(until_ms / 1000),
		.tv_nsec = (long)(until_ms % 1000) * 1000000
	} };
	struct pollfd		fds[] = {
		{ .fd = fd, .events = POLLIN },
		{ .fd = g->signals, .events = POLLIN },
		{ .fd = g->timer, .events = POLLIN }
	};

	if (timerfd_settime(g->timer, TFD_TIMER_ABSTIME, &at, NULL) == -1)
		err(1, "cannot set the lock's timer");
	return poll(fds, NELEM(fds), -1) > 0 && fds[0].revents != 0;
}

/*
 * Consumes the pending signals, and passes on those from our parent.  Returns
 * true if one of them stops the command, or keeps it from starting.
 */
static bool
take_signals(const struct guard *g)
{
	struct signalfd_siginfo	info;
	bool			stop = false;

	while (read(g->signals, &info, sizeof(info)) == sizeof(info)) {
		int	sig = (int)info.ssi_signo;
		bool	pass = signal_is_passed_on(sig) &&
			    (pid_t)info.ssi_pid == getppid();

		if (sig == SIGTERM || (pass && !g->started))
			stop = true;
		else if (pass && g->command != 0)
			(void)kill(g->command, sig);
	}
	return stop;
}

/* Like take_signals(), for a command without a lock, which no signal stops. */
static void
relay_signals(const struct guard *g)
{
	struct signalfd_siginfo	info;

	while (read(g->signals, &info, sizeof(info)) == sizeof(info)) {
		int	sig = (int)info.ssi_signo;

		if ((pid_t)info.ssi_pid == getppid())
			(void)kill(sig == SIGINT || sig == SIGTERM ?
			    -g->command : g->command, sig);
	}
}

static void
start_command(struct guard *g, uint64_t fencing_token)
{
	pid_t	guard = getpid();

	if ((g->command = fork()) == -1)
		err(1, "cannot start the command");
	/* Both processes do this, because either may run first. */
	if (g->delay_ms == GUARD_NO_LOCK)
		(void)setpgid(g->command, g->command);
	if (g->command == 0) {
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == guard)
			g->exec(fencing_token, g->arg);
		_exit(127);
	}
	g->started = true;
	/*
	 * A lock's command stays in the caller's process group and keeps its
	 * terminal.  Stopping or killing that group must not affect the guard.
	 */
	(void)setsid();
}

static uint64_t
stop_time(const struct guard *g)
{
	return g->delay_ms == GUARD_NO_LOCK ? UINT64_MAX :
	    g->confirmed_ms + GUARD_SILENCE_MS(g->delay_ms);
}

/* Runs the command until it has ended or must be ended, and returns why. */
static enum guard_cause
supervise(struct guard *g)
{
	struct lock_confirmation	c;
	bool				input;

	for (;;) {
		input = await(g, g->confirmations,
		    g->started ? stop_time(g) : 0);
		if (take_signals(g))
			return GUARD_STOPPED;
		if (input) {
			if (read(g->confirmations, &c, sizeof(c)) != sizeof(c))
				return GUARD_LOST;
			g->confirmed_ms = c.sent_ms;
			if (!g->started && lock_now_ms() < stop_time(g))
				start_command(g, c.fencing_token);
		}
		if (!g->started)
			continue;
		if (lock_now_ms() >= stop_time(g))
			return GUARD_UNCONFIRMED;
		(void)reap(g);
		if (g->command == 0)
			return GUARD_EXITED;
	}
}

/* The same without a lock.  Nothing is written to the pipe. */
static enum guard_cause
supervise_unlocked(struct guard *g)
{
	start_command(g, 0);
	while (g->command != 0) {
		if (await(g, g->confirmations, 0))
			return GUARD_LOST;
		relay_signals(g);
		(void)reap(g);
	}
	return GUARD_EXITED;
}

static void
end_command(struct guard *g)
{
	uint64_t	now = lock_now_ms(), kill_ms;

	/* After a suspension, little or nothing is left of the grace time. */
	kill_ms = (now < stop_time(g) ? now : stop_time(g)) + GUARD_GRACE_MS;
	if (now < kill_ms)
		descendants_signal(g->command, SIGTERM);
	while (reap(g) && lock_now_ms() < kill_ms) {
		(void)await(g, -1, kill_ms);
		(void)take_signals(g);
	}
	kill_all(g);
}

static struct guard_result
guard_run(int fd, uint64_t delay_ms, guard_exec_fn *exec, void *arg)
{
	static const int	handled[] = {
		SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1, SIGUSR2
	};
	struct guard		g = { .confirmations = fd, .exec = exec,
				    .arg = arg, .delay_ms = delay_ms };
	enum guard_cause	cause;
	sigset_t		set;

	/* "killall -KILL discoctl" must leave the guard to end the command. */
	(void)prctl(PR_SET_NAME, "disco-guard");
	sigfillset(&set);
	sigprocmask(SIG_SETMASK, &set, NULL);
	sigemptyset(&set);
	for (size_t i = 0; i < NELEM(handled); i++)
		sigaddset(&set, handled[i]);
	g.signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	g.timer = timerfd_create(LOCK_CLOCK, TFD_CLOEXEC);
	if (g.signals == -1 || g.timer == -1 || descendants_adopt() == -1)
		err(1, "cannot supervise the command");

	cause = delay_ms == GUARD_NO_LOCK ? supervise_unlocked(&g) :
	    supervise(&g);
	/* A command that exits may have started a daemon on purpose. */
	if (cause != GUARD_EXITED || WIFSIGNALED(g.status))
		end_command(&g);
	close(g.signals);
	close(g.timer);
	return (struct guard_result){ cause, g.started, g.status };
}

/* ---- the parent ---- */

static int
fork_guard(struct guard_handle *h, uint64_t delay_ms, guard_exec_fn *exec,
    void *arg)
{
	int	fds[2];

	if (descendants_adopt() == -1 || pipe2(fds, O_CLOEXEC) == -1)
		return -1;
	if ((h->pid = fork()) == 0) {
		close(fds[1]);
		*h->result = guard_run(fds[0], delay_ms, exec, arg);
		_exit(0);
	}
	close(fds[0]);
	if (h->pid == -1) {
		close(fds[1]);
		return -1;
	}
	h->fd = fds[1];
	return 0;
}

int
guard_start(struct guard_handle *h, uint64_t delay_ms, guard_exec_fn *exec,
    void *arg)
{
	h->result = mmap(NULL, sizeof(*h->result), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	if (h->result == MAP_FAILED)
		return -1;
	if (fork_guard(h, delay_ms, exec, arg) == 0)
		return 0;
	munmap(h->result, sizeof(*h->result));
	return -1;
}

struct guard_result
guard_finish(struct guard_handle *h)
{
	const struct guard_result	result = *h->result;

	munmap(h->result, sizeof(*h->result));
	/* If the guard was killed, its descendants are now ours. */
	if (result.cause == GUARD_FAILED)
		kill_all(&(struct guard){ 0 });
	return result;
}
