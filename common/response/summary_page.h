/*
 * One page of the web UI's lists of services and nodes: the first rows that
 * match a search and a health state, in a given order.
 *
 * The page applies the same rules to the rows that it receives
 * (apid/page/paging.js), so a server that ignores them is only slower.
 */
#ifndef COMMON_RESPONSE_SUMMARY_PAGE_H
#define COMMON_RESPONSE_SUMMARY_PAGE_H

#include "common/types/rpc.h"

/* Returns a static text that says what is wrong with the request, or NULL. */
const char *summary_page_error(const struct summary_page *);
/*
 * These free the rows that are not on the page, and set the totals.  The others
 * keep their order.  A service and its sidecar count as one row.  The request
 * must be valid, and NULL leaves the result as it is.
 */
void summary_page_services(const struct summary_page *,
    struct indexed_service_summaries *);
void summary_page_nodes(const struct summary_page *,
    struct indexed_node_summaries *);

#endif
