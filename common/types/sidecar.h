/*
 * A sidecar is the proxy of one service.  These structs hold everything that
 * the proxy needs to serve it, so that no connection waits for a call.
 * Addresses are literal and have a port, such as "10.0.0.1:21000".
 */
#ifndef COMMON_TYPES_SIDECAR_H
#define COMMON_TYPES_SIDECAR_H

#include "common/schema/schema.h"
#include "common/types/intention.h"

/*
 * A proxy or a native instance.  Key identifies it within a table, and Local
 * means that it is on this node.  Host is the address of another node, and is
 * set only if the instance has a loopback address there.
 */
#define SIDECAR_INSTANCE(F, T)						\
	F(T, BYTES, , key, "Key", 0, NULL)				\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, STR, , host, "Host", 0, NULL)				\
	F(T, UINT, , weight, "Weight", 0, NULL)				\
	F(T, BOOL, , local, "Local", 0, NULL)
SCHEMA_DECLARE(sidecar_instance, SIDECAR_INSTANCE)

/* Frees the instances, and leaves the list nil. */
void sidecar_instances_clear(struct sidecar_instance_vec *);

/*
 * A change of a table that sidecars share, which the first change creates.
 * Table is its number, which is not 0.  A row without an address removes the
 * instance with its key.  Intentions, unless they are nil, replace those of the
 * table, and are in order of precedence.  Last means that no change follows.
 */
#define SIDECAR_ROWS(F, T)						\
	F(T, UINT, , table, "Table", 0, NULL)				\
	F(T, LIST, sidecar_instance, rows, "Rows", 0, NULL)		\
	F(T, LIST, intention, intentions, "Intentions", 0, NULL)	\
	F(T, BOOL, , default_allow, "DefaultAllow", 0, NULL)		\
	F(T, BOOL, , last, "Last", 0, NULL)
SCHEMA_DECLARE(sidecar_rows, SIDECAR_ROWS)

/*
 * The instances of one service that an upstream can use.  They must prove the
 * name Service.  Filter and OnlyPassing select those of a subset.  They are in
 * the table with the number Table, or else in Instances.  Neither is set until
 * they have been read, and Failed means that an attempt to do so has failed.
 * In a sidecar's state, the filter's digest FilterID takes the place of Filter.
 * Unusable counts the instances that were left out of Instances.  A target with
 * a Share begins a split, and gets that many millionths of the connections.
 */
#define UPSTREAM_TARGET(F, T)						\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , subset, "Subset", 0, NULL)				\
	F(T, STR, , filter, "Filter", 0, NULL)				\
	F(T, STR, , filter_id, "FilterID", 0, NULL)			\
	F(T, BOOL, , only_passing, "OnlyPassing", 0, NULL)		\
	F(T, UINT, , share, "Share", S_OPT, NULL)			\
	F(T, BOOL, , failed, "Failed", 0, NULL)				\
	F(T, UINT, , unusable, "Unusable", S_OPT, NULL)			\
	F(T, UINT, , table, "Table", 0, NULL)				\
	F(T, LIST, sidecar_instance, instances, "Instances", 0, NULL)
SCHEMA_DECLARE(upstream_target, UPSTREAM_TARGET)

/* Each target takes a list.  Those after this many are ignored. */
#define UPSTREAM_TARGETS_MAX	16
#define SHARE_PER_PERCENT	10000

/* Returns true if both select the same instances. */
bool upstream_target_same(const struct upstream_target *,
    const struct upstream_target *);
/* Returns the index after the last target of the split that begins at first. */
size_t upstream_split_end(const struct upstream_target_vec *, size_t first);
/* Frees the targets, and leaves the list nil. */
void upstream_targets_clear(struct upstream_target_vec *);

/*
 * Name is that of a service or a prepared query.  Targets are one or more
 * splits, each in the order of failover, and there are none until they are
 * known.  OwnTimeout means that the registration sets the timeout, so that a
 * resolver does not, and OwnProtocol means the same for IsHTTP.  For a virtual
 * upstream, Listen is a virtual address without a port, and Name is empty until
 * the service is known.  Listen can also be the path of a Unix socket, which
 * gets the permissions Mode.
 */
