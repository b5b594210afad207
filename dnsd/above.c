/*
 * Names that have others below them: see above.h.
 */
#include <string.h>

#include "common/base/util.h"
#include "dnsd/above.h"

void
above_add(struct above *a, const char *name, size_t len)
{
	const char	*end = name + len, *dot;
	uint64_t	 h;

	while ((dot = memchr(name, '.', (size_t)(end - name))) != NULL) {
		name = dot + 1;
		h = hash_bytes(name, (size_t)(end - name), 0);
		a->hash[h % ABOVE_MAX] = h;
	}
}

bool
above_has(const struct above *a, const char *name, size_t len)
{
	uint64_t	h = hash_bytes(name, len, 0);

	return a->hash[h % ABOVE_MAX] == h;
}
