/*
 * fork and exec.  The new process gets /dev/null, a pipe, its environment,
 * default signals and a session of its own.  Unless it is unconfined, it also
 * gets execd's sandbox and resource limits.
 */
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/program.h"
#include "common/base/util.h"
#include "common/privsep/child.h"
#include "execd/spawn.h"

#define PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define MEMORY_MAX	(512u << 20)
#define FILE_MAX	(64u << 20)
#define FILES_MAX	256
#define PROCESSES_MAX	2048	/* of all commands together */

static const char *const default_variables[] = {
	("PATH=" PATH), "HOME=/", "SHELL=/bin/sh", "LANG=C.UTF-8"
};

/* Returns the value of the variable that the text "NAME=..." names, or NULL. */
static const char *
find_variable(const struct strs *variables, const char *text)
{
	size_t	n = strcspn(text, "=") + 1;

	for (size_t i = 0; variables != NULL && i < variables->n; i++)
		if (strncmp(variables->item[i], text, n) == 0)
			return variables->item[i] + n;
	return NULL;
}

/* Returns an array that the caller frees.  Its strings are borrowed. */
static char **
make_environment(const struct strs *variables)
{
	size_t	  given = variables != NULL ? variables->n : 0, n;
	char	**env = xcalloc(given + NELEM(default_variables) + 1,
		    sizeof(*env));

	for (n = 0; n < given; n++)
		env[n] = variables->item[n];
	for (size_t i = 0; i < NELEM(default_variables); i++)
		if (find_variable(variables, default_variables[i]) == NULL)
			env[n++] = (char *)(uintptr_t)default_variables[i];
	return env;
}

static const char *
reason(int error, char *buf, size_t len)
{
	(void)snprintf(buf, len, "%s", strerror(error));
	buf[0] = (char)tolower((unsigned char)buf[0]);
	return buf;
}

/* The file to run; NULL and err when a bare name is in no directory. */
static char *
find_command(const struct spawn *s, char *err, size_t errlen)
{
	const char	*name = s->args->item[0];
	char		*dirs, *dir, *rest, *path = NULL;
	struct stat	 st;

	if (strchr(name, '/') != NULL)
		return xstrdup(name);
	if (program_is_static() &&
	    (strcmp(name, "discoctl") == 0 || strcmp(name, "discocloud") == 0))
		return program_path(NULL, name);
	dirs = rest = xstrdup(str_or(find_variable(s->variables, "PATH="), PATH));
	while (path == NULL && (dir = strsep(&rest, ":")) != NULL) {
		xasprintf(&path, "%s/%s", dir, name);
		if (access(path, X_OK) == -1 || stat(path, &st) == -1 ||
		    !S_ISREG(st.st_mode))
			str_set(&path, NULL);
	}
	free(dirs);
	if (path == NULL)
		(void)snprintf(err, errlen,
		    "exec: \"%s\": executable file not found in $PATH", name);
	return path;
}

/* It is beside execd in a build tree; installed, execd is in libexec/disco. */
char *
spawn_find_ours(const char *name)
{
	static const char *const places[] = { "", "../../bin/" };
	char			 self[PATH_MAX], *dir, *path;
	ssize_t			 n;
	size_t			 i;

	/* The static file needs the name as argv[0]; see find_command(). */
	if (program_is_static() ||
	    (n = readlink("/proc/self/exe", self, sizeof(self) - 1)) == -1)
		return xstrdup(name);
	self[n] = '\0';
	dir = file_dir_of(self);
	for (i = 0; i < NELEM(places); i++) {
		xasprintf(&path, "%s/%s%s", dir, places[i], name);
		if (access(path, X_OK) == 0)
			break;
		free(path);
	}
	free(dir);
	return i < NELEM(places) ? path : xstrdup(name);
}

static int
limit(int what, rlim_t n)
{
	struct rlimit	 r = { n, n }, now;

	/* A limit that is lower already cannot be raised. */
	if (getrlimit(what, &now) == 0 && now.rlim_max < n)
		return 0;
	return setrlimit(what, &r);
}

static int
set_limits(const struct spawn *s)
{
	if (limit(RLIMIT_DATA, MEMORY_MAX) == -1 ||
	    (s->cpu_s > 0 && limit(RLIMIT_CPU, s->cpu_s) == -1) ||
	    limit(RLIMIT_FSIZE, FILE_MAX) == -1 ||
	    limit(RLIMIT_NOFILE, FILES_MAX) == -1 ||
	    limit(RLIMIT_CORE, 0) == -1)
		return -1;
	/* This limit counts all processes of the user, so set it only if the
	 * user is execd's own. */
	if (s->daemon == NULL || str_empty(child_setup(s->daemon)->user))
		return 0;
	return limit(RLIMIT_NPROC, PROCESSES_MAX);
}

