/*
 * Admission control: budgets by class, shares by caller, and room for servers.
 */
#include "common/base/rng.h"
#include "common/base/util.h"
#include "common/codec/msgpack.h"
#include "common/model/query_wait.h"
#include "common/net/capacity.h"
#include "rpcd/admission.h"
#include "tests/unit/common_unit.h"

#define CALLERS		12
#define SERVERS		2	/* the first callers */
#define CALLS		2000
#define MEMORY		800000
#define COST_MAX	3000

static size_t
fill(struct admission *a, struct admission_account *account,
    enum method_class class, bool server)
{
	size_t	n = 0;

	while (admission_begin(a, account, class, 1, server))
		n++;
	return n;
}

START_TEST(no_caller_has_more_than_it_leaves_free)
{
	struct admission_account	c[3] = { 0 };
	struct admission		a = { 0 };

	admission_set_memory(&a, 16384);
	ck_assert_uint_eq(fill(&a, &c[0], METHOD_CLASS_WATCH, false), 8192);
	ck_assert_uint_eq(fill(&a, &c[1], METHOD_CLASS_WATCH, false), 4096);
	ck_assert_uint_eq(fill(&a, &c[2], METHOD_CLASS_WATCH, false), 2048);
	ck_assert_uint_eq(fill(&a, &c[0], METHOD_CLASS_WATCH, false), 0);
	ck_assert_uint_eq(a.budget[METHOD_CLASS_WATCH].refused, 4);
	admission_end(&a, &c[0], METHOD_CLASS_WATCH, 8192);
	ck_assert_uint_eq(fill(&a, &c[2], METHOD_CLASS_WATCH, false), 4096);
}
END_TEST

START_TEST(full_budget_leaves_room_for_other_classes_and_servers)
{
	struct admission_account	c[32] = { 0 }, server = { 0 };
	struct admission		a = { 0 };
	size_t				i, n = 0;

	admission_set_memory(&a, 1024);
	for (i = 0; i < NELEM(c); i++)
		n += fill(&a, &c[i], METHOD_CLASS_WATCH, false);
	ck_assert_uint_eq(n, 1024);
	ck_assert_uint_eq(fill(&a, &c[0], METHOD_CLASS_READ, false), 64);
	ck_assert_uint_eq(fill(&a, &c[0], METHOD_CLASS_WRITE, false), 128);
	ck_assert_uint_eq(fill(&a, &server, METHOD_CLASS_WATCH, true), 256);
}
END_TEST

START_TEST(lowered_budget_refuses_until_calls_have_ended)
{
	struct admission_account	c[2] = { 0 };
	struct admission		a = { 0 };

	admission_set_memory(&a, 1000);
	ck_assert(admission_begin(&a, &c[0], METHOD_CLASS_WATCH, 400, false));
	admission_set_memory(&a, 100);
	ck_assert(!admission_begin(&a, &c[1], METHOD_CLASS_WATCH, 1, true));
	admission_end(&a, &c[0], METHOD_CLASS_WATCH, 400);
	ck_assert(admission_begin(&a, &c[1], METHOD_CLASS_WATCH, 400, false));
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

struct open_call {
	size_t			 caller, cost;	/* cost 0: unused */
	enum method_class	 class;
};

/* Adds up the open calls of a class, and those of one caller in *own. */
static size_t
total(const struct open_call *calls, const struct open_call *of, size_t *own)
{
	size_t	i, sum = 0;

	*own = 0;
	for (i = 0; i < CALLS; i++) {
		if (calls[i].class != of->class)
			continue;
		sum += calls[i].cost;
		if (calls[i].caller == of->caller)
			*own += calls[i].cost;
	}
	return sum;
}

START_TEST(random_calls_stay_within_their_budgets)
{
	static const size_t		 budget[] = {
		[METHOD_CLASS_WATCH] = MEMORY,
		[METHOD_CLASS_WRITE] = MEMORY / 4,
		[METHOD_CLASS_READ] = MEMORY / 8
	};
	struct admission_account	 accounts[CALLERS] = { 0 };
	struct open_call		 calls[CALLS] = { 0 }, *c;
	struct admission		 a = { 0 };
	struct rng			 rng;
	size_t				 i, sum, own, max, cost, refused = 0;
	bool				 admitted;

	rng_seed(&rng, 1);
	admission_set_memory(&a, MEMORY);
	for (i = 0; i < 20000; i++) {
		c = &calls[rng_below(&rng, CALLS)];
		if (c->cost > 0) {
			admission_end(&a, &accounts[c->caller], c->class,
			    c->cost);
			c->cost = 0;
			continue;
		}
		c->caller = rng_below(&rng, CALLERS);
		c->class = rng_below(&rng, METHOD_CLASSES);
		cost = 1 + rng_below(&rng, COST_MAX);
		sum = total(calls, c, &own);
		ck_assert_uint_eq(a.budget[c->class].used, sum);
		ck_assert_uint_lt(sum, budget[c->class] * 3 / 2 + COST_MAX);
		max = budget[c->class] * (c->caller < SERVERS ? 3 : 2) / 2;
		admitted = admission_begin(&a, &accounts[c->caller], c->class,
		    cost, c->caller < SERVERS);
		ck_assert(admitted == (sum + own < max));
		c->cost = admitted ? cost : 0;
		refused += !admitted;
	}
	ck_assert_uint_gt(refused, 1000);
}
END_TEST

UNIT_MAIN("rpcd_admission",
    no_caller_has_more_than_it_leaves_free,
    full_budget_leaves_room_for_other_classes_and_servers,
    lowered_budget_refuses_until_calls_have_ended,
    renewal_is_a_write_and_a_write_never_a_watch,
    any_index_above_zero_makes_a_query_blocking,
    connections_are_bounded_by_descriptors_and_memory,
    random_calls_stay_within_their_budgets)
