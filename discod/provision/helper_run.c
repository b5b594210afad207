/*
 * One task for a program of the suite, started for that alone (common/privsep/helper.h).
 */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/privsep/helper.h"
#include "common/base/program.h"
#include "common/base/util.h"
#include "discod/provision/helper_run.h"

static void
run_program(const struct provision *p, enum proc proc, int in, int out,
    int backup)
{
	const char	*user = p->as_root ? proc_user(proc) : NULL;
	char		*path;

	path = program_path(p->bin_dir, proc_name(proc));
	if (dup2(in, STDIN_FILENO) == -1 || dup2(out, STDOUT_FILENO) == -1)
		_exit(126);
	/* dup2() keeps close-on-exec if both descriptors are the same. */
	if (backup != -1 && (dup2(backup, ERRAND_BACKUP_FD) == -1 ||
	    fcntl(ERRAND_BACKUP_FD, F_SETFD, 0) == -1))
		_exit(126);
	(void)fd_close_range(ERRAND_BACKUP_FD + (backup != -1), ~0u, false);
	execl(path, proc_name(proc), backup != -1 ? ERRAND_BACKUP_ARG :
	    ERRAND_ARG, user, (char *)NULL);
	_exit(126);
}

static char *
run(const struct provision *p, enum proc proc, int backup, struct errand *e)
{
	int	 to[2], from[2], rc;
	char	*why = NULL;
	pid_t	 pid;

	/* A program that ends early is told of by what it did not write. */
	(void)signal(SIGPIPE, SIG_IGN);
	if (pipe2(to, O_CLOEXEC) == -1 || pipe2(from, O_CLOEXEC) == -1 ||
	    (pid = fork()) == -1)
		return xstrdup(strerror(errno));
	if (pid == 0)
		run_program(p, proc, to[0], from[1], backup);
	close(to[0]);
	close(from[1]);
	rc = errand_write(to[1], e);
	close(to[1]);
	schema_clear(&errand_schema, e);
	if (rc == 0)
		rc = errand_read(from[0], e);
	close(from[0]);
	while (waitpid(pid, NULL, 0) == -1 && errno == EINTR)
		;
	if (rc == -1)
		xasprintf(&why, "the helper process %s exited without a result",
		    proc_name(proc));
	else if (!str_empty(e->error))
		why = xstrdup(e->error);
	return why;
}

char *
errand_run(const struct provision *p, enum proc proc, struct errand *e)
{
	return run(p, proc, -1, e);
}

char *
errand_run_backup(const struct provision *p, int fd, struct errand *e)
{
	return run(p, PROC_CATALOGD, fd, e);
}
