/*
 * Creates and configures the agent, and feeds it the results of checks and the
 * passing of time.
 */
#ifndef CATALOGD_AGENT_LIFECYCLE_H
#define CATALOGD_AGENT_LIFECYCLE_H

#include "catalogd/agent/agent.h"

/* The tokens stay the caller's; NULL: it has none. */
struct agent *agent_new(const struct agent_ops *, struct tokens *,
    uint64_t seed);
void agent_free(struct agent *);
/* Copies both.  What the node says of itself may change by it. */
void agent_configure(struct agent *, const struct conf_agent *,
    const struct conf_catalog *);
/* What checkd found; an unknown id is ignored (it was just removed). */
void agent_result(struct agent *, const struct msg_result *, uint64_t now);
/* What an alias of another node's checks shows (alias_remote.c). */
void agent_alias_set(struct agent *, const char *id, const char *status,
    const char *output, uint64_t now);
/* Sets the state of a TTL check.  Returns 0, or -1 with the error set. */
int agent_update_check(struct agent *, const struct agent_update *,
    uint64_t now, struct agent_error *err);
/* Does what is due; when to be called next, AGENT_NEVER: no need. */
uint64_t agent_run(struct agent *, uint64_t now);

#endif
