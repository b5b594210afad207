/*
 * The timers of session.c.  Only that file and its unit test include this.
 */
#ifndef CATALOGD_SERVER_RPC_SESSION_INT_H
#define CATALOGD_SERVER_RPC_SESSION_INT_H

#include <bsd/sys/queue.h>
#include <bsd/sys/tree.h>

#include <stdint.h>

/* The timer of a session's time to live, on the leader. */
struct session_timer {
	RB_ENTRY(session_timer)	 entry;
	struct server		*srv;
	struct ev_timer		*timer;
	char			 id[];
};
RB_HEAD(session_timers, session_timer);

/* A key that nobody may lock yet. */
struct lock_hold {
	RB_ENTRY(lock_hold)	 entry;
	struct server		*srv;
	struct ev_timer		*timer;		/* until then */
	char			 key[];
};
RB_HEAD(lock_delays, lock_hold);

/* Tombstones up to that index are reaped at that time. */
struct tomb_bin {
	TAILQ_ENTRY(tomb_bin)	 entry;
	uint64_t		 at_ms, index;
};
TAILQ_HEAD(tomb_bins, tomb_bin);

struct sessions {
	struct session_timers	 timers;	/* on the leader only */
	struct lock_delays	 delays;	/* on every server */
	struct tomb_bins	 tombs;		/* oldest first */
	struct ev_timer		*tomb_timer;	/* NULL until first needed */
};

#endif
