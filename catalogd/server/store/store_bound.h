/*
 * The rows that are bound to a session, and that change when it ends.
 *
 * These functions return the first such row that the predicate accepts, or
 * NULL.  An unknown session has no rows.
 */
#ifndef CATALOGD_STORE_STORE_BOUND_H
#define CATALOGD_STORE_STORE_BOUND_H

#include <stdbool.h>

struct dir_entry;
struct prepared_query;
struct store;

const struct dir_entry *store_find_held_key(const struct store *,
    const char *session, bool (*)(const struct dir_entry *, const void *),
    const void *arg);
const struct prepared_query *store_find_bound_query(const struct store *,
    const char *session, bool (*)(const struct prepared_query *, const void *),
    const void *arg);

#endif
