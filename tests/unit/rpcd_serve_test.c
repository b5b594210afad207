/*
 * The calls of others, as they may send them: by the old protocol, many at once,
 * by halves.
 */
#include <errno.h>
#include <malloc.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/util.h"
#include "rpcd/mux.h"
#include "rpcd/relay.h"
#include "rpcd/rpc_stream.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/rpcd_world.h"

START_TEST(plain_connection_serves_in_order)
{
	struct world	*w = world_new();
	struct wbuf	 b;
	struct rpc_reader r;
	struct rpc_header h;
	uint8_t		 buf[4096];
	ssize_t		 n;
	size_t		 used, at = 0, i;
	int		 fd;

	fd = world_connect(w);
	wb_init(&b, 0);
	wb_u8(&b, 0);
	for (i = 1; i <= 3; i++) {
		rpc_put_request(&b, i, ECHO, NULL);
		wb_u8(&b, (uint8_t)i);
	}
	ck_assert_int_eq(write(fd, b.p, b.len), (ssize_t)b.len);
	while ((n = recv(fd, buf, sizeof(buf), MSG_DONTWAIT | MSG_PEEK)) == -1)
		unit_loop(w->ev, 10);
	unit_loop(w->ev, 200);		/* the other two */
	n = recv(fd, buf, sizeof(buf), MSG_DONTWAIT);
	ck_assert_int_gt(n, 0);
	rpc_reader_init(&r);
	for (i = 1; i <= 3; i++) {
		ck_assert_int_eq(rpc_reader_feed(&r, buf + at, (size_t)n - at,
		    &used), RPC_MESSAGE);
		ck_assert_int_eq(rpc_reader_header(&r, &h), 0);
		ck_assert_uint_eq(h.seq, i);
		ck_assert_uint_eq(buf[at + used - 1], i);
		at += used;
		rpc_header_clear(&h);
		rpc_reader_clear(&r);
	}
	ck_assert_uint_eq(at, (size_t)n);
	wb_free(&b);
	close(fd);
	world_free(w);
}
END_TEST

static int
ask_silent(struct world *w)
{
	int		 fd = world_connect(w);
	struct wbuf	 b;

	wb_init(&b, 0);
	wb_u8(&b, 0);
	rpc_put_request(&b, 1, SILENT, NULL);
	wb_u8(&b, 0x80);
	ck_assert_int_eq(write(fd, b.p, b.len), (ssize_t)b.len);
	wb_free(&b);
	world_await_call(w);
	return fd;
}

START_TEST(plain_client_that_left_cancels_its_call)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .left_ms = 50 };

	serve_set_limits(w->serve, &l);
	close(ask_silent(w));
	ck_assert(unit_loop(w->ev, UNIT_HANG_MS));
	ck_assert_uint_eq(w->ncancelled, 1);
	ck_assert_uint_eq(serve_nconns(w->serve), 0);
	world_free(w);
}
END_TEST

START_TEST(plain_client_that_closed_its_half_is_answered)
{
	struct world	*w = world_new();
	uint8_t		 buf[64];
	int		 fd;

	fd = ask_silent(w);
	ck_assert_int_eq(shutdown(fd, SHUT_WR), 0);
	unit_loop(w->ev, 50);
	ck_assert_uint_eq(w->ncancelled, 0);
	call_error(w->catalogd_end, w->asked, "late");
	ck_assert_int_gt(unit_recv(w->ev, fd, buf, sizeof(buf)), 0);
	ck_assert_int_eq(unit_recv(w->ev, fd, buf, sizeof(buf)), 0);
	close(fd);
	world_free(w);
}
END_TEST

