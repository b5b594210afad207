/*
 * The life of a watch.
 *
 *	WAITING -> RUNNING -> (its process ended) WAITING, later and later
 *	   |          |  no longer in the configuration
 *	   |          v
 *	   |        ENDING (TERM to the group, then KILL) -> (reaped) gone
 *	   +-> gone
 *
 * The process is `discoctl watch -plan=-`.  There may be a token in the watch,
 * so the process gets it on its standard input (input.h), together with the
 * socket that leads to apid.  What it and its handlers print goes to our log.
 *
 * An event watch must not deliver an event twice.  Its position
 * (watch_report.h) is therefore kept here for its next process, and in the
 * carry-over file for the next execd.
 */
#include <bsd/sys/queue.h>
#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/file.h"
#include "common/base/log.h"
#include "common/base/log_output.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/model/watch.h"
#include "common/model/watch_report.h"
#include "common/privsep/carryover.h"
#include "common/query/query_loop.h"
#include "common/types/errors.h"
#include "execd/input.h"
#include "execd/spawn.h"
#include "execd/watch_health.h"
#include "execd/watches.h"

#define OLD_MS		60000	/* after this, the delay is short again */
#define KILL_MS		2000
#define LINE_MAX_LEN	1024
#define READS_PER_TURN	4

static const struct query_pace pace = { 0, 500, 60000, false };

enum watch_state { WS_WAITING, WS_RUNNING, WS_ENDING };

struct watch_run {
	TAILQ_ENTRY(watch_run)	 entry;
	struct watches		*all;
	enum watch_state	 state;
	char			*plan, *title;
	char			*url;		/* of its webhook, or NULL */
	char			*position;	/* or NULL */
	struct watch_health	*health;	/* from start() to end() */
	bool			 wanted;
	bool			 hinted;	/* The log has named the key. */
	pid_t			 pid;
	int			 fd;
	struct ev_io		*io;
	struct input		*input;
	struct ev_timer		*timer;
	uint64_t		 started_ms;
	unsigned		 failures;	/* in a row */
	char			 line[LINE_MAX_LEN];
	size_t			 len;
};
TAILQ_HEAD(watch_runs, watch_run);

struct watches {
	struct ev	*ev;
	struct watch_runs	 list;
	char		*program;
	struct rng	 rng;
	struct child	*daemon;
	int		 agent_fd;
	struct strs	 environment;	/* empty if they are confined */
	bool		 unconfined;
};

static void	start(struct watch_run *);

/* ---- positions of event watches ---- */

static uint64_t
plan_hash(const struct watch_run *w)
{
	return hash_bytes(w->plan, strlen(w->plan), 0);
}

static void
save_positions(const struct watches *ws)
{
	const struct watch_run	*w;
	struct wbuf		 b;

	wb_init(&b, 0);
	TAILQ_FOREACH(w, &ws->list, entry) {
		if (w->position == NULL || w->state == WS_ENDING)
			continue;
		wb_u64(&b, plan_hash(w));
		wb_u8(&b, (uint8_t)strlen(w->position));
		wb_bytes(&b, w->position, strlen(w->position));
	}
	carryover_replace(child_carryover(ws->daemon), &b);
	wb_free(&b);
}

void
watches_resume(struct watches *ws)
{
	struct watch_run	*w;
	struct wbuf		 b;
	struct rbuf		 r;
	const uint8_t		*position;
	uint64_t		 hash;
	size_t			 len;

	wb_init(&b, 0);
	carryover_read(child_carryover(ws->daemon), &b);
	rb_init(&r, b.p, b.len);
	for (;;) {
		hash = rb_u64(&r);
		len = rb_u8(&r);
		position = rb_bytes(&r, len);
		if (!rb_ok(&r))
			break;
		TAILQ_FOREACH(w, &ws->list, entry)
			if (w->position == NULL && plan_hash(w) == hash)
				break;
		if (w != NULL)
			w->position = xmemdup_str(position, len);
	}
	wb_free(&b);
}

/* Returns true if the watch's line was a report of its position. */
static bool
take_position(struct watch_run *w)
{
	const char	*position = watch_report_position(w->line);

	if (position == NULL)
		return false;
	free(w->position);
	w->position = xstrdup(position);
	save_positions(w->all);
	return true;
}

/* ---- its output ---- */

