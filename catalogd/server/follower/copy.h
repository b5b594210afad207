/*
 * A follower's copy of Consul's Raft log, in memory: a snapshot and the entries
 * after it.  Only configurations are interpreted.
 */
#ifndef CATALOGD_FOLLOWER_COPY_H
#define CATALOGD_FOLLOWER_COPY_H

#include "catalogd/server/raft/raft_log.h"
#include "common/takeover/record.h"

/* Consul may have voted in this term.  No candidate has this value. */
#define COPY_VOTE_UNKNOWN	2

/* A zeroed struct is an empty log. */
struct consul_copy {
	uint64_t		 term;		/* the current term */
	uint64_t		 vote;		/* in that term, or 0 */
	/* This is the copy_origin() of Consul's own files, or 0. */
	uint64_t		 origin;
	struct log_snapshot	 snapshot;	/* The index is 0 without one. */
	struct wbuf		 file;		/* the encoded snapshot */
	struct log_entry	*entry;		/* Each has an encoded record. */
	size_t			 n, room;
	uint64_t		 bytes;		/* of all entries */
	struct consul_tail	 tail;
};

void copy_clear(struct consul_copy *);

/* Returns the entry at that index, or NULL if the copy does not have it. */
const struct log_entry *copy_entry(const struct consul_copy *, uint64_t index);
/* Returns the term at that index, which may be the snapshot's, or else 0. */
uint64_t copy_term(const struct consul_copy *, uint64_t index);
/*
 * Sets the tail's servers and conf_index to the configuration at that index, or
 * to the snapshot's if there is no such entry.  Returns false for other entries.
 */
bool copy_servers(const struct consul_copy *, uint64_t index,
    struct consul_tail *);

/*
 * Stores a record in place of all entries from its index on.  The index must be
 * after the snapshot, and leave no gap.
 */
void copy_append(struct consul_copy *, const struct consul_record *);
/*
 * Copies a later snapshot.  If the log has the snapshot's last entry, this keeps
 * the entries after it and returns true.  Otherwise it drops all of them.
 */
bool copy_set_snapshot(struct consul_copy *, const struct log_snapshot *);

/* Returns a value that changes whenever Consul promises or stores something. */
uint64_t copy_origin(const struct consul_summary *);

#endif
