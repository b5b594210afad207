/*
 * Reader for the write-ahead log that a Consul server keeps in raft/wal.
 *
 * wal-meta.db is a BoltDB file.  Its key "m" in the bucket "wal-meta" lists the
 * segments as JSON, each with the range of its entries that counts.  Numbers in
 * a segment are little-endian:
 *
 *	header:	magic u32  zero u32  first index u64  ID u64  codec u64
 *	frame:	type u8  three zeros  number u32
 *	  1 an entry, 2 offsets: the number is the length of what follows, which
 *	    is padded to a multiple of 8
 *	  3 a commit: the number is the CRC-32C of the bytes since the last
 *	    commit, or since the start of the file
 *	entry:	index, term and type as varints; data and extensions, each with
 *		a varint of length; a time
 */
#ifndef CATALOGD_SERVER_SNAPSHOT_CONSUL_WAL_H
#define CATALOGD_SERVER_SNAPSHOT_CONSUL_WAL_H

#include <stddef.h>
#include <stdint.h>

#include "catalogd/server/snapshot/boltdb.h"
#include "common/takeover/record.h"

#define WAL_SEGMENTS_MAX	256	/* of 64 MiB each */
#define WAL_NAME_SIZE		42	/* 20 digits, "-", 16 digits, ".wal" */

struct wal_segment {
	const char	*name;		/* of the file */
	const uint8_t	*p;
	size_t		 len;
};

/* Returns 0 to continue, or -1 after it has recorded an error. */
typedef int consul_record_fn(const struct consul_record *, void *arg);

struct wal_reader {
	const struct wal_segment *segment;	/* the files, in any order */
	size_t			 nsegments;
	uint64_t		 after;	/* earlier segments are not read */
	consul_record_fn	*fn;
	void			*arg;
	char			*err;
	size_t			 errlen;
};

/*
 * Calls fn for each committed entry, in order.  A torn write at the end of the
 * log is ignored.  Returns 0, or -1 if fn failed or with a message in err.
 */
int wal_each(const struct bolt *meta, const struct wal_reader *);

#endif
