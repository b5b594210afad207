/*
 * The proxy engine relays TCP for any number of sidecars on one event loop.
 * Its owner supplies their complete state and their listening sockets, so the
 * engine makes no calls and runs on while the agent or the servers are down.
 */
#ifndef COMMON_PROXY_ENGINE_H
#define COMMON_PROXY_ENGINE_H

#include <stddef.h>
#include <stdint.h>

#include "common/net/ev.h"
#include "common/types/sidecar.h"

struct engine;
struct host_cache;

/*
 * Asks the owner for a listening socket, which it passes to engine_listen(), at
 * once or later.  The request is repeated after engine_bind_failed().  A request
 * for a port of metrics has no ID, and the response has an empty one.
 */
typedef void engine_bind_fn(const struct sidecar_socket *, void *arg);

/*
 * Reports each connection of a transparent sidecar to a virtual address.  The
 * connection waits until the sidecar's state has a usable upstream for it.  It
 * is closed by a state that has none at all.
 */
typedef void engine_demand_fn(const char *id, const char *address, void *arg);

/* A connection has two descriptors. */
struct engine *engine_new(struct ev *, size_t max_conns, engine_bind_fn *,
    void *arg);
/* The function gets the argument of engine_new(). */
void engine_on_demand(struct engine *, engine_demand_fn *);
/* Lets it reach instances by host name.  The cache must outlive the engine. */
void engine_use_hosts(struct engine *, struct host_cache *);
/* Closes all sockets.  Accepts NULL. */
void engine_free(struct engine *);

/*
 * Adds a sidecar or replaces the one with the same ID; the state is copied.
 * Open connections stay, unless the new state denies their caller, has no local
 * service for it, is revoked or is for another service.  A target with neither
 * instances nor a table keeps its present instances, and receives no further
 * changes of them.  An upstream keeps its present targets in the same way until
 * the new ones can be used.  A state without roots keeps the present
 * certificate and roots.
 */
void engine_update(struct engine *, const struct sidecar *);
/* Removes the sidecars whose IDs are not listed, with their connections. */
void engine_retain(struct engine *, const struct strs *ids);

/*
 * Creates or changes a table, which must exist before a state names it.  New
 * intentions close the connections that they deny.
 */
void engine_change_table(struct engine *, const struct sidecar_rows *);
/*
 * Ends all tables, so that their numbers can be used again.  A sidecar keeps
 * the last instances or intentions of a table that has ended.
 */
void engine_end_tables(struct engine *);

/* Listens on a bound socket, or closes it if it is no longer needed. */
void engine_listen(struct engine *, const char *id, const char *address,
    int fd);
/* Records why the owner could not create a listening socket. */
void engine_bind_failed(struct engine *, const char *id, const char *address,
    const char *error);

/* Fills in the counters and the problems of listeners; the caller clears it. */
void engine_status(const struct engine *, struct proxy_status *);
/* Returns a number that stays the same only while the status does. */
uint64_t engine_status_version(const struct engine *);

struct engine_load {
	size_t		 conns, max_conns;
	uint64_t	 refused;	/* connections closed at the limit */
};
struct engine_load engine_load(const struct engine *);

#endif
