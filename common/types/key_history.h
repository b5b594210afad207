/*
 * Key history: the retention rules, and the requests and responses of the
 * methods that read, roll back and purge the previous values of keys.
 */
#ifndef COMMON_TYPES_KEY_HISTORY_H
#define COMMON_TYPES_KEY_HISTORY_H

#include "common/base/duration.h"
#include "common/types/rpc.h"

#define RETENTION_VERSIONS	10
#define RETENTION_VERSIONS_MAX	100
#define RETENTION_AGE		(NS_PER_S * 30 * 24 * 3600)
#define RETENTION_AGE_MIN	NS_PER_S
#define RETENTION_BYTES		(8u << 20)
#define RETENTION_BYTES_MIN	(4u << 10)
#define RETENTION_PREFIX_MAX	1024
/* For all rules together.  Every write searches the rules. */
#define RETENTION_RULES_MAX	64
#define RETENTION_TOTAL_BYTES	(128u << 20)

/* The authors of deletions that no caller has requested. */
#define AUTHOR_KEY_TTL		"key TTL"
#define AUTHOR_SESSION_TTL	"session TTL"

/*
 * A rule that enables history for the keys with a prefix.  The rule with the
 * longest prefix applies.  Versions is per key, MaxAge counts from the time at
 * which a version was replaced, and MaxBytes is for all keys of the rule.
 * UsedBytes is set only in responses.
 */
#define KEY_RETENTION(F, T)						\
	F(T, STR, , prefix, "Prefix", 0, NULL)				\
	F(T, UINT, , versions, "Versions", 0, NULL)			\
	F(T, DUR, , max_age, "MaxAge", S_DURTEXT, NULL)			\
	F(T, UINT, , max_bytes, "MaxBytes", 0, NULL)			\
	F(T, UINT, , used_bytes, "UsedBytes", 0, NULL)
SCHEMA_DECLARE(key_retention, KEY_RETENTION)

/* Disco.SetKeyRetention.  With Remove, only the rule's prefix matters. */
#define KEY_RETENTION_REQUEST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STRUCT, key_retention, rule, "Rule", 0, NULL)		\
	F(T, BOOL, , remove, "Remove", 0, NULL)				\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(key_retention_request, KEY_RETENTION_REQUEST)

#define KEY_RETENTION_LIST(F, T)					\
	F(T, LIST, key_retention, rules, "Rules", S_EMPTY, NULL)	\
	QUERY_META(F, T)
SCHEMA_DECLARE(key_retention_list, KEY_RETENTION_LIST)

/*
 * One state of a key.  The time is zero and the author is empty if the state is
 * older than the history.  AuthorDetail is like ByDetail in history.h.
 */
#define KEY_VERSION(F, T)						\
	F(T, UINT, , modify_index, "ModifyIndex", 0, NULL)		\
	F(T, BYTES, , value, "Value", 0, NULL)				\
	F(T, UINT, , flags, "Flags", 0, NULL)				\
	F(T, BOOL, , deleted, "Deleted", 0, NULL)			\
	F(T, TIME, , time, "Time", 0, NULL)				\
	F(T, STR, , author, "Author", 0, NULL)				\
	F(T, STR, , author_detail, "AuthorDetail", S_OMIT|S_OPT, NULL)	\
	F(T, BOOL, , current, "Current", 0, NULL)
SCHEMA_DECLARE(key_version, KEY_VERSION)

