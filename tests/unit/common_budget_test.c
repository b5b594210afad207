/*
 * The policy for resources that several owners share.
 */
#include <stdio.h>

#include "common/base/budget.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define OWNERS	6

/* Takes one unit after another until it is refused, and returns how many. */
static uint64_t
take_all(struct budget *b, const char *owner)
{
	while (budget_admits(b, owner, 1))
		budget_charge(b, owner, 1);
	return budget_used_by(b, owner);
}

START_TEST(single_owner_gets_what_the_limit_was_made_for)
{
	struct budget	*b;

	for (uint64_t alone = 0; alone < 200; alone++) {
		b = budget_new(budget_limit_for(alone));
		ck_assert_uint_eq(take_all(b, "nomad"), alone);
		budget_free(b);
	}
}
END_TEST

START_TEST(largest_owner_is_refused_and_a_bystander_is_not)
{
	struct budget	*b = budget_new(1600);

	budget_charge(b, "web", 500);
	ck_assert_uint_eq(take_all(b, "ads"), 900);
	ck_assert_str_eq(budget_largest(b, NULL), "ads");
	ck_assert(budget_admits(b, "web", 100));
	ck_assert(budget_admits(b, "new", 100));
	budget_release(b, "ads", 1);
	ck_assert(budget_admits(b, "ads", 1));
	budget_free(b);
}
END_TEST

START_TEST(two_large_owners_leave_room_for_a_small_one)
{
	struct budget	*b = budget_new(1600);

	budget_charge(b, "first", 1000);
	ck_assert_uint_eq(take_all(b, "second"), 500);
	ck_assert_uint_eq(take_all(b, "small"), 50);
	budget_free(b);
}
END_TEST

START_TEST(stored_data_is_charged_beyond_the_limit)
{
	struct budget	*b = budget_new(100);

	budget_charge(b, "old", 500);
	ck_assert_uint_eq(budget_used(b), 500);
	ck_assert(!budget_admits(b, "new", 1));
	ck_assert(!budget_admits(b, "new", UINT64_MAX));
	ck_assert(budget_admits(b, "old", 0));
	budget_release(b, "old", 500);
	ck_assert_ptr_null(budget_largest(b, NULL));
	budget_free(b);
}
END_TEST

START_TEST(an_owner_beyond_its_quota_leaves_a_reserve_for_others)
{
	struct budget	*b = budget_new(0);

	budget_charge(b, "old", 500);
	budget_set_quota(b, 100);
	ck_assert(!budget_admits(b, "old", 1));
	ck_assert(budget_admits(b, "new", 1));
	budget_free(b);
}
END_TEST

START_TEST(history_evicts_from_an_owner_only_if_it_stands_out)
{
	struct budget	*b = budget_new(0);
	char		 name[16];

	for (int i = 0; i < 32; i++) {
		(void)snprintf(name, sizeof(name), "owner-%d", i);
		budget_charge(b, name, 1);
	}
	ck_assert_ptr_null(budget_to_evict(b));
	budget_charge(b, "owner-1", 2);
	ck_assert_str_eq(budget_to_evict(b), "owner-1");
	budget_free(b);
}
END_TEST

START_TEST(accounts_stay_right_under_random_operations)
{
	struct budget	*b = budget_new(1000);
	struct rng	 rng;
	uint64_t	 used[OWNERS] = { 0 }, amount, most, total, largest;
	char		 name[16];
	uint32_t	 who;

	rng_seed(&rng, 1);
	for (int step = 0; step < 20000; step++) {
		who = rng_below(&rng, OWNERS);
		(void)snprintf(name, sizeof(name), "owner-%u", who);
		amount = rng_below(&rng, 20 * (who + 1));
		if (rng_below(&rng, 3) == 0 && amount <= used[who]) {
			budget_release(b, name, amount);
			used[who] -= amount;
		} else if (budget_admits(b, name, amount)) {
			budget_charge(b, name, amount);
			used[who] += amount;
		}
		most = total = 0;
		for (int i = 0; i < OWNERS; i++) {
			total += used[i];
			most = used[i] > most ? used[i] : most;
		}
		(void)budget_largest(b, &largest);
		if (largest != most || budget_used(b) != total || total > 1000 ||
		    budget_used_by(b, name) != used[who])
			ck_abort_msg("the accounts are wrong at step %d", step);
	}
	budget_free(b);
}
END_TEST

UNIT_MAIN("common_budget",
    single_owner_gets_what_the_limit_was_made_for,
    largest_owner_is_refused_and_a_bystander_is_not,
    two_large_owners_leave_room_for_a_small_one,
    stored_data_is_charged_beyond_the_limit,
    an_owner_beyond_its_quota_leaves_a_reserve_for_others,
    history_evicts_from_an_owner_only_if_it_stands_out,
    accounts_stay_right_under_random_operations)
