/*
 * The hashes that Consul computes of Go values, which are FNV-1 with 64 bits.
 * That of a struct is the XOR of gh_str() of its type's name and gh_field() of
 * each field.  That of a list combines its elements with gh_pair().  Pure.
 */
#ifndef COMMON_CODEC_GO_HASH_H
#define COMMON_CODEC_GO_HASH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

uint64_t gh_bytes(const void *, size_t);
/* NULL is the empty string. */
uint64_t gh_str(const char *);
uint64_t gh_int(int64_t);
uint64_t gh_bool(bool);
/* These take the hashes of values. */
uint64_t gh_pair(uint64_t, uint64_t);
uint64_t gh_field(const char *name, uint64_t value);

#endif
