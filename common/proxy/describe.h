/*
 * Translation of the catalog's structs into a sidecar's.  Pure.
 */
#ifndef COMMON_PROXY_DESCRIBE_H
#define COMMON_PROXY_DESCRIBE_H

#include "common/types/rpc.h"
#include "common/types/chain.h"
#include "common/types/connect.h"
#include "common/types/sidecar.h"

#define SIDECAR_HANDSHAKE_MS	10000
#define SIDECAR_TARGET_MS	5000
#define SIDECAR_UPSTREAM_MS	10000
#define SIDECAR_TIMEOUT_MAX_MS	3600000
#define SIDECAR_IDLE_MS		600000
#define SIDECAR_OUTBOUND_PORT	15001
#define SIDECAR_EXPOSED_MAX	256
#define SIDECAR_UPSTREAMS_MAX	256	/* each takes a descriptor and a list */

struct json;

/* Returns "ADDRESS:PORT", which the caller frees, or NULL if it is invalid. */
char *literal_address(const char *host, int64_t port);
/* Returns true if a Config has that key set to true, or to "true". */
bool sidecar_config_flag(const struct json *config, const char *key);

/* Returns true if the service has an ID of the form that Nomad uses. */
bool service_is_from_nomad(const struct node_service *);
/* Returns true if the service is a proxy that Nomad has not registered. */
bool sidecar_is_outside_nomad(const struct node_service *);
/*
 * Returns true if the service is a proxy that no other program runs.  Nomad
 * runs its own, and a user marks others with "external" in their Config.
 */
bool sidecar_is_for_proxyd(const struct node_service *);

/* Returns the wildcard address of the same family as the node's address. */
const char *sidecar_any_address(const char *advertised);

/*
 * Fills in the settings of a sidecar from the registration of a proxy; the
 * caller clears it.  The sidecar listens on any_address unless the registration
 * has an address.  A part that cannot be served is left out, and a sentence
 * about it is added to problems.  An ingress gateway has only upstreams; see
 * gateway.h.
 */
void sidecar_describe(const struct node_service *, const char *any_address,
    struct sidecar *, struct strs *problems);
/*
 * Adds the settings of the transparent mode, if the registration has it.  This
 * is only for a proxy that has a network of its own.
 */
void sidecar_describe_transparent(const struct node_service *, struct sidecar *,
    struct strs *problems);

/*
 * Returns NULL if an instance of the target can take connections, or else a
 * static reason.  The caller has applied the target's filter.
 */
const char *sidecar_instance_fault(const struct check_service_node *,
    const struct upstream_target *);

/* The agent that a sidecar runs on. */
struct sidecar_home {
	const char	*node, *datacenter;
};

/*
 * Fills in an instance, apart from its key, if the entry can take connections.
 * Otherwise it does nothing.
 */
void sidecar_describe_instance(const struct check_service_node *,
    const struct upstream_target *, const struct sidecar_home *,
    struct sidecar_instance *);

/* Replaces a target's instances with those that can take connections. */
void sidecar_set_instances(struct upstream_target *,
    const struct check_service_node_vec *, const struct sidecar_home *);

/*
 * Replaces the list with the CA's trust domain and those that its roots were
 * made for.  They differ while a datacenter moves to another trust domain.
 */
void sidecar_peer_domains(const struct ca_roots *, struct strs *);

#endif
