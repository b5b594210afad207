/*
 * Blocking work beside an event loop; see task.h.  A thread that has finished
 * writes the address of its task to a pipe.
 */
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/base/log.h"
#include "common/base/thread.h"
#include "common/base/util.h"
#include "discoctl/proxy/task.h"

struct tasks {
	const struct ctl	*ctl;
	struct ev_io		*io;
	int			 pipe[2];
};

struct task {
	pthread_t	 thread;
	struct ctl	 ctl;
	int		 fd;
	task_work_fn	*work;
	task_done_fn	*done;
	void		*arg;
};

static void *
run(void *arg)
{
	struct task	*task = arg;
	sigset_t	 all;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, NULL);
	task->work(&task->ctl, task->arg);
	if (write(task->fd, &arg, sizeof(arg)) != sizeof(arg))
		fatal("cannot report the end of a request");
	return NULL;
}

static void
on_finished(struct ev_io *io, int fd, int events, void *arg)
{
	struct task *task;

	(void)io;
	(void)events;
	if (read(fd, &arg, sizeof(arg)) != sizeof(arg))
		return;
	task = arg;
	pthread_join(task->thread, NULL);
	task->done(task->arg);
	free(task);
}

struct tasks *
tasks_new(struct ev *ev, const struct ctl *ctl)
{
	struct tasks *tasks = xcalloc(1, sizeof(*tasks));

	if (pipe2(tasks->pipe, O_CLOEXEC) == -1)
		fatal("cannot create a pipe");
	tasks->ctl = ctl;
	tasks->io = ev_io_new(ev, tasks->pipe[0], on_finished, NULL);
	ev_io_set(tasks->io, EV_READ);
	return tasks;
}

void
task_start(struct tasks *tasks, task_work_fn *work, task_done_fn *done,
    void *arg)
{
	struct task *task = xmalloc(sizeof(*task));

	*task = (struct task){
		.ctl = *tasks->ctl, .fd = tasks->pipe[1], .work = work,
		.done = done, .arg = arg
	};
	if ((errno = pthread_create(&task->thread, NULL, run, task)) != 0)
		thread_fatal("a thread", errno);
}
