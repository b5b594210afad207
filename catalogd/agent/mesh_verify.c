/*
 * Claims that no request has brought; see mesh_claims.h.
 *
 * A stored registration can load with a claim that the API never saw, and a
 * check can return with its container.  Such a claim is rejected until the API
 * would accept it from the registration's token.  Like a refused request, it
 * has no effect on any other service.
 *
 * If neither of two rivals is in the record, as after an upgrade, the agent
 * does not know which has the right to a port.  A claim is then suspended if it
 * could take another service's traffic or reach its application.  It gives no
 * access, but keeps its rivals out, so two suspended rivals stay so.
 * catalogd/upgrade.h lets an administrator resolve such conflicts first.
 */
#include <stdlib.h>

#include "catalogd/agent/mesh_int.h"

#define VERIFY_MS	1000	/* between attempts */

static void
set_standing(struct mesh_claims *all, struct claim *claim,
    enum claim_standing standing)
{
	claim->standing = standing;
	claim_changed(all, claim);
	claim->of->version = ++all->changes;
	all->unsettled = true;
}

static void
make_valid(struct agent *a, struct claim *claim)
{
	claims_displace(a, claim);
	set_standing(a->claims, claim, STANDING_VALID);
}

static const char *
token_of(const struct claimant *c)
{
	return str_or(c->service != NULL ? c->service->token : c->check->token,
	    "");
}

const struct claim *
claim_find_stranger(const struct mesh_claims *all, const struct claim *claim,
    unsigned kinds)
{
	struct claim *other = NULL;

	while ((other = claim_search(all, claim,
	    TRAIT_PAST | TRAIT_OTHER_KINDS(kinds), other)) != NULL)
		if (other->of->life != CLAIMANT_CURRENT ||
		    strcmp(token_of(other->of), token_of(claim->of)) != 0)
			break;
	return other;
}

static bool
has_rival(const struct mesh_claims *all, const struct claim *claim,
    unsigned kinds)
{
	return claim_find_stranger(all, claim, kinds) != NULL;
}

/*
 * Sidecars on other hosts often have the same public port, and applications do
 * not use the range of automatic ports.
 */
static bool
hides_application(const struct agent *a, const struct claim *claim)
{
	const unsigned	 without = TRAIT_PAST | TRAIT_NAMED |
			    TRAIT_OTHER_KINDS(CLAIM_APPLICATION);
	struct claim	*other = NULL;

	if (mesh_range_has(a, claim->at.port))
		return false;
	while ((other = claim_search(a->claims, claim, without, other)) != NULL)
		if (other->kind == CLAIM_TARGET ||
		    listen_is_wildcard(&other->at))
			return true;
	return false;
}

/* A mere check does not close a port to the service that has registered it. */
static bool
trespasses(const struct agent *a, const struct claim *claim)
{
	const struct mesh_claims	*all = a->claims;
	/* The agent does not know every name and address of its host. */
	const struct claim		 wide = claim_widened(claim);

	if (claim->kind == CLAIM_UPSTREAM)
		return has_rival(all, claim, CLAIM_LISTENER | CLAIM_REGISTERED) ||
		    (claim_is_network_upstream(claim) && claim->of->served &&
		    has_rival(all, &wide, CLAIM_REGISTERED));
	if (claim->kind == CLAIM_PUBLIC)
		return has_rival(all, claim, CLAIM_LISTENER) ||
		    hides_application(a, claim);
	return claim->kind != CLAIM_PROBED && listen_is_loopback(&claim->at) &&
	    (has_rival(all, &wide, CLAIM_REGISTERED) ||
	    has_rival(all, claim, CLAIM_TARGET |
	    (claim_is_on_own_port(all, claim) ? 0 : CLAIM_REQUESTED)));
}

/* Returns true if the claim is not in the record, and does not lose to it. */
static bool
is_undecided(const struct agent *a, const struct claim *claim)
{
	if (!a->claims->recalled)
		return claim->of->unverified;
	return claim->standing == STANDING_REJECTED &&
	    claim_is_acceptable(a, claim, a->claims->nobody, NULL);
}

void
claims_suspend_trespassers(struct agent *a)
{
	struct claimant	*c;
	struct claim	**undecided;
	size_t		 n = 0;

	undecided = xcalloc(a->claims->nclaims + 1, sizeof(struct claim *));
	TAILQ_FOREACH(c, &a->claims->current, entry)
		for (size_t i = 0; i < c->claims.n; i++)
			if (is_undecided(a, &c->claims.item[i]))
				undecided[n++] = &c->claims.item[i];
	for (size_t i = 0; i < n; i++)
		make_valid(a, undecided[i]);
	for (size_t i = 0; i < n; i++)
		if (trespasses(a, undecided[i]))
			set_standing(a->claims, undecided[i],
			    STANDING_SUSPENDED);
	free(undecided);
}

static bool
is_pending(const struct claimant *c)
{
	for (size_t i = 0; i < c->claims.n; i++)
		if (c->claims.item[i].standing != STANDING_VALID)
			return true;
	return c->unverified;
}

static void
end_unverified(struct mesh_claims *all, struct claimant *c, bool privileged)
{
	c->privileged = privileged;
	c->unverified = false;
	for (size_t i = 0; i < c->claims.n; i++)
		claim_changed(all, &c->claims.item[i]);
	all->changes++;
}

/*
 * Root registers without a token, but so do users of the default token, so only
 * an upgrade presumes root.
 */
static void
verify(struct agent *a, struct claimant *c)
{
	struct mesh_claims	*all = a->claims;
	const char		*secret = token_of(c);
	const struct acl	*acl = NULL;
	enum rights_found	 found = RIGHTS_REFUSED;
	struct claim		*claim;
	bool			 trusted;

	trusted = !a->cat.acl.enabled || a->ops.token == NULL ||
	    (c->unverified && !all->recalled && *secret == '\0');
	if (!trusted)
		found = a->ops.token(secret, &acl, a->ops.arg);
	if (found != RIGHTS_KNOWN)
		acl = all->nobody;
	if (c->unverified && found != RIGHTS_ASKING)
		end_unverified(all, c, trusted ||
		    acl_writes_all(acl, ACL_SERVICE));
	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		if (claim->standing != STANDING_VALID &&
		    (trusted || c->privileged ||
		    claim_is_acceptable(a, claim, acl, NULL)))
			make_valid(a, claim);
	}
}

void
claims_verify(struct agent *a, uint64_t now)
{
	struct claimant *c;

	a->claims->verify_at = AGENT_NEVER;
	TAILQ_FOREACH(c, &a->claims->current, entry) {
		if (!is_pending(c))
			continue;
		verify(a, c);
		if (is_pending(c))
			a->claims->verify_at = now + VERIFY_MS;
	}
}
