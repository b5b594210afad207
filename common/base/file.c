/*
 * Whole files, read and written at once.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/close_range.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"

/* Reads until the end or past max; the length, or -1. */
static ssize_t
fd_slurp(int fd, char **buf, size_t max)
{
	size_t	 cap = 4096, len = 0;
	ssize_t	 n;

	*buf = xmalloc(cap + 1);
	while ((n = read(fd, *buf + len, cap - len)) != 0) {
		if (n == -1) {
			if (errno == EINTR)
				continue;
			return -1;
		}
		len += (size_t)n;
		if (len > max) {
			errno = EFBIG;
			return -1;
		}
		if (len == cap) {
			cap *= 2;
			*buf = xrealloc(*buf, cap + 1);
		}
	}
	(*buf)[len] = '\0';
	return (ssize_t)len;
}

char *
fd_read(int fd, size_t max, size_t *len)
{
	char	*buf = NULL;
	ssize_t	 n = fd_slurp(fd, &buf, max);
	int	 saved = errno;

	if (n == -1) {
		free(buf);
		errno = saved;
		return NULL;
	}
	if (len != NULL)
		*len = (size_t)n;
	return buf;
}

char *
file_read(const char *path, size_t max, size_t *len)
{
	char	*buf;
	int	 fd, saved;

	if ((fd = open(path, O_RDONLY | O_CLOEXEC)) == -1)
		return NULL;
	buf = fd_read(fd, max, len);
	saved = errno;
	close(fd);
	errno = saved;
	return buf;
}

int
fd_write_all(int fd, const void *data, size_t len)
{
	const char	*p = data;
	ssize_t		 n;

	while (len > 0) {
		n = write(fd, p, len);
		if (n == -1 && errno == EINTR)
			continue;
		if (n <= 0) {
			if (n == 0)
				errno = EIO;
			return -1;
		}
		p += n;
		len -= (size_t)n;
	}
	return 0;
}

/* Under C23, musl 1.2.3 cannot compile a file with both libgen.h and string.h. */
char *
file_dir_of(const char *path)
{
	char	*copy = xstrdup(path);
	char	*dir = xstrdup(dirname(copy));

	free(copy);
	return dir;
}

/* The rename is on disk once the directory is. */
int
file_sync_dir_of(const char *path)
{
	char	*dir = file_dir_of(path);
	int	 fd, rc;

	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	free(dir);
	if (fd == -1)
		return -1;
	rc = fsync(fd);
	close(fd);
	return rc;
}

char *
file_write_temp(const char *path, const void *data, size_t len, unsigned mode)
{
	char	*tmp;
	int	 fd, saved;

	xasprintf(&tmp, "%s.XXXXXX", path);
	if ((fd = mkostemp(tmp, O_CLOEXEC)) == -1) {
		free(tmp);
		return NULL;
	}
	if (fchmod(fd, (mode_t)mode) == -1 ||
	    fd_write_all(fd, data, len) == -1 || fsync(fd) == -1)
		goto fail;
	if (close(fd) == -1) {
		fd = -1;
		goto fail;
	}
	return tmp;
fail:
	saved = errno;
	if (fd != -1)
		close(fd);
	(void)unlink(tmp);
	free(tmp);
	errno = saved;
	return NULL;
}

/* Frees tmp, and removes that file if the rename fails. */
static int
rename_temp(char *tmp, const char *path)
{
	int	 rc = rename(tmp, path), saved = errno;

	if (rc == -1)
		(void)unlink(tmp);
	free(tmp);
	errno = saved;
	return rc;
}

int
file_write_atomic(const char *path, const void *data, size_t len,
    unsigned mode)
{
	char	*tmp = file_write_temp(path, data, len, mode);

	if (tmp == NULL || rename_temp(tmp, path) == -1)
		return -1;
	return file_sync_dir_of(path);
}

static int
open_and_write(const char *path, int flags, unsigned mode, const void *data,
    size_t len)
{
	int	 fd, saved;

	fd = open(path, flags | O_WRONLY | O_NOFOLLOW | O_CLOEXEC, mode);
	if (fd == -1)
		return -1;
	if (fd_write_all(fd, data, len) == 0)
		return close(fd);
	saved = errno;
	close(fd);
	errno = saved;
	return -1;
}

int
file_write_unsynced(const char *path, const void *data, size_t len,
    unsigned mode)
{
	char	*tmp;
	int	 saved;

	xasprintf(&tmp, "%s.new", path);
	if (open_and_write(tmp, O_CREAT | O_TRUNC, mode, data, len) == 0)
		return rename_temp(tmp, path);
	saved = errno;
	(void)unlink(tmp);
	free(tmp);
	errno = saved;
	return -1;
}

int
file_append(const char *path, const void *data, size_t len)
{
	return open_and_write(path, O_APPEND, 0, data, len);
}

int
file_remove(const char *path)
{
	return unlink(path) == -1 ? -1 : file_sync_dir_of(path);
}

int
dir_make(const char *path, unsigned mode)
{
	if (mkdir(path, (mode_t)mode) == -1)
		return errno == EEXIST ? 0 : -1;
	return file_sync_dir_of(path);
}

int
fd_close_range(unsigned first, unsigned last, bool on_exec)
{
	struct dirent	*e;
	unsigned long	 fd;
	DIR		*d;

	if (syscall(SYS_close_range, first, last,
	    on_exec ? CLOSE_RANGE_CLOEXEC : 0) == 0)
		return 0;
	/* The call and its flag need Linux 5.11. */
	if ((d = opendir("/proc/self/fd")) == NULL)
		return -1;
	while ((e = readdir(d)) != NULL) {
		fd = strtoul(e->d_name, NULL, 10);
		if (e->d_name[0] == '.' || fd < first || fd > last ||
		    (int)fd == dirfd(d))
			continue;
		if (on_exec)
			(void)fcntl((int)fd, F_SETFD, FD_CLOEXEC);
		else
			close((int)fd);
	}
	return closedir(d);
}

int
fd_nonblock(int fd)
{
	int	 flags = fcntl(fd, F_GETFL);

	if (flags == -1)
		return -1;
	return fcntl(fd, F_SETFL, flags | O_NONBLOCK);
}