static void
flush_line(struct watch_run *w)
{
	w->line[w->len] = '\0';
	if (take_position(w) || watch_health_line(w->health, w->line))
		w->len = 0;
	if (err_is_watch_failure(w->line))
		log_warnx("watch %s: failed" LOG_OUTPUT "%s", w->title,
		    w->line);
	else if (w->len > 0)
		log_debug("watch %s" LOG_OUTPUT "%s", w->title, w->line);
	if (!w->all->unconfined && !w->hinted &&
	    err_is_handler_failure(w->line)) {
		log_warnx("watch %s: the handler is confined, which may or may "
		    "not be why it failed; if it needs sudo, sends mail or "
		    "writes to /etc, run it with disco-watch@.service; if it "
		    "only needs the permissions and environment of the "
		    "agent's user, set confine_scripts to false%s", w->title,
		    str_empty(child_setup(w->all->daemon)->user) ? "" :
		    ", but then all commands of the configuration files run "
		    "as root");
		w->hinted = true;
	}
	w->len = 0;
}

static void
on_bytes(struct watch_run *w, const char *p, size_t n)
{
	for (; n > 0; n--, p++) {
		if (*p == '\n' || w->len == sizeof(w->line) - 1)
			flush_line(w);
		if (*p != '\n')
			w->line[w->len++] = (unsigned char)*p < ' ' ? ' ' : *p;
	}
}

static void
output_close(struct watch_run *w)
{
	flush_line(w);
	ev_io_free(w->io);
	w->io = NULL;
	if (w->fd != -1)
		close(w->fd);
	w->fd = -1;
}

static void
output_read(struct watch_run *w)
{
	char	 buf[4096];
	ssize_t	 n = 1;
	unsigned turns = READS_PER_TURN;

	while (w->fd != -1 && turns-- > 0 && n > 0) {
		n = read(w->fd, buf, sizeof(buf));
		if (n > 0)
			on_bytes(w, buf, (size_t)n);
		else if (n == 0 || (errno != EAGAIN && errno != EINTR))
			output_close(w);
	}
}

static void
on_output(struct ev_io *io, int fd, int events, void *arg)
{
	(void)io;
	(void)fd;
	(void)events;
	output_read(arg);
}

/* ---- beginning and end ---- */

static void
watch_run_free(struct watch_run *w)
{
	TAILQ_REMOVE(&w->all->list, w, entry);
	output_close(w);
	input_free(w->input);
	ev_timer_free(w->timer);
	explicit_bzero(w->plan, strlen(w->plan));
	free(w->plan);
	free(w->title);
	free(w->url);
	free(w->position);
	watch_health_free(w->health);
	free(w);
}

/*
 * An unconfined handler may have started a service in the same process group.
 * So only the watch gets the signal, and it ends a handler that still runs.
 */
static void
signal_watch(const struct watch_run *w, int sig)
{
	(void)kill(w->all->unconfined ? w->pid : -w->pid, sig);
}

/* Schedules the next start, and returns its delay in milliseconds. */
static unsigned
later(struct watch_run *w)
{
	uint64_t	ms;

	watch_health_down(w->health);
	ms = query_backoff_ms(&pace, ++w->failures, &w->all->rng);
	w->state = WS_WAITING;
	ev_timer_set(w->timer, ms);
	return (unsigned)ms;
}

static void
on_timer(void *arg)
{
	struct watch_run	*w = arg;

	switch (w->state) {
	case WS_WAITING:
		start(w);
		break;
	case WS_ENDING:
		signal_watch(w, SIGKILL);
		break;
	case WS_RUNNING:
		break;
	}
}

static void
make_variables(const struct watch_run *w, struct strs *variables)
{
	char	*text;

	strs_copy(variables, &w->all->environment);
	if (w->position == NULL)
		return;
	xasprintf(&text, WATCH_POSITION_VARIABLE "=%s", w->position);
	strs_add(variables, text);
	free(text);
}

static void
start(struct watch_run *w)
{
	struct strs	 args = { 0 }, variables = { 0 };
	struct spawn	 s = { .daemon = w->all->daemon, .args = &args,
			    .variables = &variables,
			    .unconfined = w->all->unconfined };
	char		 err[512] = "";

	if (w->health == NULL)
		w->health = watch_health_new(w->title, w->url);
	input_free(w->input);
	w->input = input_new(w->all->ev, w->plan, strlen(w->plan),
	    w->all->agent_fd, &s.in);
	if (w->input == NULL) {
		log_warn("watch %s", w->title);
		later(w);
		return;
	}
	strs_add(&args, w->all->program);
	strs_add(&args, "watch");
	strs_add(&args, "-http-addr=" WATCH_AGENT_ADDRESS);
	strs_add(&args, "-plan=-");
	make_variables(w, &variables);
	w->pid = spawn(&s, &w->fd, err, sizeof(err));
	close(s.in);
	strs_clear(&args);
	strs_clear(&variables);
	if (w->pid == -1) {
		log_warnx("watch %s: %s", w->title, err);
		later(w);
		return;
	}
	w->state = WS_RUNNING;
	w->started_ms = ev_now(w->all->ev);
	w->io = ev_io_new(w->all->ev, w->fd, on_output, w);
	ev_io_set(w->io, EV_READ);
	log_debug("watch %s: pid %d", w->title, (int)w->pid);
}

