/*
 * Accepting connections: see acceptor.h.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/net/acceptor.h"
#include "common/base/log.h"
#include "common/base/util.h"

#define ACCEPTS_PER_TURN 64
#define ACCEPT_PAUSE_MS	100		/* after "too many open files" */
#define ACCEPT_WARN_MS	60000		/* between two lines about it */

struct acceptor {
	struct ev	*ev;
	struct ev_io	*io;
	struct ev_timer	*timer;
	int		 fd;
	acceptor_fn	*fn;
	void		*arg;
	bool		 freed, busy;
	uint64_t	 warned_ms;	/* 0: never */
};

static void
acceptor_again(void *arg)
{
	struct acceptor	*a = arg;

	ev_io_set(a->io, EV_READ);
}

/* They wait in the backlog; asking at once would spin. */
static void
acceptor_pause(struct acceptor *a)
{
	uint64_t	 now = ev_now(a->ev);

	if (a->warned_ms == 0 || now - a->warned_ms >= ACCEPT_WARN_MS) {
		a->warned_ms = now;
		log_warn("cannot accept new connections (will retry)");
	}
	ev_io_set(a->io, 0);
	ev_timer_set(a->timer, ACCEPT_PAUSE_MS);
}

/* False: none left for now. */
static bool
accept_one(struct acceptor *a)
{
	struct sockaddr_storage	ss;
	socklen_t		len = sizeof(ss);
	int			fd;

	memset(&ss, 0, sizeof(ss));
	fd = accept4(a->fd, (struct sockaddr *)&ss, &len,
	    SOCK_NONBLOCK | SOCK_CLOEXEC);
	if (fd != -1) {
		a->fn(fd, &ss, a->arg);
		return true;
	}
	switch (errno) {
	case EAGAIN:
		return false;
	case EMFILE:
	case ENFILE:
	case ENOBUFS:
	case ENOMEM:
		acceptor_pause(a);
		return false;
	default:
		/* accept(2): errors of the connection itself; try the next. */
		return true;
	}
}

static void
on_accept(struct ev_io *io, int fd, int events, void *arg)
{
	struct acceptor	*a = arg;
	int		 i;

	(void)io;
	(void)fd;
	(void)events;
	a->busy = true;
	for (i = 0; i < ACCEPTS_PER_TURN && !a->freed; i++)
		if (!accept_one(a))
			break;
	a->busy = false;
	if (a->freed)
		free(a);
}

int
acceptor_bind(const struct sockaddr_storage *ss)
{
	int	fd, error, one = 1;

	fd = socket(ss->ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    0);
	if (fd == -1)
		return -1;
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one)) == 0 &&
	    bind(fd, (const struct sockaddr *)ss, addr_len(ss)) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

int
acceptor_socket(const struct sockaddr_storage *ss)
{
	int	fd = acceptor_bind(ss), error;

	if (fd == -1 || listen(fd, SOMAXCONN) == 0)
		return fd;
	error = errno;
	close(fd);
	errno = error;
	return -1;
}

struct acceptor *
acceptor_new(struct ev *ev, int fd, acceptor_fn *fn, void *arg)
{
	struct acceptor	*a = xcalloc(1, sizeof(*a));

	a->ev = ev;
	a->fd = fd;
	a->fn = fn;
	a->arg = arg;
	a->io = ev_io_new(ev, fd, on_accept, a);
	a->timer = ev_timer_new(ev, acceptor_again, a);
	ev_io_set(a->io, EV_READ);
	return a;
}

void
acceptor_free(struct acceptor *a)
{
	if (a == NULL || a->freed)
		return;
	a->freed = true;
	ev_io_free(a->io);
	ev_timer_free(a->timer);
	if (!a->busy)
		free(a);
}
