/*
 * How claims begin and end; see mesh_claims.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/mesh_int.h"
#include "common/model/owner.h"

#define ENDED_MAX	1024	/* claims that are remembered after their end */

bool
mesh_claims_use_port(const struct agent *a, uint16_t port, const char *owner)
{
	struct claim *claim = NULL;

	while (a->claims != NULL &&
	    (claim = claim_next_owner(a->claims, port, claim)) != NULL)
		if (claim->of->life == CLAIMANT_CURRENT ||
		    (owner != NULL && strcmp(claim->of->owner, owner) != 0))
			return true;
	return false;
}

/* ---- privilege ---- */

bool
claim_may_write(const struct agent *a, const struct acl *acl, const char *owner)
{
	return strcmp(owner, AGENT_OWNER_NODE) == 0 ?
	    acl_allows(acl, ACL_NODE, MAY_WRITE, a->conf.node_name) :
	    acl_allows(acl, ACL_SERVICE, MAY_WRITE, owner);
}

/*
 * Returns whether a registration is privileged.  old is its claimant so far, or
 * NULL.  Only a request changes the privilege of an API registration.
 */
static bool
is_privileged(const struct agent *a, const struct claimant *c,
    const struct claimant *old, enum agent_source source)
{
	if (source != AGENT_REMOTE)
		return true;
	if (a->registrar != NULL)
		return acl_writes_all(a->registrar, ACL_SERVICE);
	return old != NULL ? old->privileged :
	    claimant_was_privileged(a->claims, c);
}

/* ---- claims that have ended ---- */

static void
remove_ended(struct mesh_claims *all, struct claimant *c)
{
	claim_remove(all, &c->claims.item[0]);
	TAILQ_REMOVE(&all->ended, c, entry);
	budget_release(all->ended_budget, c->owner, 1);
	all->unsettled |= c->life == CLAIMANT_RESERVED;
	all->changes++;
	claimant_free(c);
}

static void
evict_ended(struct mesh_claims *all)
{
	struct claimant	*c;
	const char	*largest;

	while (!all->loading && budget_used(all->ended_budget) > ENDED_MAX) {
		largest = budget_to_evict(all->ended_budget);
		c = TAILQ_FIRST(&all->ended);
		while (largest != NULL &&
		    !budget_counts_as(all->ended_budget, c->owner, largest))
			c = TAILQ_NEXT(c, entry);
		remove_ended(all, c);
	}
}

void
claims_add_ended(struct mesh_claims *all, struct claimant *c)
{
	claim_insert(all, &c->claims.item[0]);
	TAILQ_INSERT_TAIL(&all->ended, c, entry);
	budget_charge(all->ended_budget, c->owner, 1);
	if (c->life == CLAIMANT_RESERVED)
		all->expire_at = 0;
	all->changes++;
	evict_ended(all);
}

/* Returns true if the first claim has every address of the second. */
static bool
includes(const struct claim *a, const struct claim *b)
{
	return (!a->named || b->named) && listen_includes(&a->at, &b->at);
}

/*
 * Returns true if the port has gone to a privileged claim.  A privileged claim
 * that shares a port needs no reservation, because the other one protects it.
 */
static bool
has_lost(const struct mesh_claims *all, const struct claim *claim)
{
	const unsigned	 without = TRAIT_NOT_IN_FORCE | TRAIT_WAITING |
			    TRAIT_PLAIN | CLAIM_CHECKED;
	struct claim	*other = NULL;

	while ((other = claim_search(all, claim, without, other)) != NULL)
		if (!claim->of->privileged || includes(other, claim))
			return true;
	return false;
}

/* Remembers a claim that is no longer in the table. */
static void
retire(struct mesh_claims *all, const struct claim *claim)
{
	const bool	 privileged = claim->of->privileged;
	const bool	 suspended = claim->standing == STANDING_SUSPENDED;
	struct claimant	*c;
	struct claim	*copy, *same = NULL;
	bool		 lost;

	if (suspended ? claim_next_suspended(all, claim, NULL) != NULL :
	    claim->standing == STANDING_REJECTED || claim->waiting ||
	    claim->overruled)
		return;
	while ((same = claim_next_same(all, claim, same)) != NULL)
		if (same->of->privileged == privileged &&
		    same->of->life != CLAIMANT_RECALLED &&
		    (!same->waiting || same->returning))
			return;
	if ((lost = has_lost(all, claim)) && (privileged || suspended))
		return;
	c = claimant_new(claim->of->owner);
	c->privileged = privileged;
	c->life = lost ? CLAIMANT_FORMER : CLAIMANT_RESERVED;
	copy = claimant_add(c, claim->address, claim->kind);
	copy->named = claim->named;
	copy->standing = claim->standing;
	claims_add_ended(all, c);
}

