/*
 * The record of a failed start.  See failed_start.h.
 */
#include <sys/socket.h>

#include <fcntl.h>
#include <glob.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/util.h"
#include "common/privsep/failed_start.h"

#ifndef SO_NETNS_COOKIE
#define SO_NETNS_COOKIE	71
#endif
#define REASON_MAX	4096
/* The directory and the network; the user's ID follows. */
#define RECORD_PREFIX	"%s/disco.failed.%llu."

/* A unit with PrivateTmp still shares the first one. */
static const char *const directories[] = { "/dev/shm", "/tmp" };

/* Each network namespace can have an agent.  Before Linux 5.14, all are 0. */
static unsigned long long
network_id(void)
{
	uint64_t id = 0;
	socklen_t len = sizeof(id);
	int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	if (fd != -1) {
		(void)getsockopt(fd, SOL_SOCKET, SO_NETNS_COOKIE, &id, &len);
		close(fd);
	}
	return id;
}

void
failed_start_write(const char *reason)
{
	char *path;
	int fd;

	for (size_t i = 0; i < NELEM(directories); i++) {
		xasprintf(&path, RECORD_PREFIX "%lu", directories[i],
		    network_id(), (unsigned long)geteuid());
		(void)unlink(path);
		if (reason != NULL && (fd = open(path, O_WRONLY | O_CREAT |
		    O_EXCL | O_CLOEXEC, 0600)) != -1) {
			(void)fd_write_all(fd, reason, strlen(reason));
			close(fd);
			reason = NULL;
		}
		free(path);
	}
}

/* Replaces the reason if the file is a newer record. */
static void
read_newer(const char *path, char **reason, struct stat *newest)
{
	char text[REASON_MAX];
	struct stat st;
	ssize_t len;
	int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);

	if (fd == -1)
		return;
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) && st.st_nlink == 1 &&
	    (geteuid() == 0 || st.st_uid == geteuid()) &&
	    (*reason == NULL || st.st_ctime > newest->st_ctime) &&
	    (len = read(fd, text, sizeof(text))) > 0) {
		free(*reason);
		*reason = xstrndup(text, (size_t)len);
		*newest = st;
	}
	close(fd);
}

char *
failed_start_read(struct stat *st)
{
	char *pattern, *reason = NULL;
	glob_t found;

	for (size_t i = 0; i < NELEM(directories); i++) {
		xasprintf(&pattern, RECORD_PREFIX "*", directories[i],
		    network_id());
		if (glob(pattern, 0, NULL, &found) == 0) {
			for (size_t j = 0; j < found.gl_pathc; j++)
				read_newer(found.gl_pathv[j], &reason, st);
			globfree(&found);
		}
		free(pattern);
	}
	return reason;
}
