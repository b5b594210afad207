/*
 * The setting expose.checks of a proxy.  Each HTTP or gRPC check of the service
 * behind it gets a listener of the proxy, and connects there instead.  A check
 * that itself calls a listener of expose.paths only needs its headers to pass.
 */
#ifndef CATALOGD_AGENT_EXPOSE_CHECKS_H
#define CATALOGD_AGENT_EXPOSE_CHECKS_H

#include "catalogd/agent/registry/agent.h"

/* Updates the proxies and the checks after agent_exposed_changed(). */
void agent_expose_checks(struct agent *);

#endif
