/*
 * The addresses that a service or check uses; see ports_int.h.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "catalogd/agent/ports/ports_int.h"
#include "common/base/addr.h"
#include "common/model/cidr.h"
#include "common/model/service_ports.h"
#include "common/proxy/describe.h"
#include "common/proxy/gateway.h"

struct claimant *
claimant_new(const char *id, bool of_check, const char *owner)
{
	struct claimant *c = xcalloc(1, sizeof(*c));

	c->id = xstrdup(str_or(id, ""));
	c->of_check = of_check;
	c->owner = xstrdup(str_or(owner, ""));
	return c;
}

void
claimant_free(struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++)
		free(c->claims.item[i].use.facts.address);
	free(c->claims.item);
	free(c->id);
	free(c->owner);
	free(c->token);
	free(c);
}

struct claim *
claimant_add(struct claimant *c, const struct mesh_port *facts)
{
	struct claim claim = { .use.facts = *facts, .of = c };

	if (facts->role >= PORT_ROLES ||
	    !listen_entry_parse(&claim.use.at, facts->address))
		return NULL;
	claim.use.facts.owner = c->owner;
	claim.use.facts.address = xstrdup(facts->address);
	claim.use.facts.id = NULL;
	return memcpy(VEC_ADD(&c->claims), &claim, sizeof(claim));
}

struct claim *
claimant_find(const struct claimant *c, const struct mesh_port *facts)
{
	for (size_t i = 0; c != NULL && i < c->claims.n; i++)
		if (c->claims.item[i].use.facts.role == facts->role &&
		    str_equal(c->claims.item[i].use.facts.address,
		    facts->address))
			return &c->claims.item[i];
	return NULL;
}

bool
claim_is_forbidden(const struct claim *claim)
{
	return (claim->agents_own && port_is_listener(&claim->use)) ||
	    (claim->restricted && !claim->use.facts.granted);
}

/* ---- this host ---- */

/* An address without a port stands for every port. */
static bool
has_overlap(const char *text, const struct listen_entry *at)
{
	struct listen_entry own;

	if (!listen_entry_parse(&own, text))
		return false;
	own.port = own.port != 0 ? own.port : at->port;
	return listen_overlaps(&own, at);
}

static bool
is_on_host(const struct ports_env *env, const struct listen_entry *at)
{
	const struct strs	*list = &env->cat->host_addresses;
	bool			 found;

	found = listen_is_loopback(at) || listen_is_wildcard(at) ||
	    has_overlap(env->conf->advertise_addr, at);
	for (size_t i = 0; i < list->n && !found; i++)
		found = has_overlap(list->item[i], at);
	return found;
}

static bool
is_agents_own(const struct ports_env *env, const struct listen_entry *at)
{
	for (size_t i = 0; i < env->cat->listeners.n; i++)
		if (has_overlap(env->cat->listeners.item[i], at))
			return true;
	return false;
}

static bool
is_allowed_target(const struct ports_env *env, const struct port_use *use)
{
	struct sockaddr_storage	 address;
	struct nets		 nets = { 0 };
	bool			 allowed;

	if (env->cat->allow_targets.n == 0 || listen_is_loopback(&use->at) ||
	    has_overlap(env->conf->advertise_addr, &use->at))
		return true;
	allowed = nets_set(&nets, &env->cat->allow_targets) == 0 &&
	    addr_parse(use->facts.address, 0, &address) == 0 &&
	    nets_have_addr(&nets, &address);
	nets_clear(&nets);
	return allowed;
}

/* ---- sidecars ---- */

/*
 * Leases, external services and unregistered programs have no entry here.  An
 * upstream on a network address could receive their callers, or make checkd
 * refuse their external checks, so strict isolation restricts it.
 */
static void
add_sidecar_use(const struct ports_env *env, struct claimant *c, char *address,
    enum port_role role, bool proxyd)
{
	const struct mesh_port	 facts = {
		.address = address, .role = role,
		.proxyd = proxyd || env->cat->acl.strict
	};
	struct claim		*claim;

