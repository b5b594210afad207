/*
 * Output names that stand for a stream.  See output_stream.h.
 */
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/output_stream.h"

#define INHERITED_MAX	256	/* shells use no higher descriptors */
#define FOREIGN		"it belongs to another user; if that is " \
			"intended, use the name - and redirect standard output"

static bool
is_same(int fd, const struct stat *st)
{
	struct stat	own;

	return fstat(fd, &own) == 0 && own.st_dev == st->st_dev &&
	    own.st_ino == st->st_ino;
}

/* Returns the descriptor that the name stands for, or -1. */
static int
descriptor_of(const char *name)
{
	struct stat	st;

	if (strcmp(name, "-") == 0)
		return STDOUT_FILENO;
	if (lstat(name, &st) == -1 || !S_ISLNK(st.st_mode) ||
	    stat(name, &st) == -1)
		return -1;
	for (int fd = STDOUT_FILENO; fd < INHERITED_MAX; fd++)
		if (is_same(fd, &st) &&
		    (fcntl(fd, F_GETFL) & O_ACCMODE) != O_RDONLY)
			return fd;
	return -1;
}

bool
output_is_stream(const char *name)
{
	struct stat	st;

	return descriptor_of(name) != -1 || (stat(name, &st) == 0 &&
	    !S_ISREG(st.st_mode) && !S_ISDIR(st.st_mode));
}

static bool
is_foreign(const struct stat *st)
{
	return st->st_uid != 0 && st->st_uid != geteuid() &&
	    (S_ISLNK(st->st_mode) || S_ISFIFO(st->st_mode));
}

/*
 * The name may have been replaced since it was examined, so only a link that
 * was seen then is followed, and what has been opened is examined again.
 */
static int
open_stream(const char *name, bool is_link, const char **why)
{
	struct stat	st;
	int		fd;

	fd = open(name, O_WRONLY | O_NOCTTY | O_CLOEXEC |
	    (is_link ? 0 : O_NOFOLLOW));
	if (fd == -1 || fstat(fd, &st) == -1)
		*why = strerror(errno);
	else if (S_ISREG(st.st_mode))
		*why = "it has become a regular file";
	else if (is_foreign(&st))
		*why = FOREIGN;
	else
		return fd;
	if (fd != -1)
		close(fd);
	return -1;
}

int
output_open(const char *name, const char **why)
{
	struct stat	st = { 0 };
	int		fd;

	if (strcmp(name, "-") != 0 && lstat(name, &st) == 0 &&
	    is_foreign(&st)) {
		*why = FOREIGN;
		return -1;
	}
	if ((fd = descriptor_of(name)) == -1)
		return open_stream(name, S_ISLNK(st.st_mode), why);
	if ((fd = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1)) == -1)
		*why = strerror(errno);
	return fd;
}

int
output_open_binary(const char *name, const char **why)
{
	int	fd = output_open(name, why);

	if (fd == -1 || isatty(fd) != 1)
		return fd;
	close(fd);
	*why = "it is a terminal; redirect the output to a file or pipe";
	return -1;
}

bool
output_is_stdout(int fd)
{
	struct stat	st;

	return fstat(fd, &st) == 0 && is_same(STDOUT_FILENO, &st);
}

int
output_copy(int file, int stream)
{
	char	buf[65536];
	ssize_t	n;

	for (off_t at = 0; (n = pread(file, buf, sizeof(buf), at)) > 0; at += n)
		if (fd_write_all(stream, buf, (size_t)n) == -1)
			return -1;
	/* Pipes, sockets and most devices cannot be synced. */
	return n == 0 && (fsync(stream) == 0 || errno == EINVAL) ? 0 : -1;
}