/*
 * A listener cannot return to a port that another service has begun to use.  A
 * privileged registration needs no former claim, and a suspended one gets none.
 */
static void
end_reservation(struct mesh_claims *all, struct claimant *c)
{
	struct claim *claim = &c->claims.item[0];

	if (c->privileged || claim->standing != STANDING_VALID ||
	    ((claim->kind & CLAIM_LISTENER) != 0 &&
	    claim_next_rival(all, claim, CLAIM_ANY, NULL) != NULL)) {
		remove_ended(all, c);
		return;
	}
	c->life = CLAIMANT_FORMER;
	claim_changed(all, claim);
	all->unsettled = true;
	all->changes++;
}

static void
expire_reservations(struct mesh_claims *all, uint64_t now)
{
	struct claimant *c, *next;

	all->expire_at = AGENT_NEVER;
	TAILQ_FOREACH_SAFE(c, &all->ended, entry, next) {
		if (c->life != CLAIMANT_RESERVED)
			continue;
		if (c->until == 0)
			c->until = now + MESH_RESERVED_MS;
		if (c->until <= now)
			end_reservation(all, c);
		else if (c->until < all->expire_at)
			all->expire_at = c->until;
	}
}

static bool
displaces(const struct agent *a, const struct claim *claim,
    const struct claimant *ended)
{
	if (ended->life != CLAIMANT_RESERVED)
		return ended->life == CLAIMANT_FORMER;
	return (claim->kind & CLAIM_CHECKED) == 0 && (claim->of->privileged ||
	    (a->registrar != NULL &&
	    claim_may_write(a, a->registrar, ended->owner)));
}

/* Nobody can see ended claims, so nobody means to share a port with them. */
void
claims_displace(struct agent *a, const struct claim *claim)
{
	struct mesh_claims	*all = a->claims;
	const unsigned		 without = TRAIT_CURRENT | TRAIT_RECALLED;
	struct claim		*other, *next;

	for (other = claim_search(all, claim, without, NULL); other != NULL;
	    other = next) {
		if ((next = claim_next_in_group(claim, other)) == NULL)
			next = claim_search(all, claim, without, other);
		if (displaces(a, claim, other->of))
			remove_ended(all, other->of);
	}
}

/* ---- changes ---- */

/*
 * Takes the place of the owner's equal claims that have ended.  Returns false
 * if the owner has no equal claim with the same privilege.
 */
static bool
resume(struct mesh_claims *all, struct claim *claim)
{
	struct claim	*same, *next;
	bool		 found = false;

	for (same = claim_next_same(all, claim, NULL); same != NULL;
	    same = next) {
		next = claim_next_same(all, claim, same);
		if (same->of->privileged != claim->of->privileged)
			continue;
		found = true;
		claim->postponed |= same->postponed;
		if (same->of->life == CLAIMANT_RECALLED)
			claim->of->unverified |= same->of->unverified;
		if (same->of->life == CLAIMANT_RECALLED ||
		    same->of->life == CLAIMANT_RESERVED)
			claim->returning |= claim->waiting && !same->waiting;
		if (same->of->life == CLAIMANT_FORMER ||
		    same->of->life == CLAIMANT_RESERVED)
			remove_ended(all, same->of);
	}
	return found;
}

/* The same for suspended claims, whatever their privilege. */
static bool
resume_suspended(struct mesh_claims *all, const struct claim *claim)
{
	struct claim	*same, *next;
	bool		 found = false;

	for (same = claim_next_suspended(all, claim, NULL); same != NULL;
	    same = next) {
		next = claim_next_suspended(all, claim, same);
		found = true;
		if (same->of->life == CLAIMANT_RESERVED ||
		    same->of->life == CLAIMANT_FORMER)
			remove_ended(all, same->of);
	}
	return found;
}

