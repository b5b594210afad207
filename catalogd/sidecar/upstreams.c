/*
 * The upstreams of all sidecars; see upstreams.h.
 *
 * A table only records the keys of changed rows.  It decodes and filters them
 * later, and the destination services take turns at that.  The rows that are
 * due together form a batch, which proxyd receives in one message.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/mirror/list.h"
#include "catalogd/sidecar/spellings.h"
#include "catalogd/sidecar/upstreams.h"
#include "common/base/budget.h"
#include "common/base/fair_queue.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/proxy/describe.h"
#include "common/types/errors.h"

/* The comparisons that a subset's filter may make for one instance. */
#define ROW_WORK	2048
#define BYTE_WORK	4	/* more, for each byte of the instance */
/* Decoded bytes and allowed comparisons that end a turn: up to 10 ms. */
#define TURN_WORK	400000
/*
 * The tables with a filter that one service may use for one destination.  An
 * upstream whose chain fails keeps its subsets, so each could have its own.
 */
#define SUBSETS_MAX	32
/* Refused upstreams are tried again this long after a subset was released. */
#define RETRY_MS	100

/* A row of a table.  It exists while it is due or has an address. */
struct row {
	RB_ENTRY(row)		 entry;
	TAILQ_ENTRY(row)	 due_entry;
	struct sidecar_instance	 instance;	/* as last evaluated */
	bool			 due;		/* it has changed since then */
};

/* Its reader only learns which copy the token gets, and receives no rows. */
struct upstream {
	LIST_ENTRY(upstream)	 entry;		/* in its table, or refused */
	struct upstreams	*all;
	struct feed		*feed;
	const struct upstream_target *target;	/* borrowed from the feed */
	const char		*filter, *caller;	/* the same */
	struct list_reader	*reader;
	struct table		*table;		/* NULL: it has no copy */
	char			*use;		/* in uses, or NULL */
	bool			 refused;	/* by the limit on subsets */
};

/* One of proxyd's tables.  It exists while an upstream has its subset. */
struct table {
	RB_ENTRY(table)		 entry;
	uint64_t		 copy;
	struct upstreams	*all;
	struct upstream_target	 target;	/* only selects the rows */
	struct filter		*filter;	/* NULL: none, or not compiled */
	char			*error;		/* the filter is not valid */
	struct list_reader	*reader;
	LIST_HEAD(, upstream)	 users;
	RB_HEAD(upstream_rows, row) rows;	/* by key */
	TAILQ_HEAD(, row)	 due;		/* the oldest first */
	size_t			 ndue;
	size_t			 batch;		/* rows left; 0: none begun */
	struct fair_item	 turn;
	struct sidecar_rows	 unsent;	/* has the table's number */
	bool			 current;	/* the list is complete */
	bool			 filled;	/* the first rows were sent */
	bool			 warned;	/* about the filter's cost */
};

struct upstreams {
	const struct sidecar_env	*env;
	RB_HEAD(upstream_tables, table)	 tables;	/* by copy and subset */
	/* These only count the tables of a caller, and its uses of each. */
	struct budget			*subsets, *uses;
	LIST_HEAD(, upstream)		 refused;
	struct fair_queue		*turns;	/* tables, by service */
	struct ev_timer			*timer, *retry_timer;
};

static int
compare_tables(const struct table *a, const struct table *b)
{
	if (a->copy != b->copy)
		return a->copy < b->copy ? -1 : 1;
	if (a->target.only_passing != b->target.only_passing)
		return a->target.only_passing ? 1 : -1;
	return strcmp(str_or(a->target.filter_id, ""),
	    str_or(b->target.filter_id, ""));
}

RB_PROTOTYPE(upstream_tables, table, entry, compare_tables)
RB_GENERATE(upstream_tables, table, entry, compare_tables)

/* ---- rows ---- */

static int
compare_rows(const struct row *left, const struct row *right)
{
	const struct bytes *a = &left->instance.key, *b = &right->instance.key;

	if (a->n != b->n)
		return a->n < b->n ? -1 : 1;
	return a->n == 0 ? 0 : memcmp(a->p, b->p, a->n);
}

RB_PROTOTYPE(upstream_rows, row, entry, compare_rows)
RB_GENERATE(upstream_rows, row, entry, compare_rows)

static void
set_due(struct table *t, struct row *row, bool due)
{
	if (due && !row->due) {
		TAILQ_INSERT_TAIL(&t->due, row, due_entry);
		t->ndue++;
	} else if (!due && row->due) {
		TAILQ_REMOVE(&t->due, row, due_entry);
		t->ndue--;
	}
	row->due = due;
}

