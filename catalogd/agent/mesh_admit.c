/*
 * The claims that the API refuses; see mesh_claims.h.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/mesh_int.h"
#include "common/base/addr.h"
#include "common/model/cidr.h"
#include "common/model/owner.h"
#include "common/privsep/condition.h"
#include "common/proxy/describe.h"
#include "common/types/limits.h"

/* A registration that the API has received. */
struct request {
	const struct agent	*agent;
	const struct acl	*acl;
	const struct claimant	*old;		/* what it replaces; or NULL */
	struct agent_error	*err;
	bool			 proxy;		/* a sidecar or gateway */
};

/* ---- addresses ---- */

static int
refuse(const struct request *r, const struct claim *claim,
    const struct claimant *rival, bool sharable)
{
	const char	*action = (claim->kind & CLAIM_CHECKED) != 0 ?
			    "the check cannot connect to" :
			    claim->kind == CLAIM_TARGET ?
			    "the sidecar cannot connect to" :
			    claim->kind == CLAIM_REGISTERED ?
			    "the service cannot listen on" :
			    "the sidecar cannot listen on";
	const char	*until = rival->life != CLAIMANT_RESERVED ? "" :
			    " for ten minutes after its deregistration";
	bool		 shown;

	if (strcmp(rival->owner, AGENT_OWNER_NODE) == 0)
		return def_error(r->err, CALL_INVALID, "%s %s: a check of the "
		    "node holds the address%s; choose another port", action,
		    claim->address, until);
	shown = acl_allows(r->acl, ACL_SERVICE, MAY_READ, rival->owner);
	return def_error(r->err, CALL_INVALID, "%s %s: the address belongs to "
	    "%s%.200s%s; choose another port%s", action, claim->address,
	    shown ? "the service " : "another service",
	    shown ? rival->owner : "", until,
	    sharable ? ", or use a token that may write both services" :
	    !rival->privileged && (claim->kind & CLAIM_CHECKED) == 0 ?
	    ", or register the service in a file" : "");
}

/* Only the listeners of other programs may be in separate networks. */
static bool
is_sharable(const struct claim *claim, const struct claim *other)
{
	return (other->kind & CLAIM_LISTENER) == 0 || other->waiting ||
	    other->standing != STANDING_VALID ||
	    other->of->life == CLAIMANT_RESERVED ||
	    (!other->of->served && ((claim->kind & CLAIM_LISTENER) == 0 ||
	    !claim->of->served));
}

/* Refuses a claim that has a rival of the kinds, even one without effect. */
static int
refuse_rivals(const struct request *r, const struct claim *claim,
    unsigned kinds)
{
	struct claim	*other = NULL, *next;
	bool		 sharable;

	while ((other = claim_search(r->agent->claims, claim,
	    TRAIT_OTHER_KINDS(kinds) | TRAIT_PAST, other)) != NULL) {
		while (other->of == r->old &&
		    (next = claim_next_in_group(claim, other)) != NULL)
			other = next;
		sharable = is_sharable(claim, other);
		if (other->of != r->old && !(sharable &&
		    claim_may_write(r->agent, r->acl, other->of->owner)))
			return refuse(r, claim, other->of, sharable);
	}
	return 0;
}

static bool
may_bind(const struct request *r, const struct claim *claim)
{
	const struct agent *a = r->agent;

	return !claim_is_network_upstream(claim) ||
	    !claims_guard_network(a) || claim->of->privileged ||
	    acl_allows(r->acl, ACL_AGENT, MAY_WRITE, a->conf.node_name);
}

/* Returns true if the owner has the listener, even through privilege. */
static bool
is_held(const struct mesh_claims *all, const struct claim *claim)
{
	struct claim *same = NULL;

	while ((same = claim_next_same(all, claim, same)) != NULL)
		if (!same->waiting)
			return true;
	return false;
}

/*
 * A proxy would take the port of an application while that restarts.  If the
 * port is forwarded, the listener would make checkd refuse the checks of it.
 * An application that is registered with any address may listen on loopback
 * too.  Other services can add such claims beside a listener, so they must not
 * keep its service from renewing it.
 */
