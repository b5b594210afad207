/*
 * The range of the sidecars' automatic ports; see mesh_claims.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/mesh_int.h"
#include "common/model/owner.h"
#include "common/privsep/condition.h"

/* A service's first automatic port is never refused while one is free. */
int
claims_admit_range(const struct agent *a, const struct claimant *c,
    struct agent_error *err)
{
	int64_t			 min = a->cat.sidecar_min_port;
	int64_t			 max = a->cat.sidecar_max_port;
	const struct claim	*claim;
	struct budget		*range;
	uint64_t		 more = 0;
	bool			 fits;

	for (size_t i = 0; min > 0 && i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		more += claim->at.port >= min && claim->at.port <= max &&
		    !claimant_has_port(c, i, claim->at.port) &&
		    claim_next(a->claims, claim->at.port, NULL) == NULL;
	}
	if (more == 0)
		return 0;
	range = owner_budget_new((uint64_t)(max - min + 1));
	for (int64_t port = min; port <= max && port <= UINT16_MAX; port++)
		if ((claim = claim_next(a->claims, (uint16_t)port,
		    NULL)) != NULL)
			budget_charge(range, claim->of->owner, 1);
	fits = budget_used_by(range, c->owner) + more == 1 ||
	    budget_admits(range, c->owner, more);
	if (!fits)
		condition_set_budget("sidecar_ports", range);
	budget_free(range);
	return fits ? 0 : def_error(err, CALL_INVALID, "%.200s would have too "
	    "many of the ports from ports.sidecar_min_port to "
	    "ports.sidecar_max_port; widen that range, or choose other ports",
	    c->owner);
}

bool
mesh_claims_admit_port(struct agent *a, const struct service_def *sidecar,
    int64_t port)
{
	struct node_service	 svc;
	const struct claim	*claim;
	struct claimant		*c;
	bool			 taken = false;

	if (a->claims == NULL)
		return true;
	if (!a->claims->loading)
		claims_settle(a);
	service_def_resolve(sidecar, &svc);
	svc.port = port;
	c = claimant_new(agent_owner_of(&svc));
	c->privileged = true;	/* any equal claim of the owner counts */
	claimant_add_service(a, c, &svc);
	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		taken |= claim->at.port == port &&
		    claim_find_same(a->claims, claim) == NULL &&
		    claim_search(a->claims, claim, TRAIT_FORMER, NULL) != NULL;
	}
	claimant_free(c);
	schema_clear(&node_service_schema, &svc);
	return !taken;
}

/* Without a record of the claims, the file's own record of its port decides. */
bool
mesh_claims_keep_port(struct agent *a, const struct service_def *sidecar,
    int64_t port)
{
	return a->claims != NULL &&
	    ((a->claims->loading && !a->claims->recalled) ||
	    mesh_claims_admit_port(a, sidecar, port));
}

static bool
is_same_owner(const char *a, const char *b)
{
	struct owner_name x, y;

	return strcmp(owner_of_service(&x, a), owner_of_service(&y, b)) == 0;
}

/*
 * Fills in the owner of each port, or "" if it has several or a privileged one.
 * Rejected claims count too, because their registrations occupy the range.
 */
static void
find_sole_owners(const struct agent *a, const char **owners)
{
	const struct claimant	*c;
	const char		**owner;

	TAILQ_FOREACH(c, &a->claims->current, entry)
		for (size_t i = 0; i < c->claims.n; i++) {
			owner = &owners[c->claims.item[i].at.port];
			if (c->privileged || (*owner != NULL &&
			    !is_same_owner(c->owner, *owner)))
				*owner = "";
			else
				*owner = c->owner;
		}
}

int64_t
mesh_claims_hoarded_port(const struct agent *a, const bool *excluded)
{
	const int64_t	 min = a->cat.sidecar_min_port;
	const int64_t	 max = a->cat.sidecar_max_port;
	struct budget	*range;
	const char	**owners;
	int64_t		 port = min;

	if (a->claims == NULL || min <= 0 || max < min || max > UINT16_MAX)
		return 0;
	range = owner_budget_new((uint64_t)(max - min + 1));
	owners = xcalloc(UINT16_MAX + 1, sizeof(*owners));
	find_sole_owners(a, owners);
	for (; port <= max; port++) {
		if (str_empty(owners[port]) || excluded[port])
			continue;
		budget_charge(range, owners[port], 1);
		if (budget_used_by(range, owners[port]) >
		    budget_limit(range) / 2)
			break;
	}
	free(owners);
	budget_free(range);
	return port <= max ? port : 0;
}

int64_t
mesh_claims_reserved_port(const struct agent *a, const char *owner,
    const bool *excluded)
{
	const struct claimant	*c;
	const struct claim	*claim;

	if (a->claims == NULL)
		return 0;
	TAILQ_FOREACH(c, &a->claims->ended, entry) {
		claim = &c->claims.item[0];
		if (c->life == CLAIMANT_RESERVED &&
		    claim->kind == CLAIM_PUBLIC &&
		    claim->standing == STANDING_VALID &&
		    strcmp(c->owner, owner) == 0 && !excluded[claim->at.port] &&
		    claim->at.port >= a->cat.sidecar_min_port &&
		    claim->at.port <= a->cat.sidecar_max_port)
			return claim->at.port;
	}
	return 0;
}
