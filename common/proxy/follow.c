/*
 * The follower of a sidecar; see follow.h.
 */
#include <stdlib.h>
#include <string.h>

#include "common/base/log.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/pki/x509.h"
#include "common/proxy/describe.h"
#include "common/proxy/follow.h"
#include "common/types/errors.h"

#define GAP_MS		100	/* between a result and the next request */
#define QUERY_GAP_MS	5000	/* the same for a prepared query */
#define BACKOFF_MIN_MS	500
#define BACKOFF_MAX_MS	16000

struct feed {
	struct follower		*follower;
	struct feed_request	 request;
	struct sidecar_upstream	*upstream;	/* in the state, or NULL */
	struct ev_timer		*timer;		/* for the next request */
	bool			 running;
	void			*handle;	/* if it is running */
	bool			 known;		/* by a result or a denial */
	uint64_t		 newest;	/* the index of that result */
	uint32_t		 backoff_ms;
	char			*problem;	/* NULL: it succeeded last */
};

struct follower {
	struct follower_ops	 ops;
	void			*arg;
	struct sidecar		 state;
	struct sidecar		 reported;	/* the last one for changed() */
	char			*node, *datacenter;
	struct ev_job		*job;		/* calls changed() */
	struct rng		 rng;
	struct feed		*feeds;
	size_t			 nfeeds;
};

static const char *const subjects[] = {
	[FEED_ROOTS] = "the CA roots for",
	[FEED_LEAF] = "a certificate for",
	[FEED_INTENTIONS] = "the intentions of",
	[FEED_SERVICE] = "the instances of",
	[FEED_QUERY] = "the result of the prepared query"
};

/*
 * The engine may still serve the state of an earlier follower, so a new deny
 * must not wait for the CA.
 */
static void
on_change(void *arg)
{
	struct follower	*f = arg;
	struct sidecar	 state = f->state;

	if (!str_empty(state.listen) && !f->feeds[FEED_INTENTIONS].known)
		return;
	if (!f->feeds[FEED_LEAF].known)
		state.roots = NULL;
	if (schema_equal(&sidecar_schema, &state, &f->reported))
		return;
	schema_clear(&sidecar_schema, &f->reported);
	schema_copy(&sidecar_schema, &f->reported, &state);
	f->ops.changed(&f->reported, f->arg);
}

/* ---- requests ---- */

static void
on_due(void *arg)
{
	struct feed	*feed = arg;
	struct follower	*f = feed->follower;

	feed->running = true;
	feed->handle = f->ops.fetch(feed, &feed->request, f->arg);
}

static void
feed_cancel(struct feed *feed)
{
	if (feed->running)
		feed->follower->ops.cancel(feed->handle, feed->follower->arg);
	feed->running = false;
}

/* A server that is cut off from the leader would never report a new deny. */
static void
set_consistent(struct feed_request *request, bool consistent)
{
	request->consistent = consistent;
	request->allow_stale = !consistent && request->kind != FEED_INTENTIONS;
}

/*
 * Ends a successful request, and returns true if its result is to be used.  A
 * server that lags could undo a new deny, so only a consistent read may lower
 * the index, as it does after a restore.
 */