static int
admit_listener(const struct request *r, const struct claim *claim)
{
	const struct claim	wide = claim_widened(claim);
	const bool		held = is_held(r->agent->claims, claim);
	/* Any service can probe the public port of a stored sidecar. */
	const unsigned		rivals = claim->standing != STANDING_VALID &&
				    claim->kind == CLAIM_PUBLIC ?
				    CLAIM_ANY & ~CLAIM_PROBED : CLAIM_ANY;

	if (claim_is_agents_own(r->agent, claim))
		return def_error(r->err, CALL_INVALID, "the sidecar cannot "
		    "listen on %s: " CLAIM_AGENTS_OWN "; choose another port",
		    claim->address);
	if (held && claim->kind == CLAIM_PUBLIC)
		return 0;
	if (refuse_rivals(r, claim, rivals) == -1 ||
	    (!held && listen_is_loopback(&claim->at) &&
	    refuse_rivals(r, &wide, CLAIM_REGISTERED) == -1))
		return -1;
	if (!may_bind(r, claim))
		return def_error(r->err, CALL_INVALID, "the sidecar cannot "
		    "listen on %s: an upstream on a network address needs "
		    "agent:write; choose a loopback address, or register the "
		    "sidecar in a file", claim->address);
	return 0;
}

static bool
is_allowed_host(const struct agent *a, const struct claim *claim)
{
	struct sockaddr_storage	 address;
	struct listen_target	 t;
	struct nets		 nets = { 0 };
	bool			 allowed;

	if (a->cat.allow_targets.n == 0 ||
	    (listen_target_parse(&t, claim->address) && (t.loopback ||
	    strcmp(t.host, str_or(a->conf.advertise_addr, "")) == 0)))
		return true;
	allowed = nets_set(&nets, &a->cat.allow_targets) == 0 &&
	    addr_parse(claim->address, 0, &address) == 0 &&
	    nets_have_addr(&nets, &address);
	nets_clear(&nets);
	return allowed;
}

bool
claim_needs_agent_write(const struct agent *a, const struct claim *claim)
{
	if (claim->kind == CLAIM_TARGET)
		return claim_is_agents_own(a, claim) ||
		    !is_allowed_host(a, claim);
	return claim_is_network_upstream(claim) && claims_guard_network(a);
}

/*
 * A sidecar in front of another's application would bypass its intentions, and
 * one in front of another's upstream would act as that service.
 */
static int
admit_target(const struct request *r, const struct claim *claim)
{
	const char *why = NULL;

	if (claim_is_agents_own(r->agent, claim))
		why = CLAIM_AGENTS_OWN "; choose another port";
	else if (!is_allowed_host(r->agent, claim))
		why = "it is not in check_allow_targets; choose another host";
	if (why != NULL && !acl_allows(r->acl, ACL_AGENT, MAY_WRITE,
	    r->agent->conf.node_name))
		return def_error(r->err, CALL_INVALID, "the sidecar cannot "
		    "connect to %s: %s, or use a token with agent:write",
		    claim->address, why);
	return refuse_rivals(r, claim,
	    CLAIM_APPLICATION | CLAIM_REQUESTED | CLAIM_UPSTREAM);
}

/*
 * Returns the kinds of rival that keep a check from an address.  Every host can
 * reach a network address, so only a sidecar closes one.  checkd decides about
 * a public port, which another program may have.
 */
static unsigned
check_rivals(const struct claim *claim)
{
	if (!listen_is_loopback(&claim->at))
		return claim->kind == CLAIM_REQUESTED ? CLAIM_TARGET : 0;
	if (claim->kind == CLAIM_PROBED)
		return CLAIM_UPSTREAM;
	return CLAIM_APPLICATION | CLAIM_REQUESTED |
	    (claim->kind == CLAIM_REQUESTED ? CLAIM_UPSTREAM : 0);
}

/*
 * checkd lets every service with such a claim use the address.  A sidecar has
 * that access already, and any service may check the agent itself.
 */
static int
admit_check(const struct request *r, const struct claim *claim)
{
	struct claim target = *claim;

	target.kind = CLAIM_TARGET;
	if (claim->named || claim->of->privileged ||
	    claim_is_agents_own(r->agent, claim) ||
	    claim_find_same(r->agent->claims, &target) != NULL)
		return 0;
	return refuse_rivals(r, claim, check_rivals(claim));
}

/*
 * Returns true if the callers of a registered address could reach the listener
 * of a rival, or if the rival could reach the application on loopback.  A
 * public port conflicts only on this host, because sidecars on other hosts
 * often use the same number.  The callers of a proxy do not use loopback.
 */
