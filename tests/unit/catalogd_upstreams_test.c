/*
 * The upstreams of sidecars, from a server's responses through the lists and
 * the followers to the tables that proxyd builds from rows.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mirror/list_table.h"
#include "catalogd/agent/sidecar/selection.h"
#include "catalogd/agent/sidecar/upstreams.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/proxy/balance.h"
#include "common/proxy/describe.h"
#include "common/proxy/table.h"
#include "common/types/errors.h"
#include "tests/unit/common_unit.h"

#define INSTANCES	40
#define SIDECARS	8
#define TABLES		256
#define ROUNDS		24
#define LARGE		100000	/* bytes of a large instance */

/* Odd sidecars have the narrow token, which reads every other instance. */
static const char *const tokens[] = { "wide", "narrow" };

struct instance {
	const char	*status;	/* NULL: not registered */
	int64_t		 port;
};

struct query {
	call_fn			*fn;		/* NULL: the slot is free */
	void			*arg;
	uint64_t		 index;
	bool			 narrow;
	bool			 is_db;
};

struct world {
	struct conf_agent	 conf;
	struct sidecar_env	 env;
	struct upstreams	*upstreams;
	struct followers	*group;
	struct follower		*followers[SIDECARS];

	/* The server */
	struct instance		 instances[INSTANCES];
	uint64_t		 index;
	struct query		 queries[SIDECARS];

	/* proxyd */
	struct instance_table	*tables[TABLES];	/* by number */
	size_t			 rows, states;		/* received */

	size_t			 sizes[2];	/* of the first messages */
	size_t			 messages;

	const char		*destination;	/* of new sidecars; NULL: db */
	const char		*filter;	/* of every target */
	size_t			 next_subset;	/* if not 0, each has its own */
	char			*notes;		/* of each instance of db */
	size_t			 repeats;	/* more upstreams to the same */
	struct feed		*feed;		/* of the last subscription */
	struct feed		*loser;		/* of its table, at next rows */
	size_t			 states_at_rows; /* when rows last arrived */
	const char		*service;	/* of new sidecars, or NULL */
	bool			 failover;	/* chains have 16 targets */
	size_t			 chain_reads;	/* that do not block */
	bool			 narrow_deleted;
	size_t			 extra;		/* more passing instances */
	size_t			 refusals;	/* left, of a congested link */
};

static char *
text_of(const char *prefix, size_t n)
{
	char *text;

	xasprintf(&text, "%s%zu", prefix, n);
	return text;
}

/* ---- the server ---- */

static void
whole_list(const struct world *w, bool narrow,
    struct indexed_check_service_nodes *list)
{
	struct check_service_node	*entry;
	struct health_check		*check;
	size_t				 i;

	*list = (struct indexed_check_service_nodes){
		.index = w->index, .known_leader = true, .nodes.set = true
	};
	for (i = 0; i < INSTANCES; i += narrow ? 2 : 1) {
		if (w->instances[i].status == NULL ||
		    (narrow && w->narrow_deleted))
			continue;
		entry = VEC_ADD(&list->nodes);
		entry->node.node = text_of("n", i / 3);
		entry->node.address = text_of("10.0.0.", i / 3);
		entry->service.id = text_of("db", i);
		entry->service.port = w->instances[i].port;
		check = VEC_ADD(&entry->checks);
		str_set(&check->status, w->instances[i].status);
	}
	for (i = 0; i < w->extra; i++) {
		entry = VEC_ADD(&list->nodes);
		entry->node.node = xstrdup("far");
		entry->node.address = xstrdup("10.0.1.1");
		entry->service.id = text_of("an-instance-with-a-long-id-", i);
		entry->service.port = 2000 + (int64_t)i;
	}
}

