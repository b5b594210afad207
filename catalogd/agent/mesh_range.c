/*
 * The range of the sidecars' automatic ports; see mesh_claims.h.
 */
#include <stdlib.h>
#include <string.h>

#include "catalogd/agent/agent_owner.h"
#include "catalogd/agent/mesh_int.h"
#include "common/model/owner.h"
#include "common/privsep/condition.h"

#define RANGE_BUDGET	"sidecar_ports"

bool
mesh_range_has(const struct agent *a, int64_t port)
{
	return a->cat.sidecar_min_port > 0 && port >= a->cat.sidecar_min_port &&
	    port <= a->cat.sidecar_max_port && port <= UINT16_MAX;
}

/* Returns true if the owner has a claim there without any of those traits. */
static bool
has_claim(const struct mesh_claims *all, const char *owner, uint16_t port,
    unsigned without)
{
	struct owner_name	 wanted, name;
	struct claim		*claim = NULL;

	owner_of_service(&wanted, owner);
	while ((claim = claim_next_owner(all, port, claim)) != NULL)
		if ((claim->traits & without) == 0 &&
		    strcmp(owner_of_service(&name, claim->of->owner),
		    wanted.text) == 0)
			break;
	return claim != NULL;
}

/*
 * Returns a new budget in which each claimed port counts once.  The requester
 * pays for every port that it shares, because it would keep the port when the
 * others leave.  The ports that it asks for are left out.  c may be NULL.
 */
static struct budget *
range_budget(const struct agent *a, const struct claimant *c, const bool *asked)
{
	const struct claim	*at = NULL, *first;
	struct budget		*range;
	uint16_t		 port;

	range = owner_budget_new((uint64_t)(a->cat.sidecar_max_port -
	    a->cat.sidecar_min_port + 1));
	while ((at = claim_next_port(a->claims, at)) != NULL) {
		port = at->at.port;
		if (!mesh_range_has(a, port) || (c != NULL && asked[port]) ||
		    (first = claim_next(a->claims, port, NULL)) == NULL)
			continue;
		budget_charge(range, c != NULL && has_claim(a->claims, c->owner,
		    port, 0) ? c->owner : first->of->owner, 1);
	}
	return range;
}

/* A service's first automatic port is never refused. */
int
claims_admit_range(const struct agent *a, const struct claimant *c,
    struct agent_error *err)
{
	struct budget	*range;
	bool		*asked = NULL, fits;
	uint64_t	 more = 0;
	uint16_t	 port;

	for (size_t i = 0; i < c->claims.n; i++) {
		port = c->claims.item[i].at.port;
		if (!mesh_range_has(a, port) ||
		    has_claim(a->claims, c->owner, port, 0))
			continue;
		if (asked == NULL)
			asked = xcalloc(UINT16_MAX + 1, sizeof(*asked));
		more += !asked[port];
		asked[port] = true;
	}
	if (more == 0)
		return 0;
	range = range_budget(a, c, asked);
	fits = budget_used_by(range, c->owner) + more == 1 ||
	    budget_admits(range, c->owner, more);
	if (!fits)
		condition_set_budget(RANGE_BUDGET, range);
	budget_free(range);
	free(asked);
	return fits ? 0 : def_error(err, CALL_INVALID, "%.200s would have too "
	    "many of the ports from ports.sidecar_min_port to "
	    "ports.sidecar_max_port; widen that range, or choose other ports",
	    c->owner);
}

void
mesh_claims_report_range(const struct agent *a)
{
	struct budget *range;

	if (a->claims == NULL || !mesh_range_has(a, a->cat.sidecar_min_port))
		return;
	range = range_budget(a, NULL, NULL);
	condition_set_budget(RANGE_BUDGET, range);
	budget_free(range);
}

static bool
is_available(const struct agent *a, const struct service_def *sidecar,
    int64_t port)
{
	struct node_service	 svc;
	const struct claim	*claim;
	struct claimant		*c;
	bool			 taken = false;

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

bool
mesh_claims_admit_port(struct agent *a, const struct service_def *sidecar,
    int64_t port)
{
	if (a->claims == NULL)
		return true;
	if (!a->claims->loading)
		claims_settle(a);
	return is_available(a, sidecar, port);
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

int64_t
mesh_claims_reserved_port(struct agent *a, const struct service_def *sidecar,
    const char *owner, const bool *excluded)
{
	const struct claimant	*c;
	const struct claim	*claim;
	uint16_t		 port;

	if (a->claims == NULL)
		return 0;
	if (!a->claims->loading)
		claims_settle(a);
	TAILQ_FOREACH(c, &a->claims->ended, entry) {
		claim = &c->claims.item[0];
		port = claim->at.port;
		if (c->life == CLAIMANT_RESERVED &&
		    claim->kind == CLAIM_PUBLIC &&
		    claim->standing == STANDING_VALID &&
		    strcmp(c->owner, owner) == 0 &&
		    mesh_range_has(a, port) && !excluded[port] &&
		    !has_claim(a->claims, owner, port, TRAIT_RESERVED) &&
		    is_available(a, sidecar, port))
			return port;
	}
	return 0;
}
