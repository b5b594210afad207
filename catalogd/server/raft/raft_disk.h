/*
 * The files of one server's Raft log: entries, metadata and snapshots.
 *
 * disk_open() loads them and blocks.  From disk_start() on, all I/O runs on a
 * writer (common/net/writer.h) or in a forked process, and the callbacks report
 * what has become durable.  Metadata is durable before any entry or installed
 * snapshot that was queued after it.
 *
 * After a failed write or sync, the log is cut back to its last synced record,
 * and the data is written again from memory until that succeeds.
 *
 * Before each write, and every second without one, the writer verifies that the
 * files are still in place.  If they are not, it writes nothing, and the error
 * is ESTALE until they are back.
 *
 * Without a directory, metadata is discarded and nothing else may be written.
 */
#ifndef CATALOGD_RAFT_DISK_H
#define CATALOGD_RAFT_DISK_H

#include "catalogd/server/raft/raft_log.h"
#include "common/net/ev.h"

struct disk;
struct disk_reader;
struct writer;

/* The callbacks run on the loop, never within a call to this module. */
struct disk_ops {
	/* The metadata of the last disk_meta_write() is durable. */
	void	(*meta_stored)(void *arg);
	/* All entries up to this index are durable. */
	void	(*persisted)(uint64_t index, void *arg);
	/* disk_snapshot_stage() has ended.  A failure has been logged. */
	void	(*staged)(bool ok, void *arg);
	/*
	 * The snapshot at index is durable, and has size bytes.  An index of 0
	 * means that it was not written, for a reason that has been logged.
	 */
	void	(*snapshotted)(uint64_t index, uint64_t size, void *arg);
	/* disk_error() has changed. */
	void	(*error_changed)(void *arg);
	void	*arg;
};

/* What was found at start.  disk_found_clear() frees it. */
struct disk_found {
	bool			 has_meta;
	struct log_meta		 meta;
	bool			 has_snapshot;
	struct log_snapshot	 snapshot;
	char			*snapshot_file;	/* holds its data */
	struct log_entry	*entry;		/* after the snapshot */
	size_t			 n;
	uint64_t		 cut;		/* length of a torn write */
	bool			 damaged;	/* the cause of a failure */
};

/* ---- start and stop; these functions block ---- */

/*
 * Reads everything in dir, or keeps no files if dir is "".  Messages call the
 * directory `shown`, because dir is inside a chroot.  On failure, returns NULL
 * and writes a line to err that names the file.
 *
 * What was read may exist only in the page cache.  It is durable once
 * disk_sync() has succeeded or a callback has reported a write.
 */
struct disk *disk_open(const char *dir, const char *shown,
    struct disk_found *, char *err, size_t errlen);
/* Does the same for a stopped server, and changes nothing. */
struct disk *disk_look(const char *dir, const char *shown,
    struct disk_found *, char *err, size_t errlen);
/* Adds a copy of the entry, in place of all from its index on. */
void disk_found_add(struct disk_found *, const struct log_entry *);
void disk_found_clear(struct disk_found *);
/*
 * Writes everything that is queued, before disk_start().  Returns 0, or -1 with
 * errno set and a message in err; the rest then stays queued.
 */
int disk_sync(struct disk *, char *err, size_t errlen);
/*
 * Writes a snapshot that an empty log follows, before disk_start().  Returns 0,
 * or -1 with a message in err.
 */
int disk_snapshot_sync(struct disk *, const struct log_snapshot *, char *err,
    size_t errlen);
/* Starts the writer.  Call it before the system call filter is installed. */
void disk_start(struct disk *, struct ev *, const struct disk_ops *);
/*
 * Writes what is queued, without further callbacks.  If that succeeds, it
 * writes the given metadata with the index of the last entry, which marks a
 * clean shutdown.
 */
void disk_stop(struct disk *, const struct log_meta *);
/* Frees the disk.  All readers must have been freed.  NULL is allowed. */
void disk_close(struct disk *);

