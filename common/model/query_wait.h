/*
 * Encoded blocking queries: recognizing one, and shortening its wait time when
 * it is sent again.
 */
#ifndef COMMON_MODEL_QUERY_WAIT_H
#define COMMON_MODEL_QUERY_WAIT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/*
 * Returns true if the encoded request has a MinQueryIndex above zero.  If the
 * key is repeated, any of its values counts.
 */
bool query_is_blocking(const uint8_t *request, size_t len);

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

#endif
