/*
 * Memory that is used again.
 */
#include "common/base/bufcache.h"
#include "common/base/util.h"
#include "tests/unit/common_unit.h"

#define PIECE (256u << 10)

static void
keep(struct spare *s, size_t cap)
{
	spare_keep(s, xmalloc(cap), cap);
}

START_TEST(large_piece_is_taken_by_the_next_that_needs_most_of_it)
{
	struct spare	 s = { 0 };
	static const size_t others[] = { 100, PIECE / 4, PIECE, PIECE * 2 };
	struct wbuf	 w;
	uint8_t		*p;
	size_t		 i;

	keep(&s, PIECE);
	p = s.p;
	wb_init(&w, 0);
	for (i = 0; i < NELEM(others); i++) {
		spare_reserve(&s, &w, others[i]);
		ck_assert_ptr_eq(s.p, p);
		ck_assert_uint_gt(w.cap, others[i]);
		ck_assert_uint_lt(w.cap, others[i] + others[i] / 8 + 1024);
		wb_free(&w);
	}
	spare_reserve(&s, &w, PIECE / 8 * 7);
	ck_assert_ptr_null(s.p);
	ck_assert_ptr_eq(w.p, p);
	ck_assert_uint_eq(w.len, 0);
	wb_free(&w);
}
END_TEST

START_TEST(limit_of_a_buffer_holds)
{
	struct spare	 s = { 0 };
	struct wbuf	 w;

	keep(&s, PIECE);
	wb_init(&w, PIECE / 2);
	spare_reserve(&s, &w, PIECE);
	ck_assert(!w.err);
	ck_assert_uint_eq(w.cap, PIECE / 2);
	wb_free(&w);
	spare_free(&s);
	ck_assert_ptr_null(s.p);
}
END_TEST

START_TEST(neither_small_nor_huge_pieces_are_kept)
{
	struct spare	 s = { 0 };

	keep(&s, 4096);
	ck_assert_ptr_null(s.p);
	keep(&s, 64u << 20);
	ck_assert_ptr_null(s.p);
	spare_keep(&s, NULL, 0);
	ck_assert_ptr_null(s.p);
}
END_TEST

UNIT_MAIN("common_spare",
    large_piece_is_taken_by_the_next_that_needs_most_of_it,
    limit_of_a_buffer_holds,
    neither_small_nor_huge_pieces_are_kept)
