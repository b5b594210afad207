/*
 * The wait of "maint -disable -wait" for a service to become healthy.  The
 * status is not enough for that, because it can be that of the previous process.
 */
#ifndef DISCOCTL_CMD_MAINT_WAIT_H
#define DISCOCTL_CMD_MAINT_WAIT_H

#include "discoctl/lib/ctl.h"

/*
 * Returns 0 once no check of the service is critical, and each has succeeded in
 * a run that began after this call.  It also waits for the agent and for the
 * registration.  After the limit, it prints what is missing and returns -1.
 *
 * For a restart, it also asks the agent to end the maintenance by that rule, and
 * gives up when the process $MAINPID has exited.  The command's later requests
 * then go where socket_override_environment() sends them.
 */
int maint_wait(struct ctl *, const char *service_id, int64_t limit_ns,
    bool restart);

#endif
