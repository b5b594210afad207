/*
 * The messages of shared instances.  A shared instance is registered through an
 * agent's API, but belongs to the cluster, so that any agent can serve it.
 */
#ifndef COMMON_TYPES_SHARED_H
#define COMMON_TYPES_SHARED_H

#include "common/types/agent.h"

/* The operations of Shared.Apply whose ID is that of a service. */
#define SHARED_REGISTER		"register"	/* has Register instead */
#define SHARED_DEREGISTER	"deregister"	/* only of Name, if that is set */
#define SHARED_ADD_CHECK	"add-check"	/* has Check */
#define SHARED_MAINTENANCE	"maintenance"	/* has Maintenance */
/* Those whose ID is that of a check. */
#define SHARED_REMOVE_CHECK	"remove-check"
#define SHARED_UPDATE		"update"	/* has Status and Output */

/* The request of Shared.Apply, and with SHARED_UPDATE that of Shared.Renew. */
#define SHARED_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , name, "Name", S_OPT, NULL)				\
	F(T, PTR, agent_register, registration, "Register", S_OPT, NULL) \
	F(T, PTR, check_def, check, "Check", S_OPT, NULL)		\
	F(T, PTR, agent_maintenance, maintenance, "Maintenance", S_OPT,	\
	    NULL)							\
	F(T, STR, , status, "Status", S_OPT, NULL)			\
	F(T, STR, , output, "Output", S_OPT, NULL)			\
	WRITE_REQUEST(F, T)						\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(shared_request, SHARED_REQUEST)

/*
 * Shared.List returns the instance with ID, those with Name, or else all.  The
 * two flags select the kinds of rows.  Node has a local copy of that ID.
 */
#define SHARED_QUERY(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "ID", S_OPT, NULL)				\
	F(T, STR, , name, "Name", S_OPT, NULL)				\
	F(T, STR, , node, "Node", S_OPT, NULL)				\
	F(T, BOOL, , services, "WithServices", S_OPT, NULL)		\
	F(T, BOOL, , checks, "WithChecks", S_OPT, NULL)			\
	F(T, BOOL, , allow_stale, "AllowStale", S_OPT, NULL)		\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(shared_query, SHARED_QUERY)

/*
 * The response of those three.  Changed means that Shared.Renew was not enough,
 * and the request must go to Shared.Apply.  Obstacle is the reason why a valid
 * definition was not shared.  Newer means that the instance was registered after
 * the copy on the query's Node.
 */
#define SHARED_RESPONSE(F, T)						\
	F(T, BOOL, , found, "Found", 0, NULL)				\
	F(T, BOOL, , changed, "Changed", S_OPT, NULL)			\
	F(T, BOOL, , newer, "Newer", S_OPT, NULL)			\
	F(T, STR, , obstacle, "Obstacle", S_OPT, NULL)			\
	F(T, LIST, node_service, services, "Services", S_OPT, NULL)	\
	F(T, LIST, health_check, checks, "Checks", S_OPT, NULL)
SCHEMA_DECLARE(shared_response, SHARED_RESPONSE)

/*
 * A change of one check.  It removes the instance with Deregister, sets the
 * check with Status, and removes the check with neither.  With a Secret, it has
 * an effect only while the check has that secret and that ModifyIndex.
 */
#define SHARED_RESULT(F, T)						\
	F(T, STR, , check_id, "CheckID", 0, NULL)			\
	F(T, STR, , secret, "Secret", S_SECRET, NULL)			\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, STR, , status, "Status", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)				\
	F(T, BOOL, , deregister, "Deregister", 0, NULL)
SCHEMA_DECLARE(shared_result, SHARED_RESULT)

/* Shared.Report: the results of the network checks that a server has run. */
#define SHARED_REPORT(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, LIST, shared_result, results, "Ops", 0, NULL)		\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(shared_report, SHARED_REPORT)

#endif
