/*
 * The servers assign virtual addresses whenever their version key is 1.11 or
 * later, but the Consul that takes their state can be older and refuse them.
 */
#ifndef COMMON_TAKEOVER_UNUSED_VIRTUAL_H
#define COMMON_TAKEOVER_UNUSED_VIRTUAL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct wbuf;

/*
 * Copies a snapshot's state without its virtual addresses.  Returns false if the
 * copy must not be used: the state has none, a sidecar is transparent, Consul
 * itself has assigned some, or a record is malformed.
 */
bool drop_unused_virtual(const uint8_t *state, size_t len, struct wbuf *copy);

#endif
