/*
 * Configuration entries, and the requests of the ConfigEntry methods.
 * common/entries/config_entry.h has the kinds and their encodings.
 */
#ifndef COMMON_TYPES_CONFIG_ENTRY_H
#define COMMON_TYPES_CONFIG_ENTRY_H

#include "common/types/intention.h"

/* ---- service-defaults and proxy-defaults ---- */

#define ENTRY_PATH(F, T)						\
	F(T, INT, , listener_port, "ListenerPort", S_OMIT, NULL)	\
	F(T, STR, , path, "Path", S_OMIT, NULL)				\
	F(T, INT, , local_path_port, "LocalPathPort", S_OMIT, NULL)	\
	F(T, STR, , protocol, "Protocol", S_OMIT, NULL)			\
	F(T, BOOL, , parsed_from_check, "ParsedFromCheck", S_OMIT, NULL)
SCHEMA_DECLARE(entry_path, ENTRY_PATH)

/* The leader sets DiscoActive if disco's proxies may act on the others. */
#define ENTRY_EXPOSE(F, T)						\
	F(T, BOOL, , checks, "Checks", S_OMIT, NULL)			\
	F(T, LIST, entry_path, paths, "Paths", S_OMIT, NULL)		\
	F(T, BOOL, , active, "DiscoActive", S_OPT|S_NOJSON, NULL)
SCHEMA_DECLARE(entry_expose, ENTRY_EXPOSE)

#define ENTRY_LIMITS(F, T)						\
	F(T, UINT, , connections, "MaxConnections", S_OMIT|S_OPT, NULL)	\
	F(T, UINT, , pending, "MaxPendingRequests", S_OMIT|S_OPT, NULL)	\
	F(T, UINT, , concurrent, "MaxConcurrentRequests", S_OMIT|S_OPT, NULL)
SCHEMA_DECLARE(entry_limits, ENTRY_LIMITS)

#define ENTRY_PASSIVE(F, T)						\
	F(T, DUR, , interval, "Interval", S_OMIT, NULL)			\
	F(T, UINT, , max_failures, "MaxFailures", S_OMIT, NULL)		\
	LATER_FIELD(F, T, ANY, enforcing, "EnforcingConsecutive5xx")	\
	LATER_FIELD(F, T, ANY, ejected, "MaxEjectionPercent")		\
	LATER_FIELD(F, T, DUR, ejection_time, "BaseEjectionTime")	\
	LATER_FIELD(F, T, ANY, enforcing_gateway,			\
	    "EnforcingConsecutiveGatewayFailure")			\
	LATER_FIELD(F, T, ANY, errors, "Consecutive5xx")		\
	LATER_FIELD(F, T, ANY, gateway_errors, "ConsecutiveGatewayFailure") \
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_passive, ENTRY_PASSIVE)

#define ENTRY_UPSTREAM(F, T)						\
	F(T, STR, , name, "Name", S_OMIT, NULL)				\
	F(T, STR, , peer, "Peer", S_OMIT|S_OPT, NULL)			\
	F(T, STR, , listener_json, "EnvoyListenerJSON", S_OMIT, NULL)	\
	F(T, STR, , cluster_json, "EnvoyClusterJSON", S_OMIT, NULL)	\
	F(T, STR, , protocol, "Protocol", S_OMIT, NULL)			\
	F(T, INT, , timeout_ms, "ConnectTimeoutMs", S_OMIT, NULL)	\
	F(T, PTR, entry_limits, limits, "Limits", S_OMIT, NULL)		\
	F(T, PTR, entry_passive, passive, "PassiveHealthCheck", S_OMIT, NULL) \
	F(T, STRUCT, mesh_gateway, gateway, "MeshGateway", 0, NULL)	\
	LATER_FIELD(F, T, STR, balance, "BalanceOutboundConnections")	\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_upstream, ENTRY_UPSTREAM)

