/*
 * A test connection to the local port of an upstream; see attempt.h.
 */
#include <sys/socket.h>

#include <errno.h>
#include <poll.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "discoctl/why/attempt.h"

int
attempt_begin(const char *address)
{
	struct sockaddr_storage	 to;
	int			 fd, error;

	if (addr_parse(address, 0, &to) == -1) {
		errno = EINVAL;
		return -1;
	}
	fd = socket(to.ss_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd == -1 || connect(fd, (struct sockaddr *)&to,
	    addr_len(&to)) == 0 || errno == EINPROGRESS)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

enum attempt_result
attempt_wait(int fd, int timeout_ms)
{
	struct pollfd	 p = { .fd = fd, .events = POLLOUT };
	char		 byte;

	if (poll(&p, 1, timeout_ms) != 1)
		return ATTEMPT_PENDING;
	/* If this fails, the read has the reason. */
	(void)shutdown(fd, SHUT_WR);
	p.events = POLLIN;
	if (poll(&p, 1, timeout_ms) != 1)
		return ATTEMPT_PENDING;
	if (recv(fd, &byte, 1, 0) != -1)
		return ATTEMPT_ARRIVED;
	if (errno == EAGAIN || errno == EINTR)
		return ATTEMPT_PENDING;
	return errno == ECONNREFUSED ? ATTEMPT_REFUSED : ATTEMPT_RESET;
}
