/*
 * The guard of "discoctl lock": a process that runs the command only while the
 * lock is confirmed.
 *
 * A session that was alive when a request was sent cannot lose its lock to
 * another one until the lock delay has passed since then.  The guard ends the
 * command and its descendants within that time.  It reads confirmations from a
 * pipe and does no other I/O, so no network or terminal can delay it.
 */
#ifndef DISCOCTL_CMD_LOCK_GUARD_H
#define DISCOCTL_CMD_LOCK_GUARD_H

#include <stdbool.h>
#include <stdint.h>

#include "discoctl/cmd/lock_proto.h"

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

/*
 * Makes the calling process the guard.  It reads struct lock_confirmation from
 * the descriptor, and starts the command after the first one that is recent
 * enough.  Returns when the command has exited, or when the command and all its
 * descendants have been ended.  SIGHUP and SIGUSR1 from the parent are passed on
 * to the command.  All signals remain blocked.  delay_ms is the lock delay
 * of the session.
 */
struct guard_result guard_run(int fd, uint64_t delay_ms, guard_exec_fn *,
    void *arg);
/* Kills all descendants of the calling process, and waits for them. */
void guard_kill_all(void);

#endif
