/*
 * The security table: the replicated state that decides who belongs to a secure
 * cluster.  No KV request can read or change it.
 *
 * A row has a kind, a name and a value.  Names compare without regard to case.
 * The module that owns a kind defines the schema of its values, and limits the
 * size and the number of its rows.
 *
 * The rows are part of Raft snapshots and of backups.  A restore into a running
 * cluster adds only the rows that the cluster lacks.  A deleted row can
 * therefore come back: to record that something has been used up, change its
 * row instead of deleting it.  Tickets are an exception, because the leader
 * removes them from the backup (catalogd/server/snapshot/amend.h).
 */
#ifndef CATALOGD_STORE_STORE_SECURITY_H
#define CATALOGD_STORE_STORE_SECURITY_H

#include <stdbool.h>
#include <stdint.h>

#include "common/schema/schema.h"
#include "common/types/history.h"

struct store;
struct wbuf;

/*
 * The kinds of rows.  These strings are stored, and must never change.  Rows of
 * SECURITY_CLUSTER describe the running hosts, so a restore into a running
 * cluster never adds them.
 */
#define SECURITY_CLUSTER	"cluster"	/* the security phase and keys */
#define SECURITY_TICKET		"ticket"	/* by hash: a ticket_row */
#define SECURITY_NODE		"node"		/* by node name: enrollment */
#define SECURITY_RECEIPT	"receipt"	/* by node name: its last ticket */

/* The index is that of the entry that last wrote the row, and is never 0. */
#define SECURITY_ROW(F, T)						\
	F(T, STR, , kind, "Kind", 0, NULL)				\
	F(T, STR, , name, "Name", 0, NULL)				\
	F(T, BYTES, , value, "Value", S_SECRET, NULL)			\
	F(T, UINT, , index, "Index", 0, NULL)
SCHEMA_DECLARE(security_row, SECURITY_ROW)

/*
 * Writes or removes a row.  With cas, the stored row must have row.index; an
 * index of 0 requires that there is no such row.
 */
#define SECURITY_OP(F, T)						\
	F(T, STRUCT, security_row, row, "Row", 0, NULL)			\
	F(T, BOOL, , remove, "Remove", 0, NULL)				\
	F(T, BOOL, , cas, "CAS", 0, NULL)
SCHEMA_DECLARE(security_op, SECURITY_OP)

/*
 * The body of a log entry.  If the cause has a time (history_stamp()), the
 * events become history rows; they need a kind, but no time, index or author.
 */
#define SECURITY_CHANGE(F, T)						\
	F(T, LIST, security_op, ops, "Ops", 0, NULL)			\
	F(T, LIST, history_row, events, "Events", 0, NULL)		\
	CAUSE_FIELD(F, T)
SCHEMA_DECLARE(security_change, SECURITY_CHANGE)

/*
 * Appends an operation that sets a row to the encoding of value, or removes the
 * row if value is NULL.  The arguments are copied.  The result is valid until
 * the next append, so that the caller can set cas and row.index.  Free the
 * change with schema_clear().
 */
struct security_op *security_change_add(struct security_change *,
    const char *kind, const char *name, struct schema *, const void *value);

/*
 * Encodes a log entry.  Its result is true, or false if a cas condition did not
 * hold before the entry; in that case no operation is applied.
 */
void store_entry_security(struct wbuf *, const struct security_change *);

/*
 * Decodes a row's value into an object that the caller clears, and returns the
 * row's index.  Returns 0 and a zeroed object if there is no such row, or if
 * its value does not fit the schema.
 */
uint64_t store_security_get(const struct store *, const char *kind,
    const char *name, struct schema *, void *value);

/* Visits the rows of a kind until fn returns false.  The row is borrowed. */
typedef bool store_security_fn(const struct security_row *, void *arg);
void store_each_security(const struct store *, const char *kind,
    store_security_fn *, void *arg);

/* Returns the index of the table's last log entry, or 0 if there was none. */
uint64_t store_security_index(const struct store *);

/*
 * Prepares a restored store to replace that of a running cluster, by copying
 * the running cluster's rows over those of the backup.
 */
void store_security_carry_over(struct store *restored,
    const struct store *running);

/*
 * Version 0.4 stores tickets as reserved keys.  The functions above read those
 * as rows of SECURITY_TICKET, and every entry of the table first moves them
 * into it, with their indexes.
 */
bool store_has_legacy_tickets(const struct store *);

#endif
