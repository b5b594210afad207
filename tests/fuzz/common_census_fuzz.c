/*
 * Any bytes as the state of a snapshot: its statistics never count more bytes
 * than there are.
 */
#include <stdlib.h>

#include "common/snapshot/census.h"

int LLVMFuzzerTestOneInput(const uint8_t *, size_t);

static uint64_t
total(const struct census_rows *rows)
{
	uint64_t bytes = 0;

	for (size_t i = 0; i < rows->n; i++)
		bytes += rows->item[i].bytes;
	return bytes;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	struct census c = { .depth = 1 + len % 3 };

	(void)census_take(&c, data, len);
	if (total(&c.types) > len || total(&c.keys) > total(&c.types))
		abort();
	census_clear(&c);
	return 0;
}
