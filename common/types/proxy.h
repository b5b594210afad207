/*
 * What the Upstreams of a proxy and its Expose.Paths are lists of, in the form
 * that Consul's agents give them (common/model/proxy.h).  struct proxy_config keeps
 * them as they came: registered by newer agents they say more.
 */
#ifndef COMMON_TYPES_PROXY_H
#define COMMON_TYPES_PROXY_H

#include "common/schema/schema.h"
#include "common/types/config_entry.h"

#define EXPOSE_PATH(F, T)						\
	F(T, INT, , listener_port, "ListenerPort", S_OPT, "listener_port") \
	F(T, STR, , path, "Path", S_OPT, NULL)				\
	F(T, INT, , local_path_port, "LocalPathPort", S_OPT,		\
	    "local_path_port")						\
	F(T, STR, , protocol, "Protocol", S_OPT, NULL)			\
	F(T, BOOL, , parsed_from_check, "ParsedFromCheck", 0,		\
	    "parsed_from_check")
SCHEMA_DECLARE(expose_path, EXPOSE_PATH)

/*
 * The path of an exposed check.  Callers are the addresses of the agent, and
 * Headers are the names of the check's fields that the proxy must not remove.
 */
#define CHECK_PATH(F, T)						\
	EXPOSE_PATH(F, T)						\
	F(T, STRS, , headers, "Headers", S_OPT, NULL)			\
	F(T, STRS, , callers, "Callers", 0, NULL)
SCHEMA_DECLARE(check_path, CHECK_PATH)

/* Here, unlike in a proxy itself, an empty one is left out. */
#define UPSTREAM_GATEWAY(F, T)						\
	F(T, STR, , mode, "Mode", S_OPT, NULL)
SCHEMA_DECLARE(upstream_gateway, UPSTREAM_GATEWAY)

#define PROXY_UPSTREAM(F, T)						\
	F(T, STR, , destination_type, "DestinationType", S_OPT,		\
	    "destination_type")						\
	F(T, STR, , destination_namespace, "DestinationNamespace",	\
	    S_OPT, "destination_namespace")				\
	F(T, STR, , destination_partition, "DestinationPartition",	\
	    S_OPT, "destination_partition")				\
	F(T, STR, , destination_peer, "DestinationPeer", S_OPT,		\
	    "destination_peer")						\
	F(T, STR, , destination_name, "DestinationName", 0,		\
	    "destination_name")						\
	F(T, STR, , destination_port, "DestinationPort", S_OPT,		\
	    "destination_port")						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , local_bind_address, "LocalBindAddress", S_OPT,	\
	    "local_bind_address")					\
	F(T, INT, , local_bind_port, "LocalBindPort", 0,		\
	    "local_bind_port")						\
	F(T, STR, , local_bind_socket_path, "LocalBindSocketPath",	\
	    S_OPT, "local_bind_socket_path")				\
	F(T, STR, , local_bind_socket_mode, "LocalBindSocketMode",	\
	    S_OPT, "local_bind_socket_mode")				\
	F(T, BOOL, , centrally_configured, "CentrallyConfigured",	\
	    S_OPT, NULL)						\
	F(T, ANY, , config, "Config", S_OPT, NULL)			\
	F(T, STRUCT, upstream_gateway, mesh_gateway, "MeshGateway", 0,	\
	    "mesh_gateway")
SCHEMA_DECLARE(proxy_upstream, PROXY_UPSTREAM)

/* The response to a resolve_query, as far as an agent uses it. */
#define DEFAULTS_UPSTREAM(F, T)						\
	F(T, STRUCT, resolve_id, upstream, "Upstream", 0, NULL)	\
	F(T, ANY, , config, "Config", 0, NULL)
SCHEMA_DECLARE(defaults_upstream, DEFAULTS_UPSTREAM)
#define DEFAULTS_RESPONSE(F, T)						\
	F(T, ANY, , config, "ProxyConfig", 0, NULL)			\
	F(T, LIST, defaults_upstream, upstreams, "UpstreamIDConfigs", 0, NULL) \
	F(T, STRUCT, mesh_gateway, mesh_gateway, "MeshGateway", 0, NULL) \
	F(T, STRUCT, expose, expose, "Expose", 0, NULL)			\
	F(T, BOOL, , expose_active, "DiscoExposeActive", S_OPT, NULL)	\
	F(T, PTR, ingress_ports, ingress, "DiscoIngress", S_OPT, NULL)	\
	F(T, STR, , mode, "Mode", 0, NULL)				\
	F(T, STRUCT, transparent_proxy, transparent, "TransparentProxy", \
	    S_OPT, NULL)						\
	QUERY_META(F, T)
SCHEMA_DECLARE(defaults_response, DEFAULTS_RESPONSE)

#endif
