/*
 * The writer: a thread that does file I/O for an event loop, so that a slow or
 * frozen disk never stops the loop.  It is the only way in which a daemon
 * changes files after start-up.
 *
 * Jobs run one at a time, in the order in which they were queued.  Their
 * callbacks run on the loop in the same order, never within the call that
 * queued them.  All functions are for the loop's thread.
 */
#ifndef COMMON_NET_WRITER_H
#define COMMON_NET_WRITER_H

#include <errno.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct ev;
struct writer;

/*
 * Runs on the writer's thread, and returns 0 or an errno value.  It must not
 * log, use a struct wbuf, or touch anything that the loop uses meanwhile.
 */
typedef int writer_work_fn(void *arg);
/* Runs on the loop.  error is 0 or an errno value. */
typedef void writer_done_fn(void *arg, int error);

/* The error of a job that did not fit into the queue. */
#define WRITER_EFULL	ENOBUFS

enum writer_op {
	WRITER_REPLACE,		/* atomic, and synced with its directory */
	WRITER_REMOVE,		/* synced; a missing file is no error */
	WRITER_REPLACE_LAZY,	/* atomic, but a power cut can empty the file */
	WRITER_REMOVE_LAZY,	/* a power cut can bring the file back */
	WRITER_APPEND		/* to an existing file; not synced */
};

struct writer_file {
	enum writer_op	 op;
	const char	*path;
	const void	*data;		/* copied, and wiped after use */
	size_t		 len;
	unsigned	 mode;		/* of a replaced file */
};

struct writer_stats {
	uint64_t	waiting_ms;	/* age of the oldest unfinished job */
	uint64_t	busy_ms;	/* how long the current job has run */
	uint64_t	last_us;	/* duration of the last finished job */
	uint64_t	total_us;	/* duration of all finished jobs */
	uint64_t	finished, failed, refused;
	size_t		queued_bytes;
};

/* The slowest figures among the writers of a process. */
struct writer_load {
	uint64_t	waiting_ms;	/* age of the oldest unfinished job */
	uint64_t	longest_us;	/* duration of the longest finished job */
};

/*
 * Starts the thread.  In a daemon, call this after the privileges are dropped
 * and before the system call filter is installed; child_writer() returns one
 * that was started so.  The queue holds max_bytes, or one job of any size.
 */
struct writer *writer_new(struct ev *, size_t max_bytes);
/* Waits for all jobs as writer_wait() does, then ends.  NULL is allowed. */
void writer_free(struct writer *);

/*
 * Queues work(arg), and calls done(arg, error) afterwards unless done is NULL.
 * size is the memory that the job holds until then.  Returns 0, or WRITER_EFULL
 * without calling either function.
 */
int writer_run(struct writer *, writer_work_fn *, writer_done_fn *, void *arg,
    size_t size);

/*
 * Queues a change to a file, and returns like writer_run().  If the last change
 * to that path has not started and has the same done and arg, the two become
 * one job with one callback.  A request that waits for its own write therefore
 * passes an arg of its own.
 */
int writer_change(struct writer *, const struct writer_file *,
    writer_done_fn *, void *arg);

/*
 * Blocks until all jobs have finished, and runs their callbacks.  That includes
 * jobs which the callbacks queue.  It is for start-up, shutdown and tests.
 * Returns false if timeout_ms passed first; 0 means no timeout.
 */
bool writer_wait(struct writer *, uint64_t timeout_ms);

void writer_stats(struct writer *, struct writer_stats *);

/*
 * Returns the load of this process's disks for "discoctl status" and the
 * metrics.  longest_us covers the time since the previous call.
 */
struct writer_load writer_take_load(void);
/* Leaves a writer out of that load, because it serves a socket or terminal. */
void writer_not_disk(struct writer *);

/* Like strerror(), but explains WRITER_EFULL. */
const char *writer_strerror(int error);

#endif
