/*
 * See delta.h.  A part is the length of its new bytes (u32), these, and where
 * the old ones begin and how many they are (u32 each).
 */
#include "common/base/delta.h"

void
delta_put(struct wbuf *w, const void *fresh, size_t n, size_t at, size_t len)
{
	wb_u32(w, (uint32_t)n);
	wb_bytes(w, fresh, n);
	wb_u32(w, (uint32_t)at);
	wb_u32(w, (uint32_t)len);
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
