/*
 * The upstreams of all sidecars; see upstreams.h.
 *
 * A table only records which rows have changed (selection.h).  It decodes and
 * filters them later, and the destination services take turns at that.  The rows
 * that are due together form a batch, which proxyd receives when it is complete.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mirror/list.h"
#include "catalogd/agent/sidecar/selection.h"
#include "catalogd/agent/sidecar/upstreams.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/filter/filter.h"
#include "common/model/owner.h"
#include "common/privsep/log_budget.h"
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
 * This bounds the compiled filters, and how often a changed row is evaluated.
 */
#define SUBSETS_MAX	32
/* Refused upstreams are tried again this long after a subset was released. */
#define RETRY_MS	100

/* A copy of a list.  It exists while it has a table. */
struct source {
	RB_ENTRY(source)	 entry;
	uint64_t		 copy;
	struct list_reader	*reader;
	struct instance_set	*instances;
	LIST_HEAD(, table)	 tables;
	bool			 current;	/* the list is complete */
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
	struct limit_share	 subset;
	bool			 refused;	/* by the limit on subsets */
};

/* One of proxyd's tables.  It exists while an upstream has its subset. */
struct table {
	RB_ENTRY(table)		 entry;
	LIST_ENTRY(table)	 source_entry;
	uint64_t		 copy;
	struct upstreams	*all;
	struct upstream_target	 target;	/* only selects the rows */
	struct filter		*filter;	/* NULL: none, or not compiled */
	char			*error;		/* the filter is not valid */
	struct source		*source;
	struct selection	*selection;
	LIST_HEAD(, upstream)	 users;
	struct fair_item	 turn;
	uint64_t		 number;	/* in proxyd */
	bool			 filled;	/* the first rows were sent */
	bool			 warned;	/* about the filter's cost */
};

struct upstreams {
	const struct sidecar_env	*env;
	RB_HEAD(upstream_tables, table)	 tables;	/* by copy and subset */
	RB_HEAD(upstream_sources, source) sources;	/* by copy */
	struct limit			*subsets;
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

static int
compare_sources(const struct source *a, const struct source *b)
{
	return (a->copy > b->copy) - (a->copy < b->copy);
}

RB_PROTOTYPE(upstream_sources, source, entry, compare_sources)
RB_GENERATE(upstream_sources, source, entry, compare_sources)

/* ---- rows ---- */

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
		log_owned(LOG_ACCEPTED, t->target.service,
		    ev_now(t->all->env->ev), LOG_L_WARN, "mesh: the subset %s "
		    "of %s leaves out instances, because its filter is too "
		    "expensive", str_or(t->target.subset, ""),
		    t->target.service);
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

	if (row->data == NULL || schema_decode_all(&check_service_node_schema,
	    row->data, row->len, &entry, NULL) == -1)
		return;
	if (is_selected(t, &entry, row->len))
		sidecar_describe_instance(&entry, &t->target, &home, instance);
	schema_clear(&check_service_node_schema, &entry);
}

/* Decides the next row of a batch, and returns the work that it took. */
static size_t
evaluate(struct table *t, struct list_row *row)
{
	struct sidecar_instance instance = { 0 };

	list_read_row(t->source->reader, row);
	describe(t, row, &instance);
	selection_decide(t->selection, &instance);
	return row->key_len + row->len + filter_work(t, row->len);
}

/* ---- tables ---- */

static bool
is_due(const struct table *t)
{
	return t->source->current && t->error == NULL &&
	    selection_is_due(t->selection);
}

static void
queue_tables(struct source *source)
{
	struct table *t;

	LIST_FOREACH(t, &source->tables, source_entry) {
		if (!is_due(t))
			continue;
		fair_queue_add(t->all->turns, &t->turn,
		    str_or(t->target.service, ""), t);
		if (!ev_timer_pending(t->all->timer))
			ev_timer_set(t->all->timer, 0);
	}
}

/* Without rows, it ends the table. */
static void
send_rows(const struct sidecar_instance_vec *rows, void *arg)
{
	const struct table		*t = arg;
	const struct sidecar_env	*env = t->all->env;
	struct sidecar_rows		 change = {
		.table = t->number, .last = rows == NULL
	};

	if (rows != NULL)
		change.rows = *rows;
	env->send(IMSG_SIDECAR_ROWS, &sidecar_rows_schema, &change, env->arg);
}

