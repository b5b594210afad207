/*
 * The end of a planned restart.  Once a service is awaited, the agent ends the
 * maintenance that the restart began as soon as no check of the service is
 * critical, and each has succeeded in a later run or TTL update.  The status is
 * not enough for that, because it can be that of the previous process.
 *
 * The wait is not stored.  An agent that starts cannot know whether the
 * application is about to stop or has started, so it leaves the maintenance on.
 */
#ifndef CATALOGD_AGENT_RESTART_H
#define CATALOGD_AGENT_RESTART_H

#include "catalogd/agent/registry/agent.h"

/* Begins a new wait, and asks checkd for extra runs. */
void restart_await(struct agent *, struct local_service *, uint64_t now);
/* Ends the wait, if there is one, and leaves the maintenance as it is. */
void restart_cancel(struct agent *, struct local_service *);
/* Record a result from checkd, and an update of a TTL check. */
void restart_note_result(struct agent *, struct local_check *,
    const struct msg_result *);
void restart_note_update(struct agent *, struct local_check *);
/* Makes the maintenance of each service that is ready expire now. */
void restart_review(struct agent *, uint64_t now);
/*
 * Returns true for a restart's maintenance that the agent will not end early,
 * although the service has checks and none of them is critical.
 */
bool restart_is_stranded(struct agent *, const struct local_check *);

#endif
