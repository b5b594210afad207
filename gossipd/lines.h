/*
 * Log lines that strangers can cause, limited by the address that causes them:
 * no host fills the disk, and none uses up the lines about others.
 *
 *	once	what is wrong with packets and streams: one line a minute for
 *		each kind and address, of LINES_ADDRS at once
 *	take	what an address brings about in the pool: a first LINES_BURST,
 *		as an exchange with a large pool needs, then LINES_PER_MIN.
 *		Addresses whose hashes meet share that
 */
#ifndef GOSSIPD_LINES_H
#define GOSSIPD_LINES_H

#include <stdbool.h>
#include <stdint.h>

#include "gossipd/swim/ident.h"

#define LINES_ADDRS	64
#define LINES_BURST	1000
#define LINES_PER_MIN	10

struct lines {
	uint64_t	seed;		/* nobody can choose who shares */
	struct said {
		uint64_t	hash, until;
	}		said[LINES_ADDRS];
	struct budget {
		uint64_t	full_at;	/* when nothing is used up */
		unsigned	untold;
	}		budget[LINES_ADDRS];
};

/* Takes this minute's line.  False: it was taken, or too many others were. */
bool lines_once(struct lines *, uint64_t now, unsigned kind,
    const struct gaddr *);
/*
 * Takes one of the lines that this address may cause; one without bytes: this
 * node's own timers.  untold: how many were refused since the last one.
 */
bool lines_take(struct lines *, uint64_t now, const struct gaddr *,
    unsigned *untold);

#endif
