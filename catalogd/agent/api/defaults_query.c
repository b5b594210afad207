/*
 * Central defaults of proxies (enable_central_service_config).
 *
 * Each registered sidecar has a blocking query of
 * ConfigEntry.ResolveServiceConfig, whose result is merged into the service
 * (agent/defaults.h).  An ingress gateway always has one, for its listeners.
 *
 * An owner chooses both the number of its sidecars and the size of each
 * response.  Its quota therefore bounds what is kept, and its queries take turns
 * to bound what is in flight.  When an entry changes, the open queries return,
 * and so do the following ones, because their index is old.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/registry/agent_owner.h"
#include "catalogd/agent/api/defaults_query.h"
#include "catalogd/agent/registry/defaults.h"
#include "common/codec/msgpack.h"
#include "common/model/proxy.h"
#include "common/proxy/gateway.h"
#include "common/query/query_loop.h"

#define WAIT_MS		300000	/* how long a query blocks */
#define TIMEOUT_MS	(WAIT_MS + 60000)
#define OPEN_MAX	32	/* an owner's calls that block, and its others */
#define TURN_MS		5000	/* replaces WAIT_MS if it has more queries */
#define BYTES_PER_MS	2048	/* the rate of an owner's responses */

static const struct query_pace pace = { 200, 5000, 10000, false };

struct defaults_queries {
	TAILQ_HEAD(, defaults_owner) owners;
	uint64_t		 gen;		/* service_gen, when reviewed */
	uint64_t		 due_ms;	/* no query starts earlier */
	size_t			 nfirst;	/* queries that have `first` set */
};

struct defaults_owner {
	TAILQ_ENTRY(defaults_owner) entry;
	char			*name;
	TAILQ_HEAD(, defaults_query) queries;	/* in the order of their turns */
	size_t			 nqueries;
	size_t			 open[2];	/* calls, by whether they block */
	size_t			 received;	/* bytes not yet in resume_ms */
	uint64_t		 resume_ms;	/* no call starts earlier */
};

struct defaults_query {
	TAILQ_ENTRY(defaults_query) entry;
	struct agent_api	*api;
	struct defaults_owner	*owner;
	char			*id;		/* of the service */
	struct resolve_query	 request;	/* with its own token */
	uint64_t		 gen;		/* of the service, for that */
	struct query_loop	 loop;
	uint64_t		 next_ms;	/* AGENT_NEVER: not yet set */
	void			*call;
	char			*error;		/* of the last call, or NULL */
	bool			 first;		/* it has not ended once */
	bool			 blocks;	/* the call does */
	bool			 refused;	/* the last result was */
};

/* ---- queries ---- */

/* The response is one string, which holds the encoded struct. */
static int
decode(const struct defaults_query *q, const uint8_t *body, size_t len,
    struct defaults_response *response, const char **error)
{
	struct rbuf r;

	rb_init(&r, body, len);
	body = mp_get_raw(&r, &len);
	if ((*error = r.err) != NULL ||
	    schema_decode_all(&defaults_response_schema, body, len, response,
	    error) == -1)
		return -1;
	if (q->request.ingress == (response->ingress != NULL))
		return 0;
	schema_clear(&defaults_response_schema, response);
	*error = "an ingress gateway requires disco on all servers";
	return -1;
}

static void
set_first(struct defaults_query *q, bool first)
{
	q->api->defaults->nfirst -= q->first;
	q->api->defaults->nfirst += first;
	q->first = first;
}

static void
end_turn(struct defaults_query *q)
{
	q->api->defaults->due_ms = 0;
	q->call = NULL;
	q->owner->open[q->blocks]--;
	TAILQ_REMOVE(&q->owner->queries, q, entry);
	TAILQ_INSERT_TAIL(&q->owner->queries, q, entry);
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct defaults_query	*q = arg;
	struct agent		*a = q->api->agent;
	struct local_service	*s = agent_service_find(a, q->id);
	struct defaults_response response;
	bool			 was_refused = q->refused;

	end_turn(q);
	q->owner->received += len;
	set_first(q, false);
	a->ops.changed(a->ops.arg);
	if (s == NULL || s->gen != q->gen) {
		/* It is asked again for the new registration. */
		query_loop_invalidate(&q->loop);
		return;
	}
	if (status != CALL_OK ||
	    decode(q, body, len, &response, &error) == -1) {
		str_set(&q->error, str_or(error, "no response"));
		if (q->loop.failures == 0)
			agent_log(a, s->owner, true, "service %s: cannot "
			    "obtain its %s: %s; will retry", q->id,
			    q->request.ingress ? "listeners" :
			    "central defaults", q->error);
		query_loop_failed(&q->loop);
		return;
	}
	(void)QUERY_LOOP_ACCEPT(&q->loop, &response);
	q->refused = !agent_defaults_set(a, s, &response);
	str_set(&q->error, q->refused ? "they exceed this agent's quota of "
	    "services" : NULL);
	if (q->refused && !was_refused)
		agent_log(a, s->owner, true, "service %s: new central defaults "
		    "are ignored, because they exceed this agent's quota of "
		    "services; make them smaller or remove sidecars", q->id);
	q->api->ops.push(q->api->ops.arg);
}

