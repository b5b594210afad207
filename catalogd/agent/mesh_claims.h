/*
 * Claims: which service owns each address that proxyd listens on, and which
 * sidecars fit into the node's budget of listeners.
 *
 * A sidecar claims its addresses for its destination service.  The API refuses
 * a registration that conflicts or does not fit.  One from a file or from the
 * disk always loads, and waits for what it cannot have yet.  A claim that is
 * held is never taken away.  A withheld service (admission.h) claims nothing.
 *
 * The ports of applications and of checks are claims too, which several owners
 * can share.  They only make the API refuse the new claims of other owners.
 *
 * The API accepts a claim that its owner has already.  A claim that has ended
 * is remembered as a former claim, which counts for that and for nothing else.
 *
 * The functions do nothing until mesh_claims_enable() has been called.
 */
#ifndef CATALOGD_AGENT_MESH_CLAIMS_H
#define CATALOGD_AGENT_MESH_CLAIMS_H

#include "catalogd/agent/agent.h"
#include "common/types/sidecar.h"

/* Call this before the first service is added.  limit counts listeners. */
void mesh_claims_enable(struct agent *, uint64_t limit);
/* All services and checks must have been released. */
void mesh_claims_free(struct agent *);

/* Call these when a service has changed, and when a check starts to run. */
void mesh_claims_update(struct agent *, struct local_service *);
void mesh_claims_update_check(struct agent *, struct local_check *);
/* Frees the claimant of a service or check, and sets it to NULL. */
void mesh_claims_release(struct agent *, struct claimant **);
/*
 * These return 0 if the API may register the service with its checks, or the
 * check, and otherwise -1 with the reason.  A node's check has no service.
 */
int mesh_claims_admit(struct agent *, const struct node_service *,
    const struct check_def **, size_t nchecks, const struct acl *,
    struct agent_error *);
int mesh_claims_admit_check(struct agent *, const struct node_service *,
    const struct check_def *, const struct acl *, struct agent_error *);
/* Returns true if the port is claimed on any address. */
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
 * The record of the held and former claims lets a restart resolve conflicts as
 * before.  mesh_claims_record() fills in an empty list and returns true if they
 * may have changed.  mesh_claims_recall() takes the list, before the first
 * service is added.
 */
bool mesh_claims_record(struct agent *, struct strs *);
void mesh_claims_recall(struct agent *, struct strs *);

#endif
