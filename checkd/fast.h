/*
 * The timing rules of the extra runs that a check gets when its port closes or
 * opens.  This file is pure, and times are in milliseconds.
 */
#ifndef CHECKD_FAST_H
#define CHECKD_FAST_H

#include <stdbool.h>
#include <stdint.h>

#include "common/types/msg.h"

#define FAST_NEVER	UINT64_MAX

enum fast_result {
	FAST_SUCCEEDED, FAST_FAILED, FAST_TIMED_OUT,
	FAST_WITHHELD,	/* It has failed, but the status stays as it was. */
	/* It keeps a healthy instance out of DNS, so the retries must go on. */
	FAST_HINTED_DOWN
};

/* The state of one check.  If it is all zeros, the check gets no extra runs. */
struct fast {
	uint64_t	event_ms;	/* when the retries began */
	uint64_t	healthy_ms;	/* when the last healthy spell began */
	unsigned	brief_spells;	/* consecutive ones */
	bool		enabled, critical, retrying;
	bool		refused;	/* its last connection */
	bool		changed;	/* its listener, since a run began */
	bool		unsteady;	/* its listener, since a regular run */
	bool		suspended;	/* see fast_review_hint() */
};

/* These two return true if the check should run at once. */
bool fast_init(struct fast *, const struct msg_check *, uint64_t now);
bool fast_listener_changed(struct fast *, uint64_t now);

void fast_run_began(struct fast *);
/* Records that the run's first connection was accepted or refused. */
void fast_connected(struct fast *, bool refused, uint64_t now);
/*
 * Call this after each regular run, before fast_run_ended().  `refuted` means
 * that the run has succeeded although the hint was "down".
 *
 * A server such as "nc -l" closes its port after each connection, and so looks
 * like a crash loop.  A refuted hint in a crash loop therefore suspends the
 * extra runs, until one listener lasts from a regular run to the next.
 */
void fast_review_hint(struct fast *, bool refuted);
/* Returns the time of an extra run, or FAST_NEVER. */
uint64_t fast_run_ended(struct fast *, enum fast_result, uint64_t now);

#endif
