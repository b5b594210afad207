/*
 * A table that sidecars can share.  It has the instances of one upstream, and a
 * change costs time only for its own rows.  Or it has the intentions of one
 * service.  Pure.
 */
#ifndef COMMON_PROXY_TABLE_H
#define COMMON_PROXY_TABLE_H

#include "common/types/sidecar.h"

struct instance_table;

/* Returns an empty table with one reference. */
struct instance_table *instance_table_new(void);
/* The same with a copy of the instances, which no row can replace or remove. */
struct instance_table *instance_table_of(const struct sidecar_instance_vec *);
struct instance_table *instance_table_ref(struct instance_table *);
/* Accepts NULL. */
void instance_table_unref(struct instance_table *);

/*
 * Copies the rows into the table, in their order.  A row replaces the one with
 * the same key, and a row without an address removes it.
 */
void instance_table_apply(struct instance_table *,
    const struct sidecar_instance_vec *rows);
/* Takes the instances in place of all others.  No row may be applied later. */
void instance_table_freeze(struct instance_table *,
    struct sidecar_instance_vec);
/* The instances are in no order, and are borrowed until the next change. */
const struct sidecar_instance_vec *instance_table_list(
    const struct instance_table *);
/* Returns true if an instance has the address. */
bool instance_table_has(struct instance_table *, const char *address);

/* Replaces the intentions and the default with a copy of those in a change. */
void instance_table_set_intentions(struct instance_table *,
    const struct sidecar_rows *);
/*
 * Returns true if the caller is allowed.  *match is the intention that decides,
 * which is borrowed until the next change, or NULL for the default.
 */
bool instance_table_allows(struct instance_table *, const char *caller,
    const struct intention **match);

#endif
