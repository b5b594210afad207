/*
 * The reports of conflicts between claims; see mesh_claims.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/mesh_int.h"

/* What mesh_claims_audit() knows about a claim. */
struct audited {
	struct claim		*claim;
	const struct claim	*rival;
};

static struct mesh_party
party_of(const struct claim *claim)
{
	if (claim == NULL)
		return (struct mesh_party){ 0 };
	return (struct mesh_party){
		.kind = claim->of->check != NULL ? "check" : "service",
		.id = claimant_id(claim->of), .owner = claim->of->owner
	};
}

static void
report(const struct claim *claim, const struct claim *rival,
    mesh_claims_conflict_fn *fn, void *arg)
{
	const struct mesh_conflict conflict = {
		.loser = party_of(claim), .rival = party_of(rival),
		.address = claim->address,
		.mutual = rival != NULL && rival->standing != STANDING_VALID
	};

	fn(&conflict, arg);
}

void
mesh_claims_each_conflict(const struct agent *a, mesh_claims_conflict_fn *fn,
    void *arg)
{
	const struct claimant	*c;
	const struct claim	*claim, *rival;

	if (a->claims == NULL)
		return;
	TAILQ_FOREACH(c, &a->claims->current, entry)
		for (size_t i = 0; i < c->claims.n; i++) {
			claim = &c->claims.item[i];
			if (claim_is_usable(claim))
				continue;
			rival = claim_find_obstacle(a->claims, claim);
			if (rival == NULL && !claim_is_agents_own(a, claim))
				continue;
			report(claim, rival, fn, arg);
			break;
		}
}

/* ---- the audit ---- */

/* Returns the listener for whose sake checkd refuses a check, or NULL. */
static const struct claim *
find_guarded(const struct agent *a, const struct claim *claim)
{
	struct listen_target	 t;
	struct claim		*other = NULL;

	if (claim->of->check == NULL || claim->named ||
	    check_def_kind(&claim->of->check->def) == CHECK_UDP ||
	    !listen_target_parse(&t, claim->address) || (!t.loopback &&
	    strcmp(t.host, str_or(a->conf.advertise_addr, "")) != 0))
		return NULL;
	while ((other = claim_next_rival(a->claims, claim, CLAIM_LISTENER,
	    other)) != NULL)
		if (other->of->served ||
		    (other->kind == CLAIM_UPSTREAM && !claim->of->privileged))
			break;
	return other;
}

/* Two privileged listeners could not share a port in any version. */
static const struct claim *
find_new_obstacle(const struct agent *a, const struct claim *claim)
{
	if (claim_is_usable(claim))
		return find_guarded(a, claim);
	return claim->of->privileged ? NULL :
	    claim_find_obstacle(a->claims, claim);
}

/* Returns true if the API would accept the claim after those in the table. */
static bool
could_be_last(const struct agent *a, const struct claim *claim,
    const struct acl *acl)
{
	struct claimant	plain = *claim->of;
	struct claim	copy = *claim;

	plain.privileged = false;
	copy.of = &plain;
	copy.standing = STANDING_REJECTED;
	return claim_is_acceptable(a, &copy, acl, NULL);
}

/*
 * Removes each claim that the API would accept as the last one, until there is
 * none.  What remains conflicts in any order.  The ACL has agent:write, because
 * a missing permission is reported separately.
 */
static void
remove_acceptable(struct agent *a, const struct audited *all, size_t n)
{
	struct acl_part		 part = { .name = "" };
	const struct acl	*acl;
	char			*why = NULL;
	bool			 removed = true;

	part.rules = acl_rules_parse("agent_prefix \"\" { policy = \"write\" }",
	    ACL_SYNTAX_CURRENT, &why);
	acl = acl_new("", &part, 1, ACL_DEFAULT_DENY);
	while (removed) {
		removed = false;
		for (size_t i = 0; i < n; i++) {
			if (all[i].claim->traits == 0)
				continue;
			claim_remove(a->claims, all[i].claim);
			if (could_be_last(a, all[i].claim, acl))
				removed = true;
			else
				claim_insert(a->claims, all[i].claim);
		}
	}
	acl_drop(acl);
	acl_rules_drop(part.rules);
}

void
mesh_claims_audit(struct agent *a, mesh_claims_conflict_fn *fn, void *arg)
{
	const struct claimant	*reported = NULL;
	struct claimant		*c;
	struct audited		*all;
	struct claim		*claim, wide;
	size_t			 n = 0;

	all = xcalloc(a->claims->nclaims + 1, sizeof(*all));
	TAILQ_FOREACH(c, &a->claims->current, entry)
		for (size_t i = 0; i < c->claims.n; i++, n++) {
			all[n].claim = &c->claims.item[i];
			all[n].rival = find_new_obstacle(a, all[n].claim);
		}
	remove_acceptable(a, all, n);
	for (size_t i = 0; i < n; i++) {
		claim = all[i].claim;
		wide = claim_widened(claim);
		if (all[i].rival == NULL && claim->traits != 0 &&
		    !claim->of->privileged)
			all[i].rival = claim_find_stranger(a->claims, &wide,
			    CLAIM_ANY);
		if (claim->of == reported || (all[i].rival == NULL &&
		    (claim->of->privileged ||
		    !claim_needs_agent_write(a, claim))))
			continue;
		report(claim, all[i].rival, fn, arg);
		reported = claim->of;
	}
	for (size_t i = 0; i < n; i++)
		claim_changed(a->claims, all[i].claim);
	free(all);
}
