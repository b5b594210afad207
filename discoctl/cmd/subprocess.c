/*
 * Running a program to its end.  See subprocess.h.
 */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/duration.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "discoctl/cmd/descendants.h"
#include "discoctl/cmd/signals.h"
#include "discoctl/cmd/subprocess.h"
#include "discoctl/lib/ctl.h"

#define GRACE_MS	5000	/* from SIGTERM to SIGKILL */
#define STEP_MS		50

struct running {
	pid_t		 pid;		/* 0 once it has been reaped */
	int		 status;
	int		 signals;	/* a signalfd */
	int		 pipe[2];	/* for its input; -1 if closed */
	const char	*unsent;
	size_t		 unsent_len;
	bool		 signalled;	/* a signal was passed on */
	int		 stop;		/* the signal that stops us, or 0 */
};

static void
close_once(int *fd)
{
	if (*fd != -1)
		close(*fd);
	*fd = -1;
}

__attribute__((noreturn)) static void
execute(const struct subprocess *s, int in, const sigset_t *mask)
{
	signals_restore();
	if (in != -1) {
		(void)signal(SIGPIPE, SIG_DFL);
		if (dup2(in, STDIN_FILENO) == -1 ||
		    fcntl(STDIN_FILENO, F_SETFD, 0) == -1)
			_exit(127);
	}
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);
	sigprocmask(SIG_SETMASK, mask, NULL);
	execvp(s->argv[0], s->argv);
	fprintf(stderr, "%s: exec: \"%s\": %s\n", s->what, s->argv[0],
	    strerror(errno));
	_exit(127);
}

/* It is no error if the program does not read all of its input. */
static void
send_input(struct running *r)
{
	ssize_t	n = write(r->pipe[1], r->unsent, r->unsent_len);

	if (n > 0) {
		r->unsent += n;
		r->unsent_len -= (size_t)n;
	}
	if (r->unsent_len == 0 || (n == -1 && errno != EAGAIN))
		close_once(&r->pipe[1]);
}

static void
take_signals(const struct subprocess *s, struct running *r)
{
	struct signalfd_siginfo	info;

	while (read(r->signals, &info, sizeof(info)) == sizeof(info)) {
		int	sig = (int)info.ssi_signo;

		if (sig == SIGCHLD || !signal_counts(sig, info.ssi_code))
			continue;
		if (signal_is_passed_on(sig)) {
			/* The signal may end it and orphan its children. */
			(void)descendants_adopt();
			r->signalled = true;
			(void)kill(r->pid, sig);
		} else if (sig == SIGTERM || !s->owns_terminal)
			r->stop = sig;
	}
}

static void
supervise(const struct subprocess *s, struct running *r)
{
	const uint64_t	end_ms = ev_hrtime() / NS_PER_MS + s->timeout_ms;

	while (r->pid != 0 && r->stop == 0) {
		const uint64_t	now_ms = ev_hrtime() / NS_PER_MS;
		struct pollfd	fds[] = {
			{ .fd = r->signals, .events = POLLIN },
			{ .fd = r->pipe[1], .events = POLLOUT }
		};

		if (s->timeout_ms > 0 && now_ms >= end_ms)
			break;
		if (poll(fds, NELEM(fds), s->timeout_ms == 0 ? -1 :
		    (int)(end_ms - now_ms)) > 0 && fds[1].revents != 0)
			send_input(r);
		take_signals(s, r);
		if (waitpid(r->pid, &r->status, WNOHANG) != 0)
			r->pid = 0;
	}
}

static void
end_descendants(struct running *r)
{
	(void)descendants_adopt();
	descendants_signal(r->pid, SIGTERM);
	for (unsigned ms = 0; descendants_reap(&r->pid, &r->status);
	    ms += STEP_MS) {
		if (ms >= GRACE_MS)
			descendants_signal(r->pid, SIGKILL);
		(void)poll(NULL, 0, STEP_MS);
	}
}

static int
start(const struct subprocess *s, struct running *r, const sigset_t *mask)
{
	if (s->input != NULL) {
		r->unsent = s->input;
		r->unsent_len = strlen(s->input);
		if (pipe2(r->pipe, O_CLOEXEC) == -1 ||
		    fd_nonblock(r->pipe[1]) == -1)
			return -1;
	}
	fflush(NULL);
	if ((r->pid = fork()) == 0)
		execute(s, r->pipe[0], mask);
	close_once(&r->pipe[0]);
	return r->pid == -1 ? -1 : 0;
}

int
subprocess_run(const struct subprocess *s)
{
	static const int	handled[] = {
		SIGCHLD, SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGUSR1
	};
	struct running		r = { .status = -1, .pipe = { -1, -1 } };
	sigset_t		set, mask;
	int			error;

	sigemptyset(&set);
	for (size_t i = 0; i < NELEM(handled); i++)
		sigaddset(&set, handled[i]);
	(void)signal(SIGCHLD, SIG_DFL);
	sigprocmask(SIG_BLOCK, &set, &mask);
	r.signals = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (r.signals != -1 && start(s, &r, &mask) == 0) {
		supervise(s, &r);
		if (r.pid != 0 || r.stop != 0 ||
		    (r.signalled && WIFSIGNALED(r.status)))
			end_descendants(&r);
		descendants_disown();
	}
	error = errno;
	close_once(&r.signals);
	close_once(&r.pipe[0]);
	close_once(&r.pipe[1]);
	sigprocmask(SIG_SETMASK, &mask, NULL);
	if (r.stop != 0)
		(void)raise(r.stop);
	errno = error;
	return r.status;
}

/* Returns the error that executing the file would give, or 0. */
static int
exec_error(const char *path)
{
	struct stat	st;

	if (stat(path, &st) == -1)
		return ENOENT;
	return S_ISREG(st.st_mode) && access(path, X_OK) == 0 ? 0 : EACCES;
}

static int
search_error(const char *program)
{
	char	*list = xstrdup(str_or(getenv("PATH"), "/bin:/usr/bin"));
	char	*rest = list, *path;
	int	 error = ENOENT, one;

	while (error != 0 && rest != NULL) {
		xasprintf(&path, "%s/%s", str_or(strsep(&rest, ":"), "."),
		    program);
		if ((one = exec_error(path)) != ENOENT)
			error = one;
		free(path);
	}
	free(list);
	return error;
}

int
subprocess_check(const char *program)
{
	const int	error = *program == '\0' ? ENOENT :
			    strchr(program, '/') != NULL ? exec_error(program) :
			    search_error(program);

	if (error == 0)
		return 0;
	fprintf(stderr, "Error: cannot run \"%s\": %s\n", program,
	    strerror(error));
	return error == ENOENT ? 127 : 126;
}
