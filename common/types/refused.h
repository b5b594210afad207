/*
 * A write that the HTTP API has refused, as /v1/disco/refused shows it.
 */
#ifndef COMMON_TYPES_REFUSED_H
#define COMMON_TYPES_REFUSED_H

#include "common/schema/schema.h"

#define REFUSED_PATH	"/v1/disco/refused"

#define REFUSED_WRITE(F, T)						\
	F(T, STR, , method, "Method", 0, NULL)				\
	/* This is the path of the route, without a name at its end. */	\
	F(T, STR, , path, "Path", 0, NULL)				\
	/* "service" or "key" if Name names one; otherwise empty. */	\
	F(T, STR, , resource, "Resource", 0, NULL)			\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, UINT, , status, "Status", 0, NULL)				\
	F(T, STR, , reason, "Reason", 0, NULL)				\
	F(T, STR, , client, "Client", 0, NULL)				\
	/* One such refusal is no sign of a fault. */			\
	F(T, BOOL, , routine, "Routine", 0, NULL)			\
	F(T, UINT, , count, "Count", 0, NULL)				\
	F(T, TIME, , first, "First", 0, NULL)				\
	F(T, TIME, , last, "Last", 0, NULL)
SCHEMA_DECLARE(refused_write, REFUSED_WRITE)

#define REFUSED_LIST(F, T)						\
	F(T, LIST, refused_write, writes, "Refused", S_EMPTY, NULL)
SCHEMA_DECLARE(refused_list, REFUSED_LIST)

#endif
