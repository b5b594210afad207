/*
 * BLAKE2b (RFC 7693) without a key, of 32 bytes: libcrypto 3.0 makes the digest
 * of 64 bytes alone, whose first half is another.
 */
#ifndef CATALOGD_STORE_BLAKE2B_H
#define CATALOGD_STORE_BLAKE2B_H

#include <stddef.h>
#include <stdint.h>

#define BLAKE2B_LEN 32

void blake2b(const void *, size_t, uint8_t out[BLAKE2B_LEN]);

#endif
