/*
 * What the claims allow each sidecar and check to use; see mesh_claims.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mesh_int.h"

#define ANOTHERS	"the address belongs to another service"

/* Returns the claim that overrules a target or a listener, or NULL. */
static const struct claim *
find_overruler(const struct mesh_claims *all, const struct claim *claim)
{
	const unsigned	 without = TRAIT_NOT_IN_FORCE | TRAIT_PLAIN;
	struct claim	*other;

	if (claim->of->privileged)
		return NULL;
	if (claim->kind != CLAIM_TARGET)
		return claim_search(all, claim, without |
		    TRAIT_OTHER_KINDS(CLAIM_APPLICATION | CLAIM_LISTENER),
		    NULL);
	other = claim_search(all, claim,
	    without | TRAIT_OTHER_KINDS(CLAIM_APPLICATION), NULL);
	/* Another program can listen on an upstream that is suspended. */
	return other != NULL ? other : claim_search(all, claim, TRAIT_PAST |
	    TRAIT_WAITING | TRAIT_OTHER_KINDS(CLAIM_UPSTREAM), NULL);
}

/* ---- listeners ---- */

/*
 * Returns the claim that keeps proxyd from binding the address, or NULL.  The
 * upstream of another program cannot take a port from its last holder, and a
 * plain one cannot keep it from a privileged claim.
 */
static const struct claim *
find_holder(const struct mesh_claims *all, const struct claim *claim)
{
	struct claim *other = NULL;

	while ((other = claim_next_rival(all, claim, CLAIM_LISTENER,
	    other)) != NULL)
		if (other->of->served || (!claim->returning &&
		    (!claim->of->privileged || (other->of->privileged &&
		    other->of->life == CLAIMANT_CURRENT))))
			return other;
	/* While it waited, the API has let other services use the port. */
	if (claim->postponed && !claim->returning && !claim->of->privileged &&
	    (other = claim_next_rival(all, claim,
	    CLAIM_APPLICATION | CLAIM_CHECKED, NULL)) != NULL)
		return other;
	return find_overruler(all, claim);
}

/* Last holders come first, then privilege, and then the older registration. */
static int
compare_priority(const void *a, const void *b)
{
	const struct claim	*x = *(struct claim *const *)a;
	const struct claim	*y = *(struct claim *const *)b;

	if (x->returning != y->returning)
		return x->returning ? -1 : 1;
	if (x->of->privileged != y->of->privileged)
		return x->of->privileged ? -1 : 1;
	return (x->of->order > y->of->order) - (x->of->order < y->of->order);
}

static void
grant_listeners(struct agent *a)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c;
	struct claim		*claim, **waiting;
	size_t			 n = 0;

	waiting = xcalloc(all->demand + 1, sizeof(struct claim *));
	TAILQ_FOREACH(c, &all->sidecars, sidecar_entry)
		for (size_t i = 0; i < c->claims.n; i++)
			if (c->claims.item[i].waiting &&
			    c->claims.item[i].standing == STANDING_VALID)
				waiting[n++] = &c->claims.item[i];
	qsort(waiting, n, sizeof(struct claim *), compare_priority);
	for (size_t i = 0; i < n; i++) {
		claim = waiting[i];
		if (!claim_is_agents_own(a, claim) &&
		    find_holder(all, claim) == NULL) {
			if (!claim->returning)
				claims_displace(a, claim);
			claim->waiting = claim->overruled = false;
			claim->of->version = ++all->changes;
		}
		claim->returning = false;
		claim->postponed = claim->waiting;
		claim_changed(all, claim);
	}
	free(waiting);
}

/*
 * If all fit, a restart must serve them all, in whichever order they load.  A
 * token still gets no more than the API would give it on an empty node.
 */