START_TEST(other_types_and_silence_are_closed)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .handshake_ms = UNIT_HANG_MS,
				    .conns_per_ip = 2 };
	static const uint8_t	 types[] = { 1, 2, 3, 5, 6, 7, 0x16, 0xff };
	uint8_t			 c;
	size_t			 i;
	int			 fd, a, b;

	serve_set_limits(w->serve, &l);
	for (i = 0; i < NELEM(types); i++) {
		fd = world_connect(w);
		ck_assert_int_eq(write(fd, &types[i], 1), 1);
		ck_assert_int_eq(unit_recv(w->ev, fd, &c, 1), 0);
		close(fd);
	}
	l.handshake_ms = 100;
	serve_set_limits(w->serve, &l);
	fd = world_connect(w);
	ck_assert_int_eq(unit_recv(w->ev, fd, &c, 1), 0);
	close(fd);
	ck_assert_uint_eq(serve_nconns(w->serve), 0);
	l.handshake_ms = UNIT_HANG_MS;
	serve_set_limits(w->serve, &l);
	a = world_connect(w);
	b = world_connect(w);
	fd = world_connect(w);
	ck_assert_int_eq(unit_recv(w->ev, fd, &c, 1), 0);
	ck_assert_uint_eq(serve_nconns(w->serve), 2);
	close(a);
	close(b);
	close(fd);
	world_free(w);
}
END_TEST

/* ---- a client that always has requests ahead ---- */

#define PIPE_BODY	20000
#define PIPE_CALLS	1500
#define PIPE_AHEAD	10
#define LONG_BODY	(2 * YAMUX_WINDOW)

struct piper {
	struct world		*w;
	struct stream		*stream;
	struct mux		*mux;
	struct yamux_stream	*ys;
	struct rpc_reader	 reader;
	size_t			 sent, got, most;
};

static size_t
memory_used(void)
{
	struct mallinfo2	 mi = mallinfo2();

	return mi.uordblks + mi.hblkhd;
}

static void
piper_send(struct piper *x)
{
	static uint8_t	 body[PIPE_BODY];
	struct wbuf	 b;

	if (x->sent == PIPE_CALLS)
		return;
	x->sent++;
	wb_init(&b, 0);
	rpc_put_request(&b, x->sent, ECHO, NULL);
	mp_raw(&b, body, sizeof(body));
	yamux_send(x->ys, b.p, b.len);
	wb_free(&b);
}

static void
piper_data(struct yamux_stream *ys, const uint8_t *p, size_t n, void *arg)
{
	struct piper	*x = arg;
	size_t		 used;

	yamux_consumed(ys, n);
	for (; n > 0; p += used, n -= used) {
		if (rpc_reader_feed(&x->reader, p, n, &used) != RPC_MESSAGE)
			continue;
		rpc_reader_clear(&x->reader);
		piper_send(x);
		if (memory_used() > x->most)
			x->most = memory_used();
		if (++x->got == PIPE_CALLS)
			ev_stop(x->w->ev);
	}
}

static void
piper_end(struct yamux_stream *ys, void *arg)
{
	(void)arg;
	ck_abort_msg("stream %u ended", yamux_id(ys));
}

static void
piper_dead(const char *why, void *arg)
{
	(void)arg;
	ck_abort_msg("session ended: %s", why);
}

static const struct yamux_ops piper_yamux_ops = {
	.data = piper_data, .fin = piper_end, .reset = piper_end
};

static void
piper_open(struct piper *x, struct stream *s)
{
	stream_write(s, "\4", 1);
	x->mux = mux_new(x->w->ev, s, true, &piper_yamux_ops, piper_dead,
	    x);
	x->ys = yamux_open(mux_yamux(x->mux), x);
}

static void
piper_connected(struct stream *s, void *arg)
{
	struct piper	*x = arg;

	piper_open(x, s);
	while (x->sent < PIPE_AHEAD)
		piper_send(x);
	mux_flush(x->mux);
}

static size_t
piper_bytes(struct stream *s, const uint8_t *p, size_t n, void *arg)
{
	(void)s;
	return mux_data(((struct piper *)arg)->mux, p, n);
}

static void
piper_drained(struct stream *s, void *arg)
{
	(void)s;
	mux_drained(((struct piper *)arg)->mux);
}

