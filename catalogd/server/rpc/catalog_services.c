/*
 * Catalog.ListServices: the names of all services, each with the tags that any of
 * its instances has.  A filter is asked of each instance before that, as in later
 * versions of Consul; 1.8 ignores it.  Each exact spelling of a name has its
 * own entry, tags and ACL decision.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/result_rows.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/catalog.h"
#include "catalogd/server/store/store_spelling.h"
#include "common/base/siphash.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/filter/filter.h"

/* A condition may be about the node of an instance, so nodes count too. */
static uint64_t
list_index(const struct store *store, const struct dc_request *req)
{
	const struct store_index *ix = store_index(store);
	bool nodes = req->node_meta_filters.n > 0 || !str_empty(req->filter);

	return nodes && ix->nodes > ix->services ? ix->nodes : ix->services;
}

static void
catalog_list_services_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct dc_request *req = arg;
	struct term term;

	d->index = list_index(srv->store, req);
	if (node_meta_term(srv->store, &req->node_meta_filters, &term)) {
		depends_on_term(d, WATCH_TERM_ROWS, &term);
		depends_on_term(d, WATCH_TERM_SERVICES, &term);
		return;
	}
	/* Proxies use this query as a signal that any instance has changed. */
	depends_on(d, WATCH_SERVICES, "");
	if (!str_empty(req->filter))
		depends_on(d, WATCH_NODES, "");
}

/* A set of the tags seen so far: a hash table with open addressing. */
struct tag_set {
	const char	**slot;
	size_t		  cap, n;
};

static bool
tag_set_add(struct tag_set *t, const char *tag)
{
	const char **old = t->slot;
	size_t i, at, old_cap = t->cap;

	if (t->n * 2 >= t->cap) {
		t->cap = old_cap == 0 ? 64 : old_cap * 2;
		t->slot = xcalloc(t->cap, sizeof(*t->slot));
		t->n = 0;
		for (i = 0; i < old_cap; i++)
			if (old[i] != NULL)
				tag_set_add(t, old[i]);
		free(old);
	}
	at = (size_t)siphash_private(tag, strlen(tag)) & (t->cap - 1);
	for (; t->slot[at] != NULL; at = (at + 1) & (t->cap - 1))
		if (strcmp(t->slot[at], tag) == 0)
			return false;
	t->slot[at] = tag;
	t->n++;
	return true;
}

struct services_arg {
	const struct dc_request	*req;
	const struct filter	*filter;	/* of instances, or NULL */
	const struct acl	*acl;		/* who reads; NULL: all */
	const struct store	*store;
	struct instances	 candidates;	/* to be split by spelling */
	/* The current service. */
	bool			 matched;	/* an instance has matched */
	struct tag_set		 seen;
	struct wbuf		 tags;		/* the same, encoded */
	/* The result so far. */
	size_t			 nservices;
	struct wbuf		 all;
};

static bool
may_list(const struct services_arg *x, const char *name)
{
	return x->acl == NULL ||
	    acl_allows(x->acl, ACL_SERVICE, MAY_READ, name);
}

static bool
add_tags(const struct node *n, const struct node_service *s, void *arg)
{
	struct services_arg *x = arg;
	const char *tag;

	(void)n;
	for (size_t i = 0; i < s->tags.n; i++) {
		tag = str_or(s->tags.item[i], "");
		if (tag_set_add(&x->seen, tag))
			mp_str(&x->tags, tag);
	}
	return true;
}

/* Adds a service with the collected tags to the result. */
static void
put_service(struct services_arg *x, const char *name)
{
	mp_str(&x->all, name);
	mp_array(&x->all, x->seen.n);
	wb_bytes(&x->all, x->tags.p, x->tags.len);
	x->nservices++;
	wb_reset(&x->tags);
	free(x->seen.slot);
	memset(&x->seen, 0, sizeof(x->seen));
	x->matched = false;
}

static bool
match_instance(const struct node *n, const struct node_service *s, void *arg)
{
	struct services_arg *x = arg;
	bool conditional = x->filter != NULL || x->req->node_meta_filters.n > 0;
	struct service_node row;

	/* A match would reveal the fields of a hidden instance or node. */
	if ((conditional && !rows_node_visible(x->acl, n)) ||
	    !node_meta_matches(n, &x->req->node_meta_filters))
		return true;
	if (x->filter != NULL) {
		service_node_of(&row, n, s);
		if (!filter_match(x->filter, &row))
			return true;
	}
	x->matched = true;
	return add_tags(n, s, x);
}

static bool
add_candidate(const struct node *n, const struct node_service *s, void *arg)
{
	struct services_arg *x = arg;

	if (may_list(x, str_or(s->service, "")))
		*(struct instance *)VEC_ADD(&x->candidates) =
		    (struct instance){ .node = n, .service = s };
	return true;
}

