/*
 * A mirror is a client's materialized view of one service: the instances that a
 * token may read, built from the events of a change stream.  It keeps each
 * instance as the server encoded it.  This module has no clock and does no I/O.
 */
#ifndef CATALOGD_MIRROR_MIRROR_H
#define CATALOGD_MIRROR_MIRROR_H

#include <bsd/sys/tree.h>

#include "common/types/rpc.h"

struct filter;

#define MIRROR_TAG_SLOTS 64	/* the bits of a uint64_t */

/* Start with a zeroed struct.  Other modules only read it. */
struct mirror {
	RB_HEAD(mirror_rows, mirror_row) rows;
	size_t		 nrows;
	size_t		 bytes;		/* of memory, in the rows */
	uint64_t	 index;		/* 0: the rows are incomplete */
	uint64_t	 digest;	/* of the rows */
	uint64_t	 permissions;	/* version of the token's */
	bool		 live;		/* the stream's snapshot has ended */
	/* By the hash of a tag: when an instance with it last changed. */
	uint64_t	 tag_change[MIRROR_TAG_SLOTS];
};

void mirror_clear(struct mirror *);
/*
 * Reports that the stream has ended.  Complete rows are kept, so that the next
 * stream can resume with the index and the digest.
 */
void mirror_pause(struct mirror *);
/*
 * Applies an encoded event.  Returns 0, or -1 with the mirror cleared if the
 * event is malformed or out of order.
 */
int mirror_apply(struct mirror *, const uint8_t *, size_t);

/* Returns true if the result of a blocking query may have changed. */
bool mirror_has_news(const struct mirror *, const struct service_request *);
/*
 * Appends the response of Health.ServiceNodes.  The filter may be NULL.
 * Returns 0, or -1 if the filter is too expensive or the response does not fit.
 */
int mirror_respond(const struct mirror *, const struct service_request *,
    const struct filter *, const struct query_meta *, struct wbuf *);

#endif
