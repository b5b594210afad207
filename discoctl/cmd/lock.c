/*
 * lock: runs a command while a lock is held.  This process acquires and
 * releases the lock.  In between, it waits for two children:
 *
 *	the watcher	renews the session and confirms the lock; it exits when
 *			the lock is lost or this process dies
 *	the guard	reads the confirmations from a pipe, and starts and ends
 *			the command; see guard.h
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/util.h"
#include "discoctl/cmd/cmd.h"
#include "discoctl/cmd/guard.h"
#include "discoctl/cmd/lock_proto.h"
#include "discoctl/cmd/signals.h"

#define WAIT_S		2	/* a signal is noticed so late */
#define ABANDON_S	3	/* the time for releasing a lost lock */
#define STATUS_SIGNAL	128	/* plus the signal's number */
#define RETRIES		3	/* the default of -monitor-retry */
/* An agent holds a request for 7 s, and a pause follows. */
#define RETRY_MS	8000

struct run {
	struct lock	 lock;
	bool		 child_exit_code, pass_stdin, shell, verbose;
	int64_t		 timeout_ns;
	uint64_t	 retries;
	char		**argv;		/* of the command */
	sigset_t	 mask;		/* the signals that the caller blocks */
	sigset_t	 passed_on;	/* signals passed on to the command */
};

static const int		 caught[] = { SIGHUP, SIGINT, SIGTERM, SIGUSR1 };
static volatile sig_atomic_t	 told_to_stop;

static void
on_signal(int sig)
{
	told_to_stop = sig;
}

static void
catch_signals(void)
{
	for (size_t i = 0; i < NELEM(caught); i++)
		signals_catch(caught[i], on_signal);
}

static void
say(const struct run *r, const char *line)
{
	if (r->verbose)
		printf("%s\n", line);
	fflush(stdout);
}

static void
discard_output(void)
{
	int	 fd = open("/dev/null", O_WRONLY);

	if (fd == -1)
		return;
	dup2(fd, STDOUT_FILENO);
	dup2(fd, STDERR_FILENO);
	if (fd > STDERR_FILENO)
		close(fd);
}

/* ---- getting it ---- */

static enum lock_state
acquire(struct run *r)
{
	uint64_t	 start = lock_now_ms(), left;
	enum lock_state	 s;
	unsigned	 wait_s = WAIT_S;

	for (;;) {
		if (r->timeout_ns > 0) {
			left = (uint64_t)(r->timeout_ns / NS_PER_MS);
			if (lock_now_ms() - start >= left)
				return LOCK_WAIT;
			left -= lock_now_ms() - start;
			wait_s = left < WAIT_S * 1000 ?
			    (unsigned)(left / 1000) + 1 : WAIT_S;
		}
		s = lock_try(&r->lock, wait_s);
		if (s != LOCK_WAIT || told_to_stop)
			return s;
	}
}

/* ---- the command, and who watches ---- */

static char *
joined(char **argv)
{
	struct wbuf	 b;
	int		 i;

	wb_init(&b, 0);
	for (i = 0; argv[i] != NULL; i++)
		wb_printf(&b, "%s%s", i > 0 ? " " : "", argv[i]);
	return wb_detach_str(&b);
}

static void __attribute__((noreturn))
exec_command(uint64_t fencing_token, void *arg)
{
	const struct run *r = arg;
	const char	*shell = getenv("SHELL");
	char		**argv = r->argv, *line = joined(argv), *token;
	int		 fd;

	signals_restore();
	sigprocmask(SIG_SETMASK, &r->mask, NULL);
	if (!r->pass_stdin && (fd = open("/dev/null", O_RDONLY)) != -1) {
		dup2(fd, STDIN_FILENO);
		close(fd);
	}
	setenv("CONSUL_LOCK_HELD", "true", 1);
	xasprintf(&token, "%llu", (unsigned long long)fencing_token);
	setenv("DISCO_FENCING_TOKEN", token, 1);
	if (!r->shell)
		execvp(argv[0], argv);
	else {
		shell = str_or(shell, "/bin/sh");
		execl(shell, shell, "-c", line, (char *)NULL);
	}
	fprintf(stderr, "%s: %s\n", r->shell ? shell : argv[0],
	    strerror(errno));
	_exit(127);
}

