/*
 * DiscoveryChain.Get.  A chain is one resolver with its target and those of its
 * failover, or a splitter with several such resolvers.  disco compiles no
 * router.  It follows the catch-all route, but only if the caller asks for it.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/server/ca/ca_int.h"
#include "catalogd/server/core/authz.h"
#include "catalogd/server/core/blocking.h"
#include "catalogd/server/core/method.h"
#include "catalogd/server/core/state.h"
#include "catalogd/server/rpc/config_entry.h"
#include "catalogd/server/store/store_splits.h"
#include "common/base/duration.h"
#include "common/codec/go_hash.h"
#include "common/entries/config_validate.h"
#include "common/schema/walk.h"
#include "common/types/chain.h"
#include "common/types/errors.h"

#define CONNECT_TIMEOUT_NS	(5 * NS_PER_S)
#define FAILOVER_MAX		256	/* targets */

/*
 * Each target has a copy of its filter and names, and each upstream of a
 * sidecar reads a chain.  The targets in other services have a separate budget,
 * so that their entries cannot make the chain fail.  A failover target gets an
 * equal share of that budget, so that it cannot displace the others.
 */
#define OWN_BYTES_MAX		(48u << 10)
#define FOREIGN_BYTES_MAX	(32u << 10)
#define SHARES_MAX		16	/* the targets that a sidecar uses */
#define TARGET_FIXED_BYTES	256	/* field names and the trust domain */
#define TARGET_ID_COPIES	6

struct compiler {
	const struct server		*srv;
	const struct chain_request	*q;
	const char			*trust_domain;
	struct chain			*chain;
	struct chain_overrides		 used;	/* borrows from the request */
	size_t				 own_bytes, foreign_bytes;
	size_t				 share_bytes;
	size_t				 nsplits;	/* 0: no splitter */
};

/* Stops counting where no budget would suffice. */
static size_t
text_bytes(const char *text)
{
	return strnlen(str_or(text, ""), OWN_BYTES_MAX + 1);
}

static bool
is_too_large(const struct compiler *c)
{
	return c->own_bytes > OWN_BYTES_MAX ||
	    c->foreign_bytes > FOREIGN_BYTES_MAX;
}

static bool
is_own(const struct compiler *c, const struct resolver_target *t)
{
	return strcasecmp(t->service, c->q->name) == 0;
}

/* Returns the subset of a target, or NULL.  The resolver can be NULL. */
static const struct entry_subset *
subset_of(const struct config_entry *resolver, const char *name)
{
	for (size_t i = 0; resolver != NULL && i < resolver->subsets.n; i++)
		if (strcmp(resolver->subsets.item[i].key, name) == 0)
			return &resolver->subsets.item[i].val;
	return NULL;
}

static size_t
name_bytes(const struct resolver_target *t)
{
	return TARGET_FIXED_BYTES + TARGET_ID_COPIES * (text_bytes(t->service) +
	    text_bytes(t->subset) + text_bytes(t->datacenter));
}

/* Estimates what a resolved target adds to the response, without a copy. */
static size_t
target_bytes(const struct compiler *c, const struct resolver_target *t,
    const struct config_entry *resolver)
{
	const struct entry_subset	*subset;
	const struct config_entry	*e;
	size_t				 bytes = name_bytes(t);

	if ((subset = subset_of(resolver, t->subset)) != NULL)
		bytes += text_bytes(subset->filter);
	e = store_config(c->srv->store, KIND_SERVICE_DEFAULTS, t->service);
	if (e != NULL)
		bytes += text_bytes(e->external_sni) +
		    text_bytes(e->gateway.mode);
	return bytes + text_bytes(c->q->gateway.mode);
}

