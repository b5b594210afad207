/*
 * The checks of external services, on an agent with enable_external_checks.
 *
 * The agent follows the external nodes and their checks with two blocking
 * queries.  While that works and its token suffices, it has a gossip tag, and
 * shares the checks with the other live members that have the tag.  Its share
 * is in catalogd/external/tasks.h.  Functions that take the state accept NULL.
 */
#ifndef CATALOGD_EXTERNALS_H
#define CATALOGD_EXTERNALS_H

#include "common/privsep/ipc.h"

struct catalogd;
struct externals;

/* Creates or removes the catalogd's state, as its configuration asks. */
void externals_configure(struct catalogd *);
void externals_free(struct externals *);
/* Sends the state to a daemon that has just started. */
void externals_link(struct externals *, enum proc);
/* Handles IMSG_EXTERNAL_RAN. */
void externals_result(struct externals *, const struct imsg *);

#endif
