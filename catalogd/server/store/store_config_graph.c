/*
 * The rules between configuration entries.  Routers, splitters and resolvers
 * must form chains that Consul can compile, and HTTP features need services
 * that speak HTTP.  The errors have Consul's words.  The rules must never
 * change, because disco's log also has the writes that broke them.
 *
 * store_config_index.c must know each field by which a walk reaches a service.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_resolver.h"
#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/codec/msgpack.h"
#include "common/entries/config_validate.h"
#include "common/schema/walk.h"

#define DEPTH_MAX	32	/* nested splitters, or redirects in a row */
#define STEPS_MAX	8192	/* for one chain */

/* The walk through the chain of one service. */
struct chain {
	const struct store	*s;
	const char		*name;
	/* The default protocol in a walk by Consul's rules, or NULL. */
	const char		*consul_default;
	char			*protocol;	/* of the services so far */
	bool			 needs_http;
	const char		*splitters[DEPTH_MAX];	/* those entered */
	size_t			 depth, steps;
	char			*error;
};

char *
store_default_protocol(const struct store *s)
{
	const struct config_entry	*e;
	const uint8_t			*p;
	struct rbuf			 r;
	size_t				 len;

	e = store_config(s, KIND_PROXY_DEFAULTS, PROXY_DEFAULTS_NAME);
	if (e == NULL)
		return NULL;
	rb_init(&r, e->config.p, e->config.n);
	for (size_t n = mp_get_map(&r); n > 0 && rb_ok(&r); n--) {
		p = mp_get_raw(&r, &len);
		if (mp_raw_is(p, len, "protocol") && mp_peek(&r) == MP_RAW) {
			p = mp_get_raw(&r, &len);
			return p != NULL && len > 0 ? xmemdup_str(p, len) :
			    NULL;
		}
		mp_skip(&r);
	}
	return NULL;
}

char *
store_service_protocol(const struct store *s, const char *service)
{
	const struct config_entry *e;

	e = store_config(s, KIND_SERVICE_DEFAULTS, service);
	return e != NULL && !str_empty(e->protocol) ? xstrdup(e->protocol) :
	    store_default_protocol(s);
}

/* Returns false if the walk has failed. */
static bool
step(struct chain *c)
{
	if (c->error == NULL && ++c->steps > STEPS_MAX)
		c->error = error_format("discovery chain \"%s\" is too large",
		    c->name);
	return c->error == NULL;
}

/* In Consul, service-defaults without a protocol stand for TCP. */
static char *
protocol_in_chain(const struct chain *c, const char *service)
{
	const struct config_entry *e;

	if (c->consul_default == NULL)
		return store_service_protocol(c->s, service);
	e = store_config(c->s, KIND_SERVICE_DEFAULTS, service);
	return xstrdup(e != NULL ? e->protocol : c->consul_default);
}

static void
record_protocol(struct chain *c, const char *service)
{
	char *protocol = protocol_in_chain(c, service);

	if (c->protocol == NULL)
		c->protocol = xstrdup(str_or(protocol, "tcp"));
	else if (strcasecmp(c->protocol, str_or(protocol, "tcp")) != 0)
		c->error = error_format("discovery chain \"%s\" uses "
		    "inconsistent protocols; service \"%s\" has \"%s\" which "
		    "is not \"%s\"", c->name, service, str_or(protocol, "tcp"),
		    c->protocol);
	free(protocol);
}

bool
resolver_same_target(const struct resolver_target *a,
    const struct resolver_target *b)
{
	return strcmp(a->service, b->service) == 0 &&
	    strcmp(a->subset, b->subset) == 0 &&
	    strcmp(a->datacenter, b->datacenter) == 0;
}

struct resolver_target
resolver_retarget(struct resolver_target t, const char *service,
    const char *subset, const char *datacenter)
{
	if (!str_empty(service) && strcmp(service, t.service) != 0) {
		t.service = service;
		t.subset = "";
	}
	t.subset = str_or(subset, t.subset);
	t.datacenter = str_or(datacenter, t.datacenter);
	return t;
}

