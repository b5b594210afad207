/*
 * discod -save FILE: a backup of what a server has that is stopped.  catalogd
 * reads that, with the rights that it always has.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/output_stream.h"
#include "common/base/program.h"
#include "common/base/util.h"
#include "common/privsep/account.h"
#include "common/privsep/apply_mark.h"
#include "discod/config/data_dir.h"
#include "discod/programs.h"
#include "discod/save.h"
#include "discod/start.h"

#define OUT_FD	3	/* in catalogd */

static void
not_in_use(struct parent *p)
{
	int	fd = open(p->cfg.data_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);

	if (fd == -1)
		start_fail(p, "data_dir: cannot open %s: %s", p->cfg.data_dir,
		    strerror(errno));
	if (flock(fd, LOCK_SH | LOCK_NB) == -1 && errno == EWOULDBLOCK)
		start_fail(p, "data_dir: %s is in use by a running agent; use "
		    "\"discoctl snapshot save\" instead", p->cfg.data_dir);
	p->data_fd = fd;	/* none starts meanwhile */
}

/* Returns the user that catalogd ran as there. The caller frees it. */
static char *
reader_of(const char *dir)
{
	struct stat	st;

	if (stat(dir, &st) == 0)
		return account_of_owner(&st);
	return xstrdup(proc_user(PROC_CATALOGD));
}

/* Has catalogd write to out.  True: it did, else it has said why not. */
static bool
run_catalogd(struct parent *p, int out)
{
	char		*path, *dir, *user;
	char		 before[24], entry[APPLY_MARK_TEXT_MAX];
	int		 status = -1, mark = apply_mark_open();
	pid_t		 pid;

	path = program_path(p->bin_dir, proc_name(PROC_CATALOGD));
	xasprintf(&dir, "%s/%s", p->cfg.data_dir, dirs_name(PROC_CATALOGD));
	user = p->as_root ? reader_of(dir) : NULL;
	(void)snprintf(before, sizeof(before), "%llu",
	    (unsigned long long)p->cfg.save_before);
	if ((pid = fork()) == 0) {
		if (out == OUT_FD ? fcntl(out, F_SETFD, 0) == -1 :
		    dup2(out, OUT_FD) == -1)
			_exit(126);
		apply_mark_pass(mark);
		execl(path, proc_name(PROC_CATALOGD),
		    p->cfg.salvage ? "-salvage" : "-save", dir, before, user,
		    (char *)NULL);
		_exit(126);
	}
	while (pid != -1 && waitpid(pid, &status, 0) == -1 && errno == EINTR)
		;
	apply_mark_close(mark, entry);
	if (entry[0] != '\0')
		fprintf(stderr, "discod: save: catalogd has died%s; to save the "
		    "state before that entry, add -before with its index\n",
		    entry);
	else if (pid == -1 || WIFSIGNALED(status) || WEXITSTATUS(status) == 126)
		fprintf(stderr,
		    "discod: save: %s could not be run, or was killed\n", path);
	free(path);
	free(dir);
	free(user);
	return status == 0;
}

static void
report_saved(const struct parent *p, FILE *to)
{
	fprintf(to, "Saved and verified a snapshot of %s to %s\n",
	    p->cfg.data_dir, p->cfg.save);
}

/* catalogd verifies what it has written, so it gets a file in memory. */
static int
save_stream(struct parent *p)
{
	const char	*why;
	int		 fd, out;

	if ((out = output_open_binary(p->cfg.save, &why)) == -1)
		start_fail(p, "save: cannot write %s: %s", p->cfg.save, why);
	if ((fd = memfd_create("snapshot", MFD_CLOEXEC)) == -1)
		start_fail(p, "save: cannot create a file in memory: %s",
		    strerror(errno));
	if (!run_catalogd(p, fd))
		return 1;
	if (output_copy(fd, out) == -1)
		start_fail(p, "save: cannot write %s: %s", p->cfg.save,
		    strerror(errno));
	report_saved(p, output_is_stdout(out) ? stderr : stdout);
	return 0;
}

int
save_state(struct parent *p)
{
	const char	*file = p->cfg.save;
	char		*temp;
	bool		 ok;
	int		 fd;

	programs_check(p);
	not_in_use(p);
	if (output_is_stream(file))
		return save_stream(p);
	xasprintf(&temp, "%s.unverified", file);
	fd = open(temp, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
	    0600);
	if (fd == -1)
		start_fail(p, "save: cannot create %s: %s", temp,
		    strerror(errno));
	ok = run_catalogd(p, fd);
	if (ok && (fsync(fd) == -1 || rename(temp, file) == -1)) {
		fprintf(stderr, "discod: save: cannot write %s: %s\n", file,
		    strerror(errno));
		ok = false;
	}
	if (ok)
		report_saved(p, stdout);
	else
		(void)unlink(temp);
	close(fd);
	free(temp);
	return ok ? 0 : 1;
}
