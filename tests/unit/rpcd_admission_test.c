/*
 * Admission control: budgets by class, shares by caller, and room for servers.
 */
#include <stdio.h>

#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/net/capacity.h"
#include "common/query/query_wait.h"
#include "rpcd/admission.h"
#include "tests/unit/common_unit.h"

#define WATCH		METHOD_CLASS_WATCH
#define ALL		SIZE_MAX
#define ADS		1
#define WEB		2
#define CALLS		2000
#define MEMORY		800000
#define COST_MAX	3000

/* Begins calls of one byte until one is refused, and returns their number. */
static size_t
fill(struct admission *a, enum method_class class, const char *address,
    uint64_t token, size_t most)
{
	struct admission_call	c = { .address = address, .token = token,
				    .cost = 1, .class = class,
				    .from_server = *address == 's' };
	size_t			n = 0;

	while (n < most && admission_begin(a, &c))
		n++;
	return n;
}

static void
setup(struct admission *a, size_t bytes)
{
	admission_init(a, 1);
	admission_set_memory(a, bytes);
}

START_TEST(token_leaves_room_for_others_behind_the_same_agents)
{
	struct admission	a;

	setup(&a, 16384);
	ck_assert_uint_eq(fill(&a, WATCH, "a", ADS, ALL), 14336);
	ck_assert_uint_eq(fill(&a, WATCH, "a", WEB, 100), 100);
	ck_assert_uint_eq(fill(&a, WATCH, "a", ADS, ALL), 0);
	ck_assert_uint_lt(fill(&a, WATCH, "b", ADS, ALL), 1024);
	ck_assert_uint_eq(fill(&a, WATCH, "a", WEB, 100), 100);
	ck_assert_uint_eq(fill(&a, WATCH, "b", WEB, 100), 100);
	ck_assert_uint_eq(limit_refusals(a.common[WATCH]), 3);
	admission_clear(&a);
}
END_TEST

START_TEST(made_up_tokens_leave_room_for_other_addresses)
{
	struct admission	a;

	setup(&a, 16384);
	for (uint64_t token = 0; token < 1000; token++)
		(void)fill(&a, WATCH, "a", token, 20 - token / 100);
	for (uint64_t token = 1000; token < 2000; token++)
		(void)fill(&a, WATCH, "a", token, 1);
	ck_assert_uint_eq(admission_used(&a, WATCH), 16384 - 512);
	ck_assert_uint_eq(fill(&a, WATCH, "b", WEB, 100), 100);
	admission_clear(&a);
}
END_TEST

static uint64_t
token_of(const struct admission *a, const char *method, const char *secret)
{
	struct wbuf	b;
	uint64_t	token;

	wb_init(&b, 0);
	mp_map(&b, 1);
	mp_str(&b, "Token");
	mp_str(&b, secret);
	token = admission_token(a, method_find(method), b.p, b.len);
	wb_free(&b);
	return token;
}

START_TEST(made_up_tokens_and_spellings_leave_room_at_the_same_address)
{
	struct admission	a;
	char			secret[] = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa";

	setup(&a, 16384);
	for (int i = 0; i < 4096; i++) {
		for (int bit = 0; bit < 12; bit++)
			secret[24 + bit] = i >> bit & 1 ? 'A' : 'a';
		(void)fill(&a, WATCH, "a", token_of(&a, "KVS.Get", secret), 4);
	}
	for (int i = 0; i < 4096; i++) {
		(void)snprintf(secret, sizeof(secret), "%d", i);
		(void)fill(&a, WATCH, "a",
		    token_of(&a, "ConnectCA.Roots", secret), 1);
	}
	ck_assert_uint_eq(fill(&a, WATCH, "a", WEB, 100), 100);
	admission_clear(&a);
}
END_TEST

START_TEST(classes_and_servers_have_room_of_their_own)
{
	struct admission	a;

	setup(&a, 1024);
	ck_assert_uint_eq(fill(&a, WATCH, "server", ADS, ALL), 896 + 448);
	ck_assert_uint_eq(fill(&a, WATCH, "server", WEB, 10), 10);
	ck_assert_uint_eq(fill(&a, WATCH, "a", WEB, 10), 10);
	ck_assert_uint_eq(fill(&a, METHOD_CLASS_READ, "a", ADS, ALL), 112);
	ck_assert_uint_eq(fill(&a, METHOD_CLASS_WRITE, "a", ADS, ALL), 224);
	admission_clear(&a);
}
END_TEST

