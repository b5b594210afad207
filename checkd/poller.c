/*
 * The work queue of the probes.  Its epoll is level-triggered.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

#include "checkd/poller.h"
#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/log.h"
#include "common/base/util.h"

/* epoll rotates through the ready descriptors, so a few turns find them all. */
#define BATCH		1024
#define SHARE_NS	((uint64_t)NS_PER_MS * 5)

struct poller {
	int			 fd;
	struct ev_io		*io;
	struct fair_queue	*ready;
	struct ev_job		*job;
	struct ev_timer		*next_turn;	/* set when a share is used up */
};

static void
run_share(void *arg)
{
	struct poller		*p = arg;
	struct fair_item	*turn;
	struct poll_item	*item;
	uint64_t		 end_ns = ev_hrtime() + SHARE_NS;
	unsigned		 steps = 0;

	while ((turn = fair_queue_take(p->ready)) != NULL) {
		item = turn->arg;
		item->fn(item->arg);
		if (++steps == POLLER_STEPS_MAX || ev_hrtime() >= end_ns) {
			ev_timer_set(p->next_turn, 0);
			return;
		}
	}
}

static void
wake(void *arg)
{
	struct poller	*p = arg;

	if (!ev_timer_pending(p->next_turn))
		ev_job_set(p->job);
}

void
poller_item_init(struct poll_item *item, const char *owner, poll_fn *fn,
    void *arg)
{
	*item = (struct poll_item){
		.turn.arg = item, .fn = fn, .arg = arg,
		.owner = hash_bytes(owner, strlen(owner), 0)
	};
}

void
poller_queue(struct poller *p, struct poll_item *item)
{
	if (item->turn.client == NULL)
		fair_queue_append(p->ready, item->owner, &item->turn);
	wake(p);
}

void
poller_queue_start(struct poller *p, struct poll_item *item)
{
	if (item->turn.client == NULL)
		fair_queue_append_member(p->ready, item->owner, "new",
		    &item->turn);
	wake(p);
}

static void
on_ready(struct ev_io *io, int fd, int events, void *arg)
{
	struct epoll_event	 batch[BATCH];
	int			 n = epoll_wait(fd, batch, BATCH, 0);

	(void)io;
	(void)events;
	for (int i = 0; i < n; i++)
		poller_queue(arg, batch[i].data.ptr);
}

struct poller *
poller_new(struct ev *ev)
{
	struct poller	*p = xcalloc(1, sizeof(*p));

	if ((p->fd = epoll_create1(EPOLL_CLOEXEC)) == -1)
		fatal("epoll");
	p->io = ev_io_new(ev, p->fd, on_ready, p);
	ev_io_set(p->io, EV_READ);
	p->ready = limit_turns_new(LIMIT_check_work);
	p->job = ev_job_new(ev, run_share, p);
	p->next_turn = ev_timer_new(ev, wake, p);
	return p;
}

void
poller_free(struct poller *p)
{
	if (p == NULL)
		return;
	ev_io_free(p->io);
	ev_job_free(p->job);
	ev_timer_free(p->next_turn);
	fair_queue_free(p->ready);
	close(p->fd);
	free(p);
}

void
poller_set(struct poller *p, struct poll_item *item, int fd, int events)
{
	struct epoll_event	 e = { .data.ptr = item };

	if (item->events == events || events == 0)
		return;
	if (events & EV_READ)
		e.events |= EPOLLIN;
	if (events & EV_WRITE)
		e.events |= EPOLLOUT;
	if (epoll_ctl(p->fd, item->events == 0 ? EPOLL_CTL_ADD :
	    EPOLL_CTL_MOD, fd, &e) == -1)
		fatal("epoll: descriptor %d", fd);
	item->events = events;
}

void
poller_forget(struct poll_item *item)
{
	fair_queue_remove(&item->turn);
	item->events = 0;
}