static void
row_free(struct table *t, struct row *row)
{
	set_due(t, row, false);
	RB_REMOVE(upstream_rows, &t->rows, row);
	schema_clear(&sidecar_instance_schema, &row->instance);
	free(row);
}

static void
on_row(const struct list_row *change, void *arg)
{
	struct table	*t = arg;
	struct row	*old, *row = xcalloc(1, sizeof(*row));

	t->current = false;
	bytes_set(&row->instance.key, change->key, change->key_len);
	if ((old = RB_INSERT(upstream_rows, &t->rows, row)) != NULL) {
		schema_clear(&sidecar_instance_schema, &row->instance);
		free(row);
		row = old;
	}
	if (change->data == NULL && row->instance.address == NULL)
		row_free(t, row);
	else
		set_due(t, row, true);
}

/* The filter may do work in proportion to the size of the row. */
static size_t
filter_work(const struct table *t, size_t len)
{
	return t->filter == NULL ? 0 : ROW_WORK + len * BYTE_WORK;
}

static bool
is_selected(struct table *t, const struct check_service_node *entry, size_t len)
{
	bool matches;

	if (t->filter == NULL)
		return true;
	(void)filter_begin(t->filter, 1, filter_work(t, len));
	matches = filter_match(t->filter, entry);
	if (!filter_ran_out(t->filter))
		return matches;
	if (!t->warned)
		log_warnx("mesh: the subset %s of %s leaves out instances, "
		    "because its filter is too expensive",
		    str_or(t->target.subset, ""), t->target.service);
	t->warned = true;
	return false;
}

/* A row that is malformed, not selected or not usable gets no address. */
static void
describe(struct table *t, const struct list_row *row,
    struct sidecar_instance *instance)
{
	const struct conf_agent		*conf = t->all->env->conf;
	const struct sidecar_home	 home = {
		.node = conf->node_name, .datacenter = conf->datacenter
	};
	struct check_service_node	 entry;

	bytes_set(&instance->key, row->key, row->key_len);
	if (row->data == NULL || schema_decode_all(&check_service_node_schema,
	    row->data, row->len, &entry, NULL) == -1)
		return;
	if (is_selected(t, &entry, row->len))
		sidecar_describe_instance(&entry, &t->target, &home, instance);
	schema_clear(&check_service_node_schema, &entry);
}

/* Adds a due row to the next message, and returns the work that it took. */
static size_t
evaluate(struct table *t, struct row *row)
{
	struct sidecar_instance	instance = { 0 };
	struct list_row		now = {
		.key = row->instance.key.p, .key_len = row->instance.key.n
	};

	list_read_row(t->reader, &now);
	describe(t, &now, &instance);
	if (instance.address != NULL || row->instance.address != NULL)
		schema_copy(&sidecar_instance_schema, VEC_ADD(&t->unsent.rows),
		    &instance);
	schema_clear(&sidecar_instance_schema, &row->instance);
	row->instance = instance;
	set_due(t, row, false);
	if (instance.address == NULL)
		row_free(t, row);
	return now.key_len + now.len + filter_work(t, now.len);
}

/* ---- tables ---- */

static void
send_rows(const struct table *t, struct sidecar_rows *change)
{
	const struct sidecar_env *env = t->all->env;

	env->send(IMSG_SIDECAR_ROWS, &sidecar_rows_schema, change, env->arg);
	sidecar_instances_clear(&change->rows);
}

static void
end_batch(struct table *t)
{
	struct upstream *u;

	if (!t->filled || t->unsent.rows.n > 0)
		send_rows(t, &t->unsent);
	if (t->filled)
		return;
	t->filled = true;
	LIST_FOREACH(u, &t->users, entry)
		feed_table(u->feed, t->unsent.table);
}

/* A table whose filter is not valid stays, so that it is compiled only once. */
static void
compile_filter(struct table *t)
{
	struct upstream	*u;
	char		*why;

	if ((t->filter = filter_new(&check_service_node_schema,
	    LIST_FIRST(&t->users)->filter, &why)) != NULL)
		return;
	xasprintf(&t->error, "the filter of the subset %s is not valid: %s",
	    str_or(t->target.subset, ""), why);
	free(why);
	LIST_FOREACH(u, &t->users, entry)
		feed_failed(u->feed, t->error);
}

