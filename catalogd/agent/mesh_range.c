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

/* No budget applies to files, so their service needs a plain claim as well. */
const char *
claims_over_range(const struct agent *a)
{
	const struct claimant	*c = NULL;
	const char		*largest;
	struct budget		*range;
	uint64_t		 amount;

	if (!mesh_range_has(a, a->cat.sidecar_min_port))
		return NULL;
	range = range_budget(a, NULL, NULL);
	if ((largest = budget_largest(range, &amount)) != NULL && amount > 1 &&
	    budget_limit_for(amount) > budget_limit(range))
		TAILQ_FOREACH(c, &a->claims->current, entry)
			if (!c->privileged &&
			    budget_counts_as(range, c->owner, largest))
				break;
	budget_free(range);
	return c != NULL ? c->owner : NULL;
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

/*
 * Returns a new claimant for the sidecar on that port.  The definition is not
 * validated yet, so its lists of other ports are left out.
 */
static struct claimant *
place(const struct agent *a, const struct service_def *sidecar, int64_t port)
{
	struct service_def	 bare = {	/* borrowed */
		.id = sidecar->id, .name = sidecar->name, .kind = sidecar->kind,
		.address = sidecar->address, .port = port,
		.proxy = sidecar->proxy
	};
	struct node_service	 svc;
	struct claimant		*c;

	bare.proxy.upstreams = (struct bytes){ 0 };
	service_def_resolve(&bare, &svc);
	c = claimant_new(agent_owner_of(&svc));
	c->privileged = true;	/* any equal claim of the owner counts */
	claimant_add_service(a, c, &svc);
	schema_clear(&node_service_schema, &svc);
	return c;
}

bool
mesh_claims_admit_port(struct agent *a, const struct service_def *sidecar,
    int64_t port)
{
	const struct claim	*claim;
	struct claimant		*c;
	bool			 taken = false;

	if (a->claims == NULL)
		return true;
	if (!a->claims->loading)
		claims_settle(a);
	c = place(a, sidecar, port);
	for (size_t i = 0; i < c->claims.n; i++) {
		claim = &c->claims.item[i];
		taken |= claim->at.port == port &&
		    claim_find_same(a->claims, claim) == NULL &&
		    claim_search(a->claims, claim, TRAIT_FORMER, NULL) != NULL;
	}
	claimant_free(c);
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

/* Returns true if the ended claim reserves a port for such a new claim. */
static bool
reserves(const struct claim *ended, const struct claim *wanted)
{
	return ended->of->life == CLAIMANT_RESERVED &&
	    ended->standing == STANDING_VALID && ended->kind == wanted->kind &&
	    listen_compare_ip(&ended->at, &wanted->at) == 0 &&
	    strcmp(ended->of->owner, wanted->of->owner) == 0;
}

int64_t
mesh_claims_reserved_port(const struct agent *a,
    const struct service_def *sidecar, const bool *excluded)
{
	const struct claimant	*ended;
	const struct claim	*wanted = NULL;
	struct claimant		*c;
	uint16_t		 port = 0;

	if (a->claims == NULL)
		return 0;
	c = place(a, sidecar, UINT16_MAX);
	for (size_t i = 0; i < c->claims.n && wanted == NULL; i++)
		if (c->claims.item[i].at.port == UINT16_MAX)
			wanted = &c->claims.item[i];
	TAILQ_FOREACH(ended, &a->claims->ended, entry) {
		port = ended->claims.item[0].at.port;
		if (wanted != NULL && mesh_range_has(a, port) &&
		    !excluded[port] &&
		    reserves(&ended->claims.item[0], wanted) &&
		    !has_claim(a->claims, c->owner, port, TRAIT_RESERVED))
			break;
	}
	claimant_free(c);
	return ended != NULL ? port : 0;
}
