/*
 * A follower that applies entries more slowly than its leader commits them.
 * It has no vote, so a busy machine cannot cause an election.
 */
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <bsd/string.h>

#include <unistd.h>

#include "catalogd/server/raft/raft.h"
#include "common/base/log.h"
#include "tests/unit/common_unit.h"
#include "common/base/progress.h"

#define STARVED_MS	400
#define NENTRIES	200
#define APPLY_US	10000	/* all entries take several election timeouts */

struct node {
	struct replica	*replica;
	struct node	*peer;
	char		 dir[64];
	const char	*address;
	bool		 slow, has_lagged;
	uint32_t	 dial_id;
	bool		 dialing;
	int		 applied;
	int		 incoming;	/* the socket that the peer writes to */
};

static struct ev *ev;

static int
unread_bytes(const struct node *node)
{
	int n;

	ck_assert_int_eq(ioctl(node->incoming, FIONREAD, &n), 0);
	return n;
}

/* Works until the peer has been sent something three times. */
static void
stall(const struct node *node)
{
	/* A process that must share its CPU sends its heartbeats late. */
	usleep(STARVED_MS * 1000);
	for (int i = 0, ms = 0; i < 3; i++)
		for (int n = unread_bytes(node->peer);
		    unread_bytes(node->peer) == n; usleep(1000)) {
			ck_assert_int_lt(ms++, UNIT_HANG_MS);
			for (int k = 0; k < PROGRESS_STEPS; k++)
				progress();
		}
}

static void
on_apply(uint64_t index, const uint8_t *p, size_t len, void *tag, void *arg)
{
	struct node *node = arg;

	(void)index;
	(void)p;
	(void)tag;
	if (len == 0)
		return;
	node->applied++;
	if (node->slow)
		usleep(APPLY_US);
}

static void
on_established(bool established, void *arg)
{
	(void)established;
	(void)arg;
}

static void
on_change(void *arg)
{
	struct node *node = arg;

	if (node->replica != NULL && replica_lagging(node->replica))
		node->has_lagged = true;
}

static void
on_dial(uint32_t id, const char *address, void *arg)
{
	struct node *node = arg;

	(void)address;
	node->dial_id = id;
	node->dialing = true;
}

static bool
on_where(const char *node_id, char *buf, size_t len, void *arg)
{
	const struct node *node = arg;

	(void)node_id;
	strlcpy(buf, node->peer->address, len);
	return true;
}

static void
start(struct node *node, bool bootstrap)
{
	const struct replica_ops	ops = {
		.apply = on_apply, .established = on_established,
		.current = on_change, .changed = on_change,
		.unwritable = on_change, .dial = on_dial, .where = on_where,
		.arg = node
	};
	const struct replica_conf	conf = {
		.dir = node->dir, .shown = node->dir, .node_id = node->address,
		.address = node->address, .datacenter = "dc1",
		.bootstrap = bootstrap, .multiplier = 1
	};
	char				err[512];

	unit_dir_make(node->dir, sizeof(node->dir));
	node->replica = replica_start(ev, &conf, &ops, err, sizeof(err));
	ck_assert_msg(node->replica != NULL, "%s", err);
}

/* Runs the loop briefly, and connects the nodes when they ask for it. */
static void
step(struct node nodes[2])
{
	int fds[2];

	unit_loop(ev, 5);
	for (int i = 0; i < 2; i++) {
		if (!nodes[i].dialing)
			continue;
		nodes[i].dialing = false;
		ck_assert_int_eq(socketpair(AF_UNIX,
		    SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
		nodes[!i].incoming = fds[0];
		replica_accept(nodes[!i].replica, fds[0], nodes[i].address);
		replica_dialed(nodes[i].replica, nodes[i].dial_id, fds[1],
		    NULL);
	}
}

static void
add_follower(struct node nodes[2])
{
	struct replica_server servers[2] = { 0 };

	while (!replica_established(nodes[0].replica))
		step(nodes);
	ck_assert_uint_eq(replica_servers(nodes[0].replica, servers, 1), 1);
	servers[1].id = replica_id(nodes[1].replica);
	strlcpy(servers[1].node_id, nodes[1].address,
	    sizeof(servers[1].node_id));
	strlcpy(servers[1].address, nodes[1].address,
	    sizeof(servers[1].address));
	ck_assert_int_eq(replica_change(nodes[0].replica, servers, 2), 0);
	while (!replica_current(nodes[1].replica))
		step(nodes);
}

/* The follower starts last, and so has the progress hook. */
static void
setup(struct node nodes[2])
{
	nodes[0] = (struct node){ .peer = &nodes[1], .address = "10.0.0.1:8300" };
	nodes[1] = (struct node){ .peer = &nodes[0], .address = "10.0.0.2:8300" };
	log_set_level(LOG_L_ERR);
	ev = ev_new();
	start(&nodes[0], true);
	start(&nodes[1], false);
	add_follower(nodes);
}

static void
teardown(struct node nodes[2])
{
	for (int i = 0; i < 2; i++) {
		replica_free(nodes[i].replica);
		unit_dir_remove(nodes[i].dir);
	}
	ev_free(ev);
}

START_TEST(a_slow_follower_lags_until_it_has_caught_up)
{
	struct node nodes[2];

	setup(nodes);
	nodes[1].slow = true;
	for (int i = 0; i < NENTRIES; i++)
		ck_assert_int_eq(replica_propose(nodes[0].replica,
		    (const uint8_t *)"x", 1, NULL), 0);
	while (nodes[1].applied < NENTRIES / 2)
		step(nodes);

	/* The follower refuses this entry for now, and gets it later. */
	ck_assert_int_eq(replica_propose(nodes[0].replica,
	    (const uint8_t *)"y", 1, NULL), 0);
	while (nodes[1].applied <= NENTRIES ||
	    replica_lagging(nodes[1].replica))
		step(nodes);
	ck_assert(nodes[1].has_lagged);
	ck_assert_int_eq(nodes[1].applied, NENTRIES + 1);
	teardown(nodes);
}
END_TEST

START_TEST(a_follower_reports_long_work_to_its_leader)
{
	struct node	nodes[2];
	uint64_t	stalled;

	setup(nodes);
	/* The nodes share a loop, so an unread response would seem late. */
	do
		step(nodes);
	while (unread_bytes(&nodes[0]) > 0);
	stalled = replica_stalled_ms(nodes[0].replica);
	stall(&nodes[1]);
	while (unread_bytes(&nodes[0]) > 0)
		step(nodes);
	ck_assert_uint_gt(replica_stalled_ms(nodes[0].replica) - stalled,
	    STARVED_MS / 2);
	teardown(nodes);
}
END_TEST

UNIT_MAIN("catalogd_raft_follower", a_slow_follower_lags_until_it_has_caught_up,
    a_follower_reports_long_work_to_its_leader)
