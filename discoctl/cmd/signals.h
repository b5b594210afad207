/*
 * Signal handling for the commands that run other programs.
 *
 * A signal that was ignored when discoctl started, as under nohup(1), stays
 * ignored here and in those programs.  The exception is a SIGINT from kill(2).
 * A shell ignores SIGINT in every background job, only to protect the job from
 * the terminal, and scripts stop such jobs with "kill -INT".
 */
#ifndef DISCOCTL_CMD_SIGNALS_H
#define DISCOCTL_CMD_SIGNALS_H

#include <stdbool.h>

/*
 * Calls the function whenever the signal arrives and counts.  The signal then
 * interrupts system calls.  All signals share the function that was given last.
 */
void signals_catch(int sig, void (*)(int));
/* Returns false for an ignored signal.  code is the signal's si_code. */
bool signal_counts(int sig, int code);
/* Returns true for the signals that are meant for the program: HUP and USR1. */
bool signal_is_passed_on(int sig);
/* Undoes signals_catch().  A new process calls it before it unblocks signals. */
void signals_restore(void);

#endif
