/*
 * discod's part of the takeover from Consul's servers.  It makes a server that
 * finds Consul's log a standby, stores that standby's vote in the fence, and
 * promotes it.  catalogd decides when (docs/internals/takeover.md).
 */
#ifndef DISCOD_TAKEOVER_H
#define DISCOD_TAKEOVER_H

#include "discod/parent.h"

/*
 * Decides whether this server has replaced one of several Consul servers, or
 * exits if it must not.  Call it after takeover_find_state().
 */
void takeover_init(struct parent *);
void takeover_clear(struct parent *);

/* Call this when the agent is up, and whenever catalogd is ready after that. */
void takeover_catalogd_ready(struct parent *);
/* Handles catalogd's message TAKEOVER. */
void takeover_step(struct parent *, const struct imsg *);

#endif
