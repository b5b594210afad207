/*
 * The guard that keeps checks away from the ports of other services' sidecars.
 * A connection to an upstream would act as that sidecar's service, and a
 * request to an application would bypass its intentions.  The guard applies the
 * rules to each connection's address, which covers redirects and host names.
 * catalogd sends the ports before the first check, and after each change.
 */
#ifndef CHECKD_MESH_GUARD_H
#define CHECKD_MESH_GUARD_H

#include <sys/socket.h>

#include "common/types/msg.h"
#include "common/types/sidecar.h"

struct mesh_guard;

struct mesh_guard *mesh_guard_new(void);
void mesh_guard_free(struct mesh_guard *);

/* Replaces the ports.  It takes the list, and leaves it empty. */
void mesh_guard_set(struct mesh_guard *, struct mesh_ports *);
/*
 * Returns NULL if the check may connect to the address, or else a static
 * reason.  The check is NULL for a download and for an external check.
 */
const char *mesh_guard_refusal(const struct mesh_guard *,
    const struct msg_check *, const struct sockaddr_storage *);

#endif
