/*
 * Connections between servers, over socket pairs: who is listened to, and what
 * is kept of a snapshot that comes in.
 */
#include <netinet/in.h>
#include <sys/socket.h>

#include <bsd/string.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/raft_conns.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define SELF 7
#define CLUSTER 99
#define IMPOSSIBLE 1000	/* the size of a snapshot, */
#define ABSURD 1000000	/* a term */
#define UNWRITABLE 13	/* of a piece, for which there is no room */

struct world {
	struct ev	*ev;
	struct conns	*peers;
	size_t		 nreceived, nsnapshots, len, nopen;
	uint64_t	 from;
	bool		 closed;
	bool		 dials;		/* addresses are known */
	uint32_t	 dial;		/* the last id */
	size_t		 ndials;
};

static void
on_dial(uint32_t id, const char *address, void *arg)
{
	struct world *w = arg;

	(void)address;
	w->dial = id;
	w->ndials++;
}

static bool
on_where(uint64_t server, char *buf, size_t len, void *arg)
{
	struct world *w = arg;

	(void)server;
	(void)strlcpy(buf, "10.0.0.1:8300", len);
	return w->dials;
}

/* The membership is servers 1 to 6 and this one. */
static bool
on_member(uint64_t server, void *arg)
{
	(void)arg;
	return server <= SELF;
}

static const char *
on_receive(uint64_t from, const struct peer_msg *m, void *arg)
{
	struct world *w = arg;

	w->from = from;
	w->nreceived++;
	ev_stop(w->ev);
	return m->term == ABSURD ? "its term is absurd" : NULL;
}

static const char *
on_refuses(uint64_t from, uint64_t term, void *arg)
{
	(void)term;
	(void)arg;
	return from > SELF ? "it is a stranger" : NULL;
}

struct snap { struct world *w; size_t len; };

static void *
on_snap_begin(uint64_t size, void *arg)
{
	struct snap *s;

	if (size == IMPOSSIBLE)
		return NULL;
	s = xcalloc(1, sizeof(*s));
	s->w = arg;
	s->w->nopen++;
	return s;
}

static int
on_snap_add(void *snap, const uint8_t *p, size_t n)
{
	struct snap *s = snap;

	(void)p;
	s->len += n;
	return n == UNWRITABLE ? -1 : 0;
}

static void
on_snap_drop(void *snap)
{
	struct snap *s = snap;

	s->w->nopen--;
	free(s);
}

static void
on_snap_done(uint64_t from, uint64_t term, void *snap, void *arg)
{
	struct snap *s = snap;
	struct world *w = arg;

	(void)term;
	w->from = from;
	w->len = s->len;
	w->nsnapshots++;
	on_snap_drop(s);
	ev_stop(w->ev);
}

static void
on_cluster(uint64_t cluster, void *arg)
{
	(void)cluster;
	(void)arg;
}

static void
setup(struct world *w)
{
	struct conns_ops ops = { on_dial, on_where, on_member, on_receive,
	    on_refuses, on_snap_begin, on_snap_add, on_snap_done, on_snap_drop,
	    on_cluster, w, NULL };

	log_set_level(LOG_L_ERR);
	memset(w, 0, sizeof(*w));
	w->ev = ev_new();
	w->peers = conns_new(w->ev, SELF, "dc1", "10.0.0.7:8300", &ops);
	conns_set_cluster(w->peers, CLUSTER);
}

static void
teardown(struct world *w)
{
	conns_free(w->peers);
	ev_free(w->ev);
}

/* Until something is received or closed. */
static void
run(struct world *w)
{
	ck_assert(unit_loop(w->ev, UNIT_HANG_MS));
}

static void
on_readable(struct ev_io *io, int fd, int events, void *arg)
{
	struct world *w = arg;
	char c;

	(void)io;
	(void)events;
	ck_assert_int_le(read(fd, &c, 1), 0);
	w->closed = true;
	ev_stop(w->ev);
}

static void
expect_closed(struct world *w, int fd)
{
	struct ev_io *io = ev_io_new(w->ev, fd, on_readable, w);

	w->closed = false;
	ev_io_set(io, EV_READ);
	run(w);
	ck_assert(w->closed);
	ev_io_free(io);
	close(fd);
}

static void
put(int fd, struct wbuf *b)
{
	ck_assert_int_eq(write(fd, b->p, b->len), (ssize_t)b->len);
	wb_free(b);
}

static void
say(int fd, const struct peer_msg *m)
{
	struct wbuf b;

	wb_init(&b, 0);
	peer_msg_encode(&b, m);
	put(fd, &b);
}

/* A connection from that host, on which nothing was said yet. */
static int
come(struct world *w, const char *host)
{
	int fd[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, fd), 0);
	conns_accept(w->peers, fd[0], host);
	return fd[1];
}