static void *
on_call(const char *method, const uint8_t *body, size_t len,
    uint64_t timeout_ms, call_fn *fn, void *fn_arg, void *arg)
{
	struct world		*w = arg;
	struct query		*q = w->queries;
	struct service_request	 request;

	(void)timeout_ms;
	ck_assert_str_eq(method, "Health.ServiceNodes");
	ck_assert_int_eq(schema_decode_all(&service_request_schema, body, len,
	    &request, NULL), 0);
	ck_assert(request.connect);
	while (q->fn != NULL)
		ck_assert(++q < w->queries + SIDECARS);
	q->fn = fn;
	q->arg = fn_arg;
	q->index = request.min_query_index;
	q->narrow = strcmp(request.token, "narrow") == 0;
	q->is_db = strcmp(request.service_name, "db") == 0;
	schema_clear(&service_request_schema, &request);
	return q;
}

static void
on_call_cancel(void *call, void *arg)
{
	struct query *q = call;

	(void)arg;
	q->fn = NULL;
}

static void
respond(struct world *w, struct query *q)
{
	struct indexed_check_service_nodes	 list;
	struct wbuf				 body;
	call_fn					*fn = q->fn;

	q->fn = NULL;
	whole_list(w, q->narrow, &list);
	for (size_t i = 0; q->is_db && w->notes != NULL && i < list.nodes.n;
	    i++)
		str_set(&list.nodes.item[i].checks.item->notes, w->notes);
	wb_init(&body, 0);
	schema_encode(&indexed_check_service_nodes_schema, &list, &body);
	if (q->narrow && w->narrow_deleted)
		fn(CALL_ERROR, ERR_ACL_NOT_FOUND, NULL, 0, q->arg);
	else
		fn(CALL_OK, NULL, body.p, body.len, q->arg);
	wb_free(&body);
	schema_clear(&indexed_check_service_nodes_schema, &list);
}

/* ---- the owner of the followers, and proxyd ---- */

static void
on_send(enum imsg_type type, struct schema *schema, const void *body, void *arg)
{
	struct world			*w = arg;
	const struct sidecar_rows	*change = body;
	struct instance_table		**table;

	ck_assert(type == IMSG_SIDECAR_ROWS && schema == &sidecar_rows_schema);
	ck_assert(w->refusals == 0 || change->last);
	ck_assert(change->table > 0 && change->table < TABLES);
	table = &w->tables[change->table];
	if (*table == NULL)
		*table = instance_table_new();
	instance_table_apply(*table, &change->rows);
	w->rows += change->rows.n;
	if (w->messages < NELEM(w->sizes))
		w->sizes[w->messages] = change->rows.n;
	w->messages++;
	w->states_at_rows = w->states;
	if (w->loser != NULL)
		feed_table(w->loser, 0);
	w->loser = NULL;
	if (change->last) {
		instance_table_unref(*table);
		*table = NULL;
	}
}

static void
on_changed(const struct sidecar *state, void *arg)
{
	struct world			*w = arg;
	const struct upstream_target	*t = state->upstreams.item->targets.item;

	ck_assert(t == NULL || t->table == 0 || w->tables[t->table] != NULL);
	ck_assert_uint_eq(w->refusals, 0);
	w->states++;
}

static bool
is_congested(void *arg)
{
	struct world *w = arg;

	if (w->refusals == 0)
		return false;
	w->refusals--;
	return true;
}

/* An upstream's datacenter is the number of its subset, if it has its own. */
static void
give_chain(const struct world *w, struct feed *feed, const char *subset)
{
	struct chain_response	 response = { .index = 1 };
	struct chain		*chain = &response.chain;
	struct chain_resolver	*start = xcalloc(1, sizeof(*start));
	char			**filter;

	(void)VEC_ADD(&chain->nodes);
	chain->nodes.item->key = xstrdup("");
	chain->nodes.item->val.resolver = start;
	(void)VEC_ADD(&chain->targets);
	chain->targets.item->key = xstrdup("");
	chain->targets.item->val.service = xstrdup("db");
	chain->targets.item->val.datacenter = xstrdup("dc1");
	filter = &chain->targets.item->val.selection.filter;
	if (*subset != '\0')
		xasprintf(filter, "Service.Port != %s", subset);
	else
		str_set(filter, w->filter);
	start->failover = xcalloc(1, sizeof(*start->failover));
	while (w->failover && start->failover->targets.n < 15)
		strs_add(&start->failover->targets, "");
	feed_chain(feed, &response);
	schema_clear(&chain_response_schema, &response);
}

