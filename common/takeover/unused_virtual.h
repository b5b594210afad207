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

/* What a state has to do with virtual addresses. */
struct virtual_use {
	size_t	records;	/* of assigned and free addresses */
	size_t	addresses;	/* that are assigned */
	size_t	transparent;	/* sidecars, which need them */
	bool	by_consul;	/* Consul itself has assigned some */
};

/*
 * Copies a snapshot's state without its virtual addresses.  Returns false if a
 * record is malformed.
 */
bool drop_virtual(const uint8_t *state, size_t len, struct wbuf *copy,
    struct virtual_use *);
/*
 * Does the same, but also returns false if the state has no addresses, a sidecar
 * is transparent, or Consul has assigned some.
 */
bool drop_unused_virtual(const uint8_t *state, size_t len, struct wbuf *copy);

#endif
