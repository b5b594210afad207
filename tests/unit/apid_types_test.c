/*
 * Bodies that are no objects, refused in the words of Consul 1.8.7.
 */
#include <string.h>

#include "apid/http/body.h"
#include "common/types/conf.h"
#include "tests/unit/common_unit.h"

static bool
whole(const char *text, const struct schema *schema, char *err, size_t errlen)
{
	char		 why[128];
	struct json	*tree = json_parse(text, strlen(text), why, sizeof(why));
	bool		 is;

	ck_assert_ptr_nonnull(tree);
	is = not_object(schema, tree, err, errlen);
	json_free(tree);
	return is;
}

START_TEST(a_body_that_is_no_object_is_named)
{
	char	err[1024] = "";

	ck_assert(whole("[1]", &register_request_schema, err, sizeof(err)));
	ck_assert_str_eq(err, "json: cannot unmarshal array into Go value of "
	    "type structs.RegisterRequest");
	ck_assert(whole("5", &service_def_schema, err, sizeof(err)));
	ck_assert_str_eq(err, "json: cannot unmarshal number into Go value of "
	    "type struct { EnableTagOverrideSnake bool "
	    "\"json:\\\"enable_tag_override\\\"\"; TaggedAddressesSnake "
	    "map[string]structs.ServiceAddress "
	    "\"json:\\\"tagged_addresses\\\"\"; *structs.Alias }");
}
END_TEST

START_TEST(objects_null_and_what_has_no_name_are_left_to_the_schema)
{
	char	err[1024] = "";

	ck_assert(!whole("{}", &register_request_schema, err, sizeof(err)));
	ck_assert(!whole("null", &register_request_schema, err, sizeof(err)));
	ck_assert(!whole("[]", &empty_schema, err, sizeof(err)));
	ck_assert_str_eq(err, "");
}
END_TEST

int
main(void)
{
	TCase	*tc = unit_case("apid_types");

	tcase_add_test(tc, a_body_that_is_no_object_is_named);
	tcase_add_test(tc,
	    objects_null_and_what_has_no_name_are_left_to_the_schema);
	return unit_case_run("apid_types", tc);
}
