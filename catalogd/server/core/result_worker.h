/*
 * A worker process that builds one result.
 *
 * The process is a fork of catalogd, so it sees the store as it was at its
 * start, whatever is written meanwhile.  It sends the result through a pipe,
 * of which the event loop reads a bounded part in each turn.
 *
 * A process that makes no progress is abandoned, because the sandbox does not
 * let catalogd kill it.  It ends at its next write to the pipe.
 */
#ifndef CATALOGD_SERVER_CORE_RESULT_WORKER_H
#define CATALOGD_SERVER_CORE_RESULT_WORKER_H

#include <stdbool.h>

struct ev;
struct reply;
struct result_worker;

struct result_worker_ops {
	/*
	 * Runs in the new process, and fills in the reply.  Nothing else that
	 * it changes reaches catalogd.  Its value is passed to built().
	 */
	bool	(*build)(struct reply *, void *arg);
	/*
	 * Takes over the body, error, rows, delta and failover flag of that
	 * reply.  If the process has died or is stuck, the reply has only an
	 * error.
	 */
	void	(*built)(struct reply *, bool value, void *arg);
	/* Runs after built() if the process is abandoned. */
	void	(*stuck)(void *arg);
	/* Runs last, when the process has ended.  The handle is then freed. */
	void	(*ended)(struct result_worker *, void *arg);
};

/*
 * Starts the process with a copy of the reply, which remains the caller's.
 * Returns NULL and sets errno if it cannot.
 */
struct result_worker *result_worker_start(struct ev *, struct reply *,
    const struct result_worker_ops *, void *arg);
/* Abandons the process at shutdown, without callbacks.  NULL is allowed. */
void result_worker_free(struct result_worker *);

#endif
