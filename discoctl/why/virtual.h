/*
 * "discoctl why NAME.virtual.consul": the diagnosis of a virtual name.
 */
#ifndef DISCOCTL_WHY_VIRTUAL_H
#define DISCOCTL_WHY_VIRTUAL_H

#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

/* Returns true if a response of /v1/disco/dns/explain is for such a name. */
bool why_is_virtual(const struct json *verdict);
/* Fills in a result that the caller clears.  It prints nothing. */
void why_virtual(struct ctl *, const char *text, const struct json *verdict,
    struct why *);

#endif