#define SIDECAR_UPSTREAM(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , listen, "Listen", 0, NULL)				\
	F(T, UINT, , mode, "Mode", S_OPT, NULL)				\
	F(T, UINT, , connect_ms, "ConnectTimeoutMs", 0, NULL)		\
	F(T, BOOL, , own_timeout, "OwnTimeout", 0, NULL)		\
	F(T, UINT, , max_conns, "MaxConnections", S_OPT, NULL)		\
	F(T, BOOL, , is_http, "IsHTTP", S_OPT, NULL)			\
	F(T, BOOL, , own_protocol, "OwnProtocol", S_OPT, NULL)		\
	F(T, BOOL, , is_query, "IsQuery", 0, NULL)			\
	F(T, BOOL, , is_virtual, "IsVirtual", S_OPT, NULL)		\
	F(T, BOOL, , prefer_local, "PreferLocal", 0, NULL)		\
	F(T, LIST, upstream_target, targets, "Targets", 0, NULL)
SCHEMA_DECLARE(sidecar_upstream, SIDECAR_UPSTREAM)

/* Returns true if a listener's address is the path of a Unix socket. */
bool sidecar_address_is_file(const char *);

/*
 * Requests for Path that arrive at Listen pass to the application at Target.  If
 * there are Callers, only those addresses and loopback may connect.  Headers
 * names the fields of a check that would otherwise be removed.
 */
#define SIDECAR_EXPOSED(F, T)						\
	F(T, STR, , listen, "Listen", 0, NULL)				\
	F(T, STR, , path, "Path", 0, NULL)				\
	F(T, STR, , target, "Target", 0, NULL)				\
	F(T, BOOL, , http2, "HTTP2", 0, NULL)				\
	F(T, STRS, , headers, "Headers", S_OPT, NULL)			\
	F(T, STRS, , callers, "Callers", 0, NULL)
SCHEMA_DECLARE(sidecar_exposed, SIDECAR_EXPOSED)

/* Which listeners a sidecar has.  Its open connections stay in every phase. */
enum sidecar_phase {
	SIDECAR_SERVING,
	SIDECAR_OUTBOUND_ONLY,	/* none for callers or exposed paths */
	SIDECAR_DRAINING	/* none at all */
};

/*
 * ID is that of the proxy's registration, and Service is the name of the
 * service behind it.  Callers connect to Listen, which is empty if the sidecar
 * only has upstreams, and are relayed to Target.  IntentionTable is the number
 * of a table, or 0 if access to the intentions was denied.  Revoked means that
 * the sidecar's token cannot act for the service; it then has no certificate.
 * A peer's certificate must be of one of the PeerDomains.
 * A transparent sidecar accepts redirected connections at Outbound, and forgets
 * a destination after IdleMs.  MeshOnly closes those to other addresses.
 */
#define SIDECAR(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, STR, , listen, "Listen", 0, NULL)				\
	F(T, STR, , target, "Target", 0, NULL)				\
	F(T, UINT, , handshake_ms, "HandshakeTimeoutMs", 0, NULL)	\
	F(T, UINT, , target_ms, "TargetTimeoutMs", 0, NULL)		\
	/* With 0, the program that runs it has a default. */		\
	F(T, UINT, , drain_ms, "DrainTimeoutMs", S_OPT, NULL)		\
	F(T, UINT, , phase, "Phase", S_OPT, NULL)			\
	/* If the registration has none, the follower reads it. */	\
	F(T, STR, , protocol, "Protocol", S_OPT, NULL)			\
	F(T, UINT, , max_inbound, "MaxInbound", S_OPT, NULL)		\
	F(T, LIST, sidecar_upstream, upstreams, "Upstreams", 0, NULL)	\
	F(T, LIST, sidecar_exposed, exposed, "Exposed", S_OPT, NULL)	\
	/* It may create Unix sockets in a directory that is open to all. */ \
	F(T, BOOL, , trusted, "Trusted", S_OPT, NULL)			\
	F(T, STR, , outbound, "Outbound", S_OPT, NULL)			\
	F(T, UINT, , idle_ms, "IdleMs", S_OPT, NULL)			\
	F(T, BOOL, , mesh_only, "MeshOnly", S_OPT, NULL)		\
	/* Prometheus scrapes this address, and gets these labels. */	\
	F(T, STR, , metrics, "Metrics", S_OPT, NULL)			\
	F(T, STRMAP, , labels, "Labels", S_OPT, NULL)			\
	/* Each names a setting that has no effect. */			\
	F(T, STRS, , notices, "Notices", S_OPT, NULL)			\
	F(T, STR, , cert, "Cert", 0, NULL)				\
	F(T, STR, , key, "Key", S_SECRET|S_NOJSON, NULL)		\
	F(T, TIME, , cert_from, "ValidAfter", 0, NULL)			\
	F(T, TIME, , cert_to, "ValidBefore", 0, NULL)			\
	F(T, STR, , roots, "Roots", 0, NULL)				\
	F(T, STR, , trust_domain, "TrustDomain", 0, NULL)		\
	F(T, STRS, , peer_domains, "PeerDomains", 0, NULL)		\
	F(T, UINT, , intention_table, "IntentionTable", 0, NULL)	\
	/* Only the addresses are new, and the engine keeps the rest. */ \
	F(T, BOOL, , interim, "Interim", S_OPT, NULL)			\
	F(T, BOOL, , revoked, "Revoked", 0, NULL)
