/*
 * The upstreams of all sidecars; see upstreams.h.
 */
#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>
#include <stdlib.h>

#include "catalogd/mirror/list.h"
#include "catalogd/sidecar/upstreams.h"
#include "common/base/util.h"
#include "common/proxy/describe.h"
#include "common/types/errors.h"

/* Its reader only learns which copy the token gets, and receives no rows. */
struct upstream {
	LIST_ENTRY(upstream)	 entry;		/* in its table */
	struct upstreams	*all;
	struct feed		*feed;
	const char		*datacenter;	/* borrowed from the feed */
	struct list_reader	*reader;
	struct table		*table;		/* NULL: it has no copy */
};

/* One of proxyd's tables.  It exists while an upstream has its copy. */
struct table {
	RB_ENTRY(table)		 entry;
	uint64_t		 copy;
	struct upstreams	*all;
	char			*datacenter;
	struct list_reader	*reader;
	LIST_HEAD(, upstream)	 users;
	struct sidecar_rows	 unsent;	/* has the table's number */
	bool			 filled;	/* the first rows were sent */
};

struct upstreams {
	const struct sidecar_env	*env;
	RB_HEAD(upstream_tables, table)	 tables;	/* by copy */
	uint64_t			 last_number;
};

static int
compare_tables(const struct table *a, const struct table *b)
{
	return (a->copy > b->copy) - (a->copy < b->copy);
}

RB_PROTOTYPE(upstream_tables, table, entry, compare_tables)
RB_GENERATE(upstream_tables, table, entry, compare_tables)

/* ---- tables ---- */

/* An instance that is malformed or cannot take connections is removed. */
static void
on_row(const struct list_row *row, void *arg)
{
	struct table			*t = arg;
	const struct conf_agent		*conf = t->all->env->conf;
	const struct sidecar_home	 home = {
		.node = conf->node_name, .datacenter = conf->datacenter
	};
	struct sidecar_instance		*instance = VEC_ADD(&t->unsent.rows);
	struct check_service_node	 entry;

	bytes_set(&instance->key, row->key, row->key_len);
	if (row->data == NULL || schema_decode_all(&check_service_node_schema,
	    row->data, row->len, &entry, NULL) == -1)
		return;
	sidecar_describe_instance(&entry, t->datacenter, &home, instance);
	schema_clear(&check_service_node_schema, &entry);
}

static void
send_rows(struct table *t)
{
	const struct sidecar_env *env = t->all->env;

	env->send(IMSG_SIDECAR_ROWS, &sidecar_rows_schema, &t->unsent,
	    env->arg);
	sidecar_instances_clear(&t->unsent.rows);
}

static void
on_rows_current(const struct query_meta *meta, void *arg)
{
	struct table	*t = arg;
	struct upstream	*u;

	(void)meta;
	if (!t->filled || t->unsent.rows.n > 0)
		send_rows(t);
	if (t->filled)
		return;
	t->filled = true;
	LIST_FOREACH(u, &t->users, entry)
		feed_table(u->feed, t->unsent.table);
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

	t->copy = copy;
	t->all = u->all;
	t->datacenter = xstrdup(u->datacenter);
	t->unsent.table = ++u->all->last_number;
	t->reader = list_follow_copy(u->reader, &ops, t);
	RB_INSERT(upstream_tables, &u->all->tables, t);
	return t;
}

static void
table_free(struct table *t)
{
	RB_REMOVE(upstream_tables, &t->all->tables, t);
	list_unfollow(t->reader);
	sidecar_instances_clear(&t->unsent.rows);
	t->unsent.last = true;
	if (t->filled)
		send_rows(t);
	free(t->datacenter);
	free(t);
}

/* ---- upstreams ---- */

static void
leave_table(struct upstream *u)
{
	if (u->table == NULL)
		return;
	LIST_REMOVE(u, entry);
	if (LIST_EMPTY(&u->table->users))
		table_free(u->table);
	u->table = NULL;
}

static void
on_current(const struct query_meta *meta, void *arg)
{
	struct upstream	*u = arg;
	struct table	 wanted = { .copy = list_copy_id(u->reader) }, *t;

	(void)meta;
	feed_confirmed(u->feed);
	if (u->table != NULL && u->table->copy == wanted.copy)
		return;
	leave_table(u);
	if ((t = RB_FIND(upstream_tables, &u->all->tables, &wanted)) == NULL)
		t = table_new(u, wanted.copy);
	u->table = t;
	LIST_INSERT_HEAD(&t->users, u, entry);
	feed_table(u->feed, t->filled ? t->unsent.table : 0);
}

static void
on_failed(enum call_status status, const char *error, void *arg)
{
	struct upstream *u = arg;

	(void)status;
	error = str_or(error, "no response");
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
	u->datacenter = request->datacenter;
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

	RB_FOREACH(t, upstream_tables, &all->tables) {
		if (!t->filled)
			continue;
		list_each(t->reader, on_row, t);
		send_rows(t);
	}
}

struct upstreams *
upstreams_new(const struct sidecar_env *env)
{
	struct upstreams *all = xcalloc(1, sizeof(*all));

	all->env = env;
	return all;
}

void
upstreams_free(struct upstreams *all)
{
	free(all);
}
