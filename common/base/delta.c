/*
 * See delta.h.  A part is the length of its new bytes (u32), these, and where
 * the old ones begin and how many they are (u32 each).
 */
#include <sys/param.h>
#include <stdlib.h>

#include "common/base/delta.h"
#include "common/base/siphash.h"
#include "common/base/util.h"

/* The unit of the search.  Shorter runs repeat too often in structured text. */
#define BLOCK	64

/* A hash table of where the old version's blocks end.  An empty slot has 0. */
struct blocks {
	const uint8_t	*old;
	uint32_t	*end;
	size_t		 slots;
};

void
delta_put(struct wbuf *w, const void *fresh, size_t n, size_t at, size_t len)
{
	wb_u32(w, (uint32_t)n);
	wb_bytes(w, fresh, n);
	wb_u32(w, (uint32_t)at);
	wb_u32(w, (uint32_t)len);
}

/* Returns the slot that has the block, or else the empty one for it. */
static uint32_t *
blocks_slot(const struct blocks *b, const uint8_t *block)
{
	size_t	i = (size_t)(siphash_private(block, BLOCK) % b->slots);

	while (b->end[i] != 0 &&
	    memcmp(b->old + b->end[i] - BLOCK, block, BLOCK) != 0)
		i = (i + 1) % b->slots;
	return &b->end[i];
}

/* Returns the length of the common prefix, up to max. */
static size_t
common_prefix(const uint8_t *a, const uint8_t *b, size_t max)
{
	size_t	n = 0;

	while (max - n >= BLOCK && memcmp(a + n, b + n, BLOCK) == 0)
		n += BLOCK;
	while (n < max && a[n] == b[n])
		n++;
	return n;
}

void
delta_make(const void *old, size_t old_len, const void *next, size_t len,
    struct wbuf *w)
{
	struct blocks	 b = { .old = old, .slots = 2 * (old_len / BLOCK) + 1 };
	const uint8_t	*p = next;
	size_t		 done = 0, i = 0, at, n;

	if (old_len > UINT32_MAX || len > UINT32_MAX) {
		w->err = true;
		return;
	}
	b.end = xcalloc(b.slots, sizeof(*b.end));
	for (at = 0; old_len - at >= BLOCK; at += BLOCK)
		*blocks_slot(&b, b.old + at) = (uint32_t)(at + BLOCK);
	while (len - i >= BLOCK && !w->err &&
	    (w->max == 0 || i - done <= w->max)) {
		if ((at = *blocks_slot(&b, p + i)) == 0) {
			i++;
			continue;
		}
		for (at -= BLOCK; i > done && at > 0 &&
		    p[i - 1] == b.old[at - 1]; at--)
			i--;
		n = common_prefix(p + i, b.old + at, MIN(len - i, old_len - at));
		delta_put(w, p + done, i - done, at, n);
		done = i += n;
	}
	delta_put(w, p + done, len - done, 0, 0);
	free(b.end);
}

int
delta_apply(const void *old, size_t old_len, const void *delta, size_t len,
    struct wbuf *to)
{
	const uint8_t	*fresh;
	struct rbuf	 r;
	size_t		 n, at;

	rb_init(&r, delta, len);
	while (r.n > 0 && !to->err) {
		n = rb_u32(&r);
		fresh = rb_bytes(&r, n);
		at = rb_u32(&r);
		len = rb_u32(&r);
		if (!rb_ok(&r) || at > old_len || len > old_len - at)
			return -1;
		wb_bytes(to, fresh, n);
		wb_bytes(to, (const uint8_t *)old + at, len);
	}
	return to->err ? -1 : 0;
}
