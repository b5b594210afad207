/*
 * The files of disco's programs, in the ordinary build and in the static file.
 */
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/program.h"
#include "common/base/util.h"

#ifndef MFD_EXEC
#define MFD_EXEC	0x10U	/* Linux 6.3 */
#endif
#define COPY_CHUNK	(1 << 20)

static const char *static_libraries;
static char static_path[32] = "/proc/self/exe";
static char recorded_path[PATH_MAX];

void
program_set_static(const char *libraries)
{
	static_libraries = libraries;
}

bool
program_is_static(void)
{
	return static_libraries != NULL;
}

/* A file that has been replaced has no name left. */
bool
program_is_replaced(void)
{
	struct stat	st;

	return stat("/proc/self/exe", &st) == 0 && st.st_nlink == 0;
}

/* The path is empty if /proc is not mounted. */
static void
read_path(char path[PATH_MAX])
{
	ssize_t	n = readlink("/proc/self/exe", path, PATH_MAX - 1);

	path[n == -1 ? 0 : n] = '\0';
}

void
program_record_path(void)
{
	static const char	suffix[] = " (deleted)";
	size_t			len;

	read_path(recorded_path);
	len = strlen(recorded_path);
	if (program_is_replaced() && len > strlen(suffix))
		recorded_path[len - strlen(suffix)] = '\0';
}

/* The link in /proc changes when an installer removes or renames the file. */
bool
program_has_successor(void)
{
	char	path[PATH_MAX];

	read_path(path);
	return strcmp(path, recorded_path) != 0 &&
	    access(recorded_path, F_OK) == 0;
}

const char *
program_libraries(void)
{
	return static_libraries;
}

char *
program_path(const char *dir, const char *name)
{
	char	*path;

	/*
	 * This link still leads to the running version after an installer has
	 * replaced the file, so a daemon that restarts matches its parent.
	 */
	if (program_is_static())
		return xstrdup(static_path);
	xasprintf(&path, "%s/%s", dir, name);
	return path;
}

/* Returns the descriptor of an immutable, executable copy, or -1. */
static int
copy_to_memory(int from)
{
	const unsigned	flags = MFD_CLOEXEC | MFD_ALLOW_SEALING;
	ssize_t		n;
	int		fd;

	if ((fd = memfd_create("disco", flags | MFD_EXEC)) == -1 &&
	    (errno != EINVAL || (fd = memfd_create("disco", flags)) == -1))
		return -1;
	while ((n = sendfile(fd, from, NULL, COPY_CHUNK)) > 0)
		;
	if (n == 0 && fcntl(fd, F_ADD_SEALS, F_SEAL_WRITE | F_SEAL_GROW |
	    F_SEAL_SHRINK | F_SEAL_SEAL) == 0)
		return fd;
	close(fd);
	return -1;
}

int
program_share(void)
{
	struct stat	st;
	int		from, copy;

	if (!program_is_static() ||
	    (stat(static_path, &st) == 0 && (st.st_mode & S_IXOTH) != 0))
		return 0;
	if ((from = open(static_path, O_RDONLY | O_CLOEXEC)) == -1)
		return -1;
	copy = copy_to_memory(from);
	close(from);
	if (copy == -1)
		return -1;
	(void)snprintf(static_path, sizeof(static_path), "/proc/self/fd/%d",
	    copy);
	return 0;
}
