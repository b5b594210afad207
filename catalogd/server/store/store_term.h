/*
 * Secondary indexes of the catalog.  A term is a property that rows are looked
 * up by, such as an address or a tag.  The store derives the indexes from the
 * rows, so they are in neither the log nor snapshots.
 *
 * A lookup visits every row that has the term, in the order of node name and
 * then ID.  It can visit rows that have another spelling of the term, so the
 * caller still applies its own condition.
 */
#ifndef CATALOGD_STORE_TERM_H
#define CATALOGD_STORE_TERM_H

#include <stddef.h>

#include "catalogd/server/store/store.h"

enum term_kind {
	/* Of nodes. */
	TERM_NODE_ADDRESS,	/* value: its address in any spelling */
	TERM_NODE_META,		/* scope: the key; value: its value */
	/* Of instances. */
	TERM_ADDRESS,		/* value: its own address, or else its node's */
	TERM_TAG,		/* scope: the service; value: a tag, any case */
	TERM_CONNECT,		/* scope: the service that it is a proxy or a
				   native instance of */
	TERM_KIND,		/* value: its kind, unless that is empty */
	/* Of checks. */
	TERM_STATUS		/* value: its status */
};

/* The strings are borrowed, and NULL means "".  A scope ignores case. */
struct term {
	enum term_kind	 kind;
	const char	*scope, *value;
};

/*
 * Writes the name under which the changes WATCH_TERM_* report the term.  It is
 * a hash, so a collision can wake a query needlessly.
 */
#define TERM_NAME_SIZE 17
void store_term_name(const struct term *, char name[TERM_NAME_SIZE]);

/* Returns the number of rows that a lookup visits. */
size_t store_count_with(const struct store *, const struct term *);
/* Each function takes only the terms of its own type of row. */
void store_each_node_with(const struct store *, const struct term *,
    store_node_fn *, void *arg);
void store_each_service_with(const struct store *, const struct term *,
    store_service_fn *, void *arg);
void store_each_check_with(const struct store *, const struct term *,
    store_check_fn *, void *arg);

/*
 * Visits the instances of a service that have a tag which no earlier instance
 * has.  Together they have all its tags, in the same order as all instances.
 */
void store_each_first_tagged(const struct store *, const char *service,
    store_service_fn *, void *arg);

#endif