static bool
feed_accept(struct feed *feed, uint64_t index)
{
	struct feed_request	*request = &feed->request;
	bool			 blocks = request->kind != FEED_QUERY;

	feed->running = false;
	ev_timer_set(feed->timer, blocks ? GAP_MS : QUERY_GAP_MS);
	if (blocks && request->kind != FEED_LEAF && !request->consistent &&
	    index < feed->newest) {
		set_consistent(request, true);
		request->index = 0;
		return false;
	}
	if (feed->problem != NULL)
		log_info("%s: obtained %s %s", feed->follower->state.id,
		    subjects[request->kind], request->name);
	str_set(&feed->problem, NULL);
	set_consistent(request, false);
	request->index = !blocks ? 0 : index > 0 ? index : 1;
	feed->newest = index;
	feed->backoff_ms = BACKOFF_MIN_MS;
	feed->known = true;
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
feed_roots(struct feed *feed, uint64_t index, const struct ca_roots *roots)
{
	struct sidecar	*state = &feed->follower->state;
	struct wbuf	 pem;
	size_t		 i;

	if (roots->roots.n == 0) {
		feed_failed(feed, "the CA has no root yet");
		return;
	}
	if (!feed_accept(feed, index))
		return;
	wb_init(&pem, 0);
	for (i = 0; i < roots->roots.n; i++)
		wb_printf(&pem, "%s\n", str_or(roots->roots.item[i].cert, ""));
	free(state->roots);
	state->roots = wb_detach_str(&pem);
	str_set(&state->trust_domain, roots->domain);
	sidecar_peer_domains(roots, &state->peer_domains);
}

void
feed_leaf(struct feed *feed, uint64_t index, const struct issued_cert *leaf)
{
	if (feed_accept(feed, index))
		set_leaf(&feed->follower->state, leaf);
}

void
feed_intentions(struct feed *feed, uint64_t index,
    const struct intention_vec *list, bool default_allow)
{
	struct sidecar *state = &feed->follower->state;

	if (!feed_accept(feed, index))
		return;
	set_intentions(state, list);
	state->intentions.set = true;
	state->default_allow = default_allow;
}

void
feed_instances(struct feed *feed, uint64_t index, const char *service,
    const struct check_service_node_vec *list)
{
	struct follower *f = feed->follower;

	if (!feed_accept(feed, index))
		return;
	str_set(&feed->upstream->service, str_or(service, feed->request.name));
	sidecar_set_instances(feed->upstream, list, f->node, f->datacenter);
}

static void
drop_result(struct feed *feed)
{
	struct follower *f = feed->follower;

	if (feed->upstream != NULL)
		sidecar_set_instances(feed->upstream,
		    &(struct check_service_node_vec){ 0 }, "", "");
	else if (feed->request.kind == FEED_INTENTIONS)
		set_intentions(&f->state, &(struct intention_vec){ 0 });
	else
		set_leaf(&f->state, &(struct issued_cert){ 0 });
	feed->known = true;
	ev_job_set(f->job);
}

void
feed_failed(struct feed *feed, const char *error)
{
	struct follower	*f = feed->follower;
	uint32_t	 half = feed->backoff_ms / 2;
	char		*problem;

	feed->running = false;
	feed->request.index = 0;
	ev_timer_set(feed->timer, half + rng_below(&f->rng, half));
	if (feed->backoff_ms < BACKOFF_MAX_MS)
		feed->backoff_ms *= 2;
	/* The roots are public, and the leaf is denied whenever they are. */
	if (feed->request.kind != FEED_ROOTS &&
	    (err_is_denial(error) || err_is_query_not_found(error)))
		drop_result(feed);
	xasprintf(&problem, "cannot obtain %s %s: %s",
	    subjects[feed->request.kind], feed->request.name, error);
	if (strcmp(problem, str_or(feed->problem, "")) != 0)
		log_warnx("%s: %s; will retry", f->state.id, problem);
	free(feed->problem);
	feed->problem = problem;
}

/* ---- the follower ---- */

static void
add_feed(struct follower *f, struct ev *ev, enum feed_kind kind,
    struct sidecar_upstream *upstream)
{
	struct feed *feed = &f->feeds[f->nfeeds++];

	feed->follower = f;
	feed->upstream = upstream;
	feed->request = (struct feed_request){
		.kind = kind, .name = f->state.service, .datacenter = ""
	};
	/* The engine may hold intentions whose index is not known here. */
	set_consistent(&feed->request, kind == FEED_INTENTIONS);
	if (upstream != NULL) {
		feed->request.name = str_or(upstream->name, "");
		feed->request.datacenter = str_or(upstream->datacenter, "");
	}
	feed->backoff_ms = BACKOFF_MIN_MS;
	feed->timer = ev_timer_new(ev, on_due, feed);
	ev_timer_set(feed->timer, 0);
}

struct follower *
follower_new(struct ev *ev, const struct sidecar *settings, const char *node,
    const char *datacenter, const struct follower_ops *ops, void *arg)
{
	struct follower		*f = xcalloc(1, sizeof(*f));
	struct sidecar_upstream	*upstream;
	size_t			 i;

	f->ops = *ops;
	f->arg = arg;
	schema_copy(&sidecar_schema, &f->state, settings);
	f->node = xstrdup(node);
	f->datacenter = xstrdup(datacenter);
	f->job = ev_job_new(ev, on_change, f);
	rng_seed_os(&f->rng);
	f->feeds = xcalloc(FEED_SERVICE + settings->upstreams.n,
	    sizeof(*f->feeds));
	add_feed(f, ev, FEED_ROOTS, NULL);
	add_feed(f, ev, FEED_LEAF, NULL);
	if (!str_empty(settings->listen))
		add_feed(f, ev, FEED_INTENTIONS, NULL);
	for (i = 0; i < f->state.upstreams.n; i++) {
		upstream = &f->state.upstreams.item[i];
		add_feed(f, ev, upstream->is_query ? FEED_QUERY : FEED_SERVICE,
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
	for (i = 0; i < f->nfeeds; i++) {
		feed_cancel(&f->feeds[i]);
		ev_timer_free(f->feeds[i].timer);
		free(f->feeds[i].problem);
	}
	free(f->feeds);
	ev_job_free(f->job);
	schema_clear(&sidecar_schema, &f->state);
	schema_clear(&sidecar_schema, &f->reported);
	free(f->node);
	free(f->datacenter);
	free(f);
}

void
follower_refresh(struct follower *f)
{
	size_t i;

	for (i = 0; i < f->nfeeds; i++) {
		feed_cancel(&f->feeds[i]);
		f->feeds[i].request.index = 0;
		ev_timer_set(f->feeds[i].timer, 0);
	}
}

const struct sidecar *
follower_state(const struct follower *f)
{
	return f->reported.id != NULL ? &f->reported : NULL;
}

void
follower_problems(const struct follower *f, struct strs *problems)
{
	size_t i;

	for (i = 0; i < f->nfeeds; i++)
		if (f->feeds[i].problem != NULL)
			strs_add(problems, f->feeds[i].problem);
}
