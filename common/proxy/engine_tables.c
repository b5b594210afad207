/*
 * The tables in the proxy engine: those that the owner changes by number, and
 * the ones that each sidecar uses for its intentions and its upstreams.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/proxy/engine_int.h"

struct engine_table {
	RB_ENTRY(engine_table)	 entry;
	uint64_t		 id;
	struct instance_table	*table;
	struct instance_table	*sample;	/* for inherit(); or NULL */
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
	instance_table_unref(open->sample);
	free(open);
}

/* Fills "to" with a sample of "from", and returns it.  They may be one table. */
static struct instance_table *
keep_sample(struct engine *engine, const struct instance_table *from,
    struct instance_table *to)
{
	instance_table_freeze(to,
	    balance_sample(instance_table_list(from), &engine->rng));
	return to;
}

static void
change_intentions(struct engine *engine, struct instance_table *table,
    const struct sidecar_rows *change)
{
	struct engine_sidecar *sidecar;

	instance_table_set_intentions(table, change);
	TAILQ_FOREACH(sidecar, &engine->sidecars, entry)
		if (sidecar->intentions == table)
			engine_reauthorize(sidecar);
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
	instance_table_unref(open->sample);
	open->sample = NULL;
	if (change->intentions.set)
		change_intentions(engine, open->table, change);
	engine->status_version++;
	if (!change->last)
		return;
	/* Each upstream could keep another table that has ended. */
	(void)keep_sample(engine, open->table, open->table);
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

/* An upstream of the old state. */
struct former {
	const struct sidecar_upstream	*upstream;	/* NULL: none */
	const struct target_tables	*tables;
};

static struct former
find_former(const struct sidecar_upstream *upstream, const struct sidecar *old,
    const struct target_tables *tables)
{
	for (size_t i = 0; i < old->upstreams.n; i++)
		if (tables[i].n > 0 &&
		    is_same_upstream(&old->upstreams.item[i], upstream))
			return (struct former){
				&old->upstreams.item[i], &tables[i]
			};
	return (struct former){ NULL, NULL };
}

/*
 * Returns the instances that the target had in the old state, or NULL.  The
 * sidecar's token may have lost access to a table that still changes, so the
 * target gets a sample of such a table.  Upstreams share it, because taking one
 * reads the whole table.
 */
static struct instance_table *
inherit(struct engine *engine, const struct upstream_target *target,
    const struct former *former)
{
	const struct upstream_target	*was;
	struct instance_table		*table;
	struct engine_table		*open;

	for (size_t i = 0; former->upstream != NULL && i < former->tables->n;
	    i++) {
		was = &former->upstream->targets.item[i];
		table = former->tables->of[i];
		if (table == NULL || !upstream_target_same(was, target))
			continue;
		if ((open = find_table(engine, was->table)) == NULL)
			return instance_table_ref(table);
		if (open->table != table)
			return keep_sample(engine, table, instance_table_new());
		if (open->sample == NULL)
			open->sample = keep_sample(engine, table,
			    instance_table_new());
		return instance_table_ref(open->sample);
	}
	return NULL;
}

static struct instance_table *
table_for(struct engine *engine, const struct upstream_target *target,
    const struct former *former)
{
	struct engine_table *open = find_table(engine, target->table);

	if (open != NULL)
		return instance_table_ref(open->table);
	if (target->instances.set)
		return instance_table_of(&target->instances);
	return inherit(engine, target, former);
}

static void
tables_clear(struct target_tables *tables)
{
	while (tables->n > 0)
		instance_table_unref(tables->of[--tables->n]);
}

/*
 * Connections must not go elsewhere only because the first target of a split is
 * still being read.
 */
static void
assign(struct engine *engine, struct upstream_target_vec *targets,
    const struct former *former, struct target_tables *tables)
{
	bool	any = false, pending = false;
	size_t	i;

	for (i = 0; i < targets->n && i < UPSTREAM_TARGETS_MAX; i++) {
		tables->of[i] = table_for(engine, &targets->item[i], former);
		any |= tables->of[i] != NULL;
		pending |= tables->of[i] == NULL && !targets->item[i].failed &&
		    (i == 0 || targets->item[i].share > 0);
		sidecar_instances_clear(&targets->item[i].instances);
	}
	tables->n = i;
	if (!any || pending)
		tables_clear(tables);
}

/* A limit can come from central defaults that have yet to be read again. */
static void
restore_targets(struct sidecar_upstream *upstream, const struct former *former)
{
	struct upstream_target *target;

	if (upstream->max_conns == 0)
		upstream->max_conns = former->upstream->max_conns;
	if (!upstream->own_protocol)
		upstream->is_http = former->upstream->is_http;
	upstream_targets_clear(&upstream->targets);
	for (size_t i = 0; i < former->tables->n; i++) {
		target = VEC_ADD(&upstream->targets);
		schema_copy(&upstream_target_schema, target,
		    &former->upstream->targets.item[i]);
		target->table = 0;
	}
}

static void
tables_free(struct target_tables *tables, size_t n)
{
	for (size_t i = 0; i < n; i++)
		tables_clear(&tables[i]);
	free(tables);
}

void
engine_assign_tables(struct engine_sidecar *sidecar, const struct sidecar *old)
{
	struct sidecar_upstream_vec	*upstreams = &sidecar->state.upstreams;
	struct sidecar_upstream		*upstream;
	struct target_tables		*tables;
	struct former			 former;

	tables = xcalloc(upstreams->n + 1, sizeof(*tables));
	for (size_t i = 0; i < upstreams->n; i++) {
		upstream = &upstreams->item[i];
		former = find_former(upstream, old, sidecar->tables);
		assign(sidecar->engine, &upstream->targets, &former,
		    &tables[i]);
		if (tables[i].n > 0 || former.upstream == NULL)
			continue;
		restore_targets(upstream, &former);
		assign(sidecar->engine, &upstream->targets, &former,
		    &tables[i]);
	}
	tables_free(sidecar->tables, old->upstreams.n);
	sidecar->tables = tables;
}

void
engine_assign_intentions(struct engine_sidecar *sidecar)
{
	struct engine_table *open;

	open = find_table(sidecar->engine, sidecar->state.intention_table);
	instance_table_unref(sidecar->intentions);
	sidecar->intentions = open != NULL ? instance_table_ref(open->table) :
	    NULL;
}

void
engine_release_tables(struct engine_sidecar *sidecar)
{
	instance_table_unref(sidecar->intentions);
	tables_free(sidecar->tables, sidecar->state.upstreams.n);
}
