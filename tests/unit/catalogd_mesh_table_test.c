/*
 * The table of claims: its searches against a scan, and the list for checkd.
 */
#include "catalogd/agent/mesh_int.h"
#include "common/base/rng.h"
#include "tests/unit/catalogd_agent_unit.h"

#define NCLAIMS		400

static struct claimant *
random_claimant(struct rng *rng)
{
	static const char *const owners[] = { "ads", "db", "web" };
	static const char *const hosts[] = {
		"[::]", "0.0.0.0", "[::1]", "127.0.0.1", "[::ffff:127.0.0.1]",
		"127.0.0.2", "10.0.0.1", "10.0.0.2", "[::2]", "[fd00::1]"
	};
	struct claimant	*c;
	struct claim	*claim;
	char		 address[40];

	c = claimant_new(owners[rng_below(rng, NELEM(owners))]);
	c->life = rng_below(rng, 4) == 0 ? CLAIMANT_FORMER : CLAIMANT_CURRENT;
	snprintf(address, sizeof(address), "%s:%u",
	    hosts[rng_below(rng, NELEM(hosts))], 80 + rng_below(rng, 2));
	claim = claimant_add(c, address, 1u << rng_below(rng, 2));
	claim->named = strncmp(address, "[::]", 4) == 0 &&
	    rng_below(rng, 2) == 0;
	return c;
}

static int
count_rivals(const struct mesh_claims *all, const struct claim *claim)
{
	struct claim	*head = NULL;
	int		 n = 0;

	while ((head = claim_next_rival(all, claim, CLAIM_PUBLIC,
	    head)) != NULL)
		for (struct claim *rival = head; rival != NULL;
		    rival = claim_next_in_group(claim, rival))
			n++;
	return n;
}

static void
compare_with_scan(const struct mesh_claims *all, const struct claim *claim,
    struct claimant **claimants, int n)
{
	const struct claim	*other;
	int			 rivals = 0;
	bool			 same = false;

	for (int i = 0; i < n; i++) {
		other = &claimants[i]->claims.item[0];
		rivals += other->kind == CLAIM_PUBLIC && !other->waiting &&
		    other->of->life == CLAIMANT_CURRENT &&
		    claim_is_rival(claim, other);
		same |= other->kind == claim->kind && !other->waiting &&
		    other->named == claim->named &&
		    strcmp(other->address, claim->address) == 0 &&
		    strcmp(other->of->owner, claim->of->owner) == 0;
	}
	ck_assert_int_eq(count_rivals(all, claim), rivals);
	ck_assert((claim_find_same(all, claim) != NULL) == same);
}

START_TEST(searches_find_what_a_scan_finds)
{
	struct mesh_claims	 all = { 0 };
	struct claimant		*claimants[NCLAIMS];
	struct claim		*claim;
	struct rng		 rng;

	rng_seed(&rng, 1);
	for (int i = 0; i < NCLAIMS; i++) {
		claimants[i] = random_claimant(&rng);
		claim = &claimants[i]->claims.item[0];
		compare_with_scan(&all, claim, claimants, i);
		claim_insert(&all, claim);
		claim = &claimants[rng_below(&rng, i + 1)]->claims.item[0];
		claim->waiting = rng_below(&rng, 4) == 0;
		claim_changed(&all, claim);
	}
	for (int i = 0; i < NCLAIMS; i++) {
		claim_remove(&all, &claimants[i]->claims.item[0]);
		claimant_free(claimants[i]);
	}
	ck_assert(RB_EMPTY(&all.table));
}
END_TEST

START_TEST(checkd_gets_only_the_checks_that_matter)
{
	static const struct {
		const char	*owner, *address;
		enum claim_kind	 kind;
		bool		 privileged;
	} claims[] = {
		{ "web", "127.0.0.1:80", CLAIM_TARGET, false },
		{ "ads", "127.0.0.1:80", CLAIM_REQUESTED, false },
		{ "ads", "127.0.0.2:80", CLAIM_PROBED, true },
		/* These add nothing. */
		{ "ads", "127.0.0.1:80", CLAIM_REQUESTED, false },
		{ "ads", "127.0.0.2:80", CLAIM_PROBED, true },
		{ "ads", "10.0.0.2:80", CLAIM_REQUESTED, false },
		{ "ads", "127.0.0.1:80", CLAIM_PROBED, false }
	};
	struct effects		 e;
	struct agent		*a = agent_make(&e);
	struct mesh_ports	 list;
	struct claimant		*c;

	a->cat.acl.enabled = true;
	mesh_claims_enable(a, 100);
	for (size_t i = 0; i < NELEM(claims); i++) {
		c = claimant_new(claims[i].owner);
		c->life = i == 0 ? CLAIMANT_RESERVED : CLAIMANT_CURRENT;
		c->privileged = claims[i].privileged;
		claimant_add(c, claims[i].address, claims[i].kind);
		claims_add_ended(a->claims, c);		/* the agent frees it */
	}
	mesh_claims_list(a, &list);
	ck_assert_uint_eq(list.ports.n, 3);
	schema_clear(&mesh_ports_schema, &list);
	effects_clear(&e);
	agent_free(a);
}
END_TEST

UNIT_MAIN("catalogd_mesh_table", searches_find_what_a_scan_finds,
    checkd_gets_only_the_checks_that_matter)
