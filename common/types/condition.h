/*
 * Conditions as they are sent and shown.  common/privsep/condition.h explains
 * what they are and how a daemon reports one.
 */
#ifndef COMMON_TYPES_CONDITION_H
#define COMMON_TYPES_CONDITION_H

#include "common/schema/schema.h"
#include "common/types/rpc.h"

#define CONDITION_FIELDS(F, T)						\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , severity, "Severity", 0, NULL)			\
	F(T, STR, , node, "Node", 0, NULL)	/* that observed it */	\
	F(T, STR, , subject, "Subject", 0, NULL)			\
	F(T, STR, , summary, "Summary", 0, NULL)			\
	F(T, STR, , evidence, "Evidence", 0, NULL)			\
	F(T, STR, , guess, "Guess", 0, NULL)				\
	F(T, STR, , fix, "Fix", 0, NULL)				\
	F(T, STR, , page, "Page", 0, NULL)	/* of the manual */	\
	F(T, TIME, , since, "Since", 0, NULL)
SCHEMA_DECLARE(condition, CONDITION_FIELDS)

/* A check that could not run. */
#define SKIPPED_BACKUPS	"backups"
#define SKIPPED_CHECK(F, T)						\
	F(T, STR, , check, "Check", 0, NULL)				\
	F(T, STR, , reason, "Reason", 0, NULL)
SCHEMA_DECLARE(skipped_check, SKIPPED_CHECK)

/* The message CONDITIONS, Parent.Conditions and Disco.Conditions. */
#define CONDITION_REPORT(F, T)						\
	F(T, LIST, condition, conditions, "Conditions", S_EMPTY, NULL)	\
	F(T, LIST, skipped_check, skipped, "NotChecked", S_EMPTY, NULL)	\
	/* The servers that the sender knows to be alive, by name. */	\
	F(T, STRS, , servers, "Servers", S_NOJSON, NULL)		\
	/* The sender is a server that knows a leader right now. */	\
	F(T, BOOL, , has_leader, "HasLeader", S_OPT|S_OMIT|S_NOJSON, NULL)
SCHEMA_DECLARE(condition_report, CONDITION_REPORT)

/* Node is the server.  Caller is a member whose own token the request has. */
#define CONDITIONS_REQUEST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , node, "Node", 0, NULL)				\
	F(T, STR, , caller, "Caller", 0, NULL)				\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(conditions_request, CONDITIONS_REQUEST)

#endif
