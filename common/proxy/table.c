/*
 * A shared table; see table.h.  The instances are in an array without
 * gaps, because every connection scans them, and trees find them by key and
 * by address.
 */
#include <bsd/sys/tree.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/proxy/table.h"

#define VERDICTS	32

/* A cached lookup, because a change checks every open connection again. */
struct verdict {
	char			*caller;	/* NULL: it is unused */
	const struct intention	*match;
};

struct slot {
	RB_ENTRY(slot)	 entry, by_address;
	struct bytes	 key;		/* borrowed from the instance */
	const char	*address;	/* the same */
	size_t		 at;		/* its position in the array */
};

struct instance_table {
	struct sidecar_instance_vec	 instances;
	RB_HEAD(instance_slots, slot)	 slots;
	RB_HEAD(address_slots, slot)	 addresses;
	struct sidecar_rows		 policy;	/* has no rows */
	struct verdict			*verdicts;	/* a cache, or NULL */
	size_t				 peak;		/* see trim() */
	size_t				 refs;
};

static int
compare_slots(const struct slot *a, const struct slot *b)
{
	if (a->key.n != b->key.n)
		return a->key.n < b->key.n ? -1 : 1;
	return a->key.n > 0 ? memcmp(a->key.p, b->key.p, a->key.n) : 0;
}

static int
compare_addresses(const struct slot *a, const struct slot *b)
{
	int order = strcmp(a->address, b->address);

	return order != 0 ? order : compare_slots(a, b);
}

RB_GENERATE_INTERNAL(address_slots, slot, by_address, compare_addresses,
    static __attribute__((unused)))
RB_PROTOTYPE(instance_slots, slot, entry, compare_slots)
RB_GENERATE(instance_slots, slot, entry, compare_slots)

static struct slot *
find_slot(struct instance_table *table, const struct bytes *key)
{
	struct slot wanted = { .key = *key };

	return RB_FIND(instance_slots, &table->slots, &wanted);
}

static struct sidecar_instance *
append(struct instance_table *table, const struct sidecar_instance *row)
{
	struct sidecar_instance *instance = VEC_ADD(&table->instances);

	schema_copy(&sidecar_instance_schema, instance, row);
	return instance;
}

static void
add_row(struct instance_table *table, const struct sidecar_instance *row)
{
	struct slot *slot = xcalloc(1, sizeof(*slot));

	slot->at = table->instances.n;
	slot->key = append(table, row)->key;
	slot->address = table->instances.item[slot->at].address;
	RB_INSERT(instance_slots, &table->slots, slot);
	RB_INSERT(address_slots, &table->addresses, slot);
}

/* The last instance fills the gap. */
static void
remove_row(struct instance_table *table, struct slot *slot)
{
	struct sidecar_instance	*gap = &table->instances.item[slot->at], *last;

	last = &table->instances.item[--table->instances.n];
	find_slot(table, &last->key)->at = slot->at;
	RB_REMOVE(instance_slots, &table->slots, slot);
	RB_REMOVE(address_slots, &table->addresses, slot);
	free(slot);
	schema_clear(&sidecar_instance_schema, gap);
	*gap = *last;
}

/* A table that was cut to a sample must not keep the array that it had. */
static void
trim(struct instance_table *table)
{
	struct sidecar_instance_vec *list = &table->instances;

	if (list->n < table->peak / 2)
		list->item = xreallocarray(list->item, list->n + 1,
		    sizeof(*list->item));
	if (list->n < table->peak / 2 || list->n > table->peak)
		table->peak = list->n;
}

void
instance_table_apply(struct instance_table *table,
    const struct sidecar_instance_vec *rows)
{
	struct slot	*slot;
	size_t		 i;

	for (i = 0; i < rows->n; i++) {
		if ((slot = find_slot(table, &rows->item[i].key)) != NULL)
			remove_row(table, slot);
		if (!str_empty(rows->item[i].address))
			add_row(table, &rows->item[i]);
		trim(table);
	}
}

const struct sidecar_instance_vec *
instance_table_list(const struct instance_table *table)
{
	return &table->instances;
}

/* A table that no row can change has no slots. */
bool
instance_table_has(struct instance_table *table, const char *address)
{
	struct slot *slot;

	if (!RB_EMPTY(&table->slots)) {
		slot = RB_NFIND(address_slots, &table->addresses,
		    &(struct slot){ .address = address });
		return slot != NULL && strcmp(slot->address, address) == 0;
	}
	for (size_t i = 0; i < table->instances.n; i++)
		if (str_equal(table->instances.item[i].address, address))
			return true;
	return false;
}

static void
clear_policy(struct instance_table *table)
{
	for (size_t i = 0; table->verdicts != NULL && i < VERDICTS; i++)
		free(table->verdicts[i].caller);
	free(table->verdicts);
	table->verdicts = NULL;
	schema_clear(&sidecar_rows_schema, &table->policy);
}

void
instance_table_set_intentions(struct instance_table *table,
    const struct sidecar_rows *change)
{
	clear_policy(table);
	schema_copy(&sidecar_rows_schema, &table->policy,
	    &(struct sidecar_rows){ .intentions = change->intentions,
	    .default_allow = change->default_allow });
}

bool
instance_table_allows(struct instance_table *table, const char *caller,
    const struct intention **match)
{
	struct verdict *cached;

	if (table->verdicts == NULL)
		table->verdicts = xcalloc(VERDICTS, sizeof(*table->verdicts));
	cached = &table->verdicts[hash_bytes(caller, strlen(caller), 0) %
	    VERDICTS];
	if (cached->caller == NULL || strcmp(cached->caller, caller) != 0) {
		free(cached->caller);
		cached->caller = xstrdup(caller);
		cached->match = intention_for_source(&table->policy.intentions,
		    caller);
	}
	*match = cached->match;
	return *match != NULL ? intention_allows(*match) :
	    table->policy.default_allow;
}

struct instance_table *
instance_table_new(void)
{
	return instance_table_ref(xcalloc(1, sizeof(struct instance_table)));
}

struct instance_table *
instance_table_of(const struct sidecar_instance_vec *instances)
{
	struct instance_table	*table = instance_table_new();
	size_t			 i;

	for (i = 0; i < instances->n; i++)
		(void)append(table, &instances->item[i]);
	return table;
}

struct instance_table *
instance_table_ref(struct instance_table *table)
{
	table->refs++;
	return table;
}

void
instance_table_freeze(struct instance_table *table,
    struct sidecar_instance_vec instances)
{
	struct slot *slot, *next;

	RB_FOREACH_SAFE(slot, instance_slots, &table->slots, next) {
		RB_REMOVE(instance_slots, &table->slots, slot);
		free(slot);
	}
	RB_INIT(&table->addresses);
	sidecar_instances_clear(&table->instances);
	table->instances = instances;
}

void
instance_table_unref(struct instance_table *table)
{
	if (table == NULL || --table->refs > 0)
		return;
	instance_table_freeze(table, (struct sidecar_instance_vec){ 0 });
	clear_policy(table);
	free(table);
}
