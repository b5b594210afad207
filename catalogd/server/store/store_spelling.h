/*
 * The spellings of a service's name.  The store ignores case, so "SHOP" and
 * "shop" are one service.  But an ACL rule grants only one spelling, and the
 * list of services shows each of them.
 *
 * The spellings are derived from the instances, so they are in neither the log
 * nor snapshots.  store_each_name() gives the spelling of the first instance
 * that the service ever had, which is only good for lookups.
 */
#ifndef CATALOGD_STORE_SPELLING_H
#define CATALOGD_STORE_SPELLING_H

#include "catalogd/server/store/store.h"

/* Visits each spelling that an instance has, in the order of strcmp(). */
void store_each_spelling(const struct store *, const char *service,
    store_name_fn *, void *arg);
/* Returns the borrowed spelling if all instances have the same, or NULL. */
const char *store_only_spelling(const struct store *, const char *service);

#endif
