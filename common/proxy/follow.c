/*
 * The follower of a sidecar; see follow.h.
 */
#include <bsd/sys/queue.h>
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/model/query_loop.h"
#include "common/pki/x509.h"
#include "common/proxy/describe.h"
#include "common/proxy/follow.h"
#include "common/types/errors.h"

#define NOT_ALLOWED	"it serves no connections, because its token does " \
			"not exist or lacks service:write on %s"

struct feed {
	struct followers	*group;
	struct follower		*follower;	/* NULL for the roots */
	struct feed_request	 request;
	struct sidecar_upstream	*upstream;	/* in the state, or NULL */
	struct ev_timer		*timer;		/* NULL for a subscription */
	void			*handle;	/* if it is running */
	char			*problem;	/* NULL: it succeeded last */
	struct query_loop	 loop;
	bool			 running;
	bool			 known;		/* by a result or a denial */
	bool			 revokes;	/* by a denial */
};

struct follower {
	LIST_ENTRY(follower)	 entry;
	struct followers	*group;
	struct sidecar		 state;		/* without the roots */
	struct sidecar		 reported;	/* the last one for changed() */
	char			*token;
	struct ev_job		*job;		/* calls changed() */
	struct feed		*feeds;		/* all but the roots */
	size_t			 nfeeds;
	bool			 allowed;
};

struct followers {
	struct follower_ops	 ops;
	void			*arg;
	struct ev		*ev;
	char			*node, *datacenter;
	struct rng		 rng;
	LIST_HEAD(, follower)	 members;
	struct feed		 roots_feed;	/* runs while there are any */
	char			*roots, *trust_domain;
	struct strs		 peer_domains;
};

#define PACE(gap, may_lag)						\
	{ .gap_ms = (gap), .retry_min_ms = 500, .retry_max_ms = 16000,	\
	    .stale = (may_lag) }

static const struct query_pace paces[] = {
	[FEED_ROOTS] = PACE(100, true),
	[FEED_LEAF] = PACE(100, false),
	[FEED_INTENTIONS] = PACE(100, true),	/* a former leader can lag */
	[FEED_SERVICE] = PACE(100, true),
	[FEED_QUERY] = PACE(5000, true)
};

static const char *const subjects[] = {
	[FEED_ROOTS] = "the CA roots of",
	[FEED_LEAF] = "a certificate for",
	[FEED_INTENTIONS] = "the intentions of",
	[FEED_SERVICE] = "the instances of",
	[FEED_QUERY] = "the result of the prepared query"
};

static bool
is_known(const struct follower *f, enum feed_kind kind)
{
	size_t i;

	for (i = 0; i < f->nfeeds; i++)
		if (f->feeds[i].request.kind == kind)
			return f->feeds[i].known;
	return true;
}

static bool
is_revoked(const struct follower *f)
{
	size_t i;

	for (i = 0; i < f->nfeeds; i++)
		if (f->feeds[i].revokes)
			return true;
	return !f->allowed;
}

/*
 * The engine may still serve the state of an earlier follower, so a new deny
 * must not wait for the CA.
 */
static void
on_change(void *arg)
{
	struct follower	*f = arg;
	struct sidecar	 state = f->state;

	state.revoked = is_revoked(f);
	if (state.revoked)
		state.cert = state.key = NULL;
	else if (!is_known(f, FEED_INTENTIONS))
		return;
	else if (is_known(f, FEED_LEAF))
		state.roots = f->group->roots;
	state.trust_domain = f->group->trust_domain;
	state.peer_domains = f->group->peer_domains;
	if (schema_equal(&sidecar_schema, &state, &f->reported))
		return;
	schema_clear(&sidecar_schema, &f->reported);
	schema_copy(&sidecar_schema, &f->reported, &state);
	f->group->ops.changed(&f->reported, f->group->arg);
}

/* ---- requests ---- */

/*
 * Intentions are never a stale read, because a server that is cut off from the
 * leader would not report a new deny.  Their first read is consistent, because
 * the engine may hold intentions whose index is not known here.
 */
