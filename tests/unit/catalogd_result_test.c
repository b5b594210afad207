/*
 * Results that are too large for the event loop, and are built by a worker.
 */
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "catalogd/server/core/dispatch.h"
#include "catalogd/server/core/result.h"
#include "catalogd/server/core/state.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "tests/unit/catalogd_world.h"

#define KEYS	12000
#define VALUE	300	/* bytes */
#define PER_TXN	100
#define READERS	20

static struct key_request tree = { .datacenter = DC, .key = S("k/") };

static void
apply(struct world *w, struct txn_request *txn)
{
	txn->datacenter = xstrdup("dc1");
	ck_error(w, "Txn.Apply", &txn_request_schema, txn, NULL);
	schema_clear(&txn_request_schema, txn);
	memset(txn, 0, sizeof(*txn));
}

static void
add_key(struct txn_request *txn, size_t number, uint64_t flags)
{
	struct txn_kv	*kv = xcalloc(1, sizeof(*kv));

	kv->verb = xstrdup("set");
	xasprintf(&kv->entry.key, "k/%05zu", number);
	kv->entry.flags = flags;
	kv->entry.value = (struct bytes){ xcalloc(1, VALUE), VALUE, true };
	((struct txn_op *)VEC_ADD(&txn->ops))->kv = kv;
}

static bool stops_next_worker;

static void
in_parent(void)
{
	stops_next_worker = false;
}

static void
in_worker(void)
{
	if (stops_next_worker)
		(void)raise(SIGSTOP);
}

static void
setup(struct world *w)
{
	struct txn_request	txn = { 0 };

	ck_assert_int_eq(pthread_atfork(NULL, in_parent, in_worker), 0);
	world_setup(w);
	for (size_t i = 0; i < KEYS; i++) {
		add_key(&txn, i, 0);
		if (txn.ops.n == PER_TXN)
			apply(w, &txn);
	}
}

/* Gives the first and the last key these flags, in one transaction. */
static void
stamp(struct world *w, uint64_t flags)
{
	struct txn_request	txn = { 0 };

	add_key(&txn, 0, flags);
	add_key(&txn, KEYS - 1, flags);
	apply(w, &txn);
}

/* Waits for a list, checks that it shows one state, and returns its stamp. */
static uint64_t
stamp_of(struct answer *a)
{
	struct indexed_dir_entries	list;
	uint64_t			flags;

	if (!a->there)
		await(a);
	answer_decode(a, &indexed_dir_entries_schema, &list);
	ck_assert_uint_eq(list.entries.n, KEYS);
	flags = list.entries.item[0].flags;
	ck_assert_uint_eq(list.entries.item[KEYS - 1].flags, flags);
	ck_assert_uint_eq(list.entries.item[KEYS - 1].modify_index, list.index);
	schema_clear(&indexed_dir_entries_schema, &list);
	return flags;
}

static struct server_call *
begin_list(struct world *w, struct answer *a)
{
	return begin(w, "KVS.List", &key_request_schema, &tree, a);
}

/*
 * Runs the loop until a worker has the call, and returns its process ID.  The
 * worker stops itself at once, so that the test decides when it finishes.
 */
static pid_t
await_worker(struct world *w, const struct server_call *c,
    const struct answer *a)
{
	pid_t	pid;
	int	status;

	stops_next_worker = true;
	do
		world_run(w, 1);
	while (!a->there && c->state != CALL_BUILDING);
	ck_assert(!a->there);
	pid = waitpid(-1, &status, WUNTRACED);
	ck_assert(pid > 0 && WIFSTOPPED(status));
	return pid;
}

START_TEST(writes_go_on_and_the_result_shows_one_state)
{
	struct answer	early, late;
	struct world	w;
	uint64_t	visits;
	pid_t		worker;

	setup(&w);
	stamp(&w, 1);
	visits = store_count_visits(w.srv->store);
	worker = await_worker(&w, begin_list(&w, &early), &early);
	ck_assert_uint_lt(store_count_visits(w.srv->store) - visits, KEYS / 2);
	stamp(&w, 2);
	/* This one must not get the result that is already being built. */
	(void)begin_list(&w, &late);
	(void)count_nodes(&w);
	ck_assert(!early.there && !late.there);
	ck_assert_int_eq(kill(worker, SIGCONT), 0);
	ck_assert_uint_eq(stamp_of(&early), 1);
	ck_assert_uint_eq(stamp_of(&late), 2);
	world_clear(&w);
}
END_TEST

