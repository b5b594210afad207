/*
 * The life of a buffered connection: connecting, the handshake of its layer,
 * deadlines, and who owns it.
 */
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <string.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/net/stream_int.h"
#include "common/base/util.h"

/* of a layer in one turn */
/* stream_finish() without a deadline */
#define DRAIN_MS	2000		/* after a handshake that failed */
/* stream_keep_alive(): a peer that vanished is noticed within a minute. */
#define ALIVE_IDLE_S	30
#define ALIVE_EVERY_S	10
#define ALIVE_TIMES	3
#define STATE_CLOSE	7		/* TCP_CLOSE, which linux/tcp.h lacks */

static void
finish_connect(struct stream *s)
{
	socklen_t	len = sizeof(int);
	int		err = 0;

	if (getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &err, &len) == -1)
		err = errno;
	if (err != 0) {
		if (err == ETIMEDOUT)
			s->cause = STREAM_TIMED_OUT;
		stream_end(s, strerror(err));
		return;
	}
	s->connecting = false;
	if (s->timer != NULL)
		ev_timer_stop(s->timer);
	if (s->ops->connected != NULL && !s->finishing)
		s->ops->connected(s, s->arg);
	if (stream_alive(s) && s->shut && stream_queued(s) == 0 && !s->shaking)
		stream_half_close(s);
}

/*
 * The handshake has failed, and the layer has told the peer why.  To close now
 * would take that back: when there are bytes that nobody read the kernel sends a
 * reset, at which the peer looks no further.  So they are read first.
 */
static void
drain(struct stream *s)
{
	uint8_t	buf[4096];
	ssize_t	n;

	do
		n = recv(s->fd, buf, sizeof(buf), MSG_DONTWAIT);
	while (n == -1 && errno == EINTR);
	if (n == 0 || (n == -1 && errno != EAGAIN))
		stream_end(s, s->lost);
}

static void
handshake_failed(struct stream *s)
{
	s->lost = stream_failed(s);
	s->rd_wants = EV_READ;
	/* The side that closes first keeps its port in TIME_WAIT. */
	if (!s->resets)
		shutdown(s->fd, SHUT_WR);
	stream_deadline(s, DRAIN_MS);
	drain(s);
}

static void
handshake_step(struct stream *s)
{
	int	n = s->layer->handshake(s->layer_arg);

	if (n == LAYER_READ || n == LAYER_WRITE) {
		s->rd_wants = stream_wanted(n);
		return;
	}
	if (n < 0) {
		handshake_failed(s);
		return;
	}
	s->shaking = false;
	s->rd_wants = EV_READ;
	if (!s->finishing)
		s->secured(s, s->arg);
	if (!stream_alive(s))
		return;
	if (s->shut && stream_queued(s) == 0)
		stream_half_close(s);
	/* Bytes may have come with the end of the handshake. */
	s->more = true;
	ev_job_set(s->job);
}

static void
on_handshake_due(void *arg)
{
	struct stream	*s = arg;

	stream_enter(s);
	handshake_step(s);
	stream_leave(s);
}

static void
handshake(struct stream *s)
{
	if (s->lost != NULL)
		drain(s);
	else if (s->handshakes != NULL)
		handshake_wait(s->handshakes, &s->handshake);
	else
		handshake_step(s);
}

static void
hung_up(struct stream *s)
{
	stream_fn	*fn = s->on_hangup;

	s->on_hangup = NULL;
	fn(s, s->arg);
}

static void
on_io(struct ev_io *io, int fd, int events, void *arg)
{
	struct stream	*s = arg;

	(void)io;
	(void)fd;
	stream_enter(s);
	if (s->connecting)
		finish_connect(s);
	else if (s->shaking)
		handshake(s);
	else if ((events & s->rd_wants) && stream_reading(s))
		stream_read_some(s);
	if (stream_alive(s) && (events & s->wr_wants))
		stream_flush(s);
	if (stream_alive(s) && (events & EV_HANGUP) && s->paused &&
	    s->on_hangup != NULL)
		hung_up(s);
	stream_leave(s);
}

