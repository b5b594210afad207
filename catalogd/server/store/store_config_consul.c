/*
 * Consul's rules between configuration entries, by which an import repeats its
 * verdict on each write in its log.  They are those of versions 1.8 to 1.16.
 *
 * Unlike disco, Consul looks only at the entries that name the changed service
 * directly, and at all intentions.  So a write can break a longer chain, and
 * that chain then causes later writes to be refused.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/store/store_config_i.h"
#include "catalogd/server/store/store_resolver.h"
#include "common/base/util.h"
#include "common/codec/json.h"
#include "common/schema/walk.h"

#define KIND_JWT_PROVIDER	"jwt-provider"

/* The review of one write, which is already in the table. */
struct review {
	const struct store		*store;
	const struct config_entry	*changed;
	const char			*default_protocol;
	bool				*intentions_valid;
};

/* ---- the rules of one entry ---- */

static bool
chain_compiles(const struct review *r, const char *service)
{
	char	*protocol = config_consul_protocol(r->store, service,
		    r->default_protocol);
	bool	 compiles = protocol != NULL;

	free(protocol);
	return compiles;
}

/* An existing TCP listener tolerates any protocol, but no HTTP routing. */
static bool
listener_fits(const struct review *r, const char *wanted, const char *service)
{
	char	*protocol = config_consul_protocol(r->store, service,
		    r->default_protocol);
	bool	 tolerant, fits;

	tolerant = strcmp(wanted, "tcp") == 0 &&
	    !config_is(r->changed, KIND_INGRESS) &&
	    store_config(r->store, KIND_ROUTER, service) == NULL &&
	    store_config(r->store, KIND_SPLITTER, service) == NULL;
	fits = protocol != NULL &&
	    (tolerant || strcasecmp(protocol, wanted) == 0);
	free(protocol);
	return fits;
}

static bool
ingress_is_valid(const struct review *r, const struct config_entry *e)
{
	for (size_t i = 0; i < e->listeners.n; i++) {
		const struct entry_listener *l = &e->listeners.item[i];

		for (size_t k = 0; k < l->services.n; k++) {
			const char *name = l->services.item[k].name;

			if (!str_equal(name, "*") &&
			    !listener_fits(r, str_or(l->protocol, "tcp"), name))
				return false;
		}
	}
	return true;
}

static enum consul_verdict
review_intentions(const struct review *r, const struct config_entry *e)
{
	char	*protocol = config_consul_protocol(r->store, e->name,
		    r->default_protocol);
	bool	 http;

	if (protocol == NULL)
		return CONSUL_REFUSES;
	http = config_is_http(protocol);
	free(protocol);
	for (size_t i = 0; i < e->sources.n && !http; i++)
		if (e->sources.item[i].permissions.n > 0)
			return CONSUL_NEEDS_HTTP;
	return CONSUL_ACCEPTS;
}

/* Returns true if a JWT rule names a provider that has no entry. */
static bool
rule_lacks_provider(const struct store *s, const struct bytes *rule)
{
	struct json		*tree = rule->n > 0 ? any_to_tree(rule) : NULL;
	const struct json	*list = json_get(tree, "Providers");
	const struct json	*item = list != NULL ? list->child : NULL;
	bool			 lacks = false;

	for (; item != NULL && !lacks; item = item->next)
		lacks = store_config(s, KIND_JWT_PROVIDER,
		    json_text(item, "Name")) == NULL;
	json_free(tree);
	return lacks;
}

static bool
lacks_provider(const struct store *s, const struct config_entry *e)
{
	for (size_t i = 0; i < e->sources.n; i++) {
		const struct entry_source *source = &e->sources.item[i];

		for (size_t k = 0; k < source->permissions.n; k++)
			if (rule_lacks_provider(s,
			    &source->permissions.item[k].jwt))
				return true;
	}
	return rule_lacks_provider(s, &e->jwt);
}

/* Returns true if the mesh entry or another gateway rules the write out. */
static bool
is_forbidden(const struct store *s, const struct config_entry *old,
    const struct config_entry *e)
{
	const struct config_entry *mesh = store_config(s, KIND_MESH, KIND_MESH);

	if (config_is(e, KIND_INGRESS))
		return store_config(s, KIND_TERMINATING, e->name) != NULL;
	if (config_is(e, KIND_TERMINATING))
		return store_config(s, KIND_INGRESS, e->name) != NULL;
	return str_equal(e->tls_mode, "permissive") &&
	    (old == NULL || !str_equal(old->tls_mode, e->tls_mode)) &&
	    (mesh == NULL || !mesh->permissive);
}

