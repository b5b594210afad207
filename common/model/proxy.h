/*
 * The proxy of a Connect service, as a user writes it and as Consul's agents
 * tell their servers.  Consul's servers refuse upstreams whose fields they do
 * not find, and an agent has to see that what they return is what it
 * registered.  Pure.
 */
#ifndef COMMON_MODEL_PROXY_H
#define COMMON_MODEL_PROXY_H

#include <stdbool.h>
#include <stddef.h>

#include "common/types/proxy.h"
#include "common/types/rpc.h"

/*
 * Upstreams and exposed paths get the names and defaults of Consul's fields,
 * and lose those that it does not know.  0, or -1: one of them is no such thing,
 * why says which, and it stays as it was.  It may be done twice.
 */
int proxy_translate(struct proxy_config *, char *why, size_t size);
/* Returns true if an upstream of a translated proxy has a DestinationPort. */
bool proxy_selects_port(const struct proxy_config *);
/*
 * Adds each reason why Consul's servers take no such service.  Lists count once
 * they are translated.  listens: the service has a port or a Unix socket.
 */
void proxy_faults(const char *kind, bool listens, bool native,
    const struct proxy_config *, struct strs *);
/* Do they say the same?  Numbers count by their value, nil is empty. */
bool proxy_same(const struct proxy_config *, const struct proxy_config *);

/* Fills in the request for a translated proxy's central defaults. */
void proxy_defaults_request(const struct proxy_config *,
    struct resolve_query *);
/* Adds the defaults to a translated proxy.  Its own settings win. */
void proxy_merge(struct proxy_config *, const struct defaults_response *);
/*
 * The same for a sidecar that has not opted in, and shares its host's network.
 * It omits Expose, which opens ports without TLS, and the settings that suit
 * only a proxy with a network of its own.
 */
void proxy_merge_for_host(struct proxy_config *,
    const struct defaults_response *);

#endif