START_TEST(equal_requests_share_a_worker_although_the_first_is_cancelled)
{
	struct server_call	*c[READERS];
	struct key_request	 other = tree;
	struct answer		 a[READERS], earlier;
	struct world		 w;
	char			 token[] = "other";
	size_t			 i;
	pid_t			 worker;

	setup(&w);
	stamp(&w, 1);
	/* While another request has the worker, all of these get in line. */
	other.token = token;
	worker = await_worker(&w, begin(&w, "KVS.List", &key_request_schema,
	    &other, &earlier), &earlier);
	for (i = 0; i < READERS; i++) {
		c[i] = begin_list(&w, &a[i]);
		while (!a[i].there && !c[i]->slow)
			world_run(&w, 1);
		ck_assert(!a[i].there);
	}
	ck_assert_int_eq(kill(worker, SIGCONT), 0);
	worker = await_worker(&w, c[READERS - 1], &a[READERS - 1]);
	for (i = 0; i < READERS; i++)
		ck_assert_int_eq(c[i]->state, CALL_BUILDING);
	server_call_cancel(c[0]);
	answer_clear(&a[0]);
	stamp(&w, 2);
	ck_assert_int_eq(kill(worker, SIGCONT), 0);
	for (i = 1; i < READERS; i++)
		ck_assert_uint_eq(stamp_of(&a[i]), 1);
	ck_assert_uint_eq(stamp_of(&earlier), 1);
	world_clear(&w);
}
END_TEST

/* Each token that watches a tree would otherwise cost a fork. */
START_TEST(medium_results_do_not_wait_behind_a_backlog)
{
	struct key_request	req = tree;
	struct answer		a[READERS];
	struct world		w;
	char			token[16];
	pid_t			worker;

	setup(&w);
	stamp(&w, 1);
	worker = await_worker(&w, begin_list(&w, &a[0]), &a[0]);
	req.token = token;
	for (size_t i = 1; i < READERS; i++) {
		(void)snprintf(token, sizeof(token), "token%zu", i);
		(void)begin(&w, "KVS.List", &key_request_schema, &req, &a[i]);
		(void)count_nodes(&w);
	}
	ck_assert_uint_eq(stamp_of(&a[READERS - 1]), 1);
	ck_assert(!a[1].there);
	ck_assert_int_eq(kill(worker, SIGCONT), 0);
	for (size_t i = 0; i < READERS - 1; i++)
		ck_assert_uint_eq(stamp_of(&a[i]), 1);
	world_clear(&w);
}
END_TEST

START_TEST(discarded_result_is_built_again)
{
	struct answer	a;
	struct world	w;
	pid_t		worker;

	setup(&w);
	stamp(&w, 1);
	worker = await_worker(&w, begin_list(&w, &a), &a);
	stamp(&w, 2);
	results_discard(w.srv);
	ck_assert_int_eq(kill(worker, SIGCONT), 0);
	ck_assert_uint_eq(stamp_of(&a), 2);
	world_clear(&w);
}
END_TEST

START_TEST(killed_worker_fails_only_its_own_call)
{
	struct answer	a;
	struct world	w;

	setup(&w);
	stamp(&w, 1);
	ck_assert_int_eq(kill(await_worker(&w, begin_list(&w, &a), &a), SIGKILL),
	    0);
	await(&a);
	ck_assert_ptr_nonnull(strstr(str_or(a.error, ""), "has died"));
	answer_clear(&a);
	(void)begin_list(&w, &a);
	ck_assert_uint_eq(stamp_of(&a), 1);
	world_clear(&w);
}
END_TEST

