/*
 * PreparedQuery.*: checks a query before a log entry is made, and executes it:
 * selects instances that fit and are healthy enough, and shuffles them, or
 * sorts them by distance.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/query_failover.h"
#include "catalogd/server/rpc/query_resolve.h"
#include "catalogd/server/rpc/quota.h"
#include "catalogd/server/rpc/sort_rtt.h"
#include "common/base/duration.h"
#include "common/base/rng.h"
#include "common/codec/msgpack.h"
#include "common/model/definition.h"
#include "common/model/query_template.h"
#include "common/model/query_validate.h"
#include "common/types/errors.h"
#include "common/types/names.h"

/* The near node itself is looked for among so many of the nearest. */
#define NEAREST_LOOKED_AT 10

/* ---- writing ---- */

static void
check_query(const struct prepared_query *q, struct reply *r)
{
	char *error = query_validate(q);

	if (error != NULL)
		reply_error(r, "%s", error);
	free(error);
}

static void
make_id(const struct server *srv, struct prepared_query *q, struct reply *r)
{
	char id[37];

	if (!str_empty(q->id)) {
		reply_error(r, "ID must be empty when creating a new prepared "
		    "query");
		return;
	}
	do
		uuid_make(id);
	while (store_query(srv->store, id) != NULL);
	str_set(&q->id, id);
}

static void
known_id(const struct server *srv, const struct prepared_query *q,
    struct reply *r)
{
	struct id_error why;
	const char *bad = store_id_error(q->id, &why);

	if (bad != NULL)
		reply_error(r, "Prepared Query lookup failed: failed prepared "
		    "query lookup: index error: %s", bad);
	else if (store_query(srv->store, q->id) == NULL)
		reply_error(r, "Cannot modify non-existent prepared query: "
		    "'%s'", q->id);
}

static void
query_apply_write(struct server *srv, void *arg, struct wbuf *entry,
    struct reply *r)
{
	struct query_request *req = arg;
	const char *op = str_or(req->op, "");

	if (strcmp(op, "create") == 0)
		make_id(srv, &req->query, r);
	else
		known_id(srv, &req->query, r);
	if (r->error == NULL && strcmp(op, "delete") != 0) {
		if (strcmp(op, "create") != 0 && strcmp(op, "update") != 0)
			reply_error(r, "Unknown prepared query operation: %s",
			    op);
		else if (quota_query(srv, &req->query, r))
			check_query(&req->query, r);
	}
	if (r->error != NULL)
		return;
	str_set(&req->token, NULL);
	store_entry_query(entry, req);
}

/* ---- reading ---- */

/* Shows that there is a token to who may not read tokens.  What it points to is
 * the store's, and not freed. */
static void
hide_token(char **token, const struct reply *r)
{
	static char hidden[] = QUERY_HIDDEN_TOKEN;

	if (r->acl != NULL && !str_empty(*token) &&
	    !acl_allows(r->acl, ACL_ACL, MAY_WRITE, ""))
		*token = hidden;
}

static bool
add_query(const struct prepared_query *q, void *arg)
{
	struct indexed_queries *a = arg;

	*(struct prepared_query *)VEC_ADD(&a->queries) = *q;
	return true;
}

static void
reply_queries(struct indexed_queries *a, const struct query_meta *meta,
    struct reply *r)
{
	size_t i;

	for (i = 0; i < a->queries.n; i++)
		hide_token(&a->queries.item[i].token, r);
	META_PUT(a, meta);
	reply_schema(r, &indexed_queries_schema, a);
	free(a->queries.item);
}

static void
query_get_depends(struct server *srv, const void *arg, struct depends *d)
{
	const struct query_id_request *req = arg;

	d->index = store_index(srv->store)->queries;
	/* A missing query is answered at once, and does not block. */
	if (store_query(srv->store, req->query_id) != NULL)
		depends_on(d, WATCH_QUERY, req->query_id);
}

static void
query_get_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct query_id_request *req = arg;
	struct id_error why;
	const char *bad = store_id_error(req->query_id, &why);
	const struct prepared_query *q;
	struct indexed_queries a;

	if (bad != NULL) {
		reply_error(r, "failed prepared query lookup: index error: %s",
		    bad);
		return;
	}
	if ((q = store_query(srv->store, req->query_id)) == NULL) {
		reply_error(r, ERR_QUERY_NOT_FOUND);
		return;
	}
	memset(&a, 0, sizeof(a));
	add_query(q, &a);
	reply_queries(&a, meta, r);
}

static void
query_list_depends(struct server *srv, const void *req, struct depends *d)
{
	(void)req;
	d->index = store_index(srv->store)->queries;
	depends_on(d, WATCH_QUERIES, "");
}

