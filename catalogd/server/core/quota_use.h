/*
 * The quotas that a growing site can reach.  limits.quota_multiplier scales
 * them, and their use is reported like that of other limits.
 */
#ifndef CATALOGD_SERVER_CORE_QUOTA_USE_H
#define CATALOGD_SERVER_CORE_QUOTA_USE_H

#include <stdbool.h>
#include <stddef.h>

#include "common/types/limits.h"

#define QUOTA_NODE_SESSIONS	10000
#define QUOTA_QUERIES		20000	/* in the datacenter */
#define QUOTA_SUBJECT_TOKENS	10000
#define QUOTA_SUBJECT_BYTES	(2u << 20)	/* of their descriptions */

/* X(ID, the label in metrics).  QUOTA_ID is the limit before scaling. */
#define QUOTAS(X)							\
	X(NODE_SERVICES, "node_services")				\
	X(NODE_CHECKS, "node_checks")					\
	X(NODE_SESSIONS, "node_sessions")				\
	X(QUERIES, "prepared_queries")					\
	X(SUBJECT_TOKENS, "subject_tokens")				\
	X(SUBJECT_BYTES, "subject_token_bytes")

enum quota_id {
#define X(id, label) USE_##id,
	QUOTAS(X)
#undef X
	QUOTA_IDS
};

struct loop_report;
struct server;

/* Returns the limit with the multiplier applied. */
size_t quota_max(const struct server *, enum quota_id);
/* Records the current use, and returns true if it leaves room for more. */
bool quota_has_room(struct server *, enum quota_id, size_t used);
/* Adds the highest recent use of each quota to the report, if ACLs are on. */
void quota_report(const struct server *, struct loop_report *);

#endif