/*
 * Writes confirmations to the descriptor until the lock is lost, or more than
 * r->retries attempts in a row have failed.
 */
static void __attribute__((noreturn))
watch(struct run *r, pid_t owner, int out)
{
	struct lock_confirmation c;
	uint64_t	 failed = 0;

	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == -1 || getppid() != owner)
		_exit(1);
	/* What it cannot ask it asks again; nobody has to read that, or to wait
	 * for more on standard output. */
	discard_output();
	r->lock.index = 0;
	for (;;) {
		switch (lock_confirm(&r->lock, &c)) {
		case LOCK_OURS:
			failed = 0;
			if (write(out, &c, sizeof(c)) != sizeof(c))
				_exit(0);
			break;
		case LOCK_WAIT:
			_exit(1);
		case LOCK_FAILED:
			if (failed++ >= r->retries)
				_exit(1);
			sleep(1);
			break;
		}
	}
}

/* Starts both children.  Returns -1 on failure, and then no command runs. */
static int
start_children(struct run *r, struct guard_handle *guard, pid_t *watcher)
{
	pid_t	 owner = getpid();

	if (guard_start(guard, r->lock.delay_ms, exec_command, r) == -1)
		return -1;
	if ((*watcher = fork()) == 0)
		watch(r, owner, guard->fd);
	close(guard->fd);
	return *watcher == -1 ? -1 : 0;
}

/*
 * Waits for the guard, and passes the signals on to it.  They must be blocked.
 * The watcher keeps the session alive until the command has ended.
 */
static void
wait_guard(struct run *r, const sigset_t *signals, pid_t guard)
{
	if (told_to_stop)
		kill(guard, SIGTERM);
	while (waitpid(guard, NULL, WNOHANG) == 0) {
		siginfo_t	 info;
		int		 sig = sigwaitinfo(signals, &info);

		if (sig == -1 || sig == SIGCHLD ||
		    !signal_counts(sig, info.si_code))
			continue;
		if (signal_is_passed_on(sig))
			sigaddset(&r->passed_on, sig);
		kill(guard, signal_is_passed_on(sig) ? sig : SIGTERM);
	}
}

/* Runs the command under the guard.  Returns -1 if that cannot start. */
static int
run_guarded(struct run *r, struct guard_result *result)
{
	struct guard_handle guard;
	sigset_t	 signals;
	pid_t		 watcher;
	int		 rc;

	sigemptyset(&r->passed_on);
	sigemptyset(&signals);
	sigaddset(&signals, SIGCHLD);
	for (size_t i = 0; i < NELEM(caught); i++)
		sigaddset(&signals, caught[i]);
	signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, &signals, &r->mask);
	if ((rc = start_children(r, &guard, &watcher)) == 0) {
		wait_guard(r, &signals, guard.pid);
		kill(watcher, SIGKILL);
		waitpid(watcher, NULL, 0);
		*result = guard_finish(&guard);
	}
	sigprocmask(SIG_SETMASK, &r->mask, NULL);
	/* A signal for the process group can end the command before we see it. */
	if (signal_is_passed_on(told_to_stop))
		sigaddset(&r->passed_on, told_to_stop);
	return rc;
}

static void
say_status(int status)
{
	if (WIFSIGNALED(status))
		fprintf(stderr, "Error running handler: signal: %s\n",
		    strsignal(WTERMSIG(status)));
	else if (WEXITSTATUS(status) != 0)
		fprintf(stderr, "Error running handler: exit status %d\n",
		    WEXITSTATUS(status));
}

/* A shell reports the signal that has ended its last command as 128 + N. */
static int
exit_status(const struct run *r, int status)
{
	int	 sig = WIFSIGNALED(status) ? WTERMSIG(status) :
		    WEXITSTATUS(status) - STATUS_SIGNAL;

	if (r->child_exit_code && status != 0)
		return 2;
	if (sig > 0 && sigismember(&r->passed_on, sig) == 1)
		return STATUS_SIGNAL + sig;
	return 0;
}

