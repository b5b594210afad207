/*
 * What the servers refuse for want of a right, and what a person can do about
 * it: each case is said once, not at every full run.
 */
#ifndef CATALOGD_AGENT_SYNC_REFUSAL_H
#define CATALOGD_AGENT_SYNC_REFUSAL_H

#include "catalogd/agent/registry/agent.h"
#include "common/acl/acl.h"

struct refusal {
	const char		*error;
	/* The token that was shown: one of its own, or this agent's. */
	const char		*own;
	enum own_token		 or_else;
	bool			 container;	/* own is containers.token */
	/* The right that it needs. */
	enum acl_resource	 resource;
	const char		*name;
};
/* "Permission denied: acl.tokens.agent needs node:write on "node1"" */
void refusal_text(const struct refusal *, char *buf, size_t len);
/*
 * Is it another than *last, which remembers it?  A new token has another error,
 * or none.
 */
bool refusal_new(const struct agent *, const struct refusal *, uint64_t *last);

#endif