#define ENTRY_UPSTREAMS(F, T)						\
	F(T, LIST, entry_upstream, overrides, "Overrides", S_OMIT, NULL) \
	F(T, PTR, entry_upstream, defaults, "Defaults", S_OMIT, NULL)
SCHEMA_DECLARE(entry_upstreams, ENTRY_UPSTREAMS)

/* ---- routers, splitters and resolvers ---- */

#define ENTRY_SERVICE(F, T)						\
	F(T, STR, , service, "Service", S_OMIT, NULL)			\
	F(T, STR, , subset, "ServiceSubset", S_OMIT, NULL)		\
	F(T, STR, , ns, "Namespace", S_OMIT, NULL)

/* Versions before 0.7 store and return it as an unknown field. */
#define ENTRY_PARTITION(F, T)						\
	F(T, STR, , partition, "Partition", S_OMIT|S_OPT|S_LENIENT, NULL)

#define ENTRY_HEADERS(F, T)						\
	LATER_FIELD(F, T, ANY, request_headers, "RequestHeaders")	\
	LATER_FIELD(F, T, ANY, response_headers, "ResponseHeaders")

#define ENTRY_MATCH(F, T)						\
	F(T, PTR, request_match, http, "HTTP", S_OMIT, NULL)
SCHEMA_DECLARE(entry_match, ENTRY_MATCH)

#define ENTRY_DESTINATION(F, T)						\
	F(T, DUR, , timeout, "RequestTimeout", S_OMIT|S_DURTEXT, NULL)	\
	ENTRY_SERVICE(F, T)						\
	ENTRY_PARTITION(F, T)						\
	F(T, STR, , prefix_rewrite, "PrefixRewrite", S_OMIT, NULL)	\
	F(T, UINT, , retries, "NumRetries", S_OMIT, NULL)		\
	F(T, BOOL, , retry_connect, "RetryOnConnectFailure", S_OMIT, NULL) \
	F(T, ANY, , retry_codes, "RetryOnStatusCodes", S_OMIT, NULL)	\
	F(T, DUR, , idle, "IdleTimeout", S_OMIT|S_OPT|S_DURTEXT, NULL)	\
	LATER_FIELD(F, T, STRS, retry_on, "RetryOn")			\
	ENTRY_HEADERS(F, T)						\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_destination, ENTRY_DESTINATION)

#define ENTRY_ROUTE(F, T)						\
	F(T, PTR, entry_match, match, "Match", S_OMIT, NULL)		\
	F(T, PTR, entry_destination, to, "Destination", S_OMIT, NULL)
SCHEMA_DECLARE(entry_route, ENTRY_ROUTE)

#define ENTRY_SPLIT(F, T)						\
	F(T, DOUBLE, , weight, "Weight", 0, NULL)			\
	ENTRY_SERVICE(F, T)						\
	ENTRY_PARTITION(F, T)						\
	ENTRY_HEADERS(F, T)						\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_split, ENTRY_SPLIT)

#define ENTRY_SUBSET(F, T)						\
	F(T, STR, , filter, "Filter", S_OMIT, NULL)			\
	F(T, BOOL, , only_passing, "OnlyPassing", S_OMIT, NULL)
SCHEMA_DECLARE(entry_subset, ENTRY_SUBSET)

#define ENTRY_REDIRECT(F, T)						\
	ENTRY_SERVICE(F, T)						\
	ENTRY_PARTITION(F, T)						\
	F(T, STR, , datacenter, "Datacenter", S_OMIT, NULL)		\
	LATER_FIELD(F, T, STR, peer, "Peer")				\
	LATER_FIELD(F, T, STR, group, "SamenessGroup")			\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_redirect, ENTRY_REDIRECT)

#define ENTRY_FAILOVER(F, T)						\
	ENTRY_SERVICE(F, T)						\
	F(T, STRS, , datacenters, "Datacenters", S_OMIT, NULL)		\
	LATER_FIELD(F, T, ANY, targets, "Targets")			\
	LATER_FIELD(F, T, ANY, policy, "Policy")			\
	LATER_FIELD(F, T, STR, group, "SamenessGroup")			\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_failover, ENTRY_FAILOVER)