static size_t
count_stuck(struct world *w)
{
	struct condition_report	report = { 0 };
	size_t			n = 0;

	conditions_list(&report, ev_now(w->ev));
	for (size_t i = 0; i < report.conditions.n; i++)
		n += strcmp(report.conditions.item[i].kind, "worker-stuck") == 0;
	schema_clear(&condition_report_schema, &report);
	return n;
}

START_TEST(stuck_workers_are_abandoned_and_reported)
{
	struct answer	a;
	struct world	w;
	pid_t		worker[2];

	unit_clock_start();
	setup(&w);
	for (size_t i = 0; i < NELEM(worker); i++) {
		worker[i] = await_worker(&w, begin_list(&w, &a), &a);
		for (int s = 0; s < 40 && !a.there; s++)
			world_run(&w, 1000);
		ck_assert_ptr_nonnull(strstr(str_or(a.error, ""), "is stuck"));
		answer_clear(&a);
		ck_assert_uint_eq(count_stuck(&w), i + 1);
	}
	/* Their number is bounded, and one that continues ends by itself. */
	ck_assert(results_worker_busy(w.srv));
	ck_assert_int_eq(kill(worker[0], SIGCONT), 0);
	ck_assert_int_eq(kill(worker[1], SIGKILL), 0);
	while (count_stuck(&w) > 0)
		world_run(&w, 100);
	ck_assert(!results_worker_busy(w.srv));
	world_clear(&w);
}
END_TEST

/* Without a descriptor for the pipe, there can be no worker. */
START_TEST(loop_builds_the_same_bytes_if_no_worker_starts)
{
	struct rlimit	 usual, none;
	struct answer	 forked, direct;
	struct world	 w;

	setup(&w);
	(void)begin_list(&w, &forked);
	await(&forked);
	results_discard(w.srv);
	ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &usual), 0);
	none = (struct rlimit){ 0, usual.rlim_max };
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &none), 0);
	(void)begin_list(&w, &direct);
	await(&direct);
	ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &usual), 0);
	ck_assert(!results_worker_busy(w.srv));
	ck_assert_uint_gt(forked.body.len, KEYS);
	ck_assert_uint_eq(forked.body.len, direct.body.len);
	ck_assert_mem_eq(forked.body.p, direct.body.p, direct.body.len);
	answer_clear(&forked);
	answer_clear(&direct);
	world_clear(&w);
}
END_TEST

START_TEST(next_version_of_a_service_needs_no_worker)
{
	struct indexed_check_service_nodes	 list;
	struct world				 w;
	uint64_t				 visits;
	char					 id[16];

	world_setup(&w);
	put_node(&w, "n1", "10.0.0.1");
	for (size_t i = 0; i < KEYS / 2; i++) {
		(void)snprintf(id, sizeof(id), "%05zu", i);
		put_service(&w, "n1", id, "web", "old");
	}
	visits = store_count_visits(w.srv->store);
	service_nodes(&w, "web", &list);
	ck_assert_uint_lt(store_count_visits(w.srv->store) - visits, KEYS / 2);
	schema_clear(&indexed_check_service_nodes_schema, &list);
	put_service(&w, "n1", id, "web", "new");
	visits = store_count_visits(w.srv->store);
	service_nodes(&w, "web", &list);
	ck_assert_uint_eq(store_count_visits(w.srv->store) - visits, KEYS / 2);
	ck_assert_uint_eq(list.nodes.n, KEYS / 2);
	ck_assert_str_eq(list.nodes.item[0].service.tags.item[0], "old");
	ck_assert_str_eq(list.nodes.item[KEYS / 2 - 1].service.tags.item[0],
	    "new");
	schema_clear(&indexed_check_service_nodes_schema, &list);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_result",
    writes_go_on_and_the_result_shows_one_state,
    equal_requests_share_a_worker_although_the_first_is_cancelled,
    medium_results_do_not_wait_behind_a_backlog,
    discarded_result_is_built_again,
    killed_worker_fails_only_its_own_call,
    stuck_workers_are_abandoned_and_reported,
    loop_builds_the_same_bytes_if_no_worker_starts,
    next_version_of_a_service_needs_no_worker)
