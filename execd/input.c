/*
 * Secrets on a program's standard input.  See input.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/fd_pass.h"
#include "common/base/file.h"
#include "common/base/util.h"
#include "execd/input.h"

struct input {
	struct ev_io	*io;		/* NULL once the socket is closed */
	char		*data;
	size_t		 len, sent;
	int		 fd, passed;
	bool		 requested;
};

static void
input_close(struct input *in)
{
	if (in->io == NULL)
		return;
	ev_io_free(in->io);
	in->io = NULL;
	close(in->fd);
}

/* The process has requested its input, or can take more of it. */
static void
on_ready(struct ev_io *io, int fd, int events, void *arg)
{
	struct input	*in = arg;
	ssize_t		 n;
	char		 c;

	(void)events;
	if (!in->requested) {
		n = recv(fd, &c, 1, 0);
		in->requested = n == 1;
		if (in->requested)
			ev_io_set(io, EV_WRITE);
	} else if ((n = fd_send(fd, in->data + in->sent, in->len - in->sent,
	    in->sent == 0 ? in->passed : -1)) > 0)
		in->sent += (size_t)n;
	if (n == 0 || in->sent == in->len ||
	    (n == -1 && errno != EAGAIN && errno != EINTR))
		input_close(in);
}

struct input *
input_new(struct ev *ev, const void *data, size_t len, int passed, int *fd)
{
	struct input	*in;
	int		 fds[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) == -1)
		return NULL;
	in = xcalloc(1, sizeof(*in));
	in->data = xmemdup_str(data, len);
	in->len = len;
	in->fd = fds[0];
	in->passed = passed;
	(void)fd_nonblock(in->fd);
	in->io = ev_io_new(ev, in->fd, on_ready, in);
	ev_io_set(in->io, EV_READ);
	*fd = fds[1];
	return in;
}

void
input_free(struct input *in)
{
	if (in == NULL)
		return;
	input_close(in);
	explicit_bzero(in->data, in->len);
	free(in->data);
	free(in);
}