/* The roots and the certificates never arrive. */
static void *
on_fetch(struct feed *feed, const struct feed_request *request, void *arg)
{
	struct world *w = arg;

	ck_assert_int_ne(request->kind, FEED_SERVICE);
	if (request->kind != FEED_CHAIN || request->index > 0)
		return feed;
	w->chain_reads++;
	if (w->failover || w->filter != NULL || w->next_subset > 0)
		give_chain(w, feed, request->datacenter);
	else
		feed_failed(feed, ERR_NO_CHAIN "db");
	return feed;
}

static void
on_fetch_cancel(void *request)
{
	(void)request;
}

static void *
on_subscribe(struct feed *feed, const struct feed_request *request, void *arg)
{
	struct world *w = arg;

	w->feed = feed;
	return upstreams_subscribe(w->upstreams, feed, request);
}

static void
register_sidecar(struct world *w, size_t i)
{
	struct sidecar		 settings = { .id = text_of("p", i) };
	struct sidecar_upstream	*upstream;

	settings.service = text_of("app", i);
	if (w->service != NULL)
		str_set(&settings.service, w->service);
	while (settings.upstreams.n <= w->repeats) {
		upstream = VEC_ADD(&settings.upstreams);
		str_set(&upstream->name, str_or(w->destination, "db"));
		if (w->next_subset > 0)
			upstream->datacenter = text_of("", w->next_subset++);
	}
	follower_free(w->followers[i]);
	w->followers[i] = follower_new(w->group, &settings, tokens[i % 2]);
	schema_clear(&sidecar_schema, &settings);
}

static void
restart_proxyd(struct world *w)
{
	size_t i;

	for (i = 0; i < TABLES; i++) {
		instance_table_unref(w->tables[i]);
		w->tables[i] = NULL;
	}
	upstreams_send_all(w->upstreams);
}

static void
setup(struct world *w)
{
	static const struct follower_ops ops = {
		.fetch = on_fetch, .cancel = on_fetch_cancel,
		.subscribe = on_subscribe, .unsubscribe = upstreams_unsubscribe,
		.changed = on_changed, .congested = is_congested
	};
	const struct lists_env		 lists = {
		.call = on_call, .cancel = on_call_cancel, .arg = w,
		.datacenter = "dc1", .large = LISTS_LARGE,
		.memory_max = LISTS_MEMORY_MAX
	};
	size_t				 i;

	*w = (struct world){
		.conf = { .node_name = xstrdup("n1"),
		    .datacenter = xstrdup("dc1") },
		.env = { .ev = ev_new(), .conf = &w->conf, .send = on_send,
		    .congested = is_congested, .arg = w },
		.index = 1
	};
	w->env.lists = lists_new(w->env.ev, &lists, 1);
	w->upstreams = upstreams_new(&w->env);
	w->group = followers_new(w->env.ev, "n1", "dc1", &ops, w);
	for (i = 0; i < INSTANCES; i++)
		w->instances[i] = (struct instance){
			.status = "passing", .port = 1000 + (int64_t)i
		};
	for (i = 0; i < SIDECARS; i++)
		register_sidecar(w, i);
}

static void
teardown(struct world *w)
{
	size_t i;

	for (i = 0; i < SIDECARS; i++)
		follower_free(w->followers[i]);
	for (i = 0; i < TABLES; i++)
		ck_assert_ptr_null(w->tables[i]);
	followers_free(w->group);
	upstreams_free(w->upstreams);
	lists_free(w->env.lists);
	ev_free(w->env.ev);
	free(w->notes);
	schema_clear(&conf_agent_schema, &w->conf);
}

/* ---- the comparison ---- */

