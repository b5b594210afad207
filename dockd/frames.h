/*
 * Decoders for the engine's two streams: the lines of its events, and the
 * output of a command.  Pure.  Both accept their input in any pieces.
 */
#ifndef DOCKD_FRAMES_H
#define DOCKD_FRAMES_H

#include "common/base/buf.h"
#include "common/base/tailbuf.h"
#include "dockd/inspect.h"

#define EVENT_LINE_MAX	(1u << 20)	/* an event repeats all labels */
#define FRAME_HEAD	8

/* The event is NULL if it was unreadable. */
typedef void event_fn(const struct inspect_event *, void *arg);

/* line holds the unfinished line.  Initialize it with EVENT_LINE_MAX. */
void frames_events(struct wbuf *line, const uint8_t *, size_t, event_fn *,
    void *arg);

/* A zeroed struct is at the start of the output. */
struct frames_output {
	size_t		 left;		/* of the frame's payload */
	size_t		 head_len;
	uint8_t		 head[FRAME_HEAD];
	bool		 raw;		/* the engine sends no frames */
};

/* Adds standard output and standard error to out, without the framing. */
void frames_output(struct frames_output *, const uint8_t *, size_t,
    struct tail *out);

#endif
