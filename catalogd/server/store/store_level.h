/*
 * The cluster's feature level and minimum version, as the store records them.
 * Both are levels; see version.h.  The level is the version that all servers
 * have reached.  The minimum is the oldest one that reads the data correctly.
 *
 * They are a field of ENTRY_NOTE, and of a record in Raft snapshots.  Backups
 * do not contain it.
 */
#ifndef CATALOGD_STORE_STORE_LEVEL_H
#define CATALOGD_STORE_STORE_LEVEL_H

#include <stdbool.h>
#include <stdint.h>

#include "common/base/version.h"
#include "common/schema/schema.h"
#include "common/types/history.h"

struct store;
struct wbuf;

/* Only the replay of a log from before 1.0 is below these levels. */
/* From this level on, a full history drops the rows of its largest owner. */
#define LEVEL_OWNERS	6
/* From this level on, sessions set the status of the checks that name them. */
#define LEVEL_SESSION_CHECKS 6
/* From this level on, the servers can assign virtual addresses. */
#define LEVEL_VIRTUAL	7
/* From this level on, the history has queries and tags, but no idle writes. */
#define LEVEL_HISTORY_CHANGES 14
/* From this level on, the history has the first failure of a new check. */
#define LEVEL_FIRST_FAILURE 15

/*
 * Held: a downgrade is in progress, so the leader must not raise the level.
 *
 * An entry with Checked is a downgrade, and only that can lower the minimum.
 * Checked is the index at which the leader found no newer data.  The entry has
 * no effect if a newer feature was used after it.
 *
 * The other fields are never in an entry.  Newest is the highest level of a
 * feature that has been used.  Used and Downgraded are the indexes of the last
 * use of a feature after 0.4, and of the last downgrade.
 * VirtualAddresses means that they are assigned; see store_virtual.h.
 */
#define LEVEL_STATE(F, T)						\
	F(T, UINT, , level, "Level", 0, NULL)				\
	F(T, UINT, , minimum, "Minimum", 0, NULL)			\
	F(T, BOOL, , held, "Held", 0, NULL)				\
	F(T, UINT, , checked, "Checked", 0, NULL)			\
	F(T, UINT, , newest, "Newest", 0, NULL)				\
	F(T, UINT, , used, "Used", 0, NULL)				\
	F(T, UINT, , downgraded, "Downgraded", 0, NULL)			\
	F(T, BOOL, , virtual_addresses, "VirtualAddresses", S_OPT, NULL)
SCHEMA_DECLARE(level_state, LEVEL_STATE)

/*
 * The body of ENTRY_NOTE.  A level of 0 means that it has none.  RuleRows has a
 * snapshot's changes of rules.  Versions before 0.8 skip that field, and must:
 * they would show such rows to callers that may not read them.  For the same
 * reason, versions before 1.2 skip RouteRows, which has queries and tags.
 */
#define LOG_NOTE(F, T)							\
	HISTORY_NOTE(F, T)						\
	F(T, STRUCT, level_state, level, "Level", S_OPT, NULL)		\
	F(T, LIST, history_row, rule_rows, "RuleRows", S_OPT, NULL)	\
	F(T, LIST, history_row, route_rows, "RouteRows", S_OPT, NULL)
SCHEMA_DECLARE(log_note, LOG_NOTE)

/* Returns the borrowed state.  Until a level is recorded, its level is 0. */
const struct level_state *store_level(const struct store *);
void store_entry_level(struct wbuf *, const struct level_state *);
/* Returns true and the level's fields if the entry sets the level. */
bool store_entry_is_level(const uint8_t *, size_t, struct level_state *);

/* Writes the level's record.  It must precede store_dump_history(). */
void store_dump_level(const struct store *, struct wbuf *);
/* Gives a restored store the level of the running one that it replaces. */
void store_level_carry_over(struct store *restored,
    const struct store *running);

#endif
