/*
 * Merges central defaults into the settings of a sidecar, so that the API, the
 * catalog and proxyd all see them.  The settings that were registered are kept
 * beside them, and only those are stored.
 */
#ifndef CATALOGD_AGENT_DEFAULTS_H
#define CATALOGD_AGENT_DEFAULTS_H

#include "catalogd/agent/registry/agent.h"

/*
 * As in Consul, only a gateway and the proxy of one particular instance get
 * defaults.  Without central configuration, a gateway uses only its listeners,
 * and a sidecar of proxyd can still get those of proxy_merge_for_host().
 */
bool agent_defaults_wanted(const struct agent *, const struct local_service *);
/* Takes the response.  Returns false if the quota has no room for it. */
bool agent_defaults_set(struct agent *, struct local_service *,
    const struct defaults_response *);
/* Merges a service's defaults into its new registration, if they apply. */
void agent_defaults_keep(struct agent *, struct local_service *,
    struct node_service *);
void agent_defaults_free(struct agent *, struct local_service *);

#endif