/* Reports how the command has ended, and returns the exit status. */
static int
report(const struct run *r, const struct guard_result *result)
{
	if (result->cause != GUARD_FAILED && !result->started) {
		fprintf(stderr, "The command was not started because %s.\n",
		    result->cause == GUARD_STOPPED ? "a signal arrived" :
		    "the lock could not be confirmed");
		return 1;
	}
	if (result->cause == GUARD_EXITED || result->cause == GUARD_STOPPED) {
		say(r, "Child terminated, releasing lock");
		say_status(result->status);
		return exit_status(r, result->status);
	}
	say(r, "Lock lost, killing child");
	say_status(result->status);
	if (result->cause == GUARD_UNCONFIRMED)
		fprintf(stderr, "The command was ended because the servers did "
		    "not confirm the lock for %d seconds.\n",
		    (int)(GUARD_SILENCE_MS(r->lock.delay_ms) / 1000));
	else if (result->cause == GUARD_LOST)
		fprintf(stderr, "The command was ended because the lock was "
		    "lost or could not be read.\n");
	else
		fprintf(stderr, "The command was ended because the process "
		    "that supervised it has died.\n");
	return 1;
}

/* Returns the exit status, which is 1 if the lock was lost or not used. */
static int
run_command(struct run *r)
{
	struct guard_result	result;

	say(r, "Starting handler");
	if (run_guarded(r, &result) == 0)
		return report(r, &result);
	fprintf(stderr, "Error running handler: %s\n", strerror(errno));
	return 1;
}

static void
on_alarm(int sig)
{
	(void)sig;
	_exit(1);
}

/*
 * Tries to release the lock silently, and exits with status 1 if that takes too
 * long.  The servers may be unreachable, and a supervisor must learn that the
 * command no longer runs.  The session's TTL then frees the lock.
 */
static void
abandon(struct lock *l)
{
	sigset_t	 set;

	discard_output();
	signal(SIGALRM, on_alarm);
	sigemptyset(&set);
	sigaddset(&set, SIGALRM);
	sigprocmask(SIG_UNBLOCK, &set, NULL);
	alarm(ABANDON_S);
	(void)lock_close(l, true);
	alarm(0);
}

/* ---- the command line ---- */

static int
with_lock(struct run *r)
{
	enum lock_state	 s;
	bool		 gone;
	int		 rc = 1;

	catch_signals();
	if (agent_there(r->lock.ctl) == -1 || lock_open(&r->lock) == -1)
		return 1;
	if (r->verbose && r->lock.limit == 1)
		printf("Setting up lock at path: %s\n", r->lock.key);
	else if (r->verbose)
		printf("Setting up semaphore (limit %llu) at prefix: %s\n",
		    (unsigned long long)r->lock.limit, r->lock.prefix);
	say(r, "Attempting lock acquisition");
	s = acquire(r);
	if (s == LOCK_OURS && !told_to_stop) {
		if ((rc = run_command(r)) == 1) {
			abandon(&r->lock);
			return 1;
		}
	} else if (s != LOCK_FAILED)
		fprintf(stderr, "Shutdown triggered or timeout during lock "
		    "acquisition\n");
	gone = lock_close(&r->lock, s == LOCK_OURS);
	if (s == LOCK_OURS)
		say(r, gone ? "Cleanup succeeded" :
		    "Cleanup aborted, lock in use");
	return rc;
}

/* "/a//b/" is "a/b": servers take no other spelling.  The caller frees it. */
static char *
clean_prefix(const char *s)
{
	struct wbuf	 b;
	size_t		 n;

	wb_init(&b, 0);
	for (s += strspn(s, "/"); *s != '\0'; s += n, s += strspn(s, "/")) {
		n = strcspn(s, "/");
		if (n != 1 || *s != '.')
			wb_printf(&b, "%s%.*s", b.len > 0 ? "/" : "", (int)n,
			    s);
	}
	return wb_detach_str(&b);
}

