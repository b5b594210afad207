/*
 * Running a program to its end, such as the handler of a watch.
 *
 * Meanwhile, SIGHUP and SIGUSR1 are passed on to the program.  SIGTERM, SIGINT
 * and SIGQUIT first end the program and its descendants, and then have their
 * usual effect on this process.  Processes that earlier programs have left
 * behind are not affected.
 */
#ifndef DISCOCTL_CMD_SUBPROCESS_H
#define DISCOCTL_CMD_SUBPROCESS_H

#include <stdbool.h>

struct subprocess {
	char *const	*argv;
	/* Its standard input, or NULL for ours.  SIGPIPE must be ignored. */
	const char	*input;
	/* As with system(3), only the program reacts to SIGINT and SIGQUIT. */
	bool		 owns_terminal;
	/* The start of the message if the program cannot be executed. */
	const char	*what;
	/* Unless this is 0, the program is ended as for SIGTERM after so long. */
	unsigned	 timeout_ms;
};

/* Returns the status from waitpid(), or -1 with errno set. */
int subprocess_run(const struct subprocess *);
/*
 * Tests whether execvp() would find a program.  Returns 0, or prints an error
 * and returns a shell's status for it, which is 126 or 127.
 */
int subprocess_check(const char *program);

#endif
