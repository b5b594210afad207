/*
 * How long IDs stay reserved, and who pays when the table is full.
 */
#include <stdio.h>

#include "catalogd/agent/registry/agent.h"
#include "catalogd/agent/registry/reserved_ids.h"
#include "tests/unit/common_unit.h"

START_TEST(each_deregistration_reserves_for_ten_minutes)
{
	struct reserved_ids *all = reserved_ids_new();

	reserved_ids_add(all, ID_OF_SERVICE, "one", "web");
	reserved_ids_add(all, ID_OF_CHECK, "one", NULL);
	ck_assert_uint_eq(reserved_ids_run(all, 5), 5 + RESERVED_ID_MS);
	reserved_ids_add(all, ID_OF_SERVICE, "ONE", "api");
	ck_assert_uint_eq(reserved_ids_run(all, 9), 5 + RESERVED_ID_MS);
	ck_assert_str_eq(reserved_ids_find(all, ID_OF_CHECK, "One"), "");

	(void)reserved_ids_run(all, 5 + RESERVED_ID_MS);
	ck_assert_ptr_null(reserved_ids_find(all, ID_OF_CHECK, "one"));
	ck_assert_str_eq(reserved_ids_find(all, ID_OF_SERVICE, "one"), "api");
	ck_assert(reserved_ids_run(all, 9 + RESERVED_ID_MS) == AGENT_NEVER);
	ck_assert_ptr_null(reserved_ids_find(all, ID_OF_SERVICE, "one"));
	reserved_ids_free(all);
}
END_TEST

START_TEST(the_largest_user_loses_its_oldest_ids)
{
	struct reserved_ids	*all = reserved_ids_new();
	char			 id[32];

	reserved_ids_add(all, ID_OF_SERVICE, "web-1", "web");
	for (int i = 0; i < 40000; i++) {
		(void)snprintf(id, sizeof(id), "ads-%d", i);
		reserved_ids_add(all, ID_OF_SERVICE, id, "ads");
	}
	ck_assert_ptr_nonnull(reserved_ids_find(all, ID_OF_SERVICE, "web-1"));
	ck_assert_ptr_nonnull(reserved_ids_find(all, ID_OF_SERVICE, id));
	ck_assert_ptr_null(reserved_ids_find(all, ID_OF_SERVICE, "ads-0"));
	reserved_ids_free(all);
}
END_TEST

UNIT_MAIN("catalogd_reserved_ids", each_deregistration_reserves_for_ten_minutes,
    the_largest_user_loses_its_oldest_ids)
