/*
 * Hints: what the extra runs of an instance's checks have found since the
 * regular ones.  Only dnsd uses them; see docs/internals/request-paths.md.
 *
 * A hint is one 64-bit word: the key of its instance plus an enum hint.  A list
 * of them is a sequence of big-endian words.
 */
#ifndef COMMON_TYPES_HINT_H
#define COMMON_TYPES_HINT_H

#include <stdint.h>
#include <string.h>

#include "common/base/util.h"

enum hint {
	HINT_NONE,
	HINT_DOWN,
	HINT_UP,
	HINT_UP_WARNING		/* up, but another check has a warning */
};

#define HINT_MASK	UINT64_C(3)	/* the bits of the enum in a word */
#define HINT_BYTES	8
#define HINTS_OWN_MAX	64		/* of one agent; they fit in a query */

/* Returns the FNV-1a hash of both names and their NULs, without HINT_MASK. */
static inline uint64_t
hint_key(const char *node, const char *service_id)
{
	const uint64_t	basis = hash_bytes("", 0, 0);
	const uint64_t	first = hash_bytes(node, strlen(node) + 1, 0);

	return hash_bytes(service_id, strlen(service_id) + 1, first ^ basis) &
	    ~HINT_MASK;
}

#endif
