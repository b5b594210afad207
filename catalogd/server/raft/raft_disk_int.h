/*
 * Private state of the Raft log's files.  See raft_disk.h.
 *
 *	raft_disk_load.c	reads the files at start
 *	raft_disk.c		queues entries and metadata, on the loop
 *	raft_disk_snapshot.c	has snapshots written
 *	raft_disk_read.c	reads snapshots for other servers
 *	raft_disk_write.c	the blocking operations on the log
 *	raft_disk_verify.c	notices files that were removed or truncated
 *
 * There is no lock.  struct log_files belongs to the writer's thread, and a job
 * belongs to it from writer_run() until its callback.
 */
#ifndef CATALOGD_RAFT_DISK_INT_H
#define CATALOGD_RAFT_DISK_INT_H

#include <bsd/sys/queue.h>
#include <time.h>

#include "catalogd/server/raft/raft_disk.h"

#define DISK_NAME_MAX	64
#define DISK_TEMP	"snap."	/* prefix of an incomplete file's name */

/* The entries of one write. */
struct frame_job {
	TAILQ_ENTRY(frame_job)	 entry;
	struct wbuf		 w;
	uint64_t		 first;
	uint32_t		 count;
	uint64_t		 epoch;
	size_t			 bytes;		/* counted in the backlog */
	bool			 ended;		/* it takes no more entries */
};
TAILQ_HEAD(frame_jobs, frame_job);

struct segment {
	uint64_t	 first;
	size_t		 size;		/* up to the end of its last record */
	bool		 damaged;
};

/* See disk_damaged(). */
struct disk_damage {
	char		 name[DISK_NAME_MAX];	/* "" if there is none */
	uint64_t	 index;
};

/* The operation that failed, for "cannot VERB DIRECTORY/NAME". */
struct disk_fault {
	const char	*verb;
	char		 name[DISK_NAME_MAX];
};

struct log_files {
	int		 dirfd;		/* constant; -1 in memory */
	bool		 repairs;	/* see disk_enable_repair() */
	bool		 has_meta, meta_damaged, snapshot_damaged;
	char		*meta_path;
	char		 snapshot[DISK_NAME_MAX];	/* the newest, or "" */
	uint64_t	 snapshot_size;
	struct segment	*seg;
	size_t		 nseg;
	int		 segfd;		/* of the last segment, or -1 */
	size_t		 ahead;		/* its length, including the zeros */
	bool		 no_ahead;	/* fallocate() is not supported */
	uint64_t	 next;		/* the index after the last record */
	/* The disk may differ from what the page cache shows. */
	bool		 suspect;
	uint8_t		*tail;		/* last record, to be written again */
	size_t		 tail_len;
	bool		 reserve_due;
	/* The directory's ctime when all segments were found, or zero. */
	struct timespec	 verified;
	struct disk_fault fault;	/* of the last failure */
};

struct snapshot_job {
	struct disk	*d;
	uint64_t	 index, term;
	char		 temp[DISK_NAME_MAX];	/* "" once it is renamed */
	uint64_t	 size;		/* of the file, once it is renamed */
	bool		 foreign;	/* it came from another server */
	int		 prune_error;
	struct disk_fault fault;

	/* A snapshot that the writer writes from memory. */
	struct wbuf	 head, owned;
	const uint8_t	*data;
	size_t		 len, done;
	int		 fd;

	/* A snapshot that a forked process writes. */
	struct worker	*worker;

	/* For disk_rewind().  The index is 0 if there are only entries. */
	bool		 rewinds;
	bool		 rewound;	/* the new log is complete */
	const struct log_entry *entry;
	size_t		 n;
	char		 old[DISK_NAME_MAX];	/* the snapshot to remove */
};

/* One job of the writer.  Its parts are optional, and run in this order. */
struct log_step {
	struct wbuf		 meta;
	struct snapshot_job	*install;
	struct frame_job	*frame;
	bool			 meta_stored;	/* even if a later part failed */
	bool			 displaced;	/* so nothing is written */
	bool			 thorough;	/* see log_files_verify() */
	bool			 meta_damaged;	/* after the step */
	struct disk_damage	 damage;	/* after the step */
	struct disk_fault	 fault;
};

struct disk {
	char		*dir, *shown;
	bool		 looks;		/* it writes nothing */
	struct log_files files;

	struct ev	*ev;
	struct writer	*writer;
	struct disk_ops	 ops;
	bool		 stopped;	/* there are no more callbacks */

	struct log_meta	 meta;
	bool		 meta_due;
	struct snapshot_job *install;	/* waits for the next step */
	struct frame_jobs frames;
	size_t		 backlog;	/* bytes of frames, with the step's */
	uint64_t	 queued;	/* the index after the last entry */
	uint64_t	 epoch;		/* rises when entries are replaced */
	uint64_t	 log_bytes;

	struct log_step	 step;
	bool		 stepping;	/* the writer has the step */
	int		 error;		/* of the last step */
	struct disk_fault fault;	/* that goes with the error */
	struct disk_damage damage;
	struct ev_timer	*timer;		/* starts a step after a pause */
	bool		 step_due;	/* even if it has nothing to write */
	uint64_t	 thorough_ms;	/* when a thorough step is due */
	bool		 displaced;	/* see disk_set_displaced() */

	bool		 probing;	/* The writer is running a probe. */
	bool		 probe_writes;	/* that probe includes a write */
	int		 probe_error;	/* of the last one */
	uint64_t	 probe_ms;	/* when the next probe is due */
	uint64_t	 probe_write_ms; /* when a test write is due */

	struct snapshot_job *snap;	/* being written, or staged */
	size_t		 nreaders;
};

/* raft_disk_load.c */
void disk_segment_name(char *buf, size_t len, uint64_t first);
void disk_snapshot_name(char *buf, size_t len, uint64_t index, uint64_t term);

/* raft_disk.c */
/* Queues a job.  The callers bound their own jobs, so it is never refused. */
void disk_run(struct disk *, int (*work)(void *), void (*done)(void *, int),
    void *arg);
/* Drops the queued entries, and queues the installation.  Takes the job. */
void disk_queue_install(struct disk *, struct snapshot_job *);
/* Writes "cannot VERB DIRECTORY/NAME: REASON" to buf. */
void disk_describe(const struct disk *, const struct disk_fault *, int error,
    char *buf, size_t len);

/*
 * raft_disk_verify.c.  Blocks.  Returns false if a start would not find a file
 * as it was written, after it has set the fault of the struct log_files.  A file
 * that can be repaired is only marked as damaged.  Unless thorough is set, a
 * segment before the last can be truncated without being marked.
 */
bool log_files_verify(struct log_files *, const char *dir, bool thorough);
/* Returns the newest segment that is marked, or else a marked snapshot. */
struct disk_damage log_files_damage(const struct log_files *);

/* raft_disk_snapshot.c */
void disk_snapshot_free(struct snapshot_job *);

/*
 * raft_disk_write.c.  These functions block.  They return 0, or an errno value
 * after they have set the fault of the struct log_files.
 */
int log_files_step(struct log_files *, struct log_step *);
/* Gives a synced snapshot its final name, durably.  It can be repeated. */
int log_files_publish(struct log_files *, struct snapshot_job *);
/* Removes the segments and the snapshots that this snapshot replaces. */
int log_files_prune(struct log_files *, const struct snapshot_job *);
/*
 * Checks the free space, and can test the disk with a write outside the log.
 * It does not set the fault.
 */
int log_files_probe(const struct log_files *, bool with_write);
/* Closes the last segment, and releases its preallocated space. */
void log_files_close_segment(struct log_files *);

#endif