/* Returns a lock delay long enough for the retries, up to the maximum. */
static uint64_t
delay_for(uint64_t retries)
{
	const unsigned	 most_s = GUARD_SILENCE_MS(LOCK_DELAY_MAX_MS) / 1000;
	uint64_t	 ms = LOCK_DELAY_MS;

	/* Even attempts that fail at once are a second apart. */
	if (retries > most_s) {
		fprintf(stderr, "Warning: -monitor-retry=%llu needs a longer "
		    "lock delay than the servers allow. The command is ended "
		    "if the lock is not confirmed for %u seconds.\n",
		    (unsigned long long)retries, most_s);
		return LOCK_DELAY_MAX_MS;
	}
	if (retries > RETRIES)
		ms += (retries - RETRIES) * RETRY_MS;
	return ms < LOCK_DELAY_MAX_MS ? ms : LOCK_DELAY_MAX_MS;
}

/*
 * Returns the words after the prefix, or NULL after an error.  A shell would
 * take a leading dash for its own option, and run nothing.
 */
static char **
command_of(char **args)
{
	char	**command = *args != NULL ? args + 1 : args;

	if (*command != NULL && strcmp(*command, "--") == 0)
		command++;
	if (*command == NULL)
		fprintf(stderr, "Key prefix and child command must be "
		    "specified\n");
	else if (**command == '-')
		fprintf(stderr, "The command cannot start with \"%.*s\"; put "
		    "options before the key prefix\n",
		    (int)strcspn(*command, "="), *command);
	else
		return command;
	return NULL;
}

int
cmd_lock(struct ctl *c, int argc, char **argv)
{
	struct run	 r = { .lock = { .ctl = c, .limit = 1 }, .shell = true,
			    .retries = RETRIES };
	int64_t		 try_ns = 0;
	struct opt	 own[] = {
		{ "child-exit-code", OPT_FLAG, &r.child_exit_code, NULL,
		  "Exit with status 2 if the command fails.", NULL },
		{ "monitor-retry", OPT_UINT, &r.retries, "<n>",
		  "How many consecutive errors to tolerate while watching the "
		  "lock before treating it as lost. A value above the default "
		  "of 3 also lengthens the lock delay.", NULL },
		{ "n", OPT_UINT, &r.lock.limit, "<n>",
		  "Number of simultaneous holders. More than 1 makes a "
		  "semaphore. Default: 1.", NULL },
		{ "name", OPT_STR, &r.lock.name, "<name>",
		  "Name of the lock's session.", NULL },
		{ "pass-stdin", OPT_FLAG, &r.pass_stdin, NULL,
		  "Connect the command to standard input.", NULL },
		{ "shell", OPT_FLAG, &r.shell, NULL,
		  "Run the command with $SHELL. Use -shell=false to run it "
		  "directly.", NULL },
		{ "timeout", OPT_DUR, &r.timeout_ns, "<duration>",
		  "Give up if the lock is not acquired in this time. Default: "
		  "wait indefinitely.", NULL },
		{ "try", OPT_DUR, &try_ns, "<duration>",
		  "Old name of -timeout.", NULL },
		{ "verbose", OPT_FLAG, &r.verbose, NULL,
		  "Report each step.", NULL },
		{ 0 }
	};
	char		*line, *name, *prefix;
	int		 a, rc;

	if ((a = options_first(c, own, argc, argv, &rc)) == -1)
		return rc;
	if ((r.argv = command_of(argv + a)) == NULL)
		return 1;
	if (r.lock.limit == 0) {
		fprintf(stderr, "Lock holder limit must be positive\n");
		return 1;
	}
	if (r.timeout_ns == 0)
		r.timeout_ns = try_ns;
	if (r.timeout_ns < 0) {
		fprintf(stderr, "Timeout must be positive\n");
		return 1;
	}
	r.lock.prefix = prefix = clean_prefix(argv[a]);
	line = joined(r.argv);
	xasprintf(&name, "Consul lock for '%s' at '%s'", line, r.lock.prefix);
	if (str_empty(r.lock.name))
		r.lock.name = name;
	r.lock.delay_ms = delay_for(r.retries);
	/* A lock is always read from the leader. */
	c->target.stale = 0;
	rc = with_lock(&r);
	free(line);
	free(name);
	free(prefix);
	return rc;
}
