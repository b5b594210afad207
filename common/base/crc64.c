/*
 * See crc64.h.
 */
#include "common/base/crc64.h"

#define POLYNOMIAL 0xc96c5795d7870f42u

uint64_t
crc64_ecma(const uint8_t *p, size_t n)
{
	uint64_t	table[256], c;
	unsigned	i, bit;

	for (i = 0; i < 256; i++) {
		c = i;
		for (bit = 0; bit < 8; bit++)
			c = (c & 1) != 0 ? c >> 1 ^ POLYNOMIAL : c >> 1;
		table[i] = c;
	}
	for (c = ~(uint64_t)0; n > 0; n--)
		c = table[(c ^ *p++) & 0xff] ^ c >> 8;
	return ~c;
}
