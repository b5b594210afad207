/*
 * Connections to the container engine; see dial.h.
 */
#include <bsd/string.h>
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "discod/engine/dial.h"

#define DOCKER_SOCKET	"/var/run/docker.sock"
#define PODMAN_SOCKET	"/run/podman/podman.sock"
#define DOCKER_PORT	2375

/* Returns the length of the socket address, or 0 if the text is invalid. */
static socklen_t
parse(const char *text, struct sockaddr_storage *to)
{
	struct sockaddr_un	*local = (struct sockaddr_un *)to;
	char			 host[ADDR_TEXT_MAX];
	int			 port;

	memset(to, 0, sizeof(*to));
	if (strncmp(text, "unix:///", 8) == 0) {
		local->sun_family = AF_UNIX;
		return strlcpy(local->sun_path, text + 7,
		    sizeof(local->sun_path)) < sizeof(local->sun_path) ?
		    sizeof(*local) : 0;
	}
	if (strncmp(text, "tcp://", 6) != 0 ||
	    hostport_split(text + 6, host, sizeof(host), &port) == -1 ||
	    addr_parse(strcmp(host, "localhost") == 0 ? "127.0.0.1" : host,
	    port == -1 ? DOCKER_PORT : (uint16_t)port, to) == -1)
		return 0;
	return addr_len(to);
}

bool
engine_address_valid(const char *text)
{
	struct sockaddr_storage	to;

	return parse(text, &to) != 0;
}

/* Never blocks.  Returns a socket that may still be connecting, or -1. */
static int
dial(const char *address, const char **why)
{
	struct sockaddr_storage	to;
	socklen_t		len = parse(address, &to);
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
