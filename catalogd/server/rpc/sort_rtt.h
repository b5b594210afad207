/*
 * Sorting of results by estimated round-trip time (?near=).
 */
#ifndef CATALOGD_SERVER_RPC_SORT_RTT_H
#define CATALOGD_SERVER_RPC_SORT_RTT_H

#include <stddef.h>

struct query_source;
struct reply;
struct server;

/*
 * Sorts n items of that size in place, nearest to the source first.  node()
 * returns the node name of an item.  The order is left alone if the source is
 * in another datacenter, has no coordinate, or is a node that the reply hides.
 */
void near_sort(const struct server *, const struct reply *,
    const struct query_source *, void *items, size_t n, size_t size,
    const char *(*node)(const void *));

#endif
