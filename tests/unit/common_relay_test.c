/*
 * common/relay: which relays end by themselves, and when.
 */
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
setup(struct world *w, bool owned)
{
	struct stream	*net, *local;

	memset(w, 0, sizeof(*w));
	w->ev = ev_new();
	w->all = relays_new(w->ev, STILL_MS, owned);
	net = make_end(w, &w->net);
	local = make_end(w, &w->local);
	relay_on_end(relay_join(w->all, net, local), on_end, w);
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

	setup(&w, false);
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

	setup(&w, true);
	ck_assert(!unit_loop(w.ev, 5 * STILL_MS));
	ck_assert_uint_eq(relays_count(w.all), 1);
	close(w.local);
	w.local = -1;
	ck_assert(unit_loop(w.ev, UNIT_HANG_MS));
	ck_assert_uint_eq(relays_count(w.all), 0);
	teardown(&w);
}
END_TEST

UNIT_MAIN("common_relay",
    relay_on_which_nothing_moves_ends,
    silent_peer_stays_as_long_as_our_process)
