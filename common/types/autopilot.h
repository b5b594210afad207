/*
 * The autopilot's configuration (rpc.md 5.11): as it is stored and travels, and
 * as a server's own configuration gives it to the first leader.
 */
#ifndef COMMON_TYPES_AUTOPILOT_H
#define COMMON_TYPES_AUTOPILOT_H

#include "common/types/rpc.h"
#include "common/schema/schema.h"

#define AUTOPILOT_CONFIG(F, T)						\
	F(T, BOOL, , cleanup_dead_servers, "CleanupDeadServers", 0, NULL) \
	F(T, DUR, , last_contact_threshold, "LastContactThreshold",	\
	    S_DURTEXT, NULL)						\
	F(T, UINT, , max_trailing_logs, "MaxTrailingLogs", 0, NULL)	\
	F(T, UINT, , min_quorum, "MinQuorum", 0, NULL)			\
	F(T, DUR, , server_stabilization_time,				\
	    "ServerStabilizationTime", S_DURTEXT, NULL)			\
	F(T, STR, , redundancy_zone_tag, "RedundancyZoneTag", 0, NULL)	\
	F(T, BOOL, , disable_upgrade_migration,				\
	    "DisableUpgradeMigration", 0, NULL)				\
	F(T, STR, , upgrade_version_tag, "UpgradeVersionTag", 0, NULL)	\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(autopilot_config, AUTOPILOT_CONFIG)

#define AUTOPILOT_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, autopilot_config, config, "Config", 0, NULL)	\
	F(T, BOOL, , cas, "CAS", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(autopilot_request, AUTOPILOT_REQUEST)

#endif
