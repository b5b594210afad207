/*
 * Bytes that several hold, none changes, and the last one frees.
 */
#ifndef COMMON_BASE_REFBUF_H
#define COMMON_BASE_REFBUF_H

#include "common/base/buf.h"

struct shared {
	uint8_t		*p;
	size_t		 len;
	size_t		 cap;		/* what it takes of memory */
	uint64_t	 number;	/* of no other bytes; 0: it has none */
	uint64_t	 before;	/* number of those of which these are a
					   new version; 0: none */
	struct wbuf	 delta;		/* between both: common/base/delta.h */
	unsigned	 holders;
	unsigned	 keepers;	/* of those, who need it no more, and
					   keep it for others */
	bool		 counted;	/* by whoever counts what is sent */
};

/* Takes the bytes, and leaves the buffer empty; the caller holds it. */
struct shared *shared_new(struct wbuf *);
struct shared *shared_hold(struct shared *);
void shared_drop(struct shared *);		/* NULL is fine */
/* The same as a keeper; and does anybody else hold it? */
struct shared *shared_keep(struct shared *);
void shared_forget(struct shared *);
bool shared_needed(const struct shared *);

#endif
