/*
 * The listeners of an ingress gateway, in the form of a proxy's upstreams.  The
 * agent derives them from the registration and the configuration entry, and the
 * proxy serves them like any others.  Pure.
 */
#ifndef COMMON_PROXY_GATEWAY_H
#define COMMON_PROXY_GATEWAY_H

#include "common/types/config_entry.h"
#include "common/types/rpc.h"

/* An upstream with this member is not served.  Its value is the reason. */
#define GATEWAY_REFUSAL		"Refusal"
/* An agent of 1.2 adds this one to a refusal that must be ignored. */
#define GATEWAY_ROUTED		"Routed"

/* These keys of a gateway's Config select its addresses, as for Envoy. */
#define GATEWAY_NO_DEFAULT_BIND	"envoy_gateway_no_default_bind"
#define GATEWAY_BIND_TAGGED	"envoy_gateway_bind_tagged_addresses"
#define GATEWAY_BIND_ADDRESSES	"envoy_gateway_bind_addresses"

bool service_is_gateway(const struct node_service *);

/* Returns NULL if the gateway may listen on "ADDRESS:PORT", or a reason. */
typedef const char *gateway_refusal_fn(const char *address, void *arg);
/*
 * Encodes an upstream for each port on each of the gateway's addresses.  The
 * caller frees upstreams->p.
 */
void gateway_upstreams(const struct node_service *,
    const struct ingress_ports *, gateway_refusal_fn *, void *arg,
    struct bytes *upstreams);

#endif
