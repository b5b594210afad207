/*
 * Incremental encoding of a list of service instances.  Rows that have not
 * changed since the cached result are copied from it instead of being encoded.
 */
#ifndef CATALOGD_SERVER_CORE_RESULT_ROWS_H
#define CATALOGD_SERVER_CORE_RESULT_ROWS_H

#include <stdbool.h>
#include <stddef.h>

#include "catalogd/server/store/store.h"

struct health_check;
struct node;
struct query_meta;
struct reply;
struct server;
struct summary_page;

/* A row to encode.  The pointers are borrowed from the store. */
struct instance {
	const struct node		*node;
	const struct node_service	*service;
	/* Leave these zero; reply_instances() uses them. */
	const struct listed_row		*old;
	bool				 hidden;
};
struct instances {
	struct instance	*item;
	size_t		 n;
	bool		 set;
};

/*
 * Encodes the instances and their checks as the body, without those that the
 * permissions or the filter exclude.  The caller frees in->item.
 */
void reply_instances(struct server *, const struct query_meta *,
    struct instances *in, struct reply *);
/* The same, but with the totals for each service name.  page may be NULL. */
void reply_service_summaries(const struct query_meta *, struct instances *in,
    const struct summary_page *page, struct reply *);
/*
 * A store_check_fn that appends a shallow copy of the check to arg, a struct
 * health_check_vec.  The caller frees only the vector's item array.
 */
bool checks_add(const struct node *, const struct health_check *, void *arg);

#endif
