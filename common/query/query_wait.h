/*
 * Blocking queries: recognizing an encoded one, its wait time, and the changes
 * that it needs when it is sent again.
 */
#ifndef COMMON_QUERY_QUERY_WAIT_H
#define COMMON_QUERY_QUERY_WAIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/duration.h"

struct conf_catalog;
struct rng;

/*
 * The next server may have been restored from a backup.  The index of a
 * blocking query then comes from a history that was lost, and the query would
 * sleep through every change until the new indexes pass it.  A query with a
 * history ID that is sent again therefore waits no longer than this, because
 * that server may not know history IDs.  It does wait, so that a server that is
 * merely behind can catch up before it responds.
 */
#define QUERY_RESYNC_NS	(10 * NS_PER_S)

/*
 * Returns true if the encoded request has a MinQueryIndex above zero.  If the
 * key is repeated, any of its values counts.
 */
bool query_is_blocking(const uint8_t *request, size_t len);
/* Returns true if the request has a history ID, as those of a query_loop do. */
bool query_has_history(const uint8_t *request, size_t len);

/*
 * Returns how long a query with that MaxQueryTime waits: with the configured
 * default and maximum, and with a random addition of up to a sixteenth.
 */
uint64_t query_wait_ms(int64_t wait_ns, const struct conf_catalog *,
    struct rng *);
/* Returns a MaxQueryTime that ends within ms, even with that addition. */
int64_t query_wait_within_ns(uint64_t ms);
/*
 * Returns what is left of a wait time after elapsed_ms, which is at least one
 * millisecond.  Zero stands for the server's default, and is returned as it is.
 */
int64_t query_wait_left_ns(int64_t wait_ns, uint64_t elapsed_ms);
/*
 * Shortens MaxQueryTime in an encoded request in that way, and keeps all other
 * bytes.  The request is changed in place, and never grows.  A request that is
 * malformed or has no wait time is left alone.
 */
void query_wait_shorten(uint8_t *request, size_t *len, uint64_t elapsed_ms);
/* Likewise, lowers MaxQueryTime to max_ns if it is higher. */
void query_wait_limit(uint8_t *request, size_t *len, int64_t max_ns);

/*
 * Returns true if the request is a stale blocking query, and the response has a
 * lower index than the one that it waited for.
 */
bool query_went_back(const uint8_t *request, size_t len,
    const uint8_t *response, size_t response_len);
/* Returns the MaxStaleDuration of a stale request, or 0 if it has no bound. */
int64_t query_max_stale_ns(const uint8_t *request, size_t len);
/* Returns the LastContact of a response, or 0. */
int64_t query_last_contact_ns(const uint8_t *response, size_t len);
/* Changes a request in place, so that the leader responds without waiting. */
void query_ask_leader(uint8_t *request, size_t len);

#endif