static size_t
count_of(const struct sidecar_instance_vec *list,
    const struct sidecar_instance *wanted)
{
	struct sidecar_instance	 keyless;
	size_t			 i, n = 0;

	for (i = 0; i < list->n; i++) {
		keyless = list->item[i];
		keyless.key = wanted->key;
		n += schema_equal(&sidecar_instance_schema, &keyless, wanted);
	}
	return n;
}

/* Returns true if the sidecar has what its token gets from a whole list. */
static bool
is_current(const struct world *w, size_t sidecar)
{
	const struct sidecar *state = follower_state(w->followers[sidecar]);
	const struct sidecar_instance_vec	*has;
	struct indexed_check_service_nodes	 list;
	const struct upstream_target		*target;
	struct upstream_target			 whole = { 0 };
	size_t					 i;
	bool					 same;

	if (state == NULL || state->upstreams.item->targets.n == 0)
		return false;
	target = state->upstreams.item->targets.item;
	has = &target->instances;
	if (target->table != 0)
		has = instance_table_list(w->tables[target->table]);
	else if (!has->set)
		return false;
	whole_list(w, sidecar % 2 == 1, &list);
	sidecar_set_instances(&whole, &list.nodes,
	    &(struct sidecar_home){ .node = "n1", .datacenter = "dc1" });
	same = has->n == whole.instances.n;
	for (i = 0; same && i < has->n; i++)
		same = count_of(has, &whole.instances.item[i]) ==
		    count_of(&whole.instances, &whole.instances.item[i]);
	schema_clear(&upstream_target_schema, &whole);
	schema_clear(&indexed_check_service_nodes_schema, &list);
	return same;
}

/* Publishes the server's state, and waits until every sidecar has it. */
static void
converge(struct world *w)
{
	uint64_t	 end_ms = ev_now(w->env.ev) + UNIT_HANG_MS;
	struct query	*q;
	size_t		 i = 0;

	w->index++;
	lists_retry(w->env.lists);
	while (i < SIDECARS) {
		ck_assert_msg(ev_now(w->env.ev) < end_ms, "p%zu is stuck", i);
		for (q = w->queries; q < w->queries + SIDECARS; q++)
			if (q->fn != NULL && q->index < w->index)
				respond(w, q);
		unit_loop(w->env.ev, 5);
		for (i = 0; i < SIDECARS && is_current(w, i); i++)
			continue;
	}
}

START_TEST(tables_built_from_rows_equal_the_whole_list)
{
	static const char *const statuses[] = {
		NULL, "passing", "warning", "critical"
	};
	struct world		 w;
	struct rng		 rng;
	unsigned		 round, n;

	setup(&w);
	rng_seed(&rng, 48);
	for (round = 0; round < ROUNDS; round++) {
		for (n = 1 + rng_below(&rng, INSTANCES); n > 0; n--)
			w.instances[rng_below(&rng, INSTANCES)] =
			    (struct instance){
				.status = statuses[rng_below(&rng, 4)],
				.port = rng_below(&rng, 8)
			};
		for (n = rng_below(&rng, SIDECARS); n > 0; n--)
			register_sidecar(&w, rng_below(&rng, SIDECARS));
		if (rng_below(&rng, 4) == 0)
			restart_proxyd(&w);
		w.narrow_deleted = round % 8 == 5;
		converge(&w);
	}
	teardown(&w);
}
END_TEST

/* on_send() and on_changed() assert that the congestion has ended. */
START_TEST(states_and_rows_wait_for_a_congested_link)
{
	struct world w;

	setup(&w);
	w.refusals = 20;
	converge(&w);
	w.refusals = 20;
	w.instances[0].status = "critical";
	converge(&w);

	/* Of a sidecar's states, only the last is sent. */
	w.refusals = SIZE_MAX;
	w.states = 0;
	for (int i = 0; i < 5; i++) {
		follower_set_allowed(w.followers[0], i % 2 == 1);
		unit_loop(w.env.ev, 5);
	}
	w.refusals = 0;
	while (!follower_state(w.followers[0])->revoked)
		unit_loop(w.env.ev, 5);
	ck_assert_uint_eq(w.states, 1);
	teardown(&w);
}
END_TEST

