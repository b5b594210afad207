/*
 * Which values the "version" key accepts, and which changes they select.
 */
#include "common/response/consul_version.h"
#include "tests/unit/common_unit.h"

START_TEST(released_versions_are_valid)
{
	ck_assert(consul_version_valid("1.8.7"));
	ck_assert(consul_version_valid("1.21"));
	ck_assert(consul_version_valid("1.17.0-rc1"));
	ck_assert(consul_version_valid("1.15.2+ent"));
	ck_assert(consul_version_valid("2.0.0"));
	ck_assert(consul_version_valid("2.1"));
}
END_TEST

START_TEST(other_strings_are_invalid)
{
	static const char *const bad[] = {
		NULL, "", "1", "1.", "1.x", "1.16.", "1.16 ", "1.16x", "v1.16",
		"0.5.0", "1.16.4\n", "1.-16", "2", "3.0.0", "12.1"
	};

	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		ck_assert_msg(!consul_version_valid(bad[i]), "row %zu", i);
		ck_assert(!consul_version_has(bad[i], CONSUL_UNKNOWN_ID_404));
	}
}
END_TEST

START_TEST(versions_compare_as_numbers)
{
	ck_assert(!consul_version_has("1.8.7", CONSUL_UNKNOWN_ID_404));
	ck_assert(!consul_version_has("1.10.12", CONSUL_UNKNOWN_ID_404));
	ck_assert(consul_version_has("1.11", CONSUL_UNKNOWN_ID_404));
	ck_assert(!consul_version_has("1.14.11", CONSUL_ACL_READ_404));
	ck_assert(consul_version_has("1.15.0", CONSUL_ACL_READ_404));
	ck_assert(consul_version_has("1.100.0", CONSUL_ACL_DELETE_404));
	ck_assert(consul_version_has("2.0.0", CONSUL_VERSION_META));
	ck_assert(consul_version_at_least("2.0", "1.22"));
	ck_assert(!consul_version_at_least("2.0.9", "2.1"));
	ck_assert(!consul_version_at_least("1.99999999999999999999", "2.0"));
}
END_TEST

UNIT_MAIN("common_consul_version",
    released_versions_are_valid,
    other_strings_are_invalid,
    versions_compare_as_numbers)
