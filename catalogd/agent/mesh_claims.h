/*
 * Claims: which service owns each local port.
 *
 * A port belongs to the service whose application or proxy listens there, and
 * the API refuses a claim of another service unless the token may write both.
 * A privileged claim, which is one from a file, a container or a token that may
 * write every service, overrules a plain one that came first.  A claim that was
 * not overruled stays reserved for ten minutes after its registration has
 * ended.
 *
 * Privilege belongs to one registration and never passes to another.  The API
 * validates a plain request as if its service had no privileged claims.
 *
 * Several services may register one port, as virtual hosts do, unless one of
 * them uses it on loopback: as its address, or with a sidecar or a check that
 * sends data.  checkd applies this to each connection (checkd/mesh_guard.h).
 *
 * Files and stored registrations always load, and do without what they cannot
 * have (mesh_verify.c).  A withheld service (admission.h) claims nothing.  The
 * API accepts a claim that its owner has already, or has had if no other
 * service has taken the port.
 *
 * The functions do nothing until mesh_claims_enable() has been called.
 */
#ifndef CATALOGD_AGENT_MESH_CLAIMS_H
#define CATALOGD_AGENT_MESH_CLAIMS_H

#include "catalogd/agent/agent.h"
#include "common/types/sidecar.h"

#define MESH_RESERVED_MS	(10 * 60 * 1000)
/* Claims for Ports, of which the quota of services would allow a million. */
#define MESH_NAMED_PORTS_MAX	16384

/* ---- mesh_claims.c ---- */

/* Call this before the first service is added.  limit counts listeners. */
void mesh_claims_enable(struct agent *, uint64_t limit);
/* Call this when the files and the stored registrations have been added. */
void mesh_claims_loaded(struct agent *);
/* All services and checks must have been released. */
void mesh_claims_free(struct agent *);

/*
 * Call these when a service or a running check has been registered or changed.
 * agent->registrar decides whether the claims of a request are privileged.
 */
void mesh_claims_update(struct agent *, struct local_service *);
void mesh_claims_update_check(struct agent *, struct local_check *);
/* Call this when the host's addresses have changed. */
void mesh_claims_update_proxies(struct agent *);
/*
 * Claims the local addresses that a check has connected to, for example through
 * a host name or a redirect.  These claims give no privilege.  Automatic ports
 * are left out, so that only a request can take one.
 */
void mesh_claims_update_reached(struct agent *, struct local_check *,
    const struct strs *addresses);
/* Frees the claimant of a service or check, and sets it to NULL. */
void mesh_claims_release(struct agent *, struct claimant **);
/* Does what is due.  Returns when to call it again, or AGENT_NEVER. */
uint64_t mesh_claims_run(struct agent *, uint64_t now);

/*
 * Returns true if the port is claimed on any address, or reserved for another
 * service than owner.  If owner is NULL, reservations do not count.
 */
bool mesh_claims_use_port(const struct agent *, uint16_t port,
    const char *owner);
size_t mesh_claims_count(const struct agent *);
/* Returns a number that grows with every change of the claims. */
uint64_t mesh_claims_changes(const struct agent *);

/* ---- mesh_admit.c ---- */

/*
 * These return 0 if the API may register the service with its checks, or the
 * check, and otherwise -1 with the reason.  A node's check has no service.
 */
int mesh_claims_admit(struct agent *, const struct node_service *,
    const struct check_def **, size_t nchecks, const struct acl *,
    struct agent_error *);
int mesh_claims_admit_check(struct agent *, const struct node_service *,
    const struct check_def *, const struct acl *, struct agent_error *);
/* The same for the automatic ports that a service and its sidecar take. */
int mesh_claims_admit_pair(struct agent *, const struct service_def *,
    const struct service_def *sidecar, struct agent_error *);
/* Returns an owner that has stored more than the API would accept, or NULL. */
const char *mesh_claims_over_budget(const struct agent *);

/* ---- mesh_range.c ---- */

/* Returns true if the port is in the range of automatic ports. */
bool mesh_range_has(const struct agent *, int64_t port);
/* Returns false if the sidecar would take that port from another service. */
bool mesh_claims_admit_port(struct agent *, const struct service_def *sidecar,
    int64_t port);
/* Returns true if a file's sidecar keeps its port against a registration. */
bool mesh_claims_keep_port(struct agent *, const struct service_def *sidecar,
    int64_t port);
/*
 * Returns a port of the range that the sidecar's service has reserved on the
 * same address, or 0.  excluded has an element for each port.
 */
int64_t mesh_claims_reserved_port(const struct agent *,
    const struct service_def *sidecar, const bool *excluded);
/* Sets the condition that names the largest user of the range. */
void mesh_claims_report_range(const struct agent *);

/* ---- mesh_grant.c ---- */

/* Decides what each sidecar may use, after the claims have changed. */
void mesh_claims_decide(struct agent *);
/* Returns true for a sidecar of proxyd, without reading its Config again. */
bool mesh_claims_is_served(const struct local_service *);
/* Returns mesh_claims_changes() as of the last change for this sidecar. */
uint64_t mesh_claims_version(const struct local_service *);
/* Removes from the settings what the sidecar may not use, and says why. */
void mesh_claims_restrict(const struct agent *, const struct local_service *,
    struct sidecar *, struct strs *problems);
/* Fills in what checkd must guard; the caller clears the list. */
void mesh_claims_list(const struct agent *, struct mesh_ports *);

/* ---- mesh_conflicts.c ---- */

/* A service or check that cannot use an address. */
struct mesh_conflict {
	struct mesh_party {
		const char	*kind;		/* "service" or "check" */
		const char	*id;		/* NULL: only a reservation */
		const char	*owner;		/* NULL: the agent itself */
	}		 loser, rival;
	const char	*address;
	bool		 mutual;	/* the rival cannot use it either */
};
typedef void mesh_claims_conflict_fn(const struct mesh_conflict *, void *arg);
/* Reports the first conflict of each service and check that has one. */
void mesh_claims_each_conflict(const struct agent *, mesh_claims_conflict_fn *,
    void *arg);
/*
 * Reports the conflicts among registrations that an older version has stored:
 * those that lose an address to a rival, and those that the API would refuse
 * in whichever order they came.  An address that needs agent:write is reported
 * even if it has no rival.
 */
void mesh_claims_audit(struct agent *, mesh_claims_conflict_fn *, void *arg);

/* ---- mesh_record.c ---- */

/*
 * The record of the claims lets a restart resolve conflicts as before.
 * mesh_claims_record() fills in an empty list.  Call mesh_claims_recall()
 * before the first service is added.
 */
void mesh_claims_record(const struct agent *, struct strs *);
void mesh_claims_recall(struct agent *, const struct strs *);

#endif
