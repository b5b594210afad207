/*
 * Bodies of the methods Agent.*, which catalogd's agent half answers
 * (common/privsep/method.def): this node's own services, checks and events.
 */
#ifndef COMMON_TYPES_AGENT_H
#define COMMON_TYPES_AGENT_H

#include "common/base/duration.h"
#include "common/types/conf.h"
#include "common/types/rpc.h"

/* As agent/services shows it. */
#define AGENT_SERVICE(F, T)						\
	F(T, STR, , kind, "Kind", S_OMIT, NULL)				\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, STRS, , tags, "Tags", S_EMPTY, NULL)			\
	F(T, STRMAP, , meta, "Meta", S_EMPTY, NULL)			\
	F(T, INT, , port, "Port", 0, NULL)				\
	F(T, LIST, service_port, ports, "Ports", S_ADDED, NULL)		\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, STR, , socket_path, "SocketPath", S_ADDED, NULL)		\
	F(T, PTR, locality, locality, "Locality", S_ADDED, NULL)	\
	F(T, MAP, service_address, tagged_addresses, "TaggedAddresses",	\
	    S_OMIT, NULL)						\
	F(T, STRUCT, service_weights, weights, "Weights", 0, NULL)	\
	F(T, BOOL, , enable_tag_override, "EnableTagOverride", 0, NULL)	\
	F(T, STR, , content_hash, "ContentHash",			\
	    S_OMIT|S_NOFILTER, NULL)		\
	F(T, PTR, proxy_config, proxy, "Proxy", S_OMIT, NULL)		\
	F(T, PTR, service_connect, connect, "Connect", S_OMIT, NULL)	\
	F(T, STR, , datacenter, "Datacenter", S_OMIT|S_NOFILTER, NULL)
SCHEMA_DECLARE(agent_service, AGENT_SERVICE)
/*
 * The request of Agent.Services and Agent.Checks.  Rows that do not match are
 * usually left out, but the caller has to apply the filter too.
 */
#define AGENT_LIST_REQUEST(F, T)					\
	F(T, STR, , filter, "Filter", S_OPT, NULL)
SCHEMA_DECLARE(agent_list_request, AGENT_LIST_REQUEST)
#define AGENT_SERVICES(F, T)						\
	F(T, MAP, agent_service, services, "Services", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_services, AGENT_SERVICES)
#define AGENT_CHECKS(F, T)						\
	F(T, MAP, health_check, checks, "Checks", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_checks, AGENT_CHECKS)
/* Agent.Health: the services with that name, or else the one with that ID. */
#define AGENT_HEALTH_REQUEST(F, T)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , id, "ID", 0, NULL)
SCHEMA_DECLARE(agent_health_request, AGENT_HEALTH_REQUEST)
/* The checks are those of these services and of the node. */
#define AGENT_HEALTH(F, T)						\
	AGENT_SERVICES(F, T)						\
	AGENT_CHECKS(F, T)
SCHEMA_DECLARE(agent_health, AGENT_HEALTH)
#define AGENT_WAIT_NS	(300 * NS_PER_S)	/* unless it says how long */
#define AGENT_ID(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, BOOL, , release_ports, "ReleasePorts", S_OPT, NULL)	\
	/* Agent.Service lists the exposed paths that are in effect. */	\
	F(T, BOOL, , exposed, "Exposed", S_OPT, NULL)			\
	/* The proxy's address for metrics if its Config has none. */	\
	F(T, STR, , default_metrics, "DefaultMetrics", S_OPT, NULL)	\
	F(T, STR, , hash, "Hash", S_OPT, NULL) /* Agent.Service: answer	\
				when its ContentHash is another ... */	\
	F(T, DUR, , wait, "Wait", S_OPT, NULL) /* ... or after this */
