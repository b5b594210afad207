/*
 * Decoders for the engine's streams; see frames.h.
 */
#include "dockd/frames.h"

#define STREAM_MAX	3	/* a frame begins with its stream's number */

static void
end_line(struct wbuf *line, event_fn *fn, void *arg)
{
	struct inspect_event	 change;
	struct json		*event = NULL;
	char			 why[128];

	if (!line->err && line->len == 0)
		return;
	if (!line->err)
		event = json_parse((const char *)line->p, line->len, why,
		    sizeof(why));
	if (event == NULL)
		fn(NULL, arg);
	else if (inspect_event(event, &change))
		fn(&change, arg);
	json_free(event);
	wb_reset(line);
}

void
frames_events(struct wbuf *line, const uint8_t *p, size_t n, event_fn *fn,
    void *arg)
{
	const uint8_t	*end;

	while (n > 0 && (end = memchr(p, '\n', n)) != NULL) {
		wb_bytes(line, p, (size_t)(end - p));
		end_line(line, fn, arg);
		n -= (size_t)(end - p) + 1;
		p = end + 1;
	}
	wb_bytes(line, p, n);
}

/* The head ends with the length of the payload. */
static void
add_to_head(struct frames_output *f, uint8_t byte)
{
	struct rbuf	 r;

	f->head[f->head_len++] = byte;
	if (f->head_len < FRAME_HEAD)
		return;
	rb_init(&r, f->head + 4, 4);
	f->left = rb_u32(&r);
	f->head_len = 0;
}

void
frames_output(struct frames_output *f, const uint8_t *p, size_t n,
    struct tail *out)
{
	size_t	 taken;

	for (; n > 0; p += taken, n -= taken) {
		if (f->left == 0 && f->head_len == 0 && *p > STREAM_MAX)
			f->raw = true;
		if (f->raw) {
			taken = n;
			tail_add(out, p, n);
		} else if (f->left > 0) {
			taken = n < f->left ? n : f->left;
			f->left -= taken;
			tail_add(out, p, taken);
		} else {
			taken = 1;
			add_to_head(f, *p);
		}
	}
}
