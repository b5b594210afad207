/*
 * Crash reports.  A process that gets a fatal signal logs one line with its
 * version, its build ID and its return addresses, and then dies by that signal.
 * The line has no data, and does not show where the code was loaded.
 *
 * SIGSYS is left to the sandbox, and sanitized builds keep their own reports.
 */
#ifndef COMMON_BASE_CRASH_H
#define COMMON_BASE_CRASH_H

/*
 * Call this in the main thread, before the sandbox closes.  It covers forked
 * processes too.  The name is borrowed.
 */
void crash_init(const char *daemon);
/* Covers the calling thread.  The stack that this maps is never freed. */
void crash_init_thread(void);
/*
 * This is for the process that reads its own log from a pipe.  Its report goes
 * to standard error instead, and to the descriptor *file unless that is NULL.
 */
void crash_bypass_log(const int *file);

#endif
