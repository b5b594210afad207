/*
 * When a client observes that no server responds.  The clock is virtual.
 */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/codec/msgpack.h"
#include "rpcd/silence.h"
#include "tests/unit/common_unit.h"
#include "tests/unit/rpcd_world.h"

#define LONG_MS	12000	/* longer than a dial or a lookup of a token */

struct client {
	struct world	*w;
	struct probes	*probes;
	struct silence	*silence;
	int		 fd[3];
	size_t		 nfds;
	unsigned	 changes;
	bool		 silent;
};

static bool
is_busy(const struct server_id *id, void *arg)
{
	return pool_is_busy(((struct client *)arg)->w->pool, id);
}

static void
on_changed(void *arg)
{
	forward_fail_over(((struct client *)arg)->w->forward);
}

static void
on_overdue(void *arg)
{
	silence_suspect(((struct client *)arg)->silence);
}

static void
on_silence(bool silent, void *arg)
{
	struct client	*c = arg;

	ck_assert(silent != c->silent);
	c->silent = silent;
	c->changes++;
	ev_stop(c->w->ev);
}

static void
setup(struct client *c)
{
	static const struct probes_ops	 ops = {
		.busy = is_busy, .changed = on_changed, .overdue = on_overdue
	};
	struct world			*w = world_new();

	*c = (struct client){ .w = w };
	c->probes = probes_new(w->ev, w->pool, w->servers, &ops, c);
	c->silence = silence_new(w->ev, w->pool, w->servers, c->probes,
	    on_silence, c);
	forward_set_probes(w->forward, c->probes);
	forward_set_silence(w->forward, c->silence);
}

static void
teardown(struct client *c)
{
	forward_cancel_all(c->w->forward);
	silence_free(c->silence);
	probes_free(c->probes);
	world_free(c->w);
	while (c->nfds > 0)
		close(c->fd[--c->nfds]);
}

/* The server never responds.  Unless it listens, it refuses connections. */
static void
dead_server(struct client *c, const char *name, bool listens)
{
	struct sockaddr_in	addr = world_addr(c->w);
	socklen_t		len = sizeof(addr);
	int			fd = socket(AF_INET, SOCK_STREAM, 0);

	addr.sin_port = 0;
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&addr, len), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&addr, &len), 0);
	if (listens)
		ck_assert_int_eq(listen(fd, 16), 0);
	world_server(c->w, NULL, name, ntohs(addr.sin_port));
	c->fd[c->nfds++] = fd;
}

/* Runs the loop for that long, or until the silence begins or ends. */
static void
pass(struct client *c, uint64_t ms)
{
	uint64_t	end = ev_now(c->w->ev) + ms;
	unsigned	changes = c->changes;

	while (c->changes == changes && ev_now(c->w->ev) < end)
		(void)unit_loop(c->w->ev, end - ev_now(c->w->ev));
}

static void
call(struct client *c, uint32_t id, const char *method)
{
	world_call(c->w, id, method, CALL_ANY_SERVER, 0, "\x80", 1);
}

static void
expect_silence(struct client *c)
{
	pass(c, 3000);
	ck_assert_uint_eq(c->changes, 0);
	pass(c, 1000);
	ck_assert(c->silent);
}

START_TEST(it_begins_within_four_seconds_and_ends_with_any_response)
{
	struct client	c;

	setup(&c);
	call(&c, 1, SILENT_WRITE);
	expect_silence(&c);
	pass(&c, LONG_MS);
	ck_assert(c.silent);
	ck_assert_uint_eq(c.w->nanswers, 0);
	call(&c, 2, FAIL);
	pass(&c, LONG_MS);
	ck_assert(!c.silent);
	teardown(&c);
}
END_TEST

START_TEST(three_servers_take_no_longer_than_one)
{
	struct client	c;

	setup(&c);
	dead_server(&c, "s1", true);
	dead_server(&c, "s2", true);
	dead_server(&c, "s3", false);
	call(&c, 1, ECHO);
	expect_silence(&c);
	silence_new_server(c.silence);
	ck_assert(!c.silent);
	teardown(&c);
}
END_TEST

START_TEST(a_write_that_waits_for_an_election_is_no_silence)
{
	struct client	c;

	setup(&c);
	c.w->leaderless = true;
	call(&c, 1, SILENT_WRITE);
	pass(&c, LONG_MS);
	ck_assert_uint_eq(c.changes, 0);
	/* The write causes one probe. */
	ck_assert_uint_eq(c.w->nasked, 2);
	teardown(&c);
}
END_TEST

START_TEST(one_server_that_responds_is_enough)
{
	struct client	c;

	setup(&c);
	c.w->leaderless = true;
	dead_server(&c, "s1", true);
	world_server(c.w, NULL, "s2", c.w->port);
	call(&c, 1, SILENT_WRITE);
	/* A short pause of one server opens no connection to another. */
	pass(&c, 1200);
	ck_assert_uint_eq(pool_nconns(c.w->pool), 1);
	pass(&c, LONG_MS);
	ck_assert_uint_eq(c.changes, 0);
	teardown(&c);
}
END_TEST

START_TEST(refused_connections_are_no_silence)
{
	struct client	c;

	setup(&c);
	dead_server(&c, "s1", false);
	call(&c, 1, ECHO);
	silence_suspect(c.silence);
	pass(&c, LONG_MS);
	ck_assert_uint_eq(c.w->nanswers, 1);
	ck_assert_uint_eq(c.changes, 0);
	teardown(&c);
}
END_TEST

START_TEST(a_blocking_query_is_not_overdue)
{
	struct client	c;
	struct wbuf	q;

	setup(&c);
	wb_init(&q, 0);
	mp_map(&q, 1);
	mp_str(&q, "MinQueryIndex");
	mp_uint(&q, 5);
	world_call(c.w, 1, SILENT, CALL_ANY_SERVER, 0, q.p, q.len);
	pass(&c, LONG_MS);
	ck_assert_uint_eq(c.w->nasked, 1);
	ck_assert_uint_eq(c.changes, 0);
	wb_free(&q);
	teardown(&c);
}
END_TEST

UNIT_MAIN("rpcd_silence",
    it_begins_within_four_seconds_and_ends_with_any_response,
    three_servers_take_no_longer_than_one,
    a_write_that_waits_for_an_election_is_no_silence,
    one_server_that_responds_is_enough,
    refused_connections_are_no_silence,
    a_blocking_query_is_not_overdue)