/* ---- the entries that a write affects ---- */

static bool
has_target(const struct entry_failover *f, const char *service)
{
	struct json		*list = f->targets.n > 0 ?
				    any_to_tree(&f->targets) : NULL;
	const struct json	*item = list != NULL ? list->child : NULL;
	bool			 found = false;

	for (; item != NULL && !found; item = item->next)
		found = *json_text(item, "Peer") == '\0' &&
		    strcmp(json_text(item, "Service"), service) == 0;
	json_free(list);
	return found;
}

static bool
is_affected(const struct review *r, const struct config_entry *e)
{
	const char *service = str_or(r->changed->name, "");

	if (config_is(r->changed, KIND_PROXY_DEFAULTS) ||
	    config_refers_to(e, service))
		return true;
	for (size_t i = 0; i < e->failover.n; i++)
		if (has_target(&e->failover.item[i].val, service))
			return true;
	return false;
}

/* Sets *shared if the chain of another service can have changed. */
static bool
referrers_stay_valid(const struct review *r, bool *shared)
{
	static const char *const	 parts[] = {
		KIND_ROUTER, KIND_SPLITTER, KIND_RESOLVER
	};
	const struct config_entry	*e = NULL;

	while ((e = store_config_next(r->store, KIND_INGRESS, e)) != NULL)
		if (is_affected(r, e) && !ingress_is_valid(r, e))
			return false;
	for (size_t i = 0; i < NELEM(parts); i++)
		while ((e = store_config_next(r->store, parts[i], e)) != NULL) {
			if (!is_affected(r, e))
				continue;
			if (!chain_compiles(r, e->name))
				return false;
			*shared |= !str_equal(e->name, r->changed->name);
		}
	return true;
}

static bool
intentions_stay_valid(const struct review *r, const struct config_entry *e)
{
	if (e == NULL || ((const struct config_row *)e)->from_1_8)
		return true;
	if (config_is(r->changed, KIND_JWT_PROVIDER) && store_config(r->store,
	    KIND_JWT_PROVIDER, r->changed->name) == NULL &&
	    lacks_provider(r->store, e))
		return false;
	return review_intentions(r, e) == CONSUL_ACCEPTS;
}

static bool
others_stay_valid(const struct review *r)
{
	const struct config_entry	*e = NULL;
	bool				 global, shared;

	if (config_is(r->changed, KIND_MESH) ||
	    config_is(r->changed, "exported-services"))
		return true;
	global = config_is(r->changed, KIND_PROXY_DEFAULTS);
	shared = global || config_is(r->changed, KIND_JWT_PROVIDER);
	if (!chain_compiles(r, r->changed->name) ||
	    !referrers_stay_valid(r, &shared))
		return false;
	if (!shared && *r->intentions_valid)
		return intentions_stay_valid(r, store_config(r->store,
		    KIND_INTENTIONS, r->changed->name));
	while ((e = store_config_next(r->store, KIND_INTENTIONS, e)) != NULL)
		if (!intentions_stay_valid(r, e))
			return false;
	/* proxy-defaults may have been reviewed with the wrong protocol. */
	*r->intentions_valid = !global;
	return true;
}

static enum consul_verdict
review_write(const struct review *r, const struct config_entry *e)
{
	bool valid;

	if (config_is(r->changed, KIND_INTENTIONS))
		return e == NULL ? CONSUL_ACCEPTS : review_intentions(r, e);
	if (config_is(r->changed, KIND_INGRESS))
		valid = e == NULL || ingress_is_valid(r, e);
	else
		valid = others_stay_valid(r);
	return valid ? CONSUL_ACCEPTS : CONSUL_REFUSES;
}

enum consul_verdict
config_consul_verdict(const struct store *s, const struct config_entry *old,
    const struct config_entry *e, bool *intentions_valid)
{
	struct review		 r = {
		.store = s, .changed = e != NULL ? e : old
	};
	enum consul_verdict	 verdict;
	char			*protocol;

	if (e != NULL && (is_forbidden(s, old, e) || lacks_provider(s, e)))
		return CONSUL_REFUSES;
	r.intentions_valid = intentions_valid;
	protocol = store_default_protocol(s);
	r.default_protocol = str_or(protocol, "tcp");
	/* A version that has this field relies on it, even if it is empty. */
	if (e != NULL && config_is(e, KIND_PROXY_DEFAULTS) &&
	    e->protocol != NULL)
		r.default_protocol = str_or(e->protocol, "tcp");
	verdict = review_write(&r, e);
	free(protocol);
	return verdict;
}