START_TEST(a_change_is_one_row_for_each_copy)
{
	struct world w;

	setup(&w);
	converge(&w);
	ck_assert_uint_eq(w.rows, INSTANCES + INSTANCES / 2);
	w.rows = w.states = 0;
	w.instances[0].status = "critical";
	converge(&w);
	ck_assert_uint_eq(w.rows, 2);
	ck_assert_uint_eq(w.states, 0);
	teardown(&w);
}
END_TEST

/* Waits for the query of a token, which may not have started yet. */
static struct query *
query_of(struct world *w, bool narrow)
{
	uint64_t	 end_ms = ev_now(w->env.ev) + UNIT_HANG_MS;
	struct query	*q;

	for (;;) {
		for (q = w->queries; q < w->queries + SIDECARS; q++)
			if (q->fn != NULL && q->narrow == narrow)
				return q;
		ck_assert(ev_now(w->env.ev) < end_ms);
		unit_loop(w->env.ev, 5);
	}
}

START_TEST(small_service_overtakes_a_large_one_and_both_arrive_whole)
{
	struct world	 w;
	struct query	*large, *small;
	size_t		 i;

	setup(&w);
	w.notes = memset(xcalloc(1, LARGE + 1), 'x', LARGE);
	w.destination = "cache";
	for (i = 1; i < SIDECARS; i += 2)
		register_sidecar(&w, i);
	/* The first round fills the tables, and the second changes them. */
	for (int round = 0; round < 2; round++) {
		large = query_of(&w, false);
		small = query_of(&w, true);
		for (i = 0; i < INSTANCES; i++)
			w.instances[i].port++;
		w.index++;
		w.messages = 0;
		respond(&w, large);
		respond(&w, small);
		converge(&w);
		ck_assert_uint_eq(w.messages, 2);
		ck_assert_uint_eq(w.sizes[0], INSTANCES / 2);
		ck_assert_uint_eq(w.sizes[1], INSTANCES);
	}
	teardown(&w);
}
END_TEST

static bool
has_invalid_filter(const struct follower *f)
{
	struct strs	problems = { 0 };
	bool		found = false;

	follower_problems(f, &problems);
	for (size_t i = 0; i < problems.n; i++)
		found |= strstr(problems.item[i], "is not valid") != NULL;
	strs_clear(&problems);
	return found;
}

/* Returns how many upstreams have a table, once the others have failed. */
static size_t
count_served(struct world *w, size_t sidecar)
{
	const struct sidecar		*state;
	const struct upstream_target	*target;
	size_t				 served, failed;

	do {
		unit_loop(w->env.ev, 5);
		state = follower_state(w->followers[sidecar]);
		served = failed = 0;
		for (size_t i = 0; state != NULL && i <= w->repeats; i++) {
			target = state->upstreams.item[i].targets.item;
			served += target != NULL && target->table != 0;
			failed += target != NULL && target->table == 0 &&
			    target->failed;
		}
	} while (served + failed <= w->repeats);
	return served;
}

/* Registers a sidecar whose upstreams each have their own subset. */
static size_t
subsets_of(struct world *w, size_t sidecar, const char *service)
{
	w->service = service;
	register_sidecar(w, sidecar);
	return count_served(w, sidecar);
}

START_TEST(each_service_has_a_limit_on_subsets)
{
	struct world w;

	setup(&w);
	converge(&w);
	w.next_subset = 1;
	w.repeats = 39;
	ck_assert_uint_eq(subsets_of(&w, 0, "ads"), 32);
	ck_assert_uint_eq(subsets_of(&w, 2, "ads"), 0);
	ck_assert_uint_eq(subsets_of(&w, 0, "ADS"), 32);
	ck_assert_uint_eq(subsets_of(&w, 2, "ads"), 32);
	teardown(&w);
}
END_TEST