static void
piper_closed(struct stream *s, const char *why, void *arg)
{
	(void)s;
	(void)arg;
	ck_abort_msg("closed: %s", str_or(why, "EOF"));
}

static const struct stream_ops piper_ops = {
	.connected = piper_connected, .data = piper_bytes,
	.drained = piper_drained, .closed = piper_closed
};

static void
piper_connect(struct piper *x, const struct stream_ops *ops)
{
	struct sockaddr_in	 addr = world_addr(x->w);

	rpc_reader_init(&x->reader);
	x->stream = stream_connect(x->w->ev, (struct sockaddr *)&addr,
	    sizeof(addr), NULL, 0, 1000, ops, x);
}

static void
piper_clear(struct piper *x)
{
	mux_free(x->mux);
	stream_free(x->stream);
	rpc_reader_clear(&x->reader);
	world_free(x->w);
}

START_TEST(requests_ahead_do_not_pile_up)
{
	struct piper	 x = { .w = world_new() };
	size_t		 before;

	before = memory_used();
	piper_connect(&x, &piper_ops);
	unit_loop(x.w->ev, UNIT_HANG_MS);
	ck_assert_uint_eq(x.got, PIPE_CALLS);
	/* 30 MB went through; some windows' worth may be there. */
	ck_assert_uint_lt(x.most, before + (4u << 20));
	piper_clear(&x);
}
END_TEST

static void
long_connected(struct stream *s, void *arg)
{
	static const uint8_t	 body[LONG_BODY];
	struct piper		*x = arg;
	struct wbuf		 b;

	piper_open(x, s);
	/* As if all but these two had been answered. */
	x->sent = PIPE_CALLS;
	x->got = PIPE_CALLS - 2;
	wb_init(&b, 0);
	rpc_put_request(&b, 1, ECHO, NULL);
	mp_nil(&b);
	rpc_put_request(&b, 2, ECHO, NULL);
	mp_raw(&b, body, sizeof(body));
	yamux_send(x->ys, b.p, b.len);
	wb_free(&b);
	mux_flush(x->mux);
}

/* What of it lay ahead is read when the first is answered: the client must
 * hear that there is room for the rest. */
START_TEST(long_request_behind_a_short_one_is_read_on)
{
	static const struct stream_ops	 ops = {
		.connected = long_connected, .data = piper_bytes,
		.drained = piper_drained, .closed = piper_closed
	};
	struct piper			 x = { .w = world_new() };

	serve_catalog_up(x.w->serve, false);
	piper_connect(&x, &ops);
	unit_loop(x.w->ev, 200);
	serve_catalog_up(x.w->serve, true);
	unit_loop(x.w->ev, UNIT_HANG_MS);
	ck_assert_uint_eq(x.got, PIPE_CALLS);
	piper_clear(&x);
}
END_TEST

#define QUEUE	2000
#define REFUSAL	"RPC rate limit exceeded"

/* A stream that opens with many requests in one frame. */
static void
write_queue(int fd)
{
	struct yamux_frame	 f = { 0, YAMUX_DATA, YAMUX_SYN, 1, 0 };
	struct wbuf		 b, all;
	uint8_t			 h[YAMUX_HEADER];
	size_t			 i;

	wb_init(&b, 0);
	for (i = 1; i <= QUEUE; i++) {
		rpc_put_request(&b, i, ECHO, NULL);
		mp_nil(&b);
	}
	f.len = (uint32_t)b.len;
	yamux_frame_write(&f, h);
	wb_init(&all, 0);
	wb_u8(&all, 4);
	wb_bytes(&all, h, sizeof(h));
	wb_bytes(&all, b.p, b.len);
	ck_assert_int_eq(write(fd, all.p, all.len), (ssize_t)all.len);
	wb_free(&b);
	wb_free(&all);
}

