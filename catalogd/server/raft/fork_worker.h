/*
 * A process for one piece of work, forked from a daemon, that has nothing of it
 * but its memory, its standard error and its crash handler.
 */
#ifndef CATALOGD_RAFT_FORK_WORKER_H
#define CATALOGD_RAFT_FORK_WORKER_H

#include <sys/types.h>

#include <stddef.h>

struct ev;
struct worker;

/* fork(); the new process also keeps these descriptors, in rising order. */
pid_t fork_alone(const int *keep, size_t n);
/* Returns the wait status of such a process.  It blocks; use it at start-up. */
int wait_alone(pid_t);

/*
 * Calls fn with the wait status once the process has ended, never from within
 * this call.  The returned handle is freed just before that.
 */
typedef void worker_fn(int status, void *arg);
struct worker *worker_watch(struct ev *, pid_t, worker_fn *, void *arg);
/* Frees the handle at shutdown.  The process continues.  NULL is allowed. */
void worker_forget(struct worker *);
/* Returns the number of processes that are being watched. */
unsigned worker_count(void);

#endif
