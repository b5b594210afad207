/*
 * Run directories of agents that were killed: with -dev, and under the name
 * consul, each start makes one of its own in TMPDIR and removes it at its end.
 *
 * TMPDIR is everybody's, and another agent may be starting there just now.  So a
 * directory goes only if it is ours, has its name from us, and its pid file was
 * written and is locked by nobody.  Only what an agent puts there is removed.
 */
#include <bsd/string.h>

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "discod/rundir_gc.h"

#define PREFIX "disco-"

/* The pid file, locked by us; -1: it is in use, or none. */
static int
take_pid_file(int dir)
{
	struct stat	st;
	int		fd;

	fd = openat(dir, "discod.pid", O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd == -1)
		return -1;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0 &&
	    flock(fd, LOCK_EX | LOCK_NB) == 0)
		return fd;
	close(fd);
	return -1;
}

static void
consider(int parent, const char *name)
{
	struct stat	st;
	int		dir, pid_fd;

	dir = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW |
	    O_CLOEXEC);
	if (dir == -1)
		return;
	if (fstat(dir, &st) == 0 && st.st_uid == geteuid() &&
	    (pid_fd = take_pid_file(dir)) != -1) {
		(void)unlinkat(dir, "disco.sock", 0);
		(void)unlinkat(dir, "empty", AT_REMOVEDIR);
		(void)unlinkat(dir, "discod.pid", 0);
		(void)unlinkat(parent, name, AT_REMOVEDIR);
		close(pid_fd);
	}
	close(dir);
}

void
leftover_remove(const char *run_dir)
{
	const char	*slash = strrchr(run_dir, '/'), *own = slash + 1;
	struct dirent	*e;
	char		 path[PATH_MAX];
	DIR		*d;

	if (slash == NULL || (size_t)(own - run_dir) >= sizeof(path))
		return;
	strlcpy(path, run_dir, (size_t)(own - run_dir) + 1);
	if ((d = opendir(path)) == NULL)
		return;
	while ((e = readdir(d)) != NULL)
		if (strncmp(e->d_name, PREFIX, strlen(PREFIX)) == 0 &&
		    strlen(e->d_name) == strlen(own))
			consider(dirfd(d), e->d_name);
	closedir(d);
}