static bool
add_candidates_of(const struct node *n, void *arg)
{
	struct services_arg *x = arg;

	store_each_service(x->store, n->node, NULL, add_candidate, x);
	return true;
}

static const char *
spelling_of(const struct instance *x)
{
	return str_or(x->service->service, "");
}

/* Keeps the instances of each spelling together, in the order of the store. */
static int
candidate_cmp(const void *left, const void *right)
{
	const struct instance *a = left, *b = right;
	int order = strcasecmp(spelling_of(a), spelling_of(b));

	if (order == 0)
		order = strcmp(spelling_of(a), spelling_of(b));
	if (order == 0)
		order = strcasecmp(a->node->node, b->node->node);
	return order != 0 ? order : strcasecmp(str_or(a->service->id, ""),
	    str_or(b->service->id, ""));
}

/* Adds an entry for each spelling of the candidates, and empties their list. */
static void
put_candidates(struct services_arg *x)
{
	struct instances *all = &x->candidates;
	const char *name;

	if (all->n > 1)
		qsort(all->item, all->n, sizeof(*all->item), candidate_cmp);
	for (size_t i = 0; i < all->n; i++) {
		name = spelling_of(&all->item[i]);
		match_instance(all->item[i].node, all->item[i].service, x);
		if (x->matched && (i + 1 == all->n ||
		    strcmp(name, spelling_of(&all->item[i + 1])) != 0))
			put_service(x, name);
	}
	free(all->item);
	memset(all, 0, sizeof(*all));
}

static bool
add_service(const char *service, void *arg)
{
	struct services_arg *x = arg;
	const char *name = store_only_spelling(x->store, service);

	if (name == NULL) {
		store_each_service(x->store, NULL, service, add_candidate, x);
		put_candidates(x);
	} else if (may_list(x, name) && x->filter != NULL) {
		store_each_service(x->store, NULL, name, match_instance, x);
		if (x->matched)
			put_service(x, name);
	} else if (may_list(x, name)) {
		/* The index knows which few instances have all tags. */
		store_each_first_tagged(x->store, name, add_tags, x);
		put_service(x, name);
	}
	return true;
}

/*
 * There may be 100,000 instances, so they are written without a struct in
 * between.
 */
static void
put_services(const struct services_arg *x, const struct query_meta *meta,
    struct reply *r)
{
	reply_begin_map(r, meta, 1);
	mp_str(&r->body, "KnownLeader");
	mp_bool(&r->body, meta->known_leader);
	mp_str(&r->body, "LastContact");
	mp_int(&r->body, meta->last_contact);
	mp_str(&r->body, "Services");
	mp_map(&r->body, x->nservices);
	wb_bytes(&r->body, x->all.p, x->all.len);
}

static void
catalog_list_services_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct services_arg x;
	struct term term;

	if (!reply_filter_begin(r, store_count_services(srv->store)))
		return;
	memset(&x, 0, sizeof(x));
	x.req = req;
	x.filter = r->filter;
	x.acl = r->rows ? r->acl : NULL;
	x.store = srv->store;
	wb_init(&x.tags, 0);
	wb_init(&x.all, 0);
	if (node_meta_term(srv->store, &x.req->node_meta_filters, &term)) {
		store_each_node_with(srv->store, &term, add_candidates_of, &x);
		put_candidates(&x);
	} else
		store_each_name(srv->store, add_service, &x);
	if (reply_filter_end(r))
		put_services(&x, meta, r);
	wb_free(&x.all);
	wb_free(&x.tags);
}

static void
catalog_service_list_depends(struct server *srv, const void *req,
    struct depends *d)
{
	d->index = list_index(srv->store, req);
	depends_on(d, WATCH_SERVICE_NAMES, "");
}

struct names_arg {
	const struct store		*store;
	const struct acl		*acl;		/* NULL: all */
	struct indexed_service_list	*list;
};

/* This list has a service once, however its instances spell it. */
static bool
add_name(const char *service, void *arg)
{
	struct names_arg *x = arg;
	const char *name = rows_visible_spelling(x->acl, x->store, service);

	if (name != NULL)
		((struct service_name *)VEC_ADD(&x->list->services))->name =
		    (char *)(uintptr_t)name;
	return true;
}

static void
catalog_service_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct indexed_service_list a;
	struct names_arg x = { srv->store, r->rows ? r->acl : NULL, &a };

	(void)req;
	memset(&a, 0, sizeof(a));
	META_PUT(&a, meta);
	a.services.set = true;
	store_each_name(srv->store, add_name, &x);
	reply_schema(r, &indexed_service_list_schema, &a);
	free(a.services.item);
}

READ_METHOD(catalog_list_services, .rows = &service_node_schema)
READ_METHOD(catalog_service_list)
