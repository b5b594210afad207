/*
 * The quotas that a growing site can reach.  limits.quota_multiplier scales
 * them, and their use is reported like that of other limits.
 */
#ifndef CATALOGD_SERVER_CORE_QUOTA_USE_H
#define CATALOGD_SERVER_CORE_QUOTA_USE_H

#include <stdbool.h>
#include <stddef.h>

#include "catalogd/server/store/store_use.h"
#include "common/types/limits.h"

/*
 * The sessions of a failed node end in one log entry.  With a locked key each,
 * this many take a little less than the default election timeout.
 */
#define QUOTA_NODE_SESSIONS	25000
#define QUOTA_QUERIES		20000	/* in the datacenter */
#define QUOTA_SUBJECT_TOKENS	10000
#define QUOTA_SUBJECT_BYTES	(2u << 20)	/* of their descriptions */
/* Agents keep a copy of the external checks, within 64 MiB for all lists. */
#define QUOTA_EXTERNAL_BYTES	(32u << 20)

/* X(ID, the label in metrics).  QUOTA_ID is the limit before scaling. */
#define QUOTAS(X)							\
	X(NODE_SERVICES, "node_services")				\
	X(NODE_CHECKS, "node_checks")					\
	X(EXTERNAL_BYTES, "external_bytes")				\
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
struct reservation;
struct server;

/* Returns the limit with the multiplier applied. */
size_t quota_max(const struct server *, enum quota_id);
/* Records the current use, and returns true if it leaves room for more. */
bool quota_has_room(struct server *, enum quota_id, size_t used);
/*
 * Asks for a part of a quota that owners share.  If the owner may have it, the
 * amount is reserved until the current write has been applied or has failed, so
 * concurrent writes cannot take the room that is left for other owners.
 */
bool quota_reserve(struct server *, enum quota_id, enum store_use_kind,
    const char *node, const char *owner, size_t amount);
/* Returns the reservations that were made since the last call, or NULL. */
struct reservation *quota_take_reservations(struct server *);
/* Ends the reservations in a list, and sets the pointer to NULL. */
void quota_release(struct reservation **);
/* Adds the highest recent use of each quota to the report, if ACLs are on. */
void quota_report(const struct server *, struct loop_report *);

#endif