#define ENTRY_RING(F, T)						\
	F(T, UINT, , minimum, "MinimumRingSize", S_OMIT, NULL)		\
	F(T, UINT, , maximum, "MaximumRingSize", S_OMIT, NULL)
SCHEMA_DECLARE(entry_ring, ENTRY_RING)

#define ENTRY_LEAST(F, T)						\
	F(T, UINT, , choices, "ChoiceCount", S_OMIT, NULL)
SCHEMA_DECLARE(entry_least, ENTRY_LEAST)

#define ENTRY_COOKIE(F, T)						\
	F(T, BOOL, , session, "Session", S_OMIT, NULL)			\
	F(T, DUR, , ttl, "TTL", S_OMIT, NULL)				\
	F(T, STR, , path, "Path", S_OMIT, NULL)
SCHEMA_DECLARE(entry_cookie, ENTRY_COOKIE)

#define ENTRY_HASH(F, T)						\
	F(T, STR, , field, "Field", S_OMIT, NULL)			\
	F(T, STR, , value, "FieldValue", S_OMIT, NULL)			\
	F(T, PTR, entry_cookie, cookie, "CookieConfig", S_OMIT, NULL)	\
	F(T, BOOL, , source_ip, "SourceIP", S_OMIT, NULL)		\
	F(T, BOOL, , terminal, "Terminal", S_OMIT, NULL)
SCHEMA_DECLARE(entry_hash, ENTRY_HASH)

#define ENTRY_BALANCER(F, T)						\
	F(T, STR, , policy, "Policy", S_OMIT, NULL)			\
	F(T, PTR, entry_ring, ring, "RingHashConfig", S_OMIT, NULL)	\
	F(T, PTR, entry_least, least, "LeastRequestConfig", S_OMIT, NULL) \
	F(T, LIST, entry_hash, hashes, "HashPolicies", S_OMIT, NULL)
SCHEMA_DECLARE(entry_balancer, ENTRY_BALANCER)

/* ---- gateways and the mesh ---- */

#define ENTRY_TLS(F, T)							\
	F(T, BOOL, , enabled, "Enabled", 0, NULL)			\
	LATER_FIELD(F, T, ANY, sds, "SDS")				\
	LATER_FIELD(F, T, STR, min_version, "TLSMinVersion")		\
	LATER_FIELD(F, T, STR, max_version, "TLSMaxVersion")		\
	LATER_FIELD(F, T, STRS, ciphers, "CipherSuites")		\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_tls, ENTRY_TLS)

#define INGRESS_LIMITS(F, T, flags)					\
	F(T, UINT, , connections, "MaxConnections", flags, NULL)	\
	F(T, UINT, , pending, "MaxPendingRequests", flags, NULL)	\
	F(T, UINT, , concurrent, "MaxConcurrentRequests", flags, NULL)	\
	F(T, PTR, entry_passive, passive, "PassiveHealthCheck",		\
	    S_OMIT|S_OPT, NULL)

#define ENTRY_INGRESS_DEFAULTS(F, T)					\
	INGRESS_LIMITS(F, T, 0)						\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_ingress_defaults, ENTRY_INGRESS_DEFAULTS)

#define ENTRY_INGRESS(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STRS, , hosts, "Hosts", 0, NULL)				\
	F(T, STRMAP, , meta, "Meta", S_OMIT, NULL)			\
	LATER_FIELD(F, T, ANY, tls, "TLS")				\
	ENTRY_HEADERS(F, T)						\
	INGRESS_LIMITS(F, T, S_OMIT|S_OPT)				\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_ingress, ENTRY_INGRESS)

