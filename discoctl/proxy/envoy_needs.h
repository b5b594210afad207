/*
 * The settings of a sidecar that only Envoy can honor.  Ignoring one would
 * break the application or drop a protection.  Tuning and metrics do not count.
 */
#ifndef DISCOCTL_PROXY_ENVOY_NEEDS_H
#define DISCOCTL_PROXY_ENVOY_NEEDS_H

#include "common/types/rpc.h"

/* Returns the static name of the first such setting, or NULL. */
const char *envoy_needed_for(const struct proxy_config *);

#endif
