/*
 * The registrations that the API refuses because of their ports; see ports.h.
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/ports/ports_int.h"
#include "common/base/limit.h"
#include "common/types/limits.h"

struct request {
	struct ports		*all;
	const struct acl	*acl;
	struct claimant		*claimant;
	const struct claimant	*old;		/* what it renews, or NULL */
	uint64_t		 now;
	char			*why;		/* NULL unless it is refused */
};

/* ---- addresses ---- */

static const char *
action_of(const struct port_use *use)
{
	if (port_is_check(use))
		return "the check cannot connect to";
	if (port_is_listener(use))
		return "the sidecar cannot listen on";
	return use->facts.role == PORT_TARGET ?
	    "the sidecar cannot connect to" : "the service cannot listen on";
}

static void
refuse_forbidden(struct request *r, const struct claim *claim)
{
	const char *why;

	if (claim->use.facts.role == PORT_TARGET)
		why = claim->agents_own ? AGENTS_OWN "; choose another port, "
		    "or use a token with agent:write" : "it is not in "
		    "check_allow_targets; choose another host, or use a token "
		    "with agent:write";
	else
		why = claim->agents_own ? AGENTS_OWN "; choose another port" :
		    "an upstream on a network address needs agent:write; "
		    "choose a loopback address, or register it in a file";
	xasprintf(&r->why, "%s %s: %s", action_of(&claim->use),
	    claim->use.facts.address, why);
}

static void
refuse_loser(struct request *r, const struct port_use *use)
{
	const struct claim	*winner = (const struct claim *)use->winner;
	const struct claimant	*rival = winner->of;
	struct port_use		 shared = *use;
	const char		*advice = "";
	char			 left[100] = "";
	bool			 shown;

	shared.facts.shared = UINT64_MAX;
	if (port_find_winner(&use->winner, 1, &shared) == NULL)
		advice = ", or use a token that may write both services";
	else if (!rival->trusted && !port_is_check(use))
		advice = ", or register the service in a file";
	if (use->winner->facts.reserved)
		(void)snprintf(left, sizeof(left), " for ten minutes after its "
		    "deregistration, of which %" PRIu64 " seconds are left",
		    (rival->until == 0 ? PORTS_RESERVED_MS : rival->until >
		    r->now ? rival->until - r->now + 999 : 0) / 1000);
	shown = acl_allows(r->acl, ACL_SERVICE, MAY_READ, rival->owner);
	xasprintf(&r->why, "%s %s: the address belongs to %s%.200s%s; choose "
	    "another port%s", action_of(use), use->facts.address,
	    shown ? "the service " : "another service",
	    shown ? rival->owner : "", left, advice);
}

/*
 * A service can renew a claim that has lost, because that changes nothing.
 * Only checkd refuses a check of a network address.
 */
static void
admit_claim(struct request *r, struct claim *claim)
{
	const struct port_use	*use = &claim->use;
	const struct claim	*same = claimant_find(r->old, &use->facts);
	struct port		*port = r->all->by_number[use->at.port];

	if (port != NULL && (port->nowned > 0 || port_is_owned(use)) &&
	    (!port_is_check(use) || listen_is_loopback(&use->at)) &&
	    (same == NULL || !same->lost ||
	    same->use.facts.proxyd != use->facts.proxyd)) {
		ports_compete(port, claim, ports_find(r->all, r->claimant->id,
		    r->claimant->of_check));
		if (!port_is_check(use))
			ports_touch(r->all, port);
	}
	if (use->winner != NULL && conflict_matters(use->winner, use))
		refuse_loser(r, use);
	else if (claim_is_forbidden(claim))
		refuse_forbidden(r, claim);
}

/* ---- the range of automatic ports ---- */

bool
ports_in_range(const struct conf_catalog *cat, int64_t port)
{
	return cat->sidecar_min_port > 0 && port >= cat->sidecar_min_port &&
	    port <= cat->sidecar_max_port && port <= UINT16_MAX;
}

const char *
ports_first_owner(const struct ports *all, uint16_t number)
{
	const struct claim *claim, *first = NULL;

	if (all == NULL || all->by_number[number] == NULL)
		return NULL;
	TAILQ_FOREACH(claim, &all->by_number[number]->claims, entry)
		if (!port_is_check(&claim->use) && !claim->use.facts.remote &&
		    (first == NULL ||
		    claim->use.facts.since < first->use.facts.since))
			first = claim;
	return first != NULL ? first->of->owner : NULL;
}

