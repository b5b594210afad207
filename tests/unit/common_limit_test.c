/*
 * The rules that the module of shared limits applies to each kind of row.
 */
#include <stdio.h>
#include <string.h>

#include "common/base/limit.h"
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/model/sidecar_def.h"
#include "tests/unit/common_unit.h"

#define NSHARES	64

static char			condition[256];
static struct limit_share	shares[NSHARES];

static void
on_pressure(const char *name, const char *evidence)
{
	(void)snprintf(condition, sizeof(condition), "%s: %s", name, evidence);
}

static struct limit *
begin(enum limit_id id, uint64_t size)
{
	for (size_t i = 0; i < NSHARES; i++)
		shares[i] = (struct limit_share){ .arg = &shares[i] };
	condition[0] = '\0';
	limits_notify(on_pressure);
	return limit_new(id, size);
}

static void
end(struct limit *l)
{
	for (size_t i = 0; i < NSHARES; i++)
		limit_release(&shares[i]);
	limit_free(l);
}

/* Takes one unit after another until it is refused, and returns how many. */
static uint64_t
fill(struct limit *l, const char *owner, const char *member)
{
	uint64_t n = 0;

	for (; limit_admits(l, owner, member, 1); n++)
		limit_add(l, owner, member, 1);
	return n;
}

START_TEST(a_refusal_names_the_largest_owner_and_the_key)
{
	struct limit *l = begin(LIMIT_sidecar_ports, 80);

	ck_assert_uint_eq(fill(l, "ads", NULL), 70);
	ck_assert_str_eq(condition, "sidecar_ports: Its largest user is ads, "
	    "with 88% of it. To raise it, increase ports.sidecar_max_port.");
	ck_assert_uint_eq(fill(l, "ads" SIDECAR_SUFFIX, NULL), 0);
	ck_assert_uint_eq(limit_refusals(l), 2);
	ck_assert_uint_eq(fill(l, "web", NULL), 5);
	end(l);

	l = begin(LIMIT_docker_checks, 70);
	ck_assert_uint_eq(fill(l, "ads", NULL), 70);
	ck_assert_str_eq(condition, "docker_checks: Its largest user is ads, "
	    "with 100% of it. The limit is fixed.");
	ck_assert_uint_gt(fill(l, "web", NULL), 0);
	end(l);
}
END_TEST

START_TEST(members_pass_their_largest_but_leave_room_for_other_owners)
{
	struct limit	*l = begin(LIMIT_proxy_connections, 1024);
	char		 name[16];

	ck_assert_uint_eq(fill(l, "ads", "db"), 896);
	ck_assert_uint_eq(fill(l, "ads", "cache"), 64);
	for (int i = 0; i < 100; i++) {
		(void)snprintf(name, sizeof(name), "%d", i);
		(void)fill(l, "ads", name);
	}
	ck_assert_uint_eq(limit_used(l), 1024 - 32);
	ck_assert_uint_eq(fill(l, "web", "db"), 16);
	end(l);
}
END_TEST

START_TEST(members_of_different_owners_are_counted_apart)
{
	struct limit *l = begin(LIMIT_upstream_spellings, 4);

	limit_hold(l, &shares[0], "web", "-db", 1);
	limit_hold(l, &shares[1], "web-", "db", 2);
	limit_hold(l, &shares[2], "", "web-db", 4);
	ck_assert_uint_eq(limit_used_by(l, "web", "-db"), 1);
	ck_assert_uint_eq(limit_used_by(l, "web-", "db"), 2);
	ck_assert_uint_eq(limit_used_by(l, "", "web-db"), 4);
	end(l);
}
END_TEST

START_TEST(some_limits_apply_to_each_owner_alone)
{
	struct limit *l = begin(LIMIT_proxy_retries, 8);

	ck_assert_uint_eq(fill(l, "ads", NULL), 8);
	ck_assert_uint_eq(fill(l, "web", NULL), 8);
	ck_assert_str_eq(condition, "");
	end(l);

	l = begin(LIMIT_upstream_subsets, 2);
	ck_assert(limit_take(l, &shares[0], "web", "v1", 1));
	ck_assert(limit_take(l, &shares[1], "web", "v2", 1));
	ck_assert(limit_take(l, &shares[2], "web", "v2", 1));
	ck_assert(limit_take(l, &shares[3], "we", "bv3", 1));
	limit_release(&shares[1]);
	ck_assert(!limit_allows(l, "web", "v3", 1));
	limit_release(&shares[2]);
	ck_assert(limit_allows(l, "web", "v3", 1));
	end(l);
}
END_TEST

