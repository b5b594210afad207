/*
 * Doctor's findings about the writes that the agent has refused lately.
 */
#ifndef DISCOCTL_DOCTOR_REFUSALS_H
#define DISCOCTL_DOCTOR_REFUSALS_H

#include "common/privsep/condition.h"
#include "discoctl/lib/ctl.h"

/* Adds write-refused for the recent entries that this caller may see. */
void refusals_report(struct ctl *, struct condition_report *);

#endif
