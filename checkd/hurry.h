/*
 * The extra runs of a check whose service is being restarted.  While catalogd
 * awaits a success, the check runs at once and then with growing pauses.  An
 * extra run that fails does not count, and takes the place of no other run.
 * This file is pure, and times are in milliseconds.
 */
#ifndef CHECKD_HURRY_H
#define CHECKD_HURRY_H

#include "checkd/schedule.h"

/* The state of one check.  If it is all zeros, the check gets no extra runs. */
struct hurry {
	/* These three identify a wait as msg_check's awaited_ms does, or are 0. */
	uint64_t	wait;		/* the current one */
	uint64_t	run_wait;	/* the one in which the last run began */
	uint64_t	succeeded;	/* the same, if that run has succeeded */

	uint64_t	since_ms;	/* when the current wait began */
	uint64_t	ended_ms;	/* when the last run ended */
	uint64_t	extra_ms;	/* when the extra run is due; 0: none is */
	uint64_t	displaced_ms;	/* when the check would have run instead */
};

/* Begins a wait, or ends it if wait is 0. */
void hurry_set(struct hurry *, uint64_t wait, uint64_t now);
/* Adds the next extra run.  Call it after hurry_set() and after each run. */
void hurry_schedule(struct hurry *, struct sched *, struct sched_entry *,
    uint64_t now);
/* Another rule needs the check to run now, so that run's failure counts. */
void hurry_yield(struct hurry *);

/* Returns true if the run that is scheduled or running is an extra one. */
bool hurry_is_extra(const struct hurry *, const struct sched_entry *);
void hurry_run_began(struct hurry *);
/*
 * Returns true if an extra run has failed.  The entry is then back in the
 * schedule, and the caller must ignore the result and not call sched_done().
 */
bool hurry_run_ended(struct hurry *, struct sched *, struct sched_entry *,
    bool success, uint64_t now);

#endif