	/* An exposed path usually has the target of its sidecar. */
	if ((role == PORT_TARGET && claimant_find(c, &facts) != NULL) ||
	    (claim = claimant_add(c, &facts)) == NULL)
		return;
	claim->agents_own = is_agents_own(env, &claim->use.at);
	if (role == PORT_TARGET) {
		claim->use.facts.remote = !is_on_host(env, &claim->use.at);
		claim->restricted = claim->agents_own ||
		    !is_allowed_target(env, &claim->use);
	} else if (role == PORT_UPSTREAM)
		claim->restricted = env->cat->acl.strict &&
		    !listen_is_loopback(&claim->use.at) &&
		    (env->cat->serve_sidecars || env->cat->external_checks ||
		    env->cat->shared_registrations);
}

/*
 * Another program's proxy has a network of its own if it listens on none of the
 * host's addresses, or if it is registered with a port that is forwarded to it.
 */
static bool
has_own_network(const struct ports_env *env, const struct node_service *svc,
    const struct sidecar *settings)
{
	struct listen_entry at;

	return listen_entry_parse(&at, settings->listen) &&
	    (!is_on_host(env, &at) || (at.port != svc->port &&
	    !env->cat->acl.strict && !sidecar_is_for_proxyd(svc)));
}

static void
add_sidecar(const struct ports_env *env, struct claimant *c,
    const struct node_service *svc, bool has_port)
{
	const bool		 proxyd = env->cat->serve_sidecars &&
				    sidecar_is_for_proxyd(svc);
	struct strs		 problems = { 0 };
	struct sidecar		 settings;
	struct sidecar_upstream	*upstream;
	struct listen_entry	 to;

	sidecar_describe(svc, sidecar_any_address(env->conf->advertise_addr),
	    &settings, &problems);
	if (proxyd ||
	    (env->cat->acl.enabled && !has_own_network(env, svc, &settings))) {
		if (has_port) {
			add_sidecar_use(env, c, settings.listen, PORT_PUBLIC,
			    proxyd);
			c->listeners = 1 + settings.upstreams.n +
			    settings.exposed.n;
			c->served = proxyd;
		}
		add_sidecar_use(env, c, settings.target, PORT_TARGET, proxyd);
		for (size_t i = 0; i < settings.exposed.n; i++) {
			add_sidecar_use(env, c, settings.exposed.item[i].listen,
			    PORT_PUBLIC, proxyd);
			add_sidecar_use(env, c, settings.exposed.item[i].target,
			    PORT_TARGET, proxyd);
		}
		for (size_t i = 0; i < settings.upstreams.n; i++) {
			upstream = &settings.upstreams.item[i];
			add_sidecar_use(env, c, upstream->listen, PORT_UPSTREAM,
			    proxyd);
			c->loops |= strcmp(upstream->name, c->owner) == 0 &&
			    listen_entry_parse(&to, settings.target) &&
			    listen_is_loopback(&to) &&
			    has_overlap(upstream->listen, &to);
		}
	}
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
}

/* A service may register the port of its own metrics, for Prometheus to find. */
const char *
ports_metrics_fault(const struct ports *all, const char *service,
    const char *address)
{
	const struct claim	*claim;
	const struct mesh_port	*facts;
	struct listen_entry	 at;

	if (all == NULL || !listen_entry_parse(&at, address))
		return NULL;
	if (is_agents_own(&all->env, &at))
		return AGENTS_OWN;
	if (all->by_number[at.port] == NULL)
		return NULL;
	TAILQ_FOREACH(claim, &all->by_number[at.port]->claims, entry) {
		facts = &claim->use.facts;
		if (port_is_check(&claim->use) || facts->remote ||
		    (facts->role == PORT_REGISTERED &&
		    str_equal(facts->owner, service)))
			continue;
		if (listen_overlaps(&claim->use.at, &at) ||
		    (facts->local && listen_is_loopback(&at)))
			return "the address belongs to a service";
	}
	return NULL;
}

/* ---- registered addresses ---- */

