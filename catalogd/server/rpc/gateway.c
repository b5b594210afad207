/*
 * Catalog.GatewayServices, and the other reads of ingress gateways; see
 * gateway.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/core/acl_filter.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/config_entry.h"
#include "catalogd/server/rpc/gateway.h"
#include "catalogd/server/store/store_splits.h"
#include "common/entries/ingress.h"
#include "common/query/scope.h"

#define WILDCARD	"*"
/* The service of the servers.  No wildcard includes it. */
#define SERVERS		"consul"

static bool
listener_names(const struct entry_listener *l, const char *service)
{
	for (size_t i = 0; i < l->services.n; i++)
		if (strcasecmp(str_or(l->services.item[i].name, ""),
		    service) == 0)
			return true;
	return false;
}

static bool
entry_names(const struct config_entry *e, const char *service)
{
	for (size_t i = 0; e != NULL && i < e->listeners.n; i++)
		if (listener_names(&e->listeners.item[i], service))
			return true;
	return false;
}

static bool
find_plain(const struct node *n, const struct node_service *s, void *arg)
{
	bool *found = arg;

	(void)n;
	*found = str_empty(s->kind);
	return !*found;
}

/* A wildcard stands for the registered services that are not proxies. */
static bool
is_in_wildcard(const struct store *store, const char *service)
{
	bool found = false;

	if (strcmp(service, SERVERS) != 0)
		store_each_service(store, NULL, service, find_plain, &found);
	return found;
}

/* ---- the gateways of a service ---- */

struct instance_search {
	const struct store	*store;
	const char		*service;
	bool			 in_wildcard;
	store_service_fn	*fn;
	void			*arg;
};

static const struct term gateways = { TERM_KIND, NULL, KIND_INGRESS };

static bool
visit_instance(const struct node *n, const struct node_service *s, void *arg)
{
	const struct instance_search	*x = arg;
	const struct config_entry	*e;

	e = store_config(x->store, KIND_INGRESS, s->service);
	if (entry_names(e, x->service) ||
	    (x->in_wildcard && entry_names(e, WILDCARD)))
		return x->fn(n, s, x->arg);
	return true;
}

void
gateways_each_instance(const struct store *store, const char *service,
    store_service_fn *fn, void *arg)
{
	struct instance_search x = {
		store, service, is_in_wildcard(store, service), fn, arg
	};

	if (strcmp(service, WILDCARD) != 0)
		store_each_service_with(store, &gateways, visit_instance, &x);
}

void
gateways_depend(const char *service, struct depends *d)
{
	depends_on(d, WATCH_CONFIG_KIND, KIND_INGRESS);
	depends_on(d, WATCH_INSTANCES, service);
	depends_on_term(d, WATCH_TERM_HEALTH, &gateways);
}

/* ---- the ports of a gateway ---- */

static const char *
refusal_of(const struct store *store, const struct config_entry *e,
    const struct entry_listener *l)
{
	const struct entry_ingress	*s = l->services.item;
	const char			*why = ingress_refusal(e, l);
	struct splits			 splits;

	if (why != NULL)
		return why;
	if (scope_find(s->unknown.p, s->unknown.n, SCOPE_TENANT) != NULL)
		return "disco has no partitions or namespaces";
	store_splits(store, (struct resolver_target){ s->name, "", "" },
	    &splits);
	if (splits.needs_http)
		return "its service has a router or a splitter that needs "
		    "HTTP, and disco's proxy does not read that";
	return NULL;
}

void
gateway_ports(const struct store *store, const char *gateway,
    struct ingress_ports *result)
{
	const struct config_entry	*e;
	const struct entry_listener	*l;
	struct ingress_port		*port;

	memset(result, 0, sizeof(*result));
	result->ports.set = true;
	e = store_config(store, KIND_INGRESS, gateway);
	for (size_t i = 0; e != NULL && i < e->listeners.n; i++) {
		l = &e->listeners.item[i];
		port = VEC_ADD(&result->ports);
		port->port = l->port;
		str_set(&port->refusal, refusal_of(store, e, l));
		if (port->refusal != NULL)
			continue;
		str_set(&port->service, l->services.item->name);
		str_set(&port->protocol,
		    config_is_http(str_or(l->protocol, "")) ? "http" : NULL);
		port->max_conns = ingress_max_connections(e, l->services.item);
	}
}

/* ---- Catalog.GatewayServices ---- */

/* The rows borrow from the store. */
struct row_search {
	const struct store		*store;
	const struct acl		*acl;		/* NULL: reads all */
	const struct config_entry	*entry;
	struct indexed_gateway_services	 a;
};

