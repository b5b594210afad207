/*
 * The replicated log that a Consul server left, applied to a store
 * by the same code as disco's own: its entries are a type and the request that
 * disco's have (store.h).  Everything on the disk counts as committed, which is
 * what Consul makes of it when it starts alone.
 *
 * The log is in raft/wal (consul_wal.h) or in raft.db, where a record is:
 *
 *	key	its index, u64 big-endian
 *	value	{ Index, Term, Type, Data, Extensions }, where Type is
 *		0 a command, 5 a membership; others have nothing to carry out
 *
 * A command of more than 512 kB is in several records, whose Extensions say
 * which part of which.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_CONSUL_RAFTDB_H
#define CATALOGD_SERVER_SNAPSHOT_CONSUL_RAFTDB_H

#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/raft/raft_log.h"
#include "catalogd/server/snapshot/consul_wal.h"
#include "catalogd/server/store/store.h"
#include "common/takeover/vote.h"

/* The files of a log in memory, or else the entries of a follower's copy. */
struct consul_log {
	const uint8_t		 *db;	/* raft.db, or wal-meta.db */
	size_t			  dblen;
	bool			  wal;
	const struct wal_segment *segment;
	size_t			  nsegments;
	const struct log_entry	 *entry;
	size_t			  nentries;
	/* Unless it is NULL, this gets each record that is applied. */
	struct wbuf		 *records;
};

/*
 * Carries out what is later than the state in the store, which is that of index
 * (0: there is none) with these records.  Returns the last index, or 0 and one
 * line.  The summary must have the term and the servers of that state, and gets
 * those at the end of the log.
 */
uint64_t consul_log_replay(struct store *, uint64_t index,
    const uint8_t *state, size_t statelen, const struct consul_log *,
    struct consul_summary *, char *err, size_t errlen);

#endif
