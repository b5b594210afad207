/*
 * The trial import: a forked process imports a follower's copy of Consul's log,
 * to find out whether a takeover would succeed and what it would lose.
 */
#ifndef CATALOGD_TAKEOVER_TRIAL_H
#define CATALOGD_TAKEOVER_TRIAL_H

#include "catalogd/server/follower/copy.h"
#include "common/net/ev.h"

struct conf_catalog;
struct trial;

#define TRIAL_FINDINGS(F, T)						\
	F(T, STR, , error, "Error", S_OPT, NULL) /* NULL after success */ \
	F(T, STR, , doubts, "Doubts", S_OPT, NULL) /* or NULL */	\
	/* common/takeover/loss.h describes these two. */		\
	F(T, STRMAP, , losses, "Losses", 0, NULL)			\
	F(T, STRMAP, , variables, "Variables", 0, NULL)
SCHEMA_DECLARE(trial_findings, TRIAL_FINDINGS)

struct trial_result {
	uint64_t	 term, index;	/* of the last entry; 0 before a trial */
	uint64_t	 snapshot;	/* the index of the snapshot */
	uint64_t	 began_ms, ended_ms;
	struct trial_findings found;
};

/* The settings are borrowed.  `ended` runs after each trial. */
struct trial *trial_new(struct ev *, const struct conf_catalog *,
    void (*ended)(void *), void *arg);
void trial_free(struct trial *);	/* NULL is allowed. */

/*
 * Begins a trial if one is due: after a new snapshot, or when a log that has
 * changed was last tried ten minutes ago.  That happens at once if `urgent` is
 * set, and after some seconds if `often` is.  Returns true if the last result is
 * for this whole log.
 */
bool trial_review(struct trial *, const struct consul_copy *, bool urgent,
    bool often);
/* Returns the result of the last trial that has ended. */
const struct trial_result *trial_result(const struct trial *);

#endif
