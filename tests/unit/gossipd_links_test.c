/*
 * What gossipd has for a daemon that stands still, and what that one gets when
 * it reads again.
 */
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/addr.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "gossipd/gossipd.h"
#include "gossipd/swim/tags.h"
#include "tests/unit/common_unit.h"

#define MANY	60000u	/* messages, some 20 MB */
#define HELD	(5u << 20)

static struct gossipd	g;
static struct ipc	*ours, *theirs;
static enum proc	 other;	/* at the other end */
static struct { unsigned events, members, lists, writes; } got;
static struct calls	*calls;	/* of the other end, or NULL */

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

int
child_carryover(struct child *c)
{
	(void)c;
	return -1;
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
	if (m->type == IMSG_ANSWER && calls != NULL)
		(void)calls_answer(calls, m);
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

/* These tests keep no files. */
static void
count_write(void *arg)
{
	(void)arg;
	got.writes++;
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
	p->snapshot_timer = ev_timer_new(g.ev, count_write, NULL);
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
	ev_timer_free(g.lan.snapshot_timer);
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

/* Adds members with large tags, in an order that is not that of their names. */
static void
add_members(unsigned n)
{
	struct ml_alive	 a = {
		.addr = span_of("\x0a\0\0\x63", 4), .inc = 1, .port = 8301,
		.vsn = span_of("\1\5\2\2\5\4", 6)
	};
	struct strmap	 tags = { 0 };
	struct wbuf	 b, meta;
	char		 name[16], value[480] = "";

	memset(value, 'x', sizeof(value) - 1);
	strmap_put(&tags, "zone", value);
	wb_init(&meta, 0);
	tags_encode(&tags, &meta);
	a.meta = span_of(meta.p, meta.len);
	wb_init(&b, 0);
	while (n-- > 0) {
		(void)snprintf(name, sizeof(name), "m%u", n);
		a.node = span_str(name);
		wb_reset(&b);
		wb_u8(&b, ML_ALIVE);
		body_encode(&ml_alive_body, &a, &b);
		serf_input(g.lan.serf, gossipd_now(), &(struct gaddr){ 0 }, b.p,
		    b.len);
	}
	wb_free(&b);
	wb_free(&meta);
	strmap_clear(&tags);
}

START_TEST(a_change_during_a_long_list_does_not_repeat_the_list)
{
	struct sf_event	e = { .name = span_str("deploy") };
	uint32_t	i = 0;

	init(PROC_CATALOGD);
	add_members(10000);
	imsg_members_ready(&g);
	ck_assert_uint_gt(ipc_held(ours), HELD);
	imsg_member(&g.lan, serf_member_next(g.lan.serf, &i));
	imsg_event(&g, &e);
	ck_assert(!g.behind[PROC_CATALOGD]);
	ipc_read(theirs, true);
	while (got.events == 0)
		unit_loop(g.ev, 1);
	imsg_catch_up(&g);
	ck_assert_uint_eq(ipc_held(ours), 0);
	ck_assert_uint_eq(got.lists, 1);
	ck_assert_uint_eq(got.members, 10002);
	ck_assert_uint_eq(g.list_bytes[PROC_CATALOGD], 0);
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

static void
on_page(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *page)
{
	ck_assert_msg(status == CALL_OK, "%s", error);
	ck_assert_int_eq(schema_decode_all(&gossip_members_schema, body, len,
	    page, NULL), 0);
	ev_stop(g.ev);
}

static void
check_page(uint64_t size, const char *after, const char *names,
    const char *next)
{
	struct msg_call			mc = { 0 };
	struct gossip_members_request	req = { .page_size = size };
	struct gossip_members		page;
	struct wbuf			w;
	size_t				i;

	str_set(&mc.method, "Gossip.Members");
	str_set(&req.after, after);
	wb_init(&w, 0);
	schema_encode(&gossip_members_request_schema, &req, &w);
	(void)call_start(calls, &mc, w.p, w.len, 0, on_page, &page);
	unit_await(g.ev);
	wb_reset(&w);
	for (i = 0; i < page.members.n; i++)
		wb_str(&w, page.members.item[i].name);
	wb_u8(&w, 0);
	ck_assert_str_eq((const char *)w.p, names);
	ck_assert_str_eq(str_or(page.next, ""), next);
	wb_free(&w);
	schema_clear(&gossip_members_schema, &page);
	schema_clear(&gossip_members_request_schema, &req);
	schema_clear(&msg_call_schema, &mc);
}

START_TEST(members_are_listed_in_pages)
{
	init(PROC_APID);
	add_members(3);
	imsg_members_ready(&g);
	calls = calls_new(g.ev);
	calls_link(calls, theirs);
	ipc_read(theirs, true);
	check_page(2, NULL, "m0m1", "m1");
	check_page(2, "m1", "m2n0", "");
	check_page(2, "z", "", "");
	check_page(0, NULL, "n0", "");
	calls_free(calls);
	calls = NULL;
	clear();
}
END_TEST

/* The lookup fails before the event loop has started the first attempt. */
START_TEST(an_early_lookup_failure_does_not_end_a_join)
{
	struct sockaddr_storage	ss;
	socklen_t		len = sizeof(ss);
	struct strs		addrs = { 0 };
	char			text[ADDR_TEXT_MAX], hosts[] = "";
	int			fd, i;

	init(PROC_CATALOGD);
	g.hosts = hosts_parse(hosts);
	for (i = 0; pool_transfer_ms(&g.lan) == 0; i++) {
		(void)snprintf(text, sizeof(text), "m%d", i);
		snapshot_alive(g.lan.snapshot, text, "10.0.0.2:8301");
	}
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	ck_assert_int_eq(addr_parse("127.0.0.1", 0, &ss), 0);
	ck_assert_int_eq(bind(fd, (struct sockaddr *)&ss, addr_len(&ss)), 0);
	ck_assert_int_eq(getsockname(fd, (struct sockaddr *)&ss, &len), 0);
	strs_add(&addrs, addr_text(&ss, text, sizeof(text)));
	strs_add(&addrs, "unknown.invalid");
	joins_start(&g);
	join_start(&g.lan, &addrs, JOIN_EARLIER, NULL, NULL);
	join_peer_gone(&g, PROC_DNSD);
	ck_assert_uint_eq(joins_running(&g), 1);
	joins_stop(&g);
	strs_clear(&addrs);
	hosts_free(g.hosts);
	g.hosts = NULL;
	close(fd);
	clear();
}
END_TEST

/* Otherwise a crash leaves an empty pool, which ends that member's sessions. */
START_TEST(only_the_first_other_member_is_written_to_the_snapshot_at_once)
{
	init(PROC_CATALOGD);
	ck_assert_uint_eq(snapshot_count(g.lan.snapshot), 1);
	ck_assert(!ev_timer_pending(g.lan.snapshot_timer));
	/* This stands for the delayed write that pool_turn() schedules. */
	ev_timer_set(g.lan.snapshot_timer, UNIT_HANG_MS);
	add_members(1);
	ck_assert_uint_eq(snapshot_count(g.lan.snapshot), 2);
	/* The loop runs timers in the order of their deadlines. */
	(void)unit_loop(g.ev, 1);
	ck_assert_uint_eq(got.writes, 1);

	add_members(2);
	ck_assert_uint_eq(snapshot_count(g.lan.snapshot), 3);
	ck_assert(!ev_timer_pending(g.lan.snapshot_timer));
	clear();
}
END_TEST

UNIT_MAIN("gossipd_links",
    only_the_first_other_member_is_written_to_the_snapshot_at_once,
    an_early_lookup_failure_does_not_end_a_join,
    a_daemon_that_stands_still_costs_a_few_megabytes,
    a_change_during_a_long_list_does_not_repeat_the_list,
    calls_wait_for_the_members_in_limited_number,
    joins_under_way_are_limited,
    members_are_listed_in_pages)
