/*
 * The messages that prepare a cluster for an older version of disco.
 */
#ifndef COMMON_TYPES_DOWNGRADE_H
#define COMMON_TYPES_DOWNGRADE_H

#include "common/schema/schema.h"

/* To is a version such as "1.1".  Cancel needs none. */
#define DOWNGRADE_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , to, "To", 0, NULL)					\
	F(T, BOOL, , cancel, "Cancel", 0, NULL)				\
	F(T, STR, , token, "Token", S_SECRET, NULL)
SCHEMA_DECLARE(downgrade_request, DOWNGRADE_REQUEST)

/* Count objects of one kind prevent the downgrade.  Names has the first few. */
#define DOWNGRADE_OBSTACLE(F, T)					\
	F(T, STR, , what, "What", 0, NULL)				\
	F(T, UINT, , count, "Count", 0, NULL)				\
	F(T, STRS, , names, "Names", S_EMPTY, NULL)			\
	F(T, STR, , remedy, "Remedy", 0, NULL)
SCHEMA_DECLARE(downgrade_obstacle, DOWNGRADE_OBSTACLE)

/*
 * Lowered: the level permits the version.  Waiting then names the servers whose
 * files do not permit it yet.  Cancelled: the request has ended a downgrade.
 */
#define DOWNGRADE_PLAN(F, T)						\
	F(T, STR, , level, "Level", 0, NULL)				\
	F(T, STR, , minimum, "Minimum", 0, NULL)			\
	F(T, LIST, downgrade_obstacle, obstacles, "Obstacles", S_EMPTY,	\
	    NULL)							\
	F(T, BOOL, , lowered, "Lowered", 0, NULL)			\
	F(T, STRS, , waiting, "Waiting", S_EMPTY, NULL)		\
	F(T, BOOL, , cancelled, "Cancelled", 0, NULL)
SCHEMA_DECLARE(downgrade_plan, DOWNGRADE_PLAN)

#endif