static bool
conflicts(const struct request *r, const struct claim *other,
    const struct claim *claim)
{
	if (r->proxy && (other->kind & CLAIM_LISTENER) != 0 &&
	    listen_is_loopback(&other->at) && !listen_is_loopback(&claim->at))
		return false;
	switch (other->kind) {
	case CLAIM_UPSTREAM:
		return true;
	case CLAIM_PUBLIC:
		return !claim->named && listen_is_wildcard(&claim->at);
	case CLAIM_TARGET:
		return !claim->named;
	default:
		/* A privileged check may be meant for another service. */
		return listen_is_loopback(&other->at) &&
		    (!other->of->privileged ||
		    claim_is_on_own_port(r->agent->claims, other));
	}
}

/* A listener that is not bound now counts too, because its owner can return. */
static int
admit_registered(const struct request *r, const struct claim *claim)
{
	struct claim *other = NULL;

	while ((other = claim_search(r->agent->claims, claim,
	    TRAIT_PAST | CLAIM_PROBED, other)) != NULL)
		if (conflicts(r, other, claim) &&
		    !claim_may_write(r->agent, r->acl, other->of->owner))
			return refuse(r, claim, other->of, true);
	return listen_is_loopback(&claim->at) ? admit_check(r, claim) : 0;
}

static int
admit_address(const struct request *r, const struct claim *claim)
{
	if (claim_find_same(r->agent->claims, claim) != NULL)
		return 0;
	if ((claim->kind & CLAIM_LISTENER) != 0)
		return admit_listener(r, claim);
	if (claim->kind == CLAIM_TARGET)
		return admit_target(r, claim);
	if (claim->kind == CLAIM_REGISTERED)
		return admit_registered(r, claim);
	return admit_check(r, claim);
}

bool
claim_is_acceptable(const struct agent *a, const struct claim *claim,
    const struct acl *acl, const struct claimant *replaced)
{
	const struct local_service	*s = claim->of->service;
	struct agent_error		 err;
	const struct request		 r = {
		a, acl, replaced, &err, s != NULL && !str_empty(s->svc.kind)
	};

	return admit_address(&r, claim) == 0;
}

/* One connection to such a sidecar would cause others without end. */
static int
refuse_loop(const struct node_service *svc, struct agent_error *err)
{
	const struct sidecar_upstream	*upstream;
	struct listen_entry		 at;
	struct listen_target		 to;
	struct sidecar			 settings;
	struct strs			 problems = { 0 };
	int				 rc = 0;

	sidecar_describe(svc, "::", &settings, &problems);
	for (size_t i = 0; i < settings.upstreams.n && rc == 0; i++) {
		upstream = &settings.upstreams.item[i];
		if (strcmp(upstream->name, settings.service) == 0 &&
		    listen_entry_parse(&at, upstream->listen) &&
		    listen_target_parse(&to, settings.target) && to.loopback &&
		    listen_overlaps(&at, &to.at))
			rc = def_error(err, CALL_INVALID, "the sidecar cannot "
			    "connect to %s: that is its upstream for its own "
			    "service; choose another port", settings.target);
	}
	strs_clear(&problems);
	schema_clear(&sidecar_schema, &settings);
	return rc;
}

/* ---- budgets ---- */

static int
admit_cost(const struct mesh_claims *all, const struct claimant *c,
    const struct claimant *old, struct agent_error *err)
{
	uint64_t has = old != NULL && old->charged ? old->cost : 0;

	if (c->cost <= has ||
	    budget_admits(all->budget, c->owner, c->cost - has))
		return 0;
	condition_set_budget("proxy_listeners", all->budget);
	return def_error(err, CALL_INVALID, "the sidecars of %.200s would have "
	    "too many of this node's %" PRIu64 " listeners; remove sidecars or "
	    "upstreams", c->owner, budget_limit(all->budget));
}

static size_t
named_ports_max(const struct agent *a)
{
	return quota_scaled(MESH_NAMED_PORTS_MAX, a->cat.quota_multiplier);
}

const char *
mesh_claims_over_budget(const struct agent *a)
{
	const struct mesh_claims	*all = a->claims;
	const struct claimant		*c;
	uint64_t			 amount;

	TAILQ_FOREACH(c, &all->sidecars, sidecar_entry)
		if (!c->charged)
			return c->owner;
	return budget_used(all->ports_budget) >
	    budget_limit_for(named_ports_max(a)) ?
	    budget_largest(all->ports_budget, &amount) : claims_over_range(a);
}

