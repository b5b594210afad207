/*
 * The exposed paths that are in effect for a proxy.  They can differ from those
 * of its registration in three ways.  A registration that was stored before disco
 * served such paths exposes nothing.  Central defaults count only if the servers
 * mark them as active.  The agent adds a path for each exposed check, and adds
 * the header names of checks to the listed paths that they call (expose_checks.h).
 */
#ifndef CATALOGD_AGENT_EXPOSED_H
#define CATALOGD_AGENT_EXPOSED_H

#include "catalogd/agent/registry/agent.h"

/* Returns the borrowed settings that are in effect. */
const struct expose *agent_exposed_settings(const struct local_service *);
/*
 * Fills in the service with those paths.  The caller frees only
 * view->proxy.expose.paths.p, and the rest is borrowed.
 */
void agent_exposed_view(const struct local_service *, struct node_service *view);
/* Returns true if the service has settings to expose that have no effect. */
bool agent_exposed_is_inactive(const struct local_service *);
/* Aims a run of the check at the listener that exposes it, if there is one. */
void agent_exposed_reroute(const struct local_check *, struct msg_check *);
/* Call this after a change of a service, or with NULL after one of a check. */
void agent_exposed_changed(struct agent *, const struct local_service *);

#endif
