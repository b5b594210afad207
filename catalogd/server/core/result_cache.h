/*
 * The cache of encoded read results.  Callers that send the same request with
 * the same permissions share one reference-counted buffer, for as long as
 * nothing that the result depends on has changed.
 */
#ifndef CATALOGD_SERVER_CORE_RESULT_CACHE_H
#define CATALOGD_SERVER_CORE_RESULT_CACHE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/types/rpc.h"

struct depends;
struct reply;
struct server;
struct server_call;
struct shared;
struct wbuf;

/* The state that a result was built from. */
struct result_basis {
	struct query_meta	 meta;
	uint64_t		 rows, coordinates;
};

void share_init(struct server *);
void share_free(struct server *);
void share_clear(struct server *);

/* Returns the basis of a result that is built from the current state. */
struct result_basis share_basis(const struct server *,
    const struct query_meta *, const struct depends *);
/*
 * These hash and compare decoded requests, without the index and the time that
 * they wait for.  A hash is never 0.
 */
uint64_t share_request_hash(const struct server_call *);
bool share_same_request(const struct server_call *, const struct server_call *);
/*
 * Returns a new reference to the cached result for the call, or NULL if there
 * is none or it is out of date.
 */
struct shared *share_take(const struct server_call *,
    const struct result_basis *);
/*
 * Returns the rows of the cached result, even if it is out of date, or NULL.
 * They are borrowed until the cache changes.
 */
const struct listed *share_before(const struct server_call *);
/* Reserves n bytes in an empty body, reusing a freed buffer if one fits. */
void share_reserve(struct server *, struct wbuf *body, size_t n);
/* Caches r->shared, and takes over r->listed and r->delta. */
void share_keep(const struct server_call *, const struct result_basis *,
    struct reply *r);

/* Sets the result that server_shared() finds; NULL after the callback. */
void share_give(struct server *, struct shared *);
/*
 * For use in the callback of server_call().  Returns the buffer that holds
 * body, on which the callback may take a reference instead of copying.  After
 * NULL, body is valid only during the callback.
 */
struct shared *server_shared(const struct server *, const uint8_t *body);

#endif
