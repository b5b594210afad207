/*
 * Any bytes as a difference to some: the first says how many of those that
 * follow are the old ones.  What comes out is within its limit, and is whole:
 * one new byte more makes it that much longer.  The same bytes are also two
 * versions, and their delta must turn the first into the second.
 */
#include <stdlib.h>

#include "common/base/delta.h"

#define RESULT_MAX 65536

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
round_trip(const uint8_t *old, size_t old_len, const uint8_t *next, size_t len)
{
	struct wbuf	d, to;

	wb_init(&d, 0);
	wb_init(&to, 0);
	delta_make(old, old_len, next, len, &d);
	if (delta_apply(old, old_len, d.p, d.len, &to) == -1 || to.len != len ||
	    (len > 0 && memcmp(to.p, next, len) != 0))
		abort();
	wb_free(&to);
	wb_free(&d);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct wbuf	 d, to;
	size_t		 len, n;

	if (size == 0 || (size_t)data[0] > size - 1)
		return 0;
	n = *data++;
	round_trip(data, n, data + n, size - 1 - n);
	round_trip(data, size - 1, data + n, size - 1 - n);
	wb_init(&d, 0);
	wb_init(&to, RESULT_MAX);
	wb_bytes(&d, data + n, size - 1 - n);
	if (delta_apply(data, n, d.p, d.len, &to) == 0) {
		len = to.len;
		wb_reset(&to);
		delta_put(&d, "x", 1, n, 0);
		if (len > RESULT_MAX || (len < RESULT_MAX &&
		    (delta_apply(data, n, d.p, d.len, &to) == -1 ||
		    to.len != len + 1 || to.p[len] != 'x')))
			abort();
	}
	wb_free(&to);
	wb_free(&d);
	return 0;
}
