/*
 * The agent on this host, for commands that change how it runs.  They reach it
 * through its run directory, so only root and the agent's user can run them.
 * common/privsep/control.h describes the protocol.
 */
#ifndef DISCOCTL_LIB_LOCAL_AGENT_H
#define DISCOCTL_LIB_LOCAL_AGENT_H

#include <sys/types.h>

#include "common/privsep/control.h"
#include "discoctl/lib/ctl.h"

struct local_agent {
	struct ctl	*ctl;
	const char	*what;		/* for errors: "joining the cluster" */
	const char	*run_dir;
	const char	*config_dir;	/* of "consul agent", or NULL */
	char		*address;	/* of its API; the target of ctl */
	uid_t		 owner;		/* of run_dir */
	int		 lock, listener, connection;
	bool		 changed;	/* the agent has reported a step */
	bool		 was_running;
};

#define LOCAL_AGENT_OPTION(variable)					\
	{ "run-dir", OPT_STR, variable, "<directory>",			\
	  "The agent's run directory. Default: that of the running \"consul "	\
	  "agent\", or " CONTROL_RUN_DIR ".", NULL }

/*
 * Excludes other such commands, and directs the requests of ctl to the agent's
 * socket.  run_dir may be NULL.  Returns false after printing an error.  Call
 * local_agent_close() in either case.
 */
bool local_agent_open(struct local_agent *, struct ctl *, const char *run_dir,
    const char *what);

/*
 * Prints the agent's steps until it is in the requested state.  Starts the
 * system's service if no agent runs.  Returns false after printing an error;
 * the agent then waits for local_agent_release() or local_agent_close().
 */
bool local_agent_request(struct local_agent *, const struct control_request *);

/* Lets the agent go on after a failure, and waits until it is back. */
void local_agent_release(struct local_agent *);

/*
 * Prints "Waiting until GOAL", and polls the condition.  Returns false after
 * printing an error if that takes too long.
 */
bool local_agent_wait(struct local_agent *, const char *goal,
    bool (*condition)(struct ctl *, void *), void *arg);

/* Prints "Error WHAT: ..." and returns false. */
bool local_agent_fail(const struct local_agent *, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

void local_agent_close(struct local_agent *);

/*
 * Returns the first word of a file, or of standard input if path is NULL or
 * "-".  On a terminal, it prompts with the noun.  The caller frees the word,
 * which may be empty.  Returns NULL with errno set if it cannot read the file.
 */
char *secret_input(const char *path, const char *noun);

#endif
