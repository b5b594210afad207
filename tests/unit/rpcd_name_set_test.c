/*
 * The set with which rpcd counts live members.
 */
#include <stdio.h>

#include "common/base/rng.h"
#include "rpcd/name_set.h"
#include "tests/unit/common_unit.h"

#define NAMES	3000

START_TEST(the_count_follows_random_changes)
{
	static bool	 in[NAMES];
	struct name_set	 s = { 0 };
	struct rng	 rng;
	size_t		 n = 0;
	char		 name[32];

	rng_seed(&rng, 1);
	for (unsigned i = 0; i < 20 * NAMES; i++) {
		uint32_t	 k = rng_below(&rng, NAMES);
		bool		 member = rng_below(&rng, 3) > 0;

		(void)snprintf(name, sizeof(name), "node%u", k);
		name_set_put(&s, name, member);
		n = n - in[k] + member;
		in[k] = member;
		if (s.n != n)
			ck_abort_msg("step %u: %zu, not %zu", i, s.n, n);
	}
	ck_assert_uint_le(s.nslots, 4096);
	name_set_clear(&s);
	ck_assert_uint_eq(s.n, 0);
}
END_TEST

UNIT_MAIN("rpcd_name_set",
    the_count_follows_random_changes)