/* Returns "HOST:PORT", which the caller frees. */
static char *
join_address(const char *host, unsigned port)
{
	char *address;

	xasprintf(&address, strchr(host, ':') != NULL ? "[%s]:%u" : "%s:%u",
	    host, port);
	return address;
}

/* The agent looks no name up, so any other host name overlaps nothing. */
static void
add_registered(const struct ports_env *env, struct claimant *c,
    const struct node_service *svc, const char *host, int64_t port)
{
	const char		*node = str_or(env->conf->advertise_addr,
				    "127.0.0.1");
	struct mesh_port	 facts = { .role = PORT_REGISTERED };
	struct listen_entry	 at, any = { .port = (uint16_t)port };

	/* Nomad gives no address to a port inside the network of a group. */
	if (port <= 0 || port > UINT16_MAX || (*host == '\0' &&
	    str_empty(svc->kind) && service_is_from_nomad(svc)))
		return;
	if (*host == '\0' ||
	    strcasecmp(host, str_or(env->conf->node_name, "")) == 0)
		host = node;
	else if (strcasecmp(host, "localhost") == 0)
		host = "127.0.0.1";
	facts.address = join_address(host, (unsigned)port);
	if (listen_entry_parse(&at, facts.address) &&
	    claimant_find(c, &facts) == NULL) {
		facts.remote = !is_on_host(env, &at);
		facts.local = has_overlap(node, &at) || listen_is_wildcard(&at);
		facts.guarded = env->cat->acl.strict && str_empty(svc->kind) &&
		    (facts.local || listen_is_loopback(&at)) &&
		    !is_agents_own(env, &any);
		(void)claimant_add(c, &facts);
	}
	free(facts.address);
}

static void
add_service(const struct ports_env *env, struct claimant *c,
    const struct node_service *svc)
{
	const char	*host = str_or(svc->address, "");
	size_t		 before;

	if (sidecar_is_outside_nomad(svc))
		add_sidecar(env, c, svc, true);
	else if (service_is_gateway(svc) && !service_is_from_nomad(svc))
		add_sidecar(env, c, svc, false);
	add_registered(env, c, svc, host, svc->port);
	before = c->claims.n;
	/* A stored registration can have more than the API allows. */
	for (size_t i = 0; i < svc->ports.n && i < SERVICE_PORTS_MAX; i++)
		add_registered(env, c, svc, host, svc->ports.item[i].port);
	for (size_t i = 0; i < svc->tagged_addresses.n && i < SERVICE_PORTS_MAX;
	    i++)
		add_registered(env, c, svc,
		    str_or(svc->tagged_addresses.item[i].val.address, host),
		    svc->tagged_addresses.item[i].val.port);
	c->named_ports = c->claims.n - before;
}

/* Only checkd resolves a host name, which therefore counts as a wildcard. */
static void
add_check(const struct ports_env *env, struct claimant *c,
    const struct msg_check *check)
{
	struct mesh_port	facts = { .role = port_role_of_check(check) };
	struct listen_target	t;

	if (!listen_target_parse(&t, check->target) || !is_on_host(env, &t.at))
		return;
	facts.address = join_address(listen_is_wildcard(&t.at) ? "::" : t.host,
	    t.at.port);
	(void)claimant_add(c, &facts);
	free(facts.address);
}

struct claimant *
claimant_describe(const struct ports *all, const struct port_registration *r)
{
	struct claimant		*c = claimant_new(r->id, r->check != NULL,
				    r->owner);
	struct node_service	 placed;

	c->token = xstrdup(str_or(r->token, ""));
	if (r->check != NULL)
		add_check(&all->env, c, r->check);
	else
		add_service(&all->env, c, r->service);
	/* proxyd would bind them for a service that is a sidecar itself. */
	if (r->portless != NULL && !c->served) {
		/* Without a port, the settings would not show its network. */
		placed = *r->portless;
		placed.port = UINT16_MAX;
		add_sidecar(&all->env, c, &placed, false);
	}
	return c;
}
