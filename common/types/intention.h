/*
 * Intentions, which allow or deny connections between services, and the
 * requests and responses of the Intention methods.
 */
#ifndef COMMON_TYPES_INTENTION_H
#define COMMON_TYPES_INTENTION_H

#include "common/types/rpc.h"
#include "common/schema/schema.h"

/* Like UNKNOWN_FIELDS, but the fields are also written as JSON. */
#define NEWER_FIELDS(F, T)						\
	F(T, ANY, , unknown, "", S_UNKNOWN|S_NOWIRE, NULL)

/* A field that Consul added after 1.10.  One of kind ANY is not validated. */
#define LATER_FIELD(F, T, kind, member, name)				\
	F(T, kind, , member, name, S_OMIT|S_OPT, NULL)

/* A condition on a header or a query parameter. */
#define VALUE_MATCH(F, T)						\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, BOOL, , present, "Present", S_OMIT, NULL)			\
	F(T, STR, , exact, "Exact", S_OMIT, NULL)			\
	F(T, STR, , prefix, "Prefix", S_OMIT, NULL)			\
	F(T, STR, , suffix, "Suffix", S_OMIT, NULL)			\
	F(T, STR, , regex, "Regex", S_OMIT, NULL)			\
	F(T, BOOL, , invert, "Invert", S_OMIT, NULL)			\
	LATER_FIELD(F, T, STR, contains, "Contains")			\
	LATER_FIELD(F, T, BOOL, ignore_case, "IgnoreCase")		\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(value_match, VALUE_MATCH)

/* The HTTP requests that a permission or a route applies to. */
#define REQUEST_MATCH(F, T)						\
	F(T, STR, , path_exact, "PathExact", S_OMIT, NULL)		\
	F(T, STR, , path_prefix, "PathPrefix", S_OMIT, NULL)		\
	F(T, STR, , path_regex, "PathRegex", S_OMIT, NULL)		\
	F(T, LIST, value_match, headers, "Header", S_OMIT, NULL)	\
	F(T, LIST, value_match, params, "QueryParam", S_OMIT|S_OPT, NULL) \
	F(T, STRS, , methods, "Methods", S_OMIT, NULL)			\
	LATER_FIELD(F, T, BOOL, ignore_case, "CaseInsensitive")		\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(request_match, REQUEST_MATCH)

#define HTTP_PERMISSION(F, T)						\
	F(T, STR, , action, "Action", 0, NULL)				\
	F(T, PTR, request_match, http, "HTTP", S_OMIT, NULL)		\
	LATER_FIELD(F, T, ANY, jwt, "JWT")				\
	NEWER_FIELDS(F, T)
SCHEMA_DECLARE(http_permission, HTTP_PERMISSION)

#define INTENTION(F, T)							\
	F(T, TIME, , created_at, "CreatedAt", S_OMIT|S_NOFILTER, NULL)	\
	F(T, TIME, , updated_at, "UpdatedAt", S_OMIT|S_NOFILTER, NULL)	\
	F(T, STR, , id, "ID", S_OMIT, NULL)				\
	F(T, STR, , description, "Description", S_OMIT, NULL)		\
	F(T, STR, , source_ns, "SourceNS", 0, NULL)			\
	F(T, STR, , source_name, "SourceName", 0, NULL)			\
	F(T, STR, , destination_ns, "DestinationNS", 0, NULL)		\
	F(T, STR, , destination_name, "DestinationName", 0, NULL)	\
	F(T, STR, , source_peer, "SourcePeer", S_OMIT|S_OPT, NULL)	\
	F(T, STR, , source_group, "SourceSamenessGroup", S_OMIT|S_OPT, NULL) \
	F(T, STR, , source_type, "SourceType", 0, NULL)			\
	F(T, STR, , action, "Action", S_OMIT, NULL)			\
	F(T, LIST, http_permission, permissions, "Permissions",		\
	    S_OMIT|S_OPT|S_NOFILTER, NULL)				\
	F(T, ANY, , jwt, "JWT", S_OMIT|S_OPT|S_NOFILTER, NULL)		\
	F(T, STR, , default_addr, "DefaultAddr",			\
	    S_OMIT|S_OPT|S_NOFILTER, NULL)				\
	F(T, INT, , default_port, "DefaultPort",			\
	    S_OMIT|S_OPT|S_NOFILTER, NULL)				\
	F(T, STRMAP, , meta, "Meta", S_OMIT, NULL)			\
	F(T, INT, , precedence, "Precedence", 0, NULL)			\
	F(T, BYTES, , hash, "Hash", S_OMIT|S_NOFILTER, NULL)		\
	RAFT_INDEX(F, T)
SCHEMA_DECLARE(intention, INTENTION)

/* DataOrigin has this value if the servers store intentions as entries. */
#define INTENTIONS_ARE_ENTRIES	"config"
#define INDEXED_INTENTIONS(F, T)					\
	F(T, LIST, intention, intentions, "Intentions", 0, NULL)	\
	F(T, STR, , origin, "DataOrigin", S_OPT, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(indexed_intentions, INDEXED_INTENTIONS)

/* Matches has a list, or nil, for each requested name. */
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
	F(T, PTR, intention_check, exact, "Exact", S_OPT, NULL)		\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(intention_request, INTENTION_REQUEST)

#define INTENTION_ALLOWED(F, T)						\
	F(T, BOOL, , allowed, "Allowed", 0, NULL)
SCHEMA_DECLARE(intention_allowed, INTENTION_ALLOWED)

/* op is "create", "update", "upsert" or "delete". */
#define INTENTION_APPLY(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , op, "Op", 0, NULL)					\
	F(T, STRUCT, intention, intention, "Intention", 0, NULL)	\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(intention_apply, INTENTION_APPLY)

#endif
