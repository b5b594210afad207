/*
 * The agent's lifecycle (enum suite_phase): becoming ready, leaving the cluster
 * and stopping, and the signals that request these.
 */
#ifndef DISCOD_LIFECYCLE_H
#define DISCOD_LIFECYCLE_H

#include "discod/parent.h"

/* Installs the signal handlers and the timer.  Call it before kids_start(). */
void suite_signals(struct parent *);
void suite_signals_free(struct parent *);

/*
 * Enters SUITE_RUNNING and reports a successful start, if every child is ready
 * and the initial join has finished.
 */
void suite_check_ready(struct parent *);

/*
 * Starts to leave the cluster, and stops afterwards.  Returns 0, or -1 if
 * gossipd is not ready yet or the agent is already leaving or stopping.
 */
int suite_leave(struct parent *);

/* Continues the leave after a child has done its part, or has exited. */
void suite_kid_left(struct parent *, struct kid *);

/* Stops all children.  discod then exits with that status. */
void suite_stop(struct parent *, int status);

/* Ends the event loop if the agent is stopping and no child remains. */
void suite_kid_gone(struct parent *);

#endif
