/*
 * Startup: detaching from the terminal, and reporting the result to the command
 * that started discod.
 */
#ifndef DISCOD_START_H
#define DISCOD_START_H

#include "discod/parent.h"

/* Returns true if the arguments start the installed service (-service). */
bool start_is_service(int argc, char **argv);

/* Opens /dev/null in place of any closed standard descriptor. */
void start_stdio(void);

/*
 * Forks, unless discod runs in the foreground.  Only the new process returns.
 * The original one exits with the status that is passed to start_done().
 * After a failure, it first waits until the new process has ended.
 */
void start_detach(struct parent *);

/* Reports success (0) or failure (1).  Only the first call has an effect. */
void start_done(struct parent *, int status);

/*
 * Writes the message to standard error and the log, calls the parent's undo
 * function, and exits with status 1.
 */
__attribute__((noreturn, format(printf, 2, 3)))
void start_fail(struct parent *, const char *fmt, ...);

/*
 * When discod runs under the name "consul", prints the lines with which
 * Consul's agent begins.  A log in JSON has none.
 */
void start_banner(const struct parent *);

/*
 * Under the name consul, keeps the reason why the agent did not start for
 * doctor.  NULL removes it.  start_fail() calls this function itself.
 */
void start_record(const struct parent *, const char *failure);

#endif
