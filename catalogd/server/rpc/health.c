/*
 * Health.* and the dumps of Internal.*: instances with the checks that decide
 * their health, and checks by themselves.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/result_rows.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/authz_request.h"
#include "catalogd/server/rpc/catalog.h"
#include "catalogd/server/rpc/gateway.h"
#include "catalogd/server/rpc/sort_rtt.h"
#include "catalogd/server/store/store_config.h"
#include "common/response/summary.h"
#include "common/response/summary_page.h"
#include "common/types/names.h"

static uint64_t
highest_index(const struct server *srv)
{
	const struct store_index *ix = store_index(srv->store);
	uint64_t max = ix->nodes;

	if (ix->services > max)
		max = ix->services;
	return ix->checks > max ? ix->checks : max;
}

/* ---- instances ---- */

static void
health_service_nodes_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct service_request *req = arg;

	if (req->ingress) {
		/* Until the first entry, the result is empty. */
		d->index = store_config_index(srv->store);
		if (d->index != 0 && d->index < highest_index(srv))
			d->index = highest_index(srv);
		gateways_depend(req->service_name, d);
		return;
	}
	/* Proxies of any name may stand for the service. */
	d->exact = !req->connect;
	d->index = req->connect ? highest_index(srv) :
	    store_service_index(srv->store, req->service_name);
	depends_on_instances(srv->store, req, true, d);
}

struct health_arg {
	const struct server		*srv;
	const struct service_request	*req;	/* NULL: take all */
	const char			*kind;	/* NULL: any */
	struct instances		 found;
};

struct health_filter {
	bool	 only_passing;
	bool	 excluded;
};

static bool
filter_check(const struct node *n, const struct health_check *c, void *arg)
{
	struct health_filter *f = arg;
	const char *status = str_or(c->status, "");

	(void)n;
	f->excluded |= f->only_passing ? strcmp(status, HEALTH_PASSING) != 0 :
	    strcmp(status, HEALTH_CRITICAL) == 0;
	return !f->excluded;
}

/* Clients of Consul 1.19 and later leave this filter to the server. */
bool
instance_is_healthy(const struct node_service *s, int64_t filter)
{
	struct health_filter f = { filter == HEALTH_FILTER_PASSING, false };

	if (filter != HEALTH_FILTER_NONE)
		store_each_instance_check(s, filter_check, &f);
	return !f.excluded;
}

static bool
wanted(const struct health_arg *x, const struct node *n,
    const struct node_service *s)
{
	const struct service_request *req = x->req;
	const char *kind = str_or(s->kind, "");

	if (x->kind != NULL && strcmp(kind, x->kind) != 0)
		return false;
	if (req == NULL)
		return true;
	if (req->connect && (strcmp(kind, "connect-proxy") == 0 ?
	    strcasecmp(str_or(s->proxy.destination_service_name, ""),
	    str_or(req->service_name, "")) != 0 :
	    !s->connect.native || strcasecmp(str_or(s->service, ""),
	    str_or(req->service_name, "")) != 0))
		return false;
	return tags_match(&s->tags, req) &&
	    node_meta_matches(n, &req->node_meta_filters) &&
	    instance_is_healthy(s, req->health_filter);
}

static bool
add_health(const struct node *n, const struct node_service *s, void *arg)
{
	struct health_arg *x = arg;

	if (wanted(x, n, s))
		*(struct instance *)VEC_ADD(&x->found) =
		    (struct instance){ .node = n, .service = s };
	return true;
}

static const char *
instance_node(const void *item)
{
	return ((const struct instance *)item)->node->node;
}

static void
health_service_nodes_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_request *req = arg;
	struct health_arg x = { .srv = srv, .req = req };

	if (str_empty(req->service_name)) {
		reply_error(r, "Must provide service name");
		return;
	}
	if (req->health_filter < HEALTH_FILTER_NONE ||
	    req->health_filter > HEALTH_FILTER_PASSING) {
		reply_error(r, "unknown HealthFilterType %lld",
		    (long long)req->health_filter);
		return;
	}
	if (may_connect(r, req) && req->ingress)
		gateways_each_instance(srv->store, req->service_name,
		    add_health, &x);
	else if (may_connect(r, req))
		instances_each(srv->store, req, add_health, &x);
	near_sort(srv, r, &req->source, x.found.item, x.found.n,
	    sizeof(*x.found.item), instance_node);
	reply_instances(srv, meta, &x.found, r);
	free(x.found.item);
}

/* ---- checks ---- */

struct checks_arg {
	const struct store		*store;
	const struct strmap		*meta_filters;	/* NULL: none */
	const char			*state;		/* NULL: any */
	struct indexed_health_checks	 a;
};