START_TEST(lowered_budget_refuses_until_calls_have_ended)
{
	struct admission_call	c = { "a", ADS, 400, WATCH, false, NULL };
	struct admission	a;

	setup(&a, 1000);
	ck_assert(admission_begin(&a, &c));
	admission_set_memory(&a, 100);
	ck_assert_uint_eq(fill(&a, WATCH, "b", WEB, ALL), 0);
	admission_end(&c);
	ck_assert(admission_begin(&a, &c));
	admission_clear(&a);
}
END_TEST

START_TEST(renewal_is_a_write_and_a_write_never_a_watch)
{
	ck_assert_int_eq(method_class(method_find("Session.Renew"), true),
	    METHOD_CLASS_WRITE);
	ck_assert_int_eq(method_class(method_find("KVS.Apply"), true),
	    METHOD_CLASS_WRITE);
	ck_assert_int_eq(method_class(method_find("KVS.Get"), true),
	    METHOD_CLASS_WATCH);
	ck_assert_int_eq(method_class(method_find("KVS.Get"), false),
	    METHOD_CLASS_READ);
}
END_TEST

static bool
blocks_with(uint64_t first, uint64_t second)
{
	struct wbuf	b;
	bool		blocking;

	wb_init(&b, 0);
	mp_map(&b, 3);
	mp_str(&b, "MinQueryIndex");
	mp_uint(&b, first);
	mp_str(&b, "Key");
	mp_str(&b, "MinQueryIndex");
	/* The decoder also accepts a key of the binary type. */
	wb_bytes(&b, "\xc4\x0dMinQueryIndex", 15);
	mp_uint(&b, second);
	blocking = query_is_blocking(b.p, b.len);
	wb_free(&b);
	return blocking;
}

START_TEST(any_index_above_zero_makes_a_query_blocking)
{
	ck_assert(!blocks_with(0, 0));
	ck_assert(blocks_with(7, 0));
	ck_assert(blocks_with(0, 7));
}
END_TEST

START_TEST(connections_are_bounded_by_descriptors_and_memory)
{
	ck_assert_uint_eq(capacity_for(65536, 64ULL << 30), 57344);
	ck_assert_uint_eq(capacity_for(65536, 4ULL << 30), 32768);
	ck_assert_uint_eq(capacity_for(65536, 1ULL << 30), 16384);
	ck_assert_uint_eq(capacity_for(1024, 1ULL << 30), 896);
	ck_assert_uint_eq(capacity_for(UINT64_MAX, 64ULL << 30), 524288);
}
END_TEST

START_TEST(random_calls_stay_within_their_budgets)
{
	static const size_t	 budget[] = {
		[METHOD_CLASS_WATCH] = MEMORY,
		[METHOD_CLASS_WRITE] = MEMORY / 4,
		[METHOD_CLASS_READ] = MEMORY / 8
	};
	static const char *const addresses[] = { "s1", "s2", "a", "b", "c" };
	struct admission_call	 calls[CALLS] = { 0 }, *c;
	struct admission	 a;
	struct rng		 rng;
	size_t			 used[METHOD_CLASSES] = { 0 }, refused = 0;

	rng_seed(&rng, 1);
	setup(&a, MEMORY);
	for (size_t i = 0; i < 20000; i++) {
		c = &calls[rng_below(&rng, CALLS)];
		if (c->pool != NULL) {
			used[c->class] -= c->cost;
			admission_end(c);
			continue;
		}
		c->address = addresses[rng_below(&rng, NELEM(addresses))];
		c->from_server = *c->address == 's';
		c->token = rng_below(&rng, 3);
		c->class = rng_below(&rng, METHOD_CLASSES);
		c->cost = 1 + rng_below(&rng, COST_MAX);
		if (admission_begin(&a, c))
			used[c->class] += c->cost;
		else {
			ck_assert_uint_gt(used[c->class] + c->cost,
			    budget[c->class] / 8 * 7);
			refused++;
		}
		ck_assert_uint_eq(admission_used(&a, c->class), used[c->class]);
		ck_assert_uint_le(used[c->class], budget[c->class] * 3 / 2);
	}
	ck_assert_uint_gt(refused, 1000);
	admission_clear(&a);
}
END_TEST

UNIT_MAIN("rpcd_admission",
    token_leaves_room_for_others_behind_the_same_agents,
    made_up_tokens_leave_room_for_other_addresses,
    made_up_tokens_and_spellings_leave_room_at_the_same_address,
    classes_and_servers_have_room_of_their_own,
    lowered_budget_refuses_until_calls_have_ended,
    renewal_is_a_write_and_a_write_never_a_watch,
    any_index_above_zero_makes_a_query_blocking,
    connections_are_bounded_by_descriptors_and_memory,
    random_calls_stay_within_their_budgets)