#define ENTRY_LISTENER(F, T)						\
	F(T, INT, , port, "Port", 0, NULL)				\
	F(T, STR, , protocol, "Protocol", 0, NULL)			\
	F(T, LIST, entry_ingress, services, "Services", 0, NULL)	\
	F(T, PTR, entry_tls, tls, "TLS", S_OMIT|S_OPT, NULL)		\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_listener, ENTRY_LISTENER)

/*
 * What a gateway does on a port.  Refusal says why it does not listen there.
 * Servers of 1.2 also send Routed, with a Refusal that must be ignored.
 */
#define INGRESS_PORT(F, T)						\
	F(T, INT, , port, "Port", 0, NULL)				\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, STR, , protocol, "Protocol", S_OPT, NULL)			\
	F(T, UINT, , max_conns, "MaxConnections", S_OPT, NULL)		\
	F(T, BOOL, , routed, "Routed", S_OPT, NULL)			\
	F(T, STR, , refusal, "Refusal", S_OPT, NULL)
SCHEMA_DECLARE(ingress_port, INGRESS_PORT)
#define INGRESS_PORTS(F, T)						\
	F(T, LIST, ingress_port, ports, "Ports", 0, NULL)
SCHEMA_DECLARE(ingress_ports, INGRESS_PORTS)

#define ENTRY_LINKED(F, T)						\
	F(T, STR, , name, "Name", S_OMIT, NULL)				\
	F(T, STR, , ca_file, "CAFile", S_OMIT, NULL)			\
	F(T, STR, , cert_file, "CertFile", S_OMIT, NULL)		\
	F(T, STR, , key_file, "KeyFile", S_OMIT, NULL)			\
	F(T, STR, , sni, "SNI", S_OMIT, NULL)				\
	LATER_FIELD(F, T, BOOL, keep_host, "DisableAutoHostRewrite")	\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_linked, ENTRY_LINKED)

#define ENTRY_MESH_PROXY(F, T)						\
	F(T, BOOL, , mesh_only, "MeshDestinationsOnly", 0, NULL)
SCHEMA_DECLARE(entry_mesh_proxy, ENTRY_MESH_PROXY)

/* ---- service-intentions ---- */

/*
 * The Legacy fields are set while the intention is managed by its ID.  One from
 * Consul 1.8 has its own indexes and hash until its entry is written.
 */
#define ENTRY_SOURCE(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , peer, "Peer", S_OMIT|S_OPT, NULL)			\
	F(T, STR, , group, "SamenessGroup", S_OMIT|S_OPT, NULL)		\
	F(T, STR, , action, "Action", S_OMIT, NULL)			\
	F(T, LIST, http_permission, permissions, "Permissions", S_OMIT, NULL) \
	F(T, INT, , precedence, "Precedence", 0, NULL)			\
	F(T, STR, , id, "LegacyID", S_OMIT, NULL)			\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , description, "Description", S_OMIT, NULL)		\
	F(T, STRMAP, , meta, "LegacyMeta", S_OMIT, NULL)		\
	F(T, TIME, , created, "LegacyCreateTime", S_OMIT|S_OPT, NULL)	\
	F(T, TIME, , updated, "LegacyUpdateTime", S_OMIT|S_OPT, NULL)	\
	F(T, UINT, , create_index, "", S_NOWIRE|S_NOJSON, NULL)		\
	F(T, UINT, , modify_index, "", S_NOWIRE|S_NOJSON, NULL)		\
	F(T, BYTES, , hash, "", S_NOWIRE|S_NOJSON, NULL)		\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(entry_source, ENTRY_SOURCE)

/* A change of one source, which is named by its ID if that is set. */
#define SOURCE_MUTATION(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STRUCT, service_name, destination, "Destination", 0, NULL)	\
	F(T, STRUCT, service_name, source, "Source", 0, NULL)		\
	F(T, STRUCT, entry_source, value, "Value", 0, NULL)
SCHEMA_DECLARE(source_mutation, SOURCE_MUTATION)

/* ---- the fields of each kind ---- */

#define ENTRY_HEAD(F, T)						\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)