static bool
add_matching(const struct node *n, const struct health_check *c, void *arg)
{
	struct checks_arg *x = arg;

	if ((x->state == NULL || strcmp(x->state,
	    str_or(c->status, "")) == 0) && (x->meta_filters == NULL ||
	    node_meta_matches(n, x->meta_filters)))
		*(struct health_check *)VEC_ADD(&x->a.checks) = *c;
	return true;
}

static void
reply_checks(struct checks_arg *x, const struct query_meta *meta,
    struct reply *r)
{
	META_PUT(&x->a, meta);
	reply_schema(r, &indexed_health_checks_schema, &x->a);
	free(x->a.checks.item);
}

static const char *
check_node(const void *item)
{
	return ((const struct health_check *)item)->node;
}

static void
sort_checks(const struct server *srv, const struct reply *r,
    const struct query_source *from, struct checks_arg *x)
{
	near_sort(srv, r, from, x->a.checks.item, x->a.checks.n,
	    sizeof(*x->a.checks.item), check_node);
}

static void
health_service_checks_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct service_request *req = arg;

	d->index = store_index(srv->store)->checks;
	depends_on(d, WATCH_SERVICE_CHECKS, req->service_name);
	depends_on_meta(srv, &req->node_meta_filters, d);
}

static void
health_service_checks_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_request *req = arg;
	struct checks_arg x;

	memset(&x, 0, sizeof(x));
	x.meta_filters = &req->node_meta_filters;
	store_each_service_check(srv->store, req->service_name, add_matching,
	    &x);
	sort_checks(srv, r, &req->source, &x);
	reply_checks(&x, meta, r);
}

static void
health_node_checks_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct node_request *req = arg;

	d->index = store_index(srv->store)->checks;
	depends_on(d, WATCH_NODE_CHECKS, req->node);
}

static void
health_node_checks_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct node_request *req = arg;
	struct checks_arg x;

	memset(&x, 0, sizeof(x));
	store_each_check(srv->store, str_or(req->node, ""), add_matching, &x);
	reply_checks(&x, meta, r);
}

/* Returns the status that the request selects, or NULL for any. */
static const char *
wanted_status(const struct checks_request *req)
{
	const char *status = str_or(req->state, "");

	return strcmp(status, "any") == 0 ? NULL : status;
}

/* Finds the rarer of the status and the node metadata, if there is either. */
static bool
checks_term(const struct store *store, const struct checks_request *req,
    struct term *term)
{
	struct term status = { TERM_STATUS, NULL, wanted_status(req) };
	bool by_meta = node_meta_term(store, &req->node_meta_filters, term);

	if (status.value == NULL)
		return by_meta;
	if (!by_meta ||
	    store_count_with(store, &status) < store_count_with(store, term))
		*term = status;
	return true;
}

static void
health_checks_in_state_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct checks_request *req = arg;
	struct term term;

	d->index = store_index(srv->store)->checks;
	if (!checks_term(srv->store, req, &term))
		depends_on(d, WATCH_CHECKS, "");
	else if (term.kind == TERM_STATUS)
		depends_on(d, WATCH_STATE, term.value);
	else
		depends_on_term(d, WATCH_TERM_HEALTH, &term);
	depends_on_meta(srv, &req->node_meta_filters, d);
}

static bool
add_checks_of(const struct node *n, void *arg)
{
	struct checks_arg *x = arg;

	store_each_check(x->store, n->node, add_matching, x);
	return true;
}

static void
health_checks_in_state_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct checks_request *req = arg;
	struct checks_arg x = {
		.store = srv->store, .state = wanted_status(req),
		.meta_filters = &req->node_meta_filters
	};
	struct term term;

	if (!checks_term(srv->store, req, &term))
		store_each_check(srv->store, NULL, add_matching, &x);
	else if (term.kind == TERM_STATUS)
		store_each_check_with(srv->store, &term, add_matching, &x);
	else
		store_each_node_with(srv->store, &term, add_checks_of, &x);
	sort_checks(srv, r, &req->source, &x);
	reply_checks(&x, meta, r);
}

/* ---- dumps ---- */

struct dump_arg {
	struct indexed_node_dump	 a;	/* must be the first member */
	const struct server		*srv;
	const struct summary_page	*page;	/* NULL selects all rows. */
};

static bool
page_is_valid(const struct summary_page *page, struct reply *r)
{
	const char *error = page != NULL ? summary_page_error(page) : NULL;

	if (error != NULL)
		reply_error(r, "%s", error);
	return error == NULL;
}

static bool
add_service(const struct node *n, const struct node_service *s, void *arg)
{
	struct node_service_vec *v = arg;

	(void)n;
	*(struct node_service *)VEC_ADD(v) = *s;
	return true;
}