/* Routers and splitters do not apply if the caller overrides HTTP. */
static bool
is_routed(const struct chain_request *q)
{
	return str_empty(q->protocol) || config_is_http(q->protocol);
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
describe_target(struct compiler *c, struct chain_target *target,
    const struct config_entry *resolver)
{
	const struct store		*store = c->srv->store;
	const struct config_entry	*own, *global;
	const struct entry_subset	*subset;

	own = store_config(store, KIND_SERVICE_DEFAULTS, target->service);
	global = store_config(store, KIND_PROXY_DEFAULTS, PROXY_DEFAULTS_NAME);
	if ((subset = subset_of(resolver, target->subset)) != NULL) {
		str_set(&target->selection.filter, subset->filter);
		target->selection.only_passing = subset->only_passing;
	}
	xasprintf(&target->name, "%s.internal.%s", target->id, c->trust_domain);
	target->external = own != NULL && !str_empty(own->external_sni);
	target->sni = xstrdup(target->external ? own->external_sni :
	    target->name);
	if (target->external ||
	    strcmp(target->datacenter, c->srv->agent.datacenter) == 0)
		return;
	if (own != NULL && !str_empty(own->gateway.mode))
		str_set(&target->gateway.mode, own->gateway.mode);
	else if (global != NULL)
		str_set(&target->gateway.mode, global->gateway.mode);
	override(&target->gateway.mode, c->q->gateway.mode,
	    &c->used.gateway.mode);
}

/* Adds a resolved target unless the chain has it.  Returns its ID, borrowed. */
static const char *
add_target(struct compiler *c, const struct resolver_target *t,
    const struct config_entry *resolver)
{
	struct chain_target_map		*all = &c->chain->targets;
	struct chain_target_pair	*pair;
	struct chain_target		 target = {
		.service = xstrdup(t->service), .subset = xstrdup(t->subset),
		.ns = xstrdup("default"), .datacenter = xstrdup(t->datacenter)
	};

	target.id = chain_target_id(&target, false);
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->item[i].key, target.id) == 0) {
			schema_clear(&chain_target_schema, &target);
			return all->item[i].key;
		}
	describe_target(c, &target, resolver);
	pair = VEC_ADD(all);
	pair->key = xstrdup(target.id);
	pair->val = target;
	return pair->key;
}

static size_t
share_of(size_t n)
{
	return FOREIGN_BYTES_MAX /
	    (n > SHARES_MAX ? SHARES_MAX : n > 0 ? n : 1);
}

static bool
fits_share(const struct compiler *c, size_t bytes)
{
	return bytes <= c->share_bytes &&
	    c->foreign_bytes + bytes <= FOREIGN_BYTES_MAX;
}

/*
 * A target that cannot be resolved is left out, so that the others still work.
 * A secondary datacenter can have one while it replicates entries.  A target in
 * another service, or behind a splitter, is also left out if it exceeds its
 * share.
 */
static void
add_failover(struct compiler *c, struct chain_resolver *node,
    const struct resolver_target *from, struct resolver_target to)
{
	const struct config_entry	*resolver;
	char				*error;
	bool				 own;
	size_t				 bytes;

	own = c->nsplits == 0 && is_own(c, from) && is_own(c, &to);
	if (is_too_large(c) || (!own && !fits_share(c, name_bytes(&to))) ||
	    resolver_same_target(from, &to))
		return;
	if ((error = store_resolve(c->srv->store, &to, &resolver)) != NULL) {
		free(error);
		return;
	}
	bytes = target_bytes(c, &to, resolver);
	if (!own && !fits_share(c, bytes))
		return;
	*(own ? &c->own_bytes : &c->foreign_bytes) += bytes;
	if (is_too_large(c))
		return;
	if (node->failover == NULL)
		node->failover = xcalloc(1, sizeof(*node->failover));
	strs_add(&node->failover->targets, add_target(c, &to, resolver));
}

/* Returns the failover's Targets, which the caller frees, or NULL. */
static struct json *
parse_targets(struct compiler *c, const struct resolver_target *from,
    const struct entry_failover *f)
{
	if (f->targets.n <= OWN_BYTES_MAX)
		return any_to_tree(&f->targets);
	if (c->nsplits == 0 && is_own(c, from))
		c->own_bytes += f->targets.n;
	return NULL;
}

