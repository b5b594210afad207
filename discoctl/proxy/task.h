/*
 * Tasks run discoctl's blocking HTTP requests beside an event loop.  Each has a
 * thread of its own, and reports its end on the loop.
 */
#ifndef DISCOCTL_PROXY_TASK_H
#define DISCOCTL_PROXY_TASK_H

#include "common/net/ev.h"
#include "discoctl/lib/ctl.h"

struct tasks;

/* Runs in the task's thread, with a private copy of the command's state. */
typedef void task_work_fn(struct ctl *, void *arg);
/* Runs on the loop afterwards. */
typedef void task_done_fn(void *arg);

/* A request cannot be interrupted, so the set lasts until the process exits. */
struct tasks *tasks_new(struct ev *, const struct ctl *);
void task_start(struct tasks *, task_work_fn *, task_done_fn *, void *arg);

#endif
