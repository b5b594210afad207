/*
 * The clock for deleting replicated data by age.
 *
 * A server has two opinions of the time: its wall clock, and the time that it
 * trusts (clock_trust.h), which it saves in a file.  They are normally equal.
 * If they differ, either can be the wrong one, so the caller picks the one that
 * keeps data longer.  Whatever refuses a request uses ev_wall_ns() instead.
 */
#ifndef CATALOGD_SERVER_CORE_CLOCK_H
#define CATALOGD_SERVER_CORE_CLOCK_H

#include <stdint.h>

struct server;

/* Both are nanoseconds since 1970. */
struct clock_range {
	int64_t	earliest;	/* decides what is old enough to be deleted */
	int64_t	latest;		/* stamps rows; later stamps are wrong */
};

/* Loads the saved time.  This blocks, so call it during start-up. */
void server_clock_start(struct server *);
/*
 * Call this when the store has caught up.  A server without a saved time then
 * starts from the last event in the history, or else from its wall clock.
 */
void server_clock_seed(struct server *);
struct clock_range server_clock(const struct server *);
void server_clock_free(struct server *);

#endif
