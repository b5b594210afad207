/*
 * When waits end, for many of them with one timer: one of the loop's for each
 * costs more than what a short call does otherwise.
 */
#ifndef COMMON_NET_DEADLINE_H
#define COMMON_NET_DEADLINE_H

#include <bsd/sys/tree.h>

#include "common/net/ev.h"

struct deadlines;

/* Stands in what waits.  All zeros: it has none. */
struct deadline {
	RB_ENTRY(deadline)	 entry;
	uint64_t		 at_ms;		/* 0: none */
	uint64_t		 number;	/* of equal ones the first is first */
};

/* The deadline is over, and has been taken off. */
typedef void deadline_fn(struct deadline *, void *arg);

struct deadlines *deadlines_new(struct ev *, deadline_fn *, void *arg);
/* None may be left.  NULL is fine. */
void deadlines_free(struct deadlines *);

/*
 * Sets it to a time of ev_now(), in place of the one it had.  One that is past is
 * over at the next turn, never within this call.
 */
void deadline_set(struct deadlines *, struct deadline *, uint64_t at_ms);
void deadline_off(struct deadlines *, struct deadline *);

#endif
