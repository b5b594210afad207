/*
 * Lookup of the prepared query that a request names.
 */
#ifndef CATALOGD_SERVER_RPC_QUERY_RESOLVE_H
#define CATALOGD_SERVER_RPC_QUERY_RESOLVE_H

#include <stdbool.h>

struct prepared_query;
struct query_execute_request;
struct reply;
struct server;

/*
 * Finds the query by ID, name or template, and expands a template.  On success
 * the caller clears the query.  Otherwise it sets the error and returns false.
 */
bool query_resolve(const struct server *, const struct query_execute_request *,
    struct prepared_query *, struct reply *);

#endif
