/*
 * Usage counts: how many services, instances and nodes a datacenter has, in the
 * form of /v1/operator/usage and Operator.Usage.
 */
#ifndef COMMON_RESPONSE_USAGE_H
#define COMMON_RESPONSE_USAGE_H

#include "common/types/rpc.h"

#define MESH_USAGE(F, T)						\
	F(T, UINT, , api, "api-gateway", 0, NULL)			\
	F(T, UINT, , native, "connect-native", 0, NULL)			\
	F(T, UINT, , proxy, "connect-proxy", 0, NULL)			\
	F(T, UINT, , ingress, "ingress-gateway", 0, NULL)		\
	F(T, UINT, , mesh, "mesh-gateway", 0, NULL)			\
	F(T, UINT, , terminating, "terminating-gateway", 0, NULL)
SCHEMA_DECLARE(mesh_usage, MESH_USAGE)

#define SERVICE_USAGE(F, T)						\
	F(T, UINT, , services, "Services", 0, NULL)			\
	F(T, UINT, , instances, "ServiceInstances", 0, NULL)		\
	F(T, STRUCT, mesh_usage, mesh, "ConnectServiceInstances", 0, NULL) \
	F(T, UINT, , billable, "BillableServiceInstances", 0, NULL)	\
	F(T, UINT, , nodes, "Nodes", 0, NULL)
SCHEMA_DECLARE(service_usage, SERVICE_USAGE)

#define INDEXED_USAGE(F, T)						\
	F(T, MAP, service_usage, usage, "Usage", 0, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(indexed_usage, INDEXED_USAGE)

/* Start with a zeroed struct. */
struct usage_count {
	struct service_usage usage;
	struct { const char **item; size_t n; bool set; } names;
};

/* Counts an instance, which must last until usage_count_finish(). */
void usage_count_add(struct usage_count *, const struct node_service *);
/* Frees the count's memory.  The result owns none. */
void usage_count_finish(struct usage_count *, size_t nodes,
    struct service_usage *);

#endif
