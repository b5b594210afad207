/*
 * Tests of the conversion between versions and feature levels.
 */
#include <stdint.h>

#include "common/base/util.h"
#include "common/base/version.h"
#include "tests/unit/common_unit.h"

START_TEST(versions_have_fixed_levels)
{
	static const struct {
		const char	*version;
		unsigned	 level;
	} pairs[] = {
		{ "0.1", 1 }, { "0.4", 4 }, { "0.9", 9 }, { "0.10", 10 },
		{ "0.11", 11 }, { "1.0", 12 }, { "1.1", 13 }, { "1.10", 22 },
		{ "1.99", 111 }, { "2.0", 112 }, { "2.1", 113 }
	};

	for (size_t i = 0; i < NELEM(pairs); i++) {
		struct version_name	name = version_of_level(pairs[i].level);

		ck_assert_str_eq(name.text, pairs[i].version);
		ck_assert_uint_eq(version_to_level(pairs[i].version),
		    pairs[i].level);
	}
}
END_TEST

START_TEST(every_level_converts_back)
{
	for (unsigned level = 0; level <= UINT8_MAX; level++)
		ck_assert_uint_eq(
		    version_to_level(version_of_level(level).text), level);
}
END_TEST

START_TEST(the_third_part_is_ignored)
{
	ck_assert_uint_eq(version_to_level("0.11.2"), 11);
	ck_assert_uint_eq(version_to_level("1.0.0"), 12);
	ck_assert_uint_eq(version_to_level("2.1.7-rc1"), 113);
}
END_TEST

START_TEST(other_strings_count_as_newest)
{
	static const char *const others[] = {
		NULL, "", "1", "1.", ".1", "1,0", "v1.0", "-1.0", "1.-1",
		"0.12", "1.100", "4294967296.4", "0.4294967300"
	};

	for (size_t i = 0; i < NELEM(others); i++)
		ck_assert_uint_eq(version_to_level(others[i]), UINT_MAX);
}
END_TEST

/* raft/meta and a peer's hello have one byte for it. */
START_TEST(our_level_fits_in_a_byte)
{
	ck_assert_uint_le(DISCO_LEVEL, UINT8_MAX);
}
END_TEST

UNIT_MAIN("common_version",
    versions_have_fixed_levels,
    every_level_converts_back,
    the_third_part_is_ignored,
    other_strings_count_as_newest,
    our_level_fits_in_a_byte)
