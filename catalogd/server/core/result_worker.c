/*
 * The worker process for a result, and the pipe to it.  See result_worker.h.
 *
 * Both ends are the same program, so the pipe carries plain structs: a head,
 * and then the parts whose sizes it gives.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/fork_worker.h"
#include "catalogd/server/core/reply.h"
#include "catalogd/server/core/result_worker.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/net/ev.h"
#include "common/privsep/condition.h"

#define TURN_BYTES	(256 << 10)	/* size of the pipe and of one read */
/* Ticks are counted, so that a pause of the whole host is only one. */
#define TICK_MS		1000
#define STUCK_TICKS	30

enum part { PART_HEAD, PART_ERROR, PART_ROWS, PART_DELTA, PART_BODY, PARTS };

struct head {
	size_t		size[PARTS];
	uint64_t	applied;	/* the rows' applied index */
	bool		body_too_long, delta_too_long, failover, value;
};

struct result_worker {
	struct ev			*ev;
	const struct result_worker_ops	*ops;
	void				*arg;
	pid_t				 pid;
	int				 fd;	/* the pipe; -1 once closed */
	struct ev_io			*io;
	struct worker			*watch;	/* watches for its exit */
	struct ev_timer			*tick;
	unsigned			 idle_ticks;	/* without progress */
	char				 pid_text[16];
	struct head			 head;
	void				*data[PARTS];
	size_t				 part, at;	/* next byte to read */
};

/* ---- the worker ---- */

static int
send_reply(int fd, const struct reply *r, bool value)
{
	struct head	 head;
	const void	*data[PARTS] = {
		&head, r->error, r->listed.item, r->delta.p, r->body.p
	};

	memset(&head, 0, sizeof(head));
	head.size[PART_HEAD] = sizeof(head);
	head.size[PART_ERROR] = r->error != NULL ? strlen(r->error) + 1 : 0;
	if (!r->body.err) {
		head.size[PART_ROWS] = r->listed.n * sizeof(*r->listed.item);
		head.size[PART_DELTA] = r->delta.err ? 0 : r->delta.len;
		head.size[PART_BODY] = r->body.len;
	}
	head.applied = r->listed.applied;
	head.body_too_long = r->body.err;
	head.delta_too_long = r->delta.err;
	head.failover = r->failover;
	head.value = value;
	for (size_t i = 0; i < PARTS; i++)
		if (head.size[i] > 0 &&
		    fd_write_all(fd, data[i], head.size[i]) == -1)
			return -1;
	return 0;
}

/* ---- catalogd ---- */

static void
close_pipe(struct result_worker *w)
{
	if (w->fd == -1)
		return;
	ev_io_free(w->io);
	close(w->fd);
	w->fd = -1;
	for (size_t i = PART_HEAD + 1; i < PARTS; i++)
		free(w->data[i]);
}

static void *
take_part(struct result_worker *w, enum part part)
{
	void	*p = w->data[part];

	w->data[part] = NULL;
	return p;
}

static struct wbuf
take_buffer(struct result_worker *w, enum part part, bool too_long)
{
	return (struct wbuf){ .p = take_part(w, part), .err = too_long,
	    .len = w->head.size[part], .cap = w->head.size[part] };
}

static void
take_reply(struct result_worker *w, struct reply *r)
{
	r->error = take_part(w, PART_ERROR);
	r->listed.item = take_part(w, PART_ROWS);
	r->listed.n = w->head.size[PART_ROWS] / sizeof(*r->listed.item);
	r->listed.applied = w->head.applied;
	r->delta = take_buffer(w, PART_DELTA, w->head.delta_too_long);
	r->body = take_buffer(w, PART_BODY, w->head.body_too_long);
	r->failover = w->head.failover;
}

static void
on_ended(int status, void *arg)
{
	struct result_worker	*w = arg;

	(void)status;
	condition_clear(CONDITION_WORKER_STUCK, w->pid_text);
	w->ops->ended(w, w->arg);
	ev_timer_free(w->tick);
	free(w);
}

static void
finish(struct result_worker *w)
{
	struct reply	r = { 0 };

	if (w->part == PARTS)
		take_reply(w, &r);
	else {
		reply_error(&r, "the process that was building a large "
		    "response %s; the server may be short of memory",
		    w->idle_ticks == STUCK_TICKS ? "is stuck" : "has died");
		log_warnx("%s", r.error);
	}
	close_pipe(w);
	w->watch = worker_watch(w->ev, w->pid, on_ended, w);
	w->ops->built(&r, w->head.value, w->arg);
}

static void
on_tick(void *arg)
{
	struct result_worker	*w = arg;

	if (++w->idle_ticks < STUCK_TICKS) {
		ev_timer_set(w->tick, TICK_MS);
		return;
	}
	condition_set(CONDITION_WORKER_STUCK, w->pid_text, "It made no "
	    "progress for %d seconds.", STUCK_TICKS * TICK_MS / 1000);
	if (w->fd != -1)
		finish(w);
	w->ops->stuck(w->arg);
}

/* Moves on to the next part that is not empty, and allocates it. */
static void
next_part(struct result_worker *w)
{
	w->at = 0;
	while (++w->part < PARTS && w->head.size[w->part] == 0)
		continue;
	if (w->part < PARTS)
		w->data[w->part] = xmalloc(w->head.size[w->part]);
}

static void
on_readable(struct ev_io *io, int fd, int events, void *arg)
{
	struct result_worker	*w = arg;
	size_t			 left = w->head.size[w->part] - w->at;
	ssize_t			 n;

	(void)io;
	(void)events;
	n = read(fd, (uint8_t *)w->data[w->part] + w->at,
	    left < TURN_BYTES ? left : TURN_BYTES);
	if (n == -1 && (errno == EAGAIN || errno == EINTR))
		return;
	w->idle_ticks = 0;
	if (n > 0 && (size_t)n < left)
		w->at += (size_t)n;
	else if (n > 0)
		next_part(w);
	if (n <= 0 || w->part == PARTS)
		finish(w);
}

struct result_worker *
result_worker_start(struct ev *ev, struct reply *r,
    const struct result_worker_ops *ops, void *arg)
{
	struct result_worker	*w;
	int			 fds[2], error;
	pid_t			 pid;

	if (pipe2(fds, O_CLOEXEC) == -1)
		return NULL;
	/* If this fails, the transfer only takes more turns. */
	(void)fcntl(fds[0], F_SETPIPE_SZ, TURN_BYTES);
	if ((pid = fork_alone(&fds[1], 1)) == 0)
		_exit(send_reply(fds[1], r, ops->build(r, arg)) == -1);
	error = errno;
	close(fds[1]);
	if (pid == -1) {
		close(fds[0]);
		errno = error;
		return NULL;
	}
	(void)fd_nonblock(fds[0]);
	w = xcalloc(1, sizeof(*w));
	*w = (struct result_worker){ .ev = ev, .ops = ops, .arg = arg,
	    .pid = pid, .fd = fds[0] };
	w->head.size[PART_HEAD] = sizeof(w->head);
	w->data[PART_HEAD] = &w->head;
	w->io = ev_io_new(ev, w->fd, on_readable, w);
	ev_io_set(w->io, EV_READ);
	(void)snprintf(w->pid_text, sizeof(w->pid_text), "%d", (int)pid);
	w->tick = ev_timer_new(ev, on_tick, w);
	ev_timer_set(w->tick, TICK_MS);
	return w;
}

void
result_worker_free(struct result_worker *w)
{
	if (w == NULL)
		return;
	close_pipe(w);
	worker_forget(w->watch);
	ev_timer_free(w->tick);
	free(w);
}
