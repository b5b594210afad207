/*
 * What gossipd has for a daemon that stands still, and what that one gets when
 * it reads again.
 */
#include <string.h>
#include <sys/socket.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "gossipd/gossipd.h"
#include "tests/unit/common_unit.h"

#define MANY	60000u	/* messages, some 20 MB */
#define HELD	(5u << 20)

static struct gossipd	g;
static struct ipc	*ours, *theirs;
static enum proc	 other;	/* at the other end */
static struct { unsigned events, members, lists; } got;

/* The process around the pools: it has one link. */
struct ipc *
child_link(struct child *c, enum proc peer)
{
	(void)c;
	return peer == other ? ours : NULL;
}

struct ipc *
child_parent(struct child *c)
{
	(void)c;
	return NULL;
}

struct writer *
child_writer(struct child *c)
{
	(void)c;
	return NULL;
}

const char *
child_dir(struct child *c)
{
	(void)c;
	return NULL;
}

const struct msg_setup *
child_setup(struct child *c)
{
	static struct msg_setup	restarted = { .restarts = 1 };

	(void)c;
	return &restarted;
}

void
child_refuse(struct child *c, const char *fmt, ...)
{
	(void)c;
	ck_abort_msg("%s", fmt);
}

void
child_give_back(struct child *c)
{
	(void)c;
}

void
gossipd_left(struct pool *p)
{
	(void)p;
}

static void
on_theirs(struct ipc *l, const struct imsg *m, void *arg)
{
	(void)l;
	(void)arg;
	ck_assert_ptr_nonnull(m);
	got.events += m->type == IMSG_EVENT;
	got.members += m->type == IMSG_MEMBER;
	got.lists += m->type == IMSG_MEMBERS_END;
}

static void
on_ours(struct ipc *l, const struct imsg *m, void *arg)
{
	(void)l;
	(void)arg;
	ck_assert_ptr_nonnull(m);
	imsg_msg(&g, other, l, m);
}

static void
stop_when_read(void *arg)
{
	(void)arg;
	imsg_catch_up(&g);
	if (ipc_held(ours) == 0 && got.lists > 0)
		ev_stop(g.ev);
}

static void
init(enum proc peer)
{
	static const uint8_t	vsn[VSN_LEN] = { 1, 5, 2, 2, 5, 4 };
	struct gaddr		self = { .len = 4, .ip = { 10, 0, 0, 1 },
				    .port = 8301 };
	struct pool		*p = &g.lan;
	int			 fd[2];

	log_init("test");
	log_set_level(LOG_L_ERR);
	memset(&got, 0, sizeof(got));
	other = peer;
	STAILQ_INIT(&g.early);
	TAILQ_INIT(&g.link_calls);
	g.ev = ev_new();
	pool_init(&g, p, false);
	p->idents = idents_new();
	p->serf = serf_new(&serf_conf_lan, p->idents, &pool_serf_ops, p, 5);
	p->snapshot = snapshot_new();
	serf_start(p->serf, gossipd_now(), span_str("n0"), &self,
	    span_of("\xff\x80", 2), vsn);
	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0,
	    fd), 0);
	ours = ipc_new(g.ev, fd[0], PROC_GOSSIPD, peer, on_ours, NULL);
	theirs = ipc_new(g.ev, fd[1], peer, PROC_GOSSIPD, on_theirs, NULL);
	ipc_read(theirs, false);
}

static void
clear(void)
{
	ipc_free(ours);
	ipc_free(theirs);
	methods_stop(&g);
	serf_free(g.lan.serf);
	snapshot_free(g.lan.snapshot);
	idents_free(g.lan.idents);
	ev_free(g.ev);
}

START_TEST(a_daemon_that_stands_still_costs_a_few_megabytes)
{
	char			payload[300] = "x";
	struct sf_event		e = {
		.name = span_str("deploy"), .payload = span_str(payload)
	};
	const struct serf_member *self;
	uint32_t		i = 0;
	unsigned		n;

	init(PROC_CATALOGD);
	imsg_members_ready(&g);
	self = serf_member_next(g.lan.serf, &i);
	memset(payload, 'x', sizeof(payload) - 1);
	e.payload = span_str(payload);
	for (n = 0; n < MANY; n++) {
		imsg_event(&g, &e);
		imsg_member(&g.lan, self);
	}
	ck_assert_uint_lt(ipc_held(ours), HELD);
	/* It goes on, and ends with the list as it is now. */
	ipc_read(theirs, true);
	ev_after(g.ev, stop_when_read, NULL);
	got.lists = 0;
	unit_await(g.ev);
	ck_assert_uint_gt(got.events, 1000);
	ck_assert_uint_lt(got.events, MANY);
	ck_assert_uint_lt(got.members, MANY);
	ck_assert(!g.behind[PROC_CATALOGD]);
	clear();
}
END_TEST

START_TEST(calls_wait_for_the_members_in_limited_number)
{
	struct imsg	m = { .type = IMSG_CALL, .body = (uint8_t *)"x",
			    .len = 1, .fd = -1 };
	unsigned	i;

	init(PROC_CATALOGD);
	for (i = 0; i < 5000; i++) {
		m.id = i + 1;
		imsg_msg(&g, PROC_CATALOGD, ours, &m);
	}
	ck_assert_uint_eq(g.nearly, 1024);
	/* Whoever gives up makes room. */
	m.type = IMSG_CANCEL;
	m.id = 5;
	imsg_msg(&g, PROC_CATALOGD, ours, &m);
	ck_assert_uint_eq(g.nearly, 1023);
	clear();
}
END_TEST

/* To a name that nobody resolves, so that it stays under way. */
static void
ask_to_join(uint32_t id)
{
	struct msg_call		mc = { .method = (char *)(uintptr_t)
				    "Gossip.Join" };
	struct gossip_join	req = { 0 };
	struct imsg		m = { .type = IMSG_CALL, .id = id, .fd = -1 };
	struct wbuf		w;

	strs_add(&req.addrs, "no-such-host");
	wb_init(&w, 0);
	schema_encode(&msg_call_schema, &mc, &w);
	schema_encode(&gossip_join_schema, &req, &w);
	m.body = w.p;
	m.len = w.len;
	imsg_msg(&g, PROC_APID, ours, &m);
	wb_free(&w);
	strs_clear(&req.addrs);
}

START_TEST(joins_under_way_are_limited)
{
	uint32_t	i;

	init(PROC_APID);
	joins_start(&g);
	g.hosts = hosts_load(NULL);
	imsg_members_ready(&g);
	for (i = 1; i <= 1000; i++)
		ask_to_join(i);
	ck_assert_uint_eq(joins_running(&g), 128);
	joins_stop(&g);
	hosts_free(g.hosts);
	clear();
}
END_TEST

UNIT_MAIN("gossipd_links",
    a_daemon_that_stands_still_costs_a_few_megabytes,
    calls_wait_for_the_members_in_limited_number,
    joins_under_way_are_limited)
