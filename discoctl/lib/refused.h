/*
 * The agent's list of refused writes, as doctor and why fetch and word it.
 */
#ifndef DISCOCTL_LIB_REFUSED_H
#define DISCOCTL_LIB_REFUSED_H

#include "common/types/refused.h"
#include "discoctl/lib/ctl.h"

/* Fills in the list, newest first.  It is empty if the agent provides none. */
void refused_fetch(struct ctl *, struct refused_list *);
/* Returns an entry as sentences, which the caller frees. */
char *refused_text(const struct refused_write *);
/* Returns true if a service's own token would have avoided the refusal. */
bool refused_needs_token(const struct refused_write *);

#endif