/* Without this, the exec drops the saved group ID; see discod/pod_group.h. */
static int
take_saved_group(void)
{
	gid_t	 real, effective, saved;

	if (getresgid(&real, &effective, &saved) == -1)
		return -1;
	return setresgid(saved, saved, saved);
}

static int
confine(const struct spawn *s)
{
	if (s->daemon != NULL)
		child_confine(s->daemon);
	if ((s->saved_group && take_saved_group() == -1) ||
	    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == -1 || chdir("/") == -1)
		return -1;
	return set_limits(s);
}

static int
set_signals(void)
{
	sigset_t	 none;
	int		 sig;

	for (sig = 1; sig < NSIG; sig++)
		(void)signal(sig, SIG_DFL);
	sigemptyset(&none);
	return sigprocmask(SIG_SETMASK, &none, NULL);
}

static int
set_descriptors(int in, int out)
{
	if (in == -1)
		in = open("/dev/null", O_RDONLY);
	if (in == -1 || dup2(in, STDIN_FILENO) == -1 ||
	    dup2(out, STDOUT_FILENO) == -1 ||
	    dup2(out, STDERR_FILENO) == -1)
		return -1;
	/* Our descriptors are close-on-exec; a library's may not be. */
	(void)fd_close_range(3, ~0u, true);
	return 0;
}

/*
 * When the host runs out of memory, the kernel shall kill a script before a
 * service: memory is limited for each process, not for all together.
 *
 * The new process has this from us, for a moment.  It could set it itself only
 * while others of its user may look into it, and until exec it has a copy of our
 * memory.
 */
static int	 oom_fd = -1;
static char	 oom_own[16];	/* our own score */

void
spawn_prepare(void)
{
	ssize_t	 n;

	oom_fd = open("/proc/self/oom_score_adj", O_RDWR | O_CLOEXEC);
	n = oom_fd == -1 ? 0 : read(oom_fd, oom_own, sizeof(oom_own) - 1);
	if (n <= 0) {
		close(oom_fd);
		oom_fd = -1;
	}
}

static void
set_oom_score(const char *score)
{
	if (oom_fd != -1)
		(void)!pwrite(oom_fd, score, strlen(score), 0);
}

/* The new process.  Errors are written to `report` as an errno. */
static void __attribute__((noreturn))
run_child(const struct spawn *s, const char *path, char **argv, char **env,
    int out, int report)
{
	int	 error;

	/* A change of the user or group would clear the parent-death signal. */
	if (setsid() != -1 && set_descriptors(s->in, out) == 0 &&
	    set_signals() == 0 && (s->unconfined || confine(s) == 0) &&
	    prctl(PR_SET_PDEATHSIG, SIGKILL) == 0)
		(void)execve(path, argv, env);
	error = errno;
	(void)!write(report, &error, sizeof(error));
	_exit(127);
}

/* Waits for exec (short: no command has run yet); 0 or its errno. */
static int
exec_result(int report)
{
	int	 error = 0;
	ssize_t	 n;

	do
		n = read(report, &error, sizeof(error));
	while (n == -1 && errno == EINTR);
	return n == (ssize_t)sizeof(error) ? error : 0;
}

static pid_t
fork_exec(const struct spawn *s, const char *path, int out[2],
    int report[2], int *error)
{
	char	**argv, **env = make_environment(s->variables);
	size_t	 i;
	pid_t	 pid;

	argv = xcalloc(s->args->n + 1, sizeof(*argv));
	for (i = 0; i < s->args->n; i++)
		argv[i] = s->args->item[i];
	if (!s->unconfined)
		set_oom_score("1000");
	if ((pid = fork()) == 0)
		run_child(s, path, argv, env, out[1], report[1]);
	*error = pid == -1 ? errno : 0;
	set_oom_score(oom_own);
	free(argv);
	free(env);
	return pid;
}

pid_t
spawn(const struct spawn *s, int *fd, char *err, size_t errlen)
{
	int	 out[2], report[2], error;
	char	 text[128], *path;
	pid_t	 pid = -1;

	if ((path = find_command(s, err, errlen)) == NULL)
		return -1;
	if (pipe2(out, O_CLOEXEC) == -1) {
		error = errno;
		goto fail;
	}
	if (pipe2(report, O_CLOEXEC) == -1) {
		error = errno;
		close(out[0]);
		close(out[1]);
		goto fail;
	}
	pid = fork_exec(s, path, out, report, &error);
	close(out[1]);
	close(report[1]);
	if (pid != -1)
		error = exec_result(report[0]);
	close(report[0]);
	if (error == 0 && fd_nonblock(out[0]) == 0) {
		*fd = out[0];
		free(path);
		return pid;
	}
	close(out[0]);
 fail:
	/* If exec failed, the process is reaped with the others. */
	(void)snprintf(err, errlen, "fork/exec %s: %s", path,
	    reason(error, text, sizeof(text)));
	free(path);
	return -1;
}
