/*
 * The leader's rules for comparing the servers' data: when a round is due, and
 * what its results mean.  This module has no clock and does no I/O.
 *
 * A round follows an election, and the arrival of a server that has no hash for
 * the last round.  Otherwise it comes every five minutes if anything was
 * written.  A mismatch is confirmed by a second round.  A missing hash is never
 * a mismatch.
 */
#ifndef CATALOGD_SERVER_CLUSTER_COMPARE_ROUNDS_H
#define CATALOGD_SERVER_CLUSTER_COMPARE_ROUNDS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/store/store_digest.h"

/* A healthy server of the leader's version.  The pointers are borrowed. */
struct rounds_server {
	const char			*name;
	uint64_t			 round;	 /* the last that it has ended */
	const struct store_digest	*digest; /* NULL if it skipped that */
};

struct rounds_view {
	const struct rounds_server	*servers;	/* the leader too */
	size_t				 n;
	uint64_t			 now_ms;
	uint64_t			 cost_ms;	/* CPU of one hash */
	bool				 written;	/* since the round */
	bool				 differ;	/* by the last verdict */
};

/* A new leader starts with zeros. */
struct rounds {
	uint64_t	round, began_ms;
	uint64_t	due_ms;		/* since when a round is due, or 0 */
	size_t		servers;	/* at the last verdict */
	unsigned	incomplete;	/* rounds in a row that lacked a hash */
	bool		running, suspect;
};

enum rounds_action {
	ROUNDS_WAIT,
	ROUNDS_DUE,		/* a round will follow a change of servers */
	ROUNDS_BEGIN,		/* repeated until rounds_begin() is called */
	ROUNDS_EQUAL,
	ROUNDS_MISMATCH,	/* not confirmed yet */
	ROUNDS_DIFFER
};

enum rounds_action rounds_next(struct rounds *, const struct rounds_view *);
/* Records that the leader has proposed a round.  Its ID is not 0. */
void rounds_begin(struct rounds *, uint64_t round, uint64_t now_ms);
/* Returns sentences that name the groups of a mismatch.  The caller frees them. */
char *rounds_describe(const struct rounds *, const struct rounds_view *);

#endif
