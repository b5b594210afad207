/*
 * Whether this host's resolver leads ordinary programs to disco's DNS.  The
 * daemons cannot find that out, because they do not use the resolver.
 *
 * Both functions take the response of /v1/agent/self, which may be NULL.
 */
#ifndef DISCOCTL_LIB_HOST_RESOLVER_H
#define DISCOCTL_LIB_HOST_RESOLVER_H

#include <stdbool.h>

#include "common/codec/json.h"

/*
 * Looks up a name that every agent answers without servers or permissions.
 * Returns NULL if that succeeds or the agent has no DNS, and otherwise a
 * sentence about the failure, which the caller frees.
 */
char *host_resolver_fault(const struct json *self);
/* Returns true if the host shows signs of having been set up for it. */
bool host_resolver_is_intended(const struct json *self);

#endif
