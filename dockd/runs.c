/*
 * Docker checks; see runs.h.  A run negotiates the API's version, creates an
 * exec instance, starts it, and reads its exit status.
 *
 * The engine cannot kill such a command.  One that times out is therefore
 * watched until it ends, and is not started again before that.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>

#include "common/base/duration.h"
#include "common/base/limit.h"
#include "common/base/util.h"
#include "common/types/container.h"
#include "dockd/frames.h"
#include "dockd/inspect.h"
#include "dockd/runs.h"

#define RUNS_MAX	1024
#define OUTPUT_MAX	(512u << 10)	/* half of a message */
#define POLL_MS		200	/* the exit status can lag behind the output */

struct run {
	TAILQ_ENTRY(run)	 entry;
	struct runs		*runs;
	struct container_run	 order;
	struct limit_share	 share;
	struct docker_request	*request;	/* NULL: waits for `poll` */
	struct ev_timer		*deadline, *poll;
	char			*exec_id;
	struct frames_output	 frames;
	struct tail		 output;
	uint32_t		 id;
	bool			 wanted;	/* checkd awaits the result */
	bool			 executing;	/* its output has not ended */
	bool			 overdue;
};

struct runs {
	struct child		*child;
	struct docker		*engine;
	const struct conf_dock	*conf;
	TAILQ_HEAD(, run)	 list;
	struct limit		*limit;
};

static void
run_free(struct run *r)
{
	TAILQ_REMOVE(&r->runs->list, r, entry);
	limit_release(&r->share);
	docker_cancel(r->request);
	ev_timer_free(r->deadline);
	ev_timer_free(r->poll);
	schema_clear(&container_run_schema, &r->order);
	tail_clear(&r->output);
	free(r->exec_id);
	free(r);
}

static void
answer(struct run *r, struct msg_exited result)
{
	const uint8_t	*output = tail_bytes(&r->output, &result.output.n);

	result.output.p = (uint8_t *)(uintptr_t)output;
	result.output.set = result.output.n > 0;
	result.total = r->output.total;
	if (r->wanted)
		ipc_send_schema(child_link(r->runs->child, PROC_CHECKD),
		    IMSG_DOCKER_EXITED, r->id, &msg_exited_schema, &result);
	r->wanted = false;
}

static void
fail(struct run *r, const char *why)
{
	struct msg_exited	 result = { .end = RUN_FAILED };

	xasprintf(&result.error, "cannot run the check in container %.255s: %s",
	    str_or(r->order.command.container, ""), why);
	answer(r, result);
	free(result.error);
	run_free(r);
}

static void
on_deadline(void *arg)
{
	struct run	*r = arg;

	answer(r, (struct msg_exited){ .end = RUN_TIMEOUT });
	r->overdue = true;
	if (!r->executing)
		run_free(r);
}

static void
on_inspected(const struct docker_reply *reply, void *arg)
{
	struct run		*r = arg;
	const struct json	*code = inspect_get(reply->json, "ExitCode");

	r->request = NULL;
	if (reply->error != NULL)
		fail(r, reply->error);
	else if (inspect_flag(reply->json, "Running") || code == NULL ||
	    code->type != JSON_NUMBER)
		ev_timer_set(r->poll, POLL_MS);
	else {
		answer(r, (struct msg_exited){ .end = RUN_EXIT,
		    .code = strtoll(code->str, NULL, 10) });
		run_free(r);
	}
}

static void
read_status(void *arg)
{
	static const struct docker_handler	 handler = {
		.done = on_inspected
	};
	struct run				*r = arg;

	r->request = docker_start(r->runs->engine, DOCKER_EXEC_INSPECT,
	    r->exec_id, NULL, &handler, r);
}

static void
on_output(const uint8_t *p, size_t n, void *arg)
{
	struct run	*r = arg;

	frames_output(&r->frames, p, n, &r->output);
}

static void
on_output_end(const struct docker_reply *reply, void *arg)
{
	struct run	*r = arg;

	r->request = NULL;
	r->executing = false;
	if (r->overdue)
		run_free(r);
	else if (reply->error != NULL)
		fail(r, reply->error);
	else
		read_status(r);
}

