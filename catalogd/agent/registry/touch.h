/*
 * Records that a service or check has changed, for anti-entropy, the table of
 * ports, the aliases and planned restarts.
 */
#ifndef CATALOGD_AGENT_TOUCH_H
#define CATALOGD_AGENT_TOUCH_H

#include "catalogd/agent/registry/agent.h"

void agent_service_touch(struct agent *, struct local_service *);
void agent_check_touch(struct agent *, struct local_check *);
/* If a restart awaits the service, agent_run() examines its checks again. */
void agent_restart_changed(struct agent *, const char *service_id);
/* Adopts the tags that a server has changed (EnableTagOverride). */
void agent_service_tags(struct agent *, struct local_service *,
    const struct strs *);
/* Copies the service's name and tags to the check, as the servers do. */
void agent_check_bind(struct agent *, struct health_check *);

#endif
