/*
 * The weights of services and checks bound the memory that they take.
 */
#include <stdio.h>

#include "common/model/weight.h"
#include "common/types/rpc.h"
#include "tests/unit/common_unit.h"

START_TEST(an_ordinary_service_counts_by_its_encoded_size)
{
	struct node_service	s = { 0 };
	struct health_check	c = { 0 };
	char			text[32];

	str_set(&s.service, "payments-api");
	ck_assert_uint_eq(weight_of_service(&s), 1);
	ck_assert_uint_eq(weight_of_check(&c, &s, NULL), 1);
	for (int i = 0; i < 30; i++) {
		(void)snprintf(text, sizeof(text), "feature-%d", i);
		strs_add(&s.tags, text);
		if (i < 20)
			strmap_put(&s.meta, text, "some-value");
	}
	ck_assert_uint_eq(weight_of_service(&s), 2);
	ck_assert_uint_eq(weight_of_check(&c, &s, NULL), 2);
	schema_clear(&node_service_schema, &s);
}
END_TEST

START_TEST(empty_tags_count_by_their_memory)
{
	struct node_service	s = { 0 }, bare = { 0 };
	struct health_check	c = { 0 };
	size_t			weight;

	for (int i = 0; i < 2048; i++)
		strs_add(&s.tags, "");
	ck_assert_uint_ge(weight_of_service(&s), 80);
	weight = weight_of_check(&c, &s, NULL);
	ck_assert_uint_ge(weight, 64);
	ck_assert_uint_ge(weight_check_gain(&bare, &s),
	    weight - weight_of_check(&c, &bare, NULL));
	ck_assert_uint_eq(weight_check_gain(&s, &s), 0);
	c.service_tags = s.tags;
	ck_assert_uint_eq(weight_of_check(&c, NULL, NULL), weight);
	schema_clear(&node_service_schema, &s);
}
END_TEST

START_TEST(the_headers_of_a_check_count_by_their_memory)
{
	struct health_check	 c = { 0 };
	struct strs_pair	*header = VEC_ADD(&c.definition.header);

	str_set(&header->key, "Accept");
	for (int i = 0; i < 2048; i++)
		strs_add(&header->val, "");
	ck_assert_uint_ge(weight_of_check(&c, NULL, NULL), 64);
	schema_clear(&health_check_schema, &c);
}
END_TEST

UNIT_MAIN("common_weight",
    an_ordinary_service_counts_by_its_encoded_size,
    empty_tags_count_by_their_memory,
    the_headers_of_a_check_count_by_their_memory)