static char *
redirect_error(const struct resolver_target *seen, size_t n)
{
	struct wbuf w;

	wb_init(&w, 0);
	wb_str(&w, "detected circular resolver redirect: [");
	for (size_t i = 0; i < n; i++)
		wb_printf(&w, "%s%s%s.default.%s%s", seen[i].subset,
		    *seen[i].subset != '\0' ? "." : "", seen[i].service,
		    seen[i].datacenter, i + 1 < n ? " -> " : "]");
	return wb_detach_str(&w);
}

/* Follows redirects, and returns the last resolver, or NULL. */
static const struct config_entry *
follow_redirects(struct chain *c, struct resolver_target *t)
{
	const struct config_entry	*e;
	const struct entry_redirect	*to;
	struct resolver_target		 seen[DEPTH_MAX + 1];

	for (size_t n = 0; step(c); n++) {
		seen[n] = *t;
		for (size_t i = 0; i < n && c->error == NULL; i++)
			if (resolver_same_target(&seen[i], t) ||
			    n == DEPTH_MAX)
				c->error = redirect_error(seen, n + 1);
		if (c->error != NULL)
			break;
		record_protocol(c, t->service);
		e = store_config(c->s, KIND_RESOLVER, t->service);
		if (e == NULL || (to = e->redirect) == NULL)
			return e;
		/* It leads to a peer, whose entries are not here. */
		if (!str_empty(to->peer) || !str_empty(to->group)) {
			t->subset = "";
			break;
		}
		*t = resolver_retarget(*t, to->service, to->subset,
		    to->datacenter);
		if (resolver_same_target(&seen[n], t))
			return e;
	}
	return NULL;
}

/* Consul allows only a plain resolver for a service with an ExternalSNI. */
static void
check_external(struct chain *c, const struct config_entry *e)
{
	const struct config_entry *defaults;

	defaults = store_config(c->s, KIND_SERVICE_DEFAULTS, e->name);
	if (defaults != NULL && !str_empty(defaults->external_sni) &&
	    (e->redirect != NULL || e->subsets.n > 0 || e->failover.n > 0))
		c->error = xstrdup("the service has an external SNI");
}

/* Follows redirects, applies the default subset, and returns as above. */
static const struct config_entry *
resolve(struct chain *c, struct resolver_target *t)
{
	const struct config_entry *e = follow_redirects(c, t);

	if (c->consul_default != NULL && c->error == NULL && e != NULL)
		check_external(c, e);
	if (c->error != NULL)
		return NULL;
	if (!str_empty(t->subset) &&
	    (e == NULL || !resolver_has_subset(e, t->subset))) {
		c->error = error_format("service \"%s\" does not have a subset "
		    "named \"%s\"", t->service, t->subset);
		return NULL;
	}
	if (e != NULL)
		t->subset = str_or(t->subset, str_or(e->default_subset, ""));
	return e;
}

char *
store_resolve(const struct store *s, struct resolver_target *t,
    const struct config_entry **resolver)
{
	struct chain c = { .s = s, .name = t->service };

	*resolver = resolve(&c, t);
	if (c.error == NULL && *resolver == NULL &&
	    store_config(s, KIND_RESOLVER, t->service) != NULL)
		c.error = error_format("service \"%s\" is redirected to a "
		    "peer, and disco has no peers", t->service);
	free(c.protocol);
	return c.error;
}

static void
walk_targets(struct chain *c, struct resolver_target from,
    const struct bytes *targets)
{
	struct json		*list = any_to_tree(targets);
	const struct json	*item = list != NULL ? list->child : NULL;
	struct resolver_target	 t;

	for (; item != NULL; item = item->next) {
		t = resolver_retarget(from, json_text(item, "Service"),
		    json_text(item, "ServiceSubset"), NULL);
		if (*json_text(item, "Peer") == '\0')
			(void)resolve(c, &t);
	}
	json_free(list);
}