/* The job: what was put off to the end of the turn. */
static void
stream_work(void *arg)
{
	struct stream	*s = arg;

	stream_enter(s);
	if (s->fail != NULL)
		stream_end(s, s->fail);
	if (stream_alive(s) && s->shaking && !s->connecting)
		handshake(s);
	if (stream_alive(s) && s->redeliver && !s->paused) {
		s->redeliver = false;
		stream_offer_kept(s);
	}
	if (s->more && !s->shaking && stream_reading(s)) {
		s->more = false;
		stream_read_some(s);
	}
	stream_flush(s);
	stream_leave(s);
}

static void
on_deadline(void *arg)
{
	struct stream	*s = arg;

	stream_enter(s);
	if (s->lost == NULL)
		s->cause = STREAM_TIMED_OUT;
	stream_end(s, s->lost != NULL ? s->lost : "timed out");
	stream_leave(s);
}

void
stream_deadline(struct stream *s, uint64_t ms)
{
	if (!stream_alive(s))
		return;
	if (s->timer == NULL)
		s->timer = ev_timer_new(s->ev, on_deadline, s);
	if (ms == 0)
		ev_timer_stop(s->timer);
	else
		ev_timer_set(s->timer, ms);
}

static struct stream *
new_stream(struct ev *ev, int fd, const struct stream_ops *ops, void *arg)
{
	struct stream	*s = xcalloc(1, sizeof(*s));
	int		 one = 1;

	s->ev = ev;
	s->fd = fd;
	s->ops = ops;
	s->arg = arg;
	s->limit = STREAM_IN_MAX;
	s->rd_wants = EV_READ;
	s->wr_wants = EV_WRITE;
	wb_init(&s->in, 0);
	wb_init(&s->out, 0);
	s->job = ev_job_new(ev, stream_work, s);
	if (fd != -1) {
		s->io = ev_io_new(ev, fd, on_io, s);
		/* On a Unix socket it fails, and is not needed. */
		(void)setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &one,
		    sizeof(one));
	}
	return s;
}

struct stream *
stream_new(struct ev *ev, int fd, const struct stream_ops *ops, void *arg)
{
	struct stream	*s = new_stream(ev, fd, ops, arg);
	socklen_t	 len = sizeof(s->peer);

	if (getpeername(fd, (struct sockaddr *)&s->peer, &len) == -1)
		memset(&s->peer, 0, sizeof(s->peer));
	stream_watch(s);
	return s;
}

/* NULL, or what failed at once. */
static const char *
begin_connect(int fd, const struct sockaddr *sa, socklen_t len,
    const struct sockaddr *local, socklen_t local_len)
{
	if (fd == -1)
		return strerror(errno);
	if (local != NULL && bind(fd, local, local_len) == -1)
		return strerror(errno);
	if (connect(fd, sa, len) == -1 && errno != EINPROGRESS)
		return strerror(errno);
	return NULL;
}

struct stream *
stream_connect(struct ev *ev, const struct sockaddr *sa, socklen_t len,
    const struct sockaddr *local, socklen_t local_len, unsigned timeout_ms,
    const struct stream_ops *ops, void *arg)
{
	struct stream	*s;
	const char	*fail;
	int		 fd;

	fd = socket(sa->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
	    0);
	fail = begin_connect(fd, sa, len, local, local_len);
	s = new_stream(ev, fd, ops, arg);
	if (len <= sizeof(s->peer))
		memcpy(&s->peer, sa, len);
	s->connecting = true;
	if (fail != NULL) {
		s->fail = fail;
		ev_job_set(s->job);
		return s;
	}
	if (timeout_ms != 0)
		stream_deadline(s, timeout_ms);
	stream_watch(s);
	return s;
}

const struct sockaddr_storage *
stream_peer(const struct stream *s)
{
	return &s->peer;
}

/* ---- changing hands ---- */

