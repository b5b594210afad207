/*
 * Check IDs, check states and gossip tags that Consul's protocol fixes.
 */
#ifndef COMMON_TYPES_NAMES_H
#define COMMON_TYPES_NAMES_H

/* The check that the leader keeps for each member, from its gossip status. */
#define SERF_HEALTH		"serfHealth"
/* Critical checks that mark maintenance.  A service's ID follows the prefix. */
#define NODE_MAINTENANCE	"_node_maintenance"
#define SERVICE_MAINTENANCE	"_service_maintenance:"

/* DNS can use an instance as a last resort if this metadata is "true". */
#define LAST_RESORT_META	"disco-last-resort"

#define HEALTH_PASSING		"passing"
#define HEALTH_WARNING		"warning"
#define HEALTH_CRITICAL		"critical"

/*
 * A read replica has both tags.  Every version of Consul and disco knows the
 * first, so that one decides.
 */
#define TAG_NONVOTER		"nonvoter"
#define TAG_READ_REPLICA	"read_replica"
/* An agent has this tag while it takes a share of the external checks. */
#define TAG_EXTERNAL_CHECKS	"external_checks"
/* The same for a server and the network checks of shared instances. */
#define TAG_SHARED_CHECKS	"shared_checks"
/* An agent has this tag if it sets gossip_through_servers. */
#define TAG_RELAY		"disco_relay"
/* A server lists in this tag what it denies by default, separated by commas. */
#define TAG_DENY		"disco_deny"
#define TAG_DENY_REQUESTS	"acl"
#define TAG_DENY_MESH		"mesh"

#define NOMAD_PREFIX		"_nomad-"	/* of the IDs that Nomad registers */

/* The check that puts a service into maintenance mode. */
#define MAINTENANCE_TYPE	"maintenance"
#define SERVICE_MAINTENANCE_NAME "Service Maintenance Mode"
/* This reason marks the maintenance of a restart, which yields to any other. */
#define RESTART_NOTES		"Planned restart (maint -restart)"
#define SERVICE_MAINTENANCE_NOTES					\
	"Maintenance mode is enabled for this service, but no reason "	\
	"was provided. This is a default message."
/* A follower of Consul's Raft has its RPC port in this tag. */
#define TAG_STANDBY		"disco_standby"
/* A server has this tag if it has taken over the data of Consul's servers. */
#define TAG_TAKEOVER		"disco_takeover"

#endif
