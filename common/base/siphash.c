/*
 * SipHash-1-3; see siphash.h.
 */
#include <ctype.h>

#include "common/base/rng.h"
#include "common/base/siphash.h"

static uint64_t
rotl(uint64_t x, unsigned n)
{
	return x << n | x >> (64 - n);
}

static void
sip_round(uint64_t v[4])
{
	v[0] += v[1];
	v[2] += v[3];
	v[1] = rotl(v[1], 13) ^ v[0];
	v[3] = rotl(v[3], 16) ^ v[2];
	v[0] = rotl(v[0], 32);
	v[2] += v[1];
	v[0] += v[3];
	v[1] = rotl(v[1], 17) ^ v[2];
	v[3] = rotl(v[3], 21) ^ v[0];
	v[2] = rotl(v[2], 32);
}

uint64_t
siphash(const uint64_t secret[2], const void *bytes, size_t len, bool fold)
{
	const uint8_t	*p = bytes;
	uint64_t	 v[4] = {
		secret[0] ^ 0x736f6d6570736575ull,
		secret[1] ^ 0x646f72616e646f6dull,
		secret[0] ^ 0x6c7967656e657261ull,
		secret[1] ^ 0x7465646279746573ull
	}, word;

	for (size_t at = 0; at <= len; at += 8) {
		word = len - at < 8 ? (uint64_t)len << 56 : 0;
		for (size_t k = at; k < len && k < at + 8; k++)
			word |= (uint64_t)(fold ? tolower(p[k]) : p[k]) <<
			    (8 * (k - at));
		v[3] ^= word;
		sip_round(v);
		v[0] ^= word;
	}
	v[2] ^= 0xff;
	for (int i = 0; i < 3; i++)
		sip_round(v);
	return v[0] ^ v[1] ^ v[2] ^ v[3];
}

uint64_t
siphash_private(const void *bytes, size_t len)
{
	static uint64_t	secret[2];
	struct rng	rng;

	if (secret[0] == 0) {
		rng_seed_os(&rng);
		secret[0] = rng_next(&rng) | 1;
		secret[1] = rng_next(&rng);
	}
	return siphash(secret, bytes, len, false);
}
