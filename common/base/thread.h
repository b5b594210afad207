/*
 * The explanation of a thread or a process that cannot be started.
 */
#ifndef COMMON_BASE_THREAD_H
#define COMMON_BASE_THREAD_H

/* This follows the text of EAGAIN from fork() or pthread_create(). */
#define THREAD_LIMIT_ADVICE	"; raise the limit on tasks (a unit's " \
	"TasksMax, a container's --pids-limit, or ulimit -u)"

/* Logs an error of pthread_create() with its remedy, and exits. */
__attribute__((noreturn)) void thread_fatal(const char *what, int error);

#endif