static size_t
count_refusals(struct world *w, int fd)
{
	static uint8_t	 buf[1 << 20];
	const uint8_t	*at = buf;
	size_t		 len = 0, n = 0;
	ssize_t		 got;
	int		 i;

	for (i = 0; i < 30; i++) {
		unit_loop(w->ev, 10);
		while ((got = recv(fd, buf + len, sizeof(buf) - len,
		    MSG_DONTWAIT)) > 0)
			len += (size_t)got;
	}
	while ((at = memmem(at, (size_t)(buf + len - at), REFUSAL,
	    strlen(REFUSAL))) != NULL) {
		at += strlen(REFUSAL);
		n++;
	}
	return n;
}

/* Were each refused from within the one before, they would end the process. */
START_TEST(many_requests_ahead_are_refused_one_by_one)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .watch_memory = READS(2) };
	struct rlimit		 stack;
	int			 fd;

	serve_set_limits(w->serve, &l);
	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, "\x80", 1);
	world_await_call(w);
	ck_assert_int_eq(getrlimit(RLIMIT_STACK, &stack), 0);
	stack.rlim_cur = 1 << 20;
	ck_assert_int_eq(setrlimit(RLIMIT_STACK, &stack), 0);
	fd = world_connect(w);
	write_queue(fd);
	ck_assert_uint_eq(count_refusals(w, fd), QUEUE);
	close(fd);
	world_free(w);
}
END_TEST

/* Half a request: the rest never comes. */
static void
write_half(struct world *w, int fd)
{
	static uint8_t	 body[600 << 10];
	struct wbuf	 b;
	size_t		 at = 0;
	ssize_t		 n;

	wb_init(&b, 0);
	wb_u8(&b, 0);
	rpc_put_request(&b, 1, ECHO, NULL);
	mp_raw(&b, body, sizeof(body));
	for (; at < b.len - 1; unit_loop(w->ev, 5))
		if ((n = send(fd, b.p + at, b.len - 1 - at, MSG_DONTWAIT)) > 0)
			at += (size_t)n;
	wb_free(&b);
}

START_TEST(the_one_that_fills_the_memory_is_closed_and_no_other)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .memory = 640u << 10 };
	static uint8_t		 body[100 << 10] = { 0xdb, 0, 1, 0x8f, 0xfb };
	uint8_t			 c;
	int			 small, hog;

	serve_set_limits(w->serve, &l);
	small = world_connect(w);
	ck_assert_int_eq(write(small, "\0", 1), 1);
	hog = world_connect(w);
	write_half(w, hog);
	unit_loop(w->ev, 200);
	world_call(w, 2, ECHO_WRITE, CALL_ANY_SERVER, 0, body, sizeof(body));
	world_run(w, 1);
	ck_assert_int_eq(w->answers[2].status, CALL_OK);
	ck_assert_int_eq(recv(small, &c, 1, MSG_DONTWAIT), -1);
	while (serve_nconns(w->serve) > 2)
		unit_loop(w->ev, 10);
	ck_assert_uint_eq(serve_nconns(w->serve), 2);
	close(small);
	close(hog);
	world_free(w);
}
END_TEST

/* Streams cost memory even when nothing is on them. */
START_TEST(idle_streams_count)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .memory = 100u << 10 };
	struct yamux_frame	 f = { 0, YAMUX_UPDATE, YAMUX_SYN, 1, 0 };
	uint8_t			 h[YAMUX_HEADER], type = 4;
	int			 fd;

	serve_set_limits(w->serve, &l);
	fd = world_connect(w);
	ck_assert_int_eq(write(fd, &type, 1), 1);
	for (f.id = 1; f.id < 400; f.id += 2) {
		yamux_frame_write(&f, h);
		ck_assert_int_eq(write(fd, h, sizeof(h)), sizeof(h));
	}
	while (serve_nconns(w->serve) > 0)
		unit_loop(w->ev, 10);
	ck_assert_uint_eq(serve_nconns(w->serve), 0);
	close(fd);
	world_free(w);
}
END_TEST

