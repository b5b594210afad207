/*
 * Requests for the maintenance of another node or of its instances.
 *
 * The leader stores a request as a passing check of the node, and with it the
 * critical maintenance check that the agent would register.  The agent applies
 * the request, and then removes its check.  Only a token with node:write can
 * write a check of the node, so a service cannot forge or cancel a request.
 *
 * A wait is a request that changes nothing.  The agent removes its check when
 * each check of the instance, or of the whole node, has succeeded in a new run.
 * Otherwise it removes it well after For, when the caller has given up.
 */
#ifndef COMMON_TYPES_MAINTENANCE_H
#define COMMON_TYPES_MAINTENANCE_H

#include "common/types/agent.h"

/* The ID of such a check.  The instance's ID follows, or nothing for a node. */
#define MAINTENANCE_REQUEST	"_maintenance_request:"
#define MAINTENANCE_WAIT	"_maintenance_wait:"
/* This gossip event names a node that has a new request. */
#define MAINTENANCE_EVENT	"disco:maintenance"
#define MAINTENANCE_MAX_NS	(10LL * 365 * 86400 * NS_PER_S)

/* The body of Disco.Maintenance. */
#define MAINTENANCE_CALL(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STRUCT, agent_maintenance, change, "Maintenance", 0, NULL)	\
	WRITE_REQUEST(F, T)						\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(maintenance_call, MAINTENANCE_CALL)

/*
 * The JSON in the Notes of a request's check.  If the node was down, For counts
 * from Time.  Otherwise it begins when the agent takes the request, so that a
 * wrong clock cannot shorten it.  VersionUnknown means that the agent may be
 * too old for requests.
 */
#define MAINTENANCE_NOTES(F, T)						\
	F(T, BOOL, , enable, "Enable", 0, NULL)				\
	F(T, STR, , reason, "Reason", 0, NULL)				\
	F(T, INT, , lasts_ns, "For", 0, NULL)				\
	F(T, TIME, , time, "Time", 0, NULL)				\
	F(T, BOOL, , down, "Down", 0, NULL)				\
	F(T, BOOL, , version_unknown, "VersionUnknown", 0, NULL)	\
	F(T, STR, , by, "By", 0, NULL)
SCHEMA_DECLARE(maintenance_notes, MAINTENANCE_NOTES)

/*
 * These return the ID of the maintenance check, of a request's and of a wait's.
 * The caller frees it.  An empty or NULL service ID stands for the node.
 */
char *maintenance_check_id(const char *service_id);
char *maintenance_request_id(const char *service_id);
char *maintenance_wait_id(const char *service_id);
/* These return the service ID within such an ID, or NULL for any other ID. */
const char *maintenance_check_target(const char *check_id);
const char *maintenance_request_target(const char *check_id);
const char *maintenance_wait_target(const char *check_id);
/*
 * Returns why a check holds up a wait that began max_age_ns ago, as the end of
 * a sentence, or NULL.
 */
const char *maintenance_wait_obstacle(const struct agent_check_run *,
    int64_t max_age_ns);
/*
 * Decodes the Notes of a request's check.  Returns false if they are invalid.
 * The caller clears the result in either case.
 */
bool maintenance_notes_parse(const char *text, struct maintenance_notes *);
/* Fills in a zeroed check, except its node. */
void maintenance_check_init(struct health_check *, const char *service_id,
    const char *reason);

#endif