static void
query_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct indexed_queries a;

	(void)req;
	memset(&a, 0, sizeof(a));
	store_each_query(srv->store, add_query, &a);
	reply_queries(&a, meta, r);
}

/* ---- which instances ---- */

struct execute {
	const struct server		*srv;
	const struct query_service	*want;
	const struct acl		*acl;	/* NULL reads all rows */
	bool				 connect;
	struct query_execute_response	 out;
	struct check_service_node	*now;	/* its checks are being added */
	bool				 sick;
};

static bool
add_check(const struct node *n, const struct health_check *c, void *arg)
{
	const char *status = str_or(c->status, "");
	struct execute *x = arg;

	(void)n;
	*(struct health_check *)VEC_ADD(&x->now->checks) = *c;
	if (strs_has(&x->want->ignore_check_ids, c->check_id))
		return true;
	if (strcmp(status, HEALTH_CRITICAL) == 0 ||
	    (x->want->only_passing && strcmp(status, HEALTH_PASSING) != 0))
		x->sick = true;
	return true;
}

/* Has a service all tags that are wanted?  "!tag" must not be there. */
static bool
tags_fit(const struct strs *want, const struct strs *tags)
{
	const char *tag;
	size_t i;

	for (i = 0; i < want->n; i++) {
		tag = str_or(want->item[i], "");
		if (strs_has_nocase(tags, tag[0] == '!' ? tag + 1 : tag) ==
		    (tag[0] == '!'))
			return false;
	}
	return true;
}

static bool
meta_fits(const struct strmap *want, const struct strmap *meta)
{
	const char *v;
	size_t i;

	for (i = 0; i < want->n; i++) {
		v = strmap_get(meta, want->item[i].key);
		if (v == NULL || strcmp(v, str_or(want->item[i].val, "")) != 0)
			return false;
	}
	return true;
}

static bool
add_instance(const struct node *n, const struct node_service *s, void *arg)
{
	struct execute *x = arg;
	struct check_service_node *e;

	if (!meta_fits(&x->want->node_meta, &n->meta) ||
	    !meta_fits(&x->want->service_meta, &s->meta) ||
	    !tags_fit(&x->want->tags, &s->tags))
		return true;
	e = VEC_ADD(&x->out.nodes);
	e->node = *n;
	e->service = *s;
	x->now = e;
	x->sick = false;
	store_each_instance_check(s, add_check, x);
	/* Hidden instances must not count for the limit or for failover. */
	if (x->sick || (x->acl != NULL &&
	    !rows_may_see(x->acl, &check_service_node_schema, e))) {
		free(e->checks.item);
		x->out.nodes.n--;
	}
	return true;
}

/* ---- their order ---- */

static void
swap(struct check_service_node *a, struct check_service_node *b)
{
	struct check_service_node t = *a;

	*a = *b;
	*b = t;
}

static void
shuffle(struct rng *rng, struct check_service_node_vec *v)
{
	size_t i;

	for (i = v->n; i > 1; i--)
		swap(&v->item[i - 1], &v->item[rng_below(rng, (uint32_t)i)]);
}

static const char *
instance_node(const void *item)
{
	return ((const struct check_service_node *)item)->node.node;
}

struct by_ip {
	const struct acl	*acl;	/* NULL reads all rows */
	const char		*ip, *node;
};

static bool
find_ip(const struct node *n, void *arg)
{
	struct by_ip *b = arg;

	if (strcmp(str_or(n->address, ""), b->ip) != 0 ||
	    !rows_node_visible(b->acl, n))
		return true;
	b->node = n->node;
	return false;
}

/* The node to sort by distance from: the client's choice, else the query's. */
static void
choose_near(const struct server *srv, const struct prepared_query *q,
    const struct query_execute_request *req, const struct reply *r,
    struct query_source *qs)
{
	struct by_ip b = { .acl = r->rows ? r->acl : NULL,
	    .ip = str_or(req->source.ip, "") };
	struct term address = { TERM_NODE_ADDRESS, NULL, b.ip };

	*qs = req->source;
	if (str_empty(qs->datacenter))
		qs->datacenter = req->agent.datacenter;
	if (str_empty(qs->node))
		qs->node = q->service.near;
	if (strcmp(str_or(qs->node, ""), "_agent") == 0) {
		qs->node = req->agent.node;
	} else if (strcmp(str_or(qs->node, ""), "_ip") == 0) {
		if (b.ip[0] != '\0')
			store_each_node_with(srv->store, &address, find_ip, &b);
		qs->node = (char *)(uintptr_t)b.node;
	}
}