static void
on_reaped(pid_t pid, int status, void *arg)
{
	struct watches	*ws = arg;
	struct watch_run	*w;
	unsigned	 delay_ms;

	TAILQ_FOREACH(w, &ws->list, entry)
		if (w->state != WS_WAITING && w->pid == pid)
			break;
	if (w == NULL)
		return;
	if (!ws->unconfined)
		signal_watch(w, SIGKILL);	/* Its handler may still run. */
	output_read(w);
	output_close(w);
	if (w->state == WS_ENDING) {
		watch_run_free(w);
		return;
	}
	if (ev_now(ws->ev) - w->started_ms > OLD_MS)
		w->failures = 0;
	delay_ms = later(w);
	log_warnx("watch %s: pid %d exited with status %#x; restarting in %u "
	    "ms", w->title, (int)pid, (unsigned)status, delay_ms);
}

static void
end(struct watch_run *w)
{
	log_info("watch %s: removed from the configuration", w->title);
	if (w->state == WS_WAITING) {
		watch_run_free(w);
		return;
	}
	w->state = WS_ENDING;
	watch_health_free(w->health);
	w->health = NULL;
	signal_watch(w, SIGTERM);
	ev_timer_set(w->timer, KILL_MS);
}

/* ---- the configuration ---- */

static char *
title_of(const char *plan, char **url)
{
	struct json	*j;
	struct watch	 w;
	char		 err[256], *title = NULL;

	if ((j = json_parse(plan, strlen(plan), err, sizeof(err))) != NULL &&
	    watch_read(j, true, &w, err, sizeof(err)) == 0) {
		title = watch_title(&w);
		*url = xstrdup(w.http.path);
		watch_clear(&w);
	}
	json_free(j);
	return title != NULL ? title : xstrdup("?");
}

static void
add(struct watches *ws, const char *plan)
{
	struct watch_run	*w = xcalloc(1, sizeof(*w));

	w->all = ws;
	w->plan = xstrdup(plan);
	w->title = title_of(plan, &w->url);
	w->fd = -1;
	w->wanted = true;
	w->timer = ev_timer_new(ws->ev, on_timer, w);
	TAILQ_INSERT_TAIL(&ws->list, w, entry);
	log_info("watch %s: followed", w->title);
	/* Start from the loop: before, the sandbox is not closed, and the
	 * process would be outside it. */
	ev_timer_set(w->timer, 1);
}

void
watches_set(struct watches *ws, const struct conf_exec *conf)
{
	struct watch_run	*w, *next;
	const char	*plan;
	size_t		 i;
	bool		 same;

	same = strs_equal(&ws->environment, &conf->environment);
	strs_clear(&ws->environment);
	strs_copy(&ws->environment, &conf->environment);
	TAILQ_FOREACH(w, &ws->list, entry)
		w->wanted = false;
	for (i = 0; i < conf->watches.n; i++) {
		plan = conf->watches.item[i];
		TAILQ_FOREACH(w, &ws->list, entry)
			if (same && !w->wanted && w->state != WS_ENDING &&
			    strcmp(w->plan, plan) == 0)
				break;
		if (w != NULL)
			w->wanted = true;
		else
			add(ws, plan);
	}
	TAILQ_FOREACH_SAFE(w, &ws->list, entry, next)
		if (!w->wanted && w->state != WS_ENDING)
			end(w);
}

struct watches *
watches_new(struct child *daemon, struct runs *runs, int agent_fd,
    bool unconfined)
{
	struct watches	*ws = xcalloc(1, sizeof(*ws));

	ws->ev = child_ev(daemon);
	ws->daemon = daemon;
	ws->agent_fd = agent_fd;
	ws->unconfined = unconfined;
	rng_seed_os(&ws->rng);
	ws->program = spawn_find_ours("discoctl");
	TAILQ_INIT(&ws->list);
	runs_on_reaped(runs, on_reaped, ws);
	return ws;
}

void
watches_free(struct watches *ws)
{
	struct watch_run	*w;

	if (ws == NULL)
		return;
	while ((w = TAILQ_FIRST(&ws->list)) != NULL) {
		if (w->state != WS_WAITING)
			signal_watch(w, SIGKILL);
		watch_run_free(w);
	}
	strs_clear(&ws->environment);
	free(ws->program);
	free(ws);
}
