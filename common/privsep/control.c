/*
 * Connections and messages on the control socket.  See control.h.
 */
#include <sys/time.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/base/buf.h"
#include "common/privsep/control.h"

#define MESSAGE_MAX	16384	/* a path and a ticket, or an error */

bool
control_address(struct sockaddr_un *address, const char *dir, const char *name)
{
	*address = (struct sockaddr_un){ .sun_family = AF_UNIX };
	if ((size_t)snprintf(address->sun_path, sizeof(address->sun_path),
	    "%s/%s", dir, name) < sizeof(address->sun_path))
		return true;
	errno = ENAMETOOLONG;
	return false;
}

int
control_connect(const char *dir, const char *name, int type, int timeout_s,
    struct ucred *peer)
{
	const struct timeval limit = { .tv_sec = timeout_s };
	struct sockaddr_un address;
	socklen_t len = sizeof(*peer);
	int fd, error;

	if (!control_address(&address, dir, name) ||
	    (fd = socket(AF_UNIX, type | SOCK_CLOEXEC, 0)) == -1)
		return -1;
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &limit, sizeof(limit));
	if (connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, peer, &len) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

bool
control_send(int fd, struct schema *schema, const void *message)
{
	struct wbuf w;
	bool sent;

	wb_init(&w, 0);
	schema_encode(schema, message, &w);
	sent = send(fd, w.p, w.len, MSG_NOSIGNAL) == (ssize_t)w.len;
	explicit_bzero(w.p, w.len);
	wb_free(&w);
	return sent;
}

bool
control_receive(int fd, struct schema *schema, void *message)
{
	char bytes[MESSAGE_MAX];
	ssize_t n;
	bool ok;

	do
		n = recv(fd, bytes, sizeof(bytes), 0);
	while (n == -1 && errno == EINTR);
	ok = n > 0 &&
	    schema_decode_all(schema, bytes, (size_t)n, message, NULL) == 0;
	explicit_bzero(bytes, sizeof(bytes));
	return ok;
}