static void
on_due(void *arg)
{
	struct feed		*feed = arg;
	struct followers	*group = feed->group;
	struct feed_request	*request = &feed->request;

	query_loop_begin(&feed->loop);
	request->index = request->kind != FEED_QUERY ? feed->loop.index : 0;
	request->history_id = feed->loop.history_id;
	request->wait_ms = query_loop_wait_ms(&feed->loop);
	request->allow_stale = query_loop_stale(&feed->loop);
	request->consistent = feed->loop.consistent;
	if (request->kind == FEED_INTENTIONS) {
		request->allow_stale = false;
		request->consistent |= feed->loop.newest == 0;
	}
	feed->running = true;
	feed->handle = group->ops.fetch(feed, request, group->arg);
}

static void
feed_cancel(struct feed *feed)
{
	if (feed->running)
		feed->group->ops.cancel(feed->handle);
	feed->running = false;
}

static const char *
owner_of(const struct feed *feed)
{
	return feed->follower != NULL ? feed->follower->state.id : "mesh";
}

void
feed_confirmed(struct feed *feed)
{
	if (feed->problem != NULL)
		log_info("%s: obtained %s %s", owner_of(feed),
		    subjects[feed->request.kind], feed->request.name);
	str_set(&feed->problem, NULL);
}

static void
feed_repeat(struct feed *feed)
{
	feed->running = false;
	ev_timer_set(feed->timer,
	    query_loop_delay_ms(&feed->loop, &feed->group->rng));
}

/* Ends a successful request, and returns true if its result is to be used. */
static bool
feed_accept(struct feed *feed, uint64_t index, uint64_t history_id)
{
	enum query_verdict verdict;

	/* Without a leader, the consistent read that follows a doubt fails. */
	verdict = query_loop_accept(&feed->loop, index, history_id, true);
	feed_repeat(feed);
	if (verdict < QUERY_USE)
		return false;
	feed_confirmed(feed);
	feed->known = true;
	feed->revokes = false;
	if (feed->follower != NULL)
		ev_job_set(feed->follower->job);
	return true;
}

/* ---- results ---- */

static void
set_leaf(struct sidecar *state, const struct issued_cert *leaf)
{
	crt_key_free(state->key);
	state->key = xstrdup(leaf->key);
	str_set(&state->cert, leaf->cert);
	state->cert_from = leaf->from;
	state->cert_to = leaf->to;
}

static void
set_intentions(struct sidecar *state, const struct intention_vec *list)
{
	struct indexed_intentions old = { .intentions = state->intentions };
	struct indexed_intentions given = { .intentions = *list }, copy;

	schema_copy(&indexed_intentions_schema, &copy, &given);
	schema_clear(&indexed_intentions_schema, &old);
	state->intentions = copy.intentions;
}

void
feed_roots(struct feed *feed, const struct ca_roots *roots)
{
	struct followers	*group = feed->group;
	struct follower		*f;
	struct wbuf		 pem;
	size_t			 i;

	if (roots->roots.n == 0) {
		feed_failed(feed, "the CA has no root yet");
		return;
	}
	if (!feed_accept(feed, roots->index, roots->history_id))
		return;
	wb_init(&pem, 0);
	for (i = 0; i < roots->roots.n; i++)
		wb_printf(&pem, "%s\n", str_or(roots->roots.item[i].cert, ""));
	free(group->roots);
	group->roots = wb_detach_str(&pem);
	str_set(&group->trust_domain, roots->domain);
	sidecar_peer_domains(roots, &group->peer_domains);
	LIST_FOREACH(f, &group->members, entry)
		ev_job_set(f->job);
}

void
feed_leaf(struct feed *feed, uint64_t index, const struct issued_cert *leaf)
{
	if (feed_accept(feed, index, 0))
		set_leaf(&feed->follower->state, leaf);
}

void
feed_intentions(struct feed *feed, const struct indexed_intentions *list,
    bool default_allow)
{
	struct sidecar *state = &feed->follower->state;

	if (!feed_accept(feed, list->index, list->history_id))
		return;
	set_intentions(state, &list->intentions);
	state->intentions.set = true;
	state->default_allow = default_allow;
}