static int
admit_ports(const struct request *r, const struct claimant *c)
{
	const struct claimant	*old = claimant_predecessor(r->old, c);
	struct budget		*budget = r->agent->claims->ports_budget;
	uint64_t		 has = old != NULL ? old->nports : 0;
	size_t			 max = named_ports_max(r->agent);

	if (c->nports <= has || acl_is_manager(r->acl))
		return 0;
	budget_set_quota(budget, max);
	if (budget_admits(budget, c->owner, c->nports - has))
		return 0;
	condition_set_budget("named_ports", budget);
	return def_error(r->err, CALL_INVALID, "%.200s would have too many of "
	    "this node's named ports (limit: %zu); remove entries from Ports, "
	    "or raise limits.quota_multiplier", c->owner, max);
}

/* ---- requests ---- */

/*
 * A suspended claim can be renewed while no rival listens on its port.
 * Otherwise a deployment would hand the port to that rival.
 */
static bool
renews_contest(const struct mesh_claims *all, const struct claim *claim)
{
	return !claim->of->privileged &&
	    claim_next_suspended(all, claim, NULL) != NULL &&
	    claim_next_rival(all, claim, CLAIM_LISTENER, NULL) == NULL;
}

/* Frees the claimant. */
static int
admit(const struct request *r, struct claimant *c)
{
	int rc;

	c->privileged = acl_writes_all(r->acl, ACL_SERVICE);
	rc = admit_cost(r->agent->claims, c, claimant_predecessor(r->old, c),
	    r->err);
	if (rc == 0)
		rc = admit_ports(r, c);
	for (size_t i = 0; i < c->claims.n && rc == 0; i++)
		if (!renews_contest(r->agent->claims, &c->claims.item[i]))
			rc = admit_address(r, &c->claims.item[i]);
	if (rc == 0)
		rc = claims_admit_range(r->agent, c, r->err);
	claimant_free(c);
	return rc;
}

/* What a service's present checks claim depends on its address. */
static void
add_kept_checks(struct agent *a, struct claimant *c,
    const struct node_service *svc)
{
	struct local_check *check = NULL;

	while ((check = agent_check_of(a, svc->id, check)) != NULL)
		if (!check->deleted && check->claimant == NULL)
			claimant_add_check(a, c, &check->def, svc);
}

int
mesh_claims_admit(struct agent *a, const struct node_service *svc,
    const struct check_def **checks, size_t nchecks, const struct acl *acl,
    struct agent_error *err)
{
	const struct local_service	*s = agent_service_find(a, svc->id);
	const struct claimant		*old = s != NULL ? s->claimant : NULL;
	const struct request		 r = { a, acl, old, err,
					    !str_empty(svc->kind) };
	struct claimant			*c;

	if (a->claims == NULL)
		return 0;
	if (sidecar_is_outside_nomad(svc) && refuse_loop(svc, err) == -1)
		return -1;
	claims_settle(a);
	c = claimant_new(agent_owner_of(svc));
	claimant_add_service(a, c, svc);
	for (size_t i = 0; i < nchecks; i++)
		claimant_add_check(a, c, checks[i], svc);
	add_kept_checks(a, c, svc);
	return admit(&r, c);
}

int
mesh_claims_admit_check(struct agent *a, const struct node_service *svc,
    const struct check_def *check, const struct acl *acl,
    struct agent_error *err)
{
	const struct request	 r = { a, acl, NULL, err, false };
	struct claimant		*c;

	if (a->claims == NULL)
		return 0;
	c = claimant_new(agent_owner_of(svc));
	claimant_add_check(a, c, check, svc);
	return admit(&r, c);
}

static void
add_definition(struct agent *a, struct claimant *c,
    const struct service_def *def)
{
	const struct check_def	**checks;
	struct node_service	  svc;
	size_t			  n = service_def_checks(def, &checks);

	service_def_resolve(def, &svc);
	claimant_add_service(a, c, &svc);
	for (size_t i = 0; i < n; i++)
		claimant_add_check(a, c, checks[i], &svc);
	add_kept_checks(a, c, &svc);
	schema_clear(&node_service_schema, &svc);
	free(checks);
}

int
mesh_claims_admit_pair(struct agent *a, const struct service_def *service,
    const struct service_def *sidecar, struct agent_error *err)
{
	struct claimant	*c;
	int		 rc;

	if (a->claims == NULL)
		return 0;
	c = claimant_new(str_or(service->name, ""));
	add_definition(a, c, service);
	add_definition(a, c, sidecar);
	rc = claims_admit_range(a, c, err);
	claimant_free(c);
	return rc;
}
