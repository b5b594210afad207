/*
 * The options of "connect envoy" for an ingress gateway, and its registration.
 */
#ifndef DISCOCTL_PROXY_GATEWAY_H
#define DISCOCTL_PROXY_GATEWAY_H

#include "discoctl/lib/ctl.h"

struct gateway_options {
	const char	*kind, *service, *address, *wan_address;
	const char	*deregister_after;
	struct strs	 bind_addresses;
	bool		 mesh, to_register;
};

/*
 * Checks the options, and registers the gateway if to_register is set.  An
 * empty *id is replaced with that of the gateway.  *ready is set to the address
 * of its readiness probe.  The caller frees both.  Returns false after an
 * error, which it has printed.
 */
bool gateway_set_up(struct ctl *, const struct gateway_options *, char **id,
    char **ready);

#endif
