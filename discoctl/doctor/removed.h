/*
 * The services that DeregisterCriticalServiceAfter has left without an
 * instance.  They are no longer among the failing ones.
 */
#ifndef DISCOCTL_DOCTOR_REMOVED_H
#define DISCOCTL_DOCTOR_REMOVED_H

#include "common/types/condition.h"
#include "discoctl/lib/ctl.h"

/*
 * Adds service-deregistered if the agent is a server.  self is the response of
 * /v1/agent/self.
 */
void removed_report(struct ctl *, const struct json *self,
    struct condition_report *);

#endif
