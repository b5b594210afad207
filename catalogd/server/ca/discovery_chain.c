/*
 * DiscoveryChain.Get for a service that has no router, splitter or resolver.
 * Its chain is one default resolver with one target.  disco does not compile
 * other chains, because its proxy would not follow them.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/server/ca/ca_int.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/config_entry.h"
#include "catalogd/store/store_config.h"
#include "common/base/duration.h"
#include "common/types/chain.h"

#define CONNECT_TIMEOUT_NS	(5 * NS_PER_S)

/* Returns the kind of an entry that shapes the service's chain, or NULL. */
static const char *
routing_kind(const struct store *store, const char *service)
{
	static const char *const kinds[] = {
		KIND_ROUTER, KIND_SPLITTER, KIND_RESOLVER
	};

	for (size_t i = 0; i < NELEM(kinds); i++)
		if (store_config(store, kinds[i], service) != NULL)
			return kinds[i];
	return NULL;
}

/* Applies an override, and records it in *used if it makes a difference. */
static void
override(char **value, char *wanted, char **used)
{
	if (str_empty(wanted) || strcmp(str_or(*value, ""), wanted) == 0)
		return;
	str_set(value, wanted);
	*used = wanted;
}

static void
add_target(const struct server *srv, const struct chain_request *q,
    const char *trust_domain, struct chain *chain, struct chain_overrides *used)
{
	struct chain_target_pair	*pair = VEC_ADD(&chain->targets);
	struct chain_target		*target = &pair->val;
	const struct config_entry	*own, *global;

	own = store_config(srv->store, KIND_SERVICE_DEFAULTS, q->name);
	global = store_config(srv->store, KIND_PROXY_DEFAULTS,
	    PROXY_DEFAULTS_NAME);
	xasprintf(&pair->key, "%s.%s.%s", q->name, chain->ns,
	    chain->datacenter);
	target->id = xstrdup(pair->key);
	target->service = xstrdup(q->name);
	target->ns = xstrdup(chain->ns);
	target->datacenter = xstrdup(chain->datacenter);
	xasprintf(&target->name, "%s.internal.%s", target->id, trust_domain);
	target->external = own != NULL && !str_empty(own->external_sni);
	target->sni = xstrdup(target->external ? own->external_sni :
	    target->name);
	if (target->external ||
	    strcmp(chain->datacenter, srv->agent.datacenter) == 0)
		return;
	if (own != NULL && !str_empty(own->gateway.mode))
		str_set(&target->gateway.mode, own->gateway.mode);
	else if (global != NULL)
		str_set(&target->gateway.mode, global->gateway.mode);
	override(&target->gateway.mode, q->gateway.mode, &used->gateway.mode);
}

static void
add_resolver(const struct chain_request *q, struct chain *chain,
    struct chain_overrides *used)
{
	struct chain_node_pair	*pair = VEC_ADD(&chain->nodes);
	struct chain_resolver	*resolver = xcalloc(1, sizeof(*resolver));

	resolver->is_default = true;
	resolver->target = xstrdup(chain->targets.item[0].key);
	resolver->timeout = CONNECT_TIMEOUT_NS;
	if (q->timeout > 0 && q->timeout != resolver->timeout)
		resolver->timeout = used->timeout = q->timeout;
	xasprintf(&pair->key, "resolver:%s", resolver->target);
	pair->val.type = xstrdup("resolver");
	pair->val.name = xstrdup(resolver->target);
	pair->val.resolver = resolver;
	chain->start = xstrdup(pair->key);
}

/* Proxies keep chains apart by this hash, whose value has no meaning. */
static void
set_hash(struct chain *chain, const struct chain_overrides *used)
{
	struct wbuf w;

	if (used->gateway.mode == NULL && used->protocol == NULL &&
	    used->timeout == 0)
		return;
	wb_init(&w, 0);
	schema_encode(&chain_overrides_schema, used, &w);
	xasprintf(&chain->hash, "%08x", (uint32_t)hash_bytes(w.p, w.len, 0));
	wb_free(&w);
}

static void
compile(const struct server *srv, const struct chain_request *q,
    const char *trust_domain, struct chain *chain)
{
	struct chain_overrides used = { 0 };	/* borrows from the request */

	chain->service = xstrdup(q->name);
	chain->ns = xstrdup("default");
	chain->datacenter = xstrdup(str_or(q->compile_dc,
	    srv->agent.datacenter));
	chain->protocol = store_service_protocol(srv->store, q->name);
	if (chain->protocol == NULL)
		chain->protocol = xstrdup("tcp");
	override(&chain->protocol, q->protocol, &used.protocol);
	add_target(srv, q, trust_domain, chain, &used);
	add_resolver(q, chain, &used);
	set_hash(chain, &used);
}

static void
discovery_chain_get_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct chain_request	*q = req;
	struct chain_response		 response = { 0 };
	struct ca_tables		 ca;
	const char			*kind;
	char				*trust_domain;

	store_ca(srv->store, &ca);
	if (str_empty(q->name))
		reply_error(r, "Must provide service name");
	else if ((kind = routing_kind(srv->store, q->name)) != NULL)
		reply_error(r, "cannot compile the discovery chain of %s: it "
		    "has a %s entry, and disco does not route by those",
		    q->name, kind);
	else if (ca.config == NULL || str_empty(ca.config->cluster))
		reply_error(r, "cannot compile the discovery chain of %s: the "
		    "leader has not created the CA yet", q->name);
	else {
		xasprintf(&trust_domain, "%s" CA_DOMAIN_END,
		    ca.config->cluster);
		compile(srv, q, trust_domain, &response.chain);
		META_PUT(&response, meta);
		reply_schema(r, &chain_response_schema, &response);
		schema_clear(&chain_schema, &response.chain);
		free(trust_domain);
	}
	schema_clear(&ca_tables_schema, &ca);
}

static void
discovery_chain_get_depends(struct server *srv, const void *req,
    struct depends *d)
{
	const struct chain_request *q = req;

	d->index = store_config_index(srv->store);
	if (d->index < store_ca_index(srv->store))
		d->index = store_ca_index(srv->store);
	depends_on(d, WATCH_CONFIG_NAME, str_or(q->name, ""));
	depends_on(d, WATCH_CONFIG_KIND, KIND_PROXY_DEFAULTS);
	depends_on(d, WATCH_CA_ROOTS, "");
}

static bool
judge_chain(struct server *srv, const struct acl *acl, const void *req,
    struct reply *r)
{
	const struct chain_request *q = req;

	return config_may(srv, acl, ACL_SERVICE, MAY_READ,
	    KIND_SERVICE_DEFAULTS, q->name, r);
}

READ_METHOD(discovery_chain_get, .enter = ca_enter, .judge = judge_chain)