SCHEMA_DECLARE(sidecar, SIDECAR)

#define SIDECAR_IDS(F, T)						\
	F(T, STRS, , ids, "IDs", 0, NULL)
SCHEMA_DECLARE(sidecar_ids, SIDECAR_IDS)

/*
 * A listening socket of a sidecar.  Service, Mode and Trusted matter only for a
 * Unix socket.  Error says why it could not be created.
 */
#define SIDECAR_SOCKET(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, UINT, , mode, "Mode", 0, NULL)				\
	F(T, BOOL, , trusted, "Trusted", 0, NULL)			\
	F(T, STR, , error, "Error", 0, NULL)
SCHEMA_DECLARE(sidecar_socket, SIDECAR_SOCKET)

/* These numbers are stored. */
enum port_role {
	PORT_REGISTERED,	/* A service's registration has the address. */
	PORT_PUBLIC,		/* A sidecar accepts its callers there. */
	PORT_UPSTREAM,		/* A sidecar listens there for an upstream. */
	PORT_TARGET,		/* A sidecar connects to its application. */
	PORT_PROBE,		/* A check only connects. */
	PORT_REQUEST,		/* A service's check sends data over TCP. */
	PORT_DATAGRAM,		/* A service's check sends data over UDP. */
	PORT_ROLES
};

/*
 * The facts about one use of a port, to which common/ports/rules.h applies the
 * rules.  catalogd stores them, and sends some of them to checkd.
 */
#define MESH_PORT(F, T)							\
	F(T, STR, , owner, "Owner", 0, NULL)				\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, UINT, , role, "Role", 0, NULL)				\
	/* This is the order of arrival. */				\
	F(T, UINT, , since, "Since", 0, NULL)				\
	/* It may share the port with uses whose Since is below this. */ \
	F(T, UINT, , shared, "Shared", S_OMIT, NULL)			\
	/* proxyd runs the sidecar, or the rules treat it as if it did. */ \
	F(T, BOOL, , proxyd, "Proxyd", S_OMIT, NULL)			\
	/* The registered address includes loopback. */			\
	F(T, BOOL, , local, "Local", S_OMIT, NULL)			\
	/* The address is not one of this host. */			\
	F(T, BOOL, , remote, "Remote", S_OMIT, NULL)			\
	/* On loopback, the registered port counts as a target. */	\
	F(T, BOOL, , guarded, "Guarded", S_OMIT, NULL)			\
	/* It comes from a file, a container or an administrator. */	\
	F(T, BOOL, , trusted, "Trusted", S_OMIT, NULL)			\
	/* Its registration has ended. */				\
	F(T, BOOL, , reserved, "Reserved", S_OMIT, NULL)		\
	/* An older version has let it share the port. */		\
	F(T, BOOL, , inherited, "Inherited", S_OMIT, NULL)		\
	/* Version 0.6.0 has closed it because of a conflict. */	\
	F(T, BOOL, , closed, "Closed", S_OMIT, NULL)			\
	/* It keeps its address even if that needs agent:write. */	\
	F(T, BOOL, , granted, "Granted", S_OMIT, NULL)			\
	/* For a public port, checkd gets the ID of the sidecar. */	\
	F(T, STR, , id, "ID", S_OMIT, NULL)
SCHEMA_DECLARE(mesh_port, MESH_PORT)

#define MESH_PORTS(F, T)						\
	F(T, LIST, mesh_port, ports, "Ports", 0, NULL)
SCHEMA_DECLARE(mesh_ports, MESH_PORTS)

/*
 * The connections of a sidecar to one upstream, which it accepts at Address.
 * Without Upstream, they are those to its application at Address.  Failing means
 * that the cause of LastError persists, and Empty that there is no healthy
 * instance.  Broken means that no connection has worked since that error.
 * ErrorService and ErrorNode are those of the instance that it names, if any.
 * IgnoredLimit is a limit on connections that does not apply, because of HTTP.
 */
