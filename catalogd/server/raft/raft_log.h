/*
 * The bytes on disk: segments of the log, the metadata, snapshots.  Coding and
 * checking alone; raft_disk*.c have the files.
 *
 * A segment is a header and frames, and zeros up to the file's end: space is
 * taken ahead, and given back when the segment ends.  A frame is what one write
 * carried, and is synced before the next begins.  So a frame that does not
 * check out was torn by a crash only if none follows it and bytes of it are
 * missing (the file ends, or a disk block is all zero).  Everything else is
 * damage, which is not repaired here.  Whole frames that became zeros show in
 * what follows: in the next segment, or in the metadata, which say where the
 * log ended at an orderly stop.
 *
 *	segment:  "DISCOLG1" first u64  zero u32  crc u32
 *	frame:    magic u32  body u32  first u64  count u32  crc u32 (of the body)
 *		  lag u32  crc u32 (of these)
 *	body:     count times { term u64, type u8, len u32, bytes }, then 0xa5
 *	metadata: "DISCOMD3" id u64  term u64  vote u64  cluster u64  last u64
 *		  flags u32  crc u32 (older: "DISCOMD2" has no last, "DISCOMD1"
 *		  no cluster either), then the marker if there is a minimum
 *	snapshot: "DISCOSN1" index u64  term u64  conf index u64  conf u32
 *		  data u64  crc u32 (conf and data)  crc u32 (of these)
 *
 * When a frame was written, the log was committed up to first + count - lag.  A
 * lag of 0 means that this is unknown.  Versions up to 0.9 write 0, and ignore it.
 */
#ifndef CATALOGD_RAFT_LOG_H
#define CATALOGD_RAFT_LOG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/base/buf.h"

/*
 * No log or term gets that far.  A greater number is refused wherever one comes
 * in, from disk or another server, for it would overflow in sums.
 */
#define LOG_NUMBER_MAX ((uint64_t)1 << 62)

#define LOG_SEGMENT_HEAD 24
#define LOG_FRAME_HEAD 32
/* The largest entry.  Larger ones are refused before they are proposed. */
#define LOG_ENTRY_MAX (16u << 20)
/* A frame is closed once it has this size, so one entry at most exceeds it. */
#define LOG_FRAME_FULL (1u << 20)
#define LOG_FRAME_MAX (LOG_FRAME_FULL + LOG_ENTRY_MAX + 64)

struct log_entry {
	uint64_t	 index, term;
	uint8_t		 type;		/* enum raft_entry_type */
	const uint8_t	*p;
	size_t		 len;
	uint64_t	 commit;	/* known when it was written, or 0 */
};

void log_segment_head(struct wbuf *, uint64_t first);
/* Makes a frame: begin on an empty buffer, add entries, end. */
void log_frame_begin(struct wbuf *, uint64_t first);
void log_frame_add(struct wbuf *, const struct log_entry *);
void log_frame_end(struct wbuf *, uint32_t count);

enum log_result { LOG_OK, LOG_TORN, LOG_DAMAGED };
typedef void log_entry_fn(const struct log_entry *, void *arg);
/*
 * Reads a segment whose name says that it begins at `first`.  fn gets the
 * entries in order; one whose index is not above those before it replaces them
 * and what follows them.  *good: how many bytes check out; with LOG_OK all
 * bytes behind them are zeros.  LOG_TORN comes only if this is the last
 * segment.
 */
enum log_result log_scan(const uint8_t *, size_t, uint64_t first, bool last,
    log_entry_fn *, void *arg, size_t *good, const char **why);
/*
 * Reads every intact frame of a segment, also after damage.  fn gets NULL where
 * bytes are skipped.  The order of the entries is not checked.
 */
void log_scan_intact(const uint8_t *, size_t, log_entry_fn *, void *arg);
/*
 * Returns the offset of the last frame in the bytes that log_scan() found good,
 * or 0 if there is only the segment's header.
 */
size_t log_last_frame(const uint8_t *, size_t good);

/*
 * last: the index of the last record at an orderly stop, so that a log which
 * was cut since is noticed; 0: the server runs, or was not stopped in order.
 */
enum {
	META_HAS_LOG = 1,
	/* Versions up to 0.9 set the value 2 during a recovery. */
	META_RECOVERING = 4,	/* cluster is the ID from before peers.json */
	META_RESCUED = 8,	/* the log is in a backup, and may be replaced */
};
struct log_meta {
	uint64_t	id, term, vote, cluster;
	uint32_t	flags;
	uint64_t	last;
	/*
	 * The level of the oldest disco that may open the log, or 0.  The file
	 * is then too large for 0.4 and 0.5, which would ignore this field.
	 */
	unsigned	minimum;
};
#define META_MARKED_LEN	4608
void log_meta_encode(struct wbuf *, const struct log_meta *);
int log_meta_decode(const uint8_t *, size_t, struct log_meta *);

struct log_snapshot {
	uint64_t	 index, term, conf_index;
	const uint8_t	*conf;		/* as libraft encodes it */
	size_t		 conf_len;
	const uint8_t	*data;
	size_t		 data_len;
};
/* Encodes everything but the data, which follows it in the file. */
void log_snapshot_head(struct wbuf *, const struct log_snapshot *);
/* Returns the size of its file. */
uint64_t log_snapshot_size(const struct log_snapshot *);
/* After a failure, conf is NULL or points to bytes that may be damaged. */
int log_snapshot_decode(const uint8_t *, size_t, struct log_snapshot *);

/* The verification of a snapshot's file in pieces.  It starts as zeros. */
struct log_snapshot_check {
	bool		 begun;
	uint64_t	 left;		/* bytes */
	uint32_t	 sum, expected;
};
/*
 * Adds the next piece; the first must contain the header.  Returns false if the
 * file is damaged, at the latest for its last piece.
 */
bool log_snapshot_check(struct log_snapshot_check *, const uint8_t *, size_t);

#endif
