/*
 * Agent.CheckRuns: where each check of this node stands, for its owner.  Half
 * of it is the agent's (state, output, changes), half is checkd's (runs,
 * latency, the next one); without an answer from there only the first half is
 * shown.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_judge.h"
#include "catalogd/agent/api/request.h"
#include "common/base/duration.h"

#define ASK_MS		3000

struct runs_wait {
	struct agent_wait	 base;
	char			*id;
	uint64_t		 gen;	/* runs_gen at the request to checkd */
};

static int
run_cmp(const void *key, const void *item)
{
	return strcmp(key, ((const struct check_run *)item)->id);
}

/* checkd tells them in order of their ids. */
static const struct check_run *
run_find(const struct agent_api *api, const char *id)
{
	if (api->runs.runs.n == 0)
		return NULL;
	return bsearch(id, api->runs.runs.item, api->runs.runs.n,
	    sizeof(*api->runs.runs.item), run_cmp);
}

static int64_t
until_ns(uint64_t at, uint64_t now)
{
	return at == AGENT_NEVER || at <= now ? 0 :
	    (int64_t)(at - now) * NS_PER_MS;
}

static void
add_changes(const struct check_past *past, int64_t wall_ns, uint64_t now,
    struct agent_check_run *out)
{
	struct check_change	*c;
	size_t			 i;
	int64_t			 ns;

	for (i = 0; past != NULL && i < past->n; i++) {
		c = VEC_ADD(&out->changes);
		ns = wall_ns -
		    (int64_t)(now - past->change[i].at_ms) * NS_PER_MS;
		c->at = gotime_of(ns);
		c->status = xstrdup(past->change[i].status);
		c->output = xstrdup(past->change[i].output);
	}
}

static void
add_check(struct api_request *r, const struct local_check *c,
    struct agent_check_run *out)
{
	const struct check_run	*run = run_find(r->api, c->chk.check_id);
	struct agent_api_ops	*ops = &r->api->ops;

	str_set(&out->id, c->chk.check_id);
	str_set(&out->name, c->chk.name);
	str_set(&out->service_id, c->chk.service_id);
	/* A definition in a file has no type in other answers. */
	str_set(&out->type, str_empty(c->chk.type) ? check_def_type(&c->def) :
	    c->chk.type);
	str_set(&out->status, c->chk.status);
	str_set(&out->output, c->chk.output);
	out->interval = c->def.interval;
	out->deregister_after = (int64_t)c->reap_ms * NS_PER_MS;
	out->next = until_ns(c->kind == CHECK_TTL ? c->ttl_at : c->until,
	    r->now);
	add_changes(c->past, ops->wall_ns == NULL ? 0 :
	    ops->wall_ns(ops->arg), r->now, out);
	if (c->kind == CHECK_TTL && c->updated_ms != 0)
		out->result_age = until_ns(r->now + 1, c->updated_ms);
	if (run == NULL)
		return;
	out->running = run->running;
	out->runs = run->runs;
	str_set(&out->found, run->found);
	out->in_row = run->in_row;
	out->latency = run->latency;
	out->ago = run->ago;
	out->result_age = run->result_age;
	out->next = run->next;
}

static int
runs_answer(struct api_request *r, const char *id)
{
	struct agent		*a = r->api->agent;
	struct agent_check_runs	 out;
	struct local_check	*c;

	memset(&out, 0, sizeof(out));
	if (str_empty(id)) {
		RB_FOREACH(c, local_checks, &a->checks)
			if (!c->deleted && may_read_check(a, r->acl, c))
				add_check(r, c, VEC_ADD(&out.checks));
	} else if ((c = agent_check_find(a, id)) != NULL &&
	    may_read_check(a, r->acl, c))
		add_check(r, c, VEC_ADD(&out.checks));
	if (out.checks.n == 0 && !str_empty(id))
		return def_error(&r->err, CALL_NOT_FOUND,
		    "unknown check ID: %s", id);
	api_answer(r, &agent_check_runs_schema, &out);
	schema_clear(&agent_check_runs_schema, &out);
	return 0;
}

static bool
runs_over(void *arg, uint64_t now)
{
	struct runs_wait	*w = arg;
	const char		*only = w->base.api->runs.only;

	return now >= w->base.until || (w->gen != w->base.api->runs_gen &&
	    (str_empty(only) || strcmp(only, w->id) == 0));
}

static void
runs_finish(void *arg, uint64_t now)
{
	struct runs_wait	*w = arg;
	struct agent_api	*api = w->base.api;
	struct api_request	 r;
	char			*id;

	if (w->gen == api->runs_gen)
		schema_clear(&msg_check_runs_schema, &api->runs);
	id = xstrdup(w->id);
	api_resume(&w->base, now, &r);
	if (runs_answer(&r, id) == -1)
		api_error(&r);
	free(id);
	if (waits_next(&api->waits, WAIT_CHECK_RUNS, NULL) == NULL)
		schema_clear(&msg_check_runs_schema, &api->runs);
}

static void
runs_clear(void *arg)
{
	free(((struct runs_wait *)arg)->id);
}

static const struct wait_kind runs_kind = {
	sizeof(struct runs_wait), runs_over, runs_finish, runs_clear
};

int
on_agent_check_runs(struct api_request *r)
{
	const struct agent_id	*q = r->body;
	struct agent_api_ops	*ops = &r->api->ops;
	struct runs_wait	*w;

	if (ops->ask_runs == NULL ||
	    !ops->ask_runs(str_or(q->id, ""), ops->arg))
		return runs_answer(r, q->id);
	w = api_wait(r, &runs_kind, r->now + ASK_MS);
	w->id = xstrdup(str_or(q->id, ""));
	w->gen = r->api->runs_gen;
	wait_set_topic(&w->base, WAIT_CHECK_RUNS, "");
	return 0;
}

void
agent_api_runs(struct agent_api *api, struct msg_check_runs *m)
{
	schema_clear(&msg_check_runs_schema, &api->runs);
	api->runs = *m;
	memset(m, 0, sizeof(*m));
	api->runs_gen++;
	waits_wake(&api->waits, WAIT_CHECK_RUNS, NULL);
}