#define SIDECAR_PATH(F, T)						\
	F(T, STR, , upstream, "Upstream", 0, NULL)			\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, UINT, , attempts, "Attempts", 0, NULL)			\
	F(T, UINT, , failures, "Failures", 0, NULL)			\
	F(T, BOOL, , failing, "Failing", 0, NULL)			\
	F(T, BOOL, , broken, "Broken", 0, NULL)				\
	F(T, BOOL, , empty, "Empty", 0, NULL)				\
	F(T, UINT, , ignored_limit, "IgnoredLimit", S_OPT|S_OMIT, NULL)	\
	F(T, STR, , last_error, "LastError", 0, NULL)			\
	F(T, STR, , error_service, "ErrorService", S_OPT|S_OMIT, NULL)	\
	F(T, STR, , error_node, "ErrorNode", S_OPT|S_OMIT, NULL)	\
	F(T, TIME, , last_error_at, "LastErrorAt", 0, NULL)
SCHEMA_DECLARE(sidecar_path, SIDECAR_PATH)

/*
 * The connections from one service to a sidecar.  Connections counts those that
 * reached the application, and Failures those that were allowed but did not.
 */
#define SIDECAR_CALLER(F, T)						\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, UINT, , connections, "Connections", 0, NULL)		\
	F(T, UINT, , denied, "Denied", 0, NULL)				\
	F(T, UINT, , failures, "Failures", 0, NULL)			\
	F(T, STR, , last_error, "LastError", 0, NULL)			\
	F(T, TIME, , last_error_at, "LastErrorAt", 0, NULL)
SCHEMA_DECLARE(sidecar_caller, SIDECAR_CALLER)

/* A sidecar's status has at most this many of each. */
#define SIDECAR_CALLERS_MAX	64
#define SIDECAR_REPORT_PATHS_MAX 300

/*
 * What has been observed of a sidecar.  Inbound and Outbound count the
 * connections that were relayed, and Denied those that an intention refused or
 * closed.  LastError is the most recent denial or failure.  Problems lists what
 * keeps the sidecar, or a part of it, from working now.  ProblemServices maps a
 * problem to the service that it is about.  Notices do not affect the traffic.
 * External means that the sidecar is a process of its own.
 */
#define SIDECAR_STATUS(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, STRMAP, , upstreams, "Upstreams", S_EMPTY, NULL)		\
	F(T, STRS, , listening, "Listening", S_EMPTY, NULL)		\
	F(T, UINT, , open, "Open", 0, NULL)				\
	F(T, UINT, , inbound, "Inbound", 0, NULL)			\
	F(T, UINT, , outbound, "Outbound", 0, NULL)			\
	F(T, UINT, , denied, "Denied", 0, NULL)				\
	F(T, UINT, , failures, "Failures", 0, NULL)			\
	F(T, STR, , last_error, "LastError", 0, NULL)			\
	F(T, TIME, , last_error_at, "LastErrorAt", 0, NULL)		\
	F(T, STRS, , problems, "Problems", S_EMPTY, NULL)		\
	F(T, STRMAP, , problem_services, "ProblemServices",		\
	    S_OPT|S_OMIT, NULL)						\
	F(T, STRS, , notices, "Notices", S_EMPTY, NULL)			\
	F(T, LIST, sidecar_path, paths, "Paths", S_EMPTY, NULL)		\
	F(T, LIST, sidecar_caller, callers, "Callers", S_EMPTY, NULL)	\
	F(T, BOOL, , external, "External", S_OMIT, NULL)		\
	F(T, TIME, , cert_from, "ValidAfter", 0, NULL)			\
	F(T, TIME, , cert_to, "ValidBefore", 0, NULL)
SCHEMA_DECLARE(sidecar_status, SIDECAR_STATUS)

/* The totals include sidecars that are gone, so they only grow. */
#define PROXY_STATUS(F, T)						\
	F(T, LIST, sidecar_status, sidecars, "Sidecars", S_EMPTY, NULL)	\
	F(T, UINT, , connections, "Connections", 0, NULL)		\
	F(T, UINT, , denied, "Denied", 0, NULL)				\
	F(T, UINT, , failures, "Failures", 0, NULL)
SCHEMA_DECLARE(proxy_status, PROXY_STATUS)

/* All asks for the external sidecars too. */
#define SIDECARS_REQUEST(F, T)						\
	F(T, BOOL, , all, "All", 0, NULL)
SCHEMA_DECLARE(sidecars_request, SIDECARS_REQUEST)

#endif
