/*
 * The events that one subscriber has not read yet.  A queue holds references to
 * encoded updates, which all queues share.
 */
#ifndef CATALOGD_SERVER_STREAM_QUEUE_H
#define CATALOGD_SERVER_STREAM_QUEUE_H

#include "common/base/refbuf.h"
#include "common/subscribe/subscribe.h"

/*
 * Returns a copy of an encoded update.  It is counted in *memory until the last
 * reference goes with update_drop(), which accepts NULL.
 */
struct shared *update_new(const struct wbuf *, size_t *memory);
void update_drop(struct shared *, size_t *memory);

/* Start with a zeroed struct, and set memory. */
struct event_queue {
	size_t			*memory;	/* counts the array of items */
	struct queue_item	*item;
	size_t			 first, end, cap;
	size_t			 offset;	/* read of the first item */
	size_t			 bytes;		/* unread, of all items */
};

/* Appends one message.  A queue takes references of its own to updates. */
void queue_marker(struct event_queue *, enum event_head, uint64_t index);
/* Any number of updates other than one becomes a batch. */
void queue_updates(struct event_queue *, uint64_t index,
    struct shared *const *, size_t n);
/* Moves up to len bytes into buf, and returns their number. */
size_t queue_read(struct event_queue *, uint8_t *buf, size_t len);
/* Drops all messages of which nothing has been read. */
void queue_truncate(struct event_queue *);
/* Drops everything, including the rest of a partly read message. */
void queue_clear(struct event_queue *);

#endif
