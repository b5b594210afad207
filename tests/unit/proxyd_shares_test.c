/*
 * One service holds connections, as a caller of the others and as their
 * destination.  Every other pair of services can still connect.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/budget.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/proxy/shares.h"
#include "tests/unit/common_unit.h"

#define LIMIT		1024
#define NNAMES		16
#define NHOSTILE	2	/* the first names */
#define NSEEDS		60
#define NSTEPS		200

static char	names[NNAMES][20] = { "ads", "ads-sidecar-proxy" };
static unsigned	held[NNAMES][NNAMES];

/* Opens or closes connections until the pair has that many, or is refused. */
static unsigned
hold(struct shares *s, uint32_t caller, uint32_t destination, unsigned wanted)
{
	unsigned *n = &held[caller][destination];

	for (; *n > wanted; --*n)
		shares_release(s, names[caller], names[destination]);
	while (*n < wanted &&
	    shares_admit(s, names[caller], names[destination]) == NULL)
		++*n;
	return *n;
}

static void
attack(struct shares *s, struct rng *rng)
{
	uint32_t	ads = rng_below(rng, NHOSTILE);
	uint32_t	other = rng_below(rng, NNAMES);
	unsigned	wanted = LIMIT >> rng_below(rng, 3) * rng_below(rng, 6);

	if (rng_below(rng, 2) == 0)
		(void)hold(s, ads, other, wanted);
	else
		(void)hold(s, other, ads, wanted);
}

static struct shares *
begin(void)
{
	for (int i = NHOSTILE; i < NNAMES; i++)
		(void)snprintf(names[i], sizeof(names[i]), "web%d", i);
	return shares_new(LIMIT);
}

static void
end(struct shares *s)
{
	for (uint32_t i = 0; i < NNAMES * NNAMES; i++)
		(void)hold(s, i / NNAMES, i % NNAMES, 0);
	ck_assert_uint_eq(budget_used(shares_budget(s)), 0);
	shares_free(s);
}

START_TEST(one_service_cannot_lock_out_another_pair)
{
	struct shares	*s;
	struct rng	 rng;
	uint32_t	 from, to;

	for (int seed = 1; seed <= NSEEDS; seed++) {
		s = begin();
		rng_seed(&rng, (uint64_t)seed);
		for (int step = 0; step < NSTEPS; step++) {
			attack(s, &rng);
			from = NHOSTILE + rng_below(&rng, NNAMES - NHOSTILE);
			to = NHOSTILE + rng_below(&rng, NNAMES - NHOSTILE);
			ck_assert_msg(hold(s, from, to, LIMIT) >= LIMIT / 256,
			    "seed %d, step %d: %s gets only %u", seed, step,
			    names[from], held[from][to]);
			(void)hold(s, from, to, 0);
		}
		end(s);
	}
}
END_TEST

START_TEST(the_refusal_names_the_destination_that_many_wait_for)
{
	struct shares *s = begin();

	ck_assert_uint_eq(hold(s, 2, 0, LIMIT), LIMIT * 7 / 8);
	ck_assert_uint_eq(hold(s, 3, 0, LIMIT), LIMIT / 16);
	ck_assert_pstr_eq(shares_admit(s, names[4], "ads"), "ads");
	ck_assert_uint_eq(hold(s, 4, 5, LIMIT), LIMIT / 32);
	end(s);
}
END_TEST

START_TEST(the_condition_names_the_service_that_holds_the_connections)
{
	struct shares *s = begin();

	(void)hold(s, 3, 2, 10);
	(void)hold(s, 0, 2, LIMIT);
	ck_assert_str_eq(budget_largest(shares_budget(s), NULL), "ads");
	(void)hold(s, 0, 2, 0);
	for (uint32_t caller = 4; caller < NNAMES; caller++)
		(void)hold(s, caller, 0, LIMIT / 12);
	ck_assert(budget_pressed(shares_budget(s)));
	ck_assert_str_eq(budget_largest(shares_budget(s), NULL), "ads");
	end(s);
}
END_TEST

UNIT_MAIN("proxyd_shares", one_service_cannot_lock_out_another_pair,
    the_condition_names_the_service_that_holds_the_connections,
    the_refusal_names_the_destination_that_many_wait_for)