SCHEMA_DECLARE(agent_id, AGENT_ID)
#define AGENT_REGISTER(F, T)						\
	F(T, STRUCT, service_def, service, "Service", 0, NULL)		\
	F(T, BOOL, , replace_existing_checks, "ReplaceExistingChecks",	\
	    0, NULL)
SCHEMA_DECLARE(agent_register, AGENT_REGISTER)
#define AGENT_UPDATE(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , status, "Status", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)
SCHEMA_DECLARE(agent_update, AGENT_UPDATE)
#define AGENT_MAINTENANCE(F, T)						\
	F(T, STR, , service_id, "ServiceID", 0, NULL) /* "": the node */ \
	F(T, BOOL, , enable, "Enable", 0, NULL)				\
	F(T, STR, , reason, "Reason", 0, NULL)				\
	F(T, DUR, , lasts, "For", S_OPT, NULL) /* 0: until it is ended */ \
	/* The agent ends it later; see catalogd/agent/registry/restart.h. */	\
	F(T, BOOL, , until_healthy, "UntilHealthy", S_OPT, NULL)	\
	/* It comes from the servers; see maintenance.h. */		\
	F(T, BOOL, , requested, "Requested", S_OPT, NULL)
SCHEMA_DECLARE(agent_maintenance, AGENT_MAINTENANCE)

/* Agent.Token: one of the agent's own tokens ("default"), "" takes it away. */
#define AGENT_TOKEN(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(agent_token, AGENT_TOKEN)

/* Checks as their owner sees them: v1/disco/checks.  Durations are ages and
 * distances from now; 0 where there is none. */
#define CHECK_CHANGE(F, T)						\
	F(T, TIME, , at, "At", 0, NULL)					\
	F(T, STR, , status, "Status", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)	/* its beginning */
SCHEMA_DECLARE(check_change, CHECK_CHANGE)
#define AGENT_CHECK_RUN(F, T)						\
	F(T, STR, , id, "CheckID", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, STR, , service_id, "ServiceID", 0, NULL)			\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, STR, , status, "Status", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)				\
	F(T, DUR, , interval, "Interval", S_DURTEXT, NULL)		\
	F(T, DUR, , deregister_after, "DeregisterCriticalServiceAfter",	\
	    S_OMIT|S_DURTEXT, NULL)					\
	F(T, BOOL, , running, "Running", 0, NULL)			\
	F(T, UINT, , runs, "Runs", 0, NULL)				\
	F(T, STR, , found, "LastFound", 0, NULL) /* before thresholds */ \
	F(T, UINT, , in_row, "InRow", 0, NULL)				\
	F(T, DUR, , latency, "Latency", S_DURTEXT, NULL)		\
	F(T, DUR, , ago, "LastRunAgo", S_DURTEXT, NULL)			\
	/* Since the run of LastFound began, or since a TTL's update. */ \
	F(T, DUR, , result_age, "ResultAge", S_DURTEXT, NULL)		\
	F(T, DUR, , next, "NextRunIn", S_DURTEXT, NULL) /* TTL: it expires;
					maintenance: it ends */		\
	F(T, LIST, check_change, changes, "Changes", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_check_run, AGENT_CHECK_RUN)
#define AGENT_CHECK_RUNS(F, T)						\
	F(T, LIST, agent_check_run, checks, "Checks", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_check_runs, AGENT_CHECK_RUNS)
/* What the servers have not taken, and what they said instead: v1/disco/untold. */
#define AGENT_UNTOLD(F, T)						\
	F(T, STR, , kind, "Kind", 0, NULL)	/* node service check */ \
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, BOOL, , ending, "Ending", 0, NULL)	/* they still have it */ \
	F(T, TIME, , since, "Since", 0, NULL)				\
	F(T, STR, , why, "Why", 0, NULL)
SCHEMA_DECLARE(agent_untold, AGENT_UNTOLD)
#define AGENT_ALL_UNTOLD(F, T)						\
	F(T, LIST, agent_untold, items, "Items", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_all_untold, AGENT_ALL_UNTOLD)