/* Later versions of Consul do not replicate an entry whose hash is the same. */
#define ENTRY_TAIL(F, T)						\
	F(T, STRMAP, , meta, "Meta", S_OMIT, NULL)			\
	LATER_FIELD(F, T, UINT, hash, "Hash")				\
	RAFT_INDEX(F, T)						\
	NEWER_FIELDS(F, T)

#define OF_PROXY(F, T)							\
	F(T, STR, , mode, "Mode", S_OMIT, NULL)				\
	F(T, STRUCT, transparent_proxy, transparent, "TransparentProxy", \
	    0, NULL)							\
	F(T, STRUCT, mesh_gateway, gateway, "MeshGateway", 0, NULL)	\
	F(T, STRUCT, entry_expose, expose, "Expose", 0, NULL)

#define OF_PROTOCOL(F, T)						\
	F(T, STR, , protocol, "Protocol", 0, NULL)

#define OF_SERVICE(F, T)						\
	F(T, STR, , external_sni, "ExternalSNI", S_OMIT, NULL)		\
	F(T, PTR, entry_upstreams, upstreams, "UpstreamConfig", S_OMIT, NULL)

#define OF_GLOBAL(F, T)							\
	F(T, ANY, , config, "Config", 0, NULL)

/* The settings of both kinds of defaults, and of each, that are for Envoy. */
#define OF_ENVOY(F, T)							\
	LATER_FIELD(F, T, STR, tls_mode, "MutualTLSMode")		\
	LATER_FIELD(F, T, ANY, extensions, "EnvoyExtensions")

#define OF_ENVOY_SERVICE(F, T)						\
	LATER_FIELD(F, T, ANY, destination, "Destination")		\
	LATER_FIELD(F, T, INT, max_inbound, "MaxInboundConnections")	\
	LATER_FIELD(F, T, INT, connect_ms, "LocalConnectTimeoutMs")	\
	LATER_FIELD(F, T, INT, request_ms, "LocalRequestTimeoutMs")	\
	LATER_FIELD(F, T, STR, balance, "BalanceInboundConnections")	\
	LATER_FIELD(F, T, ANY, rate_limits, "RateLimits")		\
	LATER_FIELD(F, T, ANY, max_headers, "MaxRequestHeadersKB")

#define OF_ENVOY_GLOBAL(F, T)						\
	LATER_FIELD(F, T, ANY, access_logs, "AccessLogs")		\
	LATER_FIELD(F, T, ANY, failover_policy, "FailoverPolicy")

#define OF_LOCALITY(F, T)						\
	LATER_FIELD(F, T, ANY, locality, "PrioritizeByLocality")

#define OF_ROUTER(F, T)							\
	F(T, LIST, entry_route, routes, "Routes", 0, NULL)

#define OF_SPLITTER(F, T)						\
	F(T, LIST, entry_split, splits, "Splits", 0, NULL)

#define OF_RESOLVER(F, T)						\
	F(T, STR, , default_subset, "DefaultSubset", S_OMIT, NULL)	\
	F(T, MAP, entry_subset, subsets, "Subsets", S_OMIT, NULL)	\
	F(T, PTR, entry_redirect, redirect, "Redirect", S_OMIT, NULL)	\
	F(T, MAP, entry_failover, failover, "Failover", S_OMIT, NULL)	\
	OF_BALANCER(F, T)

#define OF_BALANCER(F, T)						\
	F(T, PTR, entry_balancer, balancer, "LoadBalancer", S_OMIT, NULL)

#define OF_TIMEOUT(F, T)						\
	F(T, DUR, , connect_timeout, "ConnectTimeout",			\
	    S_OMIT|S_DURTEXT, NULL)					\
	OF_REQUEST(F, T)

#define OF_REQUEST(F, T)						\
	F(T, DUR, , request_timeout, "RequestTimeout",			\
	    S_OMIT|S_OPT|S_DURTEXT, NULL)

