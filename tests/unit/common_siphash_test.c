/*
 * SipHash-1-3.  The expected values are from "openssl mac".
 */
#include "common/base/siphash.h"
#include "tests/unit/common_unit.h"

static const uint64_t secret[2] = { 1, 2 };

START_TEST(it_agrees_with_openssl)
{
	ck_assert(siphash(secret, "", 0, false) == 0x6bb1f8f8805663a0);
	ck_assert(siphash(secret, "abcdefgh", 8, false) == 0xca5cd4c8c234fd6a);
	ck_assert(siphash(secret, "hello, world", 12, false) ==
	    0xe6d6b5954fa6e824);
}
END_TEST

START_TEST(case_is_ignored_only_on_request)
{
	ck_assert(siphash(secret, "aBcdefgH", 8, true) == 0xca5cd4c8c234fd6a);
	ck_assert(siphash_private("web", 3) == siphash_private("web", 3));
	ck_assert(siphash_private("web", 3) != siphash_private("Web", 3));
}
END_TEST

UNIT_MAIN("common_siphash", it_agrees_with_openssl,
    case_is_ignored_only_on_request)