START_TEST(a_service_pays_only_for_the_subsets_that_it_uses)
{
	struct world w;

	setup(&w);
	converge(&w);
	w.repeats = 31;
	w.next_subset = 1;
	ck_assert_uint_eq(subsets_of(&w, 0, "web"), 32);
	w.next_subset = 1;
	ck_assert_uint_eq(subsets_of(&w, 2, "ads"), 32);
	/* ads keeps the tables that web has caused. */
	ck_assert_uint_eq(subsets_of(&w, 0, "web"), 32);
	teardown(&w);
}
END_TEST

START_TEST(a_refused_subset_is_served_when_there_is_room)
{
	struct world	w;
	uint64_t	end_ms;

	setup(&w);
	converge(&w);
	w.repeats = 31;
	w.next_subset = 1;
	ck_assert_uint_eq(subsets_of(&w, 0, "web"), 32);
	ck_assert_uint_eq(subsets_of(&w, 2, "web"), 0);
	follower_free(w.followers[0]);
	w.followers[0] = NULL;
	end_ms = ev_now(w.env.ev) + UNIT_HANG_MS;
	while (count_served(&w, 2) < 32)
		ck_assert(ev_now(w.env.ev) < end_ms);
	teardown(&w);
}
END_TEST

/* Waits until a sidecar's tables have this many rows, plus a local one each. */
static void
await_rows(struct world *w, size_t sidecar, size_t each)
{
	const struct sidecar_instance_vec	*list;
	const struct sidecar_upstream		*upstreams;
	uint64_t				 end_ms;
	size_t					 i = 0, local;

	end_ms = ev_now(w->env.ev) + UNIT_HANG_MS;
	while (i < count_served(w, sidecar)) {
		ck_assert(ev_now(w->env.ev) < end_ms);
		upstreams = follower_state(w->followers[sidecar])->upstreams.item;
		list = instance_table_list(
		    w->tables[upstreams[i].targets.item->table]);
		local = 0;
		for (size_t k = 0; k < list->n; k++)
			local += list->item[k].local;
		i += local > 0 && (list->n == each || list->n == each + 1);
	}
}

START_TEST(overlapping_subsets_share_a_budget_of_rows)
{
	struct world w;

	setup(&w);
	w.extra = 400 - INSTANCES;
	converge(&w);
	w.next_subset = 1;
	w.repeats = 3;
	ck_assert_uint_eq(subsets_of(&w, 0, "web"), 4);
	await_rows(&w, 0, 400);
	w.repeats = 11;
	ck_assert_uint_eq(subsets_of(&w, 2, "ads"), 12);
	await_rows(&w, 2, 100);
	w.repeats = 3;
	await_rows(&w, 0, 100);
	ck_assert(is_current(&w, 4));
	follower_free(w.followers[2]);
	w.followers[2] = NULL;
	await_rows(&w, 0, 400);
	teardown(&w);
}
END_TEST

/* ---- selections ---- */

#define KEYS		1000
#define SELECTIONS	24

/* A row's key is its number, and its weight is its version. */
struct model {
	struct instance_set	*set;
	uint64_t		 versions[KEYS];	/* 0: removed */
	struct selection	*selections[SELECTIONS];
	struct instance_table	*tables[SELECTIONS];
};

static void
apply_rows(const struct sidecar_instance_vec *rows, void *table)
{
	ck_assert_uint_le(rows->n, SELECTION_MESSAGE_ROWS);
	instance_table_apply(table, rows);
}

static void
change_row(struct instance_set *set, size_t key, bool exists)
{
	instance_set_change(set, &(struct list_row){
		.key = (const uint8_t *)&key, .key_len = sizeof(key),
		.data = exists ? (const uint8_t *)"" : NULL
	});
}

/* The first selection has all rows, the second few, and the others most. */
static bool
selects(size_t selection, uint64_t version)
{
	return version != 0 && (selection == 0 ||
	    (version % 20 == selection) == (selection == 1));
}

