/*
 * The client's side of gRPC, as far as Subscribe needs it.
 *
 * nghttp2 queues the requests while rpcd dials.  Any failure of the connection
 * ends all calls, and the next call opens a new one.
 */
#include <bsd/sys/queue.h>

#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/agent/mirror/channel.h"
#include "common/base/duration.h"
#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/net/stream.h"

#define TICK_MS		30000	/* between pings */
#define PONG_MS		10000
/*
 * A connection lasts for once to twice this many ticks.  The next one goes to
 * the server that rpcd prefers by then, which spreads clients over new servers.
 */
#define LIFE_TICKS	30
#define WINDOW		(1 << 20)	/* of the connection and of a stream */
/* The bytes of all incomplete messages.  A larger message ends its call. */
#define PARTIAL_MAX	((size_t)16 << 20)
/* A server that leaves this much unread loses the connection. */
#define OUTPUT_MAX	((size_t)32 << 20)
#define WHY_MAX		256

struct channel_call {
	LIST_ENTRY(channel_call) entry;
	struct channel		*channel;
	int32_t			 id;
	const struct channel_call_ops *ops;	/* NULL: cancelled or ended */
	void			*arg;
	struct wbuf		 request;	/* until it is sent */
	size_t			 sent;
	struct wbuf		 input;		/* an incomplete message */
	enum grpc_status	 status;	/* from the trailers */
	char			*why;
};

struct channel {
	struct ev		*ev;
	struct rng		 rng;
	channel_dial_fn		*dial;
	void			*arg;
	nghttp2_session		*session;	/* NULL: no connection */
	struct stream		*socket;	/* NULL while it is dialled */
	uint32_t		 dial_id;
	const char		*failure;	/* static; flush() acts on it */
	LIST_HEAD(, channel_call) calls;
	size_t			 partial;	/* bytes in their input */
	unsigned		 ticks_left;
	uint32_t		 outage_ms;	/* SUBSCRIBE_SETTING_OUTAGE */
	uint64_t		 reported_ms;	/* when that arrived */
	struct ev_job		*flush;
	struct ev_timer		*tick;
};

/* ---- calls ---- */

static void
drop_request(struct channel_call *c)
{
	if (c->request.len > 0)
		explicit_bzero(c->request.p, c->request.len);
	wb_free(&c->request);
	wb_init(&c->request, 0);
	c->sent = 0;
}

static void
drop_input(struct channel_call *c)
{
	c->channel->partial -= c->input.len;
	wb_free(&c->input);
	wb_init(&c->input, 0);
}

static void
report_end(struct channel_call *c, enum grpc_status status, const char *why)
{
	const struct channel_call_ops	*ops = c->ops;

	c->ops = NULL;
	if (ops != NULL)
		ops->end(status, why, c->arg);
}

static void
call_free(struct channel_call *c)
{
	LIST_REMOVE(c, entry);
	drop_request(c);
	drop_input(c);
	free(c->why);
	free(c);
}

/* The call is freed when nghttp2 closes its stream. */
void
channel_cancel(struct channel_call *c)
{
	c->ops = NULL;
	if (c->channel->session == NULL || c->id < 0)
		return;
	(void)nghttp2_submit_rst_stream(c->channel->session, NGHTTP2_FLAG_NONE,
	    c->id, NGHTTP2_CANCEL);
	ev_job_set(c->channel->flush);
}

static void
call_fail(struct channel_call *c, enum grpc_status status, const char *why)
{
	report_end(c, status, why);
	channel_cancel(c);
}

/* Returns how many more bytes complete the prefix, or else the message. */
static size_t
missing(const struct wbuf *input)
{
	struct rbuf	r;

	if (input->len < GRPC_PREFIX_LEN)
		return GRPC_PREFIX_LEN - input->len;
	rb_init(&r, input->p + 1, input->len - 1);
	return rb_u32(&r) - (input->len - GRPC_PREFIX_LEN);
}

