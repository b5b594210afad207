/*
 * Doctor's trial of the lookups that programs on this host make.  The agent can
 * answer a name that the host's resolver still fails to turn into an address.
 */
#ifndef DISCOCTL_DOCTOR_LOOKUPS_H
#define DISCOCTL_DOCTOR_LOOKUPS_H

#include "common/privsep/condition.h"
#include "discoctl/lib/ctl.h"

/*
 * Adds lookup-fails for such services.  Call it only if the resolver forwards to
 * the agent.  self is the response of /v1/agent/self.
 */
void lookups_try(struct ctl *, const struct json *self,
    struct condition_report *);

#endif
