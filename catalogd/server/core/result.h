/*
 * The result of a read that is ready to respond.  It comes from the cache, is
 * built on the event loop if that takes little work, or else is built by a
 * worker process while the loop goes on.
 */
#ifndef CATALOGD_SERVER_CORE_RESULT_H
#define CATALOGD_SERVER_CORE_RESULT_H

#include <stdbool.h>

struct depends;
struct query_meta;
struct reply;
struct server;
struct server_call;

void results_init(struct server *);
void results_free(struct server *);
/*
 * Drops the cached results and the one that the worker is building, whose calls
 * then run again.  Call this when the store is replaced.
 */
void results_discard(struct server *);
/* Returns true while the worker runs.  QUEUE_SLOW must wait until it ends. */
bool results_worker_busy(const struct server *);

/* Ends an authorized read with its result, or makes it wait.  Takes r. */
void result_respond(struct server_call *, const struct query_meta *,
    const struct depends *, struct reply *r);
/* Returns false, with an error in the reply, if the filter is invalid. */
bool result_filter_valid(const struct server_call *, struct reply *);

#endif
