/*
 * Statistics of a snapshot's state: the number and size of its records by type,
 * and of its keys by prefix.
 */
#ifndef COMMON_SNAPSHOT_CENSUS_H
#define COMMON_SNAPSHOT_CENSUS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct census_row {
	char		*name;
	uint64_t	 count, bytes;
};

/* Sorted by size, the largest first. */
struct census_rows {
	struct census_row	*item;
	size_t			 n;
	bool			 set;
};

struct census {
	/* Inputs. */
	size_t			 depth;	/* segments of a prefix; 0: no keys */
	const char		*filter; /* only keys that begin so, or NULL */
	/* Outputs. */
	struct census_rows	 types, keys;
};

/* Returns false if the state is malformed.  Call census_clear() either way. */
bool census_take(struct census *, const uint8_t *state, size_t len);
void census_clear(struct census *);

#endif