static struct gateway_service *
add_row(struct row_search *x, const struct entry_listener *l,
    const char *service)
{
	static char		 kind[] = KIND_INGRESS;
	struct gateway_service	*row = VEC_ADD(&x->a.services);

	*row = (struct gateway_service){
		.gateway.name = x->entry->name, .kind = kind,
		.service.name = (char *)(uintptr_t)str_or(service, ""),
		.port = l->port, .protocol = l->protocol,
		.create_index = x->entry->modify_index,
		.modify_index = x->entry->modify_index
	};
	return row;
}

static bool
add_by_wildcard(const char *service, void *arg)
{
	struct row_search		*x = arg;
	const struct entry_listener	*l;
	const char			*name;
	char				*protocol;

	if (!is_in_wildcard(x->store, service) ||
	    (name = rows_visible_spelling(x->acl, x->store, service)) == NULL)
		return true;
	protocol = store_service_protocol(x->store, service);
	for (size_t i = 0; i < x->entry->listeners.n; i++) {
		l = &x->entry->listeners.item[i];
		if (str_equal(l->protocol, str_or(protocol, "tcp")) &&
		    listener_names(l, WILDCARD) && !listener_names(l, service))
			add_row(x, l, name)->from_wildcard = true;
	}
	free(protocol);
	return true;
}

static void
add_named(struct row_search *x, const struct entry_listener *l)
{
	const struct entry_ingress *s;

	for (size_t i = 0; i < l->services.n; i++) {
		s = &l->services.item[i];
		if (!str_equal(s->name, WILDCARD))
			add_row(x, l, s->name)->hosts = s->hosts;
	}
}

static int
compare_rows(const void *left, const void *right)
{
	const struct gateway_service	*a = left, *b = right;
	int				 order;

	if ((order = strcasecmp(a->service.name, b->service.name)) != 0)
		return order;
	return (a->port > b->port) - (a->port < b->port);
}

static void
catalog_gateway_services_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct service_request	*q = req;
	struct row_search		 x = {
		.store = srv->store, .acl = r->rows ? r->acl : NULL,
		.entry = store_config(srv->store, KIND_INGRESS, q->service_name)
	};

	for (size_t i = 0; x.entry != NULL && i < x.entry->listeners.n; i++)
		add_named(&x, &x.entry->listeners.item[i]);
	if (entry_names(x.entry, WILDCARD))
		store_each_name(srv->store, add_by_wildcard, &x);
	if (x.a.services.n > 1)
		qsort(x.a.services.item, x.a.services.n,
		    sizeof(*x.a.services.item), compare_rows);
	META_PUT(&x.a, meta);
	reply_schema(r, &indexed_gateway_services_schema, &x.a);
	free(x.a.services.item);
}

/* Agents read the gateway SERVERS for the routes whose list is always empty. */
static bool
is_placeholder(const struct server *srv, const struct service_request *q)
{
	return str_equal(q->service_name, SERVERS) &&
	    store_config(srv->store, KIND_INGRESS, SERVERS) == NULL;
}

/*
 * A cluster without gateways needs no permission for the empty list.  Any entry
 * counts, because a denial must not reveal which names exist.
 */
static bool
has_gateways(const struct server *srv)
{
	return store_config_next(srv->store, KIND_INGRESS, NULL) != NULL;
}

static void
catalog_gateway_services_depends(struct server *srv, const void *req,
    struct depends *d)
{
	const struct service_request *q = req;

	d->index = is_placeholder(srv, q) ? 1 : store_config_index(srv->store);
	depends_on(d, WATCH_CONFIG_NAME, q->service_name);
	/* The first entry wakes the call, which is then authorized again. */
	if (!has_gateways(srv))
		depends_on(d, WATCH_CONFIG_KIND, KIND_INGRESS);
	if (!entry_names(store_config(srv->store, KIND_INGRESS,
	    q->service_name), WILDCARD))
		return;
	if (d->index < store_index(srv->store)->services)
		d->index = store_index(srv->store)->services;
	depends_on(d, WATCH_SERVICES, "");
	depends_on(d, WATCH_CONFIG_KIND, "");
}

static bool
judge_services(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct service_request *q = req;

	return !has_gateways(srv) || is_placeholder(srv, q) ||
	    config_may(srv, acl, ACL_SERVICE, MAY_READ, KIND_INGRESS,
	    q->service_name, r);
}

READ_METHOD(catalog_gateway_services, .judge = judge_services)
