/*
 * Discovery chains: the request and the response of DiscoveryChain.Get.
 * disco's servers return resolvers and at most one splitter.  Consul's also
 * return routers.
 */
#ifndef COMMON_TYPES_CHAIN_H
#define COMMON_TYPES_CHAIN_H

#include "common/types/config_entry.h"

/* The body of a POST request. */
#define CHAIN_OVERRIDES(F, T)						\
	F(T, STRUCT, mesh_gateway, gateway, "OverrideMeshGateway", 0,	\
	    "override_mesh_gateway")					\
	F(T, STR, , protocol, "OverrideProtocol", 0, "override_protocol") \
	F(T, DUR, , timeout, "OverrideConnectTimeout", 0,		\
	    "override_connect_timeout")
SCHEMA_DECLARE(chain_overrides, CHAIN_OVERRIDES)

#define CHAIN_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , compile_dc, "EvaluateInDatacenter", 0, NULL)	\
	/* Consul sends this from 1.11, but it can be empty. */		\
	F(T, ANY, , compile_partition, "EvaluateInPartition", S_OPT, NULL) \
	/* Of a router, the caller needs only the catch-all route. */	\
	F(T, BOOL, , catch_all, "DiscoCatchAll", S_OPT, NULL)		\
	CHAIN_OVERRIDES(F, T)						\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(chain_request, CHAIN_REQUEST)

/* The IDs of the targets, in the order in which they are tried. */
#define CHAIN_FAILOVER(F, T)						\
	F(T, STRS, , targets, "Targets", S_OMIT, NULL)			\
	LATER_FIELD(F, T, ANY, policy, "Policy")			\
	LATER_FIELD(F, T, STRS, regions, "Regions")
SCHEMA_DECLARE(chain_failover, CHAIN_FAILOVER)

#define CHAIN_RESOLVER(F, T)						\
	F(T, DUR, , timeout, "ConnectTimeout", S_OMIT|S_DURTEXT, NULL)	\
	F(T, BOOL, , is_default, "Default", S_OMIT, NULL)		\
	F(T, STR, , target, "Target", S_OMIT, NULL)			\
	F(T, PTR, chain_failover, failover, "Failover", S_OMIT, NULL)
SCHEMA_DECLARE(chain_resolver, CHAIN_RESOLVER)

#define CHAIN_ROUTE(F, T)						\
	F(T, PTR, entry_route, definition, "Definition", S_OMIT, NULL)	\
	F(T, STR, , next, "NextNode", S_OMIT, NULL)
SCHEMA_DECLARE(chain_route, CHAIN_ROUTE)

/* The weight is in percent. */
#define CHAIN_SPLIT(F, T)						\
	LATER_FIELD(F, T, ANY, definition, "Definition")		\
	F(T, DOUBLE, , weight, "Weight", S_OMIT, NULL)			\
	F(T, STR, , next, "NextNode", S_OMIT, NULL)
SCHEMA_DECLARE(chain_split, CHAIN_SPLIT)

#define CHAIN_NODE(F, T)						\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, LIST, chain_route, routes, "Routes", S_OMIT, NULL)		\
	F(T, LIST, chain_split, splits, "Splits", S_OMIT, NULL)		\
	F(T, PTR, chain_resolver, resolver, "Resolver", S_OMIT, NULL)	\
	F(T, PTR, entry_balancer, balancer, "LoadBalancer", S_OMIT|S_OPT, NULL)
SCHEMA_DECLARE(chain_node, CHAIN_NODE)

#define CHAIN_TARGET(F, T)						\
	F(T, STR, , id, "ID", S_OMIT, NULL)				\
	ENTRY_SERVICE(F, T)						\
	F(T, STR, , partition, "Partition", S_OPT|S_NOJSON, NULL)	\
	F(T, STR, , datacenter, "Datacenter", S_OMIT, NULL)		\
	F(T, STRUCT, mesh_gateway, gateway, "MeshGateway", 0, NULL)	\
	F(T, STRUCT, entry_subset, selection, "Subset", 0, NULL)	\
	F(T, BOOL, , external, "External", S_OMIT, NULL)		\
	F(T, DUR, , timeout, "ConnectTimeout", S_OMIT|S_OPT|S_DURTEXT, NULL) \
	F(T, STR, , sni, "SNI", S_OMIT, NULL)				\
	F(T, STR, , name, "Name", S_OMIT, NULL)
SCHEMA_DECLARE(chain_target, CHAIN_TARGET)

/*
 * Returns the ID that a target has in Consul 1.8, or the later one with a
 * partition.  The caller frees it.
 */
char *chain_target_id(const struct chain_target *, bool with_partition);

#define CHAIN(F, T)							\
	F(T, STR, , service, "ServiceName", 0, NULL)			\
	F(T, STR, , ns, "Namespace", 0, NULL)				\
	F(T, STR, , partition, "Partition", S_OPT|S_NOJSON, NULL)	\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , hash, "CustomizationHash", S_OMIT, NULL)		\
	LATER_FIELD(F, T, BOOL, is_default, "Default")			\
	F(T, STR, , protocol, "Protocol", S_OMIT, NULL)			\
	F(T, STRMAP, , meta, "ServiceMeta",				\
	    S_OPT|S_OMIT|S_NOJSON|S_SINCE(12), NULL)			\
	F(T, STR, , start, "StartNode", S_OMIT, NULL)			\
	F(T, MAP, chain_node, nodes, "Nodes", S_OMIT, NULL)		\
	F(T, MAP, chain_target, targets, "Targets", S_OMIT, NULL)
SCHEMA_DECLARE(chain, CHAIN)

/* Gives a chain that is one resolver the form of CONSUL_CHAIN_FORM. */
void chain_modernize(struct chain *);

#define CHAIN_RESPONSE(F, T)						\
	F(T, STRUCT, chain, chain, "Chain", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(chain_response, CHAIN_RESPONSE)

#endif