/* Returns false for a target in a peer or in another partition. */
static bool
target_is_local(const struct json *target)
{
	return *json_text(target, "Peer") == '\0' && strcmp("default",
	    str_or(json_text(target, "Partition"), "default")) == 0;
}

/* The failover of a failover target does not apply. */
static void
add_failovers(struct compiler *c, struct chain_resolver *node,
    const struct resolver_target *from, const struct entry_failover *f)
{
	struct json		*list = parse_targets(c, from, f);
	const struct json	*item = list != NULL ? list->child : NULL;
	size_t			 n = f->datacenters.n;

	for (const struct json *j = item; j != NULL; j = j->next)
		n++;
	c->share_bytes = share_of(n);
	if (item == NULL && f->datacenters.n == 0)
		add_failover(c, node, from, resolver_retarget(*from, f->service,
		    f->subset, NULL));
	for (n = 0; n < f->datacenters.n && n < FAILOVER_MAX; n++)
		add_failover(c, node, from, resolver_retarget(*from, f->service,
		    f->subset, f->datacenters.item[n]));
	for (; item != NULL && n < FAILOVER_MAX; item = item->next, n++)
		if (target_is_local(item))
			add_failover(c, node, from, resolver_retarget(*from,
			    json_text(item, "Service"),
			    json_text(item, "ServiceSubset"),
			    json_text(item, "Datacenter")));
	json_free(list);
}

static bool
is_default(const struct config_entry *e)
{
	return e == NULL || (e->subsets.n == 0 && e->redirect == NULL &&
	    e->failover.n == 0 && e->connect_timeout == 0);
}

/* Adds a node, and returns it.  It moves when the next one is added. */
static struct chain_node_pair *
add_node(struct compiler *c, const char *type, const char *name)
{
	struct chain_node_pair *pair = VEC_ADD(&c->chain->nodes);

	xasprintf(&pair->key, "%s:%s", type, name);
	pair->val.type = xstrdup(type);
	pair->val.name = xstrdup(name);
	return pair;
}

/* Adds a resolver unless the chain has it.  Returns its key, borrowed. */
static const char *
add_resolver(struct compiler *c, const struct resolver_target *t,
    const struct config_entry *e)
{
	const char			*id = add_target(c, t, e);
	struct chain_node_pair		*pair;
	struct chain_resolver		*node;
	const struct entry_failover	*failover;

	for (size_t i = 0; i < c->chain->nodes.n; i++)
		if (str_equal(c->chain->nodes.item[i].val.name, id))
			return c->chain->nodes.item[i].key;
	node = xcalloc(1, sizeof(*node));
	node->is_default = is_default(e);
	node->target = xstrdup(id);
	node->timeout = e != NULL && e->connect_timeout > 0 ?
	    e->connect_timeout : CONNECT_TIMEOUT_NS;
	if (c->q->timeout > 0 && c->q->timeout != node->timeout)
		node->timeout = c->used.timeout = c->q->timeout;
	if (e != NULL && (failover = resolver_failover(e, t->subset)) != NULL)
		add_failovers(c, node, t, failover);
	pair = add_node(c, "resolver", id);
	pair->val.resolver = node;
	return pair->key;
}

/*
 * Resolves a split and counts its bytes.  Returns false if it is to be left out
 * for the reasons of add_failover(), so that the others get its connections.
 */
static bool
admit_split(struct compiler *c, struct resolver_target *t,
    const struct config_entry **resolver)
{
	char	*error = store_resolve(c->srv->store, t, resolver);
	size_t	 bytes;

	if (error != NULL) {
		free(error);
		return false;
	}
	bytes = target_bytes(c, t, *resolver) + name_bytes(t);
	if (is_own(c, t) ? c->own_bytes + bytes > OWN_BYTES_MAX :
	    !fits_share(c, bytes))
		return false;
	*(is_own(c, t) ? &c->own_bytes : &c->foreign_bytes) += bytes;
	return true;
}

