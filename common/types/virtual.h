/*
 * Virtual addresses.  The servers give one in 240.0.0.0/4 to each service of
 * the mesh, and a transparent sidecar finds the service from it.
 */
#ifndef COMMON_TYPES_VIRTUAL_H
#define COMMON_TYPES_VIRTUAL_H

#include "common/types/rpc.h"

/* The range, in host byte order. */
#define VIRTUAL_BASE		0xf0000000U
#define VIRTUAL_MASK		0xf0000000U
/* The key of the address in the TaggedAddresses of an instance. */
#define VIRTUAL_TAG		"consul-virtual"
/* The most destinations that a response lists for a source. */
#define VIRTUAL_ALLOWED_MAX	32

/* Returns true if the service is a proxy in the mode "transparent". */
bool service_is_transparent(const struct node_service *);
/* Removes VIRTUAL_TAG from the service, and returns true if it was there. */
bool service_drop_virtual_tag(struct node_service *);

/*
 * A request has one of Service, Address and Source.  Source selects the
 * services that an intention allows it to call by name.  Caller, beside
 * Address, reports that this service has connected to the address.
 */
#define VIRTUAL_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , service, "Service", S_OPT, NULL)			\
	F(T, STR, , address, "Address", S_OPT, NULL)			\
	F(T, STR, , source, "Source", S_OPT, NULL)			\
	F(T, STR, , caller, "Caller", S_OPT, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(virtual_request, VIRTUAL_REQUEST)

#define VIRTUAL_ADDRESS(F, T)						\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, STR, , address, "Address", 0, NULL)
SCHEMA_DECLARE(virtual_address, VIRTUAL_ADDRESS)

/*
 * Enabled means that the servers assign addresses.  MeshDestinationsOnly is the
 * setting of the mesh entry.
 */
#define VIRTUAL_RESPONSE(F, T)						\
	F(T, LIST, virtual_address, addresses, "Addresses", S_EMPTY, NULL) \
	F(T, BOOL, , enabled, "Enabled", 0, NULL)			\
	F(T, BOOL, , mesh_only, "MeshDestinationsOnly", 0, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(virtual_response, VIRTUAL_RESPONSE)

/* The leader has seen a transparent sidecar of Source call Destination. */
#define VIRTUAL_CALL(F, T)						\
	F(T, STR, , source, "Source", 0, NULL)				\
	F(T, STR, , destination, "Destination", 0, NULL)
SCHEMA_DECLARE(virtual_call, VIRTUAL_CALL)

#define VIRTUAL_CALLS(F, T)						\
	F(T, LIST, virtual_call, calls, "Calls", S_EMPTY, NULL)
SCHEMA_DECLARE(virtual_calls, VIRTUAL_CALLS)

#endif
