/*
 * Connections to the container engine; see engine_dial.h.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "discod/config/engine_address.h"
#include "discod/engine_dial.h"

#define DOCKER_SOCKET	"/var/run/docker.sock"
#define PODMAN_SOCKET	"/run/podman/podman.sock"

/* Never blocks.  Returns a socket that may still be connecting, or -1. */
static int
dial(const char *address, const char **why)
{
	struct sockaddr_storage	to;
	socklen_t		len = engine_address_parse(address, &to);
	int			fd;

	if (len == 0) {
		*why = "unsupported address; " ENGINE_ADDRESS_HINT;
		return -1;
	}
	fd = socket(to.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    0);
	if (fd != -1 && (connect(fd, (struct sockaddr *)&to, len) == 0 ||
	    errno == EINPROGRESS))
		return fd;
	*why = strerror(errno);
	if (fd != -1)
		close(fd);
	return -1;
}

void
engine_dial(const char *address, const struct imsg *m)
{
	const char	*why = "";
	char		 text[512];
	int		 fd;

	/* An engine that is only busy or down is not replaced by the other. */
	if (address == NULL)
		address = access(DOCKER_SOCKET, F_OK) == -1 &&
		    access(PODMAN_SOCKET, F_OK) == 0 ?
		    "unix://" PODMAN_SOCKET : "unix://" DOCKER_SOCKET;
	if ((fd = dial(address, &why)) != -1) {
		ipc_send(m->link, IMSG_ENGINE_DIALED, m->id, NULL, 0, fd);
		return;
	}
	(void)snprintf(text, sizeof(text), "cannot connect to %s: %s", address,
	    why);
	ipc_send(m->link, IMSG_ENGINE_FAILED, m->id, text, strlen(text), -1);
}
