/*
 * A gRPC connection on a socket; see grpc_socket.h.
 */
#include "common/grpc/grpc_socket.h"

/* A connection stops taking messages while this much waits for its socket. */
#define OUTPUT_MAX	((size_t)32 << 10)
/* Each read can queue responses, so a peer that does not read gets few. */
#define INPUT_MAX	((size_t)16 << 10)
#define NEXT_TURN_MS	1	/* lets I/O run first */

static void
flush(void *arg)
{
	struct grpc_socket	*s = arg;
	const uint8_t		*p;
	ssize_t			 n = 1;

	while (stream_queued(s->stream) < OUTPUT_MAX &&
	    (n = grpc_output(s->grpc, &p)) > 0)
		stream_write(s->stream, p, (size_t)n);
	s->full = n > 0;
	if (n == -1) {
		/* The peer still gets the GOAWAY frame. */
		stream_finish(s->stream);
		s->stream = NULL;
		s->closed(NULL, s->arg);
	} else if (!s->full || grpc_control_frames(s->grpc) == 0)
		stream_resume(s->stream);
}

void
grpc_socket_wake(struct grpc_socket *s)
{
	if (!s->full)
		ev_job_set(s->flush);
}

static size_t
on_data(struct stream *stream, const uint8_t *p, size_t n, void *arg)
{
	struct grpc_socket	*s = arg;
	const char		*why;

	if ((why = grpc_input(s->grpc, p, n)) != NULL) {
		s->closed(why, s->arg);
		return n;
	}
	/* Read no more until the responses to this have found room. */
	if (s->full)
		stream_pause(stream);
	grpc_socket_wake(s);
	return n;
}

static void
on_drained(struct stream *stream, void *arg)
{
	struct grpc_socket	*s = arg;

	(void)stream;
	if (s->full)
		ev_timer_set(s->more, NEXT_TURN_MS);
}

static void
on_closed(struct stream *stream, const char *why, void *arg)
{
	struct grpc_socket	*s = arg;

	(void)stream;
	s->closed(why, s->arg);
}

void
grpc_socket_init(struct grpc_socket *s, struct ev *ev, int fd,
    const struct grpc_ops *ops, void (*closed)(const char *, void *), void *arg)
{
	static const struct stream_ops stream_ops = {
		.data = on_data, .drained = on_drained, .closed = on_closed
	};

	*s = (struct grpc_socket){
		.stream = stream_new(ev, fd, &stream_ops, s),
		.grpc = grpc_new(ops, arg),
		.flush = ev_job_new(ev, flush, s),
		.more = ev_timer_new(ev, flush, s),
		.closed = closed, .arg = arg
	};
	stream_limit(s->stream, INPUT_MAX);
}

void
grpc_socket_clear(struct grpc_socket *s)
{
	grpc_free(s->grpc);
	stream_free(s->stream);
	ev_job_free(s->flush);
	ev_timer_free(s->more);
}
