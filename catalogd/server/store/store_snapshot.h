/*
 * What writing and reading snapshots share.  The records are those of Consul's
 * snapshots (snapshot.md 3): a header {LastIndex}, then records of a type byte
 * and a msgpack object.
 */
#ifndef CATALOGD_STORE_SNAPSHOT_H
#define CATALOGD_STORE_SNAPSHOT_H

#include "catalogd/server/store/store_i.h"
#include "common/snapshot/records.h"

enum record {
	REC_REGISTER = 0,
	REC_KEY = 2,
	REC_SESSION = 3,
	REC_OLD_ACL = 4,
	REC_TOMBSTONE = 5,
	REC_COORDINATES = 6,
	REC_QUERY = 7,
	REC_AUTOPILOT = 9,
	REC_OLD_BOOTSTRAP = 11,
	REC_INTENTION = 12,
	REC_CA_ROOT = 13,
	REC_CA_STATE = 14,
	REC_CA_CONFIG = 15,
	REC_INDEX = 16,
	REC_TOKEN = 17,
	REC_POLICY = 19,
	REC_CONFIG_ENTRY = 22,
	REC_ROLE = 23,
	REC_BINDING_RULE = 25,
	REC_AUTH_METHOD = 27,
	REC_CHUNKING = 29,
	REC_FEDERATION = 30,
	REC_METADATA = 31,
	REC_VIRTUAL = 32,
	REC_VIRTUAL_FREE = 33,
	REC_NOTE = 125		/* a log_note, only in Raft snapshots */
};

#define SNAP_HEADER(F, T)						\
	F(T, UINT, , last_index, "LastIndex", 0, NULL)			\
	F(T, INTMAP, , lock_delays, "LockDelays", S_OPT, NULL)
SCHEMA_DECLARE(snap_header, SNAP_HEADER)

#define SNAP_INDEX(F, T)						\
	F(T, STR, , key, "Key", 0, NULL)				\
	F(T, UINT, , value, "Value", 0, NULL)
SCHEMA_DECLARE(snap_index, SNAP_INDEX)

/* The indexes of whole tables, by the names they have in a snapshot. */
struct snap_table {
	const char	*key;
	size_t		 off;		/* in struct store_index */
};
#define SNAP_TABLES 15
extern const struct snap_table snap_tables[SNAP_TABLES];

/* Among Consul's indexes, and none: the last serial number of Connect's CA. */
#define CA_SERIAL "connect-ca-builtin-serial"
/* The index record of store_restore_mark(). */
#define RESTORE_MARK "disco-restore-mark"

/*
 * A row of a table that Consul does not have is saved as an index record, whose
 * name is a prefix and the encoded row.  The index must not be 0.
 * snap_get_row() decodes the rest of the name into a row that the caller
 * clears, or returns false if it is invalid.
 */
void snap_put_row(struct wbuf *, const char *prefix, struct schema *,
    const void *row, uint64_t index);
bool snap_get_row(const char *hex, struct schema *, void *row);

/*
 * A table of the store.  store_tables[] is in the order of a snapshot, and is
 * cleared in reverse.  Only dump is required.
 */
struct store_table {
	void		(*clear)(struct store *);
	void		(*dump)(const struct store *, struct wbuf *);
	/* Runs after the last record of a snapshot. */
	void		(*restored)(struct store *);
	/*
	 * For a table that uses snap_put_row(): the prefix, and the function
	 * that loads a row from the rest of the name.  It returns false if the
	 * row is invalid.  store_restore.c reads the records of Consul's tables.
	 */
	const char	*prefix;
	bool		(*restore)(struct store *, const char *, uint64_t index);
};
extern const struct store_table store_tables[];
extern const size_t store_ntables;

void acl_dump(const struct store *, struct wbuf *);
void autopilot_dump(const struct store *, struct wbuf *);
void catalog_dump(const struct store *, struct wbuf *);
void indexes_dump(const struct store *, struct wbuf *);
void kept_dump(const struct store *, struct wbuf *);
void kv_dump(const struct store *, struct wbuf *);
void queries_dump(const struct store *, struct wbuf *);
void sessions_dump(const struct store *, struct wbuf *);

void security_dump(const struct store *, struct wbuf *);
bool security_restore(struct store *, const char *hex, uint64_t index);

void shared_dump(const struct store *, struct wbuf *);
bool shared_restore(struct store *, const char *hex, uint64_t index);

void key_history_dump(const struct store *, struct wbuf *);
bool key_history_restore(struct store *, const char *rest, uint64_t index);
void key_history_restored(struct store *);

/*
 * Passes the records that store_digest() covers to fn, a few whole ones at a
 * time, so that a large store needs no large buffer.
 */
typedef void snap_piece_fn(const uint8_t *, size_t, void *arg);
void snap_each_piece(const struct store *, snap_piece_fn *, void *arg);

/* Keeps a record that means nothing here, to be written back. */
void store_keep(struct kept_list *, uint8_t type, const uint8_t *, size_t);

/* The highest index of any table. */
uint64_t store_last_index(struct store *);

static inline uint64_t *
snap_table_index(struct store *s, size_t i)
{
	return (uint64_t *)(void *)((char *)&s->index + snap_tables[i].off);
}

#endif
