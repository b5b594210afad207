/*
 * Three server halves with a log each, in one process: what becomes of a call
 * when another of them leads.
 */
#include <sys/socket.h>

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/cluster/reconcile.h"
#include "catalogd/server/core/call.h"
#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/members.h"
#include "catalogd/server/core/state.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

#define SERVERS 3

struct cluster;

/* A connection of raft's, which is made a moment after it was asked for. */
struct dial {
	struct world	*from, *to;
	uint32_t	 id;
	struct ev_timer	*soon;
};

struct half {
	struct cluster	*c;
	struct world	 w;
	struct dial	 dial[SERVERS];
	bool		 frozen;
};

/* What one of them asks another. */
struct far_call {
	LIST_ENTRY(far_call)	 entry;
	struct half		*from, *to;
	struct server_call	*call;
	call_fn			*fn;
	void			*arg;
};

struct cluster {
	struct half		 node[SERVERS];
	LIST_HEAD(, far_call)	 calls;
};

/* ---- between them ---- */

static void
on_dial_soon(void *arg)
{
	struct dial *d = arg;
	int fd[2];

	ck_assert_int_eq(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK |
	    SOCK_CLOEXEC, 0, fd), 0);
	server_accept_peer(d->to->srv, fd[1], "another server");
	server_dialed(d->from->srv, d->id, fd[0], NULL);
}

static void
on_dial(uint32_t id, const char *address, void *arg)
{
	struct world *w = arg;
	struct half *n = w->own;
	struct dial *d;
	char own[64];
	size_t i;

	for (i = 0; i < SERVERS; i++) {
		d = &n->dial[i];
		server_rpc_addr(d->to->srv, own, sizeof(own));
		if (strcmp(own, address) != 0)
			continue;
		d->id = id;
		ev_timer_set(d->soon, 0);
		return;
	}
	ck_abort_msg("%s", address);
}

static void
on_far_answer(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct far_call *f = arg;
	call_fn *fn = f->fn;

	arg = f->arg;
	LIST_REMOVE(f, entry);
	free(f);
	fn(status, error, body, len, arg);
}

static void *
on_call(const struct msg_call *m, const uint8_t *body, size_t len,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *arg)
{
	struct world *w = arg;
	struct cluster *c = ((struct half *)w->own)->c;
	struct far_call *f = xcalloc(1, sizeof(*f));
	size_t i;

	(void)timeout_ms;
	ck_assert_int_eq(m->target, CALL_SERVER);
	for (i = 0; strcmp(c->node[i].w.agent.node_name, m->server) != 0; i++)
		ck_assert_uint_lt(i, SERVERS - 1);
	f->from = w->own;
	f->to = &c->node[i];
	f->fn = fn;
	f->arg = fn_arg;
	LIST_INSERT_HEAD(&c->calls, f, entry);
	f->call = server_call(f->to->w.srv, m, body, len, on_far_answer, f);
	return f;
}

static void
on_call_cancel(void *handle, void *arg)
{
	struct far_call *f = handle;

	(void)arg;
	server_call_cancel(f->call);
	LIST_REMOVE(f, entry);
	free(f);
}

/* ---- all of them ---- */

/* The node begins, or begins again, with what is in dir. */
static void
start_node(struct cluster *c, size_t i, const char *dir)
{
	struct half *n = &c->node[i];
	struct world *w = &n->w;
	char text[64];
	size_t k;

	world_init(w, dir);
	n->c = c;
	w->own = n;
	w->env.call = on_call;
	w->env.call_cancel = on_call_cancel;
	w->env.dial = on_dial;
	w->agent.bootstrap = false;
	w->agent.bootstrap_expect = SERVERS;
	w->conf.raft_multiplier = 1;
	/* Who is not answered before that fails. */
	w->conf.rpc_hold_timeout = (UNIT_HANG_MS + 10000) * NS_PER_MS;
	snprintf(text, sizeof(text), "node%zu", i + 1);
	str_set(&w->agent.node_name, text);
	snprintf(text, sizeof(text), "%zu1111111-1111-4111-8111-111111111111",
	    i + 1);
	str_set(&w->agent.node_id, text);
	snprintf(text, sizeof(text), "10.77.0.%zu", i + 1);
	str_set(&w->agent.advertise_addr, text);
	for (k = 0; k < SERVERS; k++) {
		n->dial[k].from = w;
		n->dial[k].to = &c->node[k].w;
		n->dial[k].soon = ev_timer_new(w->ev, on_dial_soon,
		    &n->dial[k]);
	}
	world_start(w);
}

/* Gossip has told it of all of them. */
static void
tell_members(struct cluster *c, struct half *to)
{
	const struct conf_agent *a;
	struct member m;
	size_t i;

	for (i = 0; i < SERVERS; i++) {
		a = &c->node[i].w.agent;
		m = member(a->node_name, a->advertise_addr, MEMBER_ALIVE,
		    "consul");
		strmap_put(&m.tags, "id", a->node_id);
		strmap_put(&m.tags, "expect", "3");
		server_member(to->w.srv, &m);
		schema_clear(&member_schema, &m);
	}
	server_members_end(to->w.srv);
}

static void
stop_node(struct cluster *c, struct half *n)
{
	struct far_call *f, *next;
	size_t i;

	/* What it was asked, it does not answer any more. */
	LIST_FOREACH_SAFE(f, &c->calls, entry, next)
		if (f->to == n)
			on_far_answer(CALL_LOST, "EOF", NULL, 0, f);
	for (i = 0; i < SERVERS; i++)
		ev_timer_free(n->dial[i].soon);
	world_clear(&n->w);
	/* What it asked, it does not want to know any more. */
	LIST_FOREACH_SAFE(f, &c->calls, entry, next)
		if (f->from == n)
			on_call_cancel(f, NULL);
}

