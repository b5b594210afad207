/*
 * The summary of failing services, as the web UI's overview has it.
 */
#ifndef DISCOCTL_DOCTOR_FAILING_H
#define DISCOCTL_DOCTOR_FAILING_H

#include "common/types/condition.h"
#include "discoctl/lib/ctl.h"

/*
 * Adds services-failing and services-in-maintenance if the agent is a server.
 * self is the response of /v1/agent/self.
 */
void failing_report(struct ctl *, const struct json *self,
    struct condition_report *);

#endif
