/*
 * dockd/frames: the engine's streams.  However they are cut into pieces, the
 * result is the same, and every ID is safe in a URL.
 */
#include <stdlib.h>

#include "common/base/util.h"
#include "dockd/frames.h"
#include "dockd/inspect.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static void
on_event(const struct inspect_event *event, void *arg)
{
	uint64_t	*sum = arg;
	const char	*id = event != NULL ? event->id : NULL;

	if (event != NULL && (!inspect_id_valid(id) || event->signal >= 64))
		abort();
	*sum += event != NULL ? event->signal * 2 + event->died : 0;
	*sum = hash_bytes(str_or(id, "?"), strlen(str_or(id, "?")), *sum);
}

static uint64_t
decode(const uint8_t *p, size_t n, size_t piece)
{
	struct frames_output	 frames = { 0 };
	struct wbuf		 line;
	struct tail		 out;
	uint64_t		 sum = 0;
	size_t			 len;

	wb_init(&line, 512);
	tail_init(&out, 64);
	for (size_t at = 0; at < n; at += len) {
		len = n - at < piece ? n - at : piece;
		frames_events(&line, p + at, len, on_event, &sum);
		frames_output(&frames, p + at, len, &out);
	}
	p = tail_bytes(&out, &len);
	sum = hash_bytes(p, len, sum + out.total);
	tail_clear(&out);
	wb_free(&line);
	return sum;
}

int
LLVMFuzzerTestOneInput(const uint8_t *p, size_t n)
{
	if (decode(p, n, n) != decode(p, n, 3))
		abort();
	return 0;
}
