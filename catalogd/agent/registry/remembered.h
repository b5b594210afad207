/*
 * The states of checks that were found on disk, until their checks are added.
 */
#ifndef CATALOGD_AGENT_REMEMBERED_H
#define CATALOGD_AGENT_REMEMBERED_H

#include "catalogd/agent/registry/agent.h"

struct remembered {
	RB_ENTRY(remembered) entry;
	char		*id, *status, *output;
	uint64_t	 left_ms;	/* the time left of its TTL */
};

/* left_ms is the time left of a TTL, or 0 if the state does not expire. */
void agent_remember(struct agent *, const char *id, const char *status,
    const char *output, uint64_t left_ms);
/* Frees the states that no check has claimed. */
void agent_remember_end(struct agent *);
const struct remembered *agent_remembered(struct agent *, const char *id);
/* Returns the next state, or the first one for NULL. */
struct remembered *agent_remembered_next(struct agent *, struct remembered *);

#endif
