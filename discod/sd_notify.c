/*
 * Tells the service manager, as sd_notify(3) does: one datagram.
 */
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "discod/sd_notify.h"

/* Children are not to speak to it: the variable goes. */
char *
notify_init(void)
{
	char	*path = xstrdup(getenv("NOTIFY_SOCKET"));

	(void)unsetenv("NOTIFY_SOCKET");
	return path;
}

uint64_t
notify_keepalive_ms(void)
{
	const char	*timeout_us = getenv("WATCHDOG_USEC");
	const char	*pid = getenv("WATCHDOG_PID");

	if (timeout_us == NULL ||
	    (pid != NULL && strtol(pid, NULL, 10) != getpid()))
		return 0;
	/* A quarter, so that most of the timeout is left for a delay. */
	return strtoull(timeout_us, NULL, 10) / 1000 / 4;
}

void
notify(const char *path, const char *state)
{
	struct sockaddr_un	sun = { .sun_family = AF_UNIX };
	size_t			n;
	int			fd;

	if (path == NULL || (n = strlen(path)) >= sizeof(sun.sun_path))
		return;
	memcpy(sun.sun_path, path, n);
	if (sun.sun_path[0] == '@')		/* the abstract namespace */
		sun.sun_path[0] = '\0';
	fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd == -1 || sendto(fd, state, strlen(state), MSG_NOSIGNAL,
	    (struct sockaddr *)&sun,
	    (socklen_t)(offsetof(struct sockaddr_un, sun_path) + n)) == -1)
		log_warn(
		    "cannot notify the service manager at NOTIFY_SOCKET %s",
		    path);
	if (fd != -1)
		close(fd);
}