static void
walk_resolver(struct chain *c, struct resolver_target t)
{
	const struct config_entry	*e = resolve(c, &t);
	const struct entry_failover	*f;

	if (e == NULL || (f = resolver_failover(e, t.subset)) == NULL)
		return;
	if (c->consul_default != NULL && f->targets.n > 0)
		walk_targets(c, t, &f->targets);
	t = resolver_retarget(t, f->service, f->subset, NULL);
	(void)resolve(c, &t);
}

static struct resolver_target
target_of(const char *service, const char *subset)
{
	/* Consul validates with this datacenter, whatever its own is called. */
	return (struct resolver_target){
		str_or(service, ""), str_or(subset, ""), "dc1"
	};
}

/* Returns false if the splitter is already being walked. */
static bool
enter_splitter(struct chain *c, const char *name)
{
	struct wbuf	w;
	size_t		i = 0;

	while (i < c->depth && strcasecmp(c->splitters[i], name) != 0)
		i++;
	if (i == c->depth && c->depth < DEPTH_MAX) {
		c->splitters[c->depth++] = name;
		return true;
	}
	wb_init(&w, 0);
	wb_str(&w, "detected circular reference: [");
	for (i = 0; i < c->depth; i++)
		wb_printf(&w, "splitter:%s.default -> ", c->splitters[i]);
	wb_printf(&w, "splitter:%s.default]", name);
	c->error = wb_detach_str(&w);
	return false;
}

static void
walk_service(struct chain *c, struct resolver_target t)
{
	const struct config_entry *e = !str_empty(t.subset) ? NULL :
	    store_config(c->s, KIND_SPLITTER, t.service);

	if (e == NULL) {
		walk_resolver(c, t);
		return;
	}
	if (!step(c) || !enter_splitter(c, t.service))
		return;
	c->needs_http = true;
	for (size_t i = 0; i < e->splits.n && c->error == NULL; i++) {
		const struct entry_split *split = &e->splits.item[i];
		struct resolver_target next = target_of(str_or(split->service,
		    t.service), split->subset);

		if (strcmp(next.service, t.service) == 0)
			walk_resolver(c, next);
		else
			walk_service(c, next);
	}
	c->depth--;
}

/* Returns the chain's error.  Otherwise *protocol is set, and to be freed. */
static char *
walk_chain(const struct store *s, const char *name, const char *consul_default,
    char **protocol)
{
	const struct config_entry	*e = store_config(s, KIND_ROUTER, name);
	const struct entry_destination	*to;
	struct chain			 c = {
		.s = s, .name = str_or(name, ""),
		.consul_default = consul_default
	};

	if (e != NULL) {
		c.needs_http = true;
		record_protocol(&c, c.name);
		for (size_t i = 0; i < e->routes.n; i++)
			if ((to = e->routes.item[i].to) != NULL)
				walk_service(&c, target_of(str_or(to->service,
				    name), to->subset));
	}
	walk_service(&c, target_of(name, NULL));
	if (c.protocol == NULL)
		c.protocol = xstrdup("tcp");
	if (c.error == NULL && c.needs_http && !config_is_http(c.protocol))
		c.error = error_format("discovery chain \"%s\" uses a protocol "
		    "\"%s\" that does not permit advanced routing or splitting "
		    "behavior", c.name, c.protocol);
	*protocol = c.protocol;
	return c.error;
}

char *
config_consul_protocol(const struct store *s, const char *service,
    const char *default_protocol)
{
	char *protocol, *error;

	error = walk_chain(s, service, default_protocol, &protocol);
	if (error != NULL)
		str_set(&protocol, NULL);
	free(error);
	return protocol;
}

/* wanted is the protocol that the service must have, or NULL for any. */
static char *
chain_error(const struct store *s, const char *name, const char *wanted)
{
	char *protocol, *error = walk_chain(s, name, NULL, &protocol);

	if (error == NULL && wanted != NULL &&
	    strcasecmp(protocol, wanted) != 0)
		error = error_format("service \"%s\" has protocol \"%s\", "
		    "which does not match defined listener protocol \"%s\"",
		    str_or(name, ""), protocol, wanted);
	free(protocol);
	return error;
}

