/*
 * Checks that run a command: scripts go to execd, and Docker checks to dockd.
 * Those daemons enforce the deadline and the limits.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/util.h"
#include "common/privsep/condition.h"
#include "common/types/container.h"
#include "checkd/outcome.h"
#include "checkd/probe.h"

struct script_probe {
	TAILQ_ENTRY(script_probe) entry;
	struct scripts		*scripts;
	const char		*check_id;	/* NULL for a Docker check */
	uint32_t		 id;
	int64_t			 timeout_ns;
	probe_fn		*fn;
	void			*arg;
};
TAILQ_HEAD(script_list, script_probe);

struct scripts {
	struct ipc		*link;
	struct script_list	 running;
	uint32_t		 next_id;
};

struct scripts *
scripts_new(void)
{
	struct scripts	*s = xcalloc(1, sizeof(*s));

	TAILQ_INIT(&s->running);
	return s;
}

static void
script_cancel(void *arg)
{
	struct script_probe	*p = arg;

	TAILQ_REMOVE(&p->scripts->running, p, entry);
	free(p);
}

void
scripts_free(struct scripts *s)
{
	if (s == NULL)
		return;
	while (!TAILQ_EMPTY(&s->running))
		script_cancel(TAILQ_FIRST(&s->running));
	free(s);
}

static void
script_end(struct script_probe *p, const char *status, const char *output)
{
	probe_fn	*fn = p->fn;
	void		*arg = p->arg;

	script_cancel(p);
	fn(status, output, arg);
}

void
scripts_link(struct scripts *s, struct ipc *link)
{
	s->link = link;
	/* What ran there says nothing about its service. */
	while (link == NULL && !TAILQ_EMPTY(&s->running))
		script_end(TAILQ_FIRST(&s->running), NULL, NULL);
}

static void
update_condition(const char *check_id, const struct msg_exited *e,
    const char *output)
{
	if (e->end == RUN_FAILED || e->end == RUN_REFUSED)
		condition_set(CONDITION_SCRIPT_NOT_RUN, check_id,
		    "The last attempt failed with: %s", output);
	else
		condition_clear(CONDITION_SCRIPT_NOT_RUN, check_id);
}

void
scripts_exited(struct scripts *s, const struct imsg *m)
{
	struct msg_exited	 e;
	struct script_probe	*p;
	char			*output;

	if (!imsg_read(m, &msg_exited_schema, &e))
		return;
	TAILQ_FOREACH(p, &s->running, entry)
		if (p->id == m->id)
			break;
	if (p != NULL) {
		output = script_output(&e, p->timeout_ns);
		if (p->check_id != NULL)
			update_condition(p->check_id, &e, output);
		script_end(p, script_status(&e), output);
		free(output);
	}
	schema_clear(&msg_exited_schema, &e);
}

/* Returns NULL if the daemon is not there. */
static struct script_probe *
script_new(struct scripts *s, const struct msg_check *c, probe_fn *fn,
    void *arg)
{
	struct script_probe	*p;

	if (s->link == NULL)
		return NULL;
	p = xcalloc(1, sizeof(*p));
	p->scripts = s;
	p->id = ++s->next_id;
	p->timeout_ns = c->timeout;
	p->fn = fn;
	p->arg = arg;
	TAILQ_INSERT_TAIL(&s->running, p, entry);
	return p;
}

static void *
script_start(struct prober *pr, const struct msg_check *c, size_t output_max,
    probe_fn *fn, void *arg)
{
	struct script_probe	*p = script_new(pr->scripts, c, fn, arg);
	const struct msg_run	 run = {
		.args = c->args, .timeout = c->timeout,
		.output_max = output_max, .owner = c->owner,
		.from_file = c->from_file
	};

	if (p == NULL)
		return NULL;
	p->check_id = c->id;
	ipc_send_schema(pr->scripts->link, IMSG_RUN, p->id, &msg_run_schema,
	    &run);
	return p;
}

static void *
docker_start(struct prober *pr, const struct msg_check *c, size_t output_max,
    probe_fn *fn, void *arg)
{
	struct script_probe		*p = script_new(pr->docker, c, fn, arg);
	const struct container_run	 run = {
		.command = { .container = c->target, .args = c->args },
		.timeout = c->timeout, .output_max = output_max,
		.owner = c->owner
	};

	if (p != NULL)
		ipc_send_schema(pr->docker->link, IMSG_DOCKER_RUN, p->id,
		    &container_run_schema, &run);
	return p;
}

const struct probe_kind script_kind = { script_start, script_cancel };
const struct probe_kind docker_kind = { docker_start, script_cancel };
