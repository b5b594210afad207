/*
 * The reports of a standalone proxy's status to the agent.  They are optional:
 * an agent that lacks the route or refuses them is only asked less often.
 */
#ifndef DISCOCTL_PROXY_REPORT_H
#define DISCOCTL_PROXY_REPORT_H

#include "common/types/sidecar.h"
#include "discoctl/proxy/task.h"

/* Fills in an empty status, or returns false if there is nothing to report. */
typedef bool report_fn(struct sidecar_status *, void *arg);

/* Reports until the process exits. */
void report_start(struct ev *, struct tasks *, report_fn *, void *arg);

#endif