START_TEST(a_small_owner_passes_those_that_wait)
{
	struct limit *l = begin(LIMIT_scripts, 14);

	for (size_t i = 0; i < 20; i++)
		limit_wait(l, &shares[i], "ads", NULL, 1);
	for (size_t i = 0; i < 14; i++)
		ck_assert_ptr_eq(limit_next(l, NULL), &shares[i]);
	ck_assert_str_eq(condition, "");
	limit_wait(l, &shares[20], "web", NULL, 1);
	ck_assert_ptr_eq(limit_next(l, NULL), &shares[20]);
	ck_assert_ptr_null(limit_next(l, NULL));
	ck_assert_ptr_nonnull(strstr(condition, "max_concurrent_scripts"));
	limit_release(&shares[14]);
	limit_release(&shares[20]);
	limit_release(&shares[0]);
	ck_assert_ptr_eq(limit_next(l, NULL), &shares[15]);
	ck_assert_uint_eq(limit_refusals(l), 0);
	end(l);
}
END_TEST

START_TEST(the_largest_member_of_the_largest_owner_is_evicted)
{
	static const size_t	 order[] = { 2, 3, 1, 0 };
	struct limit		*l = begin(LIMIT_http_waiting_memory, 100);

	limit_hold(l, &shares[0], "b", "web", 10);
	limit_hold(l, &shares[1], "a", "web", 10);
	limit_hold(l, &shares[2], "a", "ads", 10);
	limit_hold(l, &shares[3], "a", "ads", 10);
	for (size_t i = 0; i < 4; i++) {
		ck_assert_ptr_eq(limit_victim(l), &shares[order[i]]);
		shares[order[i]].pinned = true;
	}
	ck_assert_ptr_null(limit_victim(l));
	ck_assert_ptr_eq(limit_oldest(l), &shares[0]);
	end(l);
}
END_TEST

START_TEST(among_many_small_owners_the_oldest_share_is_evicted)
{
	struct limit	*l = begin(LIMIT_reserved_ids, 100);
	char		 name[16];

	for (size_t i = 0; i < NSHARES; i++) {
		(void)snprintf(name, sizeof(name), "%zu", i);
		limit_hold(l, &shares[i], name, NULL, 1 + i % 2);
	}
	ck_assert_ptr_eq(limit_victim(l), &shares[0]);
	limit_adjust(&shares[9], 50);
	ck_assert_ptr_eq(limit_victim(l), &shares[9]);
	end(l);
}
END_TEST

START_TEST(a_rate_refuses_only_its_busiest_owner)
{
	struct limit *l = begin(LIMIT_rpc_rate, 0);

	limit_set_rate(l, 10, 70, 0);
	for (int i = 0; i < 70; i++)
		ck_assert(limit_take_call(l, "ads", 0));
	ck_assert(!limit_take_call(l, "ads", 99));
	ck_assert(limit_take_call(l, "web", 99));
	ck_assert(limit_take_call(l, "ads", 200));
	ck_assert(!limit_take_call(l, "ads", 200));
	limit_refill(l, 60000);
	ck_assert_uint_eq(limit_used(l), 0);
	end(l);
}
END_TEST

START_TEST(the_use_is_that_of_the_held_shares_under_random_operations)
{
	static const char *const names[] = { "a", "b", "c" };
	struct limit		*l = begin(LIMIT_http_writes, 200);
	struct limit_share	*s;
	struct rng		 rng;
	uint64_t		 used;

	rng_seed(&rng, 1);
	for (int step = 0; step < 20000; step++) {
		const char	*owner = names[rng_below(&rng, 3)];
		const char	*member = names[rng_below(&rng, 3)];
		uint32_t	 what = rng_below(&rng, 4);

		s = &shares[rng_below(&rng, NSHARES)];
		if (what == 0)
			(void)limit_take(l, s, owner, member, 1 + step % 20);
		else if (what == 1)
			limit_wait(l, s, owner, member, 1 + step % 20);
		else if (what == 2)
			(void)limit_next(l, NULL);
		else
			limit_release(s);
		used = 0;
		for (size_t i = 0; i < NSHARES; i++)
			if (limit_is_held(&shares[i]))
				used += shares[i].amount;
		if (used != limit_used(l) || used > 200)
			ck_abort_msg("the use is wrong at step %d", step);
	}
	ck_assert_uint_gt(limit_refusals(l), 100);
	end(l);
}
END_TEST

UNIT_MAIN("common_limit",
    a_refusal_names_the_largest_owner_and_the_key,
    members_pass_their_largest_but_leave_room_for_other_owners,
    members_of_different_owners_are_counted_apart,
    some_limits_apply_to_each_owner_alone,
    a_small_owner_passes_those_that_wait,
    the_largest_member_of_the_largest_owner_is_evicted,
    among_many_small_owners_the_oldest_share_is_evicted,
    a_rate_refuses_only_its_busiest_owner,
    the_use_is_that_of_the_held_shares_under_random_operations)