static bool
fits(const struct mesh_claims *all, const struct claimant *c)
{
	const uint64_t limit = budget_limit(all->budget);

	return budget_admits(all->budget, c->owner, c->cost) ||
	    (all->demand <= limit && (c->privileged || budget_limit_for(
	    budget_used_by(all->budget, c->owner) + c->cost) <= limit));
}

void
claims_settle(struct agent *a)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c;

	if (!all->unsettled)
		return;
	grant_listeners(a);
	all->unsettled = false;
	TAILQ_FOREACH(c, &all->sidecars, sidecar_entry)
		if (!c->charged && fits(all, c))
			claims_charge(all, c);
}

/* ---- overruling ---- */

/* A listener that is overruled waits, until grant_listeners() restores it. */
static void
overrule(struct mesh_claims *all, unsigned kinds)
{
	struct claimant	*c;
	struct claim	*claim;

	TAILQ_FOREACH(c, &all->sidecars, sidecar_entry)
		for (size_t i = 0; i < c->claims.n; i++) {
			claim = &c->claims.item[i];
			if ((claim->kind & kinds) == 0 || claim->waiting ||
			    claim->standing != STANDING_VALID ||
			    (claim->kind != CLAIM_TARGET && !c->served) ||
			    claim->overruled ==
			    (find_overruler(all, claim) != NULL))
				continue;
			claim->overruled = !claim->overruled;
			claim->waiting = claim->kind != CLAIM_TARGET;
			claim_changed(all, claim);
			c->version = ++all->changes;
		}
}

void
mesh_claims_decide(struct agent *a)
{
	struct mesh_claims *all = a->claims;

	if (all == NULL || all->decided == all->changes)
		return;
	overrule(all, CLAIM_LISTENER);
	all->unsettled = true;
	claims_settle(a);
	overrule(all, CLAIM_TARGET);
	all->decided = all->changes;
}

/* ---- for proxyd ---- */

bool
mesh_claims_is_served(const struct local_service *s)
{
	return s->claimant != NULL && s->claimant->served;
}

uint64_t
mesh_claims_version(const struct local_service *s)
{
	return s->claimant != NULL ? s->claimant->version : 0;
}

bool
claim_is_usable(const struct claim *claim)
{
	return claim->standing == STANDING_VALID && !claim->waiting &&
	    !claim->overruled;
}

const struct claim *
claim_find_obstacle(const struct mesh_claims *all, const struct claim *claim)
{
	const struct claim	 wide = claim_widened(claim);
	const struct claim	*other;

	if (claim->standing == STANDING_VALID)
		return claim->waiting ? find_holder(all, claim) :
		    find_overruler(all, claim);
	/* A check is the least likely cause. */
	other = claim_search(all, claim, TRAIT_PAST | CLAIM_CHECKED, NULL);
	if (other == NULL && claim_is_network_upstream(claim))
		other = claim_search(all, &wide, TRAIT_PAST |
		    TRAIT_OTHER_KINDS(CLAIM_REGISTERED), NULL);
	return other != NULL ? other :
	    claim_search(all, claim, TRAIT_PAST, NULL);
}

/* The problem names no service, because the sidecar's readers will see it. */
static bool
may_use(const struct agent *a, const struct claimant *c, const char *address,
    enum claim_kind kind, struct strs *problems)
{
	const struct claim *claim = claimant_find(c, address, kind);

	if (!c->charged)
		return false;
	if (claim == NULL || claim_is_usable(claim))
		return true;
	xasprintf(VEC_ADD(problems), "cannot %s %s: %s",
	    claim->waiting ? "listen on" : "connect to", address,
	    claim_is_agents_own(a, claim) ? CLAIM_AGENTS_OWN :
	    claim->standing != STANDING_VALID &&
	    claim_find_obstacle(a->claims, claim) == NULL ?
	    "its token needs agent:write for that address" : ANOTHERS);
	return false;
}

void
mesh_claims_restrict(const struct agent *a, const struct local_service *s,
    struct sidecar *settings, struct strs *problems)
{
	const struct claimant		*c = s->claimant;
	struct sidecar_upstream_vec	*list = &settings->upstreams;
	size_t				 n = 0;

