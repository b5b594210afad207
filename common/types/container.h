/*
 * What dockd reports about containers, and the request to run a command in one.
 */
#ifndef COMMON_TYPES_CONTAINER_H
#define COMMON_TYPES_CONTAINER_H

#include "common/schema/schema.h"
#include "common/types/conf.h"

/* The ID of every service that a container declares begins with this. */
#define CONTAINER_ID_PREFIX	"container:"

/*
 * One service of a running container.  Health is the status of the container's
 * own HEALTHCHECK as a check's status, or empty if it has none.
 */
#define CONTAINER_SERVICE(F, T)						\
	F(T, STR, , container, "Container", 0, NULL)			\
	F(T, STRUCT, service_def, def, "Service", 0, NULL)		\
	F(T, STR, , health, "Health", 0, NULL)				\
	F(T, STR, , output, "Output", 0, NULL)
SCHEMA_DECLARE(container_service, CONTAINER_SERVICE)

/*
 * All such services.  Unless Known is set, the engine has not answered yet.
 * Pending has the names of running containers that could not be inspected yet.
 */
#define CONTAINER_LIST(F, T)						\
	F(T, LIST, container_service, services, "Services", 0, NULL)	\
	F(T, STRS, , pending, "Pending", 0, NULL)			\
	F(T, BOOL, , known, "Known", 0, NULL)
SCHEMA_DECLARE(container_list, CONTAINER_LIST)

/* One run of a Docker check. */
#define CONTAINER_RUN(F, T)						\
	F(T, STRUCT, container_command, command, "Command", 0, NULL)	\
	F(T, DUR, , timeout, "Timeout", 0, NULL)			\
	F(T, UINT, , output_max, "OutputMax", 0, NULL)			\
	F(T, STR, , owner, "Owner", S_OPT, NULL) /* of the check */
SCHEMA_DECLARE(container_run, CONTAINER_RUN)

#endif
