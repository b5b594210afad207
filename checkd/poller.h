/*
 * The work queue of the probes.  Their starts and their I/O wait here, so that
 * owners take turns and one turn of the event loop is bounded.
 *
 * The poller has its own epoll, which the loop watches as one descriptor.  A
 * connection then costs one system call instead of six.
 */
#ifndef CHECKD_POLLER_H
#define CHECKD_POLLER_H

#include "common/base/fair_queue.h"
#include "common/net/ev.h"

/* The loop polls and runs its timers after at most this many calls. */
#define POLLER_STEPS_MAX	64

struct poller;

typedef void poll_fn(void *arg);

/* Embedded in what is watched. */
struct poll_item {
	struct fair_item	 turn;
	poll_fn			*fn;
	void			*arg;
	uint64_t		 owner;
	int			 events; /* EV_READ, EV_WRITE; 0: not added */
};

void poller_item_init(struct poll_item *, const char *owner, poll_fn *,
    void *arg);

struct poller *poller_new(struct ev *);
void poller_free(struct poller *);	/* NULL is fine */
/* Once an item is watched, it is until its descriptor is closed. */
void poller_set(struct poller *, struct poll_item *, int fd, int events);
/* Has the item called once in its owner's turn, never from within this call. */
void poller_queue(struct poller *, struct poll_item *);
/* The same for new work, which waits until its owner has no other. */
void poller_queue_start(struct poller *, struct poll_item *);
/* Before its descriptor is closed: it is not called any more. */
void poller_forget(struct poll_item *);

#endif