static void
enter_claim(struct agent *a, struct claim *claim,
    const struct claimant *replaced, const struct acl *acl)
{
	struct mesh_claims	*all = a->claims;
	const struct claimant	*old;
	const struct claim	*was;
	bool			 known = resume(all, claim);
	bool			 suspended = resume_suspended(all, claim);

	old = claimant_predecessor(replaced, claim->of);
	if (old != NULL &&
	    (was = claimant_find(old, claim->address, claim->kind)) != NULL &&
	    was->named == claim->named) {
		claim->returning = was->returning;
		claim->postponed = was->postponed;
		claim->waiting &= was->waiting || !old->served;
	}
	/* The API also accepts the renewal of a claim that stays suspended. */
	if (claim->of->privileged || (acl != NULL &&
	    (known || claim_is_acceptable(a, claim, acl, replaced)))) {
		if (!known)
			claims_displace(a, claim);
	} else if (!known || (all->loading && !all->recalled)) {
		claim->of->unverified |= all->loading;
		if (all->recalled || !all->loading)
			claim->standing = suspended ? STANDING_SUSPENDED :
			    STANDING_REJECTED;
		all->verify_at = 0;
	}
	claim_insert(all, claim);
}

/*
 * Replaces the claimant of a service or check.  acl is that of the request, or
 * NULL if there is none.
 */
static void
enter(struct agent *a, struct claimant *c, struct claimant **slot,
    const struct acl *acl)
{
	struct mesh_claims	*all = a->claims;
	const struct claimant	*old = claimant_predecessor(*slot, c);

	if (c->claims.n == 0 && c->cost == 0) {
		claimant_free(c);
		mesh_claims_release(a, slot);
		return;
	}
	c->unverified = old != NULL && old->unverified && !c->privileged &&
	    acl == NULL;
	c->version = ++all->changes;
	c->order = old != NULL ? old->order : c->version;
	for (size_t i = 0; i < c->claims.n; i++)
		enter_claim(a, &c->claims.item[i], *slot, acl);
	TAILQ_INSERT_TAIL(&all->current, c, entry);
	all->nclaims += c->claims.n;
	budget_charge(all->ports_budget, c->owner, c->nports);
	if (c->cost > 0) {
		if (old != NULL && old->charged && c->cost <= old->cost)
			claims_charge(all, c);
		TAILQ_INSERT_TAIL(&all->sidecars, c, sidecar_entry);
		all->demand += c->cost;
		all->unsettled = true;
	}
	mesh_claims_release(a, slot);
	*slot = c;
}

void
mesh_claims_release(struct agent *a, struct claimant **claimant)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c = *claimant;

	if (all == NULL || c == NULL)
		return;
	for (size_t i = 0; i < c->claims.n; i++) {
		claim_remove(all, &c->claims.item[i]);
		/* A start reserves only what the record has. */
		if (!all->loading)
			retire(all, &c->claims.item[i]);
	}
	TAILQ_REMOVE(&all->current, c, entry);
	all->nclaims -= c->claims.n;
	budget_release(all->ports_budget, c->owner, c->nports);
	all->changes++;
	if (c->charged)
		budget_release(all->budget, c->owner, c->cost);
	if (c->cost > 0) {
		TAILQ_REMOVE(&all->sidecars, c, sidecar_entry);
		all->demand -= c->cost;
		all->unsettled = true;
	}
	claimant_free(c);
	*claimant = NULL;
}

void
claims_charge(struct mesh_claims *all, struct claimant *c)
{
	budget_charge(all->budget, c->owner, c->cost);
	c->charged = true;
	c->version = ++all->changes;
}

void
mesh_claims_update(struct agent *a, struct local_service *s)
{
	struct claimant *c;

	if (a->claims == NULL || s->deleted || agent_service_withheld(s)) {
		mesh_claims_release(a, &s->claimant);
		return;
	}
	c = claimant_new(agent_owner_of(&s->svc));
	c->service = s;
	claimant_add_service(a, c, &s->svc);
	if (s->portless != NULL && s->source == AGENT_FILE)
		claimant_add_portless(a, c, s->portless);
	c->privileged = is_privileged(a, c, s->claimant, s->source);
	enter(a, c, &s->claimant, a->registrar);
}

void
mesh_claims_update_proxies(struct agent *a)
{
	struct local_service *s;

	RB_FOREACH(s, local_services, &a->services)
		if (!str_empty(s->svc.kind) && !mesh_claims_is_served(s))
			mesh_claims_update(a, s);
}

