/*
 * The tables of instances in the proxy engine: those that the owner changes by
 * number, and the one that each upstream uses.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/engine_int.h"

struct engine_table {
	RB_ENTRY(engine_table)	 entry;
	uint64_t		 id;
	struct instance_table	*table;
};

static int
compare_tables(const struct engine_table *a, const struct engine_table *b)
{
	return (a->id > b->id) - (a->id < b->id);
}

RB_PROTOTYPE(engine_tables, engine_table, entry, compare_tables)
RB_GENERATE(engine_tables, engine_table, entry, compare_tables)

static struct engine_table *
find_table(struct engine *engine, uint64_t id)
{
	struct engine_table wanted = { .id = id };

	return RB_FIND(engine_tables, &engine->tables, &wanted);
}

static void
end_table(struct engine *engine, struct engine_table *open)
{
	RB_REMOVE(engine_tables, &engine->tables, open);
	instance_table_unref(open->table);
	free(open);
}

void
engine_change_table(struct engine *engine, const struct sidecar_rows *change)
{
	struct engine_table *open = find_table(engine, change->table);

	if (change->table == 0)
		return;
	if (open == NULL) {
		open = xcalloc(1, sizeof(*open));
		open->id = change->table;
		open->table = instance_table_new();
		RB_INSERT(engine_tables, &engine->tables, open);
	}
	instance_table_apply(open->table, &change->rows);
	if (change->last)
		end_table(engine, open);
}

void
engine_end_tables(struct engine *engine)
{
	struct engine_table *open, *next;

	RB_FOREACH_SAFE(open, engine_tables, &engine->tables, next)
		end_table(engine, open);
}

static bool
is_same_upstream(const struct sidecar_upstream *a,
    const struct sidecar_upstream *b)
{
	return a->is_query == b->is_query &&
	    strcmp(str_or(a->name, ""), str_or(b->name, "")) == 0 &&
	    strcmp(str_or(a->datacenter, ""), str_or(b->datacenter, "")) == 0;
}

/*
 * Returns the instances that the upstream had in the old state, or NULL.  The
 * sidecar's token may have lost access to a table that still changes, so the
 * upstream gets a copy of such a table.
 */
static struct instance_table *
inherit(struct engine *engine, struct sidecar_upstream *upstream,
    const struct sidecar *old, struct instance_table *const *tables)
{
	const struct sidecar_upstream	*was;
	size_t				 i;

	for (i = 0; i < old->upstreams.n; i++) {
		was = &old->upstreams.item[i];
		if (tables[i] == NULL || !is_same_upstream(was, upstream))
			continue;
		str_set(&upstream->service, was->service);
		if (find_table(engine, was->table) == NULL)
			return instance_table_ref(tables[i]);
		return instance_table_of(instance_table_list(tables[i]));
	}
	return NULL;
}

static void
tables_free(struct instance_table **tables, size_t n)
{
	size_t i;

	for (i = 0; i < n; i++)
		instance_table_unref(tables[i]);
	free(tables);
}

void
engine_assign_tables(struct engine_sidecar *sidecar, const struct sidecar *old)
{
	struct sidecar_upstream_vec	*upstreams = &sidecar->state.upstreams;
	struct sidecar_upstream		*upstream;
	struct instance_table		**tables;
	struct engine_table		*open;
	size_t				 i;

	tables = xcalloc(upstreams->n + 1, sizeof(struct instance_table *));
	for (i = 0; i < upstreams->n; i++) {
		upstream = &upstreams->item[i];
		open = find_table(sidecar->engine, upstream->table);
		if (open != NULL)
			tables[i] = instance_table_ref(open->table);
		else if (upstream->instances.set)
			tables[i] = instance_table_of(&upstream->instances);
		else
			tables[i] = inherit(sidecar->engine, upstream, old,
			    sidecar->tables);
		sidecar_instances_clear(&upstream->instances);
	}
	tables_free(sidecar->tables, old->upstreams.n);
	sidecar->tables = tables;
}

void
engine_release_tables(struct engine_sidecar *sidecar)
{
	tables_free(sidecar->tables, sidecar->state.upstreams.n);
}
