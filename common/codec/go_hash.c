/*
 * Consul's hashes of Go values; see go_hash.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "common/codec/go_hash.h"

#define FNV_BASIS	0xcbf29ce484222325ull
#define FNV_PRIME	0x100000001b3ull

uint64_t
gh_bytes(const void *p, size_t n)
{
	const uint8_t	*b = p;
	uint64_t	 h = FNV_BASIS;

	while (n-- > 0)
		h = h * FNV_PRIME ^ *b++;
	return h;
}

uint64_t
gh_str(const char *s)
{
	return gh_bytes(str_or(s, ""), strlen(str_or(s, "")));
}

uint64_t
gh_pair(uint64_t a, uint64_t b)
{
	uint8_t	 le[16];

	for (int i = 0; i < 8; i++) {
		le[i] = (uint8_t)(a >> 8 * i);
		le[8 + i] = (uint8_t)(b >> 8 * i);
	}
	return gh_bytes(le, sizeof(le));
}

uint64_t
gh_int(int64_t v)
{
	uint8_t	 le[8];

	for (int i = 0; i < 8; i++)
		le[i] = (uint8_t)((uint64_t)v >> 8 * i);
	return gh_bytes(le, sizeof(le));
}

uint64_t
gh_bool(bool v)
{
	return gh_bytes(&(uint8_t){ v }, 1);
}

uint64_t
gh_field(const char *name, uint64_t value)
{
	return gh_pair(gh_str(name), value);
}
