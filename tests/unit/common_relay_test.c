/*
 * common/relay: which relays end by themselves, and when.
 */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/net/relay.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define STILL_MS 60

struct world {
	struct ev	*ev;
	struct relays	*all;
	struct relay	*relay;
	struct stream	*to_local;
	int		 net, local;	/* the far ends */
	bool		 ended;
};

static const struct stream_ops no_ops;

static struct stream *
make_end(struct world *w, int *far)
{
	int	 sv[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0,
	    sv), 0);
	*far = sv[1];
	return stream_new(w->ev, sv[0], &no_ops, NULL);
}

static void
on_end(void *arg)
{
	struct world	*w = arg;

	w->ended = true;
	ev_stop(w->ev);
}

static void
setup(struct world *w, uint64_t still_ms, bool owned)
{
	struct stream	*net, *local;

	memset(w, 0, sizeof(*w));
	w->ev = ev_new();
	w->all = relays_new(w->ev, still_ms, owned);
	net = make_end(w, &w->net);
	local = w->to_local = make_end(w, &w->local);
	w->relay = relay_join(w->all, net, local);
	relay_on_end(w->relay, on_end, w);
}

static void
teardown(struct world *w)
{
	close(w->net);
	if (w->local != -1)
		close(w->local);
	relays_free(w->all);
	ev_free(w->ev);
}

START_TEST(relay_on_which_nothing_moves_ends)
{
	struct world	 w;

	setup(&w, STILL_MS, false);
	ck_assert(unit_loop(w.ev, UNIT_HANG_MS));
	ck_assert(w.ended);
	ck_assert_uint_eq(relays_count(w.all), 0);
	teardown(&w);
}
END_TEST

/* Our own process has deadlines of its own; when it is done so is the relay. */
START_TEST(silent_peer_stays_as_long_as_our_process)
{
	struct world	 w;

	setup(&w, STILL_MS, true);
	ck_assert(!unit_loop(w.ev, 5 * STILL_MS));
	ck_assert_uint_eq(relays_count(w.all), 1);
	close(w.local);
	w.local = -1;
	ck_assert(unit_loop(w.ev, UNIT_HANG_MS));
	ck_assert_uint_eq(relays_count(w.all), 0);
	teardown(&w);
}
END_TEST

START_TEST(response_outlives_a_failed_write)
{
	static char	 response[100000];	/* more than one read */
	struct world	 w;
	size_t		 total = 0;
	ssize_t		 n;

	setup(&w, UNIT_HANG_MS, true);
	relay_pass_errors(w.relay);
	ck_assert_int_eq(write(w.local, response, sizeof(response)),
	    sizeof(response));
	close(w.local);
	w.local = -1;
	ck_assert_int_eq(write(w.net, "x", 1), 1);
	while ((n = unit_recv(w.ev, w.net, response, sizeof(response))) > 0)
		total += (size_t)n;
	ck_assert_uint_eq(total, sizeof(response));
	ck_assert(w.ended);
	teardown(&w);
}
END_TEST

START_TEST(limit_bounds_what_waits_for_a_slow_reader)
{
	static const char	 block[65536];
	struct world		 w;
	int			 i;

	setup(&w, UNIT_HANG_MS, true);
	relay_limit(w.relay, 8192);
	for (i = 0; i < 100; i++) {
		(void)send(w.net, block, sizeof(block), 0);
		unit_loop(w.ev, 1);
	}
	ck_assert_uint_gt(stream_queued(w.to_local), 0);
	ck_assert_uint_le(stream_queued(w.to_local), 16384);
	teardown(&w);
}
END_TEST

/* A layer whose last message, like that of TLS, must wait for the socket. */
static int
slow_finish(void *arg)
{
	int *waits = arg;

	return --*waits > 0 ? LAYER_WRITE : 0;
}

static ssize_t
read_eof(void *arg, void *p, size_t len)
{
	(void)arg;
	(void)p;
	(void)len;
	return 0;
}

static int
no_handshake(void *arg)
{
	(void)arg;
	return 0;
}

static void
ignore_fd(void *arg, int fd)
{
	(void)arg;
	(void)fd;
}

static void
ignore_stream(struct stream *s, void *arg)
{
	(void)s;
	(void)arg;
}

START_TEST(relay_waits_until_a_half_close_is_sent)
{
	static const struct stream_layer	 layer = {
		.attach = ignore_fd, .handshake = no_handshake,
		.read = read_eof, .finish = slow_finish, .free = free
	};
	struct world				 w;
	int					*waits;

	setup(&w, UNIT_HANG_MS, true);
	waits = xcalloc(1, sizeof(*waits));
	*waits = INT_MAX;
	stream_secure(w.to_local, &layer, waits, ignore_stream);
	ck_assert_int_eq(shutdown(w.net, SHUT_WR), 0);
	while (!w.ended && *waits > INT_MAX - 10)
		unit_loop(w.ev, 1);
	ck_assert(!w.ended);
	*waits = 1;
	unit_await(w.ev);
	ck_assert(w.ended);
	teardown(&w);
}
END_TEST

#define BUSY	32
#define TURNS	256

struct crowd {
	struct world	 w;
	int		 in[BUSY], out[BUSY];
	size_t		 received[BUSY];
	unsigned	 turns;
};

/* Keeps every relay supplied, and takes all that it has sent. */
static void
feed_crowd(void *arg)
{
	static char	 block[65536];
	struct crowd	*c = arg;
	ssize_t		 n;

	for (size_t i = 0; i < BUSY; i++) {
		(void)send(c->in[i], block, sizeof(block), 0);
		while ((n = recv(c->out[i], block, sizeof(block), 0)) > 0)
			c->received[i] += (size_t)n;
	}
	if (++c->turns == TURNS)
		ev_stop(c->w.ev);
}

START_TEST(busy_relays_share_one_burst_for_each_turn)
{
	const size_t	 burst = 256 << 10, share = burst * TURNS / BUSY;
	struct crowd	 c = { .w.ev = ev_new() };
	struct relays	*all = relays_new(c.w.ev, UNIT_HANG_MS, true);

	relays_pace(all);
	for (size_t i = 0; i < BUSY; i++)
		(void)relay_join(all, make_end(&c.w, &c.in[i]),
		    make_end(&c.w, &c.out[i]));
	ev_after(c.w.ev, feed_crowd, &c);
	ev_run(c.w.ev);
	for (size_t i = 0; i < BUSY; i++) {
		ck_assert_uint_gt(c.received[i], share / 2);
		ck_assert_uint_le(c.received[i], share + 2 * burst);
		close(c.in[i]);
		close(c.out[i]);
	}
	relays_free(all);
	ev_free(c.w.ev);
}
END_TEST

UNIT_MAIN("common_relay",
    busy_relays_share_one_burst_for_each_turn,
    relay_waits_until_a_half_close_is_sent,
    limit_bounds_what_waits_for_a_slow_reader,
    response_outlives_a_failed_write,
    relay_on_which_nothing_moves_ends,
    silent_peer_stays_as_long_as_our_process)
