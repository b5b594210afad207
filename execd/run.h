/*
 * Running commands.  Each is a process group, with limits and a deadline; the
 * end of its output is kept.
 */
#ifndef EXECD_RUN_H
#define EXECD_RUN_H

#include <stdbool.h>
#include <sys/types.h>

#include "common/net/ev.h"
#include "common/types/msg.h"

#define RUN_TIMEOUT_MS	30000	/* default */
#define RUN_OUTPUT	4096	/* default; bytes kept of the output */
struct loop_report;

#define RUN_OUTPUT_MAX	(512u << 10)
#define RUNS_MAX	64	/* at once, until runs_set_max() */
#define RUNS_WAITING	4096	/* then run_start() refuses the largest owner */

struct child;
struct runs;
struct run;

/* Called once, after run_start() has returned, and not after run_cancel(). */
typedef void run_fn(const struct msg_exited *, void *arg);

/* The daemon is as in struct spawn. */
struct runs *runs_new(struct ev *, struct child *daemon);
void runs_free(struct runs *);		/* kills what runs */
/*
 * Sets how many commands run at once; 0 is RUNS_MAX.  Further ones wait.  All
 * owners except the largest may exceed the limit by a seventh.
 */
void runs_set_max(struct runs *, size_t);
void runs_report(const struct runs *, struct loop_report *);
struct run *run_start(struct runs *, const struct msg_run *, run_fn *,
    void *arg);
/*
 * Makes a command that was just queued a cloud query.  It gets a copy of the
 * data as input (input.h), and the pod's group (discod/pod_group.h).
 */
void run_set_query(struct run *, const void *, size_t);
/* Adds NAME=VALUE strings to its environment.  The list must outlive the run. */
void run_set_variables(struct run *, const struct strs *);
/* The same, and lets it run without the sandbox and the resource limits. */
void run_set_unconfined(struct run *, const struct strs *);
/* Called for reaped processes that are not commands. */
typedef void reaped_fn(pid_t, int status, void *arg);
void runs_on_reaped(struct runs *, reaped_fn *, void *arg);
/* Ends the command, without a callback. */
void run_cancel(struct run *);
size_t runs_count(const struct runs *);

#endif
