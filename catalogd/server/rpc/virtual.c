/*
 * The methods that read virtual addresses.
 */
#include <stdlib.h>

#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/virtual_calls.h"
#include "catalogd/server/store/store_config.h"
#include "catalogd/server/store/store_virtual.h"
#include "common/codec/msgpack.h"
#include "common/entries/intention.h"
#include "common/types/virtual.h"

/* The row of a service that has left the mesh only reserves its address. */
static bool
find_current(const struct store *store, const char *service,
    struct virtual_assignment *found)
{
	return store_virtual_by_service(store, service, found) &&
	    store_service_in_mesh(store, service);
}

static void
add_address(const struct virtual_assignment *found, const struct reply *r,
    struct virtual_address_vec *list)
{
	struct virtual_address *row;

	if (r->acl != NULL &&
	    !acl_allows(r->acl, ACL_SERVICE, MAY_READ, found->service))
		return;
	row = VEC_ADD(list);
	row->service = xstrdup(found->service);
	row->address = xstrdup(found->address);
}

static void
add_allowed(const struct store *store, const char *source,
    const struct reply *r, struct virtual_address_vec *list)
{
	const struct intention_select	 select = { .source = source };
	struct indexed_intentions	 all = { 0 };
	struct virtual_assignment	 found;
	const struct intention		*x;

	store_intentions(store, &select, &all.intentions);
	for (size_t i = 0; i < all.intentions.n &&
	    list->n < VIRTUAL_ALLOWED_MAX; i++) {
		x = &all.intentions.item[i];
		if (intention_allows(x) && store_virtual_by_service(store,
		    x->destination_name, &found))
			add_address(&found, r, list);
	}
	schema_clear(&indexed_intentions_schema, &all);
}

static void
virtual_addresses_depends(struct server *srv, const void *req,
    struct depends *d)
{
	const struct virtual_request	*q = req;
	const struct term		 instances = {
		TERM_CONNECT, q->service, NULL
	};

	d->index = store_config_index(srv->store);
	if (d->index < store_virtual_index(srv->store))
		d->index = store_virtual_index(srv->store);
	depends_on(d, WATCH_VIRTUAL, "");
	depends_on(d, WATCH_CONFIG_KIND, KIND_MESH);
	if (!str_empty(q->source))
		depends_on(d, WATCH_INTENTIONS_FROM, q->source);
	if (str_empty(q->service))
		return;
	if (d->index < store_index(srv->store)->services)
		d->index = store_index(srv->store)->services;
	depends_on(d, WATCH_CONFIG_NAME, q->service);
	depends_on_term(d, WATCH_TERM_ROWS, &instances);
}

static void
virtual_addresses_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct virtual_request	*q = req;
	const struct config_entry	*mesh;
	struct virtual_response		 a = { 0 };
	struct virtual_assignment	 found;

	if (!str_empty(q->service) ?
	    find_current(srv->store, q->service, &found) :
	    store_virtual_by_address(srv->store, q->address, &found))
		add_address(&found, r, &a.addresses);
	if (!str_empty(q->caller) && a.addresses.n > 0 &&
	    store_service_in_mesh(srv->store, q->caller))
		virtual_calls_add(srv, q->caller, a.addresses.item[0].service);
	if (!str_empty(q->source))
		add_allowed(srv->store, q->source, r, &a.addresses);
	mesh = store_config(srv->store, KIND_MESH, KIND_MESH);
	a.mesh_only = mesh != NULL && mesh->mesh_proxy.mesh_only;
	a.enabled = store_virtual_enabled(srv->store);
	META_PUT(&a, meta);
	reply_encode(r, &virtual_response_schema, &a);
	a.consistency_level = NULL;	/* borrowed */
	schema_clear(&virtual_response_schema, &a);
}

static bool
judge_addresses(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct virtual_request *q = req;

	(void)srv;
	return (str_empty(q->source) ||
	    may(acl, ACL_INTENTION, MAY_READ, q->source, r)) &&
	    (str_empty(q->caller) ||
	    may(acl, ACL_SERVICE, MAY_WRITE, q->caller, r));
}

static void
catalog_virtual_ip_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_request	*q = req;
	struct virtual_assignment	 found;

	(void)meta;
	mp_str(&r->body, find_current(srv->store, q->service_name, &found) ?
	    found.address : "");
}

static bool
judge_virtual_ip(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct service_request *q = req;

	(void)srv;
	return may(acl, ACL_SERVICE, MAY_READ, str_or(q->service_name, ""), r);
}

READ_METHOD(virtual_addresses, .judge = judge_addresses)
ANSWER_METHOD(catalog_virtual_ip, .judge = judge_virtual_ip)
