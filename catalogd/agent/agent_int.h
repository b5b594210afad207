/*
 * What agent.c and agent_register.c share.
 */
#ifndef CATALOGD_AGENT_INT_H
#define CATALOGD_AGENT_INT_H

#include "catalogd/agent/agent.h"

#define AGENT_REAP_EVERY_MS	30000

/* A state found on disk, until its check comes. */
struct remembered {
	RB_ENTRY(remembered) entry;
	char		*id, *status, *output;
	uint64_t	 left_ms;	/* of a TTL */
};
const struct remembered *agent_remembered(struct agent *, const char *id);
/* Returns the one after that, or the first one after NULL. */
struct remembered *agent_remembered_next(struct agent *, struct remembered *);

/* Orders IDs so that those which differ only in case are neighbours. */
int agent_id_cmp(const char *, const char *);

/* Logs a line that is charged to an owner (agent_owner.h). */
void agent_log(struct agent *, const char *owner, bool warning,
    const char *fmt, ...) __attribute__((format(printf, 4, 5)));
void agent_say(struct agent *, bool warning, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));
/* agent_run() is to be called by then. */
void agent_wake_by(struct agent *, uint64_t at);
void agent_service_put(struct agent *, struct local_service *);
/* Takes what svc holds, whose id is the same. */
void agent_service_replace(struct agent *, struct local_service *,
    const struct node_service *svc);
void agent_check_put(struct agent *, struct local_check *);
/* Takes what chk holds, whose id is the same. */
void agent_check_replace(struct agent *, struct local_check *,
    const struct health_check *chk);

/* Status at once, output alone with delay. */
void agent_set_state(struct agent *, struct local_check *, const char *status,
    const char *output, uint64_t now);
/* Service name and tags are the service's, as the servers will have it. */
void agent_check_bind(struct agent *, struct health_check *);
void agent_probe_start(struct agent *, struct local_check *);
/* Sends a check to checkd.  If it has changed, this also updates its ports. */
void agent_probe_send(struct agent *, const struct local_check *, bool changed);
/*
 * Stops the runs of a check, but not its deadlines.  With keep_port, its use of
 * a port stays until agent_probe_start() replaces it.
 */
void agent_probe_pause(struct agent *, struct local_check *, bool keep_port);
void agent_probe_stop(struct agent *, struct local_check *, bool keep_port);
/* Gone here; the servers are still to be told. */
void agent_check_drop(struct agent *, struct local_check *);
void agent_service_drop(struct agent *, struct local_service *);
void agent_past_free(struct local_check *);
/* c is the check that stands for a maintenance mode: it ends. */
void agent_maintenance_off(struct agent *, struct local_check *c);

/* Restores and frees a parked check whose service is registered. */
void agent_unpark(struct agent *, struct parked *, uint64_t now);
/* Drops the services and checks whose `seen` is not set. */
void agent_drop_unseen(struct agent *, uint64_t now);
/* These register with the token for containers.  The second takes chk. */
void agent_add_container_service(struct agent *, const struct service_def *,
    uint64_t now);
struct local_check *agent_add_container_check(struct agent *,
    struct health_check *chk, uint64_t now);

/* ---- agent_containers.c ---- */

/* Can a service or check with this ID belong to the awaited first list? */
bool agent_containers_awaits(const struct agent *, const char *id);
void agent_containers_free(struct agent *);

/* ---- agent_sidecar.c ---- */

/*
 * As sidecar_def_expand(), with a port and checks, and err set on failure.  For
 * a file, it also updates the service's member portless.
 */
int agent_sidecar_def(struct agent *, const struct service_def *service,
    enum agent_source, struct service_def *sidecar, struct agent_error *err);
void agent_portless_free(struct local_service *);
/* Returns the service that came from a service's sidecar_service, or NULL. */
struct local_service *agent_sidecar_of(struct agent *, const char *service_id);

/* ---- agent_defaults.c ---- */

/* Merges a service's defaults into its new registration, if they apply. */
void agent_defaults_keep(struct agent *, struct local_service *,
    struct node_service *);
void agent_defaults_free(struct agent *, struct local_service *);

/* ---- alias.c ---- */

void alias_init(struct agent *);
/* Call it after all aliases have stopped. */
void alias_clear(struct agent *);
/* These do nothing unless the check is an alias. */
void alias_start(struct agent *, struct local_check *);
void alias_stop(struct agent *, struct local_check *);
/* Marks the aliases that show a service as stale.  An empty ID is the node. */
void alias_service_changed(struct agent *, const char *service_id);
/* Marks the aliases that show the check, and the check itself if it is one. */
void alias_check_changed(struct agent *, struct local_check *);
/*
 * Evaluates the stale aliases, and those that show them.  It defers those whose
 * owner has caused too much work, and agent_run() resumes them.
 */
void alias_update_stale(struct agent *, uint64_t now);

#endif
