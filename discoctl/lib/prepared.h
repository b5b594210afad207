/*
 * The instances that a prepared query selects, worked out from the rows of
 * /v1/health.  The rules are those of catalogd/server/rpc/query.c.
 */
#ifndef DISCOCTL_LIB_PREPARED_H
#define DISCOCTL_LIB_PREPARED_H

#include "common/types/kv_session.h"
#include "discoctl/lib/healthy.h"

/* Returns the path that lists the candidates.  The caller frees it. */
char *prepared_path(const struct query_service *);
/* Returns why the tags or metadata exclude a row, for free(), or else NULL. */
char *prepared_mismatch(const struct query_service *, const struct json *row);
/*
 * Returns a list of the row's checks that the query does not ignore.  It
 * borrows from the row, so the caller releases it with free().
 */
struct json *prepared_checks(const struct query_service *,
    const struct json *row);
/* Counts the local instances.  Returns -1 after printing an error. */
int prepared_count(struct ctl *, const struct query_service *,
    struct healthy_count *);
/* Returns true for a template whose instances depend on the name looked up. */
bool prepared_has_variables(const struct prepared_query *);
/* Returns a text such as "web with the tag green", which the caller frees. */
char *prepared_selection(const struct query_service *);
/* Returns a text such as "nearest 2, dc3", or "".  The caller frees it. */
char *prepared_failover(const struct query_failover *);

#endif