void
feed_instances(struct feed *feed, uint64_t index, const char *service,
    const struct check_service_node_vec *list)
{
	const struct sidecar_home home = {
		.node = feed->group->node, .datacenter = feed->group->datacenter
	};

	if (!feed_accept(feed, index, 0))
		return;
	str_set(&feed->upstream->service, str_or(service, feed->request.name));
	sidecar_set_instances(feed->upstream, list, &home);
}

/* The engine must learn of the loss of a table before its next change. */
void
feed_table(struct feed *feed, uint64_t table)
{
	struct sidecar_upstream	*upstream = feed->upstream;
	bool			 had_table = upstream->table != 0;

	upstream->table = table;
	if (table != 0) {
		str_set(&upstream->service, feed->request.name);
		sidecar_instances_clear(&upstream->instances);
	}
	if (had_table)
		on_change(feed->follower);
	else
		ev_job_set(feed->follower->job);
}

/* A token may lack access to the intentions and still call upstreams. */
static void
drop_result(struct feed *feed, const char *error)
{
	struct follower *f = feed->follower;

	feed->known = true;
	ev_job_set(f->job);
	if (feed->upstream != NULL) {
		sidecar_instances_clear(&feed->upstream->instances);
		feed->upstream->instances.set = true;
		feed_table(feed, 0);
	} else if (feed->request.kind == FEED_INTENTIONS) {
		set_intentions(&f->state, &(struct intention_vec){ 0 });
		feed->revokes = err_is_acl_not_found(error);
	} else {
		set_leaf(&f->state, &(struct issued_cert){ 0 });
		feed->revokes = true;
	}
}

void
feed_failed(struct feed *feed, const char *error)
{
	char *problem;

	if (feed->timer != NULL) {
		query_loop_failed(&feed->loop);
		feed_repeat(feed);
	}
	/* The roots are public. */
	if (feed->request.kind != FEED_ROOTS &&
	    (err_is_denial(error) || err_is_query_not_found(error)))
		drop_result(feed, error);
	xasprintf(&problem, "cannot obtain %s %s: %s",
	    subjects[feed->request.kind], feed->request.name, error);
	if (strcmp(problem, str_or(feed->problem, "")) != 0)
		log_warnx("%s: %s; will retry", owner_of(feed), problem);
	free(feed->problem);
	feed->problem = problem;
}

/* ---- feeds ---- */

/* The feed has its request, and its follower unless it is for the roots. */
static void
feed_start(struct feed *feed, struct followers *group)
{
	feed->group = group;
	if (feed->request.kind == FEED_SERVICE &&
	    group->ops.subscribe != NULL) {
		feed->handle = group->ops.subscribe(feed, &feed->request,
		    group->arg);
		return;
	}
	query_loop_init(&feed->loop, &paces[feed->request.kind]);
	feed->timer = ev_timer_new(group->ev, on_due, feed);
	ev_timer_set(feed->timer, 0);
}

static void
feed_stop(struct feed *feed)
{
	if (feed->timer == NULL)
		feed->group->ops.unsubscribe(feed->handle);
	feed_cancel(feed);
	ev_timer_free(feed->timer);
	free(feed->problem);
}

static void
feed_refresh(struct feed *feed)
{
	if (feed->timer == NULL)
		return;
	feed_cancel(feed);
	query_loop_invalidate(&feed->loop);
	ev_timer_set(feed->timer, 0);
}

/* ---- followers ---- */

struct followers *
followers_new(struct ev *ev, const char *node, const char *datacenter,
    const struct follower_ops *ops, void *arg)
{
	struct followers *group = xcalloc(1, sizeof(*group));

	group->ops = *ops;
	group->arg = arg;
	group->ev = ev;
	group->node = xstrdup(str_or(node, ""));
	group->datacenter = xstrdup(str_or(datacenter, ""));
	rng_seed_os(&group->rng);
	return group;
}

void
followers_free(struct followers *group)
{
	free(group->node);
	free(group->datacenter);
	free(group);
}

