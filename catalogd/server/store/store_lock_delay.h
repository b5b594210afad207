/*
 * Lock delays that must outlive a store.
 *
 * The server tracks the running delays, because the store has no clock.  When
 * it replaces the store, it cannot learn them from log entries.  A delay is a
 * key and its whole duration in nanoseconds.
 */
#ifndef CATALOGD_STORE_STORE_LOCK_DELAY_H
#define CATALOGD_STORE_STORE_LOCK_DELAY_H

#include <stddef.h>
#include <stdint.h>

#include "common/schema/schema.h"

struct store;

/* The key is borrowed for the duration of the call. */
typedef void store_delay_fn(const char *key, int64_t ns, void *arg);

/*
 * Like store_dump(), but adds the delays to the header.  Versions up to 0.5 and
 * Consul skip that field.
 */
void store_dump_with_delays(const struct store *, const struct intmap *delays,
    struct wbuf *);
/* Calls the function for each delay in the header of such a dump. */
void store_each_dumped_delay(const uint8_t *, size_t, store_delay_fn *,
    void *arg);
/*
 * Calls the function for each key that a session with a lock delay holds in the
 * old store, but not in the one that replaces it.
 */
void store_each_lost_lock(const struct store *old, const struct store *next,
    store_delay_fn *, void *arg);

#endif
