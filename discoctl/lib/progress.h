/*
 * The progress line of a long operation.  It is drawn on standard error only if
 * that is a terminal, and other output erases it first.
 */
#ifndef DISCOCTL_LIB_PROGRESS_H
#define DISCOCTL_LIB_PROGRESS_H

#include <stdint.h>

/* Names the operation, in place of any earlier one, and starts its clock. */
void progress_begin(const char *fmt, ...) __attribute__((format(printf, 1, 2)));
/*
 * These do nothing outside an operation, and redraw at most ten times a second.
 * A total of 0 is unknown.  progress_tick() updates only the elapsed time.
 */
void progress_count(uint64_t done, uint64_t total);
void progress_bytes(uint64_t done, uint64_t total);
void progress_tick(void);
/*
 * Erases the line.  main() does so after every command, but a command must do
 * it before it lets another program write to the terminal.
 */
void progress_end(void);

#endif
