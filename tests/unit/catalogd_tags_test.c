/*
 * The list of services finds repeated tags with the secret hash, so that a
 * client cannot choose tags that collide.  This test replaces that hash.
 */
#include <string.h>

#include "common/base/siphash.h"
#include "common/base/util.h"
#include "tests/unit/catalogd_world.h"

static size_t hashed;

uint64_t
siphash_private(const void *p, size_t n)
{
	hashed += n == 4 && memcmp(p, "tag", 3) == 0;
	return 0;
}

START_TEST(tags_are_hashed_with_the_secret_and_may_collide)
{
	struct dc_request	q = { .datacenter = DC };
	struct indexed_services	list;
	struct world		w;

	world_setup(&w);
	put_node(&w, "n1", "10.0.0.1");
	put_service(&w, "n1", "i1", "ads", "tag1");
	put_service(&w, "n1", "i2", "ads", "tag2");
	put_service(&w, "n1", "i3", "ads", "tag1");
	hashed = 0;
	ask(&w, "Catalog.ListServices", &dc_request_schema, &q,
	    &indexed_services_schema, &list);
	ck_assert_uint_ge(hashed, 2);
	ck_assert_str_eq(list.services.item[0].key, "ads");
	ck_assert_uint_eq(list.services.item[0].val.n, 2);
	schema_clear(&indexed_services_schema, &list);
	world_clear(&w);
}
END_TEST

UNIT_MAIN("catalogd_tags", tags_are_hashed_with_the_secret_and_may_collide)
