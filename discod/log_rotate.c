/*
 * Rotation of a log file; see log_rotate.h.
 *
 * The old files are numbered upwards: apid.log.000001, apid.log.000002.  Unlike
 * a time, a number keeps them in order when the clock is set back.
 */
#include <sys/stat.h>

#include <dirent.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/base/util.h"
#include "discod/log_output.h"
#include "discod/log_rotate.h"

/* logrotate(8) uses fewer digits, or a dash, so its files are left alone. */
#define DIGITS_MIN	6
#define DIGITS_MAX	18

static bool
is_due(const struct log_rotation *r, const struct stat *st, size_t len)
{
	if (!S_ISREG(st->st_mode) || st->st_size == 0)
		return false;
	if (r->bytes > 0 && st->st_size + (int64_t)len > r->bytes)
		return true;
	return st->st_mtime / r->seconds < time(NULL) / r->seconds;
}

/* Returns the number of an old file of that log, or 0 for any other name. */
static int64_t
number_of(const char *name, const char *log)
{
	size_t	n = strlen(log), digits;

	if (strncmp(name, log, n) != 0 || name[n++] != '.')
		return 0;
	digits = strspn(name + n, "0123456789");
	if (name[n + digits] != '\0' || digits < DIGITS_MIN ||
	    digits > DIGITS_MAX)
		return 0;
	return strtoll(name + n, NULL, 10);
}

static int
rename_and_prune(const struct log_rotation *r, DIR *dir, const char *log)
{
	struct dirent	*e;
	int64_t		 n, newest = 1;
	char		*name;
	int		 error = 0;

	while ((e = readdir(dir)) != NULL)
		if ((n = number_of(e->d_name, log)) >= newest)
			newest = n + 1;
	xasprintf(&name, "%s.%0*" PRId64, log, DIGITS_MIN, newest);
	if (renameat(dirfd(dir), log, dirfd(dir), name) == -1)
		error = errno;
	free(name);
	if (error != 0 || r->max_files == 0)
		return error;
	rewinddir(dir);
	while ((e = readdir(dir)) != NULL)
		if ((n = number_of(e->d_name, log)) > 0 &&
		    newest - n >= r->max_files &&
		    unlinkat(dirfd(dir), e->d_name, 0) == -1)
			error = errno;
	return error;
}

static int
retire(const struct log_rotation *r, const char *path)
{
	const char	*log = strrchr(path, '/') + 1;
	char		*parent = xmemdup_str(path, (size_t)(log - path));
	DIR		*dir = opendir(parent);
	int		 error;

	error = dir == NULL ? errno : rename_and_prune(r, dir, log);
	if (dir != NULL)
		closedir(dir);
	free(parent);
	return error;
}

/* Returns false if path is missing, or is now another file than fd. */
static bool
is_current(const char *path, int fd)
{
	struct stat	named, opened;

	return stat(path, &named) == 0 && fstat(fd, &opened) == 0 &&
	    named.st_dev == opened.st_dev && named.st_ino == opened.st_ino;
}

int
log_rotate(const struct log_rotation *r, const char *path, int *fd, size_t len)
{
	struct stat	st;
	int		error = 0, reopen_error = 0;

	if (lstat(path, &st) == 0 && is_due(r, &st, len))
		error = retire(r, path);
	if (!is_current(path, *fd))
		reopen_error = log_reopen_file(path, fd);
	return error != 0 ? error : reopen_error;
}