static int
dial_from(struct world *w, const char *host, uint64_t from, uint64_t cluster)
{
	struct peer_hello h = { .from = from, .to = SELF, .cluster = cluster,
	    .datacenter = "dc1", .address = "10.0.0.1:8300" };
	int fd = come(w, host);
	struct wbuf b;

	wb_init(&b, 0);
	peer_hello_encode(&b, &h);
	put(fd, &b);
	return fd;
}

static int
dial(struct world *w, uint64_t from, uint64_t cluster)
{
	return dial_from(w, "10.0.0.1:40000", from, cluster);
}

static void
say_vote(int fd)
{
	struct peer_msg m = { .type = PEER_VOTE, .term = 2, .candidate = 1 };

	say(fd, &m);
}

static void
say_begin(int fd, uint64_t size)
{
	struct peer_msg m = { .type = PEER_SNAP_BEGIN, .term = 2, .index = 5,
	    .index_term = 2, .size = size };

	say(fd, &m);
}

static void
say_data(int fd, uint64_t offset, size_t len)
{
	static const uint8_t bytes[64];
	struct peer_msg m = { .type = PEER_SNAP_DATA, .offset = offset,
	    .data = bytes, .len = len };

	say(fd, &m);
}

START_TEST(server_of_another_cluster_is_not_listened_to)
{
	struct world w;

	setup(&w);
	expect_closed(&w, dial(&w, 1, CLUSTER + 1));
	ck_assert_uint_eq(w.nreceived, 0);
	teardown(&w);
}
END_TEST

START_TEST(newer_connection_of_a_server_replaces_the_older)
{
	struct world w;
	int a, b;

	setup(&w);
	a = dial(&w, 1, CLUSTER);
	say_vote(a);
	run(&w);
	b = dial(&w, 1, CLUSTER);
	expect_closed(&w, a);
	say_vote(b);
	run(&w);
	ck_assert_uint_eq(w.nreceived, 2);
	close(b);
	teardown(&w);
}
END_TEST

/* Each may be as large as the whole state. */
START_TEST(room_is_kept_for_the_snapshot_that_began_last)
{
	struct world w;
	int a, b;

	setup(&w);
	a = dial(&w, 1, CLUSTER);
	say_begin(a, 64);
	say_data(a, 0, 32);
	say_vote(a);
	run(&w);
	b = dial(&w, 2, CLUSTER);
	say_begin(b, 48);
	say_data(b, 0, 32);
	say_vote(b);
	run(&w);
	ck_assert_uint_eq(w.nopen, 1);
	say_data(a, 32, 32);
	expect_closed(&w, a);
	ck_assert_uint_eq(w.nsnapshots, 0);
	say_data(b, 32, 16);
	run(&w);
	ck_assert_uint_eq(w.nsnapshots, 1);
	ck_assert_uint_eq(w.from, 2);
	ck_assert_uint_eq(w.len, 48);
	ck_assert_uint_eq(w.nopen, 0);
	close(b);
	teardown(&w);
}
END_TEST

START_TEST(snapshot_without_room_ends_its_connection)
{
	struct world w;
	int a;

	setup(&w);
	a = dial(&w, 1, CLUSTER);
	say_begin(a, IMPOSSIBLE);
	expect_closed(&w, a);
	a = dial(&w, 1, CLUSTER);
	say_begin(a, 64);
	say_data(a, 0, UNWRITABLE);
	expect_closed(&w, a);
	ck_assert_uint_eq(w.nopen, 0);
	ck_assert_uint_eq(w.nsnapshots, 0);
	teardown(&w);
}
END_TEST

/* Has the other end not closed it? */
static bool
is_open(int fd)
{
	char c;

	return recv(fd, &c, 1, MSG_DONTWAIT) != 0;
}

START_TEST(silent_connections_keep_no_server_out)
{
	int idle[100], server[6], other;
	char host[32];
	struct world w;
	size_t i, n = 0;

	setup(&w);
	for (i = 0; i < NELEM(server); i++) {
		server[i] = dial(&w, i + 1, CLUSTER);
		say_vote(server[i]);
		run(&w);
	}
	other = come(&w, "10.0.0.8:1");
	for (i = 0; i < NELEM(idle); i++)
		idle[i] = come(&w, "10.0.0.9:40000");
	for (i = 0; i < NELEM(idle); i++)
		n += is_open(idle[i]);
	/* They take places of their own host alone, */
	ck_assert_uint_eq(n, 4);
	ck_assert(is_open(other));
	/* even a server's, whose host it is, gets in, */
	i = (size_t)dial_from(&w, "10.0.0.9:50000", 6, CLUSTER);
	say_vote((int)i);
	run(&w);
	ck_assert_uint_eq(w.from, 6);
	close((int)i);
	/* and from many hosts they leave the servers alone. */
	for (i = 0; i < NELEM(idle); i++) {
		close(idle[i]);
		(void)snprintf(host, sizeof(host), "10.0.1.%zu:1", i);
		idle[i] = come(&w, host);
	}
	for (i = 0, n = 0; i < NELEM(idle); i++) {
		n += is_open(idle[i]);
		close(idle[i]);
	}
	ck_assert_uint_eq(n, 32);
	for (i = 0; i < 5; i++) {
		say_vote(server[i]);
		run(&w);
		ck_assert_uint_eq(w.from, i + 1);
	}
	for (i = 0; i < NELEM(server); i++)
		close(server[i]);
	close(other);
	teardown(&w);
}
END_TEST