static void
take_input(struct channel_call *c, const uint8_t *p, size_t n)
{
	size_t	part;

	for (; n > 0 && c->ops != NULL; p += part, n -= part) {
		part = missing(&c->input) < n ? missing(&c->input) : n;
		wb_bytes(&c->input, p, part);
		c->channel->partial += part;
		if (c->input.p[0] != 0)
			call_fail(c, GRPC_UNIMPLEMENTED, "compressed event");
		else if (c->channel->partial > PARTIAL_MAX)
			call_fail(c, GRPC_RESOURCE_EXHAUSTED,
			    "event too large");
		else if (missing(&c->input) > 0)
			continue;
		else
			c->ops->message(c->input.p + GRPC_PREFIX_LEN,
			    c->input.len - GRPC_PREFIX_LEN, c->arg);
		drop_input(c);
	}
}

/* ---- nghttp2's callbacks ---- */

static ssize_t
on_read(nghttp2_session *session, int32_t id, uint8_t *buf, size_t len,
    uint32_t *flags, nghttp2_data_source *source, void *arg)
{
	struct channel_call	*c = source->ptr;
	size_t			 n = c->request.len - c->sent;

	(void)session;
	(void)id;
	(void)arg;
	if (n > len)
		n = len;
	copy_short(buf, c->request.p + c->sent, n);
	if ((c->sent += n) == c->request.len) {
		*flags |= NGHTTP2_DATA_FLAG_EOF;
		drop_request(c);
	}
	return (ssize_t)n;
}

/* nghttp2 terminates the name and the value with a NUL. */
static int
on_header(nghttp2_session *session, const nghttp2_frame *frame,
    const uint8_t *name, size_t name_len, const uint8_t *value,
    size_t value_len, uint8_t flags, void *arg)
{
	struct channel_call *c = nghttp2_session_get_stream_user_data(session,
	    frame->hd.stream_id);

	(void)name_len;
	(void)value_len;
	(void)flags;
	(void)arg;
	if (c == NULL)
		return 0;
	if (strcmp((const char *)name, "grpc-status") == 0) {
		c->status = (enum grpc_status)(strtoul((const char *)value,
		    NULL, 10) & UINT8_MAX);
	} else if (strcmp((const char *)name, "grpc-message") == 0) {
		free(c->why);
		c->why = xstrndup((const char *)value, WHY_MAX);
	}
	return 0;
}

static int
on_chunk(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *p,
    size_t n, void *arg)
{
	struct channel_call *c = nghttp2_session_get_stream_user_data(session,
	    id);

	(void)flags;
	(void)arg;
	if (c != NULL)
		take_input(c, p, n);
	return 0;
}

static int
on_close(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
	struct channel_call *c = nghttp2_session_get_stream_user_data(session,
	    id);

	(void)error;
	(void)arg;
	if (c == NULL)
		return 0;
	(void)nghttp2_session_set_stream_user_data(session, id, NULL);
	report_end(c, c->status, str_or(c->why, "the server reset the stream"));
	call_free(c);
	return 0;
}

static void
take_setting(struct channel *ch, const nghttp2_settings_entry *setting)
{
	struct channel_call	*c;
	bool			 had_leader = ch->outage_ms == 0;

	if (setting->settings_id != SUBSCRIBE_SETTING_OUTAGE)
		return;
	ch->outage_ms = setting->value;
	ch->reported_ms = ev_now(ch->ev);
	if (!had_leader || ch->outage_ms == 0)
		return;
	LIST_FOREACH(c, &ch->calls, entry)
		if (c->ops != NULL && c->ops->leaderless != NULL)
			c->ops->leaderless(c->arg);
}

/* After GOAWAY no new call can start, so all calls move to a new connection. */
static int
on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
	struct channel	*ch = arg;

	(void)session;
	if (frame->hd.type == NGHTTP2_GOAWAY)
		ch->failure = "the server has sent GOAWAY";
	if (frame->hd.type == NGHTTP2_SETTINGS)
		for (size_t i = 0; i < frame->settings.niv; i++)
			take_setting(ch, &frame->settings.iv[i]);
	return 0;
}

