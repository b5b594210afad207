/*
 * Central defaults of proxies (enable_central_service_config).
 *
 * Each registered sidecar has a blocking query of
 * ConfigEntry.ResolveServiceConfig.  The result is merged into the service, so
 * the API, the catalog and proxyd all see it.  The settings that were
 * registered are kept beside it, and only those are stored.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/agent_api_int.h"
#include "catalogd/agent/agent_int.h"
#include "common/codec/msgpack.h"
#include "common/model/proxy.h"
#include "common/model/query_loop.h"

#define WAIT_MS		300000	/* how long a query blocks */
#define TIMEOUT_MS	(WAIT_MS + 60000)

static const struct query_pace pace = { 200, 5000, 10000, false };

struct defaults_query {
	TAILQ_ENTRY(defaults_query) entry;
	struct agent_api	*api;
	char			*id;		/* of the service */
	struct resolve_query	 request;	/* with its own token */
	uint64_t		 gen;		/* of the service, for that */
	struct query_loop	 loop;
	uint64_t		 next_ms;	/* AGENT_NEVER: not yet set */
	void			*call;
	bool			 first;		/* it has not ended once */
};

/* As in Consul, only the proxy of one particular instance gets defaults. */
static bool
is_sidecar(const struct node_service *service)
{
	return strcmp(str_or(service->kind, ""), "connect-proxy") == 0 &&
	    !str_empty(service->proxy.destination_service_id);
}

/* ---- merging ---- */

void
agent_defaults_free(struct local_service *s)
{
	if (s->defaults == NULL)
		return;
	schema_clear(&proxy_config_schema, &s->defaults->own);
	schema_clear(&defaults_response_schema, &s->defaults->central);
	free(s->defaults);
	s->defaults = NULL;
}

/* Replaces the service's proxy settings with the merged ones. */
static void
merge(struct agent *a, const struct local_defaults *d, struct node_service *svc)
{
	struct wbuf w;

	schema_clear(&proxy_config_schema, &svc->proxy);
	schema_copy(&proxy_config_schema, &svc->proxy, &d->own);
	proxy_merge(&svc->proxy, &d->central);
	wb_init(&w, DEF_BYTES_MAX);
	schema_encode(&node_service_schema, svc, &w);
	if (w.err) {
		agent_say(a, true, "service %s: central defaults are ignored, "
		    "because it would be larger than %d bytes with them",
		    svc->id, DEF_BYTES_MAX);
		schema_clear(&proxy_config_schema, &svc->proxy);
		schema_copy(&proxy_config_schema, &svc->proxy, &d->own);
	}
	wb_free(&w);
}

void
agent_defaults_keep(struct agent *a, struct local_service *s,
    struct node_service *svc)
{
	struct local_defaults *d = s->defaults;

	if (d == NULL)
		return;
	if (s->deleted || !is_sidecar(svc) ||
	    strcmp(str_or(d->own.destination_service_name, ""),
	    str_or(svc->proxy.destination_service_name, "")) != 0) {
		agent_defaults_free(s);
		return;
	}
	schema_clear(&proxy_config_schema, &d->own);
	schema_copy(&proxy_config_schema, &d->own, &svc->proxy);
	merge(a, d, svc);
}

/* Takes the response. */
static void
set_defaults(struct agent *a, struct local_service *s,
    const struct defaults_response *response)
{
	struct node_service merged;

	if (s->defaults == NULL) {
		s->defaults = xcalloc(1, sizeof(*s->defaults));
		schema_copy(&proxy_config_schema, &s->defaults->own,
		    &s->svc.proxy);
	}
	schema_clear(&defaults_response_schema, &s->defaults->central);
	s->defaults->central = *response;
	schema_copy(&node_service_schema, &merged, &s->svc);
	merge(a, s->defaults, &merged);
	if (schema_equal(&node_service_schema, &merged, &s->svc))
		schema_clear(&node_service_schema, &merged);
	else {
		agent_service_replace(a, s, &merged);
		agent_service_touch(a, s);
	}
}

/* ---- queries ---- */

