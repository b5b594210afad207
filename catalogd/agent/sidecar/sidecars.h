/*
 * The sidecars that proxyd serves.  Each proxy that is registered with this
 * agent gets a follower (common/proxy/follow.h), whose state is sent to proxyd.
 * Every function but sidecars_new() accepts NULL, which means that the node has
 * no proxyd.
 */
#ifndef CATALOGD_SIDECAR_SIDECARS_H
#define CATALOGD_SIDECAR_SIDECARS_H

#include "catalogd/agent/sidecar/env.h"
#include "common/types/sidecar.h"

struct sidecars;

/* The environment is copied. */
struct sidecars *sidecars_new(const struct sidecar_env *);
void sidecars_free(struct sidecars *);
/* Call this whenever the agent's services may have changed; it is cheap. */
void sidecars_review(struct sidecars *);
/* Call this when the agent's tokens or its configuration have changed. */
void sidecars_refresh(struct sidecars *);
/* While this is set, a caller that no intention matches is denied. */
void sidecars_set_servers_deny(struct sidecars *, bool);
/* Sends everything to a proxyd that has just started. */
void sidecars_send_all(struct sidecars *);
/* checkd knows the claims up to this value of ports_changes(). */
void sidecars_confirm(struct sidecars *, uint64_t changes);
/*
 * Adds the addresses that proxyd listens on, which can lag behind the claims,
 * and removes the public ports that it is not known to lack.
 */
void sidecars_add_listeners(const struct sidecars *, struct mesh_ports *);
/* Fills in their status, without the totals; the caller clears it. */
void sidecars_status(const struct sidecars *, struct proxy_status *);

#endif