/* Returns a server that has room for 56 connections. */
static struct world *
small_world(void)
{
	struct rlimit	 files, few;
	struct world	*w;

	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &files), 0);
	few = (struct rlimit){ 64, files.rlim_max };
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &few), 0);
	w = world_new();
	/* This process holds the clients' ends, too. */
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &files), 0);
	serve_set_limits(w->serve,
	    &(struct serve_limits){ .handshake_ms = UNIT_HANG_MS });
	return w;
}

START_TEST(connection_limit_follows_the_descriptor_limit)
{
	struct loop_report	 r = { 0 };
	struct world		*w = small_world();
	uint8_t			 c;
	int			 fd[57];
	size_t			 i;

	for (i = 0; i < NELEM(fd); i++)
		fd[i] = world_connect(w);
	ck_assert_int_eq(unit_recv(w->ev, fd[56], &c, 1), 0);
	serve_report(w->serve, &r);
	ck_assert_str_eq(r.limits.item[0].name, "rpc_connections");
	ck_assert_uint_eq(r.limits.item[0].used, 56);
	ck_assert_uint_eq(r.limits.item[0].max, 56);
	ck_assert_uint_eq(r.limits.item[0].exceeded, 1);
	schema_clear(&loop_report_schema, &r);
	for (i = 0; i < NELEM(fd); i++)
		close(fd[i]);
	world_free(w);
}
END_TEST

struct handed {
	struct relays	*relays;
	int		 fd[32];	/* catalogd's ends */
	size_t		 n;
};

static const char *
on_hand(struct stream *s, uint8_t type, const char *from, struct relay **relay,
    void *arg)
{
	struct handed	*h = arg;

	(void)type;
	(void)from;
	h->fd[h->n++] = relay_through(h->relays, s, relay);
	ev_stop(relays_ev(h->relays));
	return NULL;
}

START_TEST(change_streams_give_way_to_calls)
{
	struct world	*w = small_world();
	struct handed	 h = { 0 };
	int		 grpc[25], calls[9];
	uint8_t		 c;
	size_t		 i;

	h.relays = relays_new(w->ev, UNIT_HANG_MS, true);
	serve_set_hand(w->serve, on_hand, &h);
	for (i = 0; i < NELEM(grpc); i++) {
		grpc[i] = world_connect(w);
		ck_assert_int_eq(write(grpc[i], "\10", 1), 1);
		while (i < 24 && h.n == i)
			unit_await(w->ev);
	}
	/* Each counts twice, so the 25th would use the last eighth. */
	ck_assert_int_eq(unit_recv(w->ev, grpc[24], &c, 1), 0);
	for (i = 0; i < NELEM(calls); i++)
		calls[i] = world_connect(w);
	ck_assert_int_eq(unit_recv(w->ev, grpc[23], &c, 1), 0);
	ck_assert_uint_eq(serve_nconns(w->serve), 23 + NELEM(calls));
	for (i = 0; i < NELEM(grpc); i++)
		close(grpc[i]);
	for (i = 0; i < NELEM(calls); i++)
		close(calls[i]);
	for (i = 0; i < h.n; i++)
		close(h.fd[i]);
	while (relays_count(h.relays) > 0)
		unit_loop(w->ev, 1);
	relays_free(h.relays);
	world_free(w);
}
END_TEST

/* ---- a client that never extends a window ---- */

static int
connect_yamux(struct world *w)
{
	int	fd = world_connect(w);

	ck_assert_int_eq(write(fd, "\4", 1), 1);
	return fd;
}