static void
advance(struct model *m, size_t i, size_t steps)
{
	struct sidecar_instance	instance;
	struct list_row		row;
	size_t			key;

	while (selection_next(m->selections[i], &row)) {
		if (steps-- == 0)
			return;
		memcpy(&key, row.key, sizeof(key));
		instance = (struct sidecar_instance){
			.weight = m->versions[key]
		};
		if (selects(i, m->versions[key]))
			instance.address = text_of("", key);
		selection_decide(m->selections[i], &instance);
	}
	(void)selection_end_batch(m->selections[i], apply_rows, m->tables[i]);
}

static void
check_model(struct model *m)
{
	const struct sidecar_instance_vec	*list;
	size_t					 i, k, key, rows = 0;
	size_t					 usable, total = 0;

	for (i = 0; i < SELECTIONS; i++)
		if (selection_is_due(m->selections[i])) {
			advance(m, i, SIZE_MAX);
			i = SIZE_MAX;
		}
	for (i = 0; i < SELECTIONS; i++) {
		list = instance_table_list(m->tables[i]);
		for (k = usable = 0; k < KEYS; k++)
			usable += selects(i, m->versions[k]);
		for (k = 0; k < list->n; k++) {
			key = strtoul(list->item[k].address, NULL, 10);
			ck_assert(selects(i, m->versions[key]) &&
			    list->item[k].weight == m->versions[key]);
		}
		ck_assert(list->n == usable ||
		    (i > 1 && list->n >= BALANCE_SAMPLE && list->n < usable));
		if (i == 0)
			rows = list->n;
		else
			total += list->n;
	}
	ck_assert(total <= SELECTION_FACTOR * rows ||
	    total <= (size_t)SELECTIONS * BALANCE_SAMPLE);
}

START_TEST(samples_stay_full_and_correct_while_the_list_changes)
{
	struct model	m = { .set = instance_set_new() };
	struct rng	rng;
	size_t		i, key;

	rng_seed(&rng, 1);
	for (i = 0; i < SELECTIONS; i++) {
		m.selections[i] = selection_new(m.set, i > 0);
		m.tables[i] = instance_table_new();
	}
	/* The list grows and shrinks, also in the middle of batches. */
	for (unsigned round = 0; round < 30; round++) {
		for (i = 0; i < KEYS; i++) {
			key = rng_below(&rng, KEYS);
			m.versions[key] = round % 10 < 4 ?
			    1 + rng_below(&rng, 1000) : 0;
			change_row(m.set, key, m.versions[key] != 0);
			advance(&m, rng_below(&rng, SELECTIONS), 5);
		}
		check_model(&m);
	}
	for (i = 0; i < SELECTIONS; i++) {
		selection_free(m.selections[i]);
		instance_table_unref(m.tables[i]);
	}
	instance_set_free(m.set);
}
END_TEST

START_TEST(a_large_service_arrives_whole_in_several_messages)
{
	struct instance_set	*set = instance_set_new();
	struct selection	*s = selection_new(set, false);
	struct instance_table	*first = instance_table_new();
	struct instance_table	*again = instance_table_new();
	struct list_row		 row;

	for (size_t key = 0; key < 50000; key++)
		change_row(set, key, true);
	while (selection_next(s, &row))
		selection_decide(s,
		    &(struct sidecar_instance){ .address = xstrdup("a") });
	(void)selection_end_batch(s, apply_rows, first);
	selection_send_all(s, apply_rows, again);
	ck_assert_uint_eq(instance_table_list(first)->n, 50000);
	ck_assert_uint_eq(instance_table_list(again)->n, 50000);
	instance_table_unref(first);
	instance_table_unref(again);
	selection_free(s);
	instance_set_free(set);
}
END_TEST

/* ---- chains and failures ---- */

START_TEST(upstreams_share_their_chain_and_carry_no_filter)
{
	struct world		 w;
	const struct sidecar	*state;

	setup(&w);
	w.filter = "Service.Port != 1";
	w.repeats = 50;
	register_sidecar(&w, 0);
	converge(&w);
	register_sidecar(&w, 2);
	converge(&w);
	ck_assert_uint_eq(w.chain_reads, NELEM(tokens));
	state = follower_state(w.followers[2]);
	ck_assert_ptr_null(state->upstreams.item->targets.item->filter);
	teardown(&w);
}
END_TEST