	if (c == NULL)
		return;
	if (!c->charged)
		strs_add(problems, "it is not served, because its service has "
		    "too many of this node's listeners");
	if (!may_use(a, c, settings->target, CLAIM_TARGET, problems)) {
		str_set(&settings->target, NULL);
		str_set(&settings->listen, NULL);
	} else if (!may_use(a, c, settings->listen, CLAIM_PUBLIC, problems))
		str_set(&settings->listen, NULL);
	for (size_t i = 0; i < list->n; i++)
		if (may_use(a, c, list->item[i].listen, CLAIM_UPSTREAM,
		    problems))
			list->item[n++] = list->item[i];
		else
			schema_clear(&sidecar_upstream_schema, &list->item[i]);
	list->n = n;
}

/* ---- for checkd ---- */

/* Returns 0 if checkd need not know the claim. */
static enum mesh_port_use
use_of(const struct agent *a, const struct claim *claim)
{
	bool loopback = listen_is_loopback(&claim->at);

	if (claim->named ||
	    ((claim->kind & CLAIM_APPLICATION) != 0 && !a->cat.acl.enabled))
		return 0;
	switch (claim->kind) {
	case CLAIM_PUBLIC:
		return claim->of->served ? MESH_PORT_PUBLIC : 0;
	case CLAIM_UPSTREAM:
		return claim->waiting ? 0 : claim->of->served ?
		    MESH_PORT_LISTENER : MESH_PORT_OTHER_UPSTREAM;
	case CLAIM_REGISTERED:
		return loopback || listen_is_wildcard(&claim->at) ?
		    MESH_PORT_REGISTERED : 0;
	case CLAIM_TARGET:
		return MESH_PORT_APPLICATION;
	case CLAIM_PROBED:
		return claim->of->life == CLAIMANT_CURRENT &&
		    claim->of->privileged ? MESH_PORT_PROBED : 0;
	case CLAIM_REQUESTED:
		return claim->of->privileged ||
		    (loopback && a->cat.acl.enabled) ||
		    claim_next_rival(a->claims, claim, CLAIM_TARGET,
		    NULL) != NULL ? MESH_PORT_REQUESTED : 0;
	}
	return 0;
}

/* checkd reads all entries of a port for each connection. */
static bool
repeats(const struct claim *claim, const struct claim *listed)
{
	return listed != NULL && (claim->kind & CLAIM_LISTENER) == 0 &&
	    listed->traits == claim->traits &&
	    listen_compare_ip(&listed->at, &claim->at) == 0 &&
	    strcmp(listed->of->owner, claim->of->owner) == 0;
}

static void
list_port(const struct agent *a, uint16_t port, struct mesh_ports *list)
{
	struct claim		*claim = NULL, *last = NULL;
	struct mesh_port	*item;
	enum mesh_port_use	 use;

	while ((claim = claim_next(a->claims, port, claim)) != NULL) {
		if (repeats(claim, last) || (use = use_of(a, claim)) == 0)
			continue;
		last = claim;
		item = VEC_ADD(&list->ports);
		item->use = use;
		item->service = xstrdup(claim->of->owner);
		item->address = xstrdup(claim->address);
		item->privileged = claim->of->privileged;
		item->reserved = claim->standing != STANDING_VALID ||
		    claim->of->life == CLAIMANT_RESERVED;
		if (claim->kind == CLAIM_PUBLIC)
			item->id = xstrdup(claim->of->service->svc.id);
	}
}

void
mesh_claims_list(const struct agent *a, struct mesh_ports *list)
{
	const struct claim *claim = NULL;

	memset(list, 0, sizeof(*list));
	while (a->claims != NULL &&
	    (claim = claim_next_port(a->claims, claim)) != NULL)
		list_port(a, claim->at.port, list);
}
