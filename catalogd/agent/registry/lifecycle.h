/*
 * Creates and configures the agent, and feeds it the results of checks and the
 * passing of time.
 */
#ifndef CATALOGD_AGENT_LIFECYCLE_H
#define CATALOGD_AGENT_LIFECYCLE_H

#include "catalogd/agent/registry/agent.h"

/* The tokens are borrowed, and may be NULL. */
struct agent *agent_new(const struct agent_ops *, struct tokens *,
    uint64_t seed);
void agent_free(struct agent *);
/* Copies both configurations. The node's catalog entry may need a new sync. */
void agent_configure(struct agent *, const struct conf_agent *,
    const struct conf_catalog *);
/* Applies a result from checkd. It ignores the ID of a removed check. */
void agent_result(struct agent *, const struct msg_result *, uint64_t now);
/* Sets the state of an alias of another node's checks (alias_remote.c). */
void agent_alias_set(struct agent *, const char *id, const char *status,
    const char *output, uint64_t now);
/* Sets the state of a TTL check.  Returns 0, or -1 with the error set. */
int agent_update_check(struct agent *, const struct agent_update *,
    uint64_t now, struct agent_error *err);
/* Does what is due. Returns when to call it again, or AGENT_NEVER. */
uint64_t agent_run(struct agent *, uint64_t now);

#endif