/* Returns the work done.  Later changes do not prolong a batch. */
static size_t
run_batch(struct table *t)
{
	size_t work = 0;

	if (t->filter == NULL && t->target.filter_id != NULL) {
		compile_filter(t);
		work = TURN_WORK;
	}
	if (t->error != NULL)
		return work;
	/* proxyd must not apply new rows to a sidecar that has lost them. */
	feed_report_losses(LIST_FIRST(&t->users)->feed);
	if (t->batch == 0 || t->batch > t->ndue)
		t->batch = t->ndue;
	for (; t->batch > 0 && work < TURN_WORK; t->batch--)
		work += evaluate(t, TAILQ_FIRST(&t->due));
	if (t->batch == 0)
		end_batch(t);
	return work;
}

static void
on_turn(void *arg)
{
	struct upstreams	*all = arg;
	struct fair_item	*item;
	struct table		*t;
	size_t			 work = 0;

	while ((item = fair_queue_first(all->turns)) != NULL) {
		if (all->env->congested(all->env->arg)) {
			ev_timer_set(all->timer, FOLLOW_CONGESTED_MS);
			return;
		}
		if (work >= TURN_WORK) {
			/* With 0, the timer would run again in this turn. */
			ev_timer_set(all->timer, 1);
			return;
		}
		t = item->arg;
		fair_queue_end_turn(item);
		if (t->current)
			work += run_batch(t);
		if (!t->current || t->ndue == 0 || t->error != NULL)
			fair_queue_remove(item);
	}
}

static void
on_rows_current(const struct query_meta *meta, void *arg)
{
	struct table		*t = arg;
	struct upstreams	*all = t->all;

	(void)meta;
	if (t->error != NULL)
		return;
	t->current = true;
	fair_queue_add(all->turns, &t->turn, str_or(t->target.service, ""), t);
	if (!ev_timer_pending(all->timer))
		ev_timer_set(all->timer, 0);
}

/* Each upstream is notified for its own token. */
static void
on_rows_failed(enum call_status status, const char *error, void *arg)
{
	(void)status;
	(void)error;
	(void)arg;
}

static struct table *
table_new(struct upstream *u, uint64_t copy)
{
	static const struct list_ops	 ops = {
		.row = on_row, .current = on_rows_current,
		.failed = on_rows_failed
	};
	struct table			*t = xcalloc(1, sizeof(*t));

	TAILQ_INIT(&t->due);
	t->copy = copy;
	t->all = u->all;
	schema_copy(&upstream_target_schema, &t->target, u->target);
	t->unsent.table = feed_table_number(u->feed);
	t->reader = list_follow_copy(u->reader, &ops, t);
	RB_INSERT(upstream_tables, &u->all->tables, t);
	return t;
}

static void
table_free(struct table *t)
{
	struct row *row, *next;

	RB_FOREACH_SAFE(row, upstream_rows, &t->rows, next)
		row_free(t, row);
	fair_queue_remove(&t->turn);
	RB_REMOVE(upstream_tables, &t->all->tables, t);
	list_unfollow(t->reader);
	sidecar_instances_clear(&t->unsent.rows);
	t->unsent.last = true;
	if (t->filled)
		send_rows(t, &t->unsent);
	schema_clear(&upstream_target_schema, &t->target);
	filter_free(t->filter);
	free(t->error);
	free(t);
}

/* ---- upstreams ---- */

/*
 * Each caller is charged once for a table with a filter, for as long as it uses
 * the table itself.  Returns false if it has too many subsets of the service.
 */
static bool
charge_subset(struct upstream *u, uint64_t copy)
{
	struct upstreams	*all = u->all;
	char			*owner;

	if (u->filter == NULL || u->use != NULL)
		return true;
	xasprintf(&u->use, "%" PRIu64 " %d %s %s", copy,
	    u->target->only_passing, u->target->filter_id, u->caller);
	if (budget_used_by(all->uses, u->use) == 0) {
		owner = spellings_key(u->caller, u->target->service, true);
		if (budget_used_by(all->subsets, owner) < SUBSETS_MAX)
			budget_charge(all->subsets, owner, 1);
		else
			str_set(&u->use, NULL);
		free(owner);
	}
	if (u->use != NULL)
		budget_charge(all->uses, u->use, 1);
	return u->use != NULL;
}

static void
release_subset(struct upstream *u)
{
	struct upstreams	*all = u->all;
	char			*owner;

	if (u->use == NULL)
		return;
	budget_release(all->uses, u->use, 1);
	if (budget_used_by(all->uses, u->use) == 0) {
		owner = spellings_key(u->caller, u->target->service, true);
		budget_release(all->subsets, owner, 1);
		free(owner);
		if (!ev_timer_pending(all->retry_timer))
			ev_timer_set(all->retry_timer, RETRY_MS);
	}
	str_set(&u->use, NULL);
}

