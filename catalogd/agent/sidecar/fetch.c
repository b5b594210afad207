/*
 * The requests of the sidecars' followers; see fetch.h.
 */
#include <stdlib.h>

#include "catalogd/agent/api/api.h"
#include "catalogd/agent/sidecar/fetch.h"
#include "common/base/duration.h"
#include "common/base/util.h"
#include "common/entries/intention.h"
#include "common/types/kv_session.h"

/* A call times out this long after its wait should have ended. */
#define SLACK_MS	60000
#define LEAF_WAIT_NS	(300 * NS_PER_S)

/* Sets the options that all queries to the servers have. */
#define SET_OPTIONS(query, f, request) do {				\
	(query).datacenter = (char *)str_or((request)->datacenter,	\
	    (f)->env->conf->datacenter);				\
	(query).token = (char *)(request)->token;			\
	(query).min_query_index = (request)->index;			\
	(query).history_id = (request)->history_id;			\
	(query).max_query_time = (int64_t)(request)->wait_ms * NS_PER_MS; \
	(query).allow_stale = (request)->allow_stale;			\
	(query).require_consistent = (request)->consistent;		\
} while (0)

struct fetch {
	const struct sidecar_env *env;
	struct feed		*feed;
	enum feed_kind		 kind;
	uint64_t		 timeout_ms;
	void			*call;
	struct agent_wait	*wait;	/* of a FEED_LEAF */
};

/* ---- responses: each returns false if the body is malformed ---- */

static bool
take_roots(struct fetch *f, struct rbuf *body)
{
	struct ca_roots roots;

	if (schema_decode(&ca_roots_schema, body, &roots) == -1)
		return false;
	feed_roots(f->feed, &roots);
	schema_clear(&ca_roots_schema, &roots);
	return true;
}

static bool
take_leaf(struct fetch *f, struct rbuf *body)
{
	struct issued_cert leaf;

	if (schema_decode(&issued_cert_schema, body, &leaf) == -1)
		return false;
	feed_leaf(f->feed, leaf.modify_index, &leaf);
	schema_clear(&issued_cert_schema, &leaf);
	return true;
}

static bool
take_intentions(struct fetch *f, struct rbuf *body)
{
	struct indexed_intentions list;

	if (intention_match_decode(body->p, body->n, &list) == -1)
		return false;
	feed_intentions(f->feed, &list,
	    !f->env->servers_deny && intention_default_allows(f->env->acl));
	schema_clear(&indexed_intentions_schema, &list);
	return true;
}

static bool
take_chain(struct fetch *f, struct rbuf *body)
{
	struct chain_response response;

	if (schema_decode(&chain_response_schema, body, &response) == -1)
		return false;
	feed_chain(f->feed, &response);
	schema_clear(&chain_response_schema, &response);
	return true;
}

static bool
take_query(struct fetch *f, struct rbuf *body)
{
	struct query_execute_response result;

	if (schema_decode(&query_execute_response_schema, body, &result) == -1)
		return false;
	feed_instances(f->feed, 0, result.service, &result.nodes);
	schema_clear(&query_execute_response_schema, &result);
	return true;
}

static void
on_response(enum call_status status, const char *error, const uint8_t *body,
    size_t len, void *arg)
{
	static bool (*const	 take[])(struct fetch *, struct rbuf *) = {
		[FEED_ROOTS] = take_roots, [FEED_LEAF] = take_leaf,
		[FEED_INTENTIONS] = take_intentions, [FEED_CHAIN] = take_chain,
		[FEED_PROTOCOL] = take_chain, [FEED_QUERY] = take_query
	};
	struct fetch		*f = arg;
	struct rbuf		 r;

	rb_init(&r, body, len);
	if (status != CALL_OK)
		feed_failed(f->feed, str_or(error, "no response"));
	else if (!take[f->kind](f, &r))
		feed_failed(f->feed, "the response is malformed");
	free(f);
}

