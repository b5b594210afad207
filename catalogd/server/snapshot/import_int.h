/*
 * What import.c has opened, for the process that reads it.
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_IMPORT_INT_H
#define CATALOGD_SERVER_SNAPSHOT_IMPORT_INT_H

#include "catalogd/server/follower/copy.h"
#include "catalogd/server/snapshot/consul_raftdb.h"
#include "catalogd/server/store/store.h"

#define ORIGIN_SNAPSHOTS 4	/* Consul keeps two */

struct origin_snapshot {
	char	 name[64];	/* "TERM-INDEX-MILLISECONDS" */
	uint64_t term, index, ms;
	int	 meta, state;	/* meta.json, state.bin */
};

struct origin_segment {
	char	 name[WAL_NAME_SIZE];
	int	 fd;
};

struct origin_files {
	int	 archive;	/* a backup; -1: none */
	int	 log;		/* raft.db of a Consul server; -1: none */
	bool	 wal;		/* log is wal-meta.db, with these segments */
	struct origin_segment segment[WAL_SEGMENTS_MAX];
	size_t	 nsegments;
	struct origin_snapshot snapshot[ORIGIN_SNAPSHOTS]; /* newest first */
	size_t	 nsnapshots;
	const struct consul_copy *copy;	/* of a follower, or NULL */
	struct wbuf *export;	/* gets Consul's log as it is, or is NULL */
};

/*
 * Reads them into a new store, which the caller frees.  Returns the index up to
 * which it has the state, or 0 and one line.  The caller clears the summary,
 * which is empty for a backup.
 */
uint64_t origin_load(const struct origin_files *, struct store **,
    struct consul_summary *, char *err, size_t errlen);
/* Reads an export into an empty copy.  Returns 0, or -1 if it is invalid. */
int origin_parse_export(const uint8_t *, size_t, struct consul_copy *);

#endif
