/*
 * Records that a service or check has changed, for anti-entropy, the table of
 * ports and the aliases.
 */
#ifndef CATALOGD_AGENT_TOUCH_H
#define CATALOGD_AGENT_TOUCH_H

#include "catalogd/agent/agent.h"

void agent_service_touch(struct agent *, struct local_service *);
void agent_check_touch(struct agent *, struct local_check *);
/* Tags as a server changed them (EnableTagOverride). */
void agent_service_tags(struct agent *, struct local_service *,
    const struct strs *);
/* Service name and tags are the service's, as the servers will have it. */
void agent_check_bind(struct agent *, struct health_check *);

#endif
