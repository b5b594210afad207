/*
 * Passing a descriptor with SCM_RIGHTS.  See fd_pass.h.
 */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/fd_pass.h"

/* This length has no padding, in which the kernel would put a second one. */
#define CONTROL_LEN	CMSG_LEN(sizeof(int))

union control {
	struct cmsghdr	header;
	char		space[CMSG_SPACE(sizeof(int))];
};

ssize_t
fd_send(int sock, const void *data, size_t len, int fd)
{
	union control	control = { .space = { 0 } };
	struct iovec	iov = { .iov_base = (void *)data, .iov_len = len };
	struct msghdr	msg = { .msg_iov = &iov, .msg_iovlen = 1 };

	if (fd != -1) {
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		control.header.cmsg_len = CONTROL_LEN;
		memcpy(CMSG_DATA(&control.header), &fd, sizeof(fd));
		msg.msg_control = &control;
		msg.msg_controllen = sizeof(control);
	}
	return sendmsg(sock, &msg, MSG_NOSIGNAL);
}

ssize_t
fd_receive(int sock, void *data, size_t len, int *fd)
{
	union control	control = { .space = { 0 } };
	struct iovec	iov = { .iov_base = data, .iov_len = len };
	struct msghdr	msg = { .msg_iov = &iov, .msg_iovlen = 1,
			    .msg_control = &control,
			    .msg_controllen = CONTROL_LEN };
	ssize_t		n = recvmsg(sock, &msg, MSG_CMSG_CLOEXEC);

	if (n == -1 || control.header.cmsg_level != SOL_SOCKET ||
	    control.header.cmsg_type != SCM_RIGHTS ||
	    control.header.cmsg_len != CONTROL_LEN)
		return n;
	if (*fd != -1)
		close(*fd);
	memcpy(fd, CMSG_DATA(&control.header), sizeof(*fd));
	return n;
}