/* Where each service of this agent is defined: /v1/disco/services. */
#define AGENT_ORIGIN(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , service, "Service", 0, NULL)			\
	F(T, INT, , port, "Port", 0, NULL)				\
	F(T, STR, , source, "Source", 0, NULL)	/* file, api, container */ \
	F(T, STR, , file, "File", 0, NULL)
SCHEMA_DECLARE(agent_origin, AGENT_ORIGIN)
#define AGENT_ORIGINS(F, T)						\
	F(T, LIST, agent_origin, items, "Items", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_origins, AGENT_ORIGINS)
/* While no server leads: what DNS answers here, and this node's own services:
 * v1/disco/alone. */
#define AGENT_INSTANCE(F, T)						\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , address, "Address", 0, NULL)			\
	F(T, STR, , id, "ServiceID", 0, NULL)				\
	F(T, STR, , service, "ServiceName", 0, NULL)			\
	F(T, STR, , service_address, "ServiceAddress", 0, NULL)		\
	F(T, INT, , port, "ServicePort", 0, NULL)			\
	F(T, STRS, , tags, "ServiceTags", S_EMPTY, NULL)		\
	F(T, STR, , status, "Status", 0, NULL)	/* of its worst check */
SCHEMA_DECLARE(agent_instance, AGENT_INSTANCE)
#define AGENT_ALONE(F, T)						\
	F(T, BOOL, , alone, "Alone", 0, NULL)				\
	F(T, TIME, , since, "Since", S_OMIT|S_NIL, NULL)		\
	F(T, LIST, agent_instance, instances, "Instances", S_EMPTY, NULL)
SCHEMA_DECLARE(agent_alone, AGENT_ALONE)
/* Sections of `discoctl info`: "agent.services" -> "1" ... */
/* numbers: those too for which every service is looked at. */
#define AGENT_STATS_REQUEST(F, T)					\
	F(T, BOOL, , numbers, "numbers", 0, NULL)
SCHEMA_DECLARE(agent_stats_request, AGENT_STATS_REQUEST)
#define AGENT_STATS(F, T)						\
	F(T, STRMAP, , stats, "Stats", S_EMPTY, NULL)			\
	F(T, STRMAP, , numbers, "Numbers", S_EMPTY, NULL) /* metrics alone */ \
	F(T, STRS, , down, "Down", S_EMPTY, NULL) /* services without an
						instance that passes */
SCHEMA_DECLARE(agent_stats, AGENT_STATS)

/* A user event, as event/list shows it. */
#define USER_EVENT(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, BYTES, , payload, "Payload", 0, NULL)			\
	F(T, STR, , node_filter, "NodeFilter", 0, NULL)			\
	F(T, STR, , service_filter, "ServiceFilter", 0, NULL)		\
	F(T, STR, , tag_filter, "TagFilter", 0, NULL)			\
	F(T, UINT, , version, "Version", 0, NULL)			\
	F(T, UINT, , ltime, "LTime", 0, NULL)
SCHEMA_DECLARE(user_event, USER_EVENT)
#define AGENT_EVENT_FIRE(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , token, "Token", S_SECRET, NULL)			\
	F(T, STRUCT, user_event, event, "Event", 0, NULL)
SCHEMA_DECLARE(agent_event_fire, AGENT_EVENT_FIRE)
/* Answered when the index is another, or after the wait. */
#define AGENT_EVENT_LIST(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)	/* "": all */		\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, DUR, , wait, "Wait", 0, NULL)
SCHEMA_DECLARE(agent_event_list, AGENT_EVENT_LIST)
#define AGENT_EVENTS(F, T)						\
	F(T, LIST, user_event, events, "Events", S_EMPTY, NULL)		\
	F(T, UINT, , index, "Index", 0, NULL)
SCHEMA_DECLARE(agent_events, AGENT_EVENTS)

#endif
