/*
 * The parts of routers and splitters that a proxy for TCP can follow, and those
 * that need HTTP.  Pure.
 */
#ifndef COMMON_ENTRIES_ROUTING_H
#define COMMON_ENTRIES_ROUTING_H

#include "common/types/config_entry.h"

/* Returns true if routers and splitters apply to the protocol. */
bool config_is_http(const char *protocol);

/* Returns true if the route matches every request.  NULL does. */
bool routing_is_catch_all(const struct entry_route *);
/*
 * Returns the destination of a router's first catch-all route, or NULL if that
 * is the router's own service.  The router may be NULL.
 */
const struct entry_destination *routing_catch_all(const struct config_entry *);
/* Returns true if the entry, which may be NULL, selects or changes requests. */
bool routing_needs_http(const struct config_entry *);
/*
 * Returns a sentence without a final period that names the routes or splits
 * which need HTTP, or NULL if there are none.  The caller frees it.
 */
char *routing_warning(const struct config_entry *);

#endif