void
followers_refresh(struct followers *group)
{
	struct follower	*f;
	size_t		 i;

	if (!LIST_EMPTY(&group->members))
		feed_refresh(&group->roots_feed);
	LIST_FOREACH(f, &group->members, entry)
		for (i = 0; i < f->nfeeds; i++)
			feed_refresh(&f->feeds[i]);
}

static void
join_group(struct follower *f, struct followers *group)
{
	if (LIST_EMPTY(&group->members)) {
		group->roots_feed = (struct feed){ .request = {
			.kind = FEED_ROOTS, .datacenter = "",
			.name = str_or(group->datacenter, "this datacenter")
		} };
		feed_start(&group->roots_feed, group);
	}
	f->group = group;
	LIST_INSERT_HEAD(&group->members, f, entry);
}

static void
leave_group(struct follower *f)
{
	struct followers *group = f->group;

	LIST_REMOVE(f, entry);
	if (!LIST_EMPTY(&group->members))
		return;
	feed_stop(&group->roots_feed);
	str_set(&group->roots, NULL);
	str_set(&group->trust_domain, NULL);
	strs_clear(&group->peer_domains);
}

static void
add_feed(struct follower *f, enum feed_kind kind,
    struct sidecar_upstream *upstream)
{
	struct feed *feed = &f->feeds[f->nfeeds++];

	feed->follower = f;
	feed->upstream = upstream;
	feed->request = (struct feed_request){
		.kind = kind, .name = f->state.service, .datacenter = "",
		.token = f->token
	};
	if (upstream != NULL) {
		feed->request.name = str_or(upstream->name, "");
		feed->request.datacenter = str_or(upstream->datacenter, "");
	}
	feed_start(feed, f->group);
}

struct follower *
follower_new(struct followers *group, const struct sidecar *settings,
    const char *token)
{
	struct follower		*f = xcalloc(1, sizeof(*f));
	struct sidecar_upstream	*upstream;
	size_t			 i;

	join_group(f, group);
	schema_copy(&sidecar_schema, &f->state, settings);
	f->token = xstrdup(token);
	f->allowed = true;
	f->job = ev_job_new(group->ev, on_change, f);
	ev_job_set(f->job);
	f->feeds = xcalloc(2 + settings->upstreams.n, sizeof(*f->feeds));
	add_feed(f, FEED_LEAF, NULL);
	if (!str_empty(settings->listen))
		add_feed(f, FEED_INTENTIONS, NULL);
	for (i = 0; i < f->state.upstreams.n; i++) {
		upstream = &f->state.upstreams.item[i];
		add_feed(f, upstream->is_query ? FEED_QUERY : FEED_SERVICE,
		    upstream);
	}
	return f;
}

void
follower_free(struct follower *f)
{
	size_t i;

	if (f == NULL)
		return;
	for (i = 0; i < f->nfeeds; i++)
		feed_stop(&f->feeds[i]);
	leave_group(f);
	free(f->feeds);
	ev_job_free(f->job);
	schema_clear(&sidecar_schema, &f->state);
	schema_clear(&sidecar_schema, &f->reported);
	crt_key_free(f->token);
	free(f);
}

void
follower_set_allowed(struct follower *f, bool allowed)
{
	if (f->allowed == allowed)
		return;
	f->allowed = allowed;
	ev_job_set(f->job);
	if (allowed)
		log_info("%s: its token can write the service %s again",
		    f->state.id, f->state.service);
	else
		log_warnx("%s: " NOT_ALLOWED, f->state.id, f->state.service);
}

const struct sidecar *
follower_state(const struct follower *f)
{
	return f->reported.id != NULL ? &f->reported : NULL;
}

void
follower_problems(const struct follower *f, struct strs *problems)
{
	char	*text;
	size_t	 i;

	if (f->group->roots_feed.problem != NULL)
		strs_add(problems, f->group->roots_feed.problem);
	for (i = 0; i < f->nfeeds; i++)
		if (f->feeds[i].problem != NULL)
			strs_add(problems, f->feeds[i].problem);
	if (f->allowed)
		return;
	xasprintf(&text, NOT_ALLOWED, f->state.service);
	strs_add(problems, text);
	free(text);
}
