/*
 * Findings for which doctor has to send further requests, because no daemon of
 * this node has the facts.  A request that fails adds nothing.
 */
#ifndef DISCOCTL_DOCTOR_INQUIRY_H
#define DISCOCTL_DOCTOR_INQUIRY_H

#include "common/types/condition.h"
#include "discoctl/lib/ctl.h"

/* Adds upstream-denied for each failing upstream that the intentions deny. */
void inquire_intentions(struct ctl *, struct condition_report *);
/* Adds route-needs-http for routers and splitters. */
void inquire_routes(struct ctl *, struct condition_report *);
/* Adds primary-differs.  self is the response of /v1/agent/self. */
void inquire_primaries(struct ctl *, const struct json *self,
    struct condition_report *);

#endif