/* ---- the connection ---- */

/* Must not be called from within nghttp2. */
static void
disconnect(struct channel *ch, const char *why)
{
	struct channel_call	*c, *next;
	struct stream		*socket = ch->socket;

	nghttp2_session_del(ch->session);
	ch->session = NULL;
	ch->socket = NULL;
	ch->failure = NULL;
	ch->outage_ms = 0;
	ev_timer_stop(ch->tick);
	/* A callback may open the next session, where these IDs are others'. */
	LIST_FOREACH(c, &ch->calls, entry)
		c->id = -1;
	LIST_FOREACH_SAFE(c, &ch->calls, entry, next) {
		report_end(c, GRPC_UNAVAILABLE, why);
		call_free(c);
	}
	stream_free(socket);
}

static void
fail_soon(struct channel *ch, const char *why)
{
	ch->failure = why;
	ev_job_set(ch->flush);
}

static void
flush(void *arg)
{
	struct channel	*ch = arg;
	const uint8_t	*p;
	ssize_t		 n;

	if (ch->failure != NULL)
		disconnect(ch, ch->failure);
	if (ch->socket == NULL)
		return;
	while ((n = nghttp2_session_mem_send(ch->session, &p)) > 0)
		stream_write(ch->socket, p, (size_t)n);
	if (n < 0)
		disconnect(ch, nghttp2_strerror((int)n));
	else if (!nghttp2_session_want_read(ch->session))
		disconnect(ch, "the HTTP/2 session has ended");
	else if (stream_queued(ch->socket) > OUTPUT_MAX)
		disconnect(ch, "the server does not read");
}

static size_t
on_data(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	struct channel	*ch = arg;
	ssize_t		 rc;

	stream_deadline(s, 0);
	if ((rc = nghttp2_session_mem_recv(ch->session, p, n)) < 0)
		disconnect(ch, nghttp2_strerror((int)rc));
	else
		ev_job_set(ch->flush);
	return n;
}

static void
on_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	disconnect(arg, str_or(why, "the connection was closed"));
}

static const struct stream_ops socket_ops = {
	.data = on_data, .closed = on_closed
};

static void
on_tick(void *arg)
{
	struct channel	*ch = arg;

	if (ch->socket == NULL)
		disconnect(ch, "no connection to a server");
	else if (LIST_EMPTY(&ch->calls) || --ch->ticks_left == 0)
		disconnect(ch, "moving to the preferred server");
	else {
		(void)nghttp2_submit_ping(ch->session, NGHTTP2_FLAG_NONE, NULL);
		stream_deadline(ch->socket, PONG_MS);
		ev_job_set(ch->flush);
		ev_timer_set(ch->tick, TICK_MS);
	}
}