/* Opens a stream with a request, and waits until the stand-in has it. */
static void
start_call_with(struct world *w, int fd, uint32_t id, const char *method,
    const char *error, const void *body, size_t len)
{
	struct yamux_frame	f = { 0, YAMUX_DATA, YAMUX_SYN, id, 0 };
	struct wbuf		b;
	uint8_t			h[YAMUX_HEADER] = { 0 };
	size_t			at = 0, before = w->nasked;
	ssize_t			n;

	wb_init(&b, 0);
	wb_bytes(&b, h, sizeof(h));
	rpc_put_answer(&b, 1, method, error);
	wb_bytes(&b, body, len);
	f.len = (uint32_t)(b.len - sizeof(h));
	yamux_frame_write(&f, b.p);
	while (w->nasked == before) {
		n = send(fd, b.p + at, b.len - at, MSG_DONTWAIT | MSG_NOSIGNAL);
		ck_assert(n >= 0 || errno == EAGAIN);
		at += n > 0 ? (size_t)n : 0;
		unit_loop(w->ev, 1);
	}
	wb_free(&b);
}

static void
start_call(struct world *w, int fd, uint32_t id, const char *method,
    const char *error)
{
	start_call_with(w, fd, id, method, error, "\xc0", 1);
}

static void
read_exactly(struct world *w, int fd, uint8_t *p, size_t len)
{
	ssize_t	n;

	for (; len > 0; p += n, len -= (size_t)n)
		ck_assert_int_gt(n = unit_recv(w->ev, fd, p, len), 0);
}

/* Reads up to the next payload, and returns its stream. */
static uint32_t
read_payload(struct world *w, int fd, bool *refusal)
{
	static uint8_t		buf[YAMUX_WINDOW];
	struct yamux_frame	f;

	do {
		read_exactly(w, fd, buf, YAMUX_HEADER);
		yamux_frame_read(&f, buf);
	} while (f.type != YAMUX_DATA || f.len == 0);
	read_exactly(w, fd, buf, f.len);
	*refusal = memmem(buf, f.len, REFUSAL, strlen(REFUSAL)) != NULL;
	return f.id;
}

/* Makes a call whose result has that length.  Returns true if it is refused. */
static bool
is_refused(struct world *w, int fd, uint32_t id, const char *method, size_t len)
{
	static const uint8_t	zeros[LONG_BODY];
	bool			refusal;

	start_call(w, fd, id, method, "");
	call_answer(w->catalogd_end, w->asked, zeros, len);
	while (read_payload(w, fd, &refusal) != id)
		;
	return refusal;
}

static void
start_echo(struct world *w, int fd, uint32_t id, const char *token)
{
	static const uint8_t	padding[100000];
	struct wbuf		b;

	wb_init(&b, 0);
	mp_map(&b, 2);
	mp_str(&b, "Token");
	mp_str(&b, token);
	mp_str(&b, "Key");
	mp_raw(&b, padding, sizeof(padding));
	start_call_with(w, fd, id, ECHO, "", b.p, b.len);
	wb_free(&b);
}

START_TEST(a_token_overtakes_the_backlog_of_another)
{
	enum { CALLS = 400, LAST = 2 * CALLS + 1 };
	struct world		*w = world_new();
	struct serve_limits	 l = { .memory = 32u << 20 };
	size_t			 before = 0, refusals = 0;
	bool			 refusal;
	int			 fd;

	serve_set_limits(w->serve, &l);
	fd = connect_yamux(w);
	for (uint32_t id = 1; id < LAST; id += 2)
		start_echo(w, fd, id, "ads");
	start_echo(w, fd, LAST, "web");
	for (; read_payload(w, fd, &refusal) != LAST; before++)
		refusals += refusal;
	ck_assert(!refusal);
	/* The kernel's buffers hold a few megabytes, and refusals are short. */
	ck_assert_uint_lt(before - refusals, CALLS / 2);
	for (; before < CALLS; before++, refusals += refusal)
		(void)read_payload(w, fd, &refusal);
	ck_assert_uint_gt(refusals, 0);
	close(fd);
	world_free(w);
}
END_TEST

