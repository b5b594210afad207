/*
 * The guard: a process that runs the command of "lock" or "services register",
 * and ends it with all its descendants when a pipe is closed.  So the command
 * does not outlive a discoctl that is killed.
 *
 * A session that was alive when a request was sent cannot lose its lock to
 * another one until the lock delay has passed since then.  With a lock, the
 * guard also ends the command within that time.  It reads confirmations from
 * the pipe and does no other I/O, so no network or terminal can delay it.
 */
#ifndef DISCOCTL_CMD_GUARD_H
#define DISCOCTL_CMD_GUARD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "discoctl/cmd/lock_proto.h"

#define GUARD_NO_LOCK	0	/* in place of a lock delay */
#define GUARD_GRACE_MS	5000	/* from SIGTERM to SIGKILL */
#define GUARD_MARGIN_MS	1000	/* from SIGKILL to the end of the lock delay */
/* The command receives SIGTERM when the last confirmation is this old. */
#define GUARD_SILENCE_MS(delay) ((delay) - GUARD_GRACE_MS - GUARD_MARGIN_MS)

enum guard_cause {
	GUARD_FAILED,		/* the guard did not finish its work */
	GUARD_EXITED,		/* the guard did not end the command */
	GUARD_STOPPED,		/* the guard received SIGTERM */
	GUARD_LOST,		/* the pipe was closed */
	GUARD_UNCONFIRMED	/* the last confirmation became too old */
};

struct guard_result {
	enum guard_cause	cause;
	bool			started;
	int			status;	/* from waitpid(), if it started */
};

/* Runs in a new process, executes the command, and does not return. */
typedef void guard_exec_fn(uint64_t fencing_token, void *arg);

/* The parent's side of a guard. */
struct guard_handle {
	pid_t			 pid;
	int			 fd;		/* the pipe; the parent closes it */
	struct guard_result	*result;	/* in shared memory */
};

/*
 * Starts a guard, or returns -1 with errno set.  The guard exits when the
 * command has exited, or when it has ended the command and all its descendants.
 *
 * delay_ms is the lock delay of the session.  The guard reads struct
 * lock_confirmation from the pipe, and starts the command after the first one
 * that is recent enough.  It passes on SIGHUP and SIGUSR1 from the parent, and
 * SIGTERM makes it end the command.
 *
 * With GUARD_NO_LOCK, the command starts at once, in a new process group.  The
 * guard passes on SIGINT and SIGTERM from the parent to that group, and SIGHUP,
 * SIGQUIT, SIGUSR1 and SIGUSR2 to the command.  It ignores other senders.
 */
int guard_start(struct guard_handle *, uint64_t delay_ms, guard_exec_fn *,
    void *arg);
/*
 * Returns the result of a guard that the parent has reaped, and frees the
 * handle.  If the guard was killed, it first kills all of the parent's
 * descendants.
 */
struct guard_result guard_finish(struct guard_handle *);

#endif