static bool
add_info(const struct node *n, void *arg)
{
	struct dump_arg *x = arg;
	struct node_info *i;

	i = VEC_ADD(&x->a.dump);
	i->id = n->id;
	i->node = n->node;
	i->address = n->address;
	i->tagged_addresses = n->tagged_addresses;
	i->meta = n->meta;
	store_each_service(x->srv->store, n->node, NULL, add_service,
	    &i->services);
	store_each_check(x->srv->store, n->node, checks_add, &i->checks);
	return true;
}

/* A reply_fn that encodes the totals of each node of a dump. */
static void
encode_summaries(struct reply *r, struct schema *s, const void *obj)
{
	const struct indexed_node_dump *dump = obj;
	const struct dump_arg *x = obj;
	struct indexed_node_summaries a = { 0 };

	(void)s;
	summary_nodes(&dump->dump, &a.rows);
	summary_page_nodes(x->page, &a);
	META_PUT(&a, dump);
	reply_encode(r, &indexed_node_summaries_schema, &a);
	a.consistency_level = NULL;	/* borrowed */
	schema_clear(&indexed_node_summaries_schema, &a);
}

static void
reply_dump(struct dump_arg *x, const struct query_meta *meta, struct reply *r,
    reply_fn *encode)
{
	size_t i;

	META_PUT(&x->a, meta);
	reply_visible(r, &indexed_node_dump_schema, &x->a, encode);
	for (i = 0; i < x->a.dump.n; i++) {
		free(x->a.dump.item[i].services.item);
		free(x->a.dump.item[i].checks.item);
	}
	free(x->a.dump.item);
}

static void
internal_node_info_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct node_request *req = arg;

	d->index = highest_index(srv);
	depends_on(d, WATCH_NODE, req->node);
	depends_on(d, WATCH_NODE_CHECKS, req->node);
}

static void
internal_node_info_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct node_request *req = arg;
	const struct node *n;
	struct dump_arg x;

	memset(&x, 0, sizeof(x));
	x.srv = srv;
	if ((n = store_node(srv->store, req->node)) != NULL)
		add_info(n, &x);
	reply_dump(&x, meta, r, reply_encode);
}

/* The answer changes with any node, service or check. */
static void
depends_on_all(const struct server *srv, struct depends *d)
{
	d->index = highest_index(srv);
	depends_on(d, WATCH_SERVICES, "");
	depends_on(d, WATCH_CHECKS, "");
	depends_on(d, WATCH_NODES, "");
}

static void
internal_node_dump_depends(struct server *srv, const void *req,
    struct depends *d)
{
	(void)req;
	depends_on_all(srv, d);
}

static void
internal_node_dump_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct dc_request *req = arg;
	struct dump_arg x;

	if (!page_is_valid(req->page, r))
		return;
	memset(&x, 0, sizeof(x));
	x.srv = srv;
	x.page = req->page;
	store_each_node(srv->store, add_info, &x);
	reply_dump(&x, meta, r, req->summary ? encode_summaries : reply_encode);
}

/* Most instances have the empty kind, which is not indexed. */
static bool
kind_term(const struct service_dump_request *req, struct term *term)
{
	*term = (struct term){ TERM_KIND, NULL, req->service_kind };
	return req->use_service_kind && !str_empty(req->service_kind);
}

static void
internal_service_dump_depends(struct server *srv, const void *req,
    struct depends *d)
{
	struct term term;

	if (!kind_term(req, &term)) {
		depends_on_all(srv, d);
		return;
	}
	d->index = highest_index(srv);
	depends_on_term(d, WATCH_TERM_HEALTH, &term);
}

static bool
add_health_of(const char *name, void *arg)
{
	struct health_arg *x = arg;

	store_each_service(x->srv->store, NULL, name, add_health, x);
	return true;
}

static void
internal_service_dump_read(struct server *srv, const void *arg,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_dump_request *req = arg;
	struct health_arg x = { .srv = srv };
	struct term term;

	if (!page_is_valid(req->page, r))
		return;
	if (req->use_service_kind)
		x.kind = str_or(req->service_kind, "");
	if (kind_term(req, &term)) {
		store_each_service_with(srv->store, &term, add_health, &x);
		instances_sort(&x.found);
	} else
		store_each_name(srv->store, add_health_of, &x);
	if (req->summary)
		reply_service_summaries(meta, &x.found, req->page, r);
	else
		reply_instances(srv, meta, &x.found, r);
	free(x.found.item);
}

/* ---- how each is carried out ---- */

READ_METHOD(health_service_nodes, .rows = &check_service_node_schema)
READ_METHOD(health_service_checks, .rows = &health_check_schema)
READ_METHOD(health_node_checks, .rows = &health_check_schema)
READ_METHOD(health_checks_in_state, .rows = &health_check_schema)
READ_METHOD(internal_node_info)
READ_METHOD(internal_node_dump, .rows = &node_info_schema)
READ_METHOD(internal_service_dump, .rows = &check_service_node_schema)