void
stream_secure(struct stream *s, const struct stream_layer *layer, void *arg,
    stream_fn *secured)
{
	if (!stream_alive(s) || s->layer != NULL || stream_queued(s) > 0 ||
	    s->in.len > 0)
		fatalx("stream: cannot add a layer in this state");
	s->layer = layer;
	s->layer_arg = arg;
	s->secured = secured;
	s->shaking = true;
	layer->attach(arg, s->fd);
	ev_job_set(s->job);
}

void
stream_queue_handshake(struct stream *s, struct handshakes *queue, bool urgent)
{
	s->handshakes = queue;
	s->handshake.step = on_handshake_due;
	s->handshake.arg = s;
	s->handshake.rank = urgent ? HANDSHAKE_URGENT : HANDSHAKE_NEW;
	if (!s->connecting)
		handshake_wait(queue, &s->handshake);
}

void
stream_queue_handshake_for(struct stream *s, struct handshakes *queue,
    const char *owner)
{
	s->handshake.owner = fair_queue_id(owner);
	stream_queue_handshake(s, queue, false);
}

void
stream_on_eof(struct stream *s, stream_fn *fn)
{
	s->on_eof = fn;
}

void
stream_on_write_error(struct stream *s, stream_fn *fn)
{
	s->on_write_error = fn;
}

void
stream_on_hangup(struct stream *s, stream_fn *fn)
{
	s->on_hangup = fn;
	stream_watch(s);
}

void
stream_keep_alive(struct stream *s)
{
	int	one = 1, idle = ALIVE_IDLE_S, every = ALIVE_EVERY_S;
	int	times = ALIVE_TIMES;

	if (setsockopt(s->fd, SOL_SOCKET, SO_KEEPALIVE, &one,
	    sizeof(one)) == -1 ||
	    setsockopt(s->fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle,
	    sizeof(idle)) == -1 ||
	    setsockopt(s->fd, IPPROTO_TCP, TCP_KEEPINTVL, &every,
	    sizeof(every)) == -1 ||
	    setsockopt(s->fd, IPPROTO_TCP, TCP_KEEPCNT, &times,
	    sizeof(times)) == -1)
		log_debug("stream: cannot enable TCP keepalive: %s",
		    strerror(errno));
}

void
socket_reset_on_close(int fd, bool on)
{
	const struct linger linger = { .l_onoff = on };

	if (fd != -1 && setsockopt(fd, SOL_SOCKET, SO_LINGER, &linger,
	    sizeof(linger)) == -1)
		log_debug("stream: cannot set SO_LINGER: %s", strerror(errno));
}

void
stream_reset_on_close(struct stream *s, bool on)
{
	if (s->resets != on)
		socket_reset_on_close(s->fd, on);
	s->resets = on;
}

bool
stream_in_transit(const struct stream *s)
{
	struct tcp_info	info = { 0 };
	socklen_t	len = sizeof(info);

	return getsockopt(s->fd, IPPROTO_TCP, TCP_INFO, &info, &len) == 0 &&
	    info.tcpi_state != STATE_CLOSE &&
	    (info.tcpi_unacked > 0 || info.tcpi_notsent_bytes > 0);
}

bool
stream_is_secure(const struct stream *s)
{
	return s->layer != NULL;
}

void *
stream_layer(struct stream *s)
{
	return s->layer_arg;
}

void
stream_set_ops(struct stream *s, const struct stream_ops *ops, void *arg)
{
	s->ops = ops;
	s->arg = arg;
}

int
stream_detach(struct stream *s)
{
	int	fd = s->fd;

	if (!stream_alive(s) || s->layer != NULL || stream_queued(s) > 0 ||
	    s->in.len > 0 || fd == -1)
		fatalx("stream: cannot detach the socket in this state");
	ev_io_free(s->io);
	s->io = NULL;
	s->fd = -1;
	stream_free(s);
	return fd;
}

uint16_t
stream_local_port(const struct stream *s)
{
	struct sockaddr_storage	local;
	socklen_t		len = sizeof(local);

	return getsockname(s->fd, (struct sockaddr *)&local, &len) == 0 ?
	    addr_port(&local) : 0;
}
