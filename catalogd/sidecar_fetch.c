/*
 * The requests of a sidecar's follower; see sidecar_fetch.h.
 */
#include <stdlib.h>

#include "catalogd/catalogd.h"
#include "catalogd/sidecar_fetch.h"
#include "common/base/duration.h"
#include "common/model/intention.h"
#include "common/types/kv_session.h"

#define TIMEOUT_MS	(FEED_WAIT_MS + 60000)
#define WAIT_NS		(FEED_WAIT_MS * NS_PER_MS)

/* Sets the options that all queries to the servers have. */
#define SET_OPTIONS(query, f, request) do {				\
	(query).datacenter = (char *)str_or((request)->datacenter,	\
	    (f)->catalogd->conf.datacenter);				\
	(query).token = (f)->token;					\
	(query).min_query_index = (request)->index;			\
	(query).max_query_time = WAIT_NS;				\
	(query).allow_stale = (request)->allow_stale;			\
	(query).require_consistent = (request)->consistent;		\
} while (0)

struct fetch {
	struct catalogd		*catalogd;
	struct feed		*feed;
	enum feed_kind		 kind;
	char			*token;	/* borrowed while the call starts */
	struct route_call	*call;
	struct agent_wait	*wait;	/* of a FEED_LEAF */
};

/* ---- responses: each returns false if the body is malformed ---- */

static bool
take_roots(struct fetch *f, struct rbuf *body)
{
	struct ca_roots roots;

	if (schema_decode(&ca_roots_schema, body, &roots) == -1)
		return false;
	feed_roots(f->feed, roots.index, &roots);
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
	feed_intentions(f->feed, list.index, &list.intentions,
	    intention_default_allows(&f->catalogd->cat.acl));
	schema_clear(&indexed_intentions_schema, &list);
	return true;
}

static bool
take_service(struct fetch *f, struct rbuf *body)
{
	struct indexed_check_service_nodes list;

	if (schema_decode(&indexed_check_service_nodes_schema, body,
	    &list) == -1)
		return false;
	feed_instances(f->feed, list.index, NULL, &list.nodes);
	schema_clear(&indexed_check_service_nodes_schema, &list);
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
		[FEED_INTENTIONS] = take_intentions,
		[FEED_SERVICE] = take_service, [FEED_QUERY] = take_query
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
	f->call = route_call(method, schema, body, TIMEOUT_MS, on_response, f,
	    f->catalogd->route);
	return f;
}

static struct fetch *
fetch_roots(struct fetch *f, const struct feed_request *request)
{
	struct dc_request query = { 0 };

	SET_OPTIONS(query, f, request);
	query.token = NULL;
	return call(f, "ConnectCA.Roots", &dc_request_schema, &query);
}

/*
 * The agent keeps certificates by token, and the servers sign one only if that
 * token may write the service.  So the agent need not resolve the token itself.
 */
static struct fetch *
fetch_leaf(struct fetch *f, const struct feed_request *request)
{
	struct catalogd		*c = f->catalogd;
	struct leaf_request	 query = {
		.service = (char *)request->name, .index = request->index,
		.wait = WAIT_NS
	};
	struct agent_caller	 caller = {
		.acl = acl_new_manager(""), .admin = true, .secret = "",
		.shown = f->token
	};
	struct agent_wait	*wait;
	struct wbuf		 w;

	wb_init(&w, 0);
	schema_encode(&leaf_request_schema, &query, &w);
	wait = agent_api_call(c->api, "Agent.Leaf", w.p, w.len, &caller,
	    ev_now(c->ev), on_response, f);
	wb_free(&w);
	acl_drop(caller.acl);
	catalogd_wake(c);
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

static struct fetch *
fetch_service(struct fetch *f, const struct feed_request *request)
{
	struct service_request query = {
		.service_name = (char *)request->name, .connect = true
	};

	SET_OPTIONS(query, f, request);
	return call(f, "Health.ServiceNodes", &service_request_schema, &query);
}

static struct fetch *
fetch_query(struct fetch *f, const struct feed_request *request)
{
	struct query_execute_request query = {
		.query = (char *)request->name, .connect = true,
		.agent.datacenter = f->catalogd->conf.datacenter,
		.agent.node = f->catalogd->conf.node_name
	};

	SET_OPTIONS(query, f, request);
	return call(f, "PreparedQuery.Execute", &query_execute_request_schema,
	    &query);
}

void *
sidecar_fetch(struct catalogd *c, const char *token, struct feed *feed,
    const struct feed_request *request)
{
	static struct fetch *(*const start[])(struct fetch *,
	    const struct feed_request *) = {
		[FEED_ROOTS] = fetch_roots, [FEED_LEAF] = fetch_leaf,
		[FEED_INTENTIONS] = fetch_intentions,
		[FEED_SERVICE] = fetch_service, [FEED_QUERY] = fetch_query
	};
	struct fetch *f = xcalloc(1, sizeof(*f));

	f->catalogd = c;
	f->feed = feed;
	f->kind = request->kind;
	f->token = agent_token_of(c->agent, token);
	return start[request->kind](f, request);
}

void
sidecar_fetch_cancel(void *request)
{
	struct fetch *f = request;

	if (f->wait != NULL)
		agent_api_cancel(f->wait);
	else
		route_cancel(f->call, f->catalogd->route);
	free(f);
}