/* A turn of each. */
static void
run(struct cluster *c)
{
	size_t i;

	for (i = 0; i < SERVERS; i++)
		if (!c->node[i].frozen)
			world_run(&c->node[i].w, 1);
}

static void
run_for(struct cluster *c, uint64_t ms)
{
	uint64_t end = ev_hrtime() + ms * NS_PER_MS;

	while (ev_hrtime() < end)
		run(c);
}

static void
run_until(struct cluster *c, const bool *done)
{
	uint64_t end = ev_hrtime() + UNIT_HANG_MS * NS_PER_MS;

	while (!*done && ev_hrtime() < end)
		run(c);
	ck_assert(*done);
}

/* The one that leads, once there is one. */
static struct half *
leader(struct cluster *c)
{
	uint64_t end = ev_hrtime() + UNIT_HANG_MS * NS_PER_MS;
	size_t i;

	while (ev_hrtime() < end) {
		for (i = 0; i < SERVERS; i++)
			if (server_is_leader(c->node[i].w.srv))
				return &c->node[i];
		run(c);
	}
	ck_abort_msg("nobody leads");
}

static void
set_up(struct cluster *c)
{
	char dir[64];
	size_t i;

	memset(c, 0, sizeof(*c));
	LIST_INIT(&c->calls);
	for (i = 0; i < SERVERS; i++) {
		unit_dir_make(dir, sizeof(dir));
		start_node(c, i, dir);
	}
	for (i = 0; i < SERVERS; i++)
		tell_members(c, &c->node[i]);
}

static void
tear_down(struct cluster *c)
{
	size_t i;

	for (i = 0; i < SERVERS; i++) {
		stop_node(c, &c->node[i]);
		unit_dir_remove(c->node[i].w.dir);
	}
}

/* A read that waits for what will not come. */
static void
begin_to_wait(struct half *n, int64_t ns, struct answer *a)
{
	struct dc_request q = { .datacenter = DC, .min_query_index = 1000000,
	    .max_query_time = ns };

	begin(&n->w, "Catalog.ListNodes", &dc_request_schema, &q, a);
}

/* It is in time, with what there is. */
static void
ck_answered(struct answer *a)
{
	struct indexed_nodes n;

	answer_decode(a, &indexed_nodes_schema, &n);
	ck_assert_uint_lt(n.index, 1000000);
	schema_clear(&indexed_nodes_schema, &n);
}

static void
on_left(void *arg)
{
	bool *left = arg;

	*left = true;
}

/* One of those who passed the read on to the leader takes over from it. */
START_TEST(read_that_was_passed_on_ends_in_time_where_it_came_when_that_leads)
{
	struct answer a[SERVERS];
	struct cluster c;
	struct half *old;
	bool left;
	size_t i;

	set_up(&c);
	old = leader(&c);
	for (i = 0; i < SERVERS; i++)
		if (&c.node[i] != old)
			begin_to_wait(&c.node[i], NS_PER_S, &a[i]);
	run_for(&c, 100);
	do {
		left = false;
		server_leave(old->w.srv, on_left, &left);
		run_until(&c, &left);
	} while (leader(&c) == old);
	for (i = 0; i < SERVERS; i++)
		if (&c.node[i] != old) {
			run_until(&c, &a[i].there);
			ck_answered(&a[i]);
		}
	tear_down(&c);
}
END_TEST

/* A leader that hears nobody may not answer; another leader may. */
START_TEST(read_whose_time_ends_when_nobody_leads_waits_for_a_leader)
{
	struct cluster c;
	struct answer a;
	struct half *old;
	size_t i;

	set_up(&c);
	old = leader(&c);
	begin_to_wait(old, 200 * NS_PER_MS, &a);
	while (TAILQ_EMPTY(&old->w.srv->list[CALL_BLOCKED]))
		run(&c);
	for (i = 0; i < SERVERS; i++)
		c.node[i].frozen = &c.node[i] != old;
	while (server_is_leader(old->w.srv))
		run(&c);
	run_for(&c, 50);
	ck_assert(!a.there);
	for (i = 0; i < SERVERS; i++)
		c.node[i].frozen = false;
	run_until(&c, &a.there);
	ck_answered(&a);
	tear_down(&c);
}
END_TEST

/* A server that comes back hears its leader before gossip knows it. */
START_TEST(call_is_passed_on_as_soon_as_gossip_tells_of_the_leader)
{
	struct replica_server s;
	struct cluster c;
	struct answer a;
	struct half *n;
	char dir[64];

	set_up(&c);
	n = &c.node[leader(&c) == &c.node[0]];
	snprintf(dir, sizeof(dir), "%s", n->w.dir);
	stop_node(&c, n);
	start_node(&c, (size_t)(n - c.node), dir);
	begin_to_wait(n, NS_PER_MS, &a);
	while (!replica_leader(n->w.srv->replica, &s))
		run(&c);
	run_for(&c, 50);
	ck_assert(!a.there);
	tell_members(&c, n);
	run_until(&c, &a.there);
	ck_answered(&a);
	tear_down(&c);
}
END_TEST

UNIT_MAIN("catalogd_established",
    read_that_was_passed_on_ends_in_time_where_it_came_when_that_leads,
    read_whose_time_ends_when_nobody_leads_waits_for_a_leader,
    call_is_passed_on_as_soon_as_gossip_tells_of_the_leader)