#define OF_INGRESS(F, T)						\
	F(T, STRUCT, entry_tls, tls, "TLS", 0, NULL)			\
	F(T, LIST, entry_listener, listeners, "Listeners", 0, NULL)	\
	F(T, PTR, entry_ingress_defaults, defaults, "Defaults",		\
	    S_OMIT|S_OPT, NULL)

#define OF_TERMINATING(F, T)						\
	F(T, LIST, entry_linked, linked, "Services", 0, NULL)

#define OF_INTENTIONS(F, T)						\
	F(T, LIST, entry_source, sources, "Sources", 0, NULL)		\
	F(T, ANY, , jwt, "JWT", S_OMIT|S_OPT, NULL)

#define OF_MESH(F, T)							\
	F(T, STRUCT, entry_mesh_proxy, mesh_proxy, "TransparentProxy",	\
	    0, NULL)							\
	LATER_FIELD(F, T, BOOL, permissive,				\
	    "AllowEnablingPermissiveMutualTLS")				\
	LATER_FIELD(F, T, BOOL, validate, "ValidateClusters")		\
	LATER_FIELD(F, T, ANY, mesh_tls, "TLS")				\
	LATER_FIELD(F, T, ANY, http, "HTTP")				\
	LATER_FIELD(F, T, ANY, peering, "Peering")

/*
 * An entry of any kind.  This schema is for copying, comparing and clearing.
 * Each kind has another one, with its own fields only, for encoding.
 */
#define CONFIG_ENTRY(F, T)						\
	ENTRY_HEAD(F, T)						\
	OF_PROXY(F, T)							\
	OF_PROTOCOL(F, T)						\
	OF_SERVICE(F, T)						\
	OF_GLOBAL(F, T)							\
	OF_ENVOY(F, T)							\
	OF_ENVOY_SERVICE(F, T)						\
	OF_ENVOY_GLOBAL(F, T)						\
	OF_LOCALITY(F, T)						\
	OF_ROUTER(F, T)							\
	OF_SPLITTER(F, T)						\
	OF_RESOLVER(F, T)						\
	OF_TIMEOUT(F, T)						\
	OF_INGRESS(F, T)						\
	OF_TERMINATING(F, T)						\
	OF_INTENTIONS(F, T)						\
	OF_MESH(F, T)							\
	ENTRY_TAIL(F, T)
SCHEMA_DECLARE(config_entry, CONFIG_ENTRY)

/* ---- requests ---- */

/* Get, List and ListAll.  Only ListAll has Kinds. */
#define CONFIG_QUERY(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STRS, , kinds, "Kinds", S_OPT, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(config_query, CONFIG_QUERY)

/* Apply and Delete, as they are inside a node; see config_write_wrap(). */
#define CONFIG_WRITE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, ANY, , entry, "Entry", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(config_write, CONFIG_WRITE)

#define RESOLVE_ID(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)
SCHEMA_DECLARE(resolve_id, RESOLVE_ID)

#define RESOLVE_NAME(F, T)						\
	F(T, STRUCT, service_name, service, "ServiceName", 0, NULL)	\
	F(T, STR, , peer, "Peer", 0, NULL)
SCHEMA_DECLARE(resolve_name, RESOLVE_NAME)

/* ResolveServiceConfig.  Agents of each version use one of the lists. */
#define RESOLVE_QUERY(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , mode, "Mode", 0, NULL)				\
	F(T, STRUCT, mesh_gateway, gateway, "MeshGateway", 0, NULL)	\
	F(T, STRS, , upstreams, "Upstreams", 0, NULL)			\
	F(T, LIST, resolve_id, ids, "UpstreamIDs", 0, NULL)		\
	F(T, LIST, resolve_name, names, "UpstreamServiceNames", S_OPT, NULL) \
	/* Name is an ingress gateway, whose listeners are wanted. */	\
	F(T, BOOL, , ingress, "DiscoIngress", S_OPT, NULL)		\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(resolve_query, RESOLVE_QUERY)

#endif
