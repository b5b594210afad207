/*
 * The guard that keeps checks away from the listeners of other services.  A
 * connection to an upstream's port would act as that listener's service.
 * A request to the application behind a sidecar would bypass its intentions.
 * proxyd announces each listener, and opens it only after checkd has confirmed.
 */
#ifndef CHECKD_MESH_GUARD_H
#define CHECKD_MESH_GUARD_H

#include <stdbool.h>
#include <sys/socket.h>

#include "common/types/msg.h"
#include "common/types/sidecar.h"

struct mesh_guard;

struct mesh_guard *mesh_guard_new(void);
void mesh_guard_free(struct mesh_guard *);

/* Forgets the listeners.  If proxyd runs, they are unknown until it reports. */
void mesh_guard_reset(struct mesh_guard *, bool proxyd_runs);
/* Replaces the listeners.  It takes the list, and leaves it empty. */
void mesh_guard_set(struct mesh_guard *, struct proxy_listeners *);

/* Returns true if a connection to the address must wait for proxyd's report. */
bool mesh_guard_waits(const struct mesh_guard *,
    const struct sockaddr_storage *);
/*
 * Returns NULL if the check may connect to the address, or else a static
 * reason.  The check is NULL for a download and for an external check.
 */
const char *mesh_guard_refusal(const struct mesh_guard *,
    const struct msg_check *, const struct sockaddr_storage *);

#endif
