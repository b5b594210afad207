/*
 * A set of names, for counting them.  It stores only 64-bit hashes, so two
 * names may count as one.  A zeroed struct is an empty set.
 */
#ifndef RPCD_NAME_SET_H
#define RPCD_NAME_SET_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct name_set {
	uint64_t	*slot;		/* 0: free */
	size_t		 nslots;	/* 0 or a power of two */
	size_t		 n;		/* names in the set */
};

/* Adds or removes a name, in constant time on average. */
void name_set_put(struct name_set *, const char *name, bool member);
/* Empties the set and frees its memory. */
void name_set_clear(struct name_set *);

#endif
