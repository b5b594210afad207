/*
 * The states of checks that were found on disk, until their checks are added.
 */
#ifndef CATALOGD_AGENT_REMEMBERED_H
#define CATALOGD_AGENT_REMEMBERED_H

#include "catalogd/agent/agent.h"

struct remembered {
	RB_ENTRY(remembered) entry;
	char		*id, *status, *output;
	uint64_t	 left_ms;	/* of a TTL */
};

/* left_ms: of a TTL; 0: it does not expire by itself. */
void agent_remember(struct agent *, const char *id, const char *status,
    const char *output, uint64_t left_ms);
/* Forgets what nobody claimed. */
void agent_remember_end(struct agent *);
const struct remembered *agent_remembered(struct agent *, const char *id);
/* Returns the one after that, or the first one after NULL. */
struct remembered *agent_remembered_next(struct agent *, struct remembered *);

#endif
