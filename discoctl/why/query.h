/*
 * "discoctl why NAME.query.consul": the diagnosis of a prepared query.
 */
#ifndef DISCOCTL_WHY_QUERY_H
#define DISCOCTL_WHY_QUERY_H

#include "discoctl/lib/ctl.h"
#include "discoctl/why/diagnose.h"

/* Returns true if dnsd takes the name for a query that the caller may read. */
bool why_is_query(const struct why_facts *);
/* Adds the reasons to the result of why_judge().  It prints nothing. */
void why_query(struct ctl *, const struct why_facts *, struct why *);
/* Adds the last changes of the query. */
void why_query_history(struct ctl *, const struct why_facts *, struct strs *);

#endif
