/*
 * API requests that change the agent durably: registrations, deregistrations,
 * maintenance mode and the agent's tokens.
 *
 * Such a request runs twice.  The first run validates it and stages its files
 * without changing the agent.  The second run follows when the files are on
 * disk, and changes the agent.  A request whose write fails therefore has no
 * effect.  One request runs at a time.  Each caller's requests run in order,
 * and the callers take turns.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/change.h"
#include "catalogd/agent/api/defaults_query.h"
#include "common/net/writer.h"

/* Bounds on the requests that wait for the disk. */
#define CHANGES_MAX		8192
#define CHANGE_BYTES_MAX	(64u << 20)

#define SYNCED_MS		3000	/* the longest wait for a sync */

struct changes {
	struct agent_change	*writing;	/* or NULL */
	struct fair_queue	*queue;		/* those that wait behind it */
	struct limit		*limit;
};

/* A caller that waits for the disk, and then for the servers. */
struct write_wait {
	struct agent_wait	 base;
	struct agent_change	*change;	/* NULL once it is applied */
	char			*owner;		/* NULL awaits all owners. */
};

struct agent_change {
	struct fair_item	 item;
	struct limit_share	 share;
	const struct api_change	*kind;
	struct api_request	 request;	/* owns its body and ACL */
	struct agent_caller	 caller;
	char			*secret, *by;
	struct write_wait	*wait;		/* NULL: the caller has gone */
};

/* ---- the wait ---- */

static void
answer_empty(struct api_request *r)
{
	static const uint8_t	 none = 0x80;

	r->fn(CALL_OK, NULL, &none, 1, r->arg);
}

/* A write does not wait for the items of other owners. */
static bool
settled(const struct agent_api *api, const char *owner)
{
	const struct agent	*a = api->agent;

	if (api->ops.silent != NULL && api->ops.silent(api->ops.arg))
		return true;
	if (agent_defaults_pending(api, owner))
		return false;
	return !api->ops.pushing(api->ops.arg) || (owner != NULL &&
	    a->node_in_sync && !fair_queue_has(a->unsynced, owner));
}

static bool
write_over(void *arg, uint64_t now)
{
	const struct write_wait	*w = arg;

	return w->change == NULL &&
	    (now >= w->base.until || settled(w->base.api, w->owner));
}

static void
write_answer(void *arg, uint64_t now)
{
	struct api_request	 r;

	api_resume(arg, now, &r);
	answer_empty(&r);
}

/* A change is still applied if its caller has disconnected. */
static void
write_clear(void *arg)
{
	struct write_wait	*w = arg;

	if (w->change != NULL) {
		w->change->wait = NULL;
		w->change->caller.abandoned = true;
	}
	free(w->owner);
}

static const struct wait_kind write_kind = {
	sizeof(struct write_wait), write_over, write_answer, write_clear
};

/* Clients expect to find in the catalog what they have just registered. */
int
api_answer_when_synced(struct api_request *r, int rc)
{
	struct write_wait	*w;

	if (rc == -1)
		return -1;
	r->api->ops.push(r->api->ops.arg);
	if (settled(r->api, r->owner))
		answer_empty(r);
	else {
		w = api_wait(r, &write_kind, r->now + SYNCED_MS);
		w->owner = xstrdup(r->owner);
	}
	return 0;
}

/* ---- the queue ---- */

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

/* A small request counts as much as CHANGES_MAX allows. */
static size_t
cost_of(const struct api_request *r)
{
	size_t	 least = CHANGE_BYTES_MAX / CHANGES_MAX;

	return r->len > least ? r->len : least;
}

static const char *
caller_name(const char *by)
{
	return str_or(by, "callers without a token");
}

static void
change_free(struct agent_change *c)
{
	fair_queue_remove(&c->item);
	limit_release(&c->share);
	if (c->wait != NULL)
		c->wait->change = NULL;
	schema_clear(c->request.schema, c->request.body);
	free(c->request.body);
	free(c->request.owner);
	acl_drop(c->request.acl);
	free(c->secret);
	free(c->by);
	free(c);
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
	    .secret = c->secret, .admin = r->caller->admin,
	    .received_ms = r->caller->received_ms,
	    .abandoned = r->caller->abandoned,
	    .other_host = r->caller->other_host, .vetted = r->caller->vetted };
	memcpy(c->caller.address, r->caller->address, sizeof(c->caller.address));
	c->request = *r;
	c->request.caller = &c->caller;
	r->body = NULL;
	r->owner = NULL;
	c->wait = api_wait(r, &write_kind, AGENT_NEVER);
	c->wait->change = c;
	limit_hold(api->changes->limit, &c->share, caller_name(c->by), NULL,
	    cost_of(r));
	if (api->changes->writing == NULL)
		api->changes->writing = c;
	else
		fair_queue_add(api->changes->queue, &c->item,
		    caller_name(c->by), c);
}

int
api_change(struct api_request *r, const struct api_change *kind)
{
	struct agent_api	*api = r->api;
	int			 rc = 1;

	if (!limit_admits(api->changes->limit, caller_name(api->agent->by),
	    NULL, cost_of(r)))
		return fail_to_store(r, kind, WRITER_EFULL);
	if (api->changes->writing == NULL && (rc = stage(r, kind)) == -1)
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
	struct write_wait	*w = c->wait;
	struct api_request	 r;

	if (rc == 0) {
		c->request.now = now;
		a->by = c->by;
		rc = c->kind->run(&c->request);
		a->by = NULL;
	}
	r = c->request;
	c->request.owner = NULL;
	change_free(c);
	if (w != NULL && rc == 0) {
		w->owner = xstrdup(r.owner);
		w->base.until = now + SYNCED_MS;
		r.api->ops.push(r.api->ops.arg);
	} else if (w != NULL) {
		agent_api_cancel(&w->base);
		api_error(&r);
	}
	free(r.owner);
	return rc;
}

/* Takes the next request out of the queue.  Returns NULL if none waits. */
static struct agent_change *
next_change(struct agent_api *api)
{
	struct fair_item	*item = fair_queue_take(api->changes->queue);

	return item == NULL ? NULL : item->arg;
}

void
agent_api_stored(struct agent_api *api, int error, uint64_t now)
{
	struct agent_change	*c = api->changes->writing;
	int			 rc;

	/* After EAGAIN, the loop below stages the same request again. */
	if (error != EAGAIN) {
		rc = error == 0 ? 0 :
		    fail_to_store(&c->request, c->kind, error);
		error = conclude(c, rc, now);
		api->changes->writing = next_change(api);
	}
	api->ops.end_commit(error == 0, api->ops.arg);
	while ((c = api->changes->writing) != NULL) {
		c->request.now = now;
		if ((rc = stage(&c->request, c->kind)) == 1)
			break;
		(void)conclude(c, rc, now);
		api->changes->writing = next_change(api);
	}
}

void
api_changes_init(struct agent_api *api)
{
	api->changes = xcalloc(1, sizeof(*api->changes));
	api->changes->queue = limit_turns_new(LIMIT_agent_changes);
	api->changes->limit = limit_new(LIMIT_agent_writes, CHANGE_BYTES_MAX);
}

void
api_changes_free(struct agent_api *api)
{
	for (; api->changes->writing != NULL;
	    api->changes->writing = next_change(api))
		change_free(api->changes->writing);
	fair_queue_free(api->changes->queue);
	limit_free(api->changes->limit);
	free(api->changes);
}
