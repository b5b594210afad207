/*
 * The messages of the control socket (common/privsep/control.h).
 */
#ifndef COMMON_TYPES_CONTROL_H
#define COMMON_TYPES_CONTROL_H

#include "common/schema/schema.h"

enum control_action {
	CONTROL_CREATE = 1,
	CONTROL_JOIN,
	CONTROL_RESTART,	/* if a reload has skipped a key */
	CONTROL_RENAME		/* A client needs a ticket for this. */
};

#define CONTROL_REQUEST(F, T)						\
	F(T, UINT, , action, "Action", 0, NULL)				\
	F(T, STR, , ticket, "Ticket", S_SECRET, NULL)			\
	F(T, STR, , backup, "Backup", 0, NULL)	/* an absolute path */	\
	F(T, STR, , digest, "Digest", 0, NULL)	/* of the backup */	\
	F(T, STR, , node, "Node", 0, NULL)	/* -node */		\
	/* A service manager can hide a new host name from the agent. */ \
	F(T, STR, , hostname, "Hostname", 0, NULL)			\
	F(T, BOOL, , knows_server, "KnowsServer", 0, NULL)		\
	/* A member asks the leader before it restarts for a ticket. */	\
	F(T, BOOL, , confirm, "Confirm", 0, NULL)			\
	F(T, BOOL, , force, "Force", 0, NULL)
SCHEMA_DECLARE(control_request, CONTROL_REQUEST)

enum control_status {
	CONTROL_STEP = 1,	/* the text says what the agent does next */
	CONTROL_NOTICE,
	CONTROL_DONE,
	/* The agent continues when the command closes the connection. */
	CONTROL_FAILED,
	CONTROL_UNCONFIRMED	/* repeat the request without Confirm */
};

#define CONTROL_REPLY(F, T)						\
	F(T, UINT, , status, "Status", 0, NULL)				\
	F(T, STR, , text, "Text", 0, NULL)
SCHEMA_DECLARE(control_reply, CONTROL_REPLY)

#endif
