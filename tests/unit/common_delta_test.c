/*
 * Differences between bytes, and what is none.
 */
#include <string.h>

#include "common/base/delta.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

static const char	old[] = "one two three four";
#define OLD_LEN		(sizeof(old) - 1)

/* "one 2 three four", and what it takes. */
static void
make(struct wbuf *w)
{
	wb_init(w, 0);
	delta_put(w, "", 0, 0, 4);
	delta_put(w, "2", 1, 7, 11);
	delta_put(w, "!", 1, 0, 0);
}

START_TEST(new_bytes_are_those_that_changed_and_old_ones)
{
	struct wbuf	 d, to;

	make(&d);
	wb_init(&to, 0);
	ck_assert_int_eq(delta_apply(old, OLD_LEN, d.p, d.len, &to), 0);
	ck_assert_uint_eq(to.len, 17);
	ck_assert_int_eq(memcmp(to.p, "one 2 three four!", to.len), 0);
	wb_free(&to);
	wb_free(&d);
}
END_TEST

START_TEST(cut_short_anywhere_else_than_between_parts_it_is_refused)
{
	struct wbuf	 d, to;
	size_t		 n;

	make(&d);
	for (n = 0; n < d.len; n++) {
		wb_init(&to, 0);
		ck_assert_int_eq(delta_apply(old, OLD_LEN, d.p, n, &to),
		    n == 0 || n == 12 || n == 25 ? 0 : -1);
		wb_free(&to);
	}
	wb_free(&d);
}
END_TEST

START_TEST(lies_about_old_bytes_are_refused)
{
	static const struct { uint32_t at, len; } lies[] = {
		{ 0, OLD_LEN + 1 }, { OLD_LEN, 1 }, { OLD_LEN + 1, 0 },
		{ UINT32_MAX, 2 }, { 2, UINT32_MAX }
	};
	struct wbuf	 d, to;
	size_t		 i;

	for (i = 0; i < NELEM(lies); i++) {
		wb_init(&d, 0);
		wb_init(&to, 0);
		delta_put(&d, "", 0, lies[i].at, lies[i].len);
		ck_assert_int_eq(delta_apply(old, OLD_LEN, d.p, d.len, &to),
		    -1);
		wb_free(&to);
		wb_free(&d);
	}
}
END_TEST

START_TEST(result_has_a_limit)
{
	struct wbuf	 d, to;
	size_t		 i;

	wb_init(&d, 0);
	for (i = 0; i < 100; i++)
		delta_put(&d, "", 0, 0, OLD_LEN);
	wb_init(&to, 99 * OLD_LEN);
	ck_assert_int_eq(delta_apply(old, OLD_LEN, d.p, d.len, &to), -1);
	ck_assert_uint_le(to.cap, 99 * OLD_LEN);
	wb_free(&to);
	wb_free(&d);
}
END_TEST

UNIT_MAIN("common_delta",
    new_bytes_are_those_that_changed_and_old_ones,
    cut_short_anywhere_else_than_between_parts_it_is_refused,
    lies_about_old_bytes_are_refused,
    result_has_a_limit)