/* ---- the log ---- */

/* Queues the metadata, in place of any that is still waiting. */
void disk_meta_write(struct disk *, const struct log_meta *);
/* Queues consecutive entries, which replace all from the first one's index. */
void disk_append(struct disk *, const struct log_entry *, size_t n);

/* While this is set, the files count as removed. */
void disk_set_displaced(struct disk *, bool);

/* ---- snapshots; only one may be in progress ---- */

/*
 * Forks a process that calls dump and writes the result as a snapshot.  Returns
 * 0, or -1 with errno set if there can be no process.
 */
typedef void disk_dump_fn(struct wbuf *, void *arg);
int disk_snapshot_fork(struct disk *, const struct log_snapshot *,
    disk_dump_fn *, void *arg);
/* Writes a snapshot whose data is in the buffer.  Takes the buffer's memory. */
void disk_snapshot_write(struct disk *, const struct log_snapshot *,
    struct wbuf *data);
/*
 * Writes and syncs an encoded snapshot from another server, under a temporary
 * name.  The bytes are borrowed until staged() or disk_stop().  After success,
 * call one of the next two functions.
 */
void disk_snapshot_stage(struct disk *, const struct log_snapshot *,
    const uint8_t *, size_t);
/*
 * Replaces the log and its queued entries with the staged snapshot.  This is
 * retried until it succeeds, and snapshotted() then reports it.
 */
void disk_snapshot_install(struct disk *);
void disk_snapshot_discard(struct disk *);
/*
 * Like disk_snapshot_install(), but for a log that ends at or before the index
 * of the current snapshot.  It consists of the staged snapshot, if there is one,
 * and these entries, which are borrowed until snapshotted().  A crash leaves
 * either the current snapshot or all of the new log.
 */
void disk_rewind(struct disk *, const struct log_entry *, size_t n);

/* Delivers borrowed bytes, or an errno value if the file cannot be read. */
typedef void disk_read_fn(const uint8_t *, size_t, int error, void *arg);
/* Returns a reader for a snapshot's file, or NULL if there are too many. */
struct disk_reader *disk_reader_new(struct disk *, uint64_t index,
    uint64_t term);
/* Requests the next 1 to max bytes, unless a request is in progress. */
void disk_reader_next(struct disk_reader *, size_t max, disk_read_fn *,
    void *arg);
/* Cancels the callback and frees the reader.  NULL is allowed. */
void disk_reader_free(struct disk_reader *);

/* ---- damaged files ---- */

/*
 * Call this before disk_start() if the caller acts on disk_damaged().  Otherwise
 * a truncated file counts as removed.
 */
void disk_enable_repair(struct disk *);
/*
 * Returns the borrowed name of a file that was found truncated or corrupt, or
 * NULL.  A new snapshot that reaches *index replaces it.  index may be NULL.
 */
const char *disk_damaged(const struct disk *, uint64_t *index);

/* ---- status ---- */

/* Returns the errno value of the log's last write, or 0 if it succeeded. */
int disk_error(const struct disk *);
/*
 * Every few seconds, the writer probes whether the disk has space.  While the log
 * is idle, it also tests a sync now and then.  This returns the last probe's
 * errno value, or 0.
 */
int disk_probe_error(const struct disk *);
/*
 * If disk_error() is ESTALE because of a file or the directory itself, writes
 * its path to buf and returns true.
 */
bool disk_lost_file(const struct disk *, char *buf, size_t len);
/* Returns the bytes of entries that are queued and not yet durable. */
size_t disk_backlog(const struct disk *);
/* Returns the bytes of log that no snapshot covered at start, or came since. */
uint64_t disk_log_bytes(const struct disk *);
/* Returns the borrowed writer, or NULL in memory and before disk_start(). */
struct writer *disk_writer(const struct disk *);
bool disk_in_memory(const struct disk *);

#endif