/* Failover gets the bytes that the splits leave.  Returns as compile() does. */
static char *
add_splitter(struct compiler *c, struct splits *all)
{
	const struct config_entry	*resolvers[SPLITS_MAX];
	struct chain_split_vec		 list = { 0 };
	struct chain_node_pair		*pair;
	struct chain_split		*split;

	c->share_bytes = share_of(all->n);
	for (size_t i = 0; i < all->n; i++)
		if (admit_split(c, &all->item[i].to, &resolvers[c->nsplits]))
			all->item[c->nsplits++] = all->item[i];
	if (c->nsplits == 0)
		return xstrdup("none of its splits can be resolved");
	for (size_t i = 0; i < c->nsplits; i++) {
		split = VEC_ADD(&list);
		split->weight = all->item[i].weight;
		split->next = xstrdup(add_resolver(c, &all->item[i].to,
		    resolvers[i]));
	}
	pair = add_node(c, "splitter", c->q->name);
	pair->val.splits = list;
	c->chain->start = xstrdup(pair->key);
	return NULL;
}

/* Returns as compile() does. */
static char *
add_only_resolver(struct compiler *c, struct resolver_target *t)
{
	const struct config_entry	*resolver;
	char				*error;

	if ((error = store_resolve(c->srv->store, t, &resolver)) != NULL)
		return error;
	*(is_own(c, t) ? &c->own_bytes : &c->foreign_bytes) +=
	    target_bytes(c, t, resolver);
	if (!is_too_large(c))
		c->chain->start = xstrdup(add_resolver(c, t, resolver));
	return NULL;
}

/* Proxies keep chains apart by this hash, which is the same as Consul's. */
static void
set_hash(struct chain *chain, const struct chain_overrides *used)
{
	uint64_t gateway, h;

	if (used->gateway.mode == NULL && used->protocol == NULL &&
	    used->timeout == 0)
		return;
	gateway = gh_str("MeshGatewayConfig") ^
	    gh_field("Mode", gh_str(used->gateway.mode));
	h = gh_str("") ^ gh_field("OverrideMeshGateway", gateway) ^
	    gh_field("OverrideProtocol", gh_str(used->protocol)) ^
	    gh_field("OverrideConnectTimeout", gh_int(used->timeout));
	while (h > UINT32_MAX)
		h >>= 4;
	xasprintf(&chain->hash, "%08x", (uint32_t)h);
}

static void
count_defaults(struct compiler *c, const struct config_entry *defaults)
{
	if (defaults == NULL)
		return;
	c->own_bytes += text_bytes(defaults->protocol);
	for (size_t i = 0; i < defaults->meta.n; i++)
		c->own_bytes += text_bytes(defaults->meta.item[i].key) +
		    text_bytes(defaults->meta.item[i].val);
}

static char *
size_error(const struct compiler *c)
{
	if (c->own_bytes > OWN_BYTES_MAX)
		return error_format("it is larger than %u bytes; use fewer "
		    "failover targets, or a shorter Filter, ExternalSNI or "
		    "Meta", OWN_BYTES_MAX);
	return error_format("the target of its redirect is larger than %u "
	    "bytes; shorten that service's Filter or ExternalSNI",
	    FOREIGN_BYTES_MAX);
}

