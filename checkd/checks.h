/*
 * The checks of this node: which there are, which run, what they said last.
 */
#ifndef CHECKD_CHECKS_H
#define CHECKD_CHECKS_H

#include "checkd/probe.h"

struct checks;

typedef void checks_result_fn(const struct msg_result *, void *arg);

struct checks *checks_new(struct ev *, struct prober *, uint64_t seed,
    checks_result_fn *, void *arg);
void checks_free(struct checks *);	/* no callbacks */
/*
 * Gives checks the extra runs of fast.h, which then set either the status or
 * only a hint.  Call one of these before the first check is set, and before the
 * sandbox closes.
 */
void checks_enable_fast(struct checks *);
void checks_enable_hints(struct checks *);

/* A whole set begins and ends: what was not in it is gone. */
void checks_begin(struct checks *);
void checks_end(struct checks *);
/*
 * A check is new, changed, or told again.  One told again keeps its cadence
 * and counts, and what it said last is said again: who tells it has forgotten.
 * Takes the definition, leaving it empty.
 */
void checks_set(struct checks *, struct msg_check *);
void checks_remove(struct checks *, const char *id);
/* Runs nothing any more. */
void checks_stop(struct checks *);
size_t checks_count(const struct checks *);
/*
 * Reports the state of one check, or for an empty ID of all in the order of
 * their IDs.  The caller clears the message.
 */
void checks_runs(struct checks *, const char *id, struct msg_check_runs *);

struct loop_report;
/* Adds the number of running checks and its limit to the report. */
void checks_report(const struct checks *, struct loop_report *);

#endif
