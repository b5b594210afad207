/*
 * The status and output of a check, its recent changes, and its TTL.
 */
#ifndef CATALOGD_AGENT_CHECK_STATE_H
#define CATALOGD_AGENT_CHECK_STATE_H

#include "catalogd/agent/registry/agent.h"

/* A new status is synced at once, but new output alone is delayed. */
void agent_set_state(struct agent *, struct local_check *, const char *status,
    const char *output, uint64_t now);
void agent_past_free(struct local_check *);
/* Restarts the TTL, and saves the state. update is true for a new result. */
void agent_ttl_start(struct agent *, struct local_check *, bool update, uint64_t now);
void agent_ttl_expired(struct agent *, struct local_check *, uint64_t now);

#endif
