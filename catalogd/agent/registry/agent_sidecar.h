/* The sidecar service that a definition's sidecar_service expands to. */
#ifndef CATALOGD_AGENT_AGENT_SIDECAR_H
#define CATALOGD_AGENT_AGENT_SIDECAR_H

#include "catalogd/agent/registry/agent.h"

/*
 * As sidecar_def_expand(), with a port and checks, and err set on failure.  For
 * a file, it also updates the service's member portless.
 */
int agent_sidecar_def(struct agent *, const struct service_def *service,
    enum agent_source, struct service_def *sidecar, struct agent_error *err);
void agent_portless_free(struct local_service *);
/* Returns the service that came from a service's sidecar_service, or NULL. */
struct local_service *agent_sidecar_of(struct agent *, const char *service_id);
/* Updates file_ports, and returns true if they have changed. */
bool agent_record_ports(struct agent *);

#endif