/* The response is one string, which holds the encoded struct. */
static int
decode(const uint8_t *body, size_t len, struct defaults_response *response,
    const char **error)
{
	struct rbuf r;

	rb_init(&r, body, len);
	body = mp_get_raw(&r, &len);
	if ((*error = r.err) != NULL)
		return -1;
	return schema_decode_all(&defaults_response_schema, body, len, response,
	    error);
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	struct defaults_query	*q = arg;
	struct agent		*a = q->api->agent;
	struct local_service	*s = agent_service_find(a, q->id);
	struct defaults_response response;

	q->call = NULL;
	q->first = false;
	a->ops.changed(a->ops.arg);
	if (s == NULL || s->gen != q->gen) {
		/* It is asked again for the new registration. */
		query_loop_invalidate(&q->loop);
		return;
	}
	if (status != CALL_OK || decode(body, len, &response, &error) == -1) {
		if (q->loop.failures == 0)
			agent_say(a, true, "service %s: cannot obtain its "
			    "central defaults: %s; will retry", q->id,
			    str_or(error, "no response"));
		query_loop_failed(&q->loop);
		return;
	}
	(void)QUERY_LOOP_ACCEPT(&q->loop, &response);
	set_defaults(a, s, &response);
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
	request.max_query_time = WAIT_MS * NS_PER_MS;
	q->next_ms = AGENT_NEVER;
	q->call = api->ops.call("ConfigEntry.ResolveServiceConfig",
	    &resolve_query_schema, &request, TIMEOUT_MS, on_response, q,
	    api->ops.route);
}

static void
query_stop(struct defaults_query *q)
{
	if (q->call != NULL)
		q->api->ops.cancel(q->call, q->api->ops.route);
	q->call = NULL;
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
	q->first = true;
}

static void
query_free(struct agent_api *api, struct defaults_query *q)
{
	TAILQ_REMOVE(&api->defaults, q, entry);
	query_stop(q);
	free(q->id);
	free(q);
}

static void
review(struct agent_api *api)
{
	struct defaults_query	*q, *next;
	struct local_service	*s;

	api->defaults_gen = api->agent->service_gen;
	TAILQ_FOREACH_SAFE(q, &api->defaults, entry, next) {
		s = agent_service_any(api->agent, q->id);
		if (s == NULL || s->deleted || !is_sidecar(&s->svc)) {
			if (s != NULL)
				s->defaults_wanted = false;
			query_free(api, q);
		} else if (s->gen != q->gen)
			query_update(q, s);
	}
	RB_FOREACH(s, local_services, &api->agent->services) {
		if (s->deleted || s->defaults_wanted || !is_sidecar(&s->svc))
			continue;
		q = xcalloc(1, sizeof(*q));
		q->api = api;
		q->id = xstrdup(s->svc.id);
		TAILQ_INSERT_TAIL(&api->defaults, q, entry);
		query_update(q, s);
	}
}

static bool
needs_review(const struct agent_api *api)
{
	return api->agent->cat.central_config &&
	    api->defaults_gen != api->agent->service_gen;
}

uint64_t
agent_defaults_run(struct agent_api *api, uint64_t now)
{
	struct defaults_query	*q;
	uint64_t		 next = AGENT_NEVER;

	if (needs_review(api))
		review(api);
	TAILQ_FOREACH(q, &api->defaults, entry) {
		/* The analyzer misses that TAILQ_REMOVE changes the head. */
		if (q->call != NULL)	/* NOLINT(clang-analyzer-unix.Malloc) */
			continue;
		if (q->next_ms == AGENT_NEVER)
			q->next_ms = now +
			    query_loop_delay_ms(&q->loop, &api->agent->rng);
		if (now >= q->next_ms)
			query_start(q);
		else if (q->next_ms < next)
			next = q->next_ms;
	}
	return next;
}

bool
agent_defaults_pending(const struct agent_api *api)
{
	const struct defaults_query *q;

	TAILQ_FOREACH(q, &api->defaults, entry)
		if (q->first)
			return true;
	return needs_review(api);
}

void
agent_defaults_stop(struct agent_api *api)
{
	struct defaults_query *q, *next;

	TAILQ_FOREACH_SAFE(q, &api->defaults, entry, next)
		query_free(api, q);
}
