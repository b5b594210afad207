/*
 * A worker process that builds one result.
 *
 * The process is a fork of catalogd, so it sees the store as it was at its
 * start, whatever is written meanwhile.  It sends the result through a pipe,
 * of which the event loop reads a bounded part in each turn.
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
	 * reply.  If the process has died, the reply has only an error.
	 */
	void	(*built)(struct reply *, bool value, void *arg);
	/* Runs last, when the process has ended and the handle is freed. */
	void	(*ended)(void *arg);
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