/* Returns NULL, or an error that the caller frees. */
static char *
compile(const struct server *srv, const struct chain_request *q,
    const char *trust_domain, struct chain *chain)
{
	struct compiler			 c = {
		.srv = srv, .q = q, .trust_domain = trust_domain, .chain = chain
	};
	struct resolver_target		 target = {
		q->name, "", str_or(q->compile_dc, srv->agent.datacenter)
	};
	struct splits			 splits = {
		.item = { { target, 100 } }, .n = 1
	};
	const struct config_entry	*defaults;
	char				*error;

	chain->service = xstrdup(q->name);
	chain->ns = xstrdup("default");
	chain->datacenter = xstrdup(target.datacenter);
	defaults = store_config(srv->store, KIND_SERVICE_DEFAULTS, q->name);
	count_defaults(&c, defaults);
	if (is_too_large(&c))
		return size_error(&c);
	chain->protocol = store_service_protocol(srv->store, q->name);
	if (chain->protocol == NULL)
		chain->protocol = xstrdup("tcp");
	override(&chain->protocol, q->protocol, &c.used.protocol);
	if (defaults != NULL && defaults->meta.n > 0)
		strmap_copy(&chain->meta, &defaults->meta);
	if (is_routed(q))
		store_splits(srv->store, target, &splits);
	error = splits.has_splitter ? add_splitter(&c, &splits) :
	    add_only_resolver(&c, &splits.item[0].to);
	set_hash(chain, &c.used);
	return error == NULL && is_too_large(&c) ? size_error(&c) : error;
}

static void
reply_chain(const struct server *srv, const struct chain_request *q,
    const char *cluster, const struct query_meta *meta, struct reply *r)
{
	struct chain_response	 response = { 0 };
	char			*trust_domain, *error;

	xasprintf(&trust_domain, "%s" CA_DOMAIN_END, cluster);
	error = compile(srv, q, trust_domain, &response.chain);
	if (error == NULL && q->compile_partition.n > 0)
		chain_modernize(&response.chain);
	META_PUT(&response, meta);
	if (error != NULL)
		reply_error(r, ERR_NO_CHAIN "%s: %s", q->name, error);
	else
		reply_schema(r, &chain_response_schema, &response);
	schema_clear(&chain_schema, &response.chain);
	free(trust_domain);
	free(error);
}

static void
discovery_chain_get_read(struct server *srv, const void *req,
    const struct query_meta *meta, struct reply *r)
{
	const struct chain_request	*q = req;
	struct ca_tables		 ca;
	const char			*kind;

	store_ca(srv->store, &ca);
	if (str_empty(q->name))
		reply_error(r, "Must provide service name");
	else if (is_routed(q) && !q->catch_all &&
	    (kind = store_routing_kind(srv->store, q->name)) != NULL)
		reply_error(r, ERR_NO_CHAIN "%s: it has a %s entry, and disco "
		    "compiles no chains for HTTP", q->name, kind);
	else if (ca.config == NULL || str_empty(ca.config->cluster))
		reply_error(r, ERR_NO_CHAIN "%s: the leader has not created "
		    "the CA yet", q->name);
	else
		reply_chain(srv, q, ca.config->cluster, meta, r);
	schema_clear(&ca_tables_schema, &ca);
}

static void
discovery_chain_get_depends(struct server *srv, const void *req,
    struct depends *d)
{
	const struct chain_request	*q = req;
	const struct config_entry	*e;
	bool				 routed;

	d->index = store_config_index(srv->store);
	if (d->index < store_ca_index(srv->store))
		d->index = store_ca_index(srv->store);
	depends_on(d, WATCH_CONFIG_NAME, str_or(q->name, ""));
	depends_on(d, WATCH_CONFIG_KIND, KIND_PROXY_DEFAULTS);
	depends_on(d, WATCH_CA_ROOTS, "");
	/* The entries of other services can be part of this chain. */
	e = store_config(srv->store, KIND_RESOLVER, str_or(q->name, ""));
	routed = store_routing_kind(srv->store, str_or(q->name, "")) != NULL;
	if (routed)
		depends_on(d, WATCH_CONFIG_KIND, KIND_SPLITTER);
	if (routed ||
	    (e != NULL && (e->redirect != NULL || e->failover.n > 0))) {
		depends_on(d, WATCH_CONFIG_KIND, KIND_RESOLVER);
		depends_on(d, WATCH_CONFIG_KIND, KIND_SERVICE_DEFAULTS);
	}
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
