/*
 * /v1/query: prepared queries, and their results.
 */
#include <errno.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>

#include "apid/http/body.h"
#include "apid/http/peer.h"
#include "apid/http/reply.h"
#include "apid/rpc/agent_cache.h"
#include "apid/rpc/call.h"
#include "apid/rpc/decode.h"
#include "apid/rpc/query_options.h"
#include "apid/rpc/translate_addr.h"
#include "apid/v1/agent_register_keys.h"
#include "apid/v1/handlers.h"
#include "common/base/addr.h"
#include "common/base/util.h"
#include "common/types/kv_session.h"
#include "common/types/rpc.h"

/* ---- writes ---- */

/* id NULL: the body may have one. */
static void
write_query(struct request *r, const char *op, const char *id,
    answered_fn *fn)
{
	struct query_request	 q = { 0 };
	struct json		*tree;

	/* An update without a body is one to an empty query. */
	if (strcmp(op, "delete") != 0 && (id == NULL || r->body.len > 0)) {
		if ((tree = body_tree(r)) == NULL)
			return;
		spelling_newer(tree);
		if (tree_json(r, tree, &prepared_query_schema, SJ_STRICT |
		    SJ_FOLD, &q.query) == -1)
			return;
	}
	if (id != NULL)
		str_set(&q.query.id, id);
	str_set(&q.op, op);
	FILL_WRITE(&q, r);
	ask_catalogd(r, "PreparedQuery.Apply", &query_request_schema, &q, fn);
	schema_clear(&query_request_schema, &q);
}

/* ---- reads ---- */

static void
queries_list(struct request *r, const uint8_t *body, size_t len)
{
	meta_headers(r, body, len, true);
	reply_rows(r, &indexed_queries_schema, body, len);
}

static void
list(struct request *r)
{
	struct read_options	o;
	struct dc_request	q = { 0 };

	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	ask_catalogd(r, "PreparedQuery.List", &dc_request_schema, &q,
	    queries_list);
	schema_clear(&dc_request_schema, &q);
	read_options_clear(&o);
}

static void
get_one(struct request *r, const char *id)
{
	struct query_id_request	q = { 0 };
	struct read_options	o;

	if (read_options(r, &o) == -1)
		return;
	FILL_OPTIONS(&q, &o);
	str_set(&q.query_id, id);
	ask_catalogd(r, "PreparedQuery.Get", &query_id_request_schema, &q,
	    queries_list);
	schema_clear(&query_id_request_schema, &q);
	read_options_clear(&o);
}

void
ep_query(struct request *r)
{
	if (r->method == M_POST)
		write_query(r, "create", NULL, done_id);
	else
		list(r);
}

/* ---- execute, explain ---- */

