/*
 * Compares the primary datacenter's configuration entries with the store's.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/acl/replicate_config.h"
#include "common/base/util.h"

static int
destination_cmp(const void *pa, const void *pb)
{
	const struct intention	*a = pa, *b = pb;
	int			 c;

	c = strcasecmp(str_or(a->destination_name, ""),
	    str_or(b->destination_name, ""));
	return c != 0 ? c : strcmp(str_or(a->id, ""), str_or(b->id, ""));
}

void
follow_group_intentions(struct intention_vec *list,
    struct config_entry_vec *entries)
{
	struct config_entry *e = NULL;

	if (list->n > 0)
		qsort(list->item, list->n, sizeof(*list->item),
		    destination_cmp);
	for (size_t i = 0; i < list->n; i++) {
		const char *name = str_or(list->item[i].destination_name, "");

		if (e == NULL || strcasecmp(e->name, name) != 0) {
			e = VEC_ADD(entries);
			str_set(&e->kind, KIND_INTENTIONS);
			str_set(&e->name, name);
		}
		if (!intention_add_source(e, &list->item[i]) &&
		    e->sources.n == 0) {
			schema_clear(&config_entry_schema, e);
			entries->n--;
			e = NULL;
		}
	}
}

static int
entry_cmp(const void *a, const void *b)
{
	return config_entry_cmp(a, b);
}

void
follow_sort_entries(struct config_entry_vec *list)
{
	if (list->n > 0)
		qsort(list->item, list->n, sizeof(*list->item), entry_cmp);
}

/* Each datacenter has its own indexes. */
static bool
is_current(const struct config_entry *stored, struct config_entry wanted)
{
	struct wbuf	a, b;
	bool		equal;

	if (stored == NULL)
		return false;
	wanted.create_index = stored->create_index;
	wanted.modify_index = stored->modify_index;
	wb_init(&a, 0);
	wb_init(&b, 0);
	config_entry_encode(stored, &a);
	config_entry_encode(&wanted, &b);
	equal = a.len == b.len && memcmp(a.p, b.p, a.len) == 0;
	wb_free(&a);
	wb_free(&b);
	return equal;
}

void
follow_config_changes(const struct store *s,
    const struct config_entry_vec *list, bool intentions,
    struct follow_changes *changes)
{
	const struct config_entry *e = NULL;

	for (size_t i = 0; i < list->n; i++) {
		const struct config_entry *want = &list->item[i];

		if (config_is(want, KIND_INTENTIONS) == intentions &&
		    !is_current(store_config(s, want->kind, want->name), *want))
			store_entry_config(VEC_ADD(changes), CONFIG_OP_COPY,
			    want);
	}
	while ((e = store_config_next(s, NULL, e)) != NULL)
		if (config_is(e, KIND_INTENTIONS) == intentions &&
		    (list->n == 0 || bsearch(e, list->item, list->n,
		    sizeof(*list->item), entry_cmp) == NULL))
			store_entry_config(VEC_ADD(changes), CONFIG_OP_DROP, e);
}

void
follow_changes_clear(struct follow_changes *changes)
{
	for (size_t i = 0; i < changes->n; i++)
		wb_free(&changes->item[i]);
	free(changes->item);
	memset(changes, 0, sizeof(*changes));
}
