/*
 * Intentions.  Our servers have none; an agent passes on to servers of Consul
 * what concerns theirs.
 */
#ifndef COMMON_TYPES_INTENTION_H
#define COMMON_TYPES_INTENTION_H

#include "common/types/rpc.h"
#include "common/schema/schema.h"

/* What a client says. */
#define INTENTION_SAID(F, T)						\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, STR, , description, "Description", 0, NULL)		\
	F(T, STR, , source_ns, "SourceNS", 0, NULL)			\
	F(T, STR, , source_name, "SourceName", 0, NULL)			\
	F(T, STR, , destination_ns, "DestinationNS", 0, NULL)		\
	F(T, STR, , destination_name, "DestinationName", 0, NULL)	\
	F(T, STR, , source_type, "SourceType", 0, NULL)			\
	F(T, STR, , action, "Action", 0, NULL)				\
	F(T, STR, , default_addr, "DefaultAddr", 0, NULL)		\
	F(T, INT, , default_port, "DefaultPort", 0, NULL)		\
	F(T, STRMAP, , meta, "Meta", 0, NULL)				\
	F(T, INT, , precedence, "Precedence", 0, NULL)
SCHEMA_DECLARE(intention_said, INTENTION_SAID)

#define INTENTION(F, T)							\
	INTENTION_SAID(F, T)						\
	F(T, ANY, , permissions, "Permissions", S_OMIT|S_OPT, NULL)	\
	F(T, ANY, , jwt, "JWT", S_OMIT|S_OPT, NULL)			\
	F(T, STR, , source_peer, "SourcePeer", S_OMIT|S_OPT, NULL)	\
	F(T, STR, , source_group, "SourceSamenessGroup", S_OMIT|S_OPT,	\
	    NULL)							\
	F(T, TIME, , created_at, "CreatedAt", 0, NULL)			\
	F(T, TIME, , updated_at, "UpdatedAt", 0, NULL)			\
	F(T, BYTES, , hash, "Hash", 0, NULL)				\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(intention, INTENTION)

#define INDEXED_INTENTIONS(F, T)					\
	F(T, LIST, intention, intentions, "Intentions", 0, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(indexed_intentions, INDEXED_INTENTIONS)

/* Matches: for each name that was asked for a list, or nil. */
#define INTENTION_MATCHES(F, T)						\
	F(T, ANY, , matches, "Matches", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(intention_matches, INTENTION_MATCHES)

#define INTENTION_NAME(F, T)						\
	F(T, STR, , ns, "Namespace", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)
SCHEMA_DECLARE(intention_name, INTENTION_NAME)

#define INTENTION_MATCH(F, T)						\
	F(T, STR, , type, "Type", 0, NULL)				\
	F(T, LIST, intention_name, entries, "Entries", 0, NULL)
SCHEMA_DECLARE(intention_match, INTENTION_MATCH)

#define INTENTION_CHECK(F, T)						\
	F(T, STR, , source_ns, "SourceNS", 0, NULL)			\
	F(T, STR, , source_name, "SourceName", 0, NULL)			\
	F(T, STR, , destination_ns, "DestinationNS", 0, NULL)		\
	F(T, STR, , destination_name, "DestinationName", 0, NULL)	\
	F(T, STR, , source_type, "SourceType", 0, NULL)
SCHEMA_DECLARE(intention_check, INTENTION_CHECK)

#define INTENTION_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , id, "IntentionID", 0, NULL)				\
	F(T, PTR, intention_match, match, "Match", 0, NULL)		\
	F(T, PTR, intention_check, check, "Check", 0, NULL)		\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(intention_request, INTENTION_REQUEST)

#define INTENTION_ALLOWED(F, T)						\
	F(T, BOOL, , allowed, "Allowed", 0, NULL)
SCHEMA_DECLARE(intention_allowed, INTENTION_ALLOWED)

/* op: "create", "update", "delete". */
#define INTENTION_APPLY(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, STRUCT, intention_said, intention, "Intention", 0, NULL)	\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(intention_apply, INTENTION_APPLY)

#endif