/* Puts the node itself first, if it is among the nearest. */
static void
put_itself_first(const struct query_source *qs, struct check_service_node_vec *v)
{
	size_t i;

	for (i = 0; i < v->n && i < NEAREST_LOOKED_AT; i++)
		if (strcasecmp(str_or(v->item[i].node.node, ""),
		    qs->node) == 0) {
			swap(&v->item[0], &v->item[i]);
			return;
		}
}

static void
put_in_order(struct server *srv, const struct prepared_query *q,
    const struct query_execute_request *req, const struct reply *r,
    struct check_service_node_vec *v)
{
	struct query_source qs;

	shuffle(&srv->rng, v);
	choose_near(srv, q, req, r, &qs);
	if (str_empty(qs.node))
		return;
	near_sort(srv, r, &qs, v->item, v->n, sizeof(*v->item), instance_node);
	if (strcmp(str_or(qs.datacenter, ""),
	    str_or(srv->agent.datacenter, "")) == 0)
		put_itself_first(&qs, v);
}

/* ---- carrying out ---- */

static void
find_instances(const struct server *srv, const struct prepared_query *q,
    bool connect, const struct reply *r, struct execute *x)
{
	const char *name = str_or(q->service.service, "");
	struct term proxies = { TERM_CONNECT, name, NULL };

	memset(x, 0, sizeof(*x));
	x->srv = srv;
	x->want = &q->service;
	x->acl = r->rows ? r->acl : NULL;
	x->connect = connect || q->service.connect;
	if (x->connect)
		store_each_service_with(srv->store, &proxies, add_instance, x);
	else
		store_each_service(srv->store, NULL, name, add_instance, x);
	x->out.nodes.set = true;
}

static void
free_instances(struct execute *x)
{
	size_t i;

	for (i = 0; i < x->out.nodes.n; i++)
		free(x->out.nodes.item[i].checks.item);
	free(x->out.nodes.item);
}

static void
reply_found(struct server *srv, const struct prepared_query *q,
    struct execute *x, int64_t limit, const struct query_meta *meta,
    struct reply *r)
{
	struct query_execute_response out = x->out;

	if (limit > 0 && (uint64_t)limit < out.nodes.n)
		out.nodes.n = (size_t)limit;
	out.service = q->service.service;
	out.dns = q->dns;
	out.datacenter = srv->agent.datacenter;
	META_PUT(&out, meta);
	reply_schema(r, &query_execute_response_schema, &out);
}

static void
query_execute_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct query_execute_request *req = arg;
	struct prepared_query q;
	struct execute x;

	if (!query_resolve(srv, req, &q, r))
		return;
	find_instances(srv, &q, req->connect, r, &x);
	put_in_order(srv, &q, req, r, &x.out.nodes);
	if (req->for_dns) {
		x.out.order = query_order(q.service.near);
		x.out.checks = q.service.ignore_check_ids.n > 0 ?
		    QUERY_CHECKS_SOME : QUERY_CHECKS_ALL;
	}
	reply_found(srv, &q, &x, req->limit, meta, r);
	r->failover = x.out.nodes.n == 0 &&
	    (q.service.failover.nearest_n > 0 ||
	    q.service.failover.datacenters.n > 0);
	free_instances(&x);
	schema_clear(&prepared_query_schema, &q);
}

/*
 * Executes a query for a server of another datacenter, which has the query but
 * no instance.  No distance is known from there.
 */
static void
query_execute_remote_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct query_remote_request *req = arg;
	struct execute x;

	find_instances(srv, &req->query, req->connect, r, &x);
	shuffle(&srv->rng, &x.out.nodes);
	reply_found(srv, &req->query, &x, req->limit, meta, r);
	free_instances(&x);
}

static void
query_explain_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	struct query_explain_response out;
	char *token;

	memset(&out, 0, sizeof(out));
	if (!query_resolve(srv, arg, &out.query, r))
		return;
	META_PUT(&out, meta);
	token = out.query.token;
	hide_token(&out.query.token, r);
	reply_schema(r, &query_explain_response_schema, &out);
	out.query.token = token;
	schema_clear(&prepared_query_schema, &out.query);
}

/* ---- how each is carried out ---- */

WRITE_METHOD(query_apply, .judge = judge_query)
READ_METHOD(query_get, .judge = judge_query_get)
READ_METHOD(query_list)
ANSWER_METHOD(query_execute, .secret = secret_of_query,
    .failover = failover_start, .pure = true)
ANSWER_METHOD(query_execute_remote, .secret = secret_of_remote, .pure = true)
ANSWER_METHOD(query_explain, .judge = judge_explain)
