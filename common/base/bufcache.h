/*
 * Memory of the last large piece that was freed, for the next one.  New pages
 * from the kernel cost more than what is written to them.
 */
#ifndef COMMON_BASE_BUFCACHE_H
#define COMMON_BASE_BUFCACHE_H

#include "common/base/buf.h"

struct spare {
	uint8_t		*p;		/* or NULL */
	size_t		 cap;
};

/* Takes p, which is freed if it is not worth keeping. */
void spare_keep(struct spare *, uint8_t *p, size_t cap);
/*
 * Room in an empty buffer for a new version of n bytes, which may be a little
 * longer: what is spare, unless it is far too much, or else new.
 */
void spare_reserve(struct spare *, struct wbuf *, size_t n);
void spare_free(struct spare *);

#endif