/* Returns a new limit in which each port counts for its first owner. */
static struct limit *
range_limit(const struct ports *all)
{
	const struct conf_catalog	*cat = all->env.cat;
	struct limit			*range;
	const char			*owner;

	range = limit_new(LIMIT_sidecar_ports, 0);
	for (int64_t p = cat->sidecar_min_port; ports_in_range(cat, p); p++) {
		limit_resize(range, limit_size(range) + 1);
		if ((owner = ports_first_owner(all, (uint16_t)p)) != NULL)
			limit_add(range, owner, NULL, 1);
	}
	return range;
}

void
ports_report_range(const struct ports *all)
{
	struct limit *range;

	if (all == NULL)
		return;
	limit_refuse(range = range_limit(all));
	limit_free(range);
}

/*
 * A service's first automatic port is never refused.  Only strict isolation
 * limits a registration without a sidecar, and only while proxyd runs.
 */
static void
admit_range(struct request *r)
{
	const struct conf_catalog	*cat = r->all->env.cat;
	const struct claimant		*c = r->claimant;
	struct limit			*range;
	uint64_t			 more = 0;
	uint16_t			 port;

	/* A sidecar's public port is usually its registered one too. */
	for (size_t i = 0; i < c->claims.n; i++) {
		port = c->claims.item[i].use.at.port;
		more += ports_in_range(cat, port) &&
		    (i == 0 || port != c->claims.item[0].use.at.port) &&
		    ports_first_owner(r->all, port) == NULL;
	}
	if (more == 0 || c->of_check || (c->listeners == 0 &&
	    !(cat->acl.strict && cat->serve_sidecars)))
		return;
	range = range_limit(r->all);
	if (limit_used_by(range, c->owner, NULL) + more > 1 &&
	    !limit_admits(range, c->owner, NULL, more))
		xasprintf(&r->why, "%.200s would have too many of the ports "
		    "from ports.sidecar_min_port to ports.sidecar_max_port; "
		    "widen that range, or choose other ports", c->owner);
	limit_free(range);
}

/* ---- requests ---- */

static void
admit_size(struct request *r)
{
	const struct claimant	*c = r->claimant, *old = r->old;
	struct ports		*all = r->all;
	const uint64_t		 has = old != NULL && old->charged ?
				    old->listeners : 0;
	const uint64_t		 named = old != NULL ? old->named_ports : 0;
	const size_t		 max = quota_scaled(PORTS_NAMED_MAX,
				    all->env.cat->quota_multiplier);

	limit_resize(all->named_ports, max);
	if (c->listeners > has &&
	    !limit_admits(all->listeners, c->owner, NULL, c->listeners - has))
		xasprintf(&r->why, "the sidecars of %.200s would have too many "
		    "of this node's %" PRIu64 " listeners; remove sidecars or "
		    "upstreams", c->owner, limit_size(all->listeners));
	else if (c->named_ports > named && !acl_is_manager(r->acl) &&
	    !limit_admits(all->named_ports, c->owner, NULL,
	    c->named_ports - named))
		xasprintf(&r->why, "%.200s would have too many of this node's "
		    "named ports (limit: %zu); remove entries from Ports, or "
		    "raise limits.quota_multiplier", c->owner, max);
}

char *
ports_admit(struct ports *all, const struct port_registration *registration,
    uint64_t now)
{
	struct request r = { .all = all, .acl = registration->acl, .now = now };

	if (all == NULL)
		return NULL;
	ports_decide(all);
	r.claimant = claimant_describe(all, registration);
	r.old = ports_prepare(all, r.claimant, registration);
	/* One connection to such a sidecar would cause others without end. */
	if (r.claimant->loops)
		r.why = xstrdup("the sidecar cannot connect to its upstream "
		    "for its own service; choose another port");
	else
		admit_size(&r);
	for (size_t i = 0; i < r.claimant->claims.n && r.why == NULL; i++)
		admit_claim(&r, &r.claimant->claims.item[i]);
	if (r.why == NULL)
		admit_range(&r);
	claimant_free(r.claimant);
	return r.why;
}
