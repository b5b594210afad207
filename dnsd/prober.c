/*
 * The I/O of the probes of hosts; see prober.h.
 */
#include <poll.h>
#include <stdlib.h>

#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/net/tcp_probe.h"
#include "dnsd/prober.h"

struct prober {
	struct ev		*ev;
	struct reach		*reach;
	struct prober_ops	 ops;
	void			*arg;
	struct ev_timer		*timer;
	struct ev_job		*job;
	bool			 closing;
	/* These are indexed by the ids below `used`. */
	unsigned		 used;
	struct pollfd		 socket[REACH_OPEN_MAX];	/* fd -1: none */
	struct ev_io		*io[REACH_OPEN_MAX];
	/* The probe was answered within connect(), and has no socket. */
	bool			 refused[REACH_OPEN_MAX];
};

static void
on_writable(struct ev_io *, int, int, void *arg)
{
	ev_job_set(((struct prober *)arg)->job);
}

static bool
on_begin(unsigned id, const struct in6_addr *a, uint16_t port, void *arg)
{
	struct prober		*p = arg;
	struct sockaddr_storage	 to;
	enum tcp_probe_result	 failure = TCP_PROBE_SILENT;
	int			 fd;

	(void)addr_from_bytes(a->s6_addr, sizeof(*a), port, &to);
	if ((fd = tcp_probe_begin(&to, &failure)) != -1) {
		p->io[id] = ev_io_new(p->ev, fd, on_writable, p);
		ev_io_set(p->io[id], EV_WRITE);
	} else if (failure == TCP_PROBE_NOT_SENT)
		return false;
	while (p->used <= id)
		p->socket[p->used++].fd = -1;
	p->socket[id] = (struct pollfd){ .fd = fd, .events = POLLOUT };
	p->refused[id] = failure == TCP_PROBE_REFUSED;
	return true;
}

static enum tcp_probe_result
close_socket(struct prober *p, unsigned id)
{
	const int	fd = p->socket[id].fd;
	const bool	refused = p->refused[id];

	ev_io_free(p->io[id]);
	p->io[id] = NULL;
	p->socket[id] = (struct pollfd){ .fd = -1 };
	p->refused[id] = false;
	if (fd != -1)
		return tcp_probe_end(fd);
	return refused ? TCP_PROBE_REFUSED : TCP_PROBE_SILENT;
}

static void
on_end(unsigned id, void *arg)
{
	(void)close_socket(arg, id);
}

/* It asks the kernel, because a timer can come before the loop's events. */
static void
collect_results(struct prober *p, uint64_t now)
{
	enum tcp_probe_result	result;

	while (p->used > 0 && p->socket[p->used - 1].fd == -1 &&
	    !p->refused[p->used - 1])
		p->used--;
	if (p->used == 0 || poll(p->socket, p->used, 0) == -1)
		return;
	for (unsigned id = 0; id < p->used; id++) {
		if (p->socket[id].revents == 0 && !p->refused[id])
			continue;
		result = close_socket(p, id);
		if (result == TCP_PROBE_OPEN || result == TCP_PROBE_REFUSED)
			reach_answered(p->reach, id, now);
		else
			reach_failed(p->reach, id, result == TCP_PROBE_NOT_SENT);
	}
}

static void
run(void *arg)
{
	struct prober	*p = arg;
	uint64_t	 now, at;

	ev_update_now(p->ev);
	now = ev_now(p->ev);
	collect_results(p, now);
	if ((at = reach_run(p->reach, now)) == REACH_NEVER)
		ev_timer_stop(p->timer);
	else
		ev_timer_set(p->timer, at - now);
}

static void
on_wake(void *arg)
{
	ev_job_set(((struct prober *)arg)->job);
}

static void
on_changed(const struct in6_addr *host, bool lost, void *arg)
{
	const struct prober	*p = arg;

	if (!p->closing)
		p->ops.changed(host, lost, p->arg);
}

static void
on_delegate(const struct reach_target *t, void *arg)
{
	const struct prober	*p = arg;

	p->ops.delegate(t, p->arg);
}

struct prober *
prober_new(struct ev *ev, const struct prober_ops *ops, void *arg, uint64_t seed)
{
	struct prober		*p = xcalloc(1, sizeof(*p));
	const struct reach_ops	 core = {
		.begin = on_begin, .end = on_end, .wake = on_wake,
		.changed = on_changed,
		.delegate = ops->delegate != NULL ? on_delegate : NULL
	};

	p->ev = ev;
	p->ops = *ops;
	p->arg = arg;
	p->reach = reach_new(&core, p, seed);
	p->timer = ev_timer_new(ev, run, p);
	p->job = ev_job_new(ev, run, p);
	return p;
}

void
prober_free(struct prober *p)
{
	if (p == NULL)
		return;
	p->closing = true;
	reach_free(p->reach);
	ev_timer_free(p->timer);
	ev_job_free(p->job);
	free(p);
}

struct reach *
prober_reach(struct prober *p)
{
	return p->reach;
}
