/*
 * The backoff between the extra runs of a check that waits for its target to
 * start.  Fast checks and planned restarts share it.
 */
#ifndef CHECKD_BACKOFF_H
#define CHECKD_BACKOFF_H

#include <stdint.h>

#define BACKOFF_MIN_MS	200
#define BACKOFF_DIVISOR	10	/* The pause grows by this part of the wait. */

/*
 * Returns the time of the next run, if the wait began at since_ms and the last
 * run ended at ended_ms.  That run may have ended before the wait began.
 */
static inline uint64_t
backoff_next_run(uint64_t since_ms, uint64_t ended_ms)
{
	uint64_t waited_ms = ended_ms > since_ms ? ended_ms - since_ms : 0;

	return ended_ms + BACKOFF_MIN_MS + waited_ms / BACKOFF_DIVISOR;
}

#endif
