/*
 * Unix sockets that belong to a service; see socket_file.h.
 */
#include <sys/fsuid.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>

#include <bsd/string.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/net/socket_file.h"

#define OWNER_SUFFIX	".owner"
#define SOCKET_TYPE	(SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC)

/* setfsuid() with an invalid ID returns the user that creates files. */
static bool
is_own(const char *path, mode_t type)
{
	struct stat st;

	return lstat(path, &st) == 0 && (st.st_mode & S_IFMT) == type &&
	    st.st_uid == (uid_t)setfsuid((uid_t)-1);
}

static bool
link_says(const char *link, const char *text)
{
	char	 found[PATH_MAX];
	ssize_t	 n = readlink(link, found, sizeof(found));

	return n == (ssize_t)strlen(text) &&
	    memcmp(found, text, (size_t)n) == 0 && is_own(link, S_IFLNK);
}

static bool
is_abandoned(const struct sockaddr_un *address)
{
	const int	 fd = socket(AF_UNIX, SOCKET_TYPE, 0);
	bool		 refused;

	if (fd == -1)
		return false;
	refused = connect(fd, (const struct sockaddr *)address,
	    sizeof(*address)) == -1 && errno == ECONNREFUSED;
	close(fd);
	return refused;
}

/* Makes the path free for the service.  Returns 0 or an errno value. */
static int
claim(const struct sockaddr_un *address, const char *service)
{
	const char	*path = address->sun_path;
	char		 link[sizeof(address->sun_path) + sizeof(OWNER_SUFFIX)];
	char		 owner[PATH_MAX];
	struct stat	 st;
	const bool	 exists = lstat(path, &st) == 0;

	(void)snprintf(link, sizeof(link), "%s" OWNER_SUFFIX, path);
	/* The prefix keeps a name from being the path of a real file. */
	if ((size_t)snprintf(owner, sizeof(owner), "service:%s", service) >=
	    sizeof(owner))
		return ENAMETOOLONG;
	if (!link_says(link, owner)) {
		if (exists)
			return EEXIST;
		return symlink(owner, link) == 0 ? 0 : errno;
	}
	if (!exists)
		return 0;
	if (!is_own(path, S_IFSOCK))
		return EEXIST;
	if (!is_abandoned(address))
		return EADDRINUSE;
	return unlink(path) == 0 ? 0 : errno;
}

int
socket_file_bind(const char *path, unsigned mode, const char *service)
{
	struct sockaddr_un	 address = { .sun_family = AF_UNIX };
	int			 fd, error = ENAMETOOLONG;

	if (strlcpy(address.sun_path, path, sizeof(address.sun_path)) >=
	    sizeof(address.sun_path) ||
	    (error = claim(&address, service)) != 0) {
		errno = error;
		return -1;
	}
	if ((fd = socket(AF_UNIX, SOCKET_TYPE, 0)) == -1)
		return -1;
	/* is_abandoned() must be able to connect. */
	mode = (mode & SOCKET_FILE_MODE_MAX) | S_IRUSR | S_IWUSR;
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
	    fchmodat(AT_FDCWD, path, mode, AT_SYMLINK_NOFOLLOW) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

const char *
socket_file_strerror(int error)
{
	if (error == EEXIST)
		return "the path belongs to another service or program; choose "
		    "another, or remove the file and its " OWNER_SUFFIX " link";
	if (error == EACCES)
		return "the proxy's user cannot write to that directory";
	return strerror(error);
}
