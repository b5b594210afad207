/*
 * SipHash-1-3, for hash tables whose keys come from users or peers.  Without
 * the secret, a client cannot choose keys that collide.
 */
#ifndef COMMON_BASE_SIPHASH_H
#define COMMON_BASE_SIPHASH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* With fold, it ignores the case of ASCII letters. */
uint64_t siphash(const uint64_t secret[2], const void *, size_t, bool fold);
/* The same for exact bytes, with a random secret of this process. */
uint64_t siphash_private(const void *, size_t);

#endif