static void
on_created(const struct docker_reply *reply, void *arg)
{
	static const struct docker_handler	 handler = {
		.data = on_output, .done = on_output_end
	};
	struct run				*r = arg;

	r->request = NULL;
	if (reply->error != NULL) {
		fail(r, reply->error);
		return;
	}
	r->exec_id = xstrdup(inspect_text(reply->json, "Id"));
	r->executing = true;
	r->request = docker_start(r->runs->engine, DOCKER_EXEC_START,
	    r->exec_id, "{\"Detach\":false,\"Tty\":false}", &handler, r);
}

/* The command runs as the container's user, without added privileges. */
static void
create(struct run *r)
{
	static const struct docker_handler	 handler = {
		.done = on_created
	};
	const struct container_command		*c = &r->order.command;
	struct jw				*w = jw_new(false);
	const char				*text;
	char					*body;
	size_t					 len;

	jw_obj(w);
	jw_key(w, "AttachStdout");
	jw_bool(w, true);
	jw_key(w, "AttachStderr");
	jw_bool(w, true);
	jw_key(w, "Cmd");
	jw_arr(w);
	for (size_t i = 0; i < c->args.n; i++)
		jw_str(w, c->args.item[i]);
	jw_end_arr(w);
	jw_end_obj(w);
	text = jw_text(w, &len);
	body = xmemdup_str(text, len);
	r->request = docker_start(r->runs->engine, DOCKER_EXEC_CREATE,
	    c->container, body, &handler, r);
	free(body);
	jw_free(w);
}

static void
on_ping(const struct docker_reply *reply, void *arg)
{
	struct run	*r = arg;

	r->request = NULL;
	if (reply->error != NULL)
		fail(r, reply->error);
	else
		create(r);
}

static bool
is_allowed(const struct conf_dock *conf, const struct container_command *c)
{
	for (size_t i = 0; i < conf->commands.n; i++)
		if (schema_equal(&container_command_schema,
		    &conf->commands.item[i], c))
			return true;
	return conf->any;
}

static bool
is_hanging(const struct runs *all, const struct container_command *c)
{
	const struct run	*r;

	TAILQ_FOREACH(r, &all->list, entry)
		if (r->overdue && schema_equal(&container_command_schema,
		    &r->order.command, c))
			return true;
	return false;
}

void
runs_start(struct runs *all, const struct imsg *m)
{
	static const struct docker_handler	 handler = { .done = on_ping };
	struct run				*r = xcalloc(1, sizeof(*r));

	if (!imsg_read(m, &container_run_schema, &r->order)) {
		free(r);
		return;
	}
	r->runs = all;
	r->id = m->id;
	r->wanted = true;
	r->deadline = ev_timer_new(child_ev(all->child), on_deadline, r);
	r->poll = ev_timer_new(child_ev(all->child), read_status, r);
	ev_timer_set(r->deadline, (uint64_t)(r->order.timeout / NS_PER_MS));
	tail_init(&r->output, r->order.output_max < OUTPUT_MAX ?
	    (size_t)r->order.output_max : OUTPUT_MAX);
	TAILQ_INSERT_TAIL(&all->list, r, entry);
	if (!is_allowed(all->conf, &r->order.command))
		fail(r, "the command is not in the configuration; checks from "
		    "the API need containers.engine or DOCKER_HOST");
	else if (is_hanging(all, &r->order.command))
		fail(r, "an earlier run has timed out and is still running");
	else if (!limit_take(all->limit, &r->share, str_or(r->order.owner, ""),
	    NULL, 1))
		fail(r, "too many commands are running");
	else
		r->request = docker_start(all->engine, DOCKER_PING, NULL, NULL,
		    &handler, r);
}

void
runs_disown(struct runs *all)
{
	struct run	*r;

	TAILQ_FOREACH(r, &all->list, entry)
		r->wanted = false;
}

struct runs *
runs_new(struct child *child, struct docker *engine,
    const struct conf_dock *conf)
{
	struct runs	*all = xcalloc(1, sizeof(*all));

	all->child = child;
	all->engine = engine;
	all->conf = conf;
	all->limit = limit_new(LIMIT_docker_checks, RUNS_MAX);
	TAILQ_INIT(&all->list);
	return all;
}

void
runs_free(struct runs *all)
{
	struct run	*r, *next;

	TAILQ_FOREACH_SAFE(r, &all->list, entry, next)
		run_free(r);
	limit_free(all->limit);
	free(all);
}
