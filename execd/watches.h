/*
 * The watches of the configuration: a process of discoctl for each, which
 * follows the API and runs the handler.
 */
#ifndef EXECD_WATCHES_H
#define EXECD_WATCHES_H

#include "common/privsep/child.h"
#include "common/types/conf.h"
#include "execd/run.h"

struct watches;

/*
 * runs reaps all processes of execd, and reports those of watches.  agent_fd is
 * the socket SOCK_WATCHES, which stays the caller's.
 */
struct watches *watches_new(struct child *, struct runs *, int agent_fd,
    bool unconfined);
/* Kills what runs. */
void watches_free(struct watches *);
/*
 * Starts the watches that are new in the configuration, and ends those that are
 * gone from it.  The others run on, unless their environment has changed.
 */
void watches_set(struct watches *, const struct conf_exec *);
/*
 * Lets the event watches continue where they were in the previous execd.  Call
 * it once, in the same turn as the first watches_set().
 */
void watches_resume(struct watches *);

#endif