/* ---- requests ---- */

static struct fetch *
call(struct fetch *f, const char *method, struct schema *schema,
    const void *body)
{
	f->call = f->env->call(method, schema, body, f->timeout_ms, on_response,
	    f, f->env->route);
	return f;
}

static struct fetch *
fetch_roots(struct fetch *f, const struct feed_request *request)
{
	struct dc_request query = { 0 };

	SET_OPTIONS(query, f, request);
	return call(f, "ConnectCA.Roots", &dc_request_schema, &query);
}

/*
 * The agent keeps certificates by token, and the servers sign one only if that
 * token may write the service.  So the agent need not resolve the token itself.
 */
static struct fetch *
fetch_leaf(struct fetch *f, const struct feed_request *request)
{
	const struct sidecar_env *env = f->env;
	struct leaf_request	 query = {
		.service = (char *)request->name, .index = request->index,
		.wait = LEAF_WAIT_NS
	};
	struct agent_caller	 caller = {
		.acl = acl_new_manager(""), .admin = true, .secret = "",
		.shown = request->token
	};
	struct agent_wait	*wait;
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_encode(&leaf_request_schema, &query, &w);
	wait = agent_api_call(env->api, "Agent.Leaf", w.p, w.len, &caller,
	    ev_now(env->ev), on_response, f);
	wb_free(&w);
	acl_drop(caller.acl);
	env->wake(env->arg);
	if (wait == NULL)
		return NULL;	/* on_response() has freed it */
	f->wait = wait;
	return f;
}

static struct fetch *
fetch_intentions(struct fetch *f, const struct feed_request *request)
{
	char			 type[] = "destination", ns[] = "default";
	struct intention_name	 name = {
		.ns = ns, .name = (char *)request->name
	};
	struct intention_match	 match = {
		.type = type, .entries = { &name, 1, true }
	};
	struct intention_request query = { .match = &match };

	SET_OPTIONS(query, f, request);
	return call(f, "Intention.Match", &intention_request_schema, &query);
}

/* This datacenter compiles it, so that failover works while another is down. */
static struct fetch *
fetch_chain(struct fetch *f, const struct feed_request *request)
{
	struct chain_request query = {
		.name = (char *)request->name, .catch_all = true,
		.compile_dc = (char *)request->datacenter
	};

	SET_OPTIONS(query, f, request);
	query.datacenter = f->env->conf->datacenter;
	return call(f, "DiscoveryChain.Get", &chain_request_schema, &query);
}

static struct fetch *
fetch_query(struct fetch *f, const struct feed_request *request)
{
	struct query_execute_request query = {
		.query = (char *)request->name, .connect = true,
		.agent.datacenter = f->env->conf->datacenter,
		.agent.node = f->env->conf->node_name
	};

	SET_OPTIONS(query, f, request);
	return call(f, "PreparedQuery.Execute", &query_execute_request_schema,
	    &query);
}

void *
sidecar_fetch(const struct sidecar_env *env, struct feed *feed,
    const struct feed_request *request)
{
	static struct fetch *(*const start[])(struct fetch *,
	    const struct feed_request *) = {
		[FEED_ROOTS] = fetch_roots, [FEED_LEAF] = fetch_leaf,
		[FEED_INTENTIONS] = fetch_intentions,
		[FEED_CHAIN] = fetch_chain, [FEED_PROTOCOL] = fetch_chain,
		[FEED_QUERY] = fetch_query
	};
	struct fetch *f = xcalloc(1, sizeof(*f));

	f->env = env;
	f->feed = feed;
	f->kind = request->kind;
	f->timeout_ms = request->wait_ms + SLACK_MS;
	return start[request->kind](f, request);
}

void
sidecar_fetch_cancel(void *request)
{
	struct fetch *f = request;

	if (f->wait != NULL)
		agent_api_cancel(f->wait);
	else
		f->env->cancel(f->call, f->env->route);
	free(f);
}