/* Returns the work done. */
static size_t
end_batch(struct table *t)
{
	struct upstream	*u;
	size_t		 work = selection_end_batch(t->selection, send_rows, t);

	if (!t->filled)
		LIST_FOREACH(u, &t->users, entry)
			feed_table(u->feed, t->number);
	t->filled = true;
	queue_tables(t->source);
	return work;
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

/* Returns the work done. */
static size_t
run_batch(struct table *t)
{
	struct list_row	row;
	size_t		work = 0;

	if (t->filter == NULL && t->target.filter_id != NULL) {
		compile_filter(t);
		work = TURN_WORK;
	}
	if (t->error != NULL)
		return work;
	/* proxyd must not apply new rows to a sidecar that has lost them. */
	feed_report_losses(LIST_FIRST(&t->users)->feed);
	while (selection_next(t->selection, &row)) {
		if (work >= TURN_WORK)
			return work;
		work += evaluate(t, &row);
	}
	return work + end_batch(t);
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
		if (is_due(t))
			work += run_batch(t);
		if (!is_due(t))
			fair_queue_remove(item);
	}
}

static void
on_row(const struct list_row *change, void *arg)
{
	struct source *source = arg;

	source->current = false;
	instance_set_change(source->instances, change);
}

static void
on_rows_current(const struct query_meta *meta, void *arg)
{
	struct source *source = arg;

	(void)meta;
	source->current = true;
	queue_tables(source);
}

/* Each upstream is notified for its own token. */
static void
on_rows_failed(enum call_status status, const char *error, void *arg)
{
	(void)status;
	(void)error;
	(void)arg;
}

static struct source *
source_get(struct upstream *u, uint64_t copy)
{
	static const struct list_ops	 ops = {
		.row = on_row, .current = on_rows_current,
		.failed = on_rows_failed
	};
	struct source			*source, wanted = { .copy = copy };

	source = RB_FIND(upstream_sources, &u->all->sources, &wanted);
	if (source != NULL)
		return source;
	source = xcalloc(1, sizeof(*source));
	source->copy = copy;
	source->instances = instance_set_new();
	source->reader = list_follow_copy(u->reader, &ops, source);
	RB_INSERT(upstream_sources, &u->all->sources, source);
	return source;
}

static void
leave_source(struct table *t)
{
	struct source *source = t->source;

	selection_free(t->selection);
	LIST_REMOVE(t, source_entry);
	if (!LIST_EMPTY(&source->tables)) {
		queue_tables(source);
		return;
	}
	RB_REMOVE(upstream_sources, &t->all->sources, source);
	list_unfollow(source->reader);
	instance_set_free(source->instances);
	free(source);
}

static struct table *
table_new(struct upstream *u, uint64_t copy)
{
	struct table *t = xcalloc(1, sizeof(*t));

	t->copy = copy;
	t->all = u->all;
	schema_copy(&upstream_target_schema, &t->target, u->target);
	t->number = feed_table_number(u->feed);
	t->source = source_get(u, copy);
	t->selection = selection_new(t->source->instances,
	    t->target.filter_id != NULL);
	LIST_INSERT_HEAD(&t->source->tables, t, source_entry);
	RB_INSERT(upstream_tables, &u->all->tables, t);
	queue_tables(t->source);
	return t;
}

static void
table_free(struct table *t)
{
	fair_queue_remove(&t->turn);
	RB_REMOVE(upstream_tables, &t->all->tables, t);
	leave_source(t);
	if (t->filled)
		send_rows(NULL, t);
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
	char	*pair, *table;
	bool	 fits;

	if (u->filter == NULL || limit_is_held(&u->subset))
		return true;
	pair = owner_of_pair(u->caller, u->target->service);
	xasprintf(&table, "%" PRIu64 " %d %s", copy, u->target->only_passing,
	    u->target->filter_id);
	fits = limit_take(u->all->subsets, &u->subset, pair, table, 1);
	free(pair);
	free(table);
	return fits;
}

static void
release_subset(struct upstream *u)
{
	struct upstreams	*all = u->all;
	uint64_t		 used = limit_used(all->subsets);

	limit_release(&u->subset);
	if (limit_used(all->subsets) < used &&
	    !ev_timer_pending(all->retry_timer))
		ev_timer_set(all->retry_timer, RETRY_MS);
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
	feed_table(u->feed, t->filled ? t->number : 0);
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
	struct table *t;

	RB_FOREACH(t, upstream_tables, &all->tables)
		if (t->filled)
			selection_send_all(t->selection, send_rows, t);
}

struct upstreams *
upstreams_new(const struct sidecar_env *env)
{
	struct upstreams *all = xcalloc(1, sizeof(*all));

	all->env = env;
	all->subsets = limit_new(LIMIT_upstream_subsets, SUBSETS_MAX);
	all->retry_timer = ev_timer_new(env->ev, on_retry, all);
	all->turns = limit_turns_new(LIMIT_sidecar_updates);
	all->timer = ev_timer_new(env->ev, on_turn, all);
	return all;
}

void
upstreams_free(struct upstreams *all)
{
	ev_timer_free(all->timer);
	fair_queue_free(all->turns);
	ev_timer_free(all->retry_timer);
	limit_free(all->subsets);
	free(all);
}
