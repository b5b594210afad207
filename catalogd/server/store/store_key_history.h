/*
 * Key history: the previous versions of the keys that a retention rule covers.
 *
 * The store records a version whenever an entry changes a key's value or flags,
 * or creates or deletes the key.  The time and the author come from the entry's
 * cause.  Versions and bytes are bounded while the entry is applied.  Age is
 * bounded by KEY_HISTORY_EXPIRE entries, which carry the leader's time.
 *
 * The history never influences the keys: a rollback is an ordinary write.
 */
#ifndef CATALOGD_STORE_STORE_KEY_HISTORY_H
#define CATALOGD_STORE_STORE_KEY_HISTORY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/types/key_history.h"

struct store;
struct wbuf;

/* The version of the format of the log entries and snapshot records. */
#define KEY_HISTORY_FORMAT	1
/* The bytes that a version counts beside its key, value and authors. */
#define KEY_HISTORY_OVERHEAD	256

/* These numbers are stored, and must never change. */
enum key_history_op {
	KEY_HISTORY_SET_RULE = 1,	/* Rule */
	KEY_HISTORY_REMOVE_RULE = 2,	/* Key is the rule's prefix */
	KEY_HISTORY_PURGE_KEY = 3,	/* Key */
	KEY_HISTORY_PURGE_PREFIX = 4,	/* Key */
	KEY_HISTORY_EXPIRE = 5,		/* Now, in nanoseconds since 1970 */
	KEY_HISTORY_REDATE = 6		/* Now replaces all later times */
};

#define KEY_HISTORY_ENTRY(F, T)						\
	F(T, UINT, , format, "Format", 0, NULL)				\
	F(T, UINT, , op, "Op", 0, NULL)					\
	F(T, STRUCT, key_retention, rule, "Rule", 0, NULL)		\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, INT, , now, "Now", 0, NULL)
SCHEMA_DECLARE(key_history_entry, KEY_HISTORY_ENTRY)

/*
 * Encodes a log entry, and sets its format.  The entry's result is a boolean,
 * which is false if there was no such rule or nothing to purge.
 */
void store_entry_key_history(struct wbuf *, const struct key_history_entry *);

/* Returns true if there is at least one rule. */
bool store_key_history_on(const struct store *);
bool store_key_history_covers(const struct store *, const char *key);
/* Returns true if KEY_HISTORY_EXPIRE with this time would change something. */
bool store_key_history_due(const struct store *, int64_t now);
/* Returns false if no row is dated after this time.  True is only a hint. */
bool store_key_history_after(const struct store *, int64_t time);
/* Returns the key's rule, which the store owns, or NULL. */
const struct key_retention *store_key_rule(const struct store *,
    const char *key);
/*
 * Returns true if every key with the prefix that was deleted after the index
 * still has history.  False is only a hint, because it counts whole rules.
 */
bool store_key_history_reaches(const struct store *, const char *prefix,
    uint64_t index);
/*
 * Finds the state that the key had at the index, which borrows from the store.
 * Returns false if the key has changed since, and its history starts later.
 */
bool store_key_version_at(const struct store *, const char *key, uint64_t index,
    struct key_version *);

/*
 * These append to a list whose elements borrow from the store.  The caller
 * frees only the array.  Rules and keys are sorted.  Versions start with the
 * current one, and there are none if no change of the key is recorded.
 */
void store_key_retention(const struct store *, struct key_retention_vec *);
void store_key_versions(const struct store *, const char *key,
    struct key_version_vec *);
void store_recorded_keys(const struct store *, const char *prefix,
    struct recorded_key_vec *);

#endif