START_TEST(error_text_of_a_request_is_not_kept)
{
	static char	 text[60000];
	struct world	*w = world_new();
	int		 fd = connect_yamux(w);
	size_t		 before;
	uint32_t	 id;

	memset(text, 'x', sizeof(text) - 1);
	start_call(w, fd, 1, SILENT, text);
	before = memory_used();
	for (id = 3; id < 103; id += 2)
		start_call(w, fd, id, SILENT, text);
	ck_assert_uint_lt(memory_used(), before + (1u << 20));
	close(fd);
	world_free(w);
}
END_TEST

START_TEST(a_response_may_be_larger_than_the_buffers)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .memory = YAMUX_WINDOW };
	size_t			 len = 9u << 20;
	uint8_t			*body = xmalloc(len);
	struct loop_report	 r = { 0 };

	for (size_t i = 0; i < len; i++)
		body[i] = (uint8_t)(i * 2654435761u >> 13);
	memcpy(body, (uint8_t[]){ 0xdb, 0, 0x8f, 0xff, 0xfb }, 5);
	serve_set_limits(w->serve, &l);
	world_call(w, 1, SILENT, CALL_ANY_SERVER, 0, "\x80", 1);
	while (w->nasked == 0)
		unit_loop(w->ev, 1);
	call_answer(w->catalogd_end, w->asked, body, len);
	world_run(w, 1);
	ck_assert_int_eq(w->answers[1].status, CALL_OK);
	ck_assert_uint_eq(w->answers[1].len, len);
	ck_assert(memcmp(w->answers[1].body, body, len) == 0);
	serve_report(w->serve, &r);
	ck_assert_uint_eq(r.limits.item[r.limits.n - 1].max, l.memory);
	schema_clear(&loop_report_schema, &r);
	free(body);
	world_free(w);
}
END_TEST

START_TEST(long_reads_are_refused_before_the_buffers_are_full)
{
	struct world		*w = world_new();
	struct serve_limits	 l = { .memory = 16 * YAMUX_WINDOW };
	struct loop_report	 r = { 0 };
	const struct limit_use	*use;
	int			 fd, other;
	uint32_t		 id;
	size_t			 refused = 0;

	serve_set_limits(w->serve, &l);
	fd = connect_yamux(w);
	/* One window of each response stays in the server's buffers. */
	for (id = 1; id < 41; id += 2)
		refused += is_refused(w, fd, id, SILENT, LONG_BODY);
	ck_assert_uint_ge(refused, 7);
	ck_assert_uint_le(refused, 9);
	ck_assert(!is_refused(w, fd, 41, SILENT_WRITE, LONG_BODY));
	ck_assert(!is_refused(w, fd, 43, SILENT, 100));
	other = connect_yamux(w);
	ck_assert(!is_refused(w, other, 1, SILENT, YAMUX_WINDOW / 2));
	serve_report(w->serve, &r);
	use = &r.limits.item[r.limits.n - 1];
	ck_assert_str_eq(use->name, "rpc_buffer_memory");
	ck_assert_uint_gt(use->used, l.memory / 4 * 3);
	ck_assert_uint_eq(use->max, l.memory);
	ck_assert_uint_eq(use->exceeded, refused);
	schema_clear(&loop_report_schema, &r);
	close(fd);
	close(other);
	world_free(w);
}
END_TEST

UNIT_MAIN("rpcd_serve",
    error_text_of_a_request_is_not_kept,
    a_token_overtakes_the_backlog_of_another,
    a_response_may_be_larger_than_the_buffers,
    long_reads_are_refused_before_the_buffers_are_full,
    plain_connection_serves_in_order,
    plain_client_that_left_cancels_its_call,
    plain_client_that_closed_its_half_is_answered,
    other_types_and_silence_are_closed,
    requests_ahead_do_not_pile_up,
    long_request_behind_a_short_one_is_read_on,
    many_requests_ahead_are_refused_one_by_one,
    the_one_that_fills_the_memory_is_closed_and_no_other,
    idle_streams_count,
    change_streams_give_way_to_calls,
    connection_limit_follows_the_descriptor_limit)
