/*
 * The trial import.  See trial.h.
 *
 * The process writes its findings to a pipe and exits.  They fit into the pipe's
 * buffer, because each kind of loss has only a few sentences.
 */
#include <sys/wait.h>

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "catalogd/server/raft/fork_worker.h"
#include "catalogd/server/snapshot/import.h"
#include "catalogd/takeover/trial.h"
#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/util.h"
#include "common/takeover/ca_loss.h"
#include "common/takeover/loss.h"

#define DEADLINE_MS	600000
#define INTERVAL_MS	600000
/* A frequent trial is repeated after this, or 20 times its duration. */
#define RETRY_MS	10000
#define RETRY_FACTOR	20
#define FINDINGS_MAX	16384	/* bytes */

SCHEMA_DEFINE(trial_findings, TRIAL_FINDINGS)

struct trial {
	struct ev		*ev;
	const struct conf_catalog *host;
	struct worker		*worker;	/* NULL unless a trial runs */
	struct ev_timer		*deadline;
	int			 pipe;
	struct trial_result	 running, last;
	void			 (*ended)(void *);
	void			*arg;
};

static _Noreturn void
try_import(const struct trial *t, const struct consul_copy *copy, int out)
{
	struct consul_summary	sum = { 0 };
	struct trial_findings	found = { 0 };
	struct wbuf		w;

	log_set_level(LOG_L_ERR);
	origin_try(copy, &sum);
	(void)ca_loss_note(&sum, &t->host->ca);
	found.error = sum.error;
	found.doubts = sum.doubts;
	found.losses = sum.losses;
	loss_find_variables(&sum, t->host, &found.variables);
	wb_init(&w, 0);
	schema_encode(&trial_findings_schema, &found, &w);
	_exit(fd_write_all(out, w.p, w.len) == -1);
}

/* The error is NULL if the process has delivered its findings. */
static void
end_trial(struct trial *t, const char *error)
{
	ev_timer_stop(t->deadline);
	t->worker = NULL;
	schema_clear(&trial_findings_schema, &t->last.found);
	t->last = t->running;
	t->last.ended_ms = ev_now(t->ev);
	if (error != NULL)
		str_set(&t->last.found.error, error);
	t->ended(t->arg);
}

static void
on_exited(int status, void *arg)
{
	struct trial	*t = arg;
	char		 buf[FINDINGS_MAX];
	ssize_t		 n = read(t->pipe, buf, sizeof(buf));

	close(t->pipe);
	if (status != 0 || n <= 0 || schema_decode_all(&trial_findings_schema,
	    buf, (size_t)n, &t->running.found, NULL) == -1)
		end_trial(t, "the process ended without a result, perhaps for "
		    "lack of memory");
	else
		end_trial(t, NULL);
}

static void
on_deadline(void *arg)
{
	struct trial	*t = arg;

	if (t->worker == NULL) {
		end_trial(t, "no process could be started");
		return;
	}
	worker_forget(t->worker);
	close(t->pipe);
	end_trial(t, "the process did not finish in ten minutes");
}

static void
begin_trial(struct trial *t, const struct consul_copy *copy)
{
	int	fds[2];
	pid_t	pid;

	t->running = (struct trial_result){
		.term = copy->tail.term, .index = copy->tail.index,
		.snapshot = copy->snapshot.index, .began_ms = ev_now(t->ev)
	};
	/* A failure to start is reported from the timer. */
	ev_timer_set(t->deadline, 0);
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) == -1)
		return;
	if ((pid = fork_alone(&fds[1], 1)) == 0)
		try_import(t, copy, fds[1]);
	close(fds[1]);
	if (pid == -1) {
		close(fds[0]);
		return;
	}
	t->pipe = fds[0];
	t->worker = worker_watch(t->ev, pid, on_exited, t);
	ev_timer_set(t->deadline, DEADLINE_MS);
}

bool
trial_review(struct trial *t, const struct consul_copy *copy, bool urgent,
    bool often)
{
	const struct trial_result	*r = &t->last;
	uint64_t			 age = ev_now(t->ev) - r->ended_ms;
	bool				 tried, retry, due;

	tried = r->index == copy->tail.index && r->term == copy->tail.term;
	retry = often && age >= RETRY_MS &&
	    age >= RETRY_FACTOR * (r->ended_ms - r->began_ms);
	if (tried)
		due = retry && r->found.error != NULL;
	else
		due = urgent || retry || r->index == 0 || age >= INTERVAL_MS ||
		    r->snapshot != copy->snapshot.index;
	if (due && !ev_timer_pending(t->deadline))
		begin_trial(t, copy);
	return tried;
}

const struct trial_result *
trial_result(const struct trial *t)
{
	return &t->last;
}

struct trial *
trial_new(struct ev *ev, const struct conf_catalog *host,
    void (*ended)(void *), void *arg)
{
	struct trial	*t = xcalloc(1, sizeof(*t));

	t->ev = ev;
	t->host = host;
	t->deadline = ev_timer_new(ev, on_deadline, t);
	t->ended = ended;
	t->arg = arg;
	return t;
}

void
trial_free(struct trial *t)
{
	if (t == NULL)
		return;
	if (t->worker != NULL)
		close(t->pipe);
	worker_forget(t->worker);
	ev_timer_free(t->deadline);
	schema_clear(&trial_findings_schema, &t->last.found);
	free(t);
}
