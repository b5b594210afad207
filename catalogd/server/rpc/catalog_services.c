/*
 * Catalog.ListServices: the names of all services, each with the tags that any of
 * its instances has.  A filter is asked of each instance before that, as in later
 * versions of Consul; 1.8 ignores it.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/catalog.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/filter/filter.h"

static void
catalog_list_services_depends(struct server *srv, const void *arg,
    struct depends *d)
{
	const struct dc_request *req = arg;

	d->index = store_index(srv->store)->services;
	depends_on(d, WATCH_SERVICES, "");
	depends_on_meta(srv, &req->node_meta_filters, d);
	/* It may ask for what the instance's node has. */
	if (!str_empty(req->filter))
		depends_on_nodes(srv, d);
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
	at = (size_t)hash_bytes(tag, strlen(tag), 0) & (t->cap - 1);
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
	const struct server	*srv;
	struct wbuf		*w;
	struct tag_set		 tags;
	size_t			 ntags, nservices;
	struct wbuf		 list;	/* the tags of one service */
	struct wbuf		 all;	/* the services */
};

static bool
add_tags(const struct node *n, const struct node_service *s, void *arg)
{
	struct services_arg *x = arg;
	struct service_node row;
	const char *tag;
	size_t i;

	/* A match would reveal the fields of a hidden instance or node. */
	if (x->acl != NULL &&
	    (x->filter != NULL || x->req->node_meta_filters.n > 0) &&
	    !acl_allows(x->acl, ACL_NODE, MAY_READ, n->node))
		return true;
	if (!node_meta_matches(n, &x->req->node_meta_filters))
		return true;
	if (x->filter != NULL) {
		service_node_of(&row, n, s);
		if (!filter_match(x->filter, &row))
			return true;
	}
	x->nservices = 1;
	for (i = 0; i < s->tags.n; i++) {
		tag = str_or(s->tags.item[i], "");
		if (!tag_set_add(&x->tags, tag))
			continue;
		mp_str(&x->list, tag);
		x->ntags++;
	}
	return true;
}

static bool
add_service_tags(const char *name, void *arg)
{
	struct services_arg *x = arg;
	size_t total = x->nservices;

	if (x->acl != NULL && !acl_allows(x->acl, ACL_SERVICE, MAY_READ, name))
		return true;
	memset(&x->tags, 0, sizeof(x->tags));
	wb_reset(&x->list);
	x->ntags = 0;
	x->nservices = 0;
	store_each_service(x->srv->store, NULL, name, add_tags, x);
	free(x->tags.slot);
	if (x->nservices > 0) {
		mp_str(&x->all, name);
		mp_array(&x->all, x->ntags);
		wb_bytes(&x->all, x->list.p, x->list.len);
	}
	x->nservices += total;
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
	mp_map(&r->body, 5);
	mp_str(&r->body, "ConsistencyLevel");
	mp_str(&r->body, meta->consistency_level);
	mp_str(&r->body, "Index");
	mp_uint(&r->body, meta->index);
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

	if (!reply_filter_begin(r, store_count_services(srv->store)))
		return;
	memset(&x, 0, sizeof(x));
	x.req = req;
	x.filter = r->filter;
	x.acl = r->rows ? r->acl : NULL;
	x.srv = srv;
	wb_init(&x.list, 0);
	wb_init(&x.all, 0);
	store_each_name(srv->store, add_service_tags, &x);
	if (reply_filter_end(r))
		put_services(&x, meta, r);
	wb_free(&x.all);
	wb_free(&x.list);
}

static void
catalog_service_list_depends(struct server *srv, const void *req,
    struct depends *d)
{
	catalog_list_services_depends(srv, req, d);
}

static bool
add_name(const char *name, void *arg)
{
	struct indexed_service_list *a = arg;
	struct service_name *x;

	x = VEC_ADD(&a->services);
	x->name = (char *)(uintptr_t)name;
	return true;
}

static void
catalog_service_list_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	struct indexed_service_list a;

	(void)req;
	memset(&a, 0, sizeof(a));
	META_PUT(&a, meta);
	a.services.set = true;
	store_each_name(srv->store, add_name, &a);
	reply_schema(r, &indexed_service_list_schema, &a);
	free(a.services.item);
}

READ_METHOD(catalog_list_services, .rows = &service_node_schema)
READ_METHOD(catalog_service_list)
