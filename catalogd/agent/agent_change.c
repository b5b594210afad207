/*
 * API requests that change the agent durably: registrations, deregistrations,
 * maintenance mode and the agent's tokens.
 *
 * Such a request runs twice.  The first run validates it and stages its files
 * without changing the agent.  The second run follows when the files are on
 * disk, and changes the agent.  A request whose write fails therefore has no
 * effect.  Requests take their turns in order, so each sees the one before it.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/agent_api_int.h"
#include "common/net/writer.h"

/* Bounds on the requests that wait for the disk. */
#define CHANGES_MAX		8192
#define CHANGE_BYTES_MAX	(64u << 20)

struct agent_change {
	TAILQ_ENTRY(agent_change) entry;
	const struct api_change	*kind;
	struct api_request	 request;	/* owns its body and ACL */
	struct agent_caller	 caller;
	char			*secret, *by;
	struct agent_wait	*wait;		/* NULL: the caller has gone */
};

static int
fail_to_store(struct api_request *r, const struct api_change *kind, int error)
{
	return def_error(&r->err, CALL_FAILED, "%s%s", kind->failure,
	    writer_strerror(error));
}

/* Returns 1 if the write has started, 0 if none is needed, or -1. */
static int
stage(struct api_request *r, const struct api_change *kind)
{
	struct agent_api	*api = r->api;
	int			 rc;

	if (api->ops.commit == NULL)
		return 0;
	api->agent->staging = true;
	rc = kind->run(r);
	api->agent->staging = false;
	if (rc == -1)
		return -1;
	if ((rc = api->ops.commit(api->ops.arg)) == EINPROGRESS)
		return 1;
	return rc == 0 ? 0 : fail_to_store(r, kind, rc);
}

static void
change_free(struct agent_change *c)
{
	struct agent_api	*api = c->request.api;

	TAILQ_REMOVE(&api->changes, c, entry);
	api->nchanges--;
	api->change_bytes -= c->request.len;
	if (c->wait != NULL)
		c->wait->change = NULL;
	schema_clear(c->request.schema, c->request.body);
	free(c->request.body);
	acl_drop(c->request.acl);
	free(c->secret);
	free(c->by);
	free(c);
}

static bool
never_over(struct agent_wait *w, uint64_t now)
{
	(void)w;
	(void)now;
	return false;
}

static void
enqueue(struct api_request *r, const struct api_change *kind)
{
	struct agent_change	*c = xcalloc(1, sizeof(*c));
	struct agent_api	*api = r->api;

	c->kind = kind;
	c->secret = xstrdup(str_or(r->caller->secret, ""));
	c->by = api->agent->by == NULL ? NULL : xstrdup(api->agent->by);
	c->caller = (struct agent_caller){ .acl = acl_hold(r->acl),
	    .secret = c->secret, .admin = r->caller->admin };
	c->request = *r;
	c->request.caller = &c->caller;
	r->body = NULL;
	c->wait = api_wait(r, AGENT_NEVER, never_over, NULL);
	c->wait->change = c;
	TAILQ_INSERT_TAIL(&api->changes, c, entry);
	api->nchanges++;
	api->change_bytes += r->len;
}

int
api_change(struct api_request *r, const struct api_change *kind)
{
	struct agent_api	*api = r->api;
	int			 rc = 1;

	if (api->nchanges >= CHANGES_MAX ||
	    api->change_bytes >= CHANGE_BYTES_MAX)
		return fail_to_store(r, kind, WRITER_EFULL);
	if (TAILQ_EMPTY(&api->changes) && (rc = stage(r, kind)) == -1)
		return -1;
	if (rc == 0)
		return api_answer_when_synced(r, kind->run(r));
	enqueue(r, kind);
	return 0;
}

/* Applies the change unless rc is -1, and answers.  Returns the new rc. */
static int
conclude(struct agent_change *c, int rc, uint64_t now)
{
	struct agent		*a = c->request.api->agent;
	struct agent_wait	*w = c->wait;
	struct api_request	 r;

	if (rc == 0) {
		c->request.now = now;
		a->by = c->by;
		rc = c->kind->run(&c->request);
		a->by = NULL;
	}
	r = c->request;
	change_free(c);
	if (w != NULL && rc == 0)
		api_wait_until_synced(w, now);
	else if (w != NULL) {
		agent_api_cancel(w);
		api_error(&r);
	}
	return rc;
}

void
agent_api_stored(struct agent_api *api, int error, uint64_t now)
{
	struct agent_change	*c = TAILQ_FIRST(&api->changes);
	int			 rc;

	/* After EAGAIN, the loop below stages the same request again. */
	if (error != EAGAIN) {
		rc = error == 0 ? 0 :
		    fail_to_store(&c->request, c->kind, error);
		error = conclude(c, rc, now);
	}
	api->ops.end_commit(error == 0, api->ops.arg);
	while ((c = TAILQ_FIRST(&api->changes)) != NULL) {
		/* The analyzer misses that TAILQ_REMOVE changes the head. */
		c->request.now = now;	/* NOLINT(clang-analyzer-unix.Malloc) */
		if ((rc = stage(&c->request, c->kind)) == 1)
			break;
		(void)conclude(c, rc, now);
	}
}

void
api_change_detach(struct agent_change *c)
{
	c->wait = NULL;
}

void
api_changes_free(struct agent_api *api)
{
	struct agent_change	*c, *next;

	TAILQ_FOREACH_SAFE(c, &api->changes, entry, next)
		change_free(c);
}