/* The response of Disco.KeyHistory, with the newest version first. */
#define KEY_VERSION_LIST(F, T)						\
	F(T, LIST, key_version, versions, "Versions", S_EMPTY, NULL)	\
	F(T, BOOL, , enabled, "Enabled", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(key_version_list, KEY_VERSION_LIST)

/* A key that has history. */
#define RECORDED_KEY(F, T)						\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, BOOL, , deleted, "Deleted", 0, NULL)
SCHEMA_DECLARE(recorded_key, RECORDED_KEY)

/* The response of Disco.KeyHistoryList. */
#define RECORDED_KEY_LIST(F, T)						\
	F(T, LIST, recorded_key, keys, "Keys", S_EMPTY, NULL)		\
	QUERY_META(F, T)
SCHEMA_DECLARE(recorded_key_list, RECORDED_KEY_LIST)

/* Disco.RollBackKey.  Version is the ModifyIndex of a key_version. */
#define KEY_ROLLBACK_REQUEST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, UINT, , version, "Version", 0, NULL)			\
	F(T, UINT, , cas_index, "CASIndex", 0, NULL)			\
	F(T, BOOL, , cas, "CAS", 0, NULL)				\
	WRITE_REQUEST(F, T)						\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(key_rollback_request, KEY_ROLLBACK_REQUEST)

#define KEY_ROLLBACK_RESULT(F, T)					\
	F(T, BOOL, , found, "Found", 0, NULL)				\
	F(T, BOOL, , done, "Done", 0, NULL)
SCHEMA_DECLARE(key_rollback_result, KEY_ROLLBACK_RESULT)

/*
 * Disco.KeyRollbackPlan and Disco.RollBackKeys.  Version is the Raft index to
 * return to, or 0 to undo the latest change.  CAS is empty, or a plan's ID.
 */
#define TREE_PLAN_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, UINT, , version, "Version", 0, NULL)			\
	QUERY_OPTIONS(F, T)
SCHEMA_DECLARE(tree_plan_request, TREE_PLAN_REQUEST)

#define TREE_ROLLBACK_REQUEST(F, T)					\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, UINT, , version, "Version", 0, NULL)			\
	F(T, STR, , cas, "CAS", 0, NULL)				\
	WRITE_REQUEST(F, T)						\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(tree_rollback_request, TREE_ROLLBACK_REQUEST)

/* A key that differs from its earlier state, or may differ. */
#define TREE_STEP(F, T)							\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, STR, , action, "Action", 0, NULL)				\
	F(T, STR, , reason, "Reason", 0, NULL)
SCHEMA_DECLARE(tree_step, TREE_STEP)

#define STEP_RESTORE	"restore"	/* recreates a deleted key */
#define STEP_REVERT	"revert"	/* replaces the current value */
#define STEP_SKIP	"skip"

/* A log entry that deleted or replaced values. */
#define TREE_CHANGE(F, T)						\
	F(T, UINT, , index, "Index", 0, NULL)				\
	F(T, TIME, , time, "Time", 0, NULL)				\
	F(T, STR, , author, "Author", 0, NULL)				\
	F(T, STR, , author_detail, "AuthorDetail", S_OMIT|S_OPT, NULL)	\
	F(T, UINT, , deleted, "Deleted", 0, NULL)			\
	F(T, UINT, , replaced, "Replaced", 0, NULL)
SCHEMA_DECLARE(tree_change, TREE_CHANGE)

/* What a rollback would do.  disco-api(7) describes the fields. */
#define TREE_PLAN(F, T)							\
	F(T, STR, , id, "ID", 0, NULL)					\
	F(T, UINT, , version, "Version", 0, NULL)			\
	F(T, LIST, tree_step, keys, "Keys", S_EMPTY, NULL)		\
	F(T, LIST, tree_change, changes, "Changes", S_EMPTY, NULL)	\
	F(T, STRS, , warnings, "Warnings", S_EMPTY, NULL)		\
	F(T, STR, , refusal, "Refusal", 0, NULL)			\
	F(T, BOOL, , incomplete, "Incomplete", 0, NULL)			\
	QUERY_META(F, T)
SCHEMA_DECLARE(tree_plan, TREE_PLAN)

/* Disco.PurgeKeyHistory. */
#define KEY_PURGE_REQUEST(F, T)						\
	F(T, STR, , datacenter, "Datacenter", 0, NULL)			\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, BOOL, , recurse, "Recurse", 0, NULL)			\
	WRITE_REQUEST(F, T)
SCHEMA_DECLARE(key_purge_request, KEY_PURGE_REQUEST)

/* Returns NULL if the rule is valid, or else a static error text. */
const char *key_retention_error(const struct key_retention *);

#endif