START_TEST(server_without_a_log_is_heard_if_ours_names_it)
{
	struct world w;
	int a;

	setup(&w);
	expect_closed(&w, dial(&w, SELF + 1, 0));
	a = dial(&w, 2, 0);
	say_vote(a);
	run(&w);
	ck_assert_uint_eq(w.from, 2);
	close(a);
	teardown(&w);
}
END_TEST

START_TEST(who_says_the_impossible_is_disconnected)
{
	struct peer_msg m = { .type = PEER_VOTE, .term = ABSURD };
	struct world w;
	int a;

	setup(&w);
	a = dial(&w, 1, CLUSTER);
	say(a, &m);
	run(&w);
	expect_closed(&w, a);
	/* Its snapshot would push out that of the leader. */
	a = dial(&w, SELF + 1, CLUSTER);
	say_begin(a, 64);
	expect_closed(&w, a);
	ck_assert_uint_eq(w.nopen, 0);
	teardown(&w);
}
END_TEST

/* Two ends of a TCP connection over loopback. */
static void
tcp_pair(int fd[2])
{
	struct sockaddr_in sin = { .sin_family = AF_INET };
	socklen_t len = sizeof(sin);
	int l = socket(AF_INET, SOCK_STREAM, 0);

	sin.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	ck_assert_int_eq(bind(l, (struct sockaddr *)&sin, len), 0);
	ck_assert_int_eq(listen(l, 1), 0);
	ck_assert_int_eq(getsockname(l, (struct sockaddr *)&sin, &len), 0);
	fd[0] = socket(AF_INET, SOCK_STREAM, 0);
	ck_assert_int_eq(connect(fd[0], (struct sockaddr *)&sin, len), 0);
	fd[1] = accept(l, NULL, NULL);
	ck_assert_int_ne(fd[1], -1);
	close(l);
}

START_TEST(connections_in_clear_end_when_there_is_tls)
{
	int in[2], clear[2], secure[2];
	struct world w;

	setup(&w);
	w.dials = true;
	tcp_pair(in);
	conns_accept(w.peers, in[0], "10.0.0.1:1");
	tcp_pair(clear);
	conns_connect(w.peers, 1);
	conns_dialed(w.peers, w.dial, clear[0], NULL);
	/* rpcd stands between one with TLS and us. */
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM, 0, secure), 0);
	conns_connect(w.peers, 2);
	conns_dialed(w.peers, w.dial, secure[0], NULL);
	ck_assert_uint_eq(w.ndials, 2);
	conns_dialed(w.peers, CONNS_DIAL_CLEAR, -1, "there is TLS");
	ck_assert_uint_eq(w.ndials, 3);
	expect_closed(&w, in[1]);
	expect_closed(&w, clear[1]);
	ck_assert(is_open(secure[1]));
	close(secure[1]);
	teardown(&w);
}
END_TEST

/* A follower, too, once spoke to it: votes, answers. */
START_TEST(server_that_is_no_member_any_more_is_forgotten)
{
	struct peer_msg m = { .type = PEER_VOTED, .term = 2 };
	const uint64_t members[] = { SELF, 1 };
	struct world w;

	setup(&w);
	conns_send(w.peers, 1, &m);
	conns_send(w.peers, 2, &m);
	ck_assert_uint_eq(conns_count(w.peers), 2);
	conns_keep_only(w.peers, members, NELEM(members));
	ck_assert_uint_eq(conns_count(w.peers), 1);
	teardown(&w);
}
END_TEST

UNIT_MAIN("catalogd_raft_conns",
    server_of_another_cluster_is_not_listened_to,
    newer_connection_of_a_server_replaces_the_older,
    server_that_is_no_member_any_more_is_forgotten,
    room_is_kept_for_the_snapshot_that_began_last,
    silent_connections_keep_no_server_out,
    server_without_a_log_is_heard_if_ours_names_it,
    who_says_the_impossible_is_disconnected,
    connections_in_clear_end_when_there_is_tls,
    snapshot_without_room_ends_its_connection)