static void
query_start(struct defaults_query *q)
{
	struct agent_api	*api = q->api;
	struct resolve_query	 request = q->request;	/* borrowed */

	request.datacenter = api->agent->conf.datacenter;
	request.token = agent_token_of(api->agent, request.token);
	QUERY_LOOP_FILL(&q->loop, &request);
	request.max_query_time = NS_PER_MS *
	    (q->owner->nqueries > OPEN_MAX ? TURN_MS : WAIT_MS);
	q->blocks = q->loop.index != 0;
	q->owner->open[q->blocks]++;
	q->next_ms = AGENT_NEVER;
	q->call = api->ops.call("ConfigEntry.ResolveServiceConfig",
	    &resolve_query_schema, &request, TIMEOUT_MS, on_response, q,
	    api->ops.route);
}

static void
query_cancel(struct defaults_query *q)
{
	if (q->call == NULL)
		return;
	q->api->ops.cancel(q->call, q->api->ops.route);
	q->call = NULL;
	q->owner->open[q->blocks]--;
}

static void
query_stop(struct defaults_query *q)
{
	query_cancel(q);
	str_set(&q->error, NULL);
	schema_clear(&resolve_query_schema, &q->request);
}

/* Starts over if the registration needs other defaults than before. */
static void
query_update(struct defaults_query *q, struct local_service *s)
{
	struct resolve_query request;

	q->gen = s->gen;
	s->defaults_wanted = true;
	proxy_defaults_request(s->defaults != NULL ? &s->defaults->own :
	    &s->svc.proxy, &request);
	if ((request.ingress = service_is_gateway(&s->svc)))
		str_set(&request.name, s->svc.service);
	str_set(&request.token, s->token);
	if (s->defaults != NULL &&
	    schema_equal(&resolve_query_schema, &request, &q->request)) {
		schema_clear(&resolve_query_schema, &request);
		return;
	}
	query_stop(q);
	q->request = request;
	query_loop_init(&q->loop, &pace);
	q->next_ms = 0;
	set_first(q, true);
}

static void
query_free(struct defaults_query *q)
{
	TAILQ_REMOVE(&q->owner->queries, q, entry);
	q->owner->nqueries--;
	set_first(q, false);
	query_stop(q);
	free(q->id);
	free(q);
}

/* ---- owners ---- */

static struct defaults_owner *
owner_get(struct agent_api *api, const char *name)
{
	struct defaults_owner *o;

	TAILQ_FOREACH(o, &api->defaults->owners, entry)
		if (strcmp(o->name, name) == 0)
			return o;
	o = xcalloc(1, sizeof(*o));
	o->name = xstrdup(name);
	TAILQ_INIT(&o->queries);
	TAILQ_INSERT_TAIL(&api->defaults->owners, o, entry);
	return o;
}

static void
owner_free(struct agent_api *api, struct defaults_owner *o)
{
	struct defaults_query *q, *next;

	TAILQ_FOREACH_SAFE(q, &o->queries, entry, next)
		query_free(q);
	TAILQ_REMOVE(&api->defaults->owners, o, entry);
	free(o->name);
	free(o);
}

static void
add_query(struct agent_api *api, struct local_service *s)
{
	struct defaults_owner	*o = owner_get(api, s->owner);
	struct defaults_query	*q;

	/* From now on they take turns, so none may block for WAIT_MS. */
	if (o->nqueries++ == OPEN_MAX)
		TAILQ_FOREACH(q, &o->queries, entry)
			if (q->blocks)
				query_cancel(q);
	q = xcalloc(1, sizeof(*q));
	q->api = api;
	q->owner = o;
	q->id = xstrdup(s->svc.id);
	TAILQ_INSERT_TAIL(&o->queries, q, entry);
	query_update(q, s);
}