static char *
ingress_error(const struct store *s, const struct config_entry *e)
{
	char *error = NULL;

	if (store_config(s, KIND_TERMINATING, e->name) != NULL)
		return error_format("cannot create a \"" KIND_TERMINATING "\" "
		    "config entry with name \"%s\", a \"" KIND_INGRESS "\" "
		    "config entry with that name already exists",
		    str_or(e->name, ""));
	for (size_t i = 0; i < e->listeners.n; i++) {
		const struct entry_listener *l = &e->listeners.item[i];

		for (size_t k = 0; k < l->services.n && error == NULL; k++) {
			const char *name = str_or(l->services.item[k].name, "");

			if (strcmp(name, "*") != 0)
				error = chain_error(s, name,
				    str_or(l->protocol, "tcp"));
		}
	}
	return error;
}

static char *
intentions_error(const struct store *s, const struct config_entry *e)
{
	char	*protocol, *error;
	size_t	 i = 0;

	while (i < e->sources.n && e->sources.item[i].permissions.n == 0)
		i++;
	if (i == e->sources.n)
		return NULL;
	error = walk_chain(s, e->name, NULL, &protocol);
	if (error == NULL && !config_is_http(protocol))
		error = error_format("service \"%s\" has protocol \"%s\", "
		    "which is incompatible with L7 intentions permissions",
		    str_or(e->name, ""), protocol);
	free(protocol);
	return error;
}

static char *
entry_error(const struct store *s, const struct config_entry *e)
{
	if (config_is(e, KIND_INTENTIONS))
		return intentions_error(s, e);
	if (config_is(e, KIND_INGRESS))
		return ingress_error(s, e);
	if (config_is(e, KIND_ROUTER) || config_is(e, KIND_SPLITTER) ||
	    config_is(e, KIND_RESOLVER))
		return chain_error(s, e->name, NULL);
	return NULL;
}

static bool
has_entry(const struct store *s, const char *kind, const char *name)
{
	const struct config_entry *e = store_config(s, kind, name);

	return e != NULL && str_equal(e->name, name);
}

/* A service's router, splitter and resolver all lead to the same chain. */
static bool
repeats_chain(const struct store *s, const struct config_entry *e)
{
	bool resolver = config_is(e, KIND_RESOLVER);

	return (resolver && has_entry(s, KIND_SPLITTER, e->name)) ||
	    ((resolver || config_is(e, KIND_SPLITTER)) &&
	    has_entry(s, KIND_ROUTER, e->name));
}

/* The kinds that have rules, in the order in which their errors are found. */
static const char *const dependent[] = {
	KIND_ROUTER, KIND_SPLITTER, KIND_RESOLVER, KIND_INGRESS, KIND_INTENTIONS
};

static char *
table_error(const struct store *s)
{
	const struct config_entry	*e;
	char				*error = NULL;

	for (size_t i = 0; i < NELEM(dependent); i++)
		for (e = NULL; error == NULL &&
		    (e = store_config_next(s, dependent[i], e)) != NULL; )
			if (!repeats_chain(s, e))
				error = entry_error(s, e);
	return error;
}

static char *
dependents_error(const struct store *s, const char *name)
{
	const struct config_entry	*e;
	char				*error = NULL;
	size_t				 n;
	const char			**names;

	names = config_dependents(s, name, &n);
	for (size_t i = 0; i < NELEM(dependent); i++)
		for (size_t k = 0; k < n && error == NULL; k++) {
			e = store_config(s, dependent[i], names[k]);
			if (e != NULL && !repeats_chain(s, e))
				error = entry_error(s, e);
		}
	free(names);
	return error;
}

char *
config_graph_error(const struct store *s, const struct config_entry *changed)
{
	const struct config_entry	*e;
	char				*error = NULL;

	if (changed == NULL)
		return table_error(s);
	if ((e = store_config(s, changed->kind, changed->name)) != NULL)
		error = entry_error(s, e);
	/* No other entry depends on intentions. */
	if (error != NULL || config_is(changed, KIND_INTENTIONS))
		return error;
	if (config_is(changed, KIND_PROXY_DEFAULTS))
		return table_error(s);
	return dependents_error(s, str_or(changed->name, ""));
}
