/*
 * The finalizer of SplitMix64, in which each input bit affects all output bits.
 */
#ifndef COMMON_BASE_MIX_H
#define COMMON_BASE_MIX_H

#include <stdint.h>

static inline uint64_t
mix_bits(uint64_t x)
{
	x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9ull;
	x = (x ^ x >> 27) * 0x94d049bb133111ebull;
	return x ^ x >> 31;
}

#endif