static void
owner_review(struct agent *a, struct defaults_owner *o)
{
	struct defaults_query	*q, *next;
	struct local_service	*s;

	TAILQ_FOREACH_SAFE(q, &o->queries, entry, next) {
		s = agent_service_any(a, q->id);
		if (s == NULL || !agent_defaults_wanted(a, s) ||
		    strcmp(s->owner, o->name) != 0) {
			if (s != NULL)
				s->defaults_wanted = false;
			query_free(q);
		} else if (s->gen != q->gen)
			query_update(q, s);
	}
}

/* Starts the queries whose turn it is.  Returns when to call again. */
static uint64_t
owner_run(struct agent *a, struct defaults_owner *o, uint64_t now)
{
	struct defaults_query	*q;
	uint64_t		 next = AGENT_NEVER;

	if (o->resume_ms < now)
		o->resume_ms = now;
	o->resume_ms += o->received / BYTES_PER_MS;
	o->received = 0;
	if (now < o->resume_ms)
		return o->resume_ms;
	TAILQ_FOREACH(q, &o->queries, entry) {
		/* The analyzer misses that TAILQ_REMOVE changes the head. */
		if (q->call != NULL)	/* NOLINT(clang-analyzer-unix.Malloc) */
			continue;
		if (q->next_ms == AGENT_NEVER)
			q->next_ms = now +
			    query_loop_delay_ms(&q->loop, &a->rng);
		if (now < q->next_ms)
			next = q->next_ms < next ? q->next_ms : next;
		else if (o->open[q->loop.index != 0] < OPEN_MAX)
			query_start(q);
	}
	return next;
}

static void
review(struct agent_api *api)
{
	struct defaults_owner	*o, *next;
	struct local_service	*s;

	api->defaults->gen = api->agent->service_gen;
	api->defaults->due_ms = 0;
	TAILQ_FOREACH(o, &api->defaults->owners, entry)
		owner_review(api->agent, o);
	RB_FOREACH(s, local_services, &api->agent->services)
		if (!s->defaults_wanted && agent_defaults_wanted(api->agent, s))
			add_query(api, s);
	TAILQ_FOREACH_SAFE(o, &api->defaults->owners, entry, next)
		if (o->nqueries == 0)
			owner_free(api, o);
}

static bool
needs_review(const struct agent_api *api)
{
	const struct agent *a = api->agent;

	return (a->cat.central_config || a->cat.proxyd_defaults ||
	    a->had_gateway) && api->defaults->gen != a->service_gen;
}

uint64_t
agent_defaults_run(struct agent_api *api, uint64_t now)
{
	struct defaults_owner	*o;
	uint64_t		 at, next = AGENT_NEVER;

	if (needs_review(api))
		review(api);
	if (now < api->defaults->due_ms)
		return api->defaults->due_ms;
	TAILQ_FOREACH(o, &api->defaults->owners, entry) {
		/* The analyzer misses that TAILQ_REMOVE changes the head. */
		/* NOLINTNEXTLINE(clang-analyzer-unix.Malloc) */
		at = owner_run(api->agent, o, now);
		if (at < next)
			next = at;
	}
	return api->defaults->due_ms = next;
}

bool
agent_defaults_pending(const struct agent_api *api, const char *owner)
{
	const struct defaults_owner	*o;
	const struct defaults_query	*q;

	if (api->defaults->nfirst == 0)
		return needs_review(api);
	TAILQ_FOREACH(o, &api->defaults->owners, entry) {
		if (owner != NULL && strcmp(o->name, owner) != 0)
			continue;
		TAILQ_FOREACH(q, &o->queries, entry)
			if (q->first)
				return true;
	}
	return needs_review(api);
}

const char *
agent_defaults_error(const struct agent_api *api, const char *id)
{
	const struct defaults_owner	*o;
	const struct defaults_query	*q;

	TAILQ_FOREACH(o, &api->defaults->owners, entry)
		TAILQ_FOREACH(q, &o->queries, entry)
			if (strcmp(q->id, id) == 0 && q->error != NULL)
				return q->error;
	return "the servers have not responded yet";
}

void
agent_defaults_init(struct agent_api *api)
{
	api->defaults = xcalloc(1, sizeof(*api->defaults));
	TAILQ_INIT(&api->defaults->owners);
}

void
agent_defaults_stop(struct agent_api *api)
{
	struct defaults_owner *o, *next;

	TAILQ_FOREACH_SAFE(o, &api->defaults->owners, entry, next)
		owner_free(api, o);
	free(api->defaults);
}
