/*
 * API requests that change the agent durably: registrations, deregistrations,
 * maintenance mode and the agent's tokens.
 *
 * Such a request runs twice.  The first run validates it and stages its files
 * without changing the agent.  The second run follows when the files are on
 * disk, and changes the agent.  A request whose write fails therefore has no
 * effect.  Each caller's requests run in order, and the callers take turns.
 * Requests that have waited share a commit if they are independent, as
 * footprint.h defines.  Each still has its own result.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/api/change.h"
#include "catalogd/agent/api/defaults_query.h"
#include "catalogd/agent/api/footprint.h"
#include "common/net/writer.h"

/* Bounds on the requests that wait for the disk. */
#define CHANGES_MAX		8192
#define CHANGE_BYTES_MAX	(64u << 20)

/* Bounds on the requests of one commit, for which the next caller waits. */
#define GROUP_MAX		32
#define GROUP_BYTES		(256u << 10)

#define SYNCED_MS		3000	/* the longest wait for a sync */

struct changes {
	/* The requests of the commit.  One that has ended is NULL. */
	struct agent_change	*group[GROUP_MAX];
	size_t			 n, nresults;
	bool			 busy;		/* New requests must wait. */
	struct fair_queue	*queue;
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
	bool			 failed;	/* Its response must wait. */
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
		wait_set_topic(&w->base, WAIT_SYNC, "");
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

static int
stage(struct api_request *r, const struct api_change *kind)
{
	int	rc;

	r->api->agent->staging = true;
	rc = kind->run(r);
	r->api->agent->staging = false;
	return rc;
}

/* Returns 1 if the write has started, 0 if none is needed, or -1. */
static int
write_alone(struct api_request *r, const struct api_change *kind)
{
	struct agent_api	*api = r->api;
	int			 rc;

	if (api->ops.commit == NULL)
		return 0;
	if (stage(r, kind) == -1)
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
	c->item.arg = c;
	if (api->changes->busy)
		fair_queue_add(api->changes->queue, &c->item,
		    caller_name(c->by), c);
	else
		api->changes->group[api->changes->n++] = c;
	api->changes->busy = true;
}

int
api_change(struct api_request *r, const struct api_change *kind)
{
	struct agent_api	*api = r->api;
	int			 rc = 1;

	if (!limit_admits(api->changes->limit, caller_name(api->agent->by),
	    NULL, cost_of(r)))
		return fail_to_store(r, kind, WRITER_EFULL);
	if (!api->changes->busy && (rc = write_alone(r, kind)) == -1)
		return -1;
	if (rc == 0)
		return api_answer_when_synced(r, kind->run(r));
	enqueue(r, kind);
	return 0;
}

/* Returns 0, or -1 with the error set. */
static int
apply(struct agent_change *c, uint64_t now)
{
	struct agent	*a = c->request.api->agent;
	int		 rc;

	c->request.now = now;
	a->by = c->by;
	rc = c->kind->run(&c->request);
	a->by = NULL;
	return rc;
}

/* Frees the change.  Its caller gets the error, or waits for the servers. */
static void
conclude(struct agent_change *c, int rc, uint64_t now)
{
	struct write_wait	*w = c->wait;
	struct api_request	 r = c->request;

	c->request.owner = NULL;
	change_free(c);
	if (w != NULL && rc == 0) {
		w->owner = xstrdup(r.owner);
		wait_set_deadline(&w->base, now + SYNCED_MS);
		wait_set_topic(&w->base, WAIT_SYNC, "");
		r.api->ops.push(r.api->ops.arg);
	} else if (w != NULL) {
		agent_api_cancel(&w->base);
		api_error(&r);
	}
	free(r.owner);
}

/* ---- commits ---- */

/* The requests that have been staged for the next commit. */
struct gathering {
	struct footprint	 footprint;
	size_t			 bytes;
	bool			 closed;	/* No other can join. */
};

/* Returns true if the request can be the next of the commit, and counts it. */
static bool
join(struct agent_api *api, struct gathering *g, const struct agent_change *c)
{
	const struct api_request	*r = &c->request;
	struct footprint		 own = { 0 };
	bool				 shares, joins;

	shares = c->failed || (c->kind->describe != NULL &&
	    c->kind->describe(api->agent, r->body, &own));
	joins = api->changes->n == 0 ||
	    (shares && g->bytes + r->len <= GROUP_BYTES &&
	    footprint_is_independent(api->agent, r->acl, &own, &g->footprint));
	if (joins) {
		footprint_add(&g->footprint, &own);
		g->bytes += r->len;
		g->closed = !shares;
	}
	footprint_clear(&own);
	return joins;
}

/* Stages the next requests in turn.  An invalid one gets its error at once. */
static void
gather(struct agent_api *api, uint64_t now)
{
	struct changes		*all = api->changes;
	struct gathering	 g = { 0 };
	struct fair_item	*item;
	struct agent_change	*c;

	while (all->n < GROUP_MAX && !g.closed &&
	    (item = fair_queue_first(all->queue)) != NULL &&
	    join(api, &g, item->arg)) {
		c = fair_queue_take(all->queue)->arg;
		c->request.now = now;
		if (!c->failed && stage(&c->request, c->kind) == -1) {
			conclude(c, -1, now);
			break;
		}
		api->ops.end_request(api->ops.arg);
		all->group[all->n++] = c;
	}
	footprint_clear(&g.footprint);
}

static void
commit_next(struct agent_api *api, uint64_t now)
{
	struct changes		*all = api->changes;
	struct agent_change	*c;
	int			 error;

	while (fair_queue_length(all->queue) > 0) {
		gather(api, now);
		if (all->n == 0)
			continue;
		if ((error = api->ops.commit(api->ops.arg)) == EINPROGRESS)
			return;
		for (size_t i = 0; i < all->n; i++) {
			c = all->group[i];
			conclude(c, c->failed ? -1 :
			    fail_to_store(&c->request, c->kind, error), now);
		}
		all->n = 0;
	}
	all->busy = false;
}

/* Puts the requests of the commit that have not ended first in the queue. */
static void
requeue_group(struct changes *all)
{
	struct agent_change	*c;

	for (all->nresults = 0; all->n > 0;)
		if ((c = all->group[--all->n]) != NULL)
			fair_queue_prepend(all->queue,
			    fair_queue_id(caller_name(c->by)), &c->item);
}

/*
 * A request that fails here may have changed files, which a crash must not
 * bring back after its error.  So it passes through the next commit without
 * files, and that commit follows the one that puts the old files back.
 */
void
agent_api_stored(struct agent_api *api, int error, uint64_t now)
{
	struct changes		*all = api->changes;
	struct agent_change	*c = all->group[all->nresults];
	const bool		 had_failed = c->failed;
	bool			 applied = false;

	if (!had_failed && error == 0)
		c->failed = !(applied = apply(c, now) == 0);
	else if (!had_failed && error != EAGAIN) {
		(void)fail_to_store(&c->request, c->kind, error);
		c->failed = true;
	}
	if (applied || had_failed) {
		all->group[all->nresults] = NULL;
		conclude(c, applied ? 0 : -1, now);
	}
	api->ops.end_commit(applied, api->ops.arg);
	if (++all->nresults < all->n)
		return;
	requeue_group(all);
	commit_next(api, now);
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
	struct fair_item	*item;

	requeue_group(api->changes);
	while ((item = fair_queue_take(api->changes->queue)) != NULL)
		change_free(item->arg);
	fair_queue_free(api->changes->queue);
	limit_free(api->changes->limit);
	free(api->changes);
}
