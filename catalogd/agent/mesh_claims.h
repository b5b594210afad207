/*
 * Claims: which service owns each address that proxyd listens on, and which
 * sidecars fit into the node's budget of listeners.
 *
 * A sidecar claims its addresses for its destination service.  The API refuses
 * a registration that conflicts or does not fit.  One from a file or from the
 * disk always loads, and waits for what it cannot have yet.  A claim that is
 * held is never taken away.  A withheld service (admission.h) claims nothing.
 *
 * The functions do nothing until mesh_claims_enable() has been called.
 */
#ifndef CATALOGD_AGENT_MESH_CLAIMS_H
#define CATALOGD_AGENT_MESH_CLAIMS_H

#include "catalogd/agent/agent.h"
#include "common/types/sidecar.h"

/* Call this before the first service is added.  limit counts listeners. */
void mesh_claims_enable(struct agent *, uint64_t limit);
/* All services must have been released. */
void mesh_claims_free(struct agent *);

/* Call these when a service has changed, and before it is freed. */
void mesh_claims_update(struct agent *, struct local_service *);
void mesh_claims_release(struct agent *, struct local_service *);
/* Returns 0 if the API may register the service, or else -1 with the reason. */
int mesh_claims_admit(struct agent *, const struct node_service *,
    const struct acl *, struct agent_error *);
/* Returns true if a sidecar has claimed the port on any address. */
bool mesh_claims_use_port(const struct agent *, uint16_t port);

/* Grants the waiting claims that have become possible. */
void mesh_claims_settle(struct agent *);
/* Returns a number that changes when a claim of the sidecar is granted. */
uint64_t mesh_claims_version(const struct local_service *);
/* Removes from the settings what the sidecar waits for, and says why. */
void mesh_claims_restrict(const struct agent *, const struct local_service *,
    struct sidecar *, struct strs *problems);

/* The owner is NULL if the address is one of the agent's own. */
typedef void mesh_claims_conflict_fn(const char *id, const char *address,
    const char *owner, void *arg);
/* Reports the first conflict of each sidecar that has one. */
void mesh_claims_each_conflict(const struct agent *, mesh_claims_conflict_fn *,
    void *arg);

/*
 * The record of the held claims lets a restart resolve conflicts as before.
 * mesh_claims_record() fills in an empty list and returns true if they may
 * have changed.  mesh_claims_recall() takes the list, before the first
 * mesh_claims_settle().
 */
bool mesh_claims_record(struct agent *, struct strs *);
void mesh_claims_recall(struct agent *, struct strs *);

#endif