void
mesh_claims_update_check(struct agent *a, struct local_check *check)
{
	const struct local_service	*s;
	const struct node_service	*svc;
	struct claimant			*c;

	if (a->claims == NULL || agent_check_withheld(check))
		return;
	s = agent_service_find(a, check->chk.service_id);
	svc = s != NULL ? &s->svc : NULL;
	c = claimant_new(agent_owner_of(svc));
	c->check = check;
	if (claimant_predecessor(check->reached, c) == NULL)
		mesh_claims_release(a, &check->reached);
	claimant_add_check(a, c, &check->def, svc);
	c->privileged = is_privileged(a, c, check->claimant, check->source);
	enter(a, c, &check->claimant, a->registrar);
}

void
mesh_claims_update_reached(struct agent *a, struct local_check *check,
    const struct strs *addresses)
{
	const struct claimant	*old;
	struct claimant		*c;
	struct claim		*claim;
	enum claim_kind		 kind;
	bool			 more = false;

	if (a->claims == NULL || agent_check_withheld(check) ||
	    addresses->n > MSG_REACHED_MAX)
		return;
	kind = claim_kind_of_check(&check->def,
	    !str_empty(check->chk.service_id));
	c = claimant_new(check->owner);
	c->check = check;
	old = claimant_predecessor(check->reached, c);
	for (size_t i = 0; i < addresses->n; i++) {
		const char	*address = addresses->item[i];

		if (claimant_find(check->claimant, address, kind) != NULL ||
		    (claim = claimant_add(c, address, kind)) == NULL)
			continue;
		/* Another service may have taken the port since the run. */
		if (!mesh_range_has(a, claim->at.port) &&
		    claim_is_acceptable(a, claim, a->claims->nobody, NULL))
			more |= claimant_find(old, address, kind) == NULL;
		else
			free(c->claims.item[--c->claims.n].address);
	}
	if (!more) {
		claimant_free(c);
		return;
	}
	enter(a, c, &check->reached, a->claims->nobody);
	a->ops.changed(a->ops.arg);
}

/* ---- the table ---- */

uint64_t
mesh_claims_run(struct agent *a, uint64_t now)
{
	struct mesh_claims *all = a->claims;

	if (all == NULL)
		return AGENT_NEVER;
	if (all->verify_at <= now)
		claims_verify(a, now);
	if (all->expire_at <= now)
		expire_reservations(all, now);
	return all->verify_at < all->expire_at ? all->verify_at :
	    all->expire_at;
}

size_t
mesh_claims_count(const struct agent *a)
{
	return a->claims != NULL ? a->claims->nclaims : 0;
}

uint64_t
mesh_claims_changes(const struct agent *a)
{
	return a->claims != NULL ? a->claims->changes : 0;
}

void
mesh_claims_enable(struct agent *a, uint64_t limit)
{
	a->claims = xcalloc(1, sizeof(*a->claims));
	TAILQ_INIT(&a->claims->current);
	TAILQ_INIT(&a->claims->sidecars);
	TAILQ_INIT(&a->claims->ended);
	a->claims->budget = owner_budget_new(limit);
	a->claims->ended_budget = owner_budget_new(ENDED_MAX);
	a->claims->ports_budget = owner_budget_new(0); /* see admit_ports() */
	a->claims->nobody = acl_new("", NULL, 0, ACL_DEFAULT_DENY);
	a->claims->loading = true;
}

/* What has not come back, such as a container, has ended with the restart. */
void
mesh_claims_loaded(struct agent *a)
{
	struct mesh_claims	*all = a->claims;
	struct claimant		*c, *next;

	if (all == NULL)
		return;
	TAILQ_FOREACH_SAFE(c, &all->ended, entry, next)
		if (c->life == CLAIMANT_RECALLED) {
			claim_remove(all, &c->claims.item[0]);
			retire(all, &c->claims.item[0]);
			remove_ended(all, c);
		}
	claims_suspend_trespassers(a);
	all->loading = false;
	strs_clear(&all->recalled_ids);
	evict_ended(all);
	claims_verify(a, 0);
	mesh_claims_decide(a);
}

void
mesh_claims_free(struct agent *a)
{
	struct claimant *c, *next;

	if (a->claims == NULL)
		return;
	TAILQ_FOREACH_SAFE(c, &a->claims->ended, entry, next)
		remove_ended(a->claims, c);
	strs_clear(&a->claims->recalled_ids);
	acl_drop(a->claims->nobody);
	budget_free(a->claims->ports_budget);
	budget_free(a->claims->ended_budget);
	budget_free(a->claims->budget);
	free(a->claims);
}