static void
executed(struct request *r, const uint8_t *body, size_t len)
{
	struct query_execute_response	 a;
	struct jw			*jw;

	if (decoded(r, &query_execute_response_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, true);
	str_set(&a.consistency_level, consistency_of(r));
	a.nodes.set = true;
	far_instances(r, &a.nodes);
	jw = json_of(r);
	jw_keep_nil(jw);
	schema_json_encode(&query_execute_response_schema, &a, jw);
	schema_clear(&query_execute_response_schema, &a);
	reply_json(r, jw);
}

static void
explained(struct request *r, const uint8_t *body, size_t len)
{
	struct query_explain_response	 a;
	struct jw			*jw;

	if (decoded(r, &query_explain_response_schema, body, len, &a) == -1)
		return;
	meta_headers(r, body, len, true);
	str_set(&a.consistency_level, consistency_of(r));
	jw = json_of(r);
	schema_json_encode(&query_explain_response_schema, &a, jw);
	schema_clear(&query_explain_response_schema, &a);
	reply_json(r, jw);
}

/* ?limit; -1: replied, in the words of Go. */
static int
limit(struct request *r, int64_t *out)
{
	const char	*s = params_get(&r->params, "limit");
	char		*end;
	long		 v;

	if (str_empty(s))
		return 0;
	errno = 0;
	v = strtol(s, &end, 10);
	if (end == s || *end != '\0' || strchr(" \t\n\r", *s) != NULL) {
		reply_text(r, 500, "Bad limit: strconv.Atoi: parsing \"%s\": "
		    "invalid syntax", s);
		return -1;
	}
	if (errno == ERANGE) {
		reply_text(r, 500, "Bad limit: strconv.Atoi: parsing \"%s\": "
		    "value out of range", s);
		return -1;
	}
	*out = v;
	return 0;
}

/* Says where the request comes from, so that near services can be chosen. */
static void
fill_source(struct request *r, struct query_execute_request *q,
    const struct read_options *o)
{
	struct sockaddr_storage	 ss;
	char			 ip[ADDR_TEXT_MAX];
	const char		*near;

	str_set(&q->agent.datacenter, r->apid->agent.datacenter);
	str_set(&q->agent.node, r->apid->agent.node_name);
	str_set(&q->source.datacenter, o->dc);
	near = params_get(&r->params, "near");
	str_set(&q->source.node, near != NULL && strcmp(near, "_agent") == 0 ?
	    r->apid->agent.node_name : near);
	if (client_addr(r, &ss))
		str_set(&q->source.ip, addr_ip(&ss, ip, sizeof(ip)));
}

static void
execute(struct request *r, const char *name, const char *method,
    answered_fn *fn)
{
	struct query_execute_request	q = { 0 };
	struct read_options		o;
	bool				connect = false;
	const char			*c = params_get(&r->params, "connect");

	if (limit(r, &q.limit) == -1 || read_options(r, &o) == -1)
		return;
	if (fn == executed && !str_empty(c) && bool_parse(c, &connect) == -1) {
		reply_text(r, 500, "Error parsing 'connect' value: "
		    "strconv.ParseBool: parsing \"%s\": invalid syntax", c);
		read_options_clear(&o);
		return;
	}
	FILL_OPTIONS(&q, &o);
	q.min_query_index = 0;	/* nothing to wait for */
	q.connect = connect;
	str_set(&q.query, name);
	fill_source(r, &q, &o);
	o.cached = o.cached && fn == executed;
	ASK_MAYBE_CACHED(r, method, query_execute_request, &q, &o, true, fn);
	schema_clear(&query_execute_request_schema, &q);
	read_options_clear(&o);
}

/* ---- one query ---- */

/* The part of tail before its ending, for the caller to free; or NULL. */
static char *
before(const char *tail, const char *ending)
{
	size_t	n = strlen(tail), k = strlen(ending);

	if (n < k || strcmp(tail + n - k, ending) != 0)
		return NULL;
	return xstrndup(tail, n - k);
}

/* The paths below a query's name; without any of them the query is meant. */
static const struct below {
	const char	*ending, *method, *allow;
	answered_fn	*fn;
} belows[] = {
	{ "/execute", "PreparedQuery.Execute", "GET", executed },
	{ "/explain", "PreparedQuery.Explain", "GET", explained },
	{ "", NULL, "GET,PUT,DELETE", NULL }
};

static void
options(struct request *r, const char *allow)
{
	struct jw	*jw = json_of(r);

	add_header(r, "Allow", "OPTIONS,%s", allow);
	jw_obj(jw);
	jw_end_obj(jw);
	reply_json(r, jw);
}

/* The methods depend on the end of the path: the route does not list them. */
void
ep_query_one(struct request *r)
{
	const struct below	*b;
	char			*name;

	for (b = belows; (name = before(r->tail, b->ending)) == NULL; b++)
		;
	if (strcmp(r->method_text, "OPTIONS") == 0)
		options(r, b->allow);
	else if (r->method == M_GET && b->method != NULL)
		execute(r, name, b->method, b->fn);
	else if (r->method == M_GET)
		get_one(r, name);
	else if (r->method == M_PUT && b->method == NULL)
		write_query(r, "update", name, done_empty);
	else if (r->method == M_DELETE && b->method == NULL)
		write_query(r, "delete", name, done_empty);
	else {
		add_header(r, "Allow", "%s", b->allow);
		reply_text(r, 405, "method %s not allowed", r->method_text);
	}
	free(name);
}
