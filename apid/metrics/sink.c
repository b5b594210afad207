/*
 * The queue and the socket of one collector.  See sink.h.
 */
#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "apid/metrics/sink.h"
#include "common/base/buf.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"

#define UDP_PACKET	1400	/* avoids fragments */
#define LOCAL_PACKET	8192	/* the buffer of Datadog's agent */
#define QUEUE_MAX	(256u << 10)
#define FLUSH_MS	100
#define WARN_MS		600000

struct metric_sink {
	struct ev	*ev;
	struct ev_timer	*flush;
	char		*address;
	int		 fd;		/* or -1 */
	int		 spare;		/* UDP until a stream works, or -1 */
	bool		 stream;
	bool		 failed;
	bool		 full;		/* only the timer tries again */
	size_t		 packet_max;
	struct wbuf	 lines;
	uint64_t	 warn_ms;	/* no warning before this */
};

/* Sends the queue from an offset, or as many whole lines as a datagram holds. */
static ssize_t
send_from(const struct metric_sink *s, int fd, size_t offset)
{
	const uint8_t	*p = s->lines.p + offset, *end;
	size_t		 len = s->lines.len - offset;

	if ((!s->stream || fd == s->spare) && len > s->packet_max) {
		if ((end = memrchr(p, '\n', s->packet_max)) == NULL)
			end = memchr(p, '\n', len);
		if (end != NULL)
			len = (size_t)(end - p) + 1;
	}
	return send(fd, p, len, MSG_DONTWAIT | MSG_NOSIGNAL);
}

/* Empties the queue, through the spare socket if that works. */
static void
give_up_lines(struct metric_sink *s)
{
	size_t	done = 0;
	ssize_t	n;

	while (s->spare != -1 && done < s->lines.len &&
	    (n = send_from(s, s->spare, done)) > 0)
		done += (size_t)n;
	wb_reset(&s->lines);
}

static void
set_spare(struct metric_sink *s, int fd)
{
	if (s->spare != -1)
		close(s->spare);
	s->spare = fd;
}

void
metric_sink_report(struct metric_sink *s, const char *why)
{
	if (s->fd == -1)
		give_up_lines(s);
	condition_set(CONDITION_COLLECTOR_UNREACHABLE, s->address,
	    "The last attempt failed with: %s.", why);
	if (ev_now(s->ev) < s->warn_ms)
		return;
	s->warn_ms = ev_now(s->ev) + WARN_MS;
	log_warnx("telemetry: cannot send metrics to %s: %s; will retry",
	    s->address, why);
}

/* A datagram socket may work again when its collector is back. */
static void
fail(struct metric_sink *s, const char *why)
{
	if (s->stream) {
		close(s->fd);
		s->fd = -1;
	}
	s->failed = true;
	give_up_lines(s);
	metric_sink_report(s, why);
}

static void
flush(void *arg)
{
	struct metric_sink	*s = arg;
	struct wbuf		*w = &s->lines;
	size_t			 done = 0;
	ssize_t			 n;

	s->full = false;
	while (s->fd != -1 && done < w->len && !s->full) {
		if ((n = send_from(s, s->fd, done)) >= 0)
			done += (size_t)n;
		else if (errno == EAGAIN || errno == ENOBUFS || errno == EINTR)
			s->full = true;
		else {
			fail(s, strerror(errno));
			return;
		}
	}
	if (done > 0) {
		memmove(w->p, w->p + done, w->len - done);
		w->len -= done;
		set_spare(s, -1);
	}
	if (s->spare != -1)
		give_up_lines(s);
	if (s->full)
		ev_timer_set(s->flush, FLUSH_MS);
}

void
metric_sink_put(struct metric_sink *s, const void *line, size_t len)
{
	if (s->lines.len + len > QUEUE_MAX) {
		if (s->fd != -1)
			metric_sink_report(s, "it does not read fast enough");
		return;
	}
	if (!s->full && s->lines.len + len > s->packet_max)
		flush(s);
	wb_bytes(&s->lines, line, len);
	if (!ev_timer_pending(s->flush))
		ev_timer_set(s->flush, FLUSH_MS);
}

static int
socket_option(int fd, int name)
{
	int		value = 0;
	socklen_t	len = sizeof(value);

	(void)getsockopt(fd, SOL_SOCKET, name, &value, &len);
	return value;
}

void
metric_sink_connect(struct metric_sink *s, int fd)
{
	s->packet_max = socket_option(fd, SO_DOMAIN) == AF_UNIX ? LOCAL_PACKET :
	    UDP_PACKET;
	if (s->stream && socket_option(fd, SO_TYPE) != SOCK_STREAM) {
		set_spare(s, fd);
		return;
	}
	if (s->fd != -1) {
		close(s->fd);
		/* The queue of a stream can start in the middle of a line. */
		if (s->stream)
			wb_reset(&s->lines);
	}
	s->fd = fd;
	s->failed = false;
	flush(s);
}

bool
metric_sink_failed(const struct metric_sink *s)
{
	return s->failed;
}

struct metric_sink *
metric_sink_new(struct ev *ev, const char *address, bool stream)
{
	struct metric_sink	*s = xcalloc(1, sizeof(*s));

	s->ev = ev;
	s->flush = ev_timer_new(ev, flush, s);
	s->address = xstrdup(address);
	s->fd = s->spare = -1;
	s->stream = stream;
	s->failed = true;
	wb_init(&s->lines, 0);
	return s;
}