static void
open_session(struct channel *ch)
{
	static const nghttp2_settings_entry settings[] = {
		{ NGHTTP2_SETTINGS_ENABLE_PUSH, 0 },
		{ NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW },
		{ SUBSCRIBE_SETTING_OUTAGE, 0 }
	};
	nghttp2_session_callbacks	*cb;

	if (nghttp2_session_callbacks_new(&cb) != 0)
		fatalx("nghttp2: out of memory");
	nghttp2_session_callbacks_set_on_header_callback(cb, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(cb, on_chunk);
	nghttp2_session_callbacks_set_on_frame_recv_callback(cb, on_frame);
	nghttp2_session_callbacks_set_on_stream_close_callback(cb, on_close);
	if (nghttp2_session_client_new(&ch->session, cb, ch) != 0 ||
	    nghttp2_submit_settings(ch->session, NGHTTP2_FLAG_NONE, settings,
	    NELEM(settings)) != 0 ||
	    nghttp2_session_set_local_window_size(ch->session,
	    NGHTTP2_FLAG_NONE, 0, WINDOW) != 0)
		fatalx("nghttp2: out of memory");
	nghttp2_session_callbacks_del(cb);
	ch->ticks_left = LIFE_TICKS + rng_below(&ch->rng, LIFE_TICKS);
	ev_timer_set(ch->tick, TICK_MS);
	ch->dial_id = ch->dial_id % (CHANNEL_DIAL_END - 1) + 1;
	if (!ch->dial(ch->dial_id, ch->arg))
		fail_soon(ch, "rpcd is not running");
}

void
channel_dialed(struct channel *ch, uint32_t id, int fd, const char *why)
{
	if (ch->session == NULL || ch->socket != NULL || id != ch->dial_id) {
		if (fd != -1)
			close(fd);
	} else if (fd == -1)
		disconnect(ch, why);
	else {
		ch->socket = stream_new(ch->ev, fd, &socket_ops, ch);
		ev_job_set(ch->flush);
	}
}

void
channel_dial_lost(struct channel *ch)
{
	channel_dialed(ch, ch->dial_id, -1, "rpcd has stopped");
}

struct query_meta
channel_freshness(const struct channel *ch)
{
	uint64_t	ms = ev_now(ch->ev) - ch->reported_ms + ch->outage_ms;

	if (ch->outage_ms == 0)
		return (struct query_meta){ .known_leader = true };
	return (struct query_meta){ .last_contact = (int64_t)ms * NS_PER_MS };
}

#define HEADER(name, value) { (uint8_t *)(uintptr_t)(name),		\
	(uint8_t *)(uintptr_t)(value), sizeof(name) - 1,		\
	sizeof(value) - 1, NGHTTP2_NV_FLAG_NONE }

struct channel_call *
channel_subscribe(struct channel *ch, const struct subscribe_request *req,
    const struct channel_call_ops *ops, void *arg)
{
	const nghttp2_nv	 nv[] = {
		HEADER(":method", "POST"),
		HEADER(":scheme", "http"),
		HEADER(":path", SUBSCRIBE_PATH),
		HEADER(":authority", "server"),
		HEADER("content-type", "application/grpc"),
		HEADER("te", "trailers")
	};
	struct channel_call	*c = xcalloc(1, sizeof(*c));
	nghttp2_data_provider	 data = { .source.ptr = c,
				    .read_callback = on_read };
	struct wbuf		 message;

	c->channel = ch;
	c->ops = ops;
	c->arg = arg;
	c->status = GRPC_UNAVAILABLE;
	wb_init(&message, 0);
	subscribe_request_encode(req, &message);
	wb_u8(&c->request, 0);
	wb_u32(&c->request, (uint32_t)message.len);
	wb_bytes(&c->request, message.p, message.len);
	explicit_bzero(message.p, message.len);
	wb_free(&message);
	if (ch->session == NULL)
		open_session(ch);
	LIST_INSERT_HEAD(&ch->calls, c, entry);
	c->id = nghttp2_submit_request(ch->session, NULL, nv, NELEM(nv), &data,
	    c);
	if (c->id < 0)
		fail_soon(ch, nghttp2_strerror(c->id));
	ev_job_set(ch->flush);
	return c;
}

struct channel *
channel_new(struct ev *ev, channel_dial_fn *dial, void *arg, uint64_t seed)
{
	struct channel	*ch = xcalloc(1, sizeof(*ch));

	ch->ev = ev;
	rng_seed(&ch->rng, seed);
	ch->dial = dial;
	ch->arg = arg;
	LIST_INIT(&ch->calls);
	ch->flush = ev_job_new(ev, flush, ch);
	ch->tick = ev_timer_new(ev, on_tick, ch);
	return ch;
}

void
channel_free(struct channel *ch)
{
	if (ch == NULL)
		return;
	disconnect(ch, "");
	ev_job_free(ch->flush);
	ev_timer_free(ch->tick);
	free(ch);
}
