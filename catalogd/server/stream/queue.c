/*
 * A subscriber's queue of events.  The head of an event is encoded when it is
 * read, so an item has the same small size whatever its update is.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/stream/queue.h"
#include "common/base/progress.h"
#include "common/base/util.h"

/* An empty queue keeps an array of this many items. */
#define ITEMS_MIN 4

struct queue_item {
	uint64_t	 index;
	struct shared	*update;	/* or NULL */
	uint32_t	 body_len;	/* of the update, or of a whole batch */
	uint8_t		 head;		/* enum event_head */
	uint8_t		 head_len;
};

struct shared *
update_new(const struct wbuf *encoded, size_t *memory)
{
	struct shared	*update;
	struct wbuf	 exact;

	wb_init(&exact, encoded->len);
	wb_bytes(&exact, encoded->p, encoded->len);
	update = shared_new(&exact);
	*memory += sizeof(*update) + update->cap;
	return update;
}

void
update_drop(struct shared *update, size_t *memory)
{
	progress();
	if (update != NULL && update->holders == 1)
		*memory -= sizeof(*update) + update->cap;
	shared_drop(update);
}

static size_t
item_len(const struct queue_item *item)
{
	return item->head_len + (item->update != NULL ? item->update->len : 0);
}

/* Moves the items to the start of a new array, which is NULL if cap is 0. */
static void
move_items(struct event_queue *q, struct queue_item *item, size_t cap)
{
	q->end -= q->first;
	if (item != NULL && q->end > 0)
		memcpy(item, q->item + q->first, q->end * sizeof(*item));
	free(q->item);
	*q->memory = *q->memory - q->cap * sizeof(*item) + cap * sizeof(*item);
	q->item = item;
	q->first = 0;
	q->cap = cap;
}

/* Resizes the array to hold its items, and some more. */
static void
resize(struct event_queue *q)
{
	size_t	cap = (q->end - q->first) * 3 / 2 + ITEMS_MIN;

	move_items(q, xreallocarray(NULL, cap, sizeof(*q->item)), cap);
}

static void
push(struct event_queue *q, enum event_head head, uint64_t index,
    struct shared *update, size_t body_len)
{
	uint8_t			 bytes[EVENT_HEAD_MAX];
	struct queue_item	*item;

	if (q->end == q->cap)
		resize(q);
	item = &q->item[q->end++];
	item->index = index;
	item->update = update != NULL ? shared_hold(update) : NULL;
	item->body_len = (uint32_t)body_len;
	item->head = (uint8_t)head;
	item->head_len = (uint8_t)subscribe_head(head, index, body_len, bytes);
	q->bytes += item_len(item);
}

void
queue_marker(struct event_queue *q, enum event_head head, uint64_t index)
{
	push(q, head, index, NULL, 0);
}

void
queue_updates(struct event_queue *q, uint64_t index,
    struct shared *const *update, size_t n)
{
	uint8_t	head[EVENT_HEAD_MAX];
	size_t	i, len = 0;

	if (n == 1) {
		push(q, HEAD_UPDATE, index, update[0], update[0]->len);
		return;
	}
	for (i = 0; i < n; i++)
		len += update[i]->len + subscribe_head(HEAD_BATCHED_UPDATE,
		    index, update[i]->len, head);
	push(q, HEAD_BATCH, index, NULL, len);
	for (i = 0; i < n; i++)
		push(q, HEAD_BATCHED_UPDATE, index, update[i], update[i]->len);
}

/* Copies from the first item's head, or else from its update. */
static size_t
copy_some(const struct event_queue *q, uint8_t *buf, size_t len)
{
	const struct queue_item	*item = &q->item[q->first];
	uint8_t			 head[EVENT_HEAD_MAX];
	const uint8_t		*from;
	size_t			 n;

	if (q->offset < item->head_len) {
		n = subscribe_head(item->head, item->index, item->body_len,
		    head) - q->offset;
		from = head + q->offset;
	} else {
		n = item_len(item) - q->offset;
		from = item->update->p + (q->offset - item->head_len);
	}
	if (n > len)
		n = len;
	memcpy(buf, from, n);
	return n;
}

size_t
queue_read(struct event_queue *q, uint8_t *buf, size_t len)
{
	size_t	n, done = 0;

	while (done < len && q->first < q->end) {
		n = copy_some(q, buf + done, len - done);
		done += n;
		q->offset += n;
		if (q->offset == item_len(&q->item[q->first])) {
			update_drop(q->item[q->first++].update, q->memory);
			q->offset = 0;
		}
	}
	q->bytes -= done;
	if (q->first == q->end && q->cap > ITEMS_MIN)
		move_items(q, NULL, 0);
	else if (q->first == q->end)
		q->first = q->end = 0;
	return done;
}

/* Drops the items from that position on. */
static void
drop_from(struct event_queue *q, size_t at)
{
	while (q->end > at) {
		q->end--;
		q->bytes -= item_len(&q->item[q->end]);
		update_drop(q->item[q->end].update, q->memory);
	}
	if (q->first == q->end)
		move_items(q, NULL, 0);
	else
		resize(q);
}

void
queue_truncate(struct event_queue *q)
{
	size_t	at = q->first + (q->offset > 0);

	while (at < q->end && q->item[at].head == HEAD_BATCHED_UPDATE)
		at++;
	drop_from(q, at);
}

void
queue_clear(struct event_queue *q)
{
	q->bytes += q->offset;
	q->offset = 0;
	drop_from(q, q->first);
}