START_TEST(a_filter_is_compiled_in_its_turn_and_its_error_is_shared)
{
	struct world w;

	setup(&w);
	w.filter = "Nope == 1";
	respond(&w, query_of(&w, false));
	ck_assert(!has_invalid_filter(w.followers[0]));
	while (!has_invalid_filter(w.followers[0]))
		unit_loop(w.env.ev, 5);
	ck_assert(has_invalid_filter(w.followers[2]));
	register_sidecar(&w, 4);
	while (!has_invalid_filter(w.followers[4]))
		unit_loop(w.env.ev, 5);
	ck_assert_uint_eq(w.messages, 0);
	teardown(&w);
}
END_TEST

START_TEST(a_denial_is_one_state_for_each_sidecar)
{
	struct world w;

	setup(&w);
	w.repeats = 50;
	register_sidecar(&w, 1);
	converge(&w);
	w.states = 0;
	w.narrow_deleted = true;
	converge(&w);
	ck_assert_uint_eq(w.states, SIDECARS / 2);
	teardown(&w);
}
END_TEST

/* The loss comes between two messages of one turn, before any job can run. */
START_TEST(the_loss_of_a_table_is_reported_before_further_rows)
{
	struct world	 w;
	struct query	*wide, *narrow;

	setup(&w);
	converge(&w);
	wide = query_of(&w, false);
	narrow = query_of(&w, true);
	w.instances[0].port++;
	w.index++;
	w.messages = w.states = 0;
	w.loser = w.feed;
	respond(&w, wide);
	respond(&w, narrow);
	while (w.messages < 2)
		unit_loop(w.env.ev, 5);
	ck_assert_uint_eq(w.states_at_rows, 1);
	teardown(&w);
}
END_TEST

/* Registers a sidecar, and returns the number of its failover targets. */
static size_t
failovers_of(struct world *w, size_t i, const char *from, const char *to)
{
	const struct sidecar	*state;
	size_t			 n = 0;

	w->service = from;
	w->destination = to;
	register_sidecar(w, i);
	converge(w);
	state = follower_state(w->followers[i]);
	for (i = 0; i < state->upstreams.n; i++)
		n += state->upstreams.item[i].targets.n - 1;
	return n;
}

START_TEST(failover_has_a_budget_for_each_service_and_destination)
{
	struct world w;

	setup(&w);
	w.failover = true;
	w.repeats = 99;
	ck_assert_uint_eq(failovers_of(&w, 0, "ads", "db"), 1500);
	ck_assert_uint_eq(failovers_of(&w, 1, "ads", "db"), 2048 - 1500);
	w.repeats = 0;
	ck_assert_uint_eq(failovers_of(&w, 2, "ads", "db"), 0);
	ck_assert_uint_eq(failovers_of(&w, 2, "ads", "DB"), 0);
	ck_assert_uint_eq(failovers_of(&w, 3, "web", "db"), 15);
	ck_assert_uint_eq(failovers_of(&w, 4, "ads", "cache"), 15);
	teardown(&w);
}
END_TEST

UNIT_MAIN("catalogd_upstreams", tables_built_from_rows_equal_the_whole_list,
    states_and_rows_wait_for_a_congested_link,
    a_change_is_one_row_for_each_copy, each_service_has_a_limit_on_subsets,
    a_service_pays_only_for_the_subsets_that_it_uses,
    a_refused_subset_is_served_when_there_is_room,
    overlapping_subsets_share_a_budget_of_rows,
    samples_stay_full_and_correct_while_the_list_changes,
    a_large_service_arrives_whole_in_several_messages,
    upstreams_share_their_chain_and_carry_no_filter,
    failover_has_a_budget_for_each_service_and_destination,
    a_denial_is_one_state_for_each_sidecar,
    the_loss_of_a_table_is_reported_before_further_rows,
    a_filter_is_compiled_in_its_turn_and_its_error_is_shared,
    small_service_overtakes_a_large_one_and_both_arrive_whole)