static void
set_refused(struct upstream *u, bool refused)
{
	if (refused && !u->refused)
		LIST_INSERT_HEAD(&u->all->refused, u, entry);
	else if (!refused && u->refused)
		LIST_REMOVE(u, entry);
	u->refused = refused;
}

static void
leave_table(struct upstream *u)
{
	set_refused(u, false);
	if (u->table == NULL)
		return;
	release_subset(u);
	LIST_REMOVE(u, entry);
	if (LIST_EMPTY(&u->table->users))
		table_free(u->table);
	u->table = NULL;
}

static void
join_table(struct upstream *u, uint64_t copy)
{
	struct table *t, wanted = { .copy = copy, .target = *u->target };

	leave_table(u);
	if (!charge_subset(u, copy)) {
		set_refused(u, true);
		feed_table(u->feed, 0);
		return;
	}
	if ((t = RB_FIND(upstream_tables, &u->all->tables, &wanted)) == NULL)
		t = table_new(u, copy);
	u->table = t;
	LIST_INSERT_HEAD(&t->users, u, entry);
	feed_table(u->feed, t->filled ? t->unsent.table : 0);
}

static void
on_current(const struct query_meta *meta, void *arg)
{
	struct upstream *u = arg;

	(void)meta;
	if (u->table == NULL || u->table->error == NULL)
		feed_confirmed(u->feed);
	if (u->table == NULL || u->table->copy != list_copy_id(u->reader))
		join_table(u, list_copy_id(u->reader));
	if (u->table == NULL)
		feed_failed(u->feed, "too many of the destination's subsets "
		    "are in use; remove upstreams or failover targets");
	else if (u->table->error != NULL)
		feed_failed(u->feed, u->table->error);
}

static void
on_retry(void *arg)
{
	struct upstreams	*all = arg;
	struct upstream		*u, *next;

	LIST_FOREACH_SAFE(u, &all->refused, entry, next)
		if (charge_subset(u, list_copy_id(u->reader)))
			on_current(NULL, u);
}

/* A refused upstream waits for on_current(), which confirms its token. */
static void
on_failed(enum call_status status, const char *error, void *arg)
{
	struct upstream *u = arg;

	(void)status;
	error = str_or(error, "no response");
	set_refused(u, false);
	if (u->table != NULL && (err_is_denial(error) ||
	    u->table->copy != list_copy_id(u->reader))) {
		leave_table(u);
		feed_table(u->feed, 0);
	}
	feed_failed(u->feed, error);
}

void *
upstreams_subscribe(struct upstreams *all, struct feed *feed,
    const struct feed_request *request)
{
	static const struct list_ops	 ops = {
		.current = on_current, .failed = on_failed, .quiet = true
	};
	const struct list_query		 query = {
		.kind = LIST_MESH, .name = request->name,
		.datacenter = request->datacenter, .token = request->token
	};
	struct upstream			*u = xcalloc(1, sizeof(*u));

	u->all = all;
	u->feed = feed;
	u->target = request->target;
	u->filter = request->filter;
	u->caller = request->caller;
	u->reader = list_follow(all->env->lists, &query, &ops, u);
	return u;
}

void
upstreams_unsubscribe(void *subscription)
{
	struct upstream *u = subscription;

	leave_table(u);
	list_unfollow(u->reader);
	free(u);
}

void
upstreams_send_all(struct upstreams *all)
{
	struct sidecar_rows	 whole = { 0 };
	struct table		*t;
	struct row		*row;

	RB_FOREACH(t, upstream_tables, &all->tables) {
		if (!t->filled)
			continue;
		whole.table = t->unsent.table;
		RB_FOREACH(row, upstream_rows, &t->rows)
			schema_copy(&sidecar_instance_schema,
			    VEC_ADD(&whole.rows), &row->instance);
		send_rows(t, &whole);
	}
}

struct upstreams *
upstreams_new(const struct sidecar_env *env)
{
	struct upstreams *all = xcalloc(1, sizeof(*all));

	all->env = env;
	all->subsets = budget_new(0);
	all->uses = budget_new(0);
	all->retry_timer = ev_timer_new(env->ev, on_retry, all);
	all->turns = fair_queue_new();
	all->timer = ev_timer_new(env->ev, on_turn, all);
	return all;
}

void
upstreams_free(struct upstreams *all)
{
	ev_timer_free(all->timer);
	fair_queue_free(all->turns);
	ev_timer_free(all->retry_timer);
	budget_free(all->subsets);
	budget_free(all->uses);
	free(all);
}
